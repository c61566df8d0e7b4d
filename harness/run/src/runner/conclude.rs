//! The end of a run: its last checks, its checklist and its report.

use std::collections::BTreeMap;

use orrery_sim::NodeId;
use orrery_sim::base::Base;
use orrery_sim::client::HistoryKind;
use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Disturbance, Trigger};
use orrery_sim::suggest::closest;
use orrery_sim::units::Purpose;

use super::Runner;
use super::results::{CUT_SHORT, STOPPED};
use crate::checks::administration;
use crate::checks::checklist::Checklist;
use crate::histories::history::{self, Judgement};
use crate::protocol::upgrade;
use crate::spec::case::Case;
use crate::verdict::failure::Failure;
use crate::verdict::properties::{PropertyKind, PropertyResult, PropertyStatus};
use crate::verdict::report::{self, FailureKind, Report, Verdict};

const IDLE: &str = "no message arrived, and no request was answered";

impl Runner {
    /// The report of a run that has ended.
    pub fn conclude(&mut self) -> Report {
        self.has_ended = true;
        let facts_of_limit = self.verify_programs();

        // If a run ended early, nothing is known about what its rest would have reached. So the checks that need a whole
        // run are skipped. A history that is wrong so far stays wrong, so it is still checked.
        let early_end = self.early_end();
        if early_end.is_none() {
            self.finish_monitors();
        }
        let judgements = if self.failure.is_none() { self.judge_history() } else { vec![] };
        let can_miss_goals = early_end.is_none() && self.case.has_binding_goals();
        if self.failure.is_none() && can_miss_goals {
            self.check_deadlines_at_end();
        }
        if self.failure.is_none() && can_miss_goals {
            self.check_goals_reached();
        }
        self.check_triggers_fired();
        self.confirm_programs();

        // The checklist decides whether a run without a failure has checked enough to pass.
        self.properties = self.results(&judgements, early_end);
        let facts_of_doubt = self.withdraw_doubtful_failure();
        self.checklist = self.filled_checklist();
        if let Some(reason) = self.checklist.why_unknown() {
            let facts = [vec![reason], facts_of_limit, facts_of_doubt].concat();
            let source = "unknown never counts as pass";
            let doubt =
                Failure::new(FailureKind::Undecided, "no verdict", source).with_facts(facts);
            self.failure = Some(doubt.at(self.world.events(), self.world.now().as_nanos()));
        }
        let mut report = self.report(self.checklist.verdict());
        self.align_invariants(&mut report);
        report
    }

    /// The results of the invariants, of the checks of the history, of the goals, of the new version and of the operations, in that order. Empty
    /// until the run is [concluded](Self::conclude).
    pub fn properties(&self) -> &[PropertyResult] {
        &self.properties
    }

    /// The checklist that has made the verdict of a [concluded](Self::conclude) run.
    pub const fn checklist(&self) -> &Checklist {
        &self.checklist
    }

    /// The limit that has kept a concluded run from a verdict.
    pub fn reached_limit(&self) -> Option<String> {
        if self.hosted.is_none() || !self.is_cut_short() {
            return None;
        }
        self.report(self.checklist.verdict()).reached_limit()
    }

    /// The result of each property, and the checklist, of a concluded run.
    pub fn into_results(self) -> (Vec<PropertyResult>, Checklist) {
        (self.properties, self.checklist)
    }

    /// Repeats the calls of programs. A difference replaces any other failure, which could not be repeated.
    ///
    /// A program at a limit ends its run like a failure, so that searches stop there too. But that run has no verdict. Returns
    /// the facts that follow its reason.
    fn verify_programs(&mut self) -> Vec<String> {
        let mut versions = std::iter::once(&self.definition).chain(&self.new_version);
        let Some(failure) = versions.find_map(|version| version.host()?.verify(&self.world)) else {
            return vec![];
        };
        if failure.kind != FailureKind::Undecided {
            self.failure = Some(failure);
            return vec![];
        }
        self.failure = None;
        self.violated.clear();
        if let Some(hosted) = &mut self.hosted {
            hosted.is_cut_short = true;
        }
        let mut facts = failure.facts.into_iter();
        self.incomplete.insert(0, facts.next().unwrap_or(failure.rule));
        facts.collect()
    }

    /// Repeats slow programs if the verdict needs that, and asks their host whether the run may pass.
    fn confirm_programs(&mut self) {
        let Some((host, hosted)) = self.definition.host().zip(self.hosted.as_ref()) else { return };
        self.incomplete.extend(host.why_incomplete(self.case(), &hosted.observed));
        let checks_purity = hosted.checks_purity;
        let versions = [Some(self.shared_definition()), self.new_version.clone()];
        for host in versions.iter().flatten().filter_map(|version| version.host()) {
            match host.confirm(&self.world, self.failure(), checks_purity) {
                Ok(None) => {}
                Ok(Some(difference)) => self.failure = Some(difference),
                Err(reason) => self.incomplete.push(reason),
            }
        }
    }

    /// Leaves the run without a verdict if a gap in the simulation may have caused its failure. Returns the facts of that failure.
    fn withdraw_doubtful_failure(&mut self) -> Vec<String> {
        let Some(failure) = self.failure() else { return vec![] };
        let mut versions = std::iter::once(&self.definition).chain(&self.new_version);
        let Some(gap) = versions.find_map(|version| version.host()?.doubt(&self.world, failure))
        else {
            return vec![];
        };
        let mut facts = vec![format!("that may have caused this failure: {}", failure.title())];
        facts.extend_from_slice(&failure.facts);
        for result in &mut self.properties {
            if result.status == PropertyStatus::Violated {
                let reason = "its failure may be due to the simulation";
                *result = result.kind.undecided(&result.name, reason);
            }
        }
        self.failure = None;
        self.violated.clear();
        self.incomplete.insert(0, gap);
        facts
    }

    /// Why the run has ended before its time, if it has.
    const fn early_end(&self) -> Option<&'static str> {
        if self.failure.is_some() {
            Some(STOPPED)
        } else if self.is_cut_short() {
            Some(CUT_SHORT)
        } else {
            None
        }
    }

    /// Lets the monitors check the final state, as those of convergence do.
    pub(super) fn finish_monitors(&mut self) {
        let violations = self.monitors.finish((&self.world).into());
        self.record_violations(violations);
    }

    /// Checks the history. Returns a judgement for each check of the case, and then that of the host.
    pub(super) fn judge_history(&mut self) -> Vec<Judgement> {
        let definition = &*self.definition;
        let entries = &*self.administrative.for_checkers(self.world.history());
        let mut checks = vec![];
        if let Some(model) = &self.case.checks.linearizable {
            checks.push(("linearizable", (self.check_linearizable)(definition, model, entries)));
        }
        if let Some(check) = &self.case.checks.history {
            checks.push((
                check.asked(),
                history::judge_consistency(check, entries, definition.administrative()),
            ));
        }
        let models = checks.len();
        if let Some((host, hosted)) = definition.host().zip(self.hosted.as_ref()) {
            checks.push(("valid", Ok(hosted.judge(host, &self.world))));
        }

        let mut judgements = vec![];
        for (index, (consistency, judgement)) in checks.into_iter().enumerate() {
            match &judgement {
                Ok(Judgement::Holds | Judgement::Violated(_)) => {}
                // An empty history hides no violation. Another run of a sweep can make up for it.
                Ok(Judgement::Unknown(_)) if index < models && entries.is_empty() => {}
                Ok(Judgement::Unknown(reason)) => {
                    self.incomplete.push(format!("whether the history is {consistency}: {reason}"));
                }
                Err(reason) => {
                    let advice = administration::advice(definition);
                    self.incomplete
                        .push(format!("the history cannot be judged: {reason}. {advice}"));
                }
            }
            judgements.push(judgement.unwrap_or_else(Judgement::Unknown));
        }
        for (index, judgement) in judgements.iter_mut().enumerate() {
            self.withdraw_ignored(index, judgement);
            if let Judgement::Violated(failure) = judgement {
                self.add_failure(Failure::clone(failure));
            }
        }
        judgements
    }

    /// If a trigger of the scenario never fired, it is unknown what the run would have shown.
    fn check_triggers_fired(&mut self) {
        let plan = &self.case.plan;
        let swarm_items = plan.crash_limit.as_ref().map_or(0..0, |limit| limit.items.clone());
        for index in self.world.undone_items() {
            let item = &plan.items[index];
            let why = match &item.trigger {
                // A swarm may aim at moments that never come. The user has not named them.
                Trigger::When(_) if swarm_items.contains(&index) => continue,
                Trigger::When(predicate) => format!("nothing matched `{predicate}`"),
                Trigger::Behind(event) if self.world.events() < *event => {
                    format!("the run ended before event {event}")
                }
                Trigger::At(_) | Trigger::After { .. } | Trigger::Behind(_) => continue,
            };
            let name = item.name.as_deref().unwrap_or(item.action.word());
            self.incomplete.push(format!("the plan's item `{name}` never happened: {why}"));
        }
        if let Some(absence) = self.trigger_fields.absence() {
            self.incomplete.push(format!("a `when` of the plan cannot be decided: {absence}"));
        }
        // A test declares no kinds of message, so only a run can show that its scenario has misspelt one.
        if self.definition.test_case().is_some() && self.case.swarm.is_none() {
            self.incomplete.extend(self.misspelt_kind());
        }
    }

    fn misspelt_kind(&self) -> Option<String> {
        let sent: Vec<&str> = self.world.counters().messages().map(|(kind, _)| kind).collect();
        self.case.plan.items.iter().find_map(|item| {
            let (Action::Hold(filter) | Action::Disturb(Disturbance { filter, .. })) = &item.action
            else {
                return None;
            };
            let kind = filter.kind.as_deref()?;
            if filter.selects_requests() || sent.contains(&kind) {
                return None;
            }
            let near = closest(kind, &sent)?;
            Some(format!(
                "the plan names messages `{kind}`, and none was sent: did you mean `{near}`?"
            ))
        })
    }

    /// All that the user has named, and none of it checked.
    pub fn empty_checklist(&self) -> Checklist {
        let mut list = Checklist::of_case(&self.case);
        // A protocol brings invariants that a scenario may have no use for. In a property test, the user has written each.
        if self.definition.is_property_test() {
            for name in self.monitors.names() {
                list.require(PropertyKind::Invariant, name, Checklist::NO_RESULT);
            }
        }
        // The host of programs can add the check of a workload.
        for name in self.history_names() {
            list.require(PropertyKind::History, &name, Checklist::NO_RESULT);
        }
        list
    }

    /// The checklist with the evidence of this run. It marks the results that a sweep must have from some run.
    fn filled_checklist(&mut self) -> Checklist {
        let mut named = self.empty_checklist();
        if self.failure.is_none() && !self.is_cut_short() && self.was_idle() {
            self.withdraw_invariants(&mut named);
        }
        // The results come first, so that the list has their order.
        let mut list = Checklist::default();
        for result in &mut self.properties {
            result.is_required |= named.requires(result.kind, &result.name);
            list.record(result.clone());
        }
        list.merge(&named);
        list.slowest_recovery = self.slowest_recovery();
        list.rare_paths = self.world.rare_paths().keys().map(ToString::to_string).collect();
        if self.failure.is_some() {
            list.record_failure();
        }
        if let Some(reason) = self.incomplete.first() {
            list.record_incomplete(reason);
        }
        if let Some(ignored) = self.ignored.first() {
            list.record_incomplete(ignored.reason());
        }
        // Even if the user has named nothing, a run that has skipped all of its properties does not pass.
        if list.verdict() == Verdict::Pass
            && let Some(skipped) = self.first_if_all_are_skipped()
        {
            list.record_incomplete(skipped.not_checked_sentence());
        }
        list
    }

    /// Turns the invariants that have held in an idle run into required ones that were not checked. So the run is unknown, but another
    /// run of a sweep can make up for it.
    fn withdraw_invariants(&mut self, named: &mut Checklist) {
        for result in &mut self.properties {
            if result.kind == PropertyKind::Invariant && result.status == PropertyStatus::Held {
                *result = result.kind.not_checked(&result.name, IDLE);
                named.require(result.kind, &result.name, IDLE);
            }
        }
    }

    /// Whether nothing has happened that could have broken a rule. In a run with goals, they show what the nodes have done.
    fn was_idle(&self) -> bool {
        let Case { clients, swarm, checks, .. } = &*self.case;
        let world = &self.world;
        let has_workload = clients.count > 0 && clients.workload.is_some();
        // Clients without a workload wait for a person, as in free play. Nobody steps through a sweep.
        let awaits_person =
            clients.count > 0 && !has_workload && swarm.is_none() && world.history().is_empty();
        let mut history = world.history().iter();
        let has_answered =
            history.any(|it| matches!(it.what, HistoryKind::Ok(_) | HistoryKind::Fail));
        if awaits_person || self.is_driven || has_answered || !checks.goals.is_empty() {
            return false;
        }
        let counters = world.counters();
        let messages = counters.total();
        // A round can do without messages: the holder of a token enters its critical section at once.
        let needs_messages =
            |base: &Base| base.units.iter().all(|kind| kind.purpose != Purpose::Round);
        let is_silent = messages.sent == 0 && self.definition.base().is_some_and(needs_messages);
        let effective = |family| world.ledger().tally(family).effective;
        let has_restarted = effective(Family::Restart) > 0;
        if is_silent {
            // A node that has read its disk again has shown what it keeps, but only if it was asked to keep something.
            return !has_restarted || world.history().is_empty();
        }
        // Other nodes may work alone, on their timers. Some even do all their work when they start, as the only node of an election
        // does. So they count as idle only if something has kept them from their work.
        let has_worked = messages.delivered > 0 || counters.timers > 0 || has_restarted;
        let is_stopped = effective(Family::Crash) > 0
            || NodeId::all(world.node_count()).any(|id| world.is_paused(id));
        !has_worked && (is_stopped || has_workload || messages.sent > 0)
    }

    /// The first skipped property, if no property was checked. Assertions do not count: they also hold if nothing happens.
    fn first_if_all_are_skipped(&self) -> Option<&PropertyResult> {
        let assertions = self.monitors.assertions();
        let is_check = |result: &PropertyResult| {
            !matches!(result.kind, PropertyKind::NewVersion | PropertyKind::Operation)
        };
        let was_checked = |result: &PropertyResult| {
            result.status != PropertyStatus::NotChecked
                && is_check(result)
                && !assertions.contains(&result.name.as_str())
        };
        if self.properties.iter().any(was_checked) {
            return None;
        }
        self.properties
            .iter()
            .find(|result| result.status == PropertyStatus::NotChecked && is_check(result))
    }

    pub(super) fn report(&self, verdict: Verdict) -> Report {
        let world = &self.world;
        let case = &self.case;
        let mut invariants = BTreeMap::new();
        for (index, name) in self.monitors.names().into_iter().enumerate() {
            let name = self.invariant_name(index, name);
            invariants.insert(name.to_string(), !self.violated.contains_key(&index));
        }
        invariants.extend(self.optional_checks().map(|(name, has_held)| (name.into(), has_held)));
        // A sweep adds up probes, and `sometimes` is a probe that a closure reaches.
        let mut probes = report::probes(self.definition.probes(), world.probes());
        for property in &self.sometimes {
            probes.insert(property.name.clone(), u64::from(property.was_true));
        }
        // A failure that was written for one seed need not happen with another.
        let is_spared = case.has_other_seed() && verdict != case.expect;
        let expected = if is_spared { Verdict::Pass } else { case.expect };
        let mut report = Report {
            scenario: case.scenario.clone(),
            seed: case.seed,
            verdict,
            expected,
            as_expected: verdict == expected,
            token: case.token.clone(),
            digest: world.digest().to_string(),
            events: world.events(),
            messages: world.counters().total().sent,
            sim_ns: world.now().as_nanos(),
            invariants,
            violation: self.failure().cloned(),
            goals: self.goal_reports(),
            probes,
            ledger: report::tallies(world.ledger()),
            stats: self.measure(),
            message_kinds: report::message_kinds(world.counters()),
            uncaught: None,
        };
        if let Some(failure) = &mut report.violation {
            failure.facts.extend(upgrade::fact(world, case.nodes));
        }
        if let Some((host, hosted)) = self.definition.host().zip(self.hosted.as_ref()) {
            host.amend(world, &hosted.observed, &mut report);
        }
        report
    }

    /// Makes the invariants of the report agree with the results.
    fn align_invariants(&mut self, report: &mut Report) {
        let is_invariant = |result: &PropertyResult| result.kind == PropertyKind::Invariant;
        for rule in self.passed_rules() {
            if self.properties.iter().any(|result| result.name == rule) {
                report.invariants.entry(rule).or_insert(true);
            }
        }
        // An invariant that a host has removed from the report does not apply to its programs. It has no result, unless the
        // scenario names it.
        let applies = |result: &PropertyResult| {
            !is_invariant(result)
                || result.is_required
                || report.invariants.contains_key(&result.name)
                || self.disabled_assertions.as_ref() == Some(result)
        };
        self.properties.retain(applies);
        self.checklist.retain(applies);
        // The report has only true and false, so it leaves out what was not checked.
        for result in self.properties.iter().filter(|result| is_invariant(result)) {
            match result.status {
                PropertyStatus::Held => continue,
                PropertyStatus::Violated => report.invariants.insert(result.name.clone(), false),
                PropertyStatus::NotChecked => report.invariants.remove(&result.name),
            };
        }
    }
}
