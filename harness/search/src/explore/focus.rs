//! Explores all orders of events at a few nodes. The others have no faults and no timers, and handle each input at once. This
//! leaves out most states, so a small search reaches the end of several operations.

use std::cell::Cell;

use orrery_explore::{Explorer, Model, Order, Property};
use orrery_run::runner::Runner;
use orrery_run::support::panics;
use orrery_sim::erased::{AnyData, AnyNode, AnyProtocol};
use orrery_sim::{ClientId, NodeId};

use super::draws::Draws;
use super::start::check_histories;
use super::{Action, Event, Faults, Nodes, NodesState};

/// A call of a handler costs about as much as so many events of a run, because its node is copied and hashed.
const EVENTS_PER_CALL: u64 = 4;

/// The bounds of a search.
pub(crate) struct Bounds {
    /// The nodes at which inputs can wait, timers fire and faults happen.
    pub focus: Vec<NodeId>,
    /// Whether their disks can answer late.
    pub has_slow_disks: bool,
    pub faults: Faults,
    pub timers: u32,
    /// What clients can ask of which node, each once and at any time.
    pub operations: Vec<(ClientId, AnyData, NodeId)>,
    /// The search stops when it has cost about as much as so many events of a run. It has at most as many states.
    pub events: u64,
}

/// The result of a search.
#[derive(Default)]
pub(crate) struct Searched {
    /// Its cost, in events of a run.
    pub events: u64,
    /// The steps to a violation. They ignore time, so only a run can confirm it. `Ask` has a place in [`Bounds::operations`].
    pub path: Option<Vec<(NodeId, Event<AnyProtocol>)>>,
}

/// Searches from the state of `runner`. Finds nothing if that state cannot be explored. The search is depth-first, so it sees
/// operations end even if its events do not suffice for all states.
pub(crate) fn search(runner: &Runner, bounds: &Bounds, goes_on: &dyn Fn() -> bool) -> Searched {
    let Ok(nodes) = Nodes::from_world(runner.world(), runner.monitors()) else {
        return Searched::default();
    };
    let mut nodes = nodes.faults(bounds.faults).timers(bounds.timers).freeze_time();
    let open = nodes.tasks.len();
    for (client, operation, to) in &bounds.operations {
        nodes = nodes.asks(*client, operation.clone(), &[*to]);
    }
    nodes.draws = Draws::new(0);
    if let Some(judge) = &mut nodes.judge {
        check_histories(judge, runner.case(), runner);
    }
    let model =
        Focused { nodes, bounds, goes_on, steps: Cell::new(0), has_failed: Cell::new(false) };
    let explorer = Explorer::new(&model).order(Order::Depth);
    // A monitor may panic in a state that no run has.
    let report = panics::catch(|| explorer.run().ok());
    let step = |action: &Action<AnyProtocol>| match &action.event {
        Event::Ask(number) => (action.node, Event::Ask(number - open)),
        other => (action.node, other.clone()),
    };
    let path = report.ok().flatten().and_then(|report| {
        Some(report.judged.first()?.finding.path()?.actions().map(step).collect())
    });
    Searched { events: model.cost(), path }
}

struct Focused<'a> {
    nodes: Nodes<AnyNode>,
    bounds: &'a Bounds,
    goes_on: &'a dyn Fn() -> bool,
    steps: Cell<u64>,
    /// Whether a violation was found. The explorer then repeats its path, which no limit may prevent.
    has_failed: Cell<bool>,
}

impl Focused<'_> {
    fn cost(&self) -> u64 {
        self.steps.get() + EVENTS_PER_CALL * self.nodes.calls.get()
    }

    /// The first input that cannot wait.
    fn urgent(&self, state: &NodesState<AnyNode>) -> Option<Action<AnyProtocol>> {
        let Bounds { focus, has_slow_disks, .. } = self.bounds;
        let is_due = |id: &NodeId| {
            !(*has_slow_disks && focus.contains(id)) && state.site(*id).next_synced().is_some()
        };
        if let Some(id) = NodeId::all(state.sites.len() as u32).find(is_due) {
            return Some(Action::new(id, Event::Synced));
        }
        let letter = state.wire.iter().find(|letter| !focus.contains(&letter.to))?;
        let arrival = Event::Deliver { from: letter.from, message: letter.message.clone() };
        Some(Action::with_content(letter.to, arrival, letter.digest))
    }
}

impl Model for Focused<'_> {
    type State = NodesState<AnyNode>;
    type Action = Action<AnyProtocol>;

    fn initial(&self) -> Vec<Self::State> {
        self.nodes.initial()
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
        if !self.has_failed.get() && (self.bounds.events <= self.cost() || !(self.goes_on)()) {
            return;
        }
        if let Some(action) = self.urgent(state) {
            return self.nodes.branch(state, action, actions);
        }
        // A node that stays down is like one whose inputs wait.
        if let Some(id) = self.bounds.focus.iter().find(|id| state.site(**id).node().is_none()) {
            return self.nodes.at_node(state, *id, state.site(*id), actions);
        }
        self.nodes.on_the_wire(state, actions);
        for id in &self.bounds.focus {
            self.nodes.at_node(state, *id, state.site(*id), actions);
        }
        self.nodes.of_clients(state, actions);
    }

    fn step(&self, state: &mut Self::State, action: &Self::Action) {
        self.nodes.step(state, action);
        self.steps.set(self.steps.get() + 1);
        self.has_failed.set(self.has_failed.get() || state.broken().is_some());
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::always("all rules", |_, state: &Self::State| state.broken().is_none())]
    }
}
