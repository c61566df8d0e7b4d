//! Adds up the runs of a sweep.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_run::checks::Checklist;
use orrery_run::runner::Cost;
use orrery_run::verdict::{Answer, Question, Recovery, Status, Verdict};
use orrery_sim::ledger::Family;

use super::groups::{self, FailureGroup};
use super::properties::{PropertyOfRuns, PropertyTotals, Run};
use super::summary::{Distribution, Summary};
use super::{Shard, SweepHeader};

/// From this many runs on, every fault family that was switched on must have had an effect.
const LEDGER_GATE: u64 = 200;

/// A run that was not as expected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct FailedSeed {
    /// Its seed.
    pub seed: u64,
    /// The token that reproduces it.
    pub token: String,
    /// Its verdict.
    pub verdict: Verdict,
    /// What found the failure.
    pub found_by: String,
    /// The first fact.
    pub fact: String,
    /// The event at which it was found.
    pub event: u64,
}

/// The faults of one family over all runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct FamilyOfRuns {
    /// Runs in which it was switched on.
    pub runs: u64,
    /// Runs in which it had an effect.
    pub runs_effective: u64,
    /// Faults planned.
    pub planned: u64,
    /// Faults that occurred.
    pub applied: u64,
    /// Faults that had an effect.
    pub effective: u64,
}

/// How often a goal or probe was reached over all runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Reached {
    /// Runs that reached it.
    pub runs: u64,
    /// How often it was reached in total.
    pub times: u64,
}

/// The report of a sweep.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct SweepReport {
    /// The scenario's name.
    pub scenario: String,
    /// The seeds that were run: the first, and the one after the last.
    pub seeds: [u64; 2],
    /// The part of the seeds that was run, if not all. Problems of the sweep as a whole are not checked then.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shard: Option<Shard>,
    /// The verdict that every run was expected to have.
    pub expected: Verdict,
    /// Whether every run had it, and there were no other problems.
    pub as_expected: bool,
    /// Runs by verdict.
    pub counts: BTreeMap<&'static str, u64>,
    /// Statistics by name.
    pub stats: BTreeMap<String, Summary>,
    /// The first runs that were not as expected.
    pub failures: Vec<FailedSeed>,
    /// How many runs were not as expected.
    pub failed: u64,
    /// Goals by name.
    pub goals: BTreeMap<String, Reached>,
    /// Probes by name.
    pub probes: BTreeMap<String, Reached>,
    /// Faults by family.
    pub ledger: BTreeMap<String, FamilyOfRuns>,
    /// The problems of the sweep as a whole.
    pub problems: Vec<String>,
    /// How long it took, in nanoseconds; 0 if that was not measured. Only this differs between two sweeps of the same
    /// seeds.
    #[serde(skip_serializing_if = "is_zero")]
    pub wall_ns: u64,
}

/// All that a sweep has found.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct SweepResults {
    /// The verdicts, statistics and faults.
    #[serde(flatten)]
    pub report: SweepReport,
    /// The invariants, the checks of the history, and the goals.
    pub properties: Vec<PropertyOfRuns>,
    /// Pass if the sweep is as expected. Unknown if runs have no verdict, or if no run has checked a required property.
    pub verdict: Verdict,
    /// The runs that were not as expected, by their rules.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub failure_groups: Vec<FailureGroup>,
    /// How many runs had each value of the statistic that was asked for.
    #[serde(skip)]
    pub distribution: BTreeMap<i64, u64>,
    /// How often runs made no progress.
    pub progress: ProgressOfRuns,
    /// How many runs gave each answer to each question.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub answers: BTreeMap<Question, BTreeMap<Answer, AnswerOfRuns>>,
    /// The messages of the runs that have answers.
    pub messages: u64,
    #[serde(skip)]
    pub(super) slowest_recovery: Option<Recovery>,
    /// The sites whose rare paths some run has taken.
    #[serde(skip)]
    pub rare_paths: BTreeSet<String>,
    #[serde(skip)]
    pub(super) idle_cost: Cost,
}

/// What the nodes of all runs have sent and written while they had no work. Runs from a progress file add nothing.
pub const fn idle_cost(results: &SweepResults) -> Cost {
    results.idle_cost
}

/// The goal of a sweep that has taken longest after the faults.
pub const fn slowest_recovery(results: &SweepResults) -> Option<&Recovery> {
    results.slowest_recovery.as_ref()
}

/// The runs that gave one answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct AnswerOfRuns {
    /// Their number.
    pub runs: u64,
    /// The seed of the first.
    pub first: u64,
}

/// The progress of the runs that have reached their end, and had work to do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ProgressOfRuns {
    /// Runs in which nobody waited long.
    pub steady: u64,
    /// Runs in which no client had a response for a long time, until the service resumed.
    pub resumed: u64,
    /// Runs at whose end a node or all clients have waited long.
    pub blocked: u64,
    /// The seed of the first of these.
    pub first_blocked: Option<u64>,
}

impl ProgressOfRuns {
    fn add(&mut self, run: &Run) {
        match run.progress {
            None => {}
            Some(Status::Steady) => self.steady += 1,
            Some(Status::Resumed) => self.resumed += 1,
            Some(Status::Blocked) => {
                self.blocked += 1;
                self.first_blocked.get_or_insert(run.outcome.seed);
            }
        }
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde hands over a reference")]
const fn is_zero(number: &u64) -> bool {
    *number == 0
}

/// The sum of the runs so far.
pub(super) struct Totals {
    report: SweepReport,
    /// The largest number of failures to describe.
    shown: usize,
    groups: Vec<FailureGroup>,
    /// The values of each statistic, by column.
    pub(super) values: Vec<Distribution>,
    pub(super) properties: PropertyTotals,
    progress: ProgressOfRuns,
    answers: BTreeMap<Question, BTreeMap<Answer, AnswerOfRuns>>,
    messages: u64,
    slowest_recovery: Option<Recovery>,
    rare_paths: BTreeSet<String>,
    idle_cost: Cost,
    /// The number of runs.
    runs: u64,
    /// Has the runs that were not as expected.
    checklist: Checklist,
}

impl Totals {
    pub(super) fn new(header: &SweepHeader, shown: usize) -> Self {
        let report = SweepReport {
            scenario: header.scenario.clone(),
            seeds: header.seeds,
            shard: (!header.shard.is_whole()).then_some(header.shard),
            expected: header.expected,
            as_expected: true,
            counts: BTreeMap::new(),
            stats: BTreeMap::new(),
            failures: vec![],
            failed: 0,
            goals: BTreeMap::new(),
            probes: BTreeMap::new(),
            ledger: BTreeMap::new(),
            problems: vec![],
            wall_ns: 0,
        };
        let values = vec![Distribution::default(); header.statistics.len()];
        Self {
            report,
            shown,
            groups: vec![],
            values,
            properties: PropertyTotals::default(),
            progress: ProgressOfRuns::default(),
            answers: BTreeMap::new(),
            messages: 0,
            slowest_recovery: None,
            rare_paths: BTreeSet::new(),
            idle_cost: Cost::ZERO,
            runs: 0,
            checklist: Checklist::default(),
        }
    }

    /// The number of runs.
    pub(super) const fn runs(&self) -> u64 {
        self.runs
    }

    /// The report on the runs so far, without statistics and without problems of the sweep as a whole.
    pub(super) const fn so_far(&self) -> &SweepReport {
        &self.report
    }

    pub(super) fn add(&mut self, header: &SweepHeader, mut run: Run) {
        self.progress.add(&run);
        self.slowest_recovery = self.slowest_recovery.take().max(run.recovery.take());
        self.rare_paths.append(&mut run.rare_paths);
        self.idle_cost += run.idle_cost;
        self.messages += run.messages.unwrap_or(0);
        for (question, answer) in &run.answers {
            let first = AnswerOfRuns { runs: 0, first: run.outcome.seed };
            self.answers.entry(*question).or_default().entry(*answer).or_insert(first).runs += 1;
        }
        let outcome = self.properties.add(run);
        let sum = &mut self.report;
        self.runs += 1;
        *sum.counts.entry(outcome.verdict.word()).or_default() += 1;
        for (name, is_reached) in header.goals.iter().zip(outcome.goals) {
            count(&mut sum.goals, name, u64::from(is_reached));
        }
        let listed = header.probes.iter().zip(outcome.probes);
        for (name, times) in listed.chain(outcome.unlisted.iter().map(|(name, n)| (name, *n))) {
            count(&mut sum.probes, name, times);
        }
        for (name, tally) in outcome.faults {
            sum.ledger.entry(name).or_default().add(tally);
        }
        for (values, value) in self.values.iter_mut().zip(outcome.stats) {
            if let Some(value) = value {
                values.add(value);
            }
        }
        let Some(failure) = outcome.failure else { return };
        sum.failed += 1;
        if outcome.verdict == Verdict::Unknown {
            self.checklist.record_incomplete(&failure.fact);
        } else {
            self.checklist.record_failure();
        }
        let run = FailedSeed {
            seed: outcome.seed,
            token: failure.token,
            verdict: outcome.verdict,
            found_by: failure.found_by,
            fact: failure.fact,
            event: failure.event,
        };
        groups::add(&mut self.groups, &run);
        if sum.failures.len() < self.shown {
            sum.failures.push(run);
        }
    }

    /// The report of a sweep that ended before seed `end`.
    pub(super) fn finish(self, header: &SweepHeader, end: u64) -> SweepResults {
        let mut report = self.report;
        report.seeds = [header.seeds[0], end];
        for (column, values) in header.statistics.iter().zip(&self.values) {
            let summary = values.summary(column.scale);
            report.stats.extend(summary.map(|summary| (column.name.clone(), summary)));
        }
        let mut checklist = self.checklist;
        if header.shard.is_whole() {
            for problem in idle_families(header, &report) {
                checklist.record_incomplete(&problem);
                report.problems.push(problem);
            }
            for problem in missing_probes(header, &report) {
                checklist.record_failure();
                report.problems.push(problem);
            }
        }
        // A scenario that expects a failure ends at it, and leaves its other properties unchecked.
        let properties = self.properties.sums;
        if header.expected == Verdict::Pass {
            checklist.record_run(properties.iter().map(|sum| &sum.result));
        }
        if report.failed == 0 {
            for result in checklist.missing() {
                let reason = result.reason.as_deref().unwrap_or_default();
                report.problems.push(format!("no run has checked `{}`: {reason}", result.name));
            }
        }
        let verdict = checklist.verdict();
        report.as_expected = verdict == Verdict::Pass;
        SweepResults {
            report,
            properties,
            verdict,
            failure_groups: self.groups,
            distribution: BTreeMap::new(),
            progress: self.progress,
            answers: self.answers,
            messages: self.messages,
            slowest_recovery: self.slowest_recovery,
            rare_paths: self.rare_paths,
            idle_cost: self.idle_cost,
        }
    }
}

/// Counts a run in which something was reached `times` times. Most names are already in the map and need no copy.
fn count(all: &mut BTreeMap<String, Reached>, name: &str, times: u64) {
    if !all.contains_key(name) {
        all.insert(name.into(), Reached::default());
    }
    if let Some(reached) = all.get_mut(name) {
        reached.runs += u64::from(0 < times);
        reached.times += times;
    }
}

/// A sentence for each family of faults that had no effect in many runs.
fn idle_families(header: &SweepHeader, report: &SweepReport) -> Vec<String> {
    let is_effective = |name: &str| report.ledger.get(name).is_some_and(|f| 0 < f.runs_effective);
    // Healing restarts every node, whether it is up or not. If no node was ever down, those restarts have no effect.
    let went_down =
        [Family::Crash, Family::Amnesia].iter().any(|family| is_effective(family.name()));
    let is_in_vain = |name: &str| name == Family::Restart.name() && !went_down;
    let idle = report.ledger.iter().filter(|(name, family)| {
        let is_allowed = header.harmless.contains(name) || is_in_vain(name);
        LEDGER_GATE <= family.runs && family.runs_effective == 0 && !is_allowed
    });
    let idle = idle.map(|(name, family)| {
        format!(
            "the faults of type `{name}` were switched on in {} runs and changed nothing in any",
            family.runs
        )
    });
    idle.collect()
}

fn missing_probes(header: &SweepHeader, report: &SweepReport) -> Vec<String> {
    let is_missing =
        |probe: &&String| report.probes.get(*probe).is_none_or(|reached| reached.runs == 0);
    let missing = header.sometimes.iter().filter(is_missing);
    missing.map(|probe| format!("no run reached the probe `{probe}`")).collect()
}

impl FamilyOfRuns {
    fn add(&mut self, [planned, applied, effective]: [u64; 3]) {
        self.runs += u64::from(0 < planned);
        self.runs_effective += u64::from(0 < effective);
        self.planned += planned;
        self.applied += applied;
        self.effective += effective;
    }
}
