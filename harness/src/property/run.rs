//! Runs a property test and reports what failed.

use std::ops::Range;
use std::panic::Location;
use std::path::{Path, PathBuf};

use crate::case::Case;
use crate::determinism::{self, Determinism};
use crate::recording::{self, Source};
use crate::report::Verdict;
use crate::subject::{CaseError, RunOptions, Subject};
use crate::sweep::{self, FailedSeed, SweepOptions, SweepReport};
use crate::text::shell_path;

use super::progress::{Progress, name_slow_claim};
use super::settings::{Settings, variable};
use super::{Failing, Viewer, kept};

/// The name of the current test. It is the name of the thread, or empty if tests run on the main thread.
pub(super) fn test_name() -> String {
    let thread = std::thread::current();
    thread.name().filter(|name| *name != "main").unwrap_or_default().to_string()
}

/// A test that is running.
struct Test<'a> {
    subject: &'a dyn Subject,
    case: &'a Case,
    settings: Settings,
    viewer: Option<&'a Viewer>,
}

/// Runs `case` with each of `seeds` and with those that failed in the past. Returns a message if a claim fails.
pub(super) fn run(
    subject: &dyn Subject,
    case: &Case,
    seeds: Range<u64>,
    place: &'static Location<'static>,
    viewer: Option<&Viewer>,
) -> Result<SweepReport, String> {
    let test = Test { subject, case, settings: Settings::read()?, viewer };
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
            let message = self.failure(seed, |_| {})?;
            let is_other = digits.is_some_and(|digits| !report.digest.starts_with(digits));
            let note = "\n\nThis run differs from the token's run: the code has changed since.";
            return Err(format!("{message}{}", if is_other { note } else { "" }));
        }
        if self.settings.is_shown {
            self.show(&case)?;
        }
        let seeds = seed..seed.saturating_add(1);
        sweep(self.subject, self.case, seeds, &|_| {}).map_err(told)
    }

    fn run_all(
        &self,
        seeds: Range<u64>,
        place: &'static Location<'static>,
    ) -> Result<SweepReport, String> {
        for seed in kept::seeds(place) {
            let report =
                self.subject.run(&self.with(seed), &RunOptions::default()).map_err(told)?;
            if report.verdict != Verdict::Pass {
                return Err(self.failure(seed, |_| {})?);
            }
        }
        let seeds = match self.settings.runs {
            Some(runs) => seeds.start..seeds.start.saturating_add(runs),
            None => seeds,
        };
        let runs = seeds.end.saturating_sub(seeds.start);
        let name = if self.case.scenario.is_empty() { "the test" } else { &self.case.scenario };
        if 0 < runs {
            self.verify(seeds.start)?;
            name_slow_claim(self.subject, &self.with(seeds.start), name, runs);
        }
        let progress = Progress::new(name, runs);
        let report = sweep(self.subject, self.case, seeds, &|done| progress.reached(done));
        let report = report.map_err(told)?;
        if let Some(FailedSeed { seed, .. }) = report.failures.first() {
            let keep = |failing: &Failing| kept::add(place, failing.seed, failing.summary());
            return Err(self.failure(*seed, keep)?);
        }
        let sights = &self.case.checks.sometimes;
        let is_missed =
            |name: &&String| report.probes.get(*name).is_none_or(|sight| sight.runs == 0);
        let missed: Vec<String> =
            sights.iter().filter(is_missed).map(|name| format!("`{name}`")).collect();
        if !missed.is_empty() {
            return Err(format!(
                "no claim is broken in {runs} runs, but they test less than they should: {} never came true",
                missed.join(", ")
            ));
        }
        Ok(report)
    }

    fn with(&self, seed: u64) -> Case {
        Case { seed, ..self.case.clone() }
    }

    /// Returns an error if two runs with this seed differ.
    fn verify(&self, seed: u64) -> Result<(), String> {
        let verified = determinism::verify(self.subject, &self.with(seed)).map_err(told)?;
        let Determinism::Differs(difference) = verified else { return Ok(()) };
        Err(format!(
            "this code is not deterministic: two runs with seed {seed} differ at event {}.\n  {}\n\n\
            A node may use only its state and what `Context` gives it: no clock, no random generator, no global, and no \
            order of a `HashMap` or `HashSet`.",
            difference.event,
            difference.facts.join("\n  ")
        ))
    }

    /// The message about the failing run of `seed`. Shows the run in the debugger first, if that was requested. `keep`
    /// gets the smallest run.
    fn failure(&self, seed: u64, keep: impl FnOnce(&Failing)) -> Result<String, String> {
        self.verify(seed)?;
        let (case, budget) = (self.with(seed), self.settings.shrink);
        let report = self.subject.run(&case, &RunOptions::default()).map_err(told)?;
        let failing = Failing::of(self.subject, &case, &report, budget).map_err(told)?;
        let (failing, is_spent) = failing;
        keep(&failing);
        let mut parts = vec![failing.to_string()];
        parts.extend(crate::shrink::last_figure(self.subject, &failing.case).map_err(told)?);
        if is_spent {
            parts.push(format!(
                "\nA smaller run may exist: the search ended after {} runs. ORRERY_SHRINK={} continues it.",
                failing.runs,
                budget.saturating_mul(10)
            ));
        }
        if self.settings.is_shown {
            let problem = self.show(&failing.case).err();
            parts.extend(problem.map(|it| format!("\nThe debugger did not open: {it}")));
            return Ok(parts.join("\n"));
        }
        let command = cargo_command(&self.case.scenario);
        parts.push(format!("\nsee it:  ORRERY_TUI=1 {command}"));
        parts.push(format!("again:   ORRERY_SEED={} {command}", failing.token));
        let recording = self.record(&failing.case);
        parts.extend(recording.map(|path| format!("share:   orrery tui {}", shell_path(&path))));
        Ok(parts.join("\n"))
    }

    fn show(&self, case: &Case) -> Result<(), String> {
        let viewer = self.viewer.ok_or(
            "this test uses `orrery_harness`, which has none; begin it with `orrery::sweep`, of crate `orrery`",
        )?;
        viewer(self.subject.begin(case).map_err(told)?)
    }

    /// Writes a recording of the run beside the compiled test, which people without its code can open. Returns its path.
    fn record(&self, case: &Case) -> Option<PathBuf> {
        let program = std::env::current_exe().ok()?;
        let folder = program.parent()?.parent()?.join("failures");
        std::fs::create_dir_all(&folder).ok()?;
        let name = case.scenario.replace("::", "-");
        let name = if name.is_empty() { &case.protocol } else { &name };
        let package = variable("CARGO_PKG_NAME").map(|package| package + "-").unwrap_or_default();
        let path = folder.join(format!("{package}{name}.orrery"));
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
fn cargo_command(test: &str) -> String {
    let package = variable("CARGO_PKG_NAME").map(|name| format!(" -p {name}")).unwrap_or_default();
    let name = if test.is_empty() { String::new() } else { format!(" {test}") };
    let is_ignored = std::env::args().any(|argument| argument.ends_with("ignored"));
    let exact = if test.is_empty() { "" } else { " --exact" };
    let ignored = if is_ignored { " --ignored" } else { "" };
    let options = format!("{exact}{ignored}");
    let options = if options.is_empty() { options } else { format!(" --{options}") };
    format!("cargo test{package}{name}{options}")
}

/// The smallest failing run for the first seed that fails.
pub(super) fn find(
    subject: &dyn Subject,
    case: &Case,
    seeds: Range<u64>,
) -> Result<Option<Failing>, CaseError> {
    let report = sweep(subject, case, seeds, &|_| {})?;
    let Some(failed) = report.failures.first() else { return Ok(None) };
    let own = Case { seed: failed.seed, ..case.clone() };
    let report = subject.run(&own, &RunOptions::default())?;
    let (failing, _) = Failing::of(subject, &own, &report, Settings::USUAL.shrink)?;
    Ok(Some(failing))
}

fn sweep(
    subject: &dyn Subject,
    case: &Case,
    seeds: Range<u64>,
    progress: &(dyn Fn(u64) + Sync),
) -> Result<SweepReport, CaseError> {
    let progress = &|done, _| progress(done);
    let options = SweepOptions { jobs: 0, stops_at_failure: true, failures_shown: 1, progress };
    sweep::sweep(subject, case, &|seed| seed.to_string(), seeds, &options)
}
