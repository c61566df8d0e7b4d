//! Workloads that are judged by a number or a set and not by an order of operations, like
//! Jepsen's checkers of the same names.

pub mod bank;
pub mod bounds;
pub mod long_fork;
pub mod monotonic;
pub mod set_full;

use crate::finding::{Explanation, Finding, Report, Unknown, Witness};
use crate::history::History;
use crate::shown::completed;
use crate::subject::Checker;

/// The checkers of this family.
pub static SUBJECTS: [Checker; 4] =
    [bank::SUBJECT, set_full::SUBJECT, long_fork::SUBJECT, monotonic::SUBJECT];

/// Returns a report on a history for which only the first contradiction matters. `nothing_seen` is
/// the reason why the history proves nothing, if there is one.
pub(crate) fn report<I, O>(
    history: &History<I, O>,
    violation: Option<Box<Explanation>>,
    nothing_seen: Option<&str>,
    patterns: &[&'static str],
) -> Report {
    let finding = if history.is_empty() {
        Finding::Unknown(Unknown::NoOperations)
    } else if let Some(explanation) = violation {
        Finding::Violated(explanation)
    } else if let Some(why) = nothing_seen {
        Finding::Unknown(Unknown::Ambiguous(why.to_owned()))
    } else {
        Finding::Holds(Witness::NoPattern {
            patterns: patterns.to_vec(),
            completed: completed(history),
            counts: None,
        })
    };
    Report::new(finding, history.len(), 1, history.len() as u64)
}
