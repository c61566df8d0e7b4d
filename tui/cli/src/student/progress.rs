//! Shows on standard error what a test is doing.
#![expect(clippy::disallowed_types, reason = "a person waits in real time")]

use std::sync::Mutex;
use std::time::{Duration, Instant};

use indicatif::ProgressBar;
use orrery_course::{Observer, Outcome};

use crate::output::{Output, bar};

/// A pipe or a log gets a line after so long a silence.
const SILENCE: Duration = Duration::from_secs(30);

pub(crate) struct Progress {
    bar: ProgressBar,
    is_silent: bool,
    last_line: Mutex<Instant>,
    /// Names the solution under test, if there are several.
    solution: Mutex<String>,
}

impl Progress {
    pub(crate) fn new(is_silent: bool) -> Self {
        let bar = bar(0, "{prefix}{msg} ({elapsed})", is_silent);
        if !bar.is_hidden() {
            bar.enable_steady_tick(Duration::from_secs(1));
        }
        Self { bar, is_silent, last_line: Mutex::new(Instant::now()), solution: Mutex::default() }
    }

    pub(crate) fn begin(&self, requirement: &str) {
        let solution = self.solution.lock().expect("printing does not panic");
        let activity = format!("testing {requirement}");
        self.bar.set_prefix(format!("{}{solution}", activity.trim_end()));
        self.show(String::new());
    }

    pub(super) fn show(&self, activity: String) {
        let mut last_line = self.last_line.lock().expect("printing does not panic");
        if self.bar.is_hidden() && last_line.elapsed() > SILENCE {
            self.say(&(self.bar.prefix() + &activity));
            *last_line = Instant::now();
        }
        self.bar.set_message(activity);
    }

    /// Prints a line that stays.
    fn say(&self, line: &str) {
        if !self.is_silent {
            self.bar.suspend(|| Output::aside(line));
        }
    }
}

impl Observer for Progress {
    fn run_begins(&self, earlier: usize, all: usize) {
        self.show(format!(": run {} of {all}", earlier + 1));
    }

    fn solution_begins(&self, what: &str) {
        *self.solution.lock().expect("printing does not panic") = format!(" with {what}");
        self.begin("");
    }

    fn hunt_continues(&self) {
        self.show(String::from(": hunting"));
    }

    fn explanation_begins(&self, outcome: &Outcome) {
        if let Some(rule) = outcome.failure.as_ref().and_then(|failure| failure.rule.as_ref()) {
            self.say(&format!("`{}` fails the rule {rule}.", outcome.name));
            self.bar.set_prefix("");
            self.show(String::from("looking for a shorter run"));
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}
