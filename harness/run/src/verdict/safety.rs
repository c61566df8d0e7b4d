//! Decides whether a run was safe.
//!
//! A rule of *safety* forbids something, such as two nodes in a critical section. A rule of *liveness* demands something, such as a
//! grant for every request. Each monitor [declares](orrery_sim::Monitor::liveness_rules) which of its rules are of liveness. A run
//! that violates either sort fails, but only a violation of safety makes it unsafe.

use crate::verdict::answers::Answer;
use crate::verdict::properties::{PropertyKind, PropertyResult, PropertyStatus};
use crate::verdict::report::{Failure, FailureKind, Report, Verdict};

/// The failure of a run if it has violated a rule of either sort. A missed goal and a run without a verdict violate none.
pub fn violation(report: &Report) -> Option<&Failure> {
    let failure = report.violation.as_ref()?;
    match failure.kind {
        FailureKind::Goal | FailureKind::Undecided => None,
        _ => Some(failure),
    }
}

/// What the checks of one run say about its safety.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Safety {
    /// The answer to `Safe?`.
    pub answer: Answer,
    /// The sort of rule that the run has violated, if any.
    pub violated: Option<RuleSort>,
    /// Whether some invariant or check of the history has held.
    pub has_held_check: bool,
}

/// The sort of rule that a run has violated. A run that violates both sorts counts as a violation of safety.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RuleSort {
    /// A rule that forbids something.
    Safety,
    /// A rule that demands something.
    Liveness,
}

impl Safety {
    /// A run is safe if its evidence is complete, some check has held, and no check that it needs was left out. It needs the
    /// invariants that the user has named, and the checks of a history in which an operation has completed.
    pub fn of<'p>(
        report: &Report,
        results: impl IntoIterator<Item = &'p PropertyResult>,
        is_evidence_complete: bool,
    ) -> Self {
        let has_operations = report.stats.get("operations").is_some_and(|count| count.value > 0);
        let mut violates_liveness = false;
        let mut violates_safety = false;
        let mut has_held_check = false;
        let mut lacks_needed_check = false;
        for result in results {
            violates_liveness |= result.violates_liveness;
            if !result.is_about_safety() {
                continue;
            }
            let is_needed = if result.kind == PropertyKind::History {
                has_operations
            } else {
                result.is_required
            };
            violates_safety |= result.status == PropertyStatus::Violated;
            has_held_check |= result.status == PropertyStatus::Held;
            lacks_needed_check |= is_needed && result.status != PropertyStatus::Held;
        }

        let violated = violation(report).map(|failure| {
            // A panic or a node that is not deterministic has no result of its own.
            let is_of_monitor = failure.kind == FailureKind::Invariant;
            if is_of_monitor && violates_liveness && !violates_safety {
                RuleSort::Liveness
            } else {
                RuleSort::Safety
            }
        });
        let answer = if violated == Some(RuleSort::Safety) {
            if report.verdict == Verdict::Fail { Answer::No } else { Answer::Unknown }
        } else if is_evidence_complete && has_held_check && !lacks_needed_check {
            Answer::Yes
        } else {
            Answer::Unknown
        };
        Self { answer, violated, has_held_check }
    }

    /// Whether a rule of safety is violated.
    pub fn is_violated(self) -> bool {
        self.violated == Some(RuleSort::Safety)
    }

    /// Whether a rule of liveness is violated, and none of safety.
    pub fn violates_only_liveness(self) -> bool {
        self.violated == Some(RuleSort::Liveness)
    }
}
