//! Explores every possible behaviour of a few nodes, with the same node code that the simulator runs.
//!
//! [`Nodes`] is a [`Model`]. Its states consist of the nodes with their disks and armed timers, the messages in
//! transit, the operations of clients and their responses, and the faults that may still occur. There is no time: any
//! armed timer may fire next, any message may arrive, and a disk may answer at any moment. This allows more behaviours
//! than runs with clocks do. So what holds here holds in every run, but a violation found here may need a delay that a
//! bound on latency would exclude.
//!
//! [`explore`] explores the states of a case, from its start or from any of its events. A violation is returned as an
//! ordinary run: the same case with interventions. [`explore_rising`] chooses the bounds itself.
//!
//! States share their work. A handler runs once for each sequence of inputs to its node, and a monitor once for each
//! combination of what it reads.
//!
//! [`explore_with`] takes limits, and gives the reason for each result. To explore nodes without a case, give [`Nodes`]
//! their configurations, operations that clients request once each, faults, and properties over a [`View`].
//! `harness/tests/all/explore.rs` has small examples.
//!
//! Two states are equal if these are equal: the nodes (their `Serialize`), whether they are up, their restart counts,
//! journals with what is pending, waiting effects, armed timers, the messages in flight as a multiset, operations invoked
//! and completed, and the faults left. Times, ids and the order of sending do not count.
//!
//! In an audit, too, nodes are compared by their 128-bit digests.

mod action;
mod bounds;
mod cache;
mod case;
mod confirm;
mod draws;
mod election;
mod ends;
mod excluded;
pub(crate) mod focus;
mod goals;
mod judge;
mod memory;
mod model;
mod operations;
mod outcome;
mod resources;
mod results;
mod retrace;
mod rising;
mod search;
mod start;
mod state;
mod symmetry;
mod threads;
mod told;
mod view;

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;

use orrery_explore::{Bound, Refusal, ReportOf};
use orrery_run::protocol::WatchCall;
use orrery_sim::alone::{Environment, LoneNode};
use orrery_sim::client::Completion;
use orrery_sim::groups::Groups;
use orrery_sim::world::{ClientState, Unsettled, WorldParts};
use orrery_sim::{
    Bug, Bugs, ClientId, Node, NodeId, OperationId, Panel, ProcessId, Protocol, Topology, World,
};
use serde::Serialize;
use thiserror::Error;

pub use action::{Action, Event};
pub use bounds::SearchBounds;
pub use case::{
    Counterexample, Exploration, ExploreOptions, Finding, Found, explore, explore_properties,
    explore_rising, explore_steps, explore_steps_with, explore_with,
};
pub use judge::{Broken, Possible};
pub use orrery_explore::{Explorer, Model, Order, Progress, Report};
pub use resources::Resources;
pub use results::Explored;
pub use rising::Attempt;
pub use state::NodesState;
pub use symmetry::NotAlike;
pub use view::View;

#[doc(hidden)]
pub use case::{exclusion, explore_rising_from};
#[doc(hidden)]
pub use excluded::{Exclusion, values::mistake_remains};

use cache::Cache;
use draws::Draws;
use judge::Judge;
use outcome::Outcome;
use state::{Letter, Placed};
use symmetry::Symmetry;

/// The order in which the messages of a link arrive.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Wire {
    /// Any order.
    #[default]
    Unordered,
    /// The order in which they were sent.
    InOrder,
}

/// How often each fault may occur in total.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Faults {
    /// The number of messages that may be lost.
    pub drops: u32,
    /// The number of messages that may be duplicated.
    pub duplicates: u32,
    /// The number of crashes. A node may restart at any time, with any prefix of its unsynced changes. In a case whose
    /// fault model has crashes but no restarts, it stays down.
    pub crashes: u32,
}

/// Why nodes cannot be explored.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ExploreError {
    /// A node needs the time, but the explorer has none.
    #[error(
        "{node} asks for the time, or draws a duration, in {action}: there is no time when every order is explored. \
             `freeze_time` freezes every clock instead"
    )]
    ReadsClock {
        /// The node.
        node: NodeId,
        /// The action in which it happened.
        action: String,
    },
    /// A node's code panicked. If monitors check the states, this counts as a violation instead, and the path to it is
    /// reported.
    #[error("{node} panicked: {panic}")]
    Panicked {
        /// The node.
        node: NodeId,
        /// The message and the place in the code.
        panic: String,
    },
    /// The options contradict each other.
    #[error(transparent)]
    Refused(#[from] Refusal),
}

/// A property of the nodes.
type Question<N> = Arc<dyn Fn(&View<'_, N>) -> bool>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Demand {
    Always,
    Sometimes,
    Eventually,
}

/// An operation of a client.
struct Task<P: Protocol> {
    id: OperationId,
    /// The process of the client, unless earlier operations ended with an unknown outcome.
    process: ProcessId,
    /// The operation; `None` if it was invoked before the exploration starts.
    operation: Option<P::Operation>,
    /// The nodes that the client may contact.
    nodes: Vec<NodeId>,
    /// The operation that must have ended before.
    after: Option<usize>,
}

/// A few nodes, the operations of clients, and the faults that may occur.
#[expect(clippy::struct_excessive_bools, reason = "independent switches")]
pub struct Nodes<N: Node + Clone> {
    sites: Vec<Rc<Placed<N>>>,
    /// The messages that are in flight at the start.
    letters: Vec<Rc<Letter<N::Protocol>>>,
    /// Whether the nodes have started.
    is_under_way: bool,
    environment: Environment,
    tasks: Vec<Task<N::Protocol>>,
    /// Completes an operation when it is invoked.
    completion: Option<Completion<N::Protocol>>,
    watch_call: Option<WatchCall>,
    /// The number of clients.
    clients: u32,
    /// The clients with operations that were invoked before the exploration starts.
    askers: Vec<ClientState>,
    faults: Faults,
    /// The faults that the scenario has by itself. Its goals need not survive others.
    own_faults: Faults,
    /// Whether a crashed node can start again.
    restarts: bool,
    /// How many nodes may be down at once.
    down_at_most: u32,
    groups: Groups,
    timers: Option<u32>,
    wire: Wire,
    /// Links whose messages arrive in order, regardless of `wire`.
    in_order: BTreeSet<(NodeId, NodeId)>,
    is_time_frozen: bool,
    questions: Vec<(Demand, String, Question<N>)>,
    judge: Option<Judge<N>>,
    /// Whether the search looks for endless paths that miss a goal.
    seeks_cycles: bool,
    draws: Draws,
    /// How often a handler was called.
    calls: Cell<u64>,
    has_read_clock: Cell<bool>,
    /// The first node that read a clock although clocks are not available.
    trouble: RefCell<Option<ExploreError>>,
    /// The outcomes of inputs, by the lineage of their node.
    outcomes: Cache<Rc<[Outcome<N>]>>,
    /// How many outcomes draws have added to these.
    drawn_outcomes: Cell<usize>,
    /// The messages that nodes have sent.
    sent: Cache<Rc<Letter<N::Protocol>>>,
    symmetry: Option<Symmetry>,
}

impl<N: Node + Clone> fmt::Debug for Nodes<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} nodes, {:?}, {:?}", self.sites.len(), self.faults, self.wire)
    }
}

impl<N: Node + Clone + 'static> Nodes<N> {
    /// The nodes `n1`, `n2` and so on with these configurations. Each is linked with all others, and there are no
    /// faults and no clients.
    pub fn new(configs: Vec<<N::Protocol as Protocol>::Config>) -> Self {
        let count = configs.len() as u32;
        let sites = configs.into_iter().zip(NodeId::all(count));
        let sites = sites.map(|(config, id)| Placed::new(LoneNode::new(id, config))).collect();
        Self::of(sites, Environment::new(count, Topology::Clique, Bugs::default()))
    }

    fn of(sites: Vec<Rc<Placed<N>>>, environment: Environment) -> Self {
        Self {
            sites,
            letters: Vec::new(),
            is_under_way: false,
            environment,
            tasks: Vec::new(),
            completion: None,
            watch_call: None,
            clients: 0,
            askers: Vec::new(),
            faults: Faults::default(),
            own_faults: Faults::default(),
            restarts: true,
            down_at_most: u32::MAX,
            groups: Groups::NONE,
            timers: None,
            wire: Wire::default(),
            in_order: BTreeSet::new(),
            is_time_frozen: false,
            questions: Vec::new(),
            judge: None,
            seeks_cycles: false,
            draws: Draws::new(u32::MAX),
            calls: Cell::new(0),
            has_read_clock: Cell::new(false),
            drawn_outcomes: Cell::new(0),
            trouble: RefCell::new(None),
            outcomes: Cache::new(outcome::KEPT),
            sent: Cache::new(outcome::KEPT),
            symmetry: None,
        }
    }

    /// The nodes of `world` in their current state, with their disks and timers, the messages in flight, and the open
    /// operations of clients. Clocks stop at their current readings. `monitors` check every state and keep the memory
    /// that they have now.
    ///
    /// # Errors
    /// If the world contains something that states cannot represent, such as a paused node or a cut link.
    pub fn from_world(world: &World<N>, monitors: Box<dyn Panel<N>>) -> Result<Self, Unsettled> {
        let WorldParts { sites, wire, clients } = world.split()?;
        let sites = sites.into_iter().map(Placed::new).collect();
        let mut nodes = Self::of(sites, world.environment());
        nodes.is_under_way = true;
        let letters = wire.into_iter();
        let letters = letters.map(|(address, said)| Letter::new(address.from, address.to, said));
        nodes.letters = letters.map(Rc::new).collect();
        nodes.clients = clients.len() as u32;
        let open = clients.iter().filter_map(|client| Some((client.open?, client.process)));
        nodes.tasks = open
            .map(|(id, process)| Task { id, process, operation: None, nodes: vec![], after: None })
            .collect();
        nodes.askers = clients;
        let ids = || NodeId::all(world.node_count());
        let links = ids().flat_map(|from| ids().map(move |to| (from, to)));
        nodes.in_order = links.filter(|(from, to)| world.is_in_order(*from, *to)).collect();
        nodes.judge = Some(Judge::new(world, monitors));
        Ok(nodes)
    }

    /// Plants these bugs.
    #[must_use]
    pub fn bugs(mut self, bugs: impl IntoIterator<Item = Bug>) -> Self {
        let count = self.sites.len() as u32;
        self.environment = Environment::new(count, Topology::Clique, Bugs::new(bugs));
        self
    }

    /// Adds a client that invokes one operation at `node`, once, at any time. The [`View`] shows the response, if there
    /// is one.
    #[must_use]
    pub fn operation(
        mut self,
        node: NodeId,
        operation: <N::Protocol as Protocol>::Operation,
    ) -> Self {
        self.clients += 1;
        let id = OperationId { client: ClientId(self.clients), number: 1 };
        let (process, operation) = (ProcessId(self.clients), Some(operation));
        self.tasks.push(Task { id, process, operation, nodes: vec![node], after: None });
        self
    }

    /// Lets `client` invoke an operation at any of the `entries`, at any time after its previous operation has ended.
    #[must_use]
    pub fn asks(
        mut self,
        client: ClientId,
        operation: <N::Protocol as Protocol>::Operation,
        entries: &[NodeId],
    ) -> Self {
        let of_client = self.tasks.iter().enumerate().filter(|(_, task)| task.id.client == client);
        let last = of_client.last().map(|(place, task)| (place, task.id.number));
        let asker = self.askers.iter().find(|asker| asker.id == client);
        let asked = asker.map_or(0, |asker| asker.asked).max(last.map_or(0, |(_, number)| number));
        self.tasks.push(Task {
            id: OperationId { client, number: asked + 1 },
            process: asker.map_or(ProcessId(client.0), |asker| asker.process),
            operation: Some(operation),
            nodes: entries.to_vec(),
            after: last.map(|(place, _)| place),
        });
        self
    }

    /// Allows these faults.
    #[must_use]
    pub const fn faults(mut self, faults: Faults) -> Self {
        self.faults = faults;
        self
    }

    /// Limits how many timers fire in total. Without a limit, protocols that re-arm their timers have infinitely many
    /// states.
    #[must_use]
    pub const fn timers(mut self, timers: u32) -> Self {
        self.timers = Some(timers);
        self
    }

    /// Sets the order in which messages of the same link arrive.
    #[must_use]
    pub const fn wire(mut self, wire: Wire) -> Self {
        self.wire = wire;
        self
    }

    /// Stops all clocks, for nodes that read one. They show 0, or their last reading in the world that the nodes come
    /// from.
    #[must_use]
    pub const fn freeze_time(mut self) -> Self {
        self.is_time_frozen = true;
        self
    }

    /// Requires that `holds` is true in every state.
    #[must_use]
    pub fn always(
        self,
        name: impl Into<String>,
        holds: impl Fn(&View<'_, N>) -> bool + 'static,
    ) -> Self {
        self.question(Demand::Always, name.into(), Arc::new(holds))
    }

    /// Requires that `holds` is true in at least one state.
    #[must_use]
    pub fn sometimes(
        self,
        name: impl Into<String>,
        holds: impl Fn(&View<'_, N>) -> bool + 'static,
    ) -> Self {
        self.question(Demand::Sometimes, name.into(), Arc::new(holds))
    }

    /// Requires that `holds` becomes true on every path.
    #[must_use]
    pub fn eventually(
        self,
        name: impl Into<String>,
        holds: impl Fn(&View<'_, N>) -> bool + 'static,
    ) -> Self {
        self.question(Demand::Eventually, name.into(), Arc::new(holds))
    }

    fn question(mut self, demand: Demand, name: String, holds: Question<N>) -> Self {
        self.questions.push((demand, name, holds));
        self
    }

    /// Explores with the settings of `how`. If a handler has more than 65,536 combinations of draws, only a few are tried, and
    /// the others count as outside of the [boundary](Bound::Boundary).
    ///
    /// # Errors
    /// If a node reads a clock that is not stopped, or if the options contradict each other.
    pub fn explore(
        &self,
        how: impl for<'m> FnOnce(Explorer<'m, Self>) -> Explorer<'m, Self>,
    ) -> Result<ReportOf<Self>, ExploreError> {
        use orrery_explore::Finding::{Holds, Unknown, Violated};
        let mut report = self.search(|| how(Explorer::new(self)).run())?;
        if self.draws.incomplete.get().is_some() {
            report.bound.get_or_insert(Bound::Boundary);
            for judged in &mut report.judged {
                if matches!(judged.finding, Holds(None) | Violated(None)) {
                    judged.finding = Unknown(Bound::Boundary);
                }
            }
        }
        Ok(report)
    }

    fn search<R>(&self, run: impl FnOnce() -> Result<R, Refusal>) -> Result<R, ExploreError> {
        *self.trouble.borrow_mut() = None;
        self.draws.incomplete.set(None);
        let report = run();
        match self.trouble.borrow_mut().take() {
            Some(trouble) => Err(trouble),
            None => Ok(report?),
        }
    }

    /// The operation that `action` invokes.
    fn operation_of<'a>(
        &'a self,
        action: &'a Action<N::Protocol>,
    ) -> Option<&'a <N::Protocol as Protocol>::Operation> {
        let Event::Ask(number) = action.event else { return None };
        action.completed.as_deref().or(self.tasks[number].operation.as_ref())
    }

    /// Describes a step of a path.
    fn describe(&self, action: &Action<N::Protocol>) -> String {
        match &action.event {
            Event::Ask(number) => {
                let id = self.tasks[*number].id;
                let asked =
                    self.operation_of(action).map_or(String::new(), |asked| format!("{asked:?}"));
                format!("{} asks {} {asked}", id.client, action.node)
            }
            _ => format!("{action:?}"),
        }
    }
}
