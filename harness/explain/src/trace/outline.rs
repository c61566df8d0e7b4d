//! The trace of a run that is too long to trace, or whose states are unknown: its cited events and its last main moments.

use std::collections::{BTreeSet, VecDeque};

use orrery_run::verdict::{Failure, Report};

use super::highlights::is_highlight;
use super::nearest::MAX_NEAREST;
use super::{Entry, Excerpt, consequences, last_event};
use crate::events::marks::Mark;
use crate::events::row::Row;
use crate::figure::Figure;

/// Selects events while the rows of a run pass by.
pub(crate) struct Outline {
    last: u64,
    cited: BTreeSet<u64>,
    of_cited: Vec<Entry>,
    recent: VecDeque<Entry>,
}

impl Outline {
    pub(crate) fn new(report: &Report) -> Self {
        let last = last_event(report);
        let cited = report.violation.iter().flat_map(Failure::cited_events).chain([last]).collect();
        Self { last, cited, of_cited: vec![], recent: VecDeque::new() }
    }

    pub(crate) fn wants(&self, event: u64, mark: &Mark) -> bool {
        event <= self.last && (is_highlight(mark) || self.cited.contains(&event))
    }

    /// Adds the next row that the outline wants.
    pub(crate) fn add(&mut self, row: &Row) {
        let mut entry = Entry::of(row);
        for text in consequences(row) {
            entry.add_change(&text);
        }
        if self.cited.contains(&row.number) {
            self.of_cited.push(entry);
        } else {
            self.recent.push_back(entry);
        }
        if self.of_cited.len() + self.recent.len() > MAX_NEAREST {
            self.recent.pop_front();
        }
    }

    pub(crate) fn finish(self, figure: Figure) -> Excerpt {
        let mut entries = self.of_cited;
        entries.extend(self.recent);
        entries.sort_by_key(|entry| entry.events[0]);
        let left_out = "Left out: all but the cited events, and the last faults and elections.";
        Excerpt { left_out: Some(left_out.into()), ..Excerpt::new(entries, self.last, figure) }
    }
}
