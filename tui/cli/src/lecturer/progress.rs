//! Shows the progress of grading on standard error: a bar on a terminal, and lines in a log.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use indicatif::ProgressBar;
use orrery_course::grading::Progress;

use crate::output::{Output, bar};

/// A log names a step if it has had no line for so many seconds.
const QUIET: u64 = 10;

pub(super) struct Display {
    bar: ProgressBar,
    all: u64,
    done: AtomicU64,
    /// The seconds from the start to the last line.
    last_line: AtomicU64,
}

impl Display {
    pub(super) fn new(all: u64) -> Self {
        let bar = bar(all, "{bar:16} {pos}/{len} submissions  {elapsed}  {wide_msg}", false);
        bar.enable_steady_tick(Duration::from_secs(1));
        Self { bar, all, done: 0.into(), last_line: 0.into() }
    }

    pub(super) fn finish(self) {
        self.bar.finish_and_clear();
    }

    fn log(&self, done: u64, text: &str) {
        if self.bar.is_hidden() {
            self.last_line.store(self.bar.elapsed().as_secs(), Ordering::Relaxed);
            Output::aside(&format!("[{done}/{}] {text}", self.all));
        }
    }
}

impl Progress for Display {
    fn step_begins(&self, submission: &str, step: &str) {
        let text = format!("{submission} is at {step}");
        if self.bar.elapsed().as_secs() >= self.last_line.load(Ordering::Relaxed) + QUIET {
            self.log(self.done.load(Ordering::Relaxed), &text);
        }
        self.bar.set_message(text);
    }

    fn submission_ends(&self, submission: &str, result: &str) {
        self.bar.inc(1);
        self.log(self.done.fetch_add(1, Ordering::Relaxed) + 1, &format!("{submission} {result}"));
    }
}
