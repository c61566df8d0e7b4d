//! Creates worlds.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde::{Deserialize, Serialize};

use crate::faults::bug::Bugs;
use crate::faults::ledger::{Counters, Family, Ledger, Tally, WriteCount};
use crate::faults::plan::{Item, Plan, Trigger};
use crate::network::Links;
use crate::network::link::Order;
use crate::nodes::client::{Client, ClientSetup};
use crate::nodes::context::SharedState;
use crate::nodes::erased::EnvelopePool;
use crate::nodes::node::{Node, Protocol};
use crate::nodes::wall_clock::WallClockState;
use crate::randomness::law::Law;
use crate::randomness::probability::Probability;
use crate::randomness::random::{Domain, Randomness, Stream, StreamId};
use crate::storage::{Journal, Position};
use crate::support::digest::Digest;
use crate::support::id::{ClientId, NodeId};
use crate::support::sequence::Sequence;
use crate::time::clock::{Clock, WallClock};
use crate::time::queue::Queue;
use crate::time::tie::{LastOrder, TiePolicy};
use crate::time::timers::Timers;
use crate::time::{Duration, SimTime};
use crate::world::links::Network;
use crate::world::step::{Event, Step};

use super::actions::connections::Connections;
use super::disks::DiskState;
use super::plan_state::{PlanState, names};
use super::stage::StageAccess;
use super::validate::check_distributions;
use super::{FIRST_CHECKPOINT_INTERVAL, NodeSlot, QueuedEvent, World};

/// The behaviour of all disks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Disk {
    /// How long a sync takes.
    pub sync: Law,
    /// How likely a crash leaves the record after the last surviving one torn: only a part of it is on the disk.
    pub torn: Probability,
    /// How likely a crash keeps an arbitrary subset of the unsynced writes, instead of the first ones only.
    pub reordered: Probability,
    /// How much damage the plan may do to durable records. Damage beyond it counts as planned only. `None` means no
    /// limit.
    pub budget: Option<DamageBudget>,
}

/// How much damage to durable records a protocol must survive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DamageBudget {
    /// How many nodes may have damaged records at one time.
    pub nodes: u32,
    /// How many records of each of them may be damaged at one time.
    pub records: u32,
}

/// All inputs of a run.
#[derive(Clone, Debug)]
pub struct Setup<P: Protocol> {
    /// The seed of all random draws.
    pub seed: u64,
    /// One configuration per node: `n1` is the first.
    pub configs: Vec<P::Config>,
    /// The order of simultaneous events.
    pub tie: TiePolicy,
    /// The network.
    pub links: Links,
    /// The clocks, one per node. Nodes without an entry have perfect clocks.
    pub clocks: Vec<Clock>,
    /// The wall clocks, one per node. Nodes without an entry have correct ones that drift with the node's clock.
    pub wall_clocks: Vec<WallClock>,
    /// The disks.
    pub disk: Disk,
    /// The clients.
    pub clients: ClientSetup<P>,
    /// The faults and requests of the run.
    pub plan: Plan<P::Operation>,
    /// The planted bugs.
    pub bugs: Bugs,
}

impl<P: Protocol> Setup<P> {
    /// A setup with these configurations on a network without delay, and no clients, faults or bugs.
    pub fn new(seed: u64, configs: Vec<P::Config>) -> Self {
        Self {
            seed,
            configs,
            tie: TiePolicy::Fifo,
            links: Links::default(),
            clocks: vec![],
            wall_clocks: vec![],
            disk: Disk::default(),
            clients: ClientSetup::default(),
            plan: Plan::default(),
            bugs: Bugs::default(),
        }
    }
}

/// Why a world cannot be created.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SetupError {
    /// There are no nodes.
    #[error("a run needs at least one node")]
    NoNodes,
    /// The setup names a node that does not exist.
    #[error("there is no {0}: the run has the nodes n1 to n{1}")]
    NoSuchNode(NodeId, u32),
    /// The setup names a client that does not exist.
    #[error("there is no {0}: the run has {1} clients")]
    NoSuchClient(ClientId, u32),
    /// There are clients, but no node for them to ask.
    #[error("the clients have no node to ask: name at least one entry node")]
    NoEntries,
    /// A distribution is invalid: where, and why.
    #[error("{0}: {1}")]
    NoLaw(String, String),
    /// A plan item refers to an item that does not exist.
    #[error("the plan has no item named `{0}`")]
    NoSuchItem(String),
    /// An item was added to a running world for an event in its past.
    #[error(
        "the run has reached event {0}: what is added to its plan happens after that event or a later one"
    )]
    TooLate(u64),
    /// The interval between two corrections of a wall clock is zero.
    #[error("the wall clock of {0} is corrected every 0s: it needs a positive time, such as `64s`")]
    NoTimeBetweenCorrections(NodeId),
}

/// The most nodes whose links may be connections: every pair of them is looked at after each fault.
const MAX_CONNECTED_NODES: u32 = 1_000;

impl<N: Node> World<N> {
    /// Creates the world at time zero, before its first event.
    ///
    /// # Errors
    /// If the setup is invalid, for example because it names nodes, clients or plan items that do not exist.
    #[expect(clippy::too_many_lines, reason = "it lists the fields of a world")]
    pub fn new(mut setup: Setup<N::Protocol>) -> Result<Self, SetupError> {
        let plan = std::mem::take(&mut setup.plan);
        let items = plan.items;
        let count = setup.configs.len() as u32;
        check(&setup, &items, count)?;
        let ledger = planned(&setup, &items);
        let wall_clocks = wall_clocks(&setup, count);
        let connections = Connections::new(&setup.links, count);
        let mut world = Self {
            now: SimTime::ZERO,
            queue: Queue::default(),
            tie: setup.tie,
            randomness: Randomness::new(setup.seed),
            nodes: slots(setup.configs, &setup.clocks),
            wall_clocks,
            network: Network::new(setup.links, count as usize),
            holds: vec![],
            byzantine: BTreeMap::new(),
            versions: vec![],
            disturbances: vec![],
            needs_slow_send: setup.tie == TiePolicy::Shuffled,
            flaps: vec![],
            flaps_made: 0,
            held_messages: vec![],
            held_requests: vec![],
            awaited_responses: vec![],
            connections,
            disk: setup.disk,
            clients: (1..=setup.clients.count).map(|id| Client::new(ClientId(id))).collect(),
            client_setup: setup.clients,
            completion: None,
            has_bound_clients: false,
            stagger: None,
            workload_start: SimTime::ZERO,
            early_requests: Vec::new(),
            services: 0,
            history: Sequence::new(),
            plan: PlanState::new(items, plan.crash_limit, plan.places),
            urgent: VecDeque::new(),
            replay_log: None,
            longest_timer: Duration::ZERO,
            bugs: setup.bugs,
            digest: Digest::recorded(),
            digest_checkpoints: vec![],
            checkpoint_interval: FIRST_CHECKPOINT_INTERVAL,
            next_checkpoint: FIRST_CHECKPOINT_INTERVAL,
            deferred_work_at: 0,
            counters: Counters::default(),
            ledger,
            shared: SharedState {
                envelopes: EnvelopePool::preallocated(),
                ..SharedState::default()
            },
            is_tracing: false,
            traces_only_effects: false,
            records_outcomes: false,
            observed: (0, None),
            clone_for_purity_check: None,
            impurity: None,
            watcher: None,
            is_instrumented: false,
            step: before_the_first_event(),
            writes_since_sync: 0,
            effects: vec![],
            crash_inside: None,
            last_crashed: None,
            crashed_earlier: BTreeMap::new(),
            last_forced: LastOrder::default(),
            stage_access: StageAccess::default(),
        };
        world.update_recording();
        world.queue_first_events();

        // Items can follow event 0, so they must be scheduled before the first step.
        world.run_deferred_work().expect("a new queue has room for what a connection waits for");
        Ok(world)
    }

    fn queue_first_events(&mut self) {
        // These pushes cannot fail, because the queue is new.
        let mut first: Vec<(SimTime, QueuedEvent<N::Protocol>)> = Vec::new();

        // The starts are queued first, so that a fault at time zero finds its node up.
        first.extend(
            NodeId::all(self.node_count()).map(|id| (SimTime::ZERO, QueuedEvent::Start(id))),
        );
        first.extend(self.plan.timed().map(|(item, time)| (time, QueuedEvent::Item(item))));
        for (time, event) in first {
            self.schedule(time, event).expect("a new queue has room for every node and plan item");
        }
        for index in 0..self.clients.len() {
            self.schedule_next_operation(index).expect("a new queue has room for every client");
        }
    }
}

/// The placeholder for the last step of a new world.
const fn before_the_first_event<P: Protocol>() -> Step<P> {
    Step {
        number: 0,
        time: SimTime::ZERO,
        cause: None,
        event: Event::Start { node: NodeId(1) },
        handled_by: None,
        outcomes: vec![],
        notes: vec![],
        ended: vec![],
    }
}

/// The nodes before their start. Those without an entry in `clocks` get a perfect clock.
fn slots<N: Node>(
    configs: Vec<<N::Protocol as Protocol>::Config>,
    clocks: &[Clock],
) -> Vec<NodeSlot<N>> {
    let new_slot = |(index, config)| {
        let id = NodeId::from_index(index);
        slot(id, config, clocks.get(index).copied().unwrap_or_default())
    };
    configs.into_iter().enumerate().map(new_slot).collect()
}

fn slot<N: Node>(
    id: NodeId,
    config: <N::Protocol as Protocol>::Config,
    clock: Clock,
) -> NodeSlot<N> {
    NodeSlot {
        config,
        node: None,
        incarnation: 0,
        last_crash: None,
        is_paused: false,
        is_buffering: false,
        inbox: VecDeque::new(),
        service: None,
        clock,
        journal: Journal::default(),
        issued: Position::default(),
        outbox: VecDeque::new(),
        blocking_sync: None,
        disk: DiskState::new(id),
        writes: WriteCount::default(),
        timers: Timers::new(),
        stream: Stream::new(StreamId::new(Domain::Node, id.0, 0)),
        drift_was_effective: false,
        pause_was_effective: false,
    }
}

fn wall_clocks<P: Protocol>(setup: &Setup<P>, count: u32) -> Vec<WallClockState> {
    let wall = |id: NodeId| {
        let settings = setup.wall_clocks.get(id.index()).copied().unwrap_or_default();
        let ppb = setup.clocks.get(id.index()).map_or(0, Clock::ppb);
        WallClockState::new(settings, ppb, id)
    };
    NodeId::all(count).map(wall).collect()
}

fn check<P: Protocol>(
    setup: &Setup<P>,
    items: &[Item<P::Operation>],
    count: u32,
) -> Result<(), SetupError> {
    if count == 0 {
        return Err(SetupError::NoNodes);
    }
    let links = setup.links.overrides.keys().flat_map(|(from, to)| [*from, *to]);
    let named = links.chain(setup.clients.entries.iter().copied());
    if let Some(node) = named.into_iter().find(|node| !(1..=count).contains(&node.0)) {
        return Err(SetupError::NoSuchNode(node, count));
    }
    if setup.clients.count > 0 && setup.clients.entries.is_empty() {
        return Err(SetupError::NoEntries);
    }
    let has_zero_interval =
        |wall: &WallClock| wall.correction.is_some_and(|settings| settings.every == Duration::ZERO);
    if let Some(index) = setup.wall_clocks.iter().position(has_zero_interval) {
        return Err(SetupError::NoTimeBetweenCorrections(NodeId::from_index(index)));
    }
    check_distributions(setup, items)?;
    let is_connected = setup.links.all().any(|link| matches!(link.order, Order::Connection(_)));
    if is_connected && count > MAX_CONNECTED_NODES {
        let problem =
            format!("at most {MAX_CONNECTED_NODES} nodes can have connections, not {count}");
        return Err(SetupError::NoLaw(String::from("the links"), problem));
    }
    let mut item_names = BTreeSet::new();
    item_names.extend(items.iter().filter_map(|item| item.name.as_deref()));
    items.iter().try_for_each(|item| check_item(item, &item_names, count, setup.clients.count))
}

/// Checks that all nodes, clients and items exist that an item of the plan names. `item_names` are the existing items.
pub(super) fn check_item<O>(
    item: &Item<O>,
    item_names: &BTreeSet<&str>,
    count: u32,
    clients: u32,
) -> Result<(), SetupError> {
    let (nodes, mut items) = names(&item.action);
    if let Trigger::After { item, .. } = &item.trigger {
        items.push(item);
    }
    if let Some(name) = items.into_iter().find(|name| !item_names.contains(name)) {
        return Err(SetupError::NoSuchItem(name.to_string()));
    }
    if let Some(client) = item.action.client()
        && !(1..=clients).contains(&client.0)
    {
        return Err(SetupError::NoSuchClient(client, clients));
    }
    match nodes.into_iter().find(|node| !(1..=count).contains(&node.0)) {
        Some(node) => Err(SetupError::NoSuchNode(node, count)),
        None => Ok(()),
    }
}

/// The ledger before the run. It counts the planned faults.
fn planned<P: Protocol>(setup: &Setup<P>, items: &[Item<P::Operation>]) -> Ledger {
    let mut ledger = Ledger::default();
    for family in items.iter().filter_map(|item| item.action.family()) {
        ledger.tally_mut(family).planned += 1;
    }
    let count_links = |is_on: fn(&crate::network::link::Link) -> bool| {
        setup.links.all().filter(|link| is_on(link)).count() as u64
    };
    ledger.tally_mut(Family::Loss).planned += count_links(|link| !link.loss.is_never());
    ledger.tally_mut(Family::Duplication).planned += count_links(|link| !link.duplicate.is_never());
    ledger.tally_mut(Family::TornWrite).planned += u64::from(!setup.disk.torn.is_never());
    ledger.tally_mut(Family::ReorderedWrites).planned +=
        u64::from(!setup.disk.reordered.is_never());
    ledger.tally_mut(Family::Burst).planned += count_links(|link| link.burst.is_some());
    ledger.tally_mut(Family::Corruption).planned += count_links(|link| !link.corruption.is_never());
    ledger.tally_mut(Family::Bandwidth).planned += count_links(|link| link.bandwidth.is_some());

    // A drifting clock needs no action, so it counts as applied from the start.
    let drifting = setup.clocks.iter().filter(|clock| clock.ppb() != 0).count() as u64;
    let clock = ledger.tally_mut(Family::Clock);
    *clock = Tally { planned: clock.planned + drifting, applied: drifting, ..*clock };
    ledger
}
