//! The world: the state of a run, and the event loop that advances it.
//!
//! The methods of [`World`] are spread over the files of this folder. A message passes through them in this order:
//!
//! | file | step |
//! |---|---|
//! | `effects.rs` | applies what a handler did, or defers it until a sync completes (`disks.rs`) |
//! | `send.rs` | asks the link when the message arrives, and queues it; `link_faults.rs` is the slow path |
//! | `event_loop.rs` | pops the earliest entry of the queue, and advances the time to it |
//! | `delivery.rs` | checks partitions and the receiver; a paused or slow one buffers the message (`inbox.rs`) |
//! | `handlers.rs` | calls the receiver's handler, whose effects start the next round |
//!
//! That path compiles into one function. It needs `#[inline(always)]`, because with hints alone the compiler splits it.
//! Rare callers of a method `x_inline` use `x`, which keeps the code small. An event is moved field by field and built in
//! place, because a wide load right after narrower stores would stall the processor.

mod actions;
mod clients;
mod delivery;
mod disks;
mod effects;
mod event_loop;
mod external;
mod handlers;
mod inbox;
mod link_faults;
mod links;
mod parts;
mod pending;
mod plan_state;
mod purity;
pub(crate) mod replay;
mod send;
mod setup;
mod stage;
mod steering;
pub(crate) mod step;
mod tag;
mod ties;
mod timers;
mod triggers;
mod validate;
mod view;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use serde::Serialize;

use crate::faults::bug::Bugs;
use crate::faults::ledger::{Counters, Ledger, WriteCount};
use crate::nodes::client::{Client, ClientSetup, Completion, HistoryEntry};
use crate::nodes::context::{Effect, SharedState};
use crate::nodes::node::{Node, Protocol};
use crate::nodes::wall_clock::WallClockState;
use crate::randomness::random::{Randomness, Stream};
use crate::storage::{Journal, Position};
use crate::support::data::Data;
use crate::support::digest::Digest;
use crate::support::id::NodeId;
use crate::support::sequence::Sequence;
use crate::time::clock::Clock;
use crate::time::queue::{Queue, QueueError};
use crate::time::tie::{LastOrder, TiePolicy};
use crate::time::timers::Timers;
use crate::time::{Duration, SimTime};
use crate::world::links::Network;
use crate::world::step::Step;

pub use disks::DiskCondition;
pub use handlers::{CallWatcher, Handling};
#[doc(hidden)]
pub use parts::{ClientState, Unsettled, WorldParts};
pub use purity::Impurity;
pub use setup::{DamageBudget, Disk, Setup, SetupError};
#[doc(hidden)]
pub use stage::Stage;
pub use triggers::{facts, may_match};

use actions::byzantine::Byzantine;
use actions::connections::Connections;
use actions::flap::Flap;
use actions::links::ActiveDisturbance;
use actions::messages::{HeldMessage, Hold};
use actions::nodes::LastCrashed;
use actions::responses::AwaitedResponse;
use actions::slow::Service;
use disks::DiskState;
use pending::{Pending, QueuedEvent};
use plan_state::{PlanState, Urgent};
use stage::StageAccess;

/// How many events lie between two checkpoints of the digest at first. It doubles whenever [`MAX_CHECKPOINTS`] is reached.
const FIRST_CHECKPOINT_INTERVAL: u64 = 1_024;
/// The largest number of digest checkpoints that are kept.
const MAX_CHECKPOINTS: usize = 4_096;

/// The state that the world keeps for one node.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each is a fact of its own")]
struct NodeSlot<N: Node> {
    config: <N::Protocol as Protocol>::Config,
    /// `None` while it is down.
    node: Option<N>,
    /// How often it has crashed. Queued events carry this number, so that those of an earlier incarnation are
    /// ignored.
    incarnation: u32,
    /// When it last went down.
    last_crash: Option<SimTime>,
    is_paused: bool,
    /// Whether events for it wait in its inbox, because it is paused or slow.
    is_buffering: bool,
    /// The events that wait for it.
    inbox: VecDeque<Pending<N::Protocol>>,
    /// The state of its slow processing; absent if it was never slow.
    service: Option<Box<Service>>,
    clock: Clock,
    journal: Journal<<N::Protocol as Protocol>::Record>,
    /// The last journal position that was assigned, including writes that still wait in the outbox.
    issued: Position,
    /// Effects that wait for the disk, in order.
    outbox: VecDeque<Effect<N::Protocol>>,
    /// The number of the sync for which they wait.
    blocking_sync: Option<u64>,
    disk: DiskState,
    /// How much it has written.
    writes: WriteCount,
    timers: Timers<<N::Protocol as Protocol>::Timer>,
    /// The random numbers of its handlers.
    stream: Stream,
    /// Whether the ledger has counted that its clock's rate moved a timer.
    drift_was_effective: bool,
    /// Whether the ledger has counted that something waited during its pause.
    pause_was_effective: bool,
}

crate::support::reuse::clone_by_fields! {
    NodeSlot<N: Node, Clone>: config node incarnation last_crash is_paused is_buffering inbox
    service clock journal issued outbox blocking_sync disk writes timers stream drift_was_effective
    pause_was_effective
}

/// A simulated world of nodes of type `N`. Its run depends only on the [`Setup`] and the interventions.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent switches")]
pub struct World<N: Node> {
    now: SimTime,
    queue: Queue<Pending<N::Protocol>>,
    tie: TiePolicy,
    randomness: Randomness,
    nodes: Vec<NodeSlot<N>>,
    /// The nodes' wall clocks. They are stored apart, because they are rarely used.
    wall_clocks: Vec<WallClockState>,
    network: Network,
    /// The active `hold` actions.
    holds: Vec<Hold>,
    /// The nodes that deviate from their protocol.
    byzantine: BTreeMap<NodeId, Byzantine<N::Protocol>>,
    /// The versions of each node; empty if the run has only one.
    versions: Vec<actions::upgrades::Installed<<N::Protocol as Protocol>::Config>>,
    disturbances: Vec<ActiveDisturbance>,
    /// Whether a hold, a disturbance, shuffled ties or a replay sends all messages over the slow path. The
    /// fast path checks only this flag.
    needs_slow_send: bool,
    flaps: Vec<Flap>,
    /// How many flappings have begun.
    flaps_made: u64,
    /// The messages that a hold or a clog has stopped, in that order.
    held_messages: Vec<HeldMessage<N::Protocol>>,
    /// The clients' requests that are kept back, each with the item of its hold.
    held_requests: Vec<(Option<usize>, Pending<N::Protocol>)>,
    /// The actions that wait for a response to lose, the oldest first.
    awaited_responses: Vec<AwaitedResponse>,
    connections: Connections,
    /// The behaviour of all disks.
    disk: Disk,
    client_setup: ClientSetup<N::Protocol>,
    completion: Option<Completion<N::Protocol>>,
    /// Whether each client sends every operation to the same node first.
    has_bound_clients: bool,
    /// The schedule that all clients share, in place of their own pauses.
    stagger: Option<clients::Stagger>,
    /// Clients generate no operation before this time.
    workload_start: SimTime,
    /// The operations that the plan has requested before that time, until the generator repeats them.
    early_requests: Vec<(crate::support::id::ClientId, <N::Protocol as Protocol>::Operation)>,
    /// How many of the last nodes no cut separates from the others.
    services: u32,
    clients: Vec<Client<N::Protocol>>,
    history: Sequence<HistoryEntry<N::Protocol>>,
    plan: PlanState<<N::Protocol as Protocol>::Operation>,
    /// The direct consequences of the last event. They happen before the next entry of the queue.
    urgent: VecDeque<Urgent>,
    bugs: Bugs,
    /// A hash of all events and effects so far. Two runs are equal if their digests are.
    digest: Digest,
    /// Earlier digests, which show where two runs began to differ.
    digest_checkpoints: Vec<Digest>,
    checkpoint_interval: u64,
    /// The number of the next event after which the digest is kept.
    next_checkpoint: u64,
    /// The number of the next event after which [`World::run_deferred_work`] has something to do.
    deferred_work_at: u64,
    counters: Counters,
    /// The longest time for which a node has set a timer.
    longest_timer: Duration,
    /// How many faults were planned, applied and effective.
    ledger: Ledger,
    shared: SharedState,
    is_tracing: bool,
    /// Whether outcomes are recorded, because tracing is on or a trigger is watched.
    records_outcomes: bool,
    /// Whether tracing leaves out the messages of arrivals.
    traces_only_effects: bool,
    /// The last event whose handler ran while outcomes were recorded, and the role of its node before it. A node that
    /// starts had no role.
    observed: (u64, Option<&'static str>),
    /// Copies a node. It is set if handlers are run twice.
    clone_for_purity_check: Option<fn(&N) -> N>,
    impurity: Option<Impurity>,
    watcher: Option<Arc<dyn CallWatcher>>,
    /// Whether handlers are run twice or watched. Other calls check only this flag.
    is_instrumented: bool,
    /// The description of the current event. Each event overwrites it.
    step: Step<N::Protocol>,
    /// Writes of the current handler that it has not synced yet.
    writes_since_sync: u64,
    /// A buffer for the handler's effects, which is reused.
    effects: Vec<Effect<N::Protocol>>,
    /// The item that crashes the node inside the next handler, and how many effects are carried out before the crash.
    crash_inside: Option<(Option<usize>, u32)>,
    /// The state of the node that crashed last, for predicates on the crash.
    last_crashed: Option<LastCrashed<N>>,
    /// The states of nodes that crashed earlier, for figures. They are kept only while tracing.
    crashed_earlier: BTreeMap<NodeId, N>,
    /// The order of the last forced event.
    last_forced: LastOrder,
    stage_access: StageAccess,
    /// The real run that it repeats.
    replay_log: Option<Box<replay::ReplayLog<N::Protocol>>>,
}

crate::support::reuse::clone_by_fields! {
    World<N: Node, Clone>: now queue tie randomness nodes wall_clocks network holds byzantine
    versions disturbances needs_slow_send flaps flaps_made held_messages held_requests
    awaited_responses connections
    disk client_setup completion has_bound_clients stagger workload_start early_requests
    services clients history plan urgent bugs
    digest digest_checkpoints checkpoint_interval next_checkpoint deferred_work_at counters longest_timer ledger
    shared is_tracing records_outcomes traces_only_effects observed clone_for_purity_check impurity
    watcher is_instrumented step writes_since_sync effects crash_inside last_crashed crashed_earlier
    last_forced stage_access replay_log
}

impl<N: Node> World<N> {
    /// Drops the nodes of a world that is kept only for its buffers. A world that shares them would have to copy them otherwise.
    #[doc(hidden)]
    pub fn drop_nodes(&mut self) {
        for slot in &mut self.nodes {
            slot.node = None;
        }
    }

    /// Whether `node` is up, and has not crashed since it had this incarnation.
    fn is_current(&self, node: NodeId, incarnation: u32) -> bool {
        let slot = &self.nodes[node.index()];
        slot.node.is_some() && slot.incarnation == incarnation
    }

    /// Queues `event` for `time`.
    fn schedule(
        &mut self,
        time: SimTime,
        event: QueuedEvent<N::Protocol>,
    ) -> Result<(), QueueError> {
        let order = self.tie_order(time, &event);
        let cause = self.step.number;
        self.queue.push_with(time, order, move || Pending { cause, event })
    }

    /// Adds an event to the digest: its time, kind, node and payload.
    fn digest_event<T: Serialize>(&mut self, tag: u64, node: NodeId, payload: &T) {
        self.digest.pair(self.now.as_nanos(), tag | tag::node_bits(node));
        if let Err(error) = self.digest.feed(payload) {
            panic!("{error}");
        }
    }

    /// Adds a protocol's data to the digest. Data that cannot be hashed is a bug of the protocol, so this
    /// panics.
    #[inline]
    pub(super) fn digest_data<T: Data>(&mut self, data: &T) {
        if let Err(error) = N::Protocol::feed(&mut self.digest, data) {
            panic!("{error}");
        }
    }

    /// The moment `delay` from now.
    fn after(&self, delay: Duration) -> SimTime {
        self.now.saturating_add(delay)
    }
}

/// Like `unreachable!`, for a variant that an earlier match has excluded. It forgets `value`, because a
/// destructor here would keep the value out of registers in the other arms too.
#[inline(always)]
fn unreachable_variant<T>(value: T) -> ! {
    std::mem::forget(value);
    unreachable!("it was inspected before it was taken")
}
