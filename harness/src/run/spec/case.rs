//! A case: a scenario with every value decided, for one seed. It refers to protocols only by name, so code that prints,
//! shrinks or changes a case needs to know none.

use std::collections::BTreeMap;

use serde_json::Value as Json;

use orrery_sim::ledger::Family;
use orrery_sim::plan::{Item, Plan};
use orrery_sim::registration::Workload;
use orrery_sim::{
    Bandwidth, Clock, Disk, Duration, Law, Links, NodeId, Predicate, Probability, SimTime,
    TiePolicy, WallClock,
};

pub use crate::run::histories::consistency::HistoryCheck;
pub use crate::run::spec::settings::Administration;
pub use crate::run::spec::state_check::{LogFields, StateCheck};
use crate::run::verdict::report::Verdict;

/// The complete description of one run.
#[derive(Clone, Debug)]
pub struct Case {
    /// The scenario's name, such as `raft/figure-8`.
    pub scenario: String,
    /// Its title.
    pub title: String,
    /// The protocol's name.
    pub protocol: String,
    /// The seed of all random draws.
    pub seed: u64,
    /// The number of nodes.
    pub nodes: u32,
    /// The protocol's parameters. They also record the [new version](Self::new_version).
    pub parameters: Json,
    /// The planted bugs, by id.
    pub bugs: Vec<String>,
    /// The order of simultaneous events.
    pub tie: TiePolicy,
    /// The network.
    pub links: Links,
    /// The clocks, one per node.
    pub clocks: Vec<Clock>,
    /// The wall clocks, one per node. Nodes beyond the end of the list have exact ones.
    pub wall_clocks: Vec<WallClock>,
    /// The disks.
    pub disk: Disk,
    /// The clients.
    pub clients: Clients,
    /// The plan, with operations as the scenario writes them.
    pub plan: Plan<Json>,
    /// The random faults, which are drawn from the seed before the run and added to the plan.
    pub swarm: Option<Swarm>,
    /// The interventions that people made. They come after the items of the plan.
    pub interventions: Vec<Item<Json>>,
    /// Whether only the interventions happen, without the plan and without the random faults.
    pub only_interventions: bool,
    /// Whether a core of nodes alone must make progress after the faults.
    pub liveness: Option<Liveness>,
    /// The end of the run.
    pub stop_at: SimTime,
    /// The largest number of events. A run that exceeds it has the verdict unknown.
    pub event_budget: u64,
    /// The properties that are checked.
    pub checks: Checks,
    /// The verdict that the scenario expects.
    pub expect: Verdict,
    /// The sentences that are shown to people when certain things happen.
    pub narration: Vec<Narration>,
    /// The token that reproduces this run: scenario, seed, overrides and fingerprint.
    pub token: String,
}

/// The clients of a case.
#[derive(Clone, Debug, PartialEq)]
pub struct Clients {
    /// The number of clients.
    pub count: u32,
    /// The operations that they invoke on their own.
    pub workload: Option<Workload>,
    /// The pause before each operation.
    pub think: Law,
    /// How long they wait for a response before they send the operation to the next node.
    pub timeout: Duration,
    /// How long after its invocation they give up an operation.
    pub patience: Duration,
    /// How long they wait before they follow a redirect.
    pub retry: Duration,
    /// The nodes that they contact; chosen by the protocol if absent.
    pub entries: Option<Vec<NodeId>>,
    /// From this time on they invoke nothing new.
    pub until: SimTime,
}

impl Default for Clients {
    fn default() -> Self {
        Self {
            count: 0,
            workload: None,
            think: Law::Constant(Duration::from_millis(10)),
            timeout: Duration::from_millis(500),
            patience: Duration::from_secs(2),
            retry: Duration::from_millis(10),
            entries: None,
            until: SimTime::MAX,
        }
    }
}

/// The properties that are checked.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Checks {
    /// The names of the invariants to check; all of the protocol's if absent. The list also records
    /// [`add_conformance`](Self::add_conformance), [`add_state_check`](Self::add_state_check) and [`set_lasting`](Self::set_lasting), so use
    /// [`invariants`](Self::invariants) and [`set_invariants`](Self::set_invariants).
    pub always: Option<Vec<String>>,
    /// The model for which the clients' history must be linearizable, such as `kv`.
    pub linearizable: Option<String>,
    /// Whether a run ends at the event that makes its history non-linearizable. Otherwise the history is checked at the
    /// end of the run.
    pub at_once: bool,
    /// Whether the nodes may promise less than `linearizable`, so that a violation makes the verdict unknown.
    pub is_model_guessed: bool,
    /// Another consistency that the clients' history must have.
    pub history: Option<HistoryCheck>,
    /// What must happen in every run.
    pub goals: Vec<Goal>,
    /// Probes that some run of a sweep must reach.
    pub sometimes: Vec<String>,
    /// Fault families that may have no effect in any run of a sweep, because the protocol does not use what they
    /// affect.
    pub harmless: Vec<Family>,
    /// The statistics to show; all if empty.
    pub statistics: Vec<String>,
}

/// How a goal must last after it was reached. Its `within` is the bound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Lasting {
    /// It is true at every moment from the end of its bound to the end of the run.
    Stays,
    /// It happens again and again until the end of the run, each time within its bound.
    Recurs,
}

impl Lasting {
    /// All ways.
    pub const ALL: [Self; 2] = [Self::Stays, Self::Recurs];

    /// Its key in scenario files.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Stays => "stays",
            Self::Recurs => "recurs",
        }
    }
}

impl Checks {
    /// The models for which the clients' history is checked, each with the required consistency.
    pub fn judged(&self) -> impl Iterator<Item = (&str, &str)> {
        let linearizable = self.linearizable.iter().map(|model| (&**model, "linearizable"));
        linearizable.chain(self.history.iter().map(|check| (&*check.model, check.asked())))
    }
}

/// A goal: something that must happen in every run within a time limit.
#[derive(Clone, Debug, PartialEq)]
pub struct Goal {
    /// Its name.
    pub name: String,
    /// What must happen. If absent, the protocol's definition [recognizes](crate::Definition::watch) the goal by its
    /// name.
    pub when: Option<Predicate>,
    /// The plan item at which the time limit starts. What happens before it does not count. If absent, the limit starts
    /// with the run.
    pub after: Option<String>,
    /// The time limit; the end of the run if absent.
    pub within: Option<Duration>,
}

/// A sentence that is shown when something happens. Words in braces are replaced by fields of the event: `{node}`.
#[derive(Clone, Debug, PartialEq)]
pub struct Narration {
    /// When it is shown.
    pub when: Predicate,
    /// The sentence.
    pub say: String,
}

/// Describes random faults, which are drawn from the seed. Each family is off in half of the runs, so that faults that
/// mask others do not always do so. Magnitude, time and scope are drawn within the bounds below.
#[derive(Clone, Debug, PartialEq)]
pub struct Swarm {
    /// When faults begin.
    pub from: SimTime,
    /// When they end. Everything is then healed, restarted, resumed and released, and the item named [`Swarm::QUIET`]
    /// happens.
    pub until: SimTime,
    /// The shortest duration of a fault, so that none is too short to matter.
    pub outage_at_least: Duration,
    /// The longest duration of a fault.
    pub outage: Duration,
    /// For each family in [`Swarm::COUNTED`], the largest number of faults.
    pub counts: BTreeMap<Family, u32>,
    /// For each family in [`Swarm::SHARED`], the largest share of messages or crashes that it affects.
    pub shares: BTreeMap<Family, Probability>,
    /// The largest mean time that a slow node needs for one event.
    pub service: Duration,
    /// The largest mean of the additional delay of messages; zero for none.
    pub delay: Duration,
    /// The smallest bandwidth of a narrow link, which may have up to sixteen times as much. Absent if no links are
    /// narrow.
    pub bandwidth: Option<Bandwidth>,
    /// The largest number of swizzles. In a swizzle, the links of some nodes are clogged one by one, and unclogged one
    /// by one in another order.
    pub swizzles: u32,
    /// Whether nodes take rare paths more often, at some of the protocol's [sites](orrery_sim::buggify::Site).
    pub buggify: bool,
    /// The largest jump of a wall clock, in either direction.
    pub jump: Duration,
    /// The largest drift of a clock in either direction, in parts per billion.
    pub drift_ppb: u64,
    /// Whether the clients' mix of operations and their timeouts are also drawn. Some runs then lack some kinds of
    /// operation.
    pub workload: bool,
    /// The smallest number of nodes. The number is drawn between this and the case's own. Always the case's own if
    /// absent.
    pub nodes_at_least: Option<u32>,
    /// Present if the case already has all that this swarm draws, as the case of a recording does. Nothing is drawn then.
    pub drawn: Option<DrawnSwarm>,
}

/// What a swarm has decided, apart from the fields of its case.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DrawnSwarm {
    /// The run ends so long after its faults have ended and its goals are reached.
    pub time_after_goals: Option<Duration>,
}

impl Swarm {
    /// The name of the item that ends the faults. Goals can use it as their start.
    pub const QUIET: &'static str = "quiet";

    /// Families whose faults were counted in release 0.1.0. Each fault begins at some time and, except
    /// for jumps and damage, ends at another. [`Drawn`](orrery_sim::ledger::Drawn) covers all families.
    pub const COUNTED: [Family; 14] = [
        Family::Crash,
        Family::Pause,
        Family::Partition,
        Family::Amnesia,
        Family::Slow,
        Family::Byzantine,
        Family::Clog,
        Family::ClockJump,
        Family::LyingSync,
        Family::Rot,
        Family::Misdirection,
        Family::DiskStall,
        Family::DiskFull,
        Family::DiskError,
    ];

    /// Families that affect a share of the messages, or of the crashes.
    pub const SHARED: [Family; 6] = [
        Family::Loss,
        Family::Duplication,
        Family::Burst,
        Family::Corruption,
        Family::TornWrite,
        Family::ReorderedWrites,
    ];

    /// A swarm with no faults between these times.
    pub fn new(from: SimTime, until: SimTime) -> Self {
        Self {
            from,
            until,
            outage_at_least: Duration::ZERO,
            outage: Duration::from_secs(1),
            counts: BTreeMap::new(),
            shares: BTreeMap::new(),
            service: Duration::from_millis(5),
            delay: Duration::ZERO,
            bandwidth: None,
            swizzles: 0,
            buggify: false,
            jump: Duration::from_secs(10),
            drift_ppb: 0,
            workload: false,
            nodes_at_least: None,
            drawn: None,
        }
    }
}

/// Requires progress after the faults. A random core of nodes that should be able to work alone is healed. All other
/// nodes stay down or partitioned for good. The goals that start at [`Swarm::QUIET`] must still be reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Liveness {
    /// When this happens.
    pub at: SimTime,
    /// Whether nodes outside of the core may still exchange messages with some of its members in one direction. Only
    /// for protocols that claim to tolerate this.
    pub is_harsh: bool,
}

/// Why a case cannot be run.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct CaseError(pub String);

/// Options for a run that do not change what happens in it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RunOptions {
    /// Call every handler twice on copies, and fail with the name of a handler that gives different results.
    pub check_purity: bool,
}
