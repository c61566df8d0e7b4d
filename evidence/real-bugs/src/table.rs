//! The table of results, and its totals.

use std::time::Duration;

use crate::trial::{Find, Need, Outcome};
use crate::{Column, Options};

/// The results for one bug. A column that was not selected has none.
#[derive(Default)]
pub(crate) struct Row {
    pub(crate) needs: Option<Need>,
    pub(crate) one_line: Option<Outcome>,
    pub(crate) without_assertions: Option<Outcome>,
    pub(crate) with_assertions: Option<Outcome>,
    /// The time in which sweeps found the bug.
    pub(crate) sweep: Option<Duration>,
}

pub(crate) fn headings(column: Column) -> &'static [&'static str] {
    match column {
        Column::OneLine => &["one-line checks", "rule"],
        Column::WithoutAssertions => &["without assertions", "rule"],
        Column::WithAssertions => &["with assertions", "rule", "lines of the story", "suspects"],
        Column::Sweep => &["sweep"],
    }
}

impl Row {
    const fn hunt(&self, column: Column) -> Option<&Outcome> {
        match column {
            Column::OneLine => self.one_line.as_ref(),
            Column::WithoutAssertions => self.without_assertions.as_ref(),
            Column::WithAssertions => self.with_assertions.as_ref(),
            Column::Sweep => None,
        }
    }

    fn is_found(&self, column: Column) -> bool {
        if column == Column::Sweep {
            return self.sweep.is_some();
        }
        self.hunt(column).and_then(Outcome::find).is_some()
    }

    /// Why the column counts the bug apart. A hunt can find another harm than the scripts show, and then the bug counts.
    fn why_apart(&self, column: Column) -> Option<&'static str> {
        if !matches!(self.hunt(column), None | Some(Outcome::Nothing(_))) {
            return None;
        }
        match (self.needs?, column) {
            (Need::Assertion, Column::OneLine | Column::WithoutAssertions) => {
                Some("needs an assertion")
            }
            (Need::Goal, Column::OneLine) => Some("needs a goal"),
            (Need::Checker, Column::OneLine) => Some("needs its checker"),
            _ => None,
        }
    }

    /// One cell for each heading of the column.
    pub(crate) fn cells(&self, column: Column) -> Vec<String> {
        let cells = if let Some(reason) = self.why_apart(column) {
            Some(vec![reason.into()])
        } else if column == Column::Sweep {
            self.sweep.map(|time| vec![seconds(time)])
        } else {
            self.hunt(column).map(|hunt| hunt_cells(hunt, column))
        };
        let mut cells = cells.unwrap_or_else(|| vec!["not found".into()]);
        cells.resize(headings(column).len(), String::new());
        cells
    }
}

fn hunt_cells(outcome: &Outcome, column: Column) -> Vec<String> {
    let cells = |result: String, find: &Find| {
        vec![result, find.rule.replace('|', "\\|"), find.lines.to_string()]
    };
    match outcome {
        Outcome::Nothing(suspects) => {
            vec!["not found".into(), String::new(), String::new(), suspects.join(", ")]
        }
        Outcome::Found(find) if column == Column::WithAssertions => cells(seconds(find.time), find),
        Outcome::Found(find) => cells(format!("{} events, {}", find.events, find.method), find),
        Outcome::AlsoWithout(find) => cells("also fails without the bug".into(), find),
    }
}

pub(crate) fn found(column: Column, rows: &[Row]) -> usize {
    rows.iter().filter(|row| row.is_found(column)).count()
}

/// The sentences that sum a column up.
pub(crate) fn totals(column: Column, rows: &[Row], options: &Options) -> Vec<String> {
    let all = rows.len();
    match column {
        Column::OneLine => {
            finds("With only the history and the one-line checks", column, rows, options.events)
        }
        Column::WithoutAssertions => finds("Without assertions", column, rows, options.events),
        Column::WithAssertions => {
            let hunts = || rows.iter().filter_map(|row| row.with_assertions.as_ref());
            let mut stories: Vec<_> =
                hunts().filter_map(Outcome::find).map(|find| find.lines).collect();
            stories.sort_unstable();
            let found = stories.len();
            let suspected = hunts()
                .filter(|hunt| matches!(hunt, Outcome::Nothing(suspects) if !suspects.is_empty()));
            let limit =
                options.time.clone().unwrap_or_else(|| format!("{} events", options.events));
            let mut sentences = vec![
                format!("With assertions, hunts found {found} of {all}, with {limit} for each."),
                format!("Of the others, {} caused a suspect.", suspected.count()),
            ];
            // Of two middle values, this is the larger one.
            if let Some(median) = stories.get(found / 2) {
                sentences.push(format!("The median story has {median} lines."));
            }
            sentences
        }
        Column::Sweep => {
            let found = found(column, rows);
            vec![format!("Sweeps found {found} of {all}, with {} for each.", options.sweep_time())]
        }
    }
}

/// The totals of a column whose hunts have only some `checks`.
fn finds(checks: &str, column: Column, rows: &[Row], events: u64) -> Vec<String> {
    let found = found(column, rows);
    let apart = rows.iter().filter(|row| row.why_apart(column).is_some()).count();
    let counted = rows.len() - apart;
    let mut sentences = vec![format!(
        "{checks}, hunts found {found} of {counted} bugs, with {events} events for each."
    )];
    if apart > 0 {
        sentences.push(format!(
            "Counted apart, because such a hunt lacks the check that reports them: {apart}."
        ));
    }
    sentences
}

/// Rounds up to tenths.
fn seconds(time: Duration) -> String {
    let tenths = time.as_nanos().div_ceil(100_000_000);
    format!("{}.{} s", tenths / 10, tenths % 10)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bug_is_counted_apart_only_where_its_check_is_missing() {
        let rows = [None, Some(Need::Goal), Some(Need::Assertion)]
            .map(|needs| Row { needs, ..Row::default() });
        for (column, counts) in [(Column::OneLine, "0 of 1"), (Column::WithoutAssertions, "0 of 2")]
        {
            assert!(finds("", column, &rows, 1)[0].contains(counts));
        }
        assert_eq!(rows[1].cells(Column::OneLine), ["needs a goal", ""]);
        assert_eq!(rows[1].cells(Column::WithoutAssertions), ["not found", ""]);
    }
}
