//! The interventions that are possible at the cursor, as lists.

use std::collections::BTreeSet;

use orrery_explain::events::{FlightView, NodeView, WorldView};
use orrery_sim::plan::{
    Action as Intervention, ActionKind, Behaviour, Cut, DiskFault, Disturbance, Flapping,
    LinkFault, MessageFilter, PartMut, Target,
};
use orrery_sim::text::separated;
use orrery_sim::{Bandwidth, ClientId, Duration, DurationRange, Law, NodeId, Probability, SimTime};
use serde_json::Value as Json;

use super::menu::{Entry, Menu, Then};

/// The additional latency of a delayed message.
pub(crate) const LATER: Duration = Duration::from_millis(100);
/// The time that a slow node needs for each event.
const SLOWLY: Duration = Duration::from_millis(20);
/// The additional latency of all messages on a slow network.
const LONGER: Duration = Duration::from_millis(50);
/// The duration of each cut of an intermittent partition, and of the time between two cuts.
const TURNS: (Duration, Duration) = (Duration::from_millis(150), Duration::from_millis(250));
/// How far a wall clock jumps, in nanoseconds.
const JUMP: i64 = 10_000_000_000;
/// The largest number of clients to choose from.
const CLIENTS: u32 = 8;

/// How long a client is away after it has lost a response.
const AWAY: Duration = Duration::from_secs(2);

// The titles of the lists that the first one opens.
const MESSAGE: &str = "which message?";
const TIMER: &str = "which timer?";
const REQUEST: &str = "from which client to which node?";
const RESPONSE: &str = "to which client?";
const NETWORK: &str = "which network fault?";
const CLOCK: &str = "which clock fault?";
const DISK: &str = "which disk fault?";
const CONDUCT: &str = "how?";

/// These titles, each with the letter that opens its list.
pub(super) const LETTERS: [(&str, char); 8] = [
    (MESSAGE, 'm'),
    (TIMER, 't'),
    (REQUEST, 'r'),
    (RESPONSE, 'o'),
    (NETWORK, 'n'),
    (CLOCK, 'c'),
    (DISK, 'd'),
    (CONDUCT, 'b'),
];

pub(crate) fn intervention(text: impl Into<String>, intervention: Intervention<Json>) -> Entry {
    Entry { text: text.into(), then: Then::Do(Box::new(intervention)) }
}

fn choice(text: String, title: &str, entries: Vec<Entry>) -> Entry {
    Entry { text, then: Then::Choose(Menu::new(title, entries)) }
}

/// All interventions that are possible in `view`, primarily on the node `selected`. `timers` has the entries that fire a timer,
/// and `seed` is the new seed for reseeding.
pub(super) fn menu(
    view: &WorldView,
    timers: Vec<Entry>,
    selected: NodeId,
    clients: u32,
    seed: u64,
) -> Menu {
    let mut entries = Vec::new();
    if let Some(node) = view.nodes.iter().find(|node| node.id == selected) {
        entries.extend(of_node(node));
    }
    let flights = view.in_flight.iter().chain(&view.kept_back);
    let messages: Vec<Entry> = flights.map(of_message).collect();
    if !messages.is_empty() {
        let text = format!("a message ... ({})", messages.len());
        entries.push(choice(text, MESSAGE, messages));
    }
    if !timers.is_empty() {
        let text = format!("a timer fires now ... ({})", timers.len());
        entries.push(choice(text, TIMER, timers));
    }
    if 0 < clients {
        entries.push(choice(
            String::from("send a request ..."),
            REQUEST,
            requests(clients, selected),
        ));
        let text = String::from("lose a response ...");
        entries.push(choice(text, RESPONSE, lost_responses(clients)));
    }
    if 1 < view.nodes.len() {
        let text = String::from("partition the network ...");
        entries.push(Entry { text, then: Then::Sides(BTreeSet::from([selected]), None) });
        entries.push(choice(String::from("the network ..."), NETWORK, network(selected)));
    }
    if !view.closed.is_empty() || !view.clogged.is_empty() {
        entries.push(intervention("heal all partitions", Intervention::Heal(None)));
    }
    if !view.kept_back.is_empty() {
        entries.push(intervention("release the held messages", Intervention::Release(None)));
    }
    let others = || view.nodes.iter().filter(|node| node.id != selected);
    let down = others().find(|node| !node.is_up && 0 < node.incarnation).map(|node| node.id);
    entries.extend(
        down.map(|id| {
            intervention(format!("restart {id}"), Intervention::Restart(Target::Node(id)))
        }),
    );
    let paused = others().find(|node| node.is_paused).map(|node| node.id);
    entries
        .extend(paused.map(|id| {
            intervention(format!("resume {id}"), Intervention::Resume(Target::Node(id)))
        }));
    // The verb is offered although the selected node is down.
    let is_down = view.nodes.iter().any(|node| node.id == selected && !node.is_up);
    let up = others().find(|node| is_down && node.is_up);
    entries.extend(up.and_then(|node| of_node(node).into_iter().next()));
    entries.push(intervention(
        format!("draw the rest under another seed ({seed})"),
        Intervention::Reseed(seed),
    ));
    Menu::new(format!("what if, after event {}", view.event), entries)
}

fn of_node(node: &NodeView) -> Vec<Entry> {
    let id = node.id;
    let target = || Target::Node(id);
    if !node.is_up {
        let wipe = intervention(format!("wipe the disk of {id}"), Intervention::Wipe(target()));
        return vec![intervention(format!("restart {id}"), Intervention::Restart(target())), wipe];
    }
    let mut entries = vec![intervention(
        format!("crash {id}"),
        Intervention::Crash { node: target(), after_effects: None },
    )];
    entries.push(if node.is_paused {
        intervention(format!("resume {id}"), Intervention::Resume(target()))
    } else {
        intervention(format!("pause {id}"), Intervention::Pause(target()))
    });
    entries.push(intervention(
        format!("cut {id} off from all others"),
        Intervention::Cut(Cut::Isolate(target())),
    ));
    entries.push(choice(format!("the clock of {id} ..."), CLOCK, clock(id)));
    entries.push(choice(format!("the disk of {id} ..."), DISK, disk(id)));
    entries.push(choice(format!("{id} misbehaves ..."), CONDUCT, conduct(id)));
    entries
}

fn clock(id: NodeId) -> Vec<Entry> {
    let rate = |ppb| Intervention::ClockRate { node: Target::Node(id), ppb };
    let jump = |by| Intervention::ClockJump { node: Target::Node(id), by };
    vec![
        intervention("it stops", rate(-1_000_000_000)),
        intervention("it runs at half speed", rate(-500_000_000)),
        intervention("it runs twice as fast", rate(1_000_000_000)),
        intervention("it runs true", rate(0)),
        intervention("its wall clock jumps 10 s ahead", jump(JUMP)),
        intervention("its wall clock jumps 10 s back", jump(-JUMP)),
    ]
}

fn disk(id: NodeId) -> Vec<Entry> {
    let fault = |fault| Intervention::Disk { node: Target::Node(id), fault };
    vec![
        intervention("it answers no sync", fault(DiskFault::Stall)),
        intervention("it is full", fault(DiskFault::Full)),
        intervention("it fails every sync", fault(DiskFault::Error)),
        intervention("it lies about syncs", fault(DiskFault::Lie)),
        intervention("a record on it becomes unreadable", fault(DiskFault::Corrupt(None))),
        intervention(
            "a record was written where another belongs",
            fault(DiskFault::Misdirect(None)),
        ),
        intervention("it is lost, and the node with it", Intervention::Wipe(Target::Node(id))),
        intervention("it is repaired", fault(DiskFault::Mend)),
    ]
}

fn conduct(id: NodeId) -> Vec<Entry> {
    let node = || Target::Node(id);
    let behave = |behaviour| Intervention::Byzantine { node: node(), behaviour };
    let slow = |time| Intervention::Slow { node: node(), service: Law::Constant(time) };
    vec![
        intervention("it takes 20 ms for each event", slow(SLOWLY)),
        intervention("it takes no time for an event", slow(Duration::ZERO)),
        intervention("it tells different nodes different things", behave(Behaviour::Equivocate)),
        intervention("it withholds half of its messages", behave(Behaviour::Withhold)),
        intervention("it repeats what it sent before", behave(Behaviour::Replay)),
        intervention("it is honest again", behave(Behaviour::Honest)),
    ]
}

fn of_message(flight: &FlightView) -> Entry {
    let message = flight.message;
    let mut entries = vec![
        intervention("it arrives now", Intervention::Deliver(message)),
        intervention("it is lost", Intervention::Drop(message)),
    ];
    if flight.arrives.is_some() {
        entries.push(intervention("a copy of it arrives now", Intervention::Duplicate(message)));
        let text = format!("it arrives {LATER} later");
        entries.push(intervention(text, Intervention::Delay { message, by: LATER }));
    }
    let way = format!("from {} to {}", message.from, message.to);
    choice(format!("{way}: {}", flight.payload), &format!("what of the message {way}?"), entries)
}

/// The clients that can invoke an operation at the selected node.
fn requests(clients: u32, selected: NodeId) -> Vec<Entry> {
    let entry = |client: ClientId, to: Option<NodeId>| {
        let whom = to.map_or_else(|| String::from("whom it would ask next"), |to| to.to_string());
        Entry { text: format!("{client} asks {whom}"), then: Then::Ask(client, to) }
    };
    let clients = (1..=clients.min(CLIENTS)).map(ClientId);
    clients.flat_map(|client| [entry(client, Some(selected)), entry(client, None)]).collect()
}

/// The ways to lose the next response to each client.
fn lost_responses(clients: u32) -> Vec<Entry> {
    let mut entries = vec![];
    for client in (1..=clients.min(CLIENTS)).map(ClientId) {
        let lose = |away| Intervention::LoseResponse { client, away };
        entries.push(intervention(format!("{client} loses its next response"), lose(None)));
        let text = format!("{client} loses it, and retries only after {AWAY}");
        entries.push(intervention(text, lose(Some(AWAY))));
    }
    entries
}

/// The kinds of faults that are offered as they are declared, on the selected node.
fn declared(selected: NodeId) -> impl Iterator<Item = Entry> {
    let kinds = ActionKind::ALL.iter().filter(|kind| kind.traits().is_offered);
    kinds.map(move |kind| {
        let mut action = kind.example::<Json>();
        for part in action.parts_mut() {
            match part {
                PartMut::Node(node) => *node = Target::Node(selected),
                PartMut::Cut(cut) => *cut = Cut::Isolate(Target::Node(selected)),
                _ => {}
            }
        }
        intervention(format!("{} {selected}", kind.word()), action)
    })
}

/// Interventions on all messages, or on all messages of a node.
fn network(selected: NodeId) -> Vec<Entry> {
    let all = MessageFilter::default;
    let disturb = |fault| Intervention::Disturb(Disturbance { filter: all(), fault });
    let node = || Some(Target::Node(selected));
    let some = |one, of| Probability::ratio(one, of);
    let mut entries = vec![
        intervention("two halves, drawn at random, are cut apart", Intervention::Cut(Cut::Halves)),
        intervention("a minority, drawn at random, is cut off", Intervention::Cut(Cut::Minority)),
        intervention(
            format!("two halves that only {selected} still reaches"),
            Intervention::Cut(Cut::Bridge(Target::Node(selected))),
        ),
        intervention(
            "each node reaches only its neighbours on a ring",
            Intervention::Cut(Cut::Ring),
        ),
        intervention("one message in ten is lost", disturb(LinkFault::Loss(some(1, 10)))),
        intervention("every other message is lost", disturb(LinkFault::Loss(some(1, 2)))),
        intervention(
            "one message in ten arrives twice",
            disturb(LinkFault::Duplication(some(1, 10))),
        ),
        intervention("one message in ten is damaged", disturb(LinkFault::Corruption(some(1, 10)))),
        intervention(
            format!("every message takes {LONGER} longer"),
            disturb(LinkFault::Delay(Law::Constant(LONGER))),
        ),
        intervention(
            "no link takes more than 5 kB a second",
            disturb(LinkFault::Bandwidth(Bandwidth { bytes_per_second: 5_000, queue: None })),
        ),
        intervention(
            format!("messages from {selected} are held"),
            Intervention::Hold(MessageFilter { from: node(), ..all() }),
        ),
        intervention(
            format!("messages to {selected} are held"),
            Intervention::Hold(MessageFilter { to: node(), ..all() }),
        ),
        intervention("no new faults from now on", Intervention::Calm),
    ];
    entries.extend(declared(selected));
    entries
}

/// The ways to partition `side` from the other nodes, and the assignment of nodes to sides. `moved`, the node that
/// changed sides last, is selected.
pub(crate) fn of_sides(nodes: u32, side: &BTreeSet<NodeId>, moved: Option<NodeId>) -> Menu {
    let all = || NodeId::all(nodes);
    let rest: Vec<NodeId> = all().filter(|node| !side.contains(node)).collect();
    let side: Vec<NodeId> = side.iter().copied().collect();
    let named = |nodes: &[NodeId]| format!("{{{}}}", separated(nodes, " "));
    let targets = |nodes: &[NodeId]| nodes.iter().copied().map(Target::Node).collect::<Vec<_>>();
    let (one, other) = (named(&side), named(&rest));
    let both = || Cut::Groups(vec![targets(&side), targets(&rest)]);
    let flapping = Flapping {
        cut: both(),
        on: DurationRange::new(TURNS.0, TURNS.1),
        off: DurationRange::new(TURNS.0, TURNS.1),
        until: SimTime::MAX,
    };
    let mut entries = vec![];
    if !side.is_empty() && !rest.is_empty() {
        entries = vec![
            intervention(format!("cut {one} and {other} apart"), Intervention::Cut(both())),
            intervention(
                format!("one way: {other} no longer hears {one}"),
                Intervention::Cut(Cut::OneWay(targets(&side), targets(&rest))),
            ),
            intervention(
                format!("one way: {one} no longer hears {other}"),
                Intervention::Cut(Cut::OneWay(targets(&rest), targets(&side))),
            ),
            intervention(
                "messages between them wait until it is healed",
                Intervention::Clog(both()),
            ),
            intervention(
                format!("cut and healed in turn, {} to {} each", TURNS.0, TURNS.1),
                Intervention::Flap(flapping),
            ),
        ];
    }
    let chosen = moved.map_or(0, |node| entries.len() + node.index());
    entries.extend(all().map(|node| {
        let mut others: BTreeSet<NodeId> = side.iter().copied().collect();
        let is_here = others.remove(&node);
        if !is_here {
            others.insert(node);
        }
        let place = if is_here { &one } else { &other };
        let text = format!("{node} is in {place}: move it to the other side");
        Entry { text, then: Then::Sides(others, Some(node)) }
    }));
    Menu { chosen, ..Menu::new(format!("cut {one} | {other}"), entries) }
}
