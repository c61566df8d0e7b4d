//! What the nodes of a protocol can do, and what that costs. Searches, shrinking and saved failures ask nothing else about them.
//!
//! | kind | a copy | its state | an event costs | a start costs |
//! |---|---|---|---|---|
//! | state machines and services in Rust | is a clone | has types | 1 | nothing |
//! | programs | repeats its turns | is JSON | 100 | 150 of its events |
//! | machines | is not made | is what they print | 100 | 2,000 of its events |
//!
//! The clone of a single Rust node may [replay its calls](orrery_sim::Node::copies_by_replay), which only that node knows.
//!
//! `tui/tests/nodes` tries each kind of node with each tool.

use orrery_sim::Duration;
use orrery_sim::groups::Groups;

use crate::spec::case::Swarm;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Copying {
    Clone,
    Replay,
    Never,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Typed,
    Json,
    Printed,
}

/// What a swarm must know about nodes of which a sweep has only tens of runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FewRuns {
    pub has_leader: bool,
    /// Whether a power failure may stop all nodes, beyond the limit of their fault model.
    pub may_crash_all: bool,
}

/// The description of a protocol's nodes, which its [`Definition`](super::definition::Definition) gives.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeKind {
    groups: Groups,
    copying: Copying,
    state: State,
    event_cost: u64,
    start_cost: u64,
    has_kernel: bool,
    has_own_tester: bool,
    few_runs: Option<FewRuns>,
}

impl NodeKind {
    /// Values of a type that implements [`Node`](orrery_sim::Node).
    pub const fn state_machines() -> Self {
        Self {
            groups: Groups::NONE,
            copying: Copying::Clone,
            state: State::Typed,
            event_cost: 1,
            start_cost: 0,
            has_kernel: false,
            has_own_tester: false,
            few_runs: None,
        }
    }

    /// Rust services on a simulated kernel.
    pub fn services() -> Self {
        Self { has_kernel: true, ..Self::state_machines() }
    }

    /// Processes or WebAssembly modules that exchange lines with the simulator.
    pub fn programs() -> Self {
        Self {
            copying: Copying::Replay,
            state: State::Json,
            event_cost: 100,
            start_cost: 150,
            ..Self::state_machines()
        }
    }

    /// Machines whose programs are traced on a simulated kernel.
    pub fn machines() -> Self {
        Self {
            copying: Copying::Never,
            state: State::Printed,
            start_cost: 2_000,
            has_kernel: true,
            ..Self::programs()
        }
    }

    /// The same nodes, divided into groups.
    #[must_use]
    pub fn with_groups(self, groups: Groups) -> Self {
        Self { groups, ..self }
    }

    /// The same nodes inside an adapter that has its own clients and time limits, as in a Go lab.
    #[must_use]
    pub fn with_own_tester(self) -> Self {
        Self { has_own_tester: true, ..self }
    }

    /// The same nodes, with random faults that suit tens of runs.
    #[doc(hidden)]
    #[must_use]
    pub fn with_few_runs(self, has_leader: bool, may_crash_all: bool) -> Self {
        Self { few_runs: Some(FewRuns { has_leader, may_crash_all }), ..self }
    }

    pub(crate) const fn few_runs(&self) -> Option<FewRuns> {
        self.few_runs
    }

    /// The longest outage of a swarm whose scenario states none.
    #[doc(hidden)]
    pub fn default_outage(&self, swarm: &Swarm) -> Duration {
        if self.few_runs.is_none() {
            return swarm.outage;
        }
        swarm.outage.max(Duration::from_nanos(swarm.until.since(swarm.from).as_nanos() / 3))
    }

    /// Their groups. Nodes that are all alike have none.
    pub const fn groups(&self) -> &Groups {
        &self.groups
    }

    /// Whether a search can return to their earlier states thousands of times.
    pub fn can_be_copied(&self) -> bool {
        self.copying != Copying::Never
    }

    /// Whether a clone holds the whole state of a node. Otherwise a node returns to a state by repeating its turns.
    pub fn is_cloned(&self) -> bool {
        self.copying == Copying::Clone
    }

    /// Whether the fields of their states, and the types of these, are fixed before the run.
    pub(crate) const fn has_typed_state(&self) -> bool {
        matches!(self.state, State::Typed)
    }

    /// Whether all that is known of their states comes from the lines that they print.
    pub fn has_printed_state(&self) -> bool {
        self.state == State::Printed
    }

    /// Whether their code is outside of the simulator. It then declares no fault model, may rely on the requests of its
    /// scenario, and gets the time and a random number in every turn.
    pub const fn is_external(&self) -> bool {
        !self.has_typed_state()
    }

    /// Whether they use the sockets, threads and files of a simulated kernel.
    pub const fn has_kernel(&self) -> bool {
        self.has_kernel
    }

    /// Whether their commands or files name their peers, so that the number of nodes cannot change.
    pub const fn names_own_peers(&self) -> bool {
        self.is_external() && self.has_kernel
    }

    /// Whether they [have their own clients and time limits](Self::with_own_tester).
    pub const fn has_own_tester(&self) -> bool {
        self.has_own_tester
    }

    /// An event takes about as long as so many events of a state machine.
    pub const fn event_cost(&self) -> u64 {
        self.event_cost
    }

    /// The start of a run takes about as long as so many of its events.
    pub const fn start_cost(&self) -> u64 {
        self.start_cost
    }

    /// Whether searches need smaller budgets than for state machines.
    pub const fn has_slow_events(&self) -> bool {
        self.event_cost > 1
    }

    /// Whether even a short run takes about a second. Only failures and the first run of a sweep are then repeated.
    pub const fn has_slow_starts(&self) -> bool {
        self.start_cost >= 1_000
    }
}
