//! The specification of a run, as runs and searches work with it. [`Case`](super::spec::case::Case) is its released form.
//!
//! These types are private, so they can gain fields. `compat/case.rs` converts them.

pub mod case;
pub mod motif;
pub(crate) mod never;
pub(crate) mod settings;
pub(crate) mod state_check;

use serde_json::Value as Json;

use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, CrashLimit, EngineItem, Item, MessageFilter, Trigger};
use orrery_sim::{Clock, Disk, Links, Predicate, SimTime, TiePolicy, WallClock};

use crate::run::spec::case::{
    Clients, Goal, HistoryCheck, Lasting, Liveness, Narration, StateCheck, Swarm,
};
use crate::run::spec::never::Never;
use crate::run::spec::settings::Administration;
use crate::run::spec::settings::NewVersion;
use crate::run::spec::settings::Stated;
use crate::run::verdict::report::{LINEARIZABILITY, Verdict};

/// The name of the moment before which clients generate no operations.
const WORKLOAD: &str = "start-workload";

/// An item of a plan, with its operation as a scenario writes it.
pub(crate) type PlanItem = EngineItem<Json>;

/// The complete description of one run. A field without a comment means the same in the released form.
#[derive(Clone, Debug)]
pub(crate) struct RunSpec {
    pub scenario: String,
    pub title: String,
    pub protocol: String,
    pub seed: u64,
    pub nodes: u32,
    /// The parameters with which all nodes start.
    pub parameters: Json,
    /// The version that upgrades install.
    pub new_version: Option<NewVersion>,
    pub bugs: Vec<String>,
    pub tie: TiePolicy,
    pub links: Links,
    pub clocks: Vec<Clock>,
    pub wall_clocks: Vec<WallClock>,
    pub disk: Disk,
    pub clients: Clients,
    pub plan: PlanSpec,
    pub swarm: Option<Swarm>,
    /// The largest number of the swarm's faults that wait for a moment of the protocol.
    pub aimed: u32,
    /// If the swarm is [adaptive](crate::adaptive): the settings that must stay.
    pub adaptation: Option<Stated>,
    pub interventions: Vec<PlanItem>,
    pub only_interventions: bool,
    pub liveness: Option<Liveness>,
    pub stop_at: SimTime,
    pub event_budget: u64,
    pub checks: CheckSpec,
    pub expect: Verdict,
    pub narration: Vec<Narration>,
    pub token: String,
}

/// A [`Plan`](orrery_sim::plan::Plan) whose actions can be of any kind.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct PlanSpec {
    pub items: Vec<PlanItem>,
    pub crash_limit: Option<CrashLimit>,
    pub places: Vec<u32>,
}

impl PlanSpec {
    /// The address of the random draws of the item at `place`.
    pub(crate) fn address(&self, place: usize) -> u32 {
        self.places.get(place).copied().unwrap_or(place as u32)
    }
}

/// The properties that are checked.
#[derive(Clone, Debug, Default, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "each is a key of its own in a scenario")]
pub(crate) struct CheckSpec {
    /// The names of the protocol's invariants to check. `None` for all.
    pub invariants: Option<Vec<String>>,
    pub has_conformance: bool,
    pub has_oracles: bool,
    /// The kinds of suspects, and the oracles, that were declared harmless.
    pub harmless_suspects: Vec<String>,
    /// The rules whose violation is no failure.
    pub ignored: Vec<String>,
    /// The invariants over fields of the nodes.
    pub state_checks: Vec<StateCheck>,
    pub never: Vec<Never>,
    /// The goals that must last, by their names.
    pub lasting_goals: Vec<(Lasting, String)>,
    /// The fields that must become equal at all members, by the names of their goals.
    pub converging: Vec<(String, Vec<String>)>,
    pub administration: Administration,
    pub linearizable: Option<String>,
    pub at_once: bool,
    pub is_model_guessed: bool,
    pub history: Option<HistoryCheck>,
    pub goals: Vec<Goal>,
    pub sometimes: Vec<String>,
    pub harmless: Vec<Family>,
    pub statistics: Vec<String>,
}

impl CheckSpec {
    /// No check at all, not even the protocol's invariants.
    pub(crate) fn none() -> Self {
        Self { invariants: Some(vec![]), ..Self::default() }
    }

    pub(crate) fn ignores(&self, rule: &str) -> bool {
        self.is_guess(rule) || self.ignored.iter().any(|ignored| ignored == rule)
    }

    /// Whether the rule is only a guess at what the nodes promise.
    pub(crate) fn is_guess(&self, rule: &str) -> bool {
        self.is_model_guessed && rule == LINEARIZABILITY
    }

    /// How the goal with this name must last, if it must.
    pub(crate) fn lasting(&self, goal: &str) -> Option<Lasting> {
        let is_required = |how: &Lasting| self.lasting_goals.contains(&(*how, goal.into()));
        Lasting::ALL.into_iter().find(is_required)
    }

    /// The fields that the goal with this name compares, if it is one of convergence.
    pub(crate) fn converging(&self, goal: &str) -> Option<&[String]> {
        self.converging.iter().find(|(name, _)| name == goal).map(|(_, fields)| &fields[..])
    }

    /// The models for which the clients' history is checked, each with the required consistency.
    pub(crate) fn judged(&self) -> impl Iterator<Item = (&str, &str)> {
        let linearizable = self.linearizable.iter().map(|model| (&**model, "linearizable"));
        linearizable.chain(self.history.iter().map(|check| (&*check.model, check.asked())))
    }
}

impl RunSpec {
    /// The same without random faults that are still to be drawn, and without interventions.
    pub(crate) fn with_plan_only(self) -> Self {
        Self {
            swarm: None,
            aimed: 0,
            adaptation: None,
            interventions: vec![],
            only_interventions: false,
            ..self
        }
    }

    pub(crate) const fn is_adaptive(&self) -> bool {
        self.adaptation.is_some()
    }

    /// Removes the moments at which the swarm aims, and returns them.
    pub(crate) fn take_moments(&mut self) -> Vec<Predicate> {
        let plan = &mut self.plan;
        let moments = plan.items.iter().filter_map(aimed_moment).cloned().collect();
        let mut items = plan.items.iter();
        plan.places.retain(|_| items.next().and_then(aimed_moment).is_none());
        plan.items.retain(|item| aimed_moment(item).is_none());
        moments
    }

    /// Whether the plan has items of its own, beside the swarm's moments.
    pub(crate) fn has_plan(&self) -> bool {
        self.plan.items.iter().any(|item| aimed_moment(item).is_none())
    }

    /// The time from which clients generate operations.
    pub(crate) fn workload_start(&self) -> SimTime {
        match self.plan.items.iter().find(|item| starts_workload(item)) {
            Some(PlanItem { trigger: Trigger::At(time), .. }) => *time,
            _ => SimTime::ZERO,
        }
    }

    /// Whether the plan is an episode of the adversary.
    pub(crate) fn is_episode(&self) -> bool {
        let start = start_of_episode();
        let mut items = self.plan.items.iter();
        items.any(|item| item.behind() == Some(0) && item.action.declared() == Some(&start))
    }
}

/// Whether a goal counts from the end of the random faults.
pub(crate) fn follows_faults(goal: &Goal) -> bool {
    goal.after.as_deref() == Some(Swarm::QUIET)
}

/// The moment of an item that [aims the swarm](Swarm::aim_at).
const fn aimed_moment(item: &PlanItem) -> Option<&Predicate> {
    match (&item.name, &item.trigger, item.action.declared()) {
        (None, Trigger::When(moment), Some(Action::Moment)) => Some(moment),
        _ => None,
    }
}

/// The item that makes clients generate operations only from `time` on.
pub(crate) fn start_of_workload(time: SimTime) -> PlanItem {
    let name = Some(WORKLOAD.into());
    Item { name, trigger: Trigger::At(time), within: None, action: Action::Moment }.into()
}

/// Whether `item` is a [start of the workload](start_of_workload).
pub(crate) fn starts_workload(item: &PlanItem) -> bool {
    item.action.declared() == Some(&Action::Moment) && item.name.as_deref() == Some(WORKLOAD)
}

/// The first action of an episode. It holds all messages, so only those arrive that the plan delivers.
pub(crate) fn start_of_episode<O>() -> Action<O> {
    Action::Hold(MessageFilter::default())
}
