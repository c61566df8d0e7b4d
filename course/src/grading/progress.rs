//! What a grader tells while it works. None of it comes from hidden runs.

use super::{Entry, Graded};

/// Is told how grading proceeds. A submission is named as `ASSIGNMENT/STUDENT`.
pub trait Progress: Sync {
    /// The build of a submission begins, or the test of a requirement.
    fn step_begins(&self, _submission: &str, _step: &str) {}
    /// A submission is done, with this result in a few words.
    fn submission_ends(&self, _submission: &str, _result: &str) {}
}

/// Calls a function after each submission.
pub(super) struct AfterEach<'a>(pub &'a (dyn Fn() + Sync));

impl Progress for AfterEach<'_> {
    fn submission_ends(&self, _: &str, _: &str) {
        self.0();
    }
}

impl Entry<'_> {
    pub(super) fn label(&self) -> String {
        format!("{}/{}", self.unit.assignment.name, self.student)
    }
}

impl Graded<'_> {
    pub(super) fn summary(&self) -> String {
        match &self.record {
            Err(_) => "has no mark".into(),
            Ok(record) if record.refusal.is_some() => "cannot be tested".into(),
            Ok(record) => {
                let public = &record.public;
                format!(
                    "has {} of {} points in the public test",
                    public.points(),
                    public.possible()
                )
            }
        }
    }
}
