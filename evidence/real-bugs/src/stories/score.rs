//! Reads a counterexample from its screen.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

/// The columns of that screen.
const COLUMNS: usize = 80;

/// The events of a row, and the request in whose row they stand if they have no number on the screen.
pub(super) type Row = (Vec<u64>, Option<u64>);

/// The wrong steps of a run, by their events.
pub(super) type WrongSteps = BTreeMap<u64, WrongStep>;

#[derive(Default, Serialize, Deserialize)]
pub(super) struct WrongStep {
    /// The values that only the bug has stored, sent or answered.
    values: Vec<String>,
    /// The events in which its messages arrive. A story shows a message there, and not where it is sent.
    arrivals: Vec<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Score {
    pub(super) shows_wrong_step: bool,
    /// Whether the rows of such a step have one of its wrong values. A step that only omits something needs none.
    pub(super) shows_value: bool,
    pub(super) rows: usize,
}

impl Score {
    pub(super) fn of(screen: &str, rows: &[Row], wrong: &WrongSteps) -> Self {
        let mut events = events(screen);
        for (round, request) in rows {
            let mut numbers = round.first().into_iter().chain(request);
            if let Some(words) = numbers.find_map(|number| events.get(number)).cloned() {
                events.extend(round.iter().map(|event| (*event, words.clone())));
            }
        }
        let mut shown = wrong.iter().filter(|(event, _)| events.contains_key(event)).peekable();
        let shows_wrong_step = shown.peek().is_some();
        let shows_value = shown.any(|(event, WrongStep { values, arrivals })| {
            let mut rows = arrivals.iter().chain([event]).filter_map(|event| events.get(event));
            values.is_empty()
                || rows.any(|row| values.iter().any(|value| words(value).is_subset(row)))
        });
        let rows = screen.lines().map(|line| line.chars().count().div_ceil(COLUMNS).max(1)).sum();
        Self { shows_wrong_step, shows_value, rows }
    }
}

/// The words in the rows of each event. An event that a row only mentions does not count.
fn events(screen: &str) -> BTreeMap<u64, BTreeSet<String>> {
    let mut events = BTreeMap::new();
    for line in screen.lines().take_while(|line| !line.is_empty()) {
        if let Some((event, text)) = numbered(line) {
            events.insert(event, words(text));
        } else if let Some(mut last) = events.last_entry() {
            last.get_mut().extend(words(line));
        }
    }
    events
}

/// The event and the text of a row such as `A 0.152s #17  n1 -> n2 Vote`.
fn numbered(line: &str) -> Option<(u64, &str)> {
    let (margin, rest) = line.get(1..)?.split_once('#')?;
    let (number, text) = rest.split_once("  ")?;
    let is_margin = margin.chars().all(|letter| letter.is_ascii_digit() || " .s".contains(letter));
    is_margin.then_some((number.parse().ok()?, text))
}

/// A figure writes the term `t2` as `2`. The node `n2` stays as it is.
fn words(text: &str) -> BTreeSet<String> {
    let words = text.split(|letter: char| !letter.is_alphanumeric()).filter(|it| !it.is_empty());
    let plain = |word: &str| match word.find(char::is_numeric) {
        Some(1) if !word.starts_with(['n', 'c']) => word[1..].into(),
        _ => word.to_lowercase(),
    };
    words.map(plain).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_rows_of_a_wrong_step_count() {
        let screen = "2 nodes\nA #7  ├─▶●  Vote\n      │  │    term 4 [sent in #5]\n  #9  ●  │  term 6\n\nfail  term 8";
        let score = |event, value: &str| {
            let step = WrongStep { values: vec![value.into()], arrivals: vec![] };
            let score = Score::of(
                screen,
                &[(vec![8], Some(7)), (vec![5], None)],
                &WrongSteps::from([(event, step)]),
            );
            [score.shows_wrong_step, score.shows_value]
        };
        assert_eq!(score(7, "t4"), [true, true]);
        assert_eq!(score(8, "t4"), [true, true]);
        assert_eq!(score(7, "t6"), [true, false]);
        assert_eq!(score(9, "t8"), [true, false]);
        assert_eq!(score(5, "t4"), [false, false]);
        assert_eq!(Score::of(&"x".repeat(81), &[], &WrongSteps::new()).rows, 2);
    }
}
