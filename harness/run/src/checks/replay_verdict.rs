//! The verdict of a saved failure. It rests on many runs, but people see only one of them.

use crate::checks::checklist::Checklist;
use crate::verdict::properties::PropertyResult;
use crate::verdict::report::{Failure, Report};

/// The verdict of a replay, for the run that shows it.
#[derive(Clone, Debug)]
pub struct ReplayVerdict {
    /// The digest of that run. Any other run, such as a branch in the debugger, keeps its own verdict.
    pub digest: String,
    /// It has the saved rule alone.
    pub checklist: Checklist,
    /// The failure that the report shows, unless the replay has passed.
    pub violation: Option<Failure>,
}

impl ReplayVerdict {
    /// Replaces the verdict of `report`, if that is the report of the run that shows the replay.
    pub fn apply(&self, report: &mut Report, properties: &mut Vec<PropertyResult>) {
        if report.digest != self.digest {
            return;
        }
        report.verdict = self.checklist.verdict();
        report.as_expected = report.verdict == report.expected;
        report.violation.clone_from(&self.violation);
        properties.extend(self.checklist.results().cloned());
    }
}
