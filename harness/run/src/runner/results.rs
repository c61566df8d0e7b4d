//! Says what became of each property in a run: it has held, is violated, is undecided, or was not checked.
//!
//! A check that has met a state which it cannot judge is undecided. A check that has not seen the whole run, or a history without a read,
//! was not checked. An invariant that has met nothing to judge, such as agreement without a decision, has held, with a remark that says so.

use std::collections::BTreeMap;

use orrery_sim::monitor::Caveat;

use super::Runner;
use super::goals::GoalState;
use crate::histories::history::Judgement;
use crate::histories::vacuity::Operations;
use crate::protocol::host::Host;
use crate::spec::case::Goal;
use crate::support::panics;
use crate::verdict::failure::Failure;
use crate::verdict::properties::{PropertyKind, PropertyResult, history_name};

pub(super) const STOPPED: &str = "the run stopped at a failure";
pub(super) const CUT_SHORT: &str = "the run was cut short";

/// The name of the conformance rules among the invariants of a report.
pub const CONFORMANCE: &str = "Conformance Rules";
/// The same for the oracles.
pub(super) const ORACLES: &str = "Checkpoints and Epochs";

impl Runner {
    /// The results of all properties. `judgements` are those of the history, and `early_end` says why the run ended early.
    pub(super) fn results(
        &self,
        judgements: &[Judgement],
        early_end: Option<&str>,
    ) -> Vec<PropertyResult> {
        let mut results = self.invariant_results(early_end);
        results.extend(self.disabled_assertions.clone());
        for (index, name) in self.history_names().enumerate() {
            results.push(self.history_result(index, &name, judgements.get(index), early_end));
        }
        // A checker program makes the last judgement, and may name the rules that it has checked.
        if matches!(judgements.last(), Some(Judgement::Holds)) {
            for rule in self.passed_rules() {
                if results.iter().all(|result| result.name != rule) {
                    results.push(PropertyKind::Invariant.held(&rule));
                }
            }
        }
        for (state, goal) in self.goals.iter().zip(&self.case.checks.goals) {
            results.push(self.goal_result(state, goal, early_end));
        }
        results.extend(self.version_results());
        let swarm_draws_workload = self.case.swarm.as_ref().is_some_and(|swarm| swarm.workload);
        if swarm_draws_workload && self.case.clients.workload.is_some() && self.failure.is_none() {
            results.extend(self.reads_and_writes_result());
        }
        if self.failure.is_none() {
            results.extend(self.service_results());
            results.extend(self.administrative.results(self.world.history()));
        }
        results
    }

    /// The rules that a checker program has named in its pass.
    pub(super) fn passed_rules(&self) -> Vec<String> {
        self.definition.host().map(Host::passed_rules).unwrap_or_default()
    }

    /// The results of the invariants and the history, in a run that a search stops before its end. A consistent history is consistent
    /// up to there, so its checks count. An invariant may wait for the end of the run, so it counts only if it accepts the present state.
    pub fn safety_results_so_far(&mut self) -> Vec<PropertyResult> {
        let has_history = self.history_names().next().is_some();
        let judgements = if has_history { self.judge_history_so_far() } else { vec![] };
        let mut results = self.invariant_results(Some(CUT_SHORT));
        for (index, name) in self.history_names().enumerate() {
            results.push(self.history_result(index, &name, judgements.get(index), None));
        }
        results.extend(self.reads_and_writes_result());
        results.extend(self.version_results());
        results.extend(self.administrative.results(self.world.history()));
        results
    }

    /// Whether an invariant has met a state that it cannot judge.
    pub fn has_undecided_invariant(&self) -> bool {
        self.monitors.caveats().iter().any(|(_, caveat)| matches!(caveat, Caveat::Undecided(_)))
    }

    fn version_results(&self) -> Vec<PropertyResult> {
        self.upgrades.as_ref().map_or_else(Vec::new, |upgrades| upgrades.results(&self.case))
    }

    fn invariant_results(&self, early_end: Option<&str>) -> Vec<PropertyResult> {
        let kind = PropertyKind::Invariant;
        let skipped = self.skipped_monitors(early_end);
        let caveats: BTreeMap<_, _> = self.monitors.caveats().into_iter().collect();
        let mut results = vec![];
        for (index, name) in self.monitors.names().into_iter().enumerate() {
            // A host reports violations in the name of a monitor.
            let host_failure = self.failure.as_ref().filter(|failure| failure.found_by == name);
            results.push(if let Some(violation) = self.violated.get(&index) {
                let violates_liveness =
                    self.monitors.liveness_rules().contains(&(index, violation.rule));
                PropertyResult {
                    violates_liveness,
                    ..kind.violated(self.invariant_name(index, name), &violation.facts.join("; "))
                }
            } else if let Some(failure) = host_failure {
                kind.violated(name, &failure.facts.join("; "))
            } else if let Some(Caveat::Undecided(reason)) = caveats.get(&index) {
                kind.undecided(name, reason)
            } else if let Some(reason) = skipped.get(&index) {
                kind.not_checked(name, reason)
            } else if let Some(Caveat::Vacuous(remark)) = caveats.get(&index) {
                PropertyResult { reason: Some(remark.clone()), ..kind.held(name) }
            } else if let Some(Caveat::FieldUnseen(remark)) = caveats.get(&index) {
                let reason = Some(remark.clone());
                PropertyResult { reason, has_unseen_field: true, ..kind.held(name) }
            } else {
                let reason = self.definition.host().and_then(|host| host.note_on(name));
                PropertyResult { reason, ..kind.held(name) }
            });
        }
        for (name, has_held) in self.optional_checks() {
            results.push(match self.failure() {
                Some(failure) if !has_held => kind.violated(name, &failure.title()),
                _ => kind.held(name),
            });
        }
        results
    }

    /// The name under which the monitor with this index and `name` has its result. A monitor can check several rules, as Raft's One Vote
    /// per Term also checks Terms Increase. A violation then has the name of its rule. The name of a group of assertions covers them all.
    pub(super) fn invariant_name(&self, index: usize, name: &'static str) -> &'static str {
        let Some(violation) = self.violated.get(&index) else { return name };
        let is_taken = self.is_monitor(violation.rule);
        if is_taken || self.monitors.assertions().contains(&name) { name } else { violation.rule }
    }

    /// The checks that the case has asked for beside the invariants, and whether each has held.
    pub(super) fn optional_checks(&self) -> impl Iterator<Item = (&'static str, bool)> {
        let conformance = self.conformance.iter().map(|check| (CONFORMANCE, check.has_held));
        conformance.chain(self.oracles.iter().map(|check| (ORACLES, check.has_held)))
    }

    /// Why monitors have not checked their invariants, by index.
    fn skipped_monitors(&self, early_end: Option<&str>) -> BTreeMap<usize, String> {
        let world = || (&self.world).into();
        let Some(early_end) = early_end else {
            return self.monitors.not_checked(world()).into_iter().collect();
        };
        // An invariant has held so far only if its check of the end accepts this state. A complaint of that check
        // proves nothing, because the rest of the run is missing.
        let skipped = panics::catch(|| {
            let mut monitors = self.monitors.clone();
            let complaints = monitors.finish(world()).into_iter();
            let unchecked = complaints.map(|(index, _)| (index, early_end.into()));
            unchecked.chain(monitors.not_checked(world())).collect()
        });
        // A node that has panicked can leave a state on which a monitor panics too.
        let all = 0..self.monitors.names().len();
        skipped.unwrap_or_else(|_| all.map(|index| (index, early_end.into())).collect())
    }

    /// The names of the checks of the history, in the order of their judgements.
    pub(super) fn history_names(&self) -> impl Iterator<Item = String> {
        let workload = self.definition.host().and_then(|host| Some((host.workload()?, "valid")));
        let checks = self.case.checks.judged().chain(workload);
        checks.map(|(model, consistency)| history_name(model, consistency))
    }

    fn history_result(
        &self,
        index: usize,
        name: &str,
        judgement: Option<&Judgement>,
        early_end: Option<&str>,
    ) -> PropertyResult {
        let kind = PropertyKind::History;
        let violated = |failure: &Failure| kind.violated(name, &failure.facts.join("; "));
        match judgement {
            Some(Judgement::Violated(failure)) if !self.is_monitor(&failure.found_by) => {
                violated(&Failure::clone(failure))
            }
            Some(Judgement::Violated(_)) | None => match &self.failure {
                // Linearizability comes first, and may have failed during the run.
                Some(failure) if index == 0 && failure.is_of_history() => violated(failure),
                _ => kind.not_checked(name, STOPPED),
            },
            Some(Judgement::Unknown(reason)) => kind.not_checked(name, reason),
            Some(Judgement::Holds) => match early_end.or_else(|| self.why_vacuous(index)) {
                Some(reason) => kind.not_checked(name, reason),
                None => kind.held(name),
            },
        }
    }

    /// Why the check of the history with this index could not have failed.
    fn why_vacuous(&self, index: usize) -> Option<&'static str> {
        // The checker of a host's workload knows its operations, and tests this itself.
        if index >= self.case.checks.judged().count() {
            return None;
        }
        self.operations().why_vacuous()
    }

    fn operations(&self) -> Operations {
        let workload = self.case.clients.workload.as_ref();
        let reads = self.definition.test_settings().reads;
        Operations::of(self.world.history(), workload, self.administrative.all(), &reads)
    }

    /// Swarms and hunts make some runs with writes alone, which a store that refuses all reads survives. So they also need a run
    /// that has completed both.
    fn reads_and_writes_result(&self) -> Option<PropertyResult> {
        let (model, consistency) = self.case.checks.judged().next()?;
        let name = format!("{} with reads and writes", history_name(model, consistency));
        let result = if self.operations().has_completed_both()? {
            PropertyKind::Sometimes.held(&name)
        } else {
            PropertyKind::Sometimes.not_checked(&name, "no read or no write completed")
        };
        Some(PropertyResult { is_required: true, ..result })
    }

    fn is_monitor(&self, name: &str) -> bool {
        self.monitors.names().contains(&name)
    }

    fn goal_result(
        &self,
        state: &GoalState,
        goal: &Goal,
        early_end: Option<&str>,
    ) -> PropertyResult {
        let kind = PropertyKind::Goal;
        let name = &goal.name;
        let failure =
            self.failure.as_ref().filter(|failure| failure.is_goal() && failure.rule == *name);
        if let Some(fact) = failure.and_then(|failure| failure.facts.first()) {
            return kind.violated(name, fact);
        }
        let is_reached = state.reached_at().is_some();
        // The rest of a run cannot undo a goal that must come true only once. A lasting goal must also stay true or recur, so an early end
        // leaves it without a result.
        if is_reached && state.lasting.is_none() {
            return kind.held(name);
        }
        if let Some(reason) = state.why_undecided() {
            return kind.undecided(name, reason);
        }
        if let Some(early_end) = early_end {
            return kind.not_checked(name, early_end);
        }
        if self.are_goals_excused() {
            return kind.not_checked(name, "a node lists members of which no majority is up");
        }
        let missed_deadline = || state.missed_deadline(goal, self.case.stop_at);
        if let Some(reason) = state.first_miss.clone().or_else(missed_deadline) {
            return self.missed_result(name, &reason);
        }
        if !is_reached {
            return self.missed_result(name, &state.why_not_reached(goal, self.case.stop_at));
        }
        if state.must_yet_recur() {
            return kind
                .not_checked(name, "it happened once, and the run ended before it had to recur");
        }
        kind.held(name)
    }

    /// The result of a goal that was missed for this reason.
    fn missed_result(&self, name: &str, reason: &str) -> PropertyResult {
        let kind = PropertyKind::Goal;
        if self.case.checks.has_tentative_goals {
            // The miss may be a bug, so no other run of a sweep makes up for it.
            kind.undecided(
                name,
                &format!("{reason}, but the goal was written for other conditions"),
            )
        } else if self.case.has_other_seed() {
            kind.not_checked(name, &format!("{reason}, but the goal was written for another seed"))
        } else {
            kind.violated(name, reason)
        }
    }
}
