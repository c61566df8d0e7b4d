//! A case: a scenario with every value decided, for one seed. It refers to protocols only by name, so code that prints,
//! shrinks or changes a case needs to know none.

use serde_json::Value as Json;

use orrery_sim::ledger::Family;
use orrery_sim::plan::{Item, Plan};
use orrery_sim::registration::Workload;
use orrery_sim::{
    Clock, Disk, Duration, Law, Links, NodeId, Predicate, SimTime, TiePolicy, WallClock,
};

pub(crate) use crate::spec::checks::{Checks, Goal, Lasting};
pub(crate) use crate::spec::options::RunOptions;
use crate::spec::settings::{NewVersion, Stated};
pub(crate) use crate::spec::swarm::{DrawnSwarm, Swarm};
use crate::verdict::report::Verdict;

/// The complete description of one run. It gains fields, so make one from another: `Case { seed, ..case }`.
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
    /// The protocol's parameters, with which all nodes start.
    pub parameters: Json,
    /// The version that upgrades install.
    pub new_version: Option<NewVersion>,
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
    /// A later end, to which a person has let the run go on. Unlike a later `stop_at`, it changes no random fault and no earlier event.
    pub runs_until: Option<SimTime>,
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

impl Case {
    /// The later of `stop_at` and `runs_until`.
    pub fn end(&self) -> SimTime {
        self.stop_at.max(self.runs_until.unwrap_or(SimTime::ZERO))
    }

    /// Whether its goals and its expected verdict were written for another seed.
    #[doc(hidden)]
    pub fn has_other_seed(&self) -> bool {
        self.checks.only_seed.is_some_and(|seed| seed != self.seed)
    }

    /// Whether a run fails if it misses a goal.
    #[doc(hidden)]
    pub fn has_binding_goals(&self) -> bool {
        !self.checks.has_tentative_goals && !self.has_other_seed()
    }

    /// The same without random faults that are still to be drawn, and without interventions.
    #[doc(hidden)]
    pub fn with_plan_only(self) -> Self {
        Self {
            swarm: None,
            interventions: vec![],
            only_interventions: false,
            stop_at: self.end(),
            runs_until: None,
            ..self
        }
    }

    /// Makes its swarm adapt to the nodes' timers, if it has one. A time in the plan, or an end of the clients' work, counts as a
    /// stated length.
    pub fn make_adaptive(&mut self, mut stated: Stated) {
        stated.length |= self.has_plan() || self.clients.until < SimTime::MAX;
        if let Some(swarm) = &mut self.swarm {
            swarm.adaptation = Some(stated);
        }
    }

    /// If its swarm is adaptive: the settings that must stay.
    #[doc(hidden)]
    pub fn adaptation(&self) -> Option<Stated> {
        self.swarm.as_ref()?.adaptation
    }

    /// Fixes its swarm at the present time scale, and returns the former [`adaptation`](Self::adaptation).
    pub(crate) fn take_adaptation(&mut self) -> Option<Stated> {
        self.swarm.as_mut()?.adaptation.take()
    }

    /// Whether its swarm is adaptive.
    pub fn is_adaptive(&self) -> bool {
        self.adaptation().is_some()
    }

    /// The largest number of its swarm's [aimed](Swarm::aimed) faults.
    #[doc(hidden)]
    pub fn aimed(&self) -> u32 {
        self.swarm.as_ref().map_or(0, Swarm::aimed)
    }

    /// Sets that number, if there is a swarm.
    #[doc(hidden)]
    pub fn set_aimed(&mut self, aimed: u32) {
        if let Some(swarm) = &mut self.swarm {
            swarm.counts.insert(Family::Moment, aimed);
        }
    }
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

/// A sentence that is shown when something happens. Words in braces are replaced by fields of the event: `{node}`.
#[derive(Clone, Debug, PartialEq)]
pub struct Narration {
    /// When it is shown.
    pub when: Predicate,
    /// The sentence.
    pub say: String,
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
