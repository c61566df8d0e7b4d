//! Keeps a smaller run within the faults of its test, so that correct nodes pass it. Tests, scenarios and assignments have this one rule.
//!
//! - No more nodes are down than in the first run, or than the fault model allows for the nodes that are left.
//!   A power failure of all machines does not raise that limit for the other faults.
//! - Faults keep the lengths that a test states.
//! - A fault outlasts both its first length and the swarm's outages only if the violated rule bears any delay. Only then may
//!   loss become more frequent, or an episode withhold messages.
//!
//! A rule bears any delay unless one of these is true:
//!
//! - It may be about progress: a goal was missed, or a node panicked after the last item and there is no control.
//! - A hunt could not delay messages either, as when the fault model has no delays, or the nodes run in real time.
//! - The nodes are programs, and the run has neither loss nor partitions. Or they are one of MIT's labs.
//! - It is a rule of a checker program, and no hunt of an assignment applies it.
//! - A silent network alone violates it, as it does the accuracy of a failure detector.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value as Json;

use orrery_run::protocol::kernel;
use orrery_run::spec::{Case, PlanItem, start_of_episode};
use orrery_run::support::panics;
use orrery_run::verdict::FailureKind;
use orrery_sim::ledger::Family;
use orrery_sim::plan::{CrashLimit, Item, Trigger};
use orrery_sim::{Duration, SimTime};

use super::Knowledge;
use super::edit::{self, down_at_once, lasting, lengths};
use super::search::Search;
use crate::witness::Witness;
use orrery_sim::plan::Plan;

/// The run with a silent network has at most so many events more than twice those of the first run.
const SILENT_EVENTS: u64 = 5_000;

/// The faults that a candidate may have.
pub(super) struct Limits {
    bears_any_delay: bool,
    knowledge: Knowledge,
    /// The largest number of nodes that the plan of the first run kept down at one time.
    down_at_most: usize,
    /// The addresses of the crashes of a swarm's power failure. They do not count for that number.
    power_failure: BTreeSet<u32>,
    /// Whether the fault model allows that number. A scenario's own plan may exceed it.
    keeps_to_model: bool,
    /// The limit of the swarm for nodes that are down, if the explicit run keeps to it.
    crash_limit: Option<u32>,
    /// The bounds for the lengths of faults, by their addresses.
    longest: BTreeMap<u32, Duration>,
    shortest: BTreeMap<u32, Duration>,
}

/// The most nodes that are down at one time, without the items at these addresses.
fn down_apart_from(case: &Case, addresses: &BTreeSet<u32>) -> usize {
    if addresses.is_empty() {
        return down_at_once(case);
    }
    down_at_once(&edit::without(case, |address, _| addresses.contains(&address)))
}

impl Search<'_> {
    /// Takes the limits from the `given` case, from the `first` run with its swarm drawn, and from the explicit run.
    pub(super) fn set_limits(&mut self, given: &Case, first: &Case, knowledge: Knowledge) {
        let items = first.plan.items.iter().enumerate();
        let crashes = items.filter(|(_, item)| kernel::is_power_failure(item));
        let power_failure = crashes.map(|(place, _)| first.plan.address(place)).collect();
        let mut limits = Limits {
            bears_any_delay: self.rule_bears_any_delay(first, knowledge),
            knowledge,
            down_at_most: down_apart_from(&self.best, &power_failure),
            power_failure,
            keeps_to_model: !self.exceeds_model(&self.best),
            crash_limit: first.plan.crash_limit.as_ref().map(|limit| limit.nodes),
            longest: BTreeMap::new(),
            shortest: BTreeMap::new(),
        };
        let stated = self.subject.definition().test_settings().outages;
        if stated.is_some() || !limits.bears_any_delay {
            let of_swarm = given.swarm.as_ref().map_or(Duration::ZERO, |swarm| swarm.outage);
            let outages = stated.unwrap_or(Duration::ZERO..of_swarm);
            let endless = edit::endless(&first.plan);
            let plan = self.as_happened(&self.best).unwrap_or_default();
            for (address, length) in lengths(&plan, SimTime::from_nanos(self.report.sim_ns)) {
                if !endless.contains(&address) {
                    limits.longest.insert(address, length.max(outages.end));
                }
            }
            for (address, length) in lengths(&plan, SimTime::MAX) {
                limits.shortest.insert(address, length.min(outages.start));
            }
        }
        self.limits = Some(limits);
        // The limit does not bind the scenario's own plan, which may exceed it.
        if !self.keeps_to_crash_limit(&self.best.clone(), &self.report.digest.clone())
            && let Some(limits) = &mut self.limits
        {
            limits.crash_limit = None;
        }
    }

    /// Whether correct nodes keep the violated rule even if messages stay away for ever.
    pub(super) fn bears_any_delay(&self) -> bool {
        self.limits.as_ref().is_some_and(|limits| limits.bears_any_delay)
    }

    fn rule_bears_any_delay(&self, first: &Case, knowledge: Knowledge) -> bool {
        if self.is_goal || self.is_late_panic || self.subject.node_kind(first).has_own_tester() {
            return false;
        }
        if self.is_rule_of_checker() && !knowledge.checker_judges_any_run {
            return false;
        }
        // A program declares no fault model, so only its run shows what it must tolerate.
        self.arena(first).is_some_and(|arena| !arena.kind.is_external() || arena.allows_loss())
            && !self.fails_in_silence(first)
    }

    /// Whether a checker program has found the failure. Its rule may rely on the plan of its scenario.
    pub(super) fn is_rule_of_checker(&self) -> bool {
        !self.best.parameters["checker"].is_null()
            && self.report.violation.as_ref().is_some_and(|it| it.kind == FailureKind::History)
    }

    /// Whether the nodes violate the rule without any request or fault, once no message arrives any more.
    fn fails_in_silence(&self, first: &Case) -> bool {
        let Some(failure) = self.report.violation.as_ref() else { return false };
        // A control says more, and a history needs requests.
        if self.control.is_some() || self.has_steps || failure.is_of_history() {
            return false;
        }
        let start = SimTime::from_nanos(failure.time_ns / 2);
        let action = start_of_episode();
        let hold = Item { name: None, trigger: Trigger::At(start), within: None, action };
        let mut silent = self.best.clone();
        silent.plan = Plan { items: vec![hold], ..Plan::default() };
        silent.clients.workload = None;
        silent.stop_at = first.stop_at.saturating_add(start.since(SimTime::ZERO));
        silent.event_budget = SILENT_EVENTS + 2 * self.report.events;
        self.fails(&silent).is_some()
    }

    /// Whether a candidate has a size that nobody has promised, too many nodes down, or a fault that has lost its end and can prevent the goal.
    pub(super) fn is_harsher(&self, candidate: &Case) -> bool {
        let Some(limits) = &self.limits else { return false };
        if candidate.nodes != self.best.nodes && !limits.knowledge.allows_size(candidate.nodes) {
            return true;
        }
        if down_apart_from(candidate, &limits.power_failure) > limits.down_at_most {
            return true;
        }
        if limits.keeps_to_model
            && candidate.nodes < self.best.nodes
            && self.exceeds_model(candidate)
        {
            return true;
        }
        let endless = |case: &Case| lasting(&case.plan, SimTime::MAX);
        if (self.is_stall() || self.is_late_panic)
            && !endless(candidate).is_subset(&endless(&self.best))
        {
            return true;
        }
        self.outlives_heal(&candidate.plan)
    }

    fn outlives_heal(&self, plan: &Plan<Json>) -> bool {
        let Some(heal) = &self.heal else { return false };
        !heal.outliving(plan).is_subset(&heal.outliving(&self.best.plan))
    }

    /// Whether more nodes are down than the fault model allows for a cluster of this size.
    fn exceeds_model(&self, case: &Case) -> bool {
        let definition = self.subject.definition().with(&case.parameters).ok();
        definition
            .is_some_and(|it| down_at_once(case) > it.fault_model(case.nodes).down_at_most as usize)
    }

    /// Whether nodes may lie, or only more than three of them can spare one. The thresholds of such a protocol can be unsafe in a smaller cluster.
    pub(super) fn needs_more_than_majority(&self) -> bool {
        let definition = self.subject.definition().with(&self.best.parameters).ok();
        let can_spare_one = |nodes| {
            let model = panics::catch(|| definition.as_ref().map(|it| it.fault_model(nodes)));
            matches!(model, Ok(Some(it)) if it.families.contains(&Family::Crash) && it.down_at_most > 0)
        };
        let lies = |item: &PlanItem| item.action.family() == Some(Family::Byzantine);
        self.best.plan.items.iter().any(lies)
            || (!can_spare_one(3) && can_spare_one(2 * self.best.nodes))
    }

    /// Whether the faults of a candidate keep their bounds, if its run stops at `end`.
    pub(super) fn has_fair_lengths(&self, candidate: &Case, end: SimTime) -> bool {
        let Some(Limits { longest, shortest, .. }) = &self.limits else { return true };
        if longest.is_empty() && shortest.is_empty() {
            return true;
        }
        let Some(plan) = self.as_happened(candidate) else { return false };
        let is_long = |(address, length)| longest.get(&address).is_some_and(|most| length > *most);
        let is_short =
            |(address, length)| shortest.get(&address).is_some_and(|least| length < *least);
        // The end of the run does not make a fault too short.
        !lengths(&plan, end).into_iter().any(is_long)
            && !lengths(&plan, SimTime::MAX).into_iter().any(is_short)
            && !self.outlives_heal(&plan)
    }

    /// The plan of `case`, in which the items that wait for something have the times at which they happen.
    fn as_happened(&self, case: &Case) -> Option<Plan<Json>> {
        let mut plan = case.plan.clone();
        if plan.items.iter().all(|item| matches!(item.trigger, Trigger::At(_) | Trigger::Behind(0)))
        {
            return Some(plan);
        }
        let witness =
            panics::catch(|| Witness::unexplained(self.subject.definition(), case)).ok()?.ok()?;
        for (place, item) in plan.items.iter_mut().enumerate() {
            if let Some(happened) = witness.happened.get(&place) {
                item.trigger = Trigger::At(happened.time);
            }
        }
        Some(plan)
    }

    /// Whether the run of `case`, which has this digest, stays the same under the crash limit of the swarm. A plan does
    /// not show which nodes stop after a failed sync, or for how long they recover.
    pub(super) fn keeps_to_crash_limit(&mut self, case: &Case, digest: &str) -> bool {
        let Some(limited) = self.under_crash_limit(case) else { return true };
        if self.is_spent() {
            return false;
        }
        self.runs += 1;
        self.has_digest(&limited, digest)
    }

    /// `case` with the crash limit of the swarm. `None` if it cannot exceed that.
    pub(super) fn under_crash_limit(&self, case: &Case) -> Option<Case> {
        let faults = case.plan.items.iter().filter(|item| edit::takes_node_away(item)).count();
        let has_groups = !self.subject.node_kind(case).groups().is_empty();
        let can_exceed =
            |nodes: &u32| has_groups || (*nodes < case.nodes && (*nodes as usize) < faults);
        let nodes = self.limits.as_ref()?.crash_limit.filter(can_exceed)?;
        let mut limited = case.clone();
        limited.plan.crash_limit = Some(CrashLimit { items: 0..case.plan.items.len(), nodes });
        Some(limited)
    }

    pub(super) fn has_digest(&self, case: &Case, digest: &str) -> bool {
        self.run(case).is_some_and(|report| report.digest == digest)
    }
}
