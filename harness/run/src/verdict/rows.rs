//! The verdict as rows of text: the violated rule, and its facts.

use std::collections::BTreeMap;

use crate::text::shown;
use crate::text::wrap::{PLAIN_WIDTH, hanging};
use crate::verdict::fact::Fact;
use crate::verdict::report::{Failure, Report};

/// The letters of the cited events.
pub type Marks = BTreeMap<u64, char>;

/// The facts of the run's failure that are printed. A run that has passed has none.
pub fn plain_facts(report: &Report) -> Vec<Fact> {
    report.violation.as_ref().map_or(vec![], Failure::read_facts)
}

/// The first row begins with the word of the verdict. A fact without a mark keeps the number of its event.
pub fn verdict_rows(report: &Report, facts: &[Fact], marks: &Marks, width: usize) -> Vec<String> {
    let Some(title) = report.violation.as_ref().map(Failure::title) else {
        return vec![report.verdict.to_string()];
    };
    titled_rows(report.verdict.word(), &title, facts, marks, width)
}

/// The `title` after the `word` of a verdict, and a row for each fact.
pub fn titled_rows(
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
pub fn unmarked_verdict(report: &Report) -> String {
    let facts = plain_facts(report);
    verdict_rows(report, &facts, &Marks::new(), PLAIN_WIDTH).join("\n")
}
