//! Runs a property test and reports what failed.

use std::ops::Range;
use std::panic::Location;
use std::path::{Path, PathBuf};

use orrery_explain::counterexample::{Counterexample, summary};
use orrery_explain::determinism::{self, Examination};
use orrery_explain::events::words;
use orrery_explain::recording::{self, Source};
use orrery_explain::searches;
use orrery_run::Conclusion;
use orrery_run::checks::Checklist;
use orrery_run::checks::linearizability::check_linearizable;
use orrery_run::histories::MODELS;
use orrery_run::runner::Runner;
use orrery_run::runner::adaptation::long_timeout;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::text::shell_path;
use orrery_run::verdict::{PropertyKind, Report, Verdict};
use orrery_search::shrink::{self, Deadline, Stop};
use orrery_search::sweep::{
    FailedSeed, Shard, Sweep, SweepOptions, SweepReport, SweepResults, slowest_recovery,
};
use orrery_sim::groups::Groups;
use orrery_sim::internal::counted;
use orrery_sim::{Digest, Duration};

use crate::subject::Subject;

use super::failing::{Smallest, message, token};
use super::progress::{Progress, name_slow_claim, tell, tell_once};
use super::saved::Store;
use super::settings::{Settings, variable};
use super::watchdog::Call;
use super::{Adapter, Failing, Viewer, adapter, kept};

/// The name of the current test. It is the name of the thread, or empty if tests run on the main thread.
pub(super) fn test_name() -> String {
    let thread = std::thread::current();
    thread.name().filter(|name| *name != "main").unwrap_or_default().to_string()
}

/// How messages call the test of `case`.
pub(super) fn name_of(case: &Case) -> &str {
    if case.scenario.is_empty() { "the test" } else { &case.scenario }
}

/// The message about a call that did not return within `limit`, in the test of `case`. With a `place`, it keeps the seed
/// for the tests in that file, and says how to reproduce the run.
pub(super) fn hung(
    case: &Case,
    groups: &Groups,
    call: &Call,
    limit: Duration,
    place: Option<&'static Location<'static>>,
    adapter: Option<Adapter>,
) -> String {
    let told = groups.with_names(&call.told(limit)).into_owned();
    let advice = adapter.map_or(
        "Look for a loop without an end, or for a wait: no message arrives and no time passes until the call returns.",
        |adapter| adapter.hang,
    );
    let mut rows = vec![format!("{told}.")];
    if let Some((adapter, thread)) = adapter.zip(call.thread) {
        rows.extend(adapter::paragraph(&(adapter.interrupt)(thread)));
    }
    let facts = rows.join("\n");
    let message = format!(
        "{facts}\n\n\
        {advice}\n\
        If it is only slow, raise the limit with `.hangs_after(secs(60))` on the test, or with ORRERY_HANG=60. 0 is no limit."
    );
    let Some(place) = place else { return message };
    if variable("ORRERY_SEED").is_none() {
        kept::add(place, call.seed, told);
    }
    format!("{message}\n\nagain:   ORRERY_SEED={} {}", call.seed, cargo_command(&case.scenario))
}

/// A test that is running.
pub(super) struct Test<'a> {
    pub subject: &'a Subject,
    pub case: &'a Case,
    pub settings: Settings,
    pub viewer: Option<&'a Viewer>,
    pub adapter: Option<Adapter>,
    pub store: Option<Store>,
}

/// Runs `case` with each of `seeds` and with those that failed in the past. Returns a message if a property is violated.
pub(super) fn run(
    subject: &Subject,
    case: &Case,
    seeds: Range<u64>,
    place: &'static Location<'static>,
    viewer: Option<&Viewer>,
    adapter: Option<Adapter>,
    store: Option<Store>,
) -> Result<SweepReport, String> {
    let test = Test { subject, case, settings: Settings::read()?, viewer, adapter, store };
    test.replay_saved()?;
    let report = match &test.settings.seed {
        Some((seed, digits)) => test.run_one(*seed, digits.as_deref())?,
        None => test.run_all(seeds, place)?,
    };
    // Faults without effect do not count as a mistake of the test, such as disk faults if no node writes to its disk.
    Ok(SweepReport { problems: vec![], ..report })
}

impl Test<'_> {
    /// Runs one seed. `digits` begin the digest that it had when it failed.
    fn run_one(&self, seed: u64, digits: Option<&str>) -> Result<SweepReport, String> {
        let case = self.with(seed);
        let report = self.subject.run(&case, &RunOptions::default()).map_err(told)?;
        if report.verdict != Verdict::Pass {
            let message = self.failure(&report, None)?;
            let is_other = digits.is_some_and(|digits| !report.digest.starts_with(digits));
            let note = "\n\nThis run differs from the token's run: the code has changed since.";
            return Err(format!("{message}{}", if is_other { note } else { "" }));
        }
        if self.settings.is_shown {
            self.show(&case)?;
        }
        let seeds = seed..seed.saturating_add(1);
        Ok(sweep(self.subject, self.case, seeds, &|_| {}).map_err(told)?.report)
    }

    fn run_all(
        &self,
        seeds: Range<u64>,
        place: &'static Location<'static>,
    ) -> Result<SweepReport, String> {
        for seed in kept::seeds(place) {
            self.check_seed(seed)?;
        }
        let seeds = match self.settings.runs {
            Some(runs) => seeds.start..seeds.start.saturating_add(runs),
            None => seeds,
        };
        let runs = seeds.end.saturating_sub(seeds.start);
        let name = name_of(self.case);
        if 0 < runs {
            self.verify(seeds.start)?;
            name_slow_claim(self.subject, &self.with(seeds.start), name, runs);
        }
        let progress = Progress::new(name, runs, "runs");
        let results = sweep(self.subject, self.case, seeds, &|done| progress.reached(done));
        let results = results.map_err(told)?;
        if let Some(FailedSeed { seed, .. }) = results.report.failures.first() {
            let report =
                self.subject.run(&self.with(*seed), &RunOptions::default()).map_err(told)?;
            return Err(self.failure(&report, Some(place))?);
        }
        expect_evidence(self.subject, self.case, &results, self.adapter)?;
        if let Some(summary) = adapter::crash_summary(&results.report) {
            tell(&format!("{name}: {summary}"));
        }
        if let Some(recovery) = slowest_recovery(&results).map(searches::recovery) {
            tell(&format!("{name}: no violation in {}; {recovery}", counted(runs, "run")));
        }
        if let Some(sentence) = searches::rare_paths(&results.rare_paths) {
            tell(&format!("{name}: {sentence}"));
        }
        self.warn_of_long_timeout();
        Ok(results.report)
    }

    /// Names a timeout that the default outages cannot outlast.
    fn warn_of_long_timeout(&self) {
        let definition = self.subject.definition();
        if definition.test_settings().stated().is_none_or(|stated| stated.outage) {
            return;
        }
        let Some(long) = long_timeout(definition, self.case) else { return };
        let millis = long.suitable.as_nanos().div_ceil(1_000_000);
        let end = match millis % 1_000 {
            0 => format!("secs({})", millis / 1_000),
            _ => format!("ms({millis})"),
        };
        let fact = words::long_timeout(&long);
        tell_once(self.case, &format!("warning: {fact}.\n  Add `.outages(ms(0)..{end})`."));
    }

    /// Runs one of several seeds, and returns its checklist. A property that it has not checked is left to the others.
    pub(super) fn check_seed(&self, seed: u64) -> Result<Checklist, String> {
        let run = self.subject.conclude(&self.with(seed), &RunOptions::default());
        let Conclusion { report, checklist, .. } = run.map_err(told)?;
        if checklist.verdict() == Verdict::Pass || checklist.lacks_only_evidence() {
            return Ok(checklist);
        }
        Err(self.failure(&report, None)?)
    }

    fn with(&self, seed: u64) -> Case {
        Case { seed, ..self.case.clone() }
    }

    /// Returns an error if two runs with this seed differ, or if a copy of a node differs from its original.
    pub(super) fn verify(&self, seed: u64) -> Result<(), String> {
        if self.adapter.is_some() {
            // This run initialises the program's lazy statics, which may draw hash keys.
            self.subject.run(&self.with(seed), &RunOptions::default()).map_err(told)?;
        }
        match determinism::examine(self.subject, &self.with(seed)).map_err(told)? {
            Examination::Same(_) => self.verify_alone(seed),
            Examination::RunsDiffer(difference) => Err(format!(
                "this code is not deterministic: two runs with seed {seed} differ at event {}.\n  {}\n\n{}",
                difference.event,
                difference.facts.join("\n  "),
                self.adapter.map_or(
                    "A node may use only its state and what `Context` gives it: no clock, no random generator, no global, and no \
                    order of a `HashMap` or `HashSet`.",
                    |adapter| adapter.leak
                )
            )),
            Examination::CopyDiffers(difference) if let Some(Adapter { leak, .. }) = self.adapter => Err(format!(
                "this code is not deterministic: a replayed node differs at event {} of seed {seed}.\n  {}\n\n{leak}",
                difference.event,
                difference.facts.join("\n  ")
            )),
            Examination::CopyDiffers(difference) => Err(format!(
                "a copy of a node differs from its original, at event {} of seed {seed}.\n  {}\n\n\
                Runs without copies are equal. So the cause is `Clone` of `{node}`, or of something in it: it leaves out, resets \
                or shares some state. Orrery copies nodes to check them and to step back.\n\
                Correct that `Clone`, or test `Replayed<{node}>`, which needs none: it copies a node by replaying its calls.",
                difference.event,
                difference.facts.join("\n  "),
                node = self.case.protocol
            )),
        }
    }

    /// Returns an error if a node of an adapter acts differently when it is replayed alone.
    fn verify_alone(&self, seed: u64) -> Result<(), String> {
        let Some(Adapter { leak, .. }) = self.adapter else {
            return Ok(());
        };
        match adapter::replay_alone(self.subject.definition(), &self.with(seed)).map_err(told)? {
            None => Ok(()),
            Some((event, difference)) => Err(format!(
                "this code is not deterministic: a node that is replayed alone differs at event {event} of seed {seed}.\n  \
                {difference}\n\n{leak}"
            )),
        }
    }

    /// The message about the run that has this report. Names the run at once, because shrinking can take minutes. Keeps
    /// its seed for the tests in the file of `place`. Shows the smallest run in the debugger, if that was requested.
    fn failure(
        &self,
        report: &Report,
        place: Option<&'static Location<'static>>,
    ) -> Result<String, String> {
        let (seed, name, budget) = (report.seed, name_of(self.case), self.settings.shrink);
        let (case, command) = (self.with(seed), cargo_command(&self.case.scenario));
        let summary = summary(&report.with_names(&self.subject.groups(&case)));
        let token = token(&case, report);
        let is_shrunk = report.verdict == Verdict::Fail;
        if !is_shrunk {
            self.check_model_fits(&case)?;
        }
        let next =
            if is_shrunk { "\n  looking for the smallest run that fails this way" } else { "" };
        tell(&format!(
            "{name}: seed {seed} fails: {summary}\n  again: ORRERY_SEED={token} {command}{next}"
        ));
        self.verify(seed)?;
        if let Some(place) = place {
            kept::add(place, seed, summary);
        }
        let deadline = Deadline::after(self.settings.shrink_time);
        let smallest = self.shrink_run(&case, report, &deadline);
        let Smallest { failing, counterexample, is_spent } = smallest.map_err(told)?;
        let mut origin = failing.origin();
        if is_spent {
            origin = format!(
                "A smaller run may exist: the search ended after {} runs. ORRERY_SHRINK={} continues it.\n{origin}",
                failing.runs,
                budget.saturating_mul(10)
            );
        }
        let again = format!("ORRERY_SEED={} {command}", failing.token);
        Ok(self.save_and_tell(&counterexample, &origin, &again, deadline))
    }

    /// Saves a new failure, and returns the message of the test.
    pub(super) fn save_and_tell(
        &self,
        found: &Counterexample,
        origin: &str,
        again: &str,
        deadline: Deadline,
    ) -> String {
        let mut parts = vec![message(found, origin)];
        parts.extend(self.save(found.case(), &parts[0], again));
        self.with_next_steps(parts, found.case(), again, deadline)
    }

    /// Returns an error if the model does not know an operation or an output. The test is then wrong, and no run is to blame.
    fn check_model_fits(&self, case: &Case) -> Result<(), String> {
        let Some(model) = &case.checks.linearizable else { return Ok(()) };
        let Some(runner) = self.finished(case) else { return Ok(()) };
        let history = runner.administrative().for_checkers(runner.world().history());
        let judgement = check_linearizable(runner.definition(), model, &history);
        judgement.map(drop).map_err(|problem| {
            let message = format!("the history cannot be judged: {problem}.");
            if !MODELS.contains(&model.as_str()) {
                return message;
            }
            let advice = orrery_run::checks::advice(runner.definition());
            format!("{message}\nRename it for the model `{model}`, or write a model with `model::deterministic`.\n{advice}.")
        })
    }

    /// The run of `case` at its end.
    fn finished(&self, case: &Case) -> Option<Runner> {
        let mut runner =
            Runner::new(self.subject.definition(), case, &RunOptions::default()).ok()?;
        while runner.step() {}
        runner.conclude();
        Some(runner)
    }

    /// Ends the message about the failing run of `case` with what to do next, or shows the run if that was requested.
    /// `again` is the command that reproduces the failure.
    pub(super) fn with_next_steps(
        &self,
        mut parts: Vec<String>,
        case: &Case,
        again: &str,
        deadline: Deadline,
    ) -> String {
        parts.extend(deadline.stop().map(|stop| match stop {
            Stop::TimeLimit => format!(
                "\nA smaller run may exist: the search ended after {}. ORRERY_SHRINK_TIME=0 removes the limit.",
                self.settings.shrink_time
            ),
            Stop::Interrupt => "\nA smaller run may exist: the search was interrupted.".into(),
        }));
        if self.settings.is_shown && deadline.stop() != Some(Stop::Interrupt) {
            let title = format!("A failure of {}", name_of(case));
            let problem = self.show(&Case { title, ..case.clone() }).err();
            parts.extend(problem.map(|it| format!("\nThe debugger did not open: {it}")));
            return parts.join("\n");
        }
        parts.push(format!("\nsee it:  ORRERY_TUI=1 {}", cargo_command(&self.case.scenario)));
        parts.push(format!("again:   {again}"));
        let recording = self.record(case);
        parts.extend(recording.map(|path| format!("share:   orrery tui {}", shell_path(&path))));
        let message = parts.join("\n");
        // An interrupted test runner prints no failures.
        deadline.obey_signal(|| tell(&message));
        message
    }

    pub(super) fn show(&self, case: &Case) -> Result<(), String> {
        let viewer = self.viewer.ok_or(
            "this test uses `orrery_harness`, which has none; begin it with `orrery::sweep`, of crate `orrery`",
        )?;
        viewer(self.subject.begin(case).map_err(told)?)
    }

    /// What tells apart the files of the failures of one hunt. Two rules can fail in runs with the same events.
    pub(super) fn suffix_of(&self, case: &Case) -> String {
        if !self.settings.keeps_going {
            return String::new();
        }
        format!("-{:.6}", Digest::of(&format!("{case:?}")).unwrap_or_default().to_string())
    }

    /// Writes a recording of the run beside the compiled test, which people without its code can open. Returns its path.
    pub(super) fn record(&self, case: &Case) -> Option<PathBuf> {
        let program = std::env::current_exe().ok()?;
        let mut folder = program.parent()?;
        // Only in these folders of cargo is the one above meant for such files.
        if folder.ends_with("deps") || folder.ends_with("examples") {
            folder = folder.parent()?;
        }
        let folder = folder.join("failures");
        std::fs::create_dir_all(&folder).ok()?;
        let name = case.scenario.replace("::", "-");
        let name = if name.is_empty() { &case.protocol } else { &name };
        let package = variable("CARGO_PKG_NAME").map(|package| package + "-").unwrap_or_default();
        let path = folder.join(format!("{package}{name}{}.orrery", self.suffix_of(case)));
        let lines = self.subject.record(case, &Source::default()).ok()?;
        recording::write(&path, lines).ok()?;
        // Cargo runs a test in the folder of its package, but people may have called it elsewhere.
        let shell = variable("PWD").map(PathBuf::from);
        let near = shell.as_deref().and_then(|shell| path.strip_prefix(shell).ok());
        Some(near.map_or_else(|| path.clone(), Path::to_path_buf))
    }
}

fn told(error: CaseError) -> String {
    error.0
}

/// The command that runs only this test, from any folder of the workspace.
pub(super) fn cargo_command(test: &str) -> String {
    let package = variable("CARGO_PKG_NAME").map(|name| format!(" -p {name}")).unwrap_or_default();
    let name = if test.is_empty() { String::new() } else { format!(" {test}") };
    let given = std::env::args().find(|it| ["--ignored", "--include-ignored"].contains(&&**it));
    let exact = if test.is_empty() { "" } else { " --exact" };
    let ignored = given.map(|option| format!(" {option}")).unwrap_or_default();
    let options = format!("{exact}{ignored}");
    let options = if options.is_empty() { options } else { format!(" --{options}") };
    format!("cargo test{package}{name}{options}")
}

/// The smallest failing run for the first seed that fails.
pub(super) fn find(
    subject: &Subject,
    case: &Case,
    seeds: Range<u64>,
    adapter: Option<Adapter>,
) -> Result<Option<Failing>, CaseError> {
    let results = sweep(subject, case, seeds, &|_| {})?;
    let Some(failed) = results.report.failures.first() else {
        expect_evidence(subject, case, &results, adapter).map_err(CaseError)?;
        return Ok(None);
    };
    let seeded = Case { seed: failed.seed, ..case.clone() };
    let report = subject.run(&seeded, &RunOptions::default())?;
    let smallest = Failing::of(subject, &seeded, &report, shrink::RUNS, &|_| {}, &|| false)?;
    Ok(Some(smallest.failing))
}

/// Returns an error unless each property has held in some run of a sweep that has no failure.
fn expect_evidence(
    subject: &Subject,
    case: &Case,
    results: &SweepResults,
    adapter: Option<Adapter>,
) -> Result<(), String> {
    let [first, end] = results.report.seeds;
    if adapter.is_some() {
        adapter::expect_success(subject, case, first..end).map_err(told)?;
    }
    let mut checklist = Checklist::default();
    checklist.record_run(results.properties.iter().map(|sum| &sum.result));
    for name in &case.checks.sometimes {
        checklist.require(PropertyKind::Sometimes, name, "it never came true");
        if results.report.probes.get(name).is_some_and(|probe| probe.runs > 0) {
            checklist.record(PropertyKind::Sometimes.held(name));
        }
    }
    let Some(missing) = checklist.missing().next() else { return Ok(()) };
    let runs = end.saturating_sub(first);
    let never_true = checklist.missing().filter(|it| case.checks.sometimes.contains(&it.name));
    let never_true: Vec<String> = never_true.map(|it| format!("`{}`", it.name)).collect();
    if never_true.is_empty() {
        let reason = missing.reason.as_deref().unwrap_or_default();
        return Err(format!("none of {runs} runs has checked `{}`: {reason}", missing.name));
    }
    Err(format!(
        "no property is violated in {runs} runs, but they test less than they should: {} never came true",
        never_true.join(", ")
    ))
}

fn sweep(
    subject: &Subject,
    case: &Case,
    seeds: Range<u64>,
    progress: &(dyn Fn(u64) + Sync),
) -> Result<SweepResults, CaseError> {
    let progress = &|done, _| progress(done);
    let options = SweepOptions { jobs: 0, stops_at_failure: true, failures_shown: 1, progress };
    // A test says nothing on progress.
    Sweep::new(subject, |_| None, case, seeds, Shard::WHOLE, &options)
        .results(&|seed| seed.to_string(), None)
}
