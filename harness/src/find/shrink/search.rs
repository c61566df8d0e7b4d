//! Searches for a smaller run: runs the candidates, and keeps the best.
//!
//! With planted bugs, each candidate is also run without them, as a control. The control must not fail. Otherwise a goal
//! would shrink to a run that ends too early to reach it, or a fault that no protocol survives would replace the bug. The
//! limit on runs includes the controls. The few runs that make the first one explicit are always made.
//!
//! A candidate is rejected if a property, a configuration or a model panics in it, for example because it names a node that
//! was removed. Candidates only decide whether their history is linearizable. The final run also explains it.

use std::cell::Cell;
use std::collections::BTreeSet;

use orrery_sim::plan::CrashLimit;
use orrery_sim::{Digest, SimTime};

use crate::find::subject::Subject;
use crate::run::case::{Case, Lasting, RunOptions};
use crate::run::panics;
use crate::run::report::{Failure, FailureKind, Report, Verdict};
use crate::run::runner::Runner;

use super::edit::{self, down_at_once, is_in_order, lasting};
use super::explicit::time_of;
use super::fingerprint::are_same;
use super::heal::Heal;
use super::steps::overtakes;
use super::{Fingerprint, ShrinkOptions, Witness};

/// How the first run ends without its planted bugs. A candidate must end no worse without them.
#[derive(Clone, Copy)]
pub(super) enum Control {
    NoFailure,
    OtherFailure,
}

/// The smallest failing run so far, and the conditions for a smaller one.
pub(super) struct Search<'a> {
    pub subject: &'a dyn Subject,
    pub options: &'a ShrinkOptions<'a>,
    pub is_due: &'a dyn Fn() -> bool,
    pub wanted: Fingerprint,
    /// Whether the failure is a missed goal. A smaller run must then leave enough time and opportunity to reach it.
    pub is_goal: bool,
    /// Whether the plan has the steps of an exploration. They keep their distinct times.
    pub has_steps: bool,
    /// Whether a node panicked after the whole plan. Its assertion may be one of progress, which any endless fault violates.
    pub is_late_panic: bool,
    /// `None` if no planted bug causes the failure.
    pub control: Option<Control>,
    /// The largest number of nodes that the plan of the first run kept down at one time. A run with more would be a
    /// different failure. It is known once that run is explicit.
    down_at_most: Option<usize>,
    /// The limit that the fault model sets for nodes that are down, if the explicit run keeps to it.
    crash_limit: Option<u32>,
    /// The end of the faults, if a goal was missed after it.
    pub heal: Option<Heal>,
    pub best: Case,
    pub report: Report,
    pub runs: u64,
    /// The events of all candidates.
    pub events: Cell<u64>,
    /// After so many events, the passes stop if the run is still long.
    pub pause_at: u64,
    /// The digests of all candidates so far.
    seen: BTreeSet<String>,
}

impl<'a> Search<'a> {
    pub(super) fn new(
        subject: &'a dyn Subject,
        witness: &Witness,
        wanted: Fingerprint,
        is_goal: bool,
        control: Option<Control>,
        options: &'a ShrinkOptions<'a>,
    ) -> Self {
        let last = witness.case.plan.items.iter().filter_map(time_of).max();
        let failure = witness.report.violation.as_ref().filter(|_| control.is_none());
        Self {
            is_late_panic: failure.zip(last).is_some_and(|(failure, last)| {
                failure.kind() == FailureKind::Panic && last.as_nanos() < failure.time_ns
            }),
            subject,
            options,
            is_due: &|| false,
            heal: is_goal.then(|| Heal::before(&wanted.rule, witness)).flatten(),
            wanted,
            is_goal,
            has_steps: false,
            control,
            down_at_most: None,
            crash_limit: None,
            best: witness.case.clone(),
            report: witness.report.clone(),
            runs: 0,
            events: Cell::new(0),
            pause_at: u64::MAX,
            seen: BTreeSet::new(),
        }
    }

    pub(super) fn is_spent(&self) -> bool {
        self.is_out_of_runs() || self.is_paused() || (self.is_due)()
    }

    pub(super) const fn is_out_of_runs(&self) -> bool {
        // There is no result before the run is explicit.
        if self.down_at_most.is_none() {
            return false;
        }
        // The last two runs are for `fewer_repairs`.
        let reserved = if self.heal.is_some() { 2 } else { 0 };
        self.options.runs <= self.runs + reserved
    }

    /// Removes the goals that were not missed, because a shorter run may not have the time to reach them.
    pub(super) fn judge_only_what_failed(&self, case: &mut Case) {
        let rule = &self.wanted.rule;
        case.checks.goals.retain(|goal| self.is_goal && goal.name == *rule);
    }

    /// Whether the search must not remove operations or healing. A run in which the goal cannot be reached also misses
    /// it, and only a control run would detect this.
    pub(super) const fn is_cautious(&self) -> bool {
        self.is_goal && self.control.is_none()
    }

    /// What can happen to fewer nodes is another question than that of a `check.never`.
    pub(super) fn keeps_nodes(&self) -> bool {
        self.subject.node_kind(&self.best).names_own_peers()
            || self.best.checks.never().iter().any(|rule| rule.name() == self.wanted.rule)
    }

    /// Whether the clients of `case` must keep drawing operations. A goal that recurs needs that. So does any missed goal
    /// without a control: stalled clients have made few requests, and these would not reach it in a run without faults either.
    pub(super) fn keeps_workload(&self, case: &Case) -> bool {
        case.checks.lasting(&self.wanted.rule) == Some(Lasting::Recurs)
            || self.is_cautious() && case.clients.workload.is_some()
    }

    /// Runs a candidate and keeps it if it fails in the same way as the first run.
    pub(super) fn attempt(&mut self, candidate: Case) -> bool {
        if self.is_spent() || !is_in_order(&candidate.plan) || self.is_harsher(&candidate) {
            return false;
        }
        // Without its hold, all messages of an explored run would arrive.
        if self.has_steps && self.best.is_episode() && !candidate.is_episode() {
            return false;
        }
        let text = format!("{candidate:?}");
        let Ok(digest) = Digest::of(&text) else { return false };
        if !self.seen.insert(digest.to_string()) {
            return false;
        }
        self.runs += 1;
        let left = self.best.plan.items.len();
        (self.options.progress)(self.runs, left);
        let Some(report) = self.fails(&candidate) else { return false };
        self.runs += u64::from(self.control.is_some());
        if !self.passes_control(&candidate)
            || !self.keeps_to_crash_limit(&candidate, &report.digest)
        {
            return false;
        }
        self.best = candidate;
        self.report = report;
        true
    }

    /// Whether the planted bugs cause the failure of a candidate, if they caused the first one.
    pub(super) fn passes_control(&self, candidate: &Case) -> bool {
        let Some(control) = self.control else { return true };
        let without = Case { bugs: vec![], ..candidate.clone() };
        match control {
            Control::NoFailure => {
                self.run(&without).is_some_and(|report| report.verdict != Verdict::Fail)
            }
            Control::OtherFailure => self.fails(&without).is_none(),
        }
    }

    /// Whether the plan of a candidate has more nodes down than the first run, or a fault that has lost its end and can
    /// prevent the goal.
    fn is_harsher(&self, candidate: &Case) -> bool {
        let Some(down_at_most) = self.down_at_most else { return false };
        let (plan, best) = (&candidate.plan, &self.best.plan);
        down_at_most < down_at_once(candidate)
            || ((self.is_cautious() || self.is_late_panic)
                && !lasting(plan, SimTime::MAX).is_subset(&lasting(best, SimTime::MAX)))
            || self
                .heal
                .as_ref()
                .is_some_and(|heal| !heal.outliving(plan).is_subset(&heal.outliving(best)))
    }

    /// Whether the run of `case`, which has this digest, stays the same under the crash limit of the swarm. A plan does
    /// not show which nodes stop after a failed sync, or for how long they recover.
    fn keeps_to_crash_limit(&mut self, case: &Case, digest: &str) -> bool {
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
        let has_groups = !self.subject.groups(case).is_empty();
        let can_exceed =
            |nodes: &u32| has_groups || (*nodes < case.nodes && (*nodes as usize) < faults);
        let nodes = self.crash_limit.filter(can_exceed)?;
        let mut limited = case.clone();
        limited.plan.crash_limit = Some(CrashLimit { items: 0..case.plan.items.len(), nodes });
        Some(limited)
    }

    pub(super) fn has_digest(&self, case: &Case, digest: &str) -> bool {
        self.run(case).is_some_and(|report| report.digest == digest)
    }

    /// The report of a candidate. `None` if it cannot be run, or if its run could blame correct nodes.
    fn run(&self, case: &Case) -> Option<Report> {
        // A property, a configuration or a model may rely on something that the candidate lacks, such as a node.
        panics::catch(|| self.run_or_panic(case)).ok()?
    }

    fn run_or_panic(&self, case: &Case) -> Option<Report> {
        let Some(definition) = self.subject.definition() else {
            return self.subject.run(case, &RunOptions::default()).ok();
        };
        let mut runner = Runner::new(&*definition, case, &RunOptions::default()).ok()?;
        runner.skip_explanation();
        while runner.step() {
            if self.has_steps && overtakes(case, runner.world()) {
                return None;
            }
        }
        self.events.update(|events| events + runner.world().events());
        // Monitors that judge the end of a run expect that its messages have arrived.
        let has_unfair_end = self.has_steps && case.is_episode() && runner.failure().is_none();
        let report = runner.conclude();
        let kind = report.violation.as_ref().map(Failure::kind);
        if has_unfair_end && kind == Some(FailureKind::Invariant) {
            return None;
        }
        Some(report)
    }

    /// Runs a case. Returns its report if it fails in the same way as the first run.
    pub(super) fn fails(&self, case: &Case) -> Option<Report> {
        let report = self.run(case)?;
        let failure = report.violation.as_ref().filter(|_| report.verdict == Verdict::Fail)?;
        are_same(self.report.violation.as_ref()?, failure).then_some(report)
    }

    /// Takes the limits for all candidates from the explicit run, and removes what is obviously needless. `crash_limit` is that of the first run.
    pub(super) fn begin(&mut self, crash_limit: Option<u32>) {
        self.down_at_most = Some(down_at_once(&self.best));
        self.crash_limit = crash_limit;
        // The limit does not bind the scenario's own plan, which may exceed it.
        if !self.keeps_to_crash_limit(&self.best.clone(), &self.report.digest.clone()) {
            self.crash_limit = None;
        }
        self.shorten();
        self.only_causes();
        self.few_clients();
    }

    /// Explains the history of the best run. No candidate has an explanation.
    pub(super) fn explain(&mut self) {
        if self.report.violation.as_ref().is_some_and(Failure::is_of_history)
            && let Ok(Ok(report)) =
                panics::catch(|| self.subject.run(&self.best, &RunOptions::default()))
            && report.verdict == Verdict::Fail
            && let Some(failure) = &report.violation
        {
            self.wanted = Fingerprint::of(failure);
            self.report = report;
        }
    }
}
