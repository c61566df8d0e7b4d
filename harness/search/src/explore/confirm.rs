//! Repeats paths as runs. A run confirms a violation, and makes the checks that need the end of a run.
//!
//! Explored states have no time and no ledger, so they can break a rule that every run keeps. Such a rule is reported
//! as not checked.
//!
//! The run for a missed goal keeps the times of timers and requests, so an early timeout misses no goal. The same holds for
//! the invariants of a protocol that needs bounded delays.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::fmt;

use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, Goal};
use orrery_run::text::{PLAIN_WIDTH, hanging, shown};
use orrery_run::verdict::{
    Failure, PropertyKind, PropertyStatus, Report, Verdict, unmarked_verdict,
};
use orrery_sim::erased::AnyNode;
use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action as Intervention, MessageFilter};

use super::ends::{End, Ends};
use super::retrace::{Pace, PathOf, Retraced, act, retrace, wait_for};
use super::{Broken, Counterexample, Event, Nodes};

/// How often a path to a violation is repeated if no seed gives its draws.
const ATTEMPTS: u64 = 8;

/// The runs of one exploration.
pub(super) struct Runs<'a> {
    pub case: &'a Case,
    pub nodes: &'a Nodes<AnyNode>,
    /// The run whose state is the first of the exploration.
    pub calm: &'a Runner,
    /// The run at the same point with the scenario's plan and faults.
    pub planned: &'a Runner,
    /// How many more events the runs from ends may take.
    pub events: u64,
    /// The invariants that the runs list, each with the reason if no run has checked it. `None` before the first run.
    pub listed: Option<BTreeMap<String, Option<String>>>,
    /// Why properties are not known to hold, by what [finds](Failure::found_by) their failures.
    pub doubts: BTreeMap<String, String>,
    /// The limit that a program has reached.
    pub limit: Option<String>,
    /// Why the exploration cannot pass, once a run has violated a rule of `check.ignore`. It outlives a repeated search.
    pub ignored_by_scenario: &'a OnceCell<String>,
}

const NEEDS_TIME: &str =
    "it fails in an order that ignores time, and no run with the scenario's times confirms that";

impl Runs<'_> {
    /// The counterexample for a path to a violation, or why the path proves nothing.
    pub(super) fn violation(
        &mut self,
        path: &PathOf,
        broken: &Broken,
    ) -> Result<Counterexample, String> {
        let (rule, facts) = (broken.rule.clone(), broken.facts.clone());
        let doubt = self.nodes.judge.as_ref().and_then(|judge| judge.doubt(&rule));
        // An invariant that asks which faults struck does not expect an early timer.
        let needs_time = doubt.is_some() || relies_on_time(self.calm);
        let pace = if has_timer(path) && needs_time { Pace::Timed } else { Pace::Forced };
        let is_external = self.calm.definition().node_kind().is_external();
        if (pace == Pace::Timed && self.measures_delays())
            || (!is_external && self.holds_with_punctual_timer(path))
        {
            return Err(NEEDS_TIME.into());
        }
        let mut problem = None;
        for attempt in 0..ATTEMPTS {
            let Retraced { mut runner, steps, deviation, .. } =
                retrace(self.start(pace), self.nodes, path, pace, attempt);
            let case = self.ignored_in(&runner);
            runner.run_to_end();
            let report = runner.conclude();
            if let Some(limit) = report.reached_limit() {
                return Err(self.limit.insert(limit).clone());
            }
            // A run checks all rules, and ends at one whose violation was already refuted.
            if let Some(refuted) = report.failing().filter(|it| self.is_ignored(&it.found_by)) {
                return Err(format!(
                    "it fails in an order that no run can follow, because `{}` fails first",
                    refuted.found_by
                ));
            }
            let is_same = report
                .failing()
                .filter(|it| !it.is_goal())
                .map(|it| it.found_by == rule || it.is_of_history());
            if let Some(is_same) = is_same {
                let found = Counterexample::of_run(&case, report, self.steps(path, steps));
                return Ok(if is_same { Counterexample { rule, facts, ..found } } else { found });
            }
            self.note_ignored(&runner);
            if runner.ignored().iter().any(|it| it.property == rule || it.rule == rule) {
                return Err("it is violated, and ignored".into());
            }
            if pace == Pace::Timed {
                return Err(NEEDS_TIME.into());
            }
            problem = Some(
                deviation
                    .ok_or("it fails in an explored state, but not in a run with the same steps")?,
            );
        }
        // A run cannot make every timer expire early.
        if let Some(doubt) =
            doubt.or_else(|| (has_timer(path) && !is_external).then(|| NEEDS_TIME.into()))
        {
            return Err(doubt);
        }
        let run = Err(CaseError(problem.unwrap_or_default()));
        Ok(Counterexample { rule, facts, steps: self.steps(path, path.steps.len()), run })
    }

    /// Keeps the first rule that a run has violated and that the scenario ignores.
    fn note_ignored(&self, runner: &Runner) {
        if let Some(ignored) = runner.ignored().first() {
            self.ignored_by_scenario.get_or_init(|| ignored.reason());
        }
    }

    fn is_ignored(&self, rule: &str) -> bool {
        self.nodes.judge.as_ref().is_some_and(|judge| judge.ignored.borrow().contains(rule))
    }

    /// Whether the last step of `path` is a timer that breaks nothing if it expires at its time, with new messages held back.
    fn holds_with_punctual_timer(&self, path: &PathOf) -> bool {
        let mut before = path.clone();
        let timer = before.steps.pop().filter(|(last, _)| matches!(last.event, Event::Timer(_)));
        let Some((timer, _)) = timer else { return false };
        let mut runner = retrace(self.calm.clone(), self.nodes, &before, Pace::Forced, 0).runner;
        if act(&mut runner, Intervention::Hold(MessageFilter::default())).is_err() {
            return false;
        }
        while !runner.has_ended() && !wait_for(&mut runner, self.nodes, &timer) {}
        runner.failure().is_none()
    }

    /// Whether nodes can notice that the messages of a path arrive sooner than their links allow.
    fn measures_delays(&self) -> bool {
        self.nodes.has_read_clock.get() && !self.calm.definition().node_kind().is_external()
    }

    /// A run that follows `path` and then misses a goal that the path has not reached. The goals of a scenario promise
    /// nothing under faults that it does not have.
    pub(super) fn missed_goal(&mut self, path: &PathOf) -> Option<Counterexample> {
        if self.nodes.has_added_fault(path.last()) {
            return None;
        }
        let is_open = |goal: &&Goal| {
            self.nodes.goal(goal).is_none_or(|place| !path.last().has_reached(place))
        };
        let open: Vec<&Goal> = self.case.checks.goals.iter().filter(is_open).collect();
        // The goals of a script describe what its faults do at their times.
        if open.is_empty() || (is_script(self.case) && !path.steps.is_empty()) {
            return None;
        }
        self.timed(path, &|failure| {
            failure.is_goal() && open.iter().any(|goal| goal.name == failure.rule)
        })
    }

    /// A run that follows `path` and then fails a check other than a goal. Closes what was open at the path's end.
    pub(super) fn broken_end(&mut self, path: &PathOf, ends: &mut Ends) -> Option<Counterexample> {
        let (run, report) = self.run(path, Pace::Forced)?;
        let Some(failed) = report.failing().filter(|failure| !failure.is_goal()) else {
            let is_quiet = self.nodes.end(path.last()) == Some(End::Quiet);
            // This order need not complete an operation: only the invariants of its end are in question.
            let checklist = run.runner.checklist();
            let is_decided = report.verdict != Verdict::Unknown
                || (checklist.lacks_only_evidence()
                    && checklist.missing().all(|it| it.kind != PropertyKind::Invariant));
            if is_quiet && run.deviation.is_none() && is_decided {
                for name in self.nodes.undecided_at_end(path.last()) {
                    ends.open.entry(name).and_modify(|open| *open = open.saturating_sub(1));
                }
            }
            return None;
        };
        let found_by = failed.found_by.clone();
        let asked = path.actions().filter(|action| matches!(action.event, Event::Ask(_))).count();
        let is_whole = !is_script(self.case) && self.planned.case().plan.items.len() <= asked;
        if is_whole
            && !self.measures_delays()
            && !has_timer(path)
            && self.case.clients.workload.is_none()
        {
            return Some(Counterexample::of_run(
                &self.ignored_in(&run.runner),
                report,
                self.steps(path, run.steps),
            ));
        }
        // The failure may come from an early timer, or from items of the plan that the run lacks.
        if self.nodes.end(path.last()).is_some() {
            self.doubts.insert(found_by.clone(), NEEDS_TIME.into());
        }
        if is_script(self.case) || path.steps.is_empty() || self.measures_delays() {
            return None;
        }
        self.timed(path, &|failure| failure.found_by == found_by)
    }

    /// The scenario's run with the order of `path`, if it has a failure that `counts`.
    fn timed(
        &mut self,
        path: &PathOf,
        counts: &dyn Fn(&Failure) -> bool,
    ) -> Option<Counterexample> {
        let (run, report) = self.run(path, Pace::Timed)?;
        report.failing().is_some_and(counts).then(|| {
            Counterexample::of_run(
                &self.ignored_in(&run.runner),
                report,
                self.steps(path, run.steps),
            )
        })
    }

    /// Follows `path`, and lets the run go on to its end. `None` if the events are spent before.
    fn run(&mut self, path: &PathOf, pace: Pace) -> Option<(Retraced, Report)> {
        // Each step copies the interventions before it.
        self.events = self.events.checked_sub((path.steps.len() as u64).pow(2) / 8 + 1)?;
        let mut run = retrace(self.start(pace), self.nodes, path, pace, 0);
        self.events = self.events.saturating_sub(4 * run.tries);
        while run.runner.step() {
            self.events = self.events.checked_sub(1)?;
        }
        let report = run.runner.conclude();
        self.note_ignored(&run.runner);
        let listed = self.listed.get_or_insert_default();
        for result in run.runner.properties().iter().filter(|it| it.kind == PropertyKind::Invariant)
        {
            let reason = listed.entry(result.name.clone()).or_insert_with(|| result.reason.clone());
            reason.take_if(|_| result.status != PropertyStatus::NotChecked);
        }
        self.limit = self.limit.take().or(report.reached_limit());
        Some((run, report))
    }

    fn start(&self, pace: Pace) -> Runner {
        if pace == Pace::Timed { self.planned } else { self.calm }.clone()
    }

    fn ignored_in(&self, runner: &Runner) -> Case {
        let Case { only_interventions, interventions, .. } = runner.case().clone();
        Case { interventions, only_interventions, ..self.case.clone() }
    }

    fn steps(&self, path: &PathOf, count: usize) -> Vec<String> {
        path.actions().take(count).map(|action| self.nodes.describe(action)).collect()
    }
}

impl Counterexample {
    /// The failure of a run that begins with these steps.
    pub(super) fn of_run(case: &Case, report: Report, steps: Vec<String>) -> Self {
        let (rule, facts) = report
            .violation
            .clone()
            .map(|failure| (failure.found_by, failure.facts))
            .unwrap_or_default();
        Self { rule, facts, steps, run: Ok((Box::new(case.clone()), Box::new(report))) }
    }
}

/// Whether the protocol may take a timer as proof that no message is in flight.
pub(super) fn relies_on_time(runner: &Runner) -> bool {
    let definition = runner.definition();
    let model = definition.fault_model(runner.case().nodes);
    !model.families.contains(&Family::Delay) || definition.message_lifetime().is_some()
}

fn has_timer(path: &PathOf) -> bool {
    path.actions().any(|action| matches!(action.event, Event::Timer(_)))
}

/// Whether the plan has other items than requests.
pub(super) fn is_script(case: &Case) -> bool {
    let mut items = case.plan.items.iter().chain(&case.interventions);
    items.any(|item| !matches!(item.action, Intervention::Request { .. }))
}

impl fmt::Display for Counterexample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (number, step) in (1..).zip(&self.steps) {
            let rows = hanging(&format!("{number:>6}. "), &shown(step), PLAIN_WIDTH);
            writeln!(f, "{}", rows.join("\n"))?;
        }
        match &self.run {
            Ok((_, report)) => write!(f, "\n{}", unmarked_verdict(report)),
            Err(why) => {
                writeln!(f, "\nfail  {}", self.rule)?;
                self.facts.iter().try_for_each(|fact| writeln!(f, "  - {fact}"))?;
                write!(f, "  No run repeats these steps: {why}")
            }
        }
    }
}
