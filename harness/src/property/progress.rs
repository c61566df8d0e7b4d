//! Reports the progress of a long test.

#![expect(clippy::disallowed_types, reason = "how long runs take is told beside them, not in them")]

use std::collections::BTreeSet;
use std::io::Write as _;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use orrery_run::spec::{Case, Checks, RunOptions};

use crate::subject::Subject;

/// A test that takes less time reports nothing.
const PATIENCE: Duration = Duration::from_secs(4);

/// The progress of a test.
pub(super) struct Progress<'a> {
    name: &'a str,
    runs: u64,
    /// What follows the number of runs.
    unit: &'static str,
    started: Instant,
    /// When the next line is due.
    due: Mutex<Duration>,
}

impl<'a> Progress<'a> {
    pub(super) fn new(name: &'a str, runs: u64, unit: &'static str) -> Self {
        Self { name, runs, unit, started: Instant::now(), due: Mutex::new(PATIENCE) }
    }

    /// Reports the number of finished runs, now and then.
    pub(super) fn reached(&self, done: u64) {
        let elapsed = self.started.elapsed();
        let mut due = self.due.lock().unwrap_or_else(PoisonError::into_inner);
        if elapsed < *due || done == self.runs {
            return;
        }
        *due = elapsed * 2;
        let Self { name, runs, unit, .. } = self;
        tell(&format!("{name}: {done} of {runs} {unit} after {} s", elapsed.as_secs()));
    }
}

/// Measures one run. If all of them will take long and most of the time goes into one property, says so.
pub(super) fn name_slow_claim(subject: &Subject, case: &Case, name: &str, runs: u64) {
    let time = |checks: Checks| {
        let case = Case { checks, ..case.clone() };
        let started = Instant::now();
        let _ = subject.run(&case, &RunOptions::default());
        started.elapsed()
    };
    let whole = time(case.checks.clone());
    if whole.saturating_mul(u32::try_from(runs).unwrap_or(u32::MAX)) < PATIENCE * 2 {
        return;
    }
    let claims = subject.invariants();
    for claim in &claims {
        let others = claims.iter().filter(|other| *other != claim).map(ToString::to_string);
        let mut checks = case.checks.clone();
        checks.invariants = Some(others.collect());
        let without = time(checks);
        if without * 2 < whole {
            let share = 100 - 100 * without.as_micros() / whole.as_micros().max(1);
            tell(&format!("{name}: {share} % of the time goes into the property `{claim}`"));
        }
    }
}

/// Tells what the test of `case` does not check. A test with several searches says it once.
pub(super) fn tell_once(case: &Case, remark: &str) {
    static TOLD: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    let line = format!("{}: {remark}", super::run::name_of(case));
    if TOLD.lock().unwrap_or_else(PoisonError::into_inner).insert(line.clone()) {
        tell(&line);
    }
}

/// Writes a line to the terminal at once. The test runner would hold back what is printed until the test ends.
pub(super) fn tell(line: &str) {
    let _ = writeln!(std::io::stderr().lock(), "{line}");
}
