//! What has held in a live run, and which events explain its failure.

use orrery_run::verdict::{PropertyResult, PropertyStatus, Verdict};

use super::LiveSession;
use crate::session::safety::{self, Interim};
use crate::trace::{Excerpt, Extras, last_event};

/// A person waits while a failure is traced, so later failures are not.
const LONGEST_TRACE: u64 = 3_000;

impl LiveSession {
    pub(super) fn safety_at_cursor(&self) -> Vec<PropertyResult> {
        let undecided =
            self.scene.extras.undecided.get_or_init(|| safety::undecided(&self.current.runner));
        let mut results = self.safety_at(self.scene.view.event);
        for result in &mut results {
            if result.status == PropertyStatus::Held && undecided.contains(&result.name) {
                result.status = PropertyStatus::NotChecked;
            }
        }
        results
    }

    fn safety_at(&self, event: u64) -> Vec<PropertyResult> {
        if !self.properties.is_empty() {
            return safety::at(event, self.properties.clone(), self.report.violation.as_ref());
        }
        let furthest = self.ahead.as_ref().unwrap_or(&self.current);
        let mut interim = self.interim.borrow_mut();
        interim.take_if(|interim| interim.event < event);
        interim.get_or_insert_with(|| Interim::of(&furthest.runner)).at(event)
    }

    pub(super) fn trace_failure(&self) -> Option<Vec<u64>> {
        let report = &self.report;
        let last = last_event(report);
        let is_violation = report.verdict == Verdict::Fail && !report.violation.as_ref()?.is_goal();
        if !is_violation || self.play.is_some() || last > LONGEST_TRACE {
            return None;
        }
        let definition = &*self.definition;
        let (story, _) =
            Excerpt::of(definition, &self.case, report, Extras::None, None, &|_| true).ok()?;
        Some((1..=last).filter(|event| story.row_of(*event).is_some()).collect())
    }
}
