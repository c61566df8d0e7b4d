//! Shrinks the failure of a test while somebody waits for it.
//!
//! A shrinker has a result only when it ends. So one that takes long is stopped, its result is printed, and it starts again. The second
//! attempt knows nothing of the first, so real time does not decide what the test reports.

#![expect(
    clippy::disallowed_types,
    reason = "real time decides only what is told beside the result"
)]

use std::cell::Cell;
use std::time::{Duration, Instant};

use super::Failing;
use super::failing::{Smallest, style};
use super::progress::tell;
use super::run::{Test, name_of};
use super::settings::variable;
use crate::find::counterexample::Counterexample;
use crate::find::hunt::{Found, ShrunkFailure};
use crate::find::shrink::Deadline;
use crate::run::spec::case::{Case, CaseError};
use crate::run::verdict::report::Report;

/// When the first attempt is stopped. Its last run and its story take some more time.
const FIRST_ATTEMPT: Duration = Duration::from_secs(4);
/// The time between two lines of progress.
const INTERVAL: Duration = Duration::from_secs(10);

/// One attempt. It counts its runs in the cell, if it can, and ends when the function returns true.
type Attempt<'a, T> = &'a dyn Fn(&Cell<u64>, &dyn Fn() -> bool) -> Result<T, CaseError>;

impl Test<'_> {
    /// Shrinks the failing run of `case`, whose report is `report`.
    pub(super) fn shrink_run(
        &self,
        case: &Case,
        report: &Report,
        deadline: &Deadline,
    ) -> Result<Smallest, CaseError> {
        let attempt: Attempt<'_, Smallest> = &|runs, is_due| {
            let progress = |made| runs.set(made);
            Failing::of(self.subject, case, report, self.settings.shrink, &progress, is_due)
        };
        self.shrink(attempt, |smallest| &smallest.counterexample, deadline)
    }

    /// Shrinks what a hunt has found.
    pub(super) fn shrink_found(
        &self,
        found: &Found,
        deadline: &Deadline,
    ) -> Result<ShrunkFailure, CaseError> {
        // Shrinking asks before each run. A hunt's runs are short, so only a limit that the user has set applies.
        let has_limit = variable("ORRERY_SHRINK").is_some();
        let attempt: Attempt<'_, ShrunkFailure> = &|_, is_due| {
            let questions = Cell::new(0);
            found.clone().shrink_until(self.subject, &|| {
                questions.set(questions.get() + 1);
                has_limit && questions.get() > self.settings.shrink || is_due()
            })
        };
        self.shrink(attempt, ShrunkFailure::counterexample, deadline)
    }

    fn shrink<T>(
        &self,
        attempt: Attempt<'_, T>,
        counterexample: fn(&T) -> &Counterexample,
        deadline: &Deadline,
    ) -> Result<T, CaseError> {
        let started = Instant::now();
        let runs = Cell::new(0);
        let is_stopped = Cell::new(false);
        let first = attempt(&runs, &|| {
            is_stopped.set(started.elapsed() >= FIRST_ATTEMPT);
            deadline.is_due() || is_stopped.get()
        })?;
        if !is_stopped.get() || deadline.is_due() {
            return Ok(first);
        }
        let name = name_of(self.case);
        let page = counterexample(&first).page(style());
        tell(&format!("{name}: a first counterexample, while shrinking goes on:\n\n{page}\n"));
        let next_line = Cell::new(INTERVAL);
        let second = attempt(&runs, &|| {
            let elapsed = started.elapsed();
            if elapsed >= next_line.get() {
                next_line.set(elapsed + INTERVAL);
                tell(&format!("{name}: {}", self.progress_line(elapsed, runs.get())));
            }
            deadline.is_due()
        })?;
        // An attempt that the time limit or Ctrl-C has ended may not have caught up.
        let events = |result: &T| counterexample(result).report().events;
        let is_behind = deadline.stop().is_some() && events(&first) < events(&second);
        Ok(if is_behind { first } else { second })
    }

    fn progress_line(&self, elapsed: Duration, runs: u64) -> String {
        let mut parts = vec![match self.settings.shrink_time.as_nanos() / 1_000_000_000 {
            0 => format!("{} s", elapsed.as_secs()),
            limit => format!("{} of at most {limit} s", elapsed.as_secs()),
        }];
        if runs > 0 {
            parts.push(format!("{runs} of at most {} runs", self.settings.shrink));
        }
        let hint = if cfg!(unix) { "; Ctrl-C reports the smallest run so far" } else { "" };
        format!("shrinking for {}{hint}", parts.join(", "))
    }
}
