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

use orrery_run::Runnable;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, Lasting, RunOptions};
use orrery_run::support::panics;
use orrery_run::verdict::{FailureKind, Report, Verdict};
use orrery_sim::{Digest, SimTime};

use super::edit::is_in_order;
use super::explicit::time_of;
use super::fairness::Limits;
use super::fingerprint::are_same;
use super::heal::Heal;
use super::stall::Stall;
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
    pub subject: &'a Runnable,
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
    /// The faults that a candidate may have. They are known once the first run is explicit.
    pub limits: Option<Limits>,
    pub stall: Stall,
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
        subject: &'a Runnable,
        witness: &Witness,
        wanted: Fingerprint,
        is_goal: bool,
        control: Option<Control>,
        options: &'a ShrinkOptions<'a>,
    ) -> Self {
        let last = witness.case.plan.items.iter().filter_map(time_of).max();
        let failure = if control.is_none() { witness.report.violation.as_ref() } else { None };
        Self {
            is_late_panic: failure.zip(last).is_some_and(|(failure, last)| {
                failure.kind == FailureKind::Panic && last.as_nanos() < failure.time_ns
            }),
            subject,
            options,
            is_due: &|| false,
            heal: is_goal.then(|| Heal::before(&wanted.rule, witness)).flatten(),
            wanted,
            is_goal,
            has_steps: false,
            control,
            limits: None,
            stall: Stall::default(),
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
        if self.limits.is_none() {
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

    /// Whether the failure is a [stall](super::stall): a missed goal whose run no control can judge.
    pub(super) const fn is_stall(&self) -> bool {
        // A control would accept a single request that the wrong nodes refuse with good reason, such as an overdraft.
        let needs_service = self.heal.is_some() && self.best.clients.workload.is_some();
        self.is_goal && (self.control.is_none() || needs_service)
    }

    /// What can happen to fewer nodes is another question than that of a `check.never`.
    pub(super) fn keeps_nodes(&self) -> bool {
        self.subject.node_kind(&self.best).names_own_peers()
            || self.best.checks.never.iter().any(|rule| rule.name() == self.wanted.rule)
    }

    /// Whether the clients of `case` must keep drawing operations. A goal that recurs needs that. So does a
    /// stall: stalled clients have made few requests, and these would not reach it in a run without faults either.
    pub(super) fn keeps_workload(&self, case: &Case) -> bool {
        case.checks.lasting(&self.wanted.rule) == Some(Lasting::Recurs)
            || self.is_stall() && case.clients.workload.is_some()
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
        if !self.has_fair_lengths(&candidate, SimTime::from_nanos(report.sim_ns)) {
            return false;
        }
        self.runs += u64::from(self.control.is_some());
        if !self.passes_control(&candidate)
            || !self.still_needs_faults(&candidate)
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

    /// The report of a candidate. `None` if it cannot be run, or if its run could blame correct nodes.
    pub(super) fn run(&self, case: &Case) -> Option<Report> {
        // A property, a configuration or a model may rely on something that the candidate lacks, such as a node.
        panics::catch(|| self.run_or_panic(case)).ok()?
    }

    fn run_or_panic(&self, case: &Case) -> Option<Report> {
        let definition = self.subject.definition();
        let mut runner = Runner::new(definition, case, &RunOptions::default()).ok()?;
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
        let kind = report.violation.as_ref().map(|failure| failure.kind);
        if has_unfair_end && kind == Some(FailureKind::Invariant) {
            return None;
        }
        Some(report)
    }

    /// Runs a case. Returns its report if it fails in the same way as the first run.
    pub(super) fn fails(&self, case: &Case) -> Option<Report> {
        let report = self.run(case)?;
        let failure = report.failing()?;
        are_same(self.report.violation.as_ref()?, failure).then_some(report)
    }

    /// Explains the history or the missed goal of the best run. No candidate has an explanation.
    pub(super) fn explain(&mut self) {
        if self
            .report
            .violation
            .as_ref()
            .is_some_and(|failure| failure.is_of_history() || failure.is_goal())
            && let Ok(Ok(report)) =
                panics::catch(|| self.subject.run(&self.best, &RunOptions::default()))
            && let Some(failure) = report.failing()
        {
            self.wanted = Fingerprint::of(failure);
            self.report = report;
        }
    }
}
