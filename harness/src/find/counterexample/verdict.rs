//! The violated rule and its facts. A letter ties a fact to its event in the story.

use std::collections::BTreeMap;

use super::print::Style;
use crate::run::verdict::fact::Fact;
use crate::run::verdict::report::{Failure, Report};
use crate::support::text::shown;
use crate::support::wrap::hanging;
use crate::view::trace::Excerpt;

/// The letters of the cited events.
pub(super) type Marks = BTreeMap<u64, char>;

/// Gives a letter to each event that a fact cites and the story shows.
pub(super) fn marks(facts: &[Fact], excerpt: &Excerpt) -> Marks {
    let mut rows: BTreeMap<u64, Vec<u64>> = BTreeMap::new();
    for event in facts.iter().filter_map(Fact::event) {
        if let Some(row) = excerpt.row_of(event) {
            rows.entry(row).or_default().extend([row, event]);
        }
    }
    let lettered = rows.into_values().zip('A'..='Z');
    lettered.flat_map(|(events, mark)| events.into_iter().map(move |event| (event, mark))).collect()
}

/// The first row begins with the word of the verdict. A fact without a mark keeps the number of its event.
pub(super) fn rows(report: &Report, facts: &[Fact], marks: &Marks, width: usize) -> Vec<String> {
    let Some(title) = report.violation.as_ref().map(Failure::title) else {
        return vec![report.verdict.to_string()];
    };
    titled(report.verdict.word(), &title, facts, marks, width)
}

pub(super) fn titled(
    word: &str,
    title: &str,
    facts: &[Fact],
    marks: &Marks,
    width: usize,
) -> Vec<String> {
    let mut rows = hanging(&format!("{word}  "), &shown(title), width);
    let dash = if marks.is_empty() { "  - " } else { "  -  " };
    for fact in facts {
        rows.extend(match fact.event().and_then(|event| marks.get(&event)) {
            Some(mark) => hanging(&format!("  {mark}  "), &shown(&fact.text), width),
            None => hanging(dash, &shown(&fact.written), width),
        });
    }
    rows
}

/// The verdict below a story that is only text, and so has no marks for the facts.
pub(crate) fn unmarked_verdict(report: &Report) -> String {
    let facts = super::plain_facts(report);
    rows(report, &facts, &Marks::new(), Style::PLAIN.width()).join("\n")
}
