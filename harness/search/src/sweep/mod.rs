//! Runs one scenario with many seeds, on all cores. The result depends only on the seeds. It does not depend on the
//! threads, on interruptions, or on the number of parts into which the sweep is divided.

mod agreement;
mod faults;
mod follow;
mod groups;
mod merge;
mod migrate;
mod outcome;
mod planned;
mod program;
mod progress;
mod properties;
pub(crate) mod report;
mod shard;
mod summary;

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, PoisonError};
use std::{io, thread};

use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::safety::Safety;
use orrery_run::verdict::{Answer, Answers, Question, Status};
use orrery_run::{Conclusion, Runnable};

use progress::Writer;
use properties::Run;
use report::Totals;

pub use agreement::{exp, two_sided};
pub use follow::Follower;
pub use groups::FailureGroup;
pub use merge::{merge, merge_results};
pub use outcome::{Column, Outcome, SweepHeader, Unexpected};
pub use planned::{PlannedFault, run_with_faults};
pub use program::ProgramFiles;
pub use progress::{ProgressError, is_progress};
pub use properties::PropertyOfRuns;
pub use report::{
    AnswerOfRuns, FailedSeed, FamilyOfRuns, ProgressOfRuns, Reached, SweepReport, SweepResults,
    idle_cost, slowest_recovery,
};
pub use shard::Shard;
pub use summary::Summary;

/// The options of a sweep.
pub struct SweepOptions<'a> {
    /// The number of parallel runs; 0 for all cores.
    pub jobs: usize,
    /// Stop at the first seed whose run is not as expected.
    pub stops_at_failure: bool,
    /// How many failures are described.
    pub failures_shown: usize,
    /// Called after each run with the number of finished runs and of those that were not as expected.
    pub progress: &'a (dyn Fn(u64, u64) + Sync),
}

/// Runs `case` with each of `seeds`. `token` returns the token that reproduces the run of a seed.
///
/// # Errors
/// If the case cannot be run.
pub fn sweep(
    subject: &Runnable,
    case: &Case,
    token: &(dyn Fn(u64) -> String + Sync),
    seeds: Range<u64>,
    options: &SweepOptions<'_>,
) -> Result<SweepReport, CaseError> {
    // The report has nothing on progress.
    Sweep::new(subject, |_| None, case, seeds, Shard::WHOLE, options).run(token)
}

/// Says how far a run has come at its end, with the answers to the questions on its progress. `None` if nothing shows that.
pub type JudgeProgress = fn(&Runner) -> Option<(Status, Answers)>;

/// A sweep that is to be started or continued.
pub struct Sweep<'a> {
    subject: &'a Runnable,
    judge_progress: JudgeProgress,
    case: &'a Case,
    options: &'a SweepOptions<'a>,
    header: SweepHeader,
    totals: Totals,
    file: Option<Writer>,
    program: ProgramFiles,
    /// Whether the program can have changed although its files have not.
    may_have_changed: bool,
    must_stop: &'a (dyn Fn() -> bool + Sync),
}

impl<'a> Sweep<'a> {
    /// The sweep of `case` over those of `seeds` that belong to `shard`.
    pub fn new(
        subject: &'a Runnable,
        judge_progress: JudgeProgress,
        case: &'a Case,
        seeds: Range<u64>,
        shard: Shard,
        options: &'a SweepOptions<'a>,
    ) -> Self {
        let header = SweepHeader::of(subject, case, &seeds, shard);
        let totals = Totals::new(&header, options.failures_shown);
        Self {
            subject,
            judge_progress,
            case,
            options,
            header,
            totals,
            file: None,
            program: ProgramFiles::default(),
            may_have_changed: false,
            must_stop: &|| false,
        }
    }

    /// Begins no further run once `must_stop` returns true. The report then covers the first seeds, at least one.
    #[must_use]
    pub fn until(self, must_stop: &'a (dyn Fn() -> bool + Sync)) -> Self {
        Self { must_stop, ..self }
    }

    /// Sets the files of the code under test. [`kept_in`](Self::kept_in) then stores their digests, and refuses a file
    /// with others. If the code `may_have_changed` in a way that they do not show, the stored runs are made again.
    #[must_use]
    pub fn of_program(self, program: ProgramFiles, may_have_changed: bool) -> Self {
        Self { program, may_have_changed, ..self }
    }

    /// Sets the [arguments](SweepHeader::arguments) that continue the sweep, for [`kept_in`](Self::kept_in) to store.
    #[must_use]
    pub fn continued_by(mut self, arguments: Option<String>) -> Self {
        self.header.arguments = arguments;
        self
    }

    /// Keeps each run in a progress file, and continues after the runs that are already in it. `what` is the scenario
    /// with its changes, as on a command line, and `text` identifies the scenario's text.
    ///
    /// # Errors
    /// If the file belongs to another sweep, or cannot be used.
    pub fn kept_in(
        mut self,
        path: &Path,
        what: String,
        text: String,
    ) -> Result<Self, ProgressError> {
        let default_run = self.subject.run(self.case, &RunOptions::default());
        self.header.digest = default_run.map_err(|error| ProgressError(error.0))?.digest;
        self.header.what = what;
        self.header.text = text;
        let has_upgrades = self.case.new_version.is_some();
        let is_outdated = |run: &Run| {
            self.may_have_changed || (has_upgrades && !migrate::tells_of_new_version(run))
        };
        let (header, totals) = (&self.header, &mut self.totals);
        let file = Writer::open(path, header, &self.program, &is_outdated, &mut |outcome| {
            totals.add(header, outcome);
        })?;
        self.file = Some(file);
        Ok(self)
    }

    /// The header of the sweep.
    pub const fn header(&self) -> &SweepHeader {
        &self.header
    }

    /// The number of runs that are already done.
    pub const fn done(&self) -> u64 {
        self.totals.runs()
    }

    /// Makes the remaining runs. `token` returns the token that reproduces the run of a seed.
    ///
    /// # Errors
    /// If the case cannot be run, or if the progress file cannot be written.
    pub fn run(self, token: &(dyn Fn(u64) -> String + Sync)) -> Result<SweepReport, CaseError> {
        Ok(self.results(token, None)?.report)
    }

    /// Like [`run`](Self::run), with the results of the properties. Also counts the runs that had each value of `statistic`.
    ///
    /// # Errors
    /// If the case cannot be run, or if the progress file cannot be written.
    pub fn results(
        self,
        token: &(dyn Fn(u64) -> String + Sync),
        statistic: Option<&str>,
    ) -> Result<SweepResults, CaseError> {
        let Self {
            subject, judge_progress, case, options, header, totals, file, must_stop, ..
        } = self;
        let (seeds, first) = (header.range(), totals.runs());
        let is_over = options.stops_at_failure && 0 < totals.so_far().failed;
        let next = AtomicU64::new(first);
        // No run from this index on matters any more.
        let end = AtomicU64::new(if is_over { first } else { header.runs() });
        let order = InOrder {
            header: &header,
            options,
            totals,
            file,
            waiting: BTreeMap::new(),
            is_over,
            problem: None,
        };
        let order = Mutex::new(order);
        let work = || {
            loop {
                let place = next.fetch_add(1, Ordering::Relaxed);
                if end.load(Ordering::Relaxed) <= place {
                    return;
                }
                let seed = header.shard.seed(&seeds, place);
                let case = Case { seed, token: String::new(), ..case.clone() };
                // Other programs are repeated in every run.
                let check_purity = place == 0 && subject.node_kind(&case).has_slow_starts();
                let run_options = RunOptions { check_purity, ..RunOptions::default() };
                let outcome =
                    Runner::at_end(subject.definition(), &case, &run_options).map(|runner| {
                        let progress = judge_progress(&runner);
                        run_of(subject.conclusion(runner), progress, subject, &case, &header, token)
                    });
                // A thread panics while it holds the lock only because of a bug, and then the panic reports it.
                let mut order = order.lock().unwrap_or_else(PoisonError::into_inner);
                if let Some(last) = order.take(place, outcome) {
                    end.fetch_min(last, Ordering::Relaxed);
                }
                if must_stop() {
                    return;
                }
            }
        };
        on_threads(options.jobs.min(header.runs() as usize), &work)
            .map_err(|error| CaseError(format!("cannot start the sweep threads: {error}")))?;
        let order = order.into_inner().unwrap_or_else(PoisonError::into_inner);
        if let Some(problem) = order.problem {
            return Err(problem);
        }
        let runs = order.totals.runs();
        // The end of the whole range, unless the sweep stopped early.
        let end =
            if runs < header.runs() { header.shard.seed(&seeds, runs - 1) + 1 } else { seeds.end };
        let column =
            header.statistics.iter().position(|column| Some(column.name.as_str()) == statistic);
        let counts = column.map(|column| order.totals.values[column].counts()).unwrap_or_default();
        Ok(SweepResults { distribution: counts, ..order.totals.finish(&header, end) })
    }
}

/// What a sweep keeps of one run.
fn run_of(
    conclusion: Conclusion,
    progress: Option<(Status, Answers)>,
    subject: &Runnable,
    case: &Case,
    header: &SweepHeader,
    token: &(dyn Fn(u64) -> String + Sync),
) -> Run {
    let Conclusion { report, checklist, idle_cost, .. } = conclusion;
    let of_faults = faults::results(case, subject.definition().is_property_test(), &report);
    let (status, answers_on_progress) = progress.unzip();
    let safety = Safety::of(&report, checklist.results(), checklist.is_complete());
    let answers = counted_answers(safety, answers_on_progress.unwrap_or_default());
    let messages = Some(report.messages);
    let is_failed = report.violation.is_some();
    let report = if is_failed { report.with_names(&subject.groups(case)) } else { report };
    let outcome = Outcome::of(header, report, &checklist, token);
    let recovery = checklist.slowest_recovery.clone();
    let rare_paths = checklist.rare_paths.clone();
    let mut results = checklist.into_results();
    results.extend(of_faults);
    let plain = Run::new(outcome, results);
    Run { progress: status, answers, messages, recovery, rare_paths, idle_cost, ..plain }
}

/// The answers that a sweep counts for a run. After a violation of safety, it counts only that on safety.
fn counted_answers(safety: Safety, on_progress: Answers) -> Answers {
    let mut answers = if safety.is_violated() { Answers::new() } else { on_progress };
    answers.insert(Question::Safe, safety.answer);
    if safety.violates_only_liveness() {
        answers.insert(Question::Live, Answer::No);
    }
    answers
}

/// Calls `work` on each of `jobs` new threads, or on one for each core if `jobs` is 0. Passes a panic on.
fn on_threads(jobs: usize, work: &(dyn Fn() + Sync)) -> io::Result<()> {
    let cores = || thread::available_parallelism().map_or(1, usize::from);
    let count = if jobs == 0 { cores() } else { jobs };
    thread::scope(|scope| {
        let started = (0..count).map(|_| thread::Builder::new().spawn_scoped(scope, work));
        for thread in started.collect::<io::Result<Vec<_>>>()? {
            thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        }
        Ok(())
    })
}

/// Adds up runs and writes them to the progress file in the order of their seeds, regardless of which finished first.
/// Runs that finish early wait here for a slow one. This needs little memory, because they are small and the event
/// budget limits how long a run takes.
struct InOrder<'a> {
    header: &'a SweepHeader,
    options: &'a SweepOptions<'a>,
    totals: Totals,
    file: Option<Writer>,
    waiting: BTreeMap<u64, Result<Run, CaseError>>,
    /// Whether further runs are ignored.
    is_over: bool,
    /// Why there can be no report.
    problem: Option<CaseError>,
}

impl InOrder<'_> {
    /// Takes the outcome of the run with index `place`. If it ends the sweep early, returns the index at which the
    /// sweep ends.
    fn take(&mut self, place: u64, outcome: Result<Run, CaseError>) -> Option<u64> {
        self.waiting.insert(place, outcome);
        let mut lines = String::new();
        while !self.is_over
            && let Some(outcome) = self.waiting.remove(&self.totals.runs())
        {
            self.is_over = self.add(outcome, &mut lines).unwrap_or_else(|problem| {
                self.problem = Some(problem);
                true
            });
        }
        if let Some(file) = &mut self.file
            && !lines.is_empty()
            && let Err(error) = file.append(&lines)
        {
            self.problem = Some(CaseError(error.0));
            self.is_over = true;
        }
        self.is_over.then(|| self.totals.runs())
    }

    /// Adds the next run. Returns whether it is the last.
    fn add(
        &mut self,
        outcome: Result<Run, CaseError>,
        lines: &mut String,
    ) -> Result<bool, CaseError> {
        let outcome = self.totals.properties.shortened(outcome?);
        if self.file.is_some() {
            let line = progress::line(&outcome);
            lines.push_str(
                &line.map_err(|error| CaseError(format!("a run cannot be written: {error}")))?,
            );
        }
        self.totals.add(self.header, outcome);
        let failed = self.totals.so_far().failed;
        (self.options.progress)(self.totals.runs(), failed);
        Ok(self.options.stops_at_failure && 0 < failed)
    }
}
