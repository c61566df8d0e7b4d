//! The kinds of actions and the families of faults. Each is declared here once. The file format, its schema, shrinking,
//! swarms, predicates and the debugger use these declarations. The engine carries actions out in `world/actions`.
//!
//! To add a kind of fault, follow `Action::Upgrade` and `world/actions/upgrades.rs`:
//!
//! 1. Declare the kind at the end of this file, with its word, its parts and its family.
//! 2. The compiler then asks for the function that executes it, in `world/actions/mod.rs`. That function returns an `ActionOutcome` that
//!    says what changed. `self.resolve` finds the node that a `Target` names, and `self.fault_draw` gives random numbers that change no other draw.
//!    A fault that lasts also belongs in `heal.rs` there, in `World::has_lasting_fault` and in `check_splittable`.
//! 3. For a sentence in reports, give it a `FaultKind` in `harness/explain/src/events/fault.rs`.
//! 4. Test it as in `sim/tests/engine/upgrade_items.rs`. Add its forms to `scenarios/tests/all/reference.rs`, and store a recording of it in `tui/tests/released`.
//! 5. Update the schema and the generated tables, and describe the fault in `docs/reference/faults.md`.
//! 6. If swarms should draw it, follow `harness/run/src/faults/swarm/upgrades.rs`.
//!
//! Often an existing kind only needs to select more, as `hold` does for requests in `world/actions/requests.rs`.

use serde::Serialize;

use crate::faults::buggify::SiteChoice;
use crate::faults::predicate::EventKind;
use crate::randomness::law::Law;
use crate::randomness::probability::Probability;
use crate::support::id::{ClientId, NodeId};
use crate::time::{Duration, DurationRange, SimTime};

use super::declare::{Declaration, NodeChange, PartText, Traits, actions};
use super::family::{FamilyTraits, Group, Strikes, count, families, share};
use super::{
    Behaviour, Cut, DiskFault, Disturbance, Flapping, LinkFault, MessageAddress, MessageFilter,
    Part, PartMut, Target,
};

// The position of a family is part of the address of its draws, so new ones belong at the end.
families! {
    /// A node crashes and loses what was not durable.
    Crash = "crash", group: Some(Group::Crash), drawn: count("crashes", 20), takes_node_away: true;
    /// A node restarts.
    Restart = "restart", group: Some(Group::Crash);
    /// A node is paused while time passes.
    Pause = "pause", group: Some(Group::Pause), drawn: count("pauses", 8), strikes: Strikes::Later,
        takes_node_away: true;
    /// Messages between some nodes do not arrive.
    Partition = "partition", group: Some(Group::Partition), drawn: count("partitions", 8), strikes: Strikes::Later;
    /// Some messages are held back until released.
    Hold = "hold", group: Some(Group::Message), strikes: Strikes::Later;
    /// The plan drops, duplicates or speeds up single messages, or fires timers.
    Intervention = "intervention";
    /// A link loses messages.
    Loss = "loss", group: Some(Group::Message), drawn: share("loss", 10), strikes: Strikes::EachTime;
    /// A link duplicates messages.
    Duplication = "duplication", group: Some(Group::Message), drawn: share("duplicate", 10),
        strikes: Strikes::EachTime;
    /// A clock runs at its own rate.
    Clock = "clock", group: Some(Group::Clock);
    /// A node loses its disk.
    Amnesia = "amnesia", group: Some(Group::Amnesia), is_borne: false, drawn: count("wipes", 2),
        strikes: Strikes::Later, takes_node_away: true;
    /// A node needs a long time for each event.
    Slow = "slow", group: Some(Group::Pause), drawn: count("slow", 5), strikes: Strikes::Later;
    /// A node deviates from its protocol.
    Byzantine = "byzantine", group: Some(Group::Byzantine), is_borne: false, drawn: count("byzantine", 2),
        strikes: Strikes::Later, takes_node_away: true;
    /// A link holds messages until it is healed.
    Clog = "clog", group: Some(Group::Partition), drawn: count("clogs", 4), strikes: Strikes::Later;
    /// A link loses messages in bursts.
    Burst = "burst", group: Some(Group::Message), drawn: share("burst", 90), strikes: Strikes::EachTime;
    /// A link damages messages.
    Corruption = "corruption", group: Some(Group::Message), drawn: share("corruption", 5), strikes: Strikes::EachTime;
    /// Messages travel longer than the latency of their link.
    Delay = "delay", group: Some(Group::Message), strikes: Strikes::EachTime;
    /// A message waits until earlier ones are transmitted, or is dropped because the queue is full.
    Bandwidth = "bandwidth", group: Some(Group::Message), strikes: Strikes::EachTime;
    /// A wall clock jumps.
    ClockJump = "clock-jump", group: Some(Group::Clock), drawn: count("jumps", 4), strikes: Strikes::Later;
    /// A crash leaves only a part of the last record on the disk.
    TornWrite = "torn-write", group: Some(Group::Disk), drawn: share("torn", 50);
    /// A crash loses earlier writes although later ones reached the disk.
    ReorderedWrites = "reordered-writes", group: Some(Group::Disk), drawn: share("reordered", 50);
    /// A disk answers syncs without making anything durable.
    LyingSync = "lying-sync", group: Some(Group::Rot), is_borne: false, drawn: count("lies", 2),
        strikes: Strikes::Later, takes_node_away: true;
    /// A durable record becomes unreadable.
    Rot = "rot", group: Some(Group::Rot), is_borne: false, drawn: count("corrupt", 2), strikes: Strikes::Later,
        takes_node_away: true;
    /// A record was written to the place of another one.
    Misdirection = "misdirection", group: Some(Group::Rot), is_borne: false, drawn: count("misdirect", 2),
        strikes: Strikes::Later, takes_node_away: true;
    /// A disk does not answer.
    DiskStall = "disk-stall", group: Some(Group::Disk), drawn: count("stalls", 4), strikes: Strikes::Later,
        takes_node_away: true;
    /// A disk is full.
    DiskFull = "disk-full", group: Some(Group::Disk), drawn: count("full", 2), strikes: Strikes::Later,
        takes_node_away: true;
    /// A disk fails to sync.
    DiskError = "disk-error", group: Some(Group::Disk), drawn: count("errors", 2), strikes: Strikes::Later,
        takes_node_away: true;
    /// A node takes a rare path that its protocol allows.
    Buggify = "buggify", strikes: Strikes::EachTime;
    /// A connection breaks.
    Disconnect = "disconnect", group: Some(Group::Partition), drawn: count("disconnects", 0);
    /// The swarm waits for a moment of the protocol, and then injects a fault of another type.
    Moment = "moment", is_borne: false, drawn: count("aimed", 0);
    /// A response to a client is lost, and the client retries. Only a protocol that recognizes retries tolerates it.
    LostResponse = "lost-response", group: Some(Group::Message), is_borne: false, drawn: count("lost_responses", 20);
}

/// The node of examples.
const N1: Target = Target::Node(NodeId(1));
/// The message of examples.
const MESSAGE: MessageAddress = MessageAddress { from: NodeId(1), to: NodeId(2), number: 17 };

actions! {
    /// The node stops. Its memory, timers and unsynced writes are lost; messages in flight are not.
    "crash" Crash {
        /// The node that crashes.
        node: Target as Node = N1,
        /// The node crashes inside the triggering event, after this many of its effects. The trigger must be `deliver`, `timer`,
        /// `start`, `invoke` or `sync`. With the trigger `write`, the number must be 0: the write reaches the disk, and the node
        /// crashes before any effect that waits for its sync.
        after_effects: Option<u32> as Effects = None,
    } => Some(Family::Crash), event: Some(EventKind::Crash), ended_by: Some(ActionKind::Restart),
        node: NodeChange::Down, letter: "x";

    /// The node starts again from what is on its disk.
    "restart" Restart(
        /// Which node.
        node: Target as DownNode = N1
    ) => Some(Family::Restart), event: Some(EventKind::Restart), node: NodeChange::Up, letter: "r";

    /// The node stops and loses its disk, so it forgets everything that it has promised (amnesia).
    "wipe" Wipe(
        /// Which node.
        node: Target as Node = N1
    ) => Some(Family::Amnesia), event: Some(EventKind::Wipe), ended_by: Some(ActionKind::Restart),
        node: NodeChange::Down;

    /// The node is paused. Its clock runs on, and events for it wait.
    "pause" Pause(
        /// Which node.
        node: Target as Node = N1
    ) => Some(Family::Pause), event: Some(EventKind::Pause), ended_by: Some(ActionKind::Resume),
        node: NodeChange::Paused, letter: "p";

    /// The node resumes and handles the events that waited, in order.
    "resume" Resume(
        /// Which node.
        node: Target as Node = N1
    ) => None, event: Some(EventKind::Resume), node: NodeChange::Up, letter: "u";

    /// The node takes this long for each event, one after the other. Events that arrive meanwhile wait in its inbox. A
    /// constant zero makes it as fast as before.
    "slow" Slow {
        /// The node that becomes slow.
        node: Target as Node = N1,
        /// The time that the node needs for each event.
        service: Law as Service = Law::Constant(Duration::from_millis(20)),
    } => Some(Family::Slow), event: Some(EventKind::Slow), ended_by: Some(ActionKind::Slow);

    /// The node deviates from its protocol in this way. It never sends messages in another node's name.
    "byzantine" Byzantine {
        /// The node that deviates.
        node: Target as Node = N1,
        /// The way in which the node deviates. `honest` ends the fault.
        behaviour: Behaviour as Behaviour = Behaviour::Equivocate,
    } => behaviour.family(), event: Some(EventKind::Byzantine), ended_by: Some(ActionKind::Byzantine);

    /// Messages on these links do not arrive.
    "cut" Cut(
        /// Which links.
        links: Cut as Cut = Cut::Halves
    ) => Some(Family::Partition), event: Some(EventKind::Cut), ended_by: Some(ActionKind::Heal),
        closes_links: true, letter: "P";

    /// These links are cut and healed repeatedly.
    "flap" Flap(
        /// Which links, and when.
        links: Flapping as Flapping = Flapping {
            cut: Cut::Halves,
            on: DurationRange::new(Duration::from_secs(1), Duration::from_secs(2)),
            off: DurationRange::new(Duration::from_millis(500), Duration::from_secs(1)),
            until: SimTime::from_nanos(8_000_000_000),
        }
    ) => Some(Family::Partition), event: Some(EventKind::Cut), ended_by: Some(ActionKind::Heal), closes_links: true;

    /// Messages on these links wait at the receiving end until the item is healed.
    "clog" Clog(
        /// Which links.
        links: Cut as Cut = Cut::Halves
    ) => Some(Family::Clog), event: Some(EventKind::Clog), ended_by: Some(ActionKind::Heal), closes_links: true;

    /// Connections over these links break: messages in flight are lost, and both ends are notified.
    /// They are established again as soon as their ends can reach each other.
    "disconnect" Disconnect(
        /// Which links.
        links: Cut as Cut = Cut::Halves
    ) => Some(Family::Disconnect), event: Some(EventKind::Action(ActionKind::Disconnect)), is_offered: true;

    /// The messages that match are lost, damaged, duplicated or delayed, until the item is healed.
    "disturb" Disturb(
        /// Which messages, and which fault.
        messages: Disturbance as Disturbance = Disturbance {
            filter: MessageFilter { from: Some(N1), to: None, kind: None, from_role: None, to_role: None },
            fault: LinkFault::Loss(Probability::from_ppb(200_000_000)),
        }
    ) => messages.fault.family(), event: Some(EventKind::Disturb), ended_by: Some(ActionKind::Heal), acts_later: true;

    /// Ends the partition, flapping, clog, disturbance or buggified site of the item with this name. `all` ends every one.
    "heal" Heal(
        /// The name of the item; `None`, in files `all`, for every item.
        item: Option<String> as Ended = None
    ) => None, event: Some(EventKind::Heal), letter: "H";

    /// Ends every partition, flapping, clog, hold, disturbance and buggified site. Links no longer lose, damage or duplicate
    /// messages, clients get their responses, disks are repaired, and nodes are honest and as fast as before. Nodes that
    /// are down or paused stay so, and clocks keep their rates.
    "calm" Calm => None, event: Some(EventKind::Calm);

    /// Messages that are sent from now on and match are held back until the item is released.
    "hold" Hold(
        /// Which messages.
        messages: MessageFilter as Filter = MessageFilter {
            from: Some(N1), to: None, kind: None, from_role: None, to_role: None,
        }
    ) => Some(Family::Hold), event: Some(EventKind::Hold), ended_by: Some(ActionKind::Release),
        acts_later: true, letter: "h";

    /// The messages that the item with this name has held back arrive now. `all` releases every hold.
    "release" Release(
        /// The name of the item; `None`, in files `all`, for every item.
        item: Option<String> as Ended = None
    ) => None, event: Some(EventKind::Release), letter: "l";

    /// A message that is in flight or held back is lost.
    "drop" Drop(
        /// Which message.
        message: MessageAddress as Message = MESSAGE
    ) => Some(Family::Intervention), event: Some(EventKind::Drop);

    /// A copy of a message that is in flight or held back arrives now.
    "duplicate" Duplicate(
        /// Which message.
        message: MessageAddress as Message = MESSAGE
    ) => Some(Family::Intervention);

    /// A message that is in flight or held back arrives now.
    "deliver" Deliver(
        /// Which message.
        message: MessageAddress as Message = MESSAGE
    ) => Some(Family::Intervention);

    /// A message that is in flight arrives later than it would.
    "delay" Delay {
        /// The message that is delayed. `n1>n2#17` is the 17th message from n1 to n2.
        message: MessageAddress as Message = MESSAGE,
        /// The time by which the message is delayed.
        by: Duration as Later = Duration::from_millis(50),
    } => Some(Family::Intervention);

    /// A timer that the node has set expires now.
    "fire" Fire {
        /// The node that has set the timer.
        node: Target as Node = N1,
        /// The name of the timer's kind.
        timer: String as Timer = String::from("Election"),
    } => Some(Family::Intervention), is_told: false;

    /// The client invokes this operation as soon as it has no other operation open.
    "request" Request {
        /// The client that invokes the operation.
        client: ClientId as Client = ClientId(1),
        /// The operation, in the form that the protocol defines.
        operation: O as Operation = O::default(),
        /// The node that the client asks first. By default, it asks the next of its entry nodes.
        to: Option<Target> as Entry = None,
    } => None, acts_later: true, is_told: false;

    /// The rate of the node's clocks changes.
    "clock" ClockRate {
        /// Which node.
        node: Target as Node = N1,
        /// How much faster than true time the clocks run, in parts per billion. -10^9 stops them.
        ppb: i64 as Rate = 200_000,
    } => Some(Family::Clock), event: Some(EventKind::Clock), letter: "k";

    /// The node's wall clock jumps. Its monotonic clock, which drives its timers, does not.
    "jump" ClockJump {
        /// Which node.
        node: Target as Node = N1,
        /// How far, in nanoseconds. A negative value sets it back.
        by: i64 as Jump = -5_000_000_000,
    } => Some(Family::ClockJump), event: Some(EventKind::Clock);

    /// A fault of the node's disk begins or ends.
    "disk" Disk {
        /// Which node.
        node: Target as Node = N1,
        /// Which fault, or its end.
        fault: DiskFault as DiskFault = DiskFault::Stall,
    } => fault.family(), event: Some(EventKind::Disk), ended_by: Some(ActionKind::Disk);

    /// At these sites, nodes take the rare path that their protocol allows, until the item is healed.
    "buggify" Buggify {
        /// The name of one site, or `all`, or `some` for a quarter of the sites.
        site: SiteChoice as Site = SiteChoice::from("early-snapshot"),
        /// The probability that a node takes the rare path each time it reaches the site. In files, the default is 25%.
        share: Probability as Share = Probability::from_ppb(250_000_000),
    } => Some(Family::Buggify), event: Some(EventKind::Buggify), ended_by: Some(ActionKind::Heal);

    /// Random draws use another seed from now on.
    "reseed" Reseed(
        /// The seed.
        seed: u64 as Seed = 1
    ) => None, event: Some(EventKind::Reseed), acts_later: true;

    /// Marks a moment and changes nothing.
    /// Other items can follow it, and act on the node at which its trigger matched.
    "moment" Moment => Some(Family::Moment), is_told: false;

    /// The node restarts with its journal, and with the parameters of `new_version`. A node that is down stays down.
    "upgrade" Upgrade(
        /// Which node.
        node: Target as Node = N1
    ) => Some(Family::Crash);

    /// The node restarts with its journal, and with the parameters of the old version. A node that is down stays down.
    "rollback" Rollback(
        /// Which node.
        node: Target as Node = N1
    ) => Some(Family::Crash);

    /// The programs of a `linux` machine get SIGTERM, are killed after `grace`, and start again.
    "terminate" Terminate(
        /// Which node.
        node: Target as Node = N1
    ) => Some(Family::Crash);

    /// The next response that would end an operation of this client is lost. The item happens then, at the node that has
    /// responded.
    "lose_response" LoseResponse {
        /// The client that does not get its response.
        client: ClientId as Client = ClientId(1),
        /// The client is then away for this long, and retries with new patience. Without it, the client waits for its
        /// timeout as usual.
        away: Option<Duration> as Absence = None,
    } => Some(Family::LostResponse), event: Some(EventKind::Action(ActionKind::LoseResponse));
}
