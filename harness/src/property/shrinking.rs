//! Shrinks the failure of a test while somebody waits for it.

#![expect(
    clippy::disallowed_types,
    reason = "real time decides only what is told beside the result"
)]

use std::cell::Cell;
use std::time::{Duration, Instant};

use orrery_explain::counterexample::ShrunkFailure;
use orrery_run::spec::{Case, CaseError};
use orrery_run::verdict::Report;
use orrery_search::hunt::Found;
use orrery_search::shrink::Deadline;

use super::Failing;
use super::failing::Smallest;
use super::progress::tell;
use super::run::{Test, name_of};
use super::settings::variable;

/// The time between two lines of progress.
const INTERVAL: Duration = Duration::from_secs(10);

/// A shrinker. It counts its runs in the cell, if it can, and ends when the function returns true.
type Shrinker<'a, T> = &'a dyn Fn(&Cell<u64>, &dyn Fn() -> bool) -> Result<T, CaseError>;

impl Test<'_> {
    /// Shrinks the failing run of `case`, whose report is `report`.
    pub(super) fn shrink_run(
        &self,
        case: &Case,
        report: &Report,
        deadline: &Deadline,
    ) -> Result<Smallest, CaseError> {
        let shrinker: Shrinker<'_, Smallest> = &|runs, is_due| {
            let progress = |made| runs.set(made);
            Failing::of(self.subject, case, report, self.settings.shrink, &progress, is_due)
        };
        self.shrink(shrinker, deadline)
    }

    /// Shrinks what a hunt has found.
    pub(super) fn shrink_found(
        &self,
        found: &Found,
        deadline: &Deadline,
    ) -> Result<ShrunkFailure, CaseError> {
        // Shrinking asks before each run. A hunt's runs are short, so only a limit that the user has set applies.
        let has_limit = variable("ORRERY_SHRINK").is_some();
        let shrinker: Shrinker<'_, ShrunkFailure> = &|_, is_due| {
            let questions = Cell::new(0);
            ShrunkFailure::of(self.subject, found.clone(), &|| {
                questions.set(questions.get() + 1);
                has_limit && questions.get() > self.settings.shrink || is_due()
            })
        };
        self.shrink(shrinker, deadline)
    }

    /// Runs a shrinker until it ends or the deadline is due, and says now and then that it goes on.
    fn shrink<T>(&self, shrinker: Shrinker<'_, T>, deadline: &Deadline) -> Result<T, CaseError> {
        let started = Instant::now();
        let runs = Cell::new(0);
        let next_line = Cell::new(INTERVAL);
        shrinker(&runs, &|| {
            let elapsed = started.elapsed();
            if elapsed >= next_line.get() {
                next_line.set(elapsed + INTERVAL);
                let line = self.progress_line(elapsed, runs.get());
                tell(&format!("{}: {line}", name_of(self.case)));
            }
            deadline.is_due()
        })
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
