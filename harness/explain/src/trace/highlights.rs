//! Selects the main moments of a run of any length, while its rows pass by.

use std::collections::VecDeque;

use orrery_run::spec::Case;
use orrery_run::text::one_line;
use orrery_run::verdict::Report;

use crate::events::marks::{Mark, MarkKind};
use crate::events::row::{Row, RowKind};

/// The largest number of moments to describe for a run that passed.
const MAX_MOMENTS: usize = 22;
/// The largest number of moments to describe before a failure.
const MAX_MOMENTS_BEFORE_FAILURE: usize = 8;
/// The longest message that a line quotes. Of longer ones, only the kind is named.
const MAX_LABEL: usize = 64;

/// The first main moments of a run, or the last ones before its failure.
#[derive(Clone, Debug, Default)]
pub struct Highlights {
    /// The event that failed.
    failed: Option<u64>,
    lines: VecDeque<String>,
    left_out: usize,
    /// Whether the sentence about a fault says all that its title does.
    sentences_name_faults: bool,
}

impl Highlights {
    /// For the run with this report. Its rows must then be [added](Self::add) in order.
    pub fn new(report: &Report) -> Self {
        let failed = report.violation.as_ref().map(|failure| failure.event);
        Self { failed, ..Self::default() }
    }

    /// For a run of `case` that has not failed.
    #[doc(hidden)]
    pub fn of_case(case: &Case) -> Self {
        Self { sentences_name_faults: case.narration.is_empty(), ..Self::default() }
    }

    /// Whether the row of an event is needed.
    pub fn wants(&self, number: u64, mark: &Mark) -> bool {
        self.failed == Some(number)
            || is_highlight(mark) && self.failed.is_none_or(|last| number < last)
    }

    /// Adds the next row.
    pub fn add(&mut self, row: &Row) {
        if !self.wants(row.number, &Mark::of(row)) {
            return;
        }
        if self.failed.is_some() && self.lines.len() == MAX_MOMENTS_BEFORE_FAILURE {
            self.lines.pop_front();
        }
        if self.lines.len() < MAX_MOMENTS {
            self.lines.push_back(match row.narration.first() {
                Some(sentence) if self.sentences_name_faults => stamped(row, sentence),
                _ => brief_line(row),
            });
        } else {
            self.left_out += 1;
        }
    }

    /// The trace.
    pub fn lines(&self) -> Vec<String> {
        let mut lines = Vec::from(self.lines.clone());
        if self.left_out > 0 {
            lines.push(format!("  ... and {} more such moments", self.left_out));
        }
        lines
    }
}

/// Whether an event is a highlight: narration, faults, new leaders and panics.
pub(super) fn is_highlight(mark: &Mark) -> bool {
    let is_fault = match mark.kind {
        MarkKind::Fault(word) => word.traits().is_told,
        MarkKind::Panic | MarkKind::GiveUp => true,
        MarkKind::Start
        | MarkKind::Arrive(_)
        | MarkKind::Timer
        | MarkKind::Synced
        | MarkKind::Ask => false,
    };
    is_fault || mark.is_narrated() || mark.is_violation() || mark.has_begun_to_lead()
}

/// A line with the narration of an event, or else with its main point.
fn brief_line(row: &Row) -> String {
    let is_fault = matches!(row.kind, RowKind::Fault { .. });
    let node = row.node.map_or(String::new(), |node| format!("{node} "));
    let told = match (row.narration.first(), &row.new_role) {
        (Some(told), _) if is_fault => format!("{}: {told}", row.title_with_sides()),
        (Some(told), _) => told.clone(),
        (None, _) if is_fault => row.title_with_sides(),
        (None, Some(role)) => format!("{node}is now {role}"),
        (None, None) => match (&row.kind, &row.payload) {
            (RowKind::Arrive { message, .. }, Some(label)) if label.len() <= MAX_LABEL => {
                format!("{} -> {node}{label}", message.from)
            }
            _ => format!("{node}{}", row.title),
        },
    };
    stamped(row, &told)
}

/// `text` after the time and the number of an event.
fn stamped(row: &Row, text: &str) -> String {
    format!("{:>12}  #{:<5} {}", row.time.to_string(), row.number, one_line(text))
}
