//! Reads the sentences in `Failure::facts`. They are text, because users' monitors write them and stored files keep them.
//!
//! - An event is cited as `EventTime` prints it: `0.456000s (#87)`. The checker of histories ends a sentence with `(#87).`
//! - A text in double quotes is a value, and cites nothing.
//! - A fact that begins with a label such as `output: ` is a line of a program. Nothing in it is read or changed.
//! - The calls of a stack are facts of their own: `at node.py:7, in on_timer`, and then `from node.py:3`.
//!
//! No other number or time names an event.

use std::borrow::Cow;
use std::ops::Range;

const OUTPUT: &str = "output: ";

/// The labels of the facts that quote a line.
const QUOTATIONS: [&str; 6] = [
    OUTPUT,
    "stderr: ",
    "reply: ",
    "it printed: ",
    "it wrote: ",
    "it wrote, without a line break: ",
];

/// One fact of a failure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fact {
    /// The whole sentence, with its times and events.
    pub written: String,
    /// Its words. A fact about one event has neither its time nor its number here.
    pub text: String,
    /// The events that it is about.
    pub events: Vec<u64>,
    /// Whether it is a line of a program.
    pub is_quotation: bool,
    /// Whether it is the checker's sentence about one operation.
    pub is_narration: bool,
    /// If `text` has lost the time of its event: the number of its bytes that came after that time.
    pub after_time: Option<usize>,
}

impl Fact {
    /// Finds the events that a written fact cites.
    pub fn decode(written: &str) -> Self {
        let is_quotation = QUOTATIONS.iter().any(|label| written.starts_with(label));
        let mut citations = if is_quotation { vec![] } else { citations(written) };
        let has_time = citations.iter().any(|it| it.has_time);
        citations.retain(|it| it.has_time == has_time);
        let text = match &citations[..] {
            [only] => without(written, &only.place),
            _ => written.into(),
        };
        let after_time = match &citations[..] {
            [only] if only.is_with_time => Some(written.len() - only.place.end),
            _ => None,
        };
        let events: Vec<u64> = citations.iter().map(|it| it.event).collect();
        Self {
            written: written.into(),
            text,
            is_quotation,
            is_narration: !has_time && !events.is_empty(),
            after_time,
            events,
        }
    }

    /// Its words, with `time` in the place of the time that they have lost.
    pub fn text_at(&self, time: &str) -> String {
        let Some(after) = self.after_time else { return self.text.clone() };
        match self.text.len().checked_sub(after) {
            Some(place @ 1..) => {
                format!("{} at {time}{}", &self.text[..place], &self.text[place..])
            }
            // The time came first.
            _ => format!("at {time}, {}", self.text),
        }
    }

    /// Its event, if it is about exactly one.
    pub fn event(&self) -> Option<u64> {
        if let [event] = self.events[..] { Some(event) } else { None }
    }
}

/// A text of the code under test, for use within a fact. It gets quotes if it would cite an event without them.
pub fn verbatim(text: &str) -> Cow<'_, str> {
    if citations(text).is_empty() { text.into() } else { format!("{text:?}").into() }
}

/// Whether a fact quotes the output of a program.
pub fn is_output(fact: &str) -> bool {
    fact.starts_with(OUTPUT)
}

/// The place, such as `node.py:7`, if a fact is a call of a stack.
pub fn place_of_call(fact: &str) -> Option<&str> {
    fact.strip_prefix("at ").or(fact.strip_prefix("from "))?.split(',').next()
}

struct Citation {
    event: u64,
    has_time: bool,
    /// The bytes that a sentence can do without.
    place: Range<usize>,
    /// Whether these include its time.
    is_with_time: bool,
}

fn citations(written: &str) -> Vec<Citation> {
    let values = quoted_values(written);
    let starts = written.match_indices(" (#").map(|(start, _)| start);
    let outside = starts.filter(|start| !values.iter().any(|value| value.contains(start)));
    outside.filter_map(|start| citation_at(written, start)).collect()
}

fn citation_at(written: &str, start: usize) -> Option<Citation> {
    let (before, rest) = written.split_at(start);
    let (number, after) = rest.strip_prefix(" (#")?.split_once(')')?;
    let event = number.parse().ok()?;
    let end = written.len() - after.len();
    let (words, last_word) = before.rsplit_once(' ').unwrap_or(("", before));
    let has_time = is_time(last_word);
    if !has_time && !after.starts_with('.') {
        return None;
    }
    let mut place = start..end;
    if has_time && words.rsplit(' ').next() == Some("at") {
        place.start = words.strip_suffix("at")?.trim_end_matches([' ', ',']).len();
    }
    Some(Citation { event, has_time, is_with_time: place.start < start, place })
}

/// Whether a word has the form `0.456000s`.
fn is_time(word: &str) -> bool {
    let parts = word.strip_suffix('s').and_then(|number| number.split_once('.'));
    parts.is_some_and(|(seconds, micros)| {
        seconds.parse::<u64>().is_ok() && micros.len() == 6 && micros.parse::<u32>().is_ok()
    })
}

/// The places of the texts in double quotes.
fn quoted_values(written: &str) -> Vec<Range<usize>> {
    let mut quotes = vec![];
    let mut is_escaped = false;
    for (place, letter) in written.char_indices() {
        if letter == '"' && !is_escaped {
            quotes.push(place);
        }
        is_escaped = letter == '\\' && !is_escaped;
    }
    // An abridged value can lack a quote. The others would then enclose the words between two values.
    let (pairs, []) = quotes.as_chunks::<2>() else { return vec![] };
    pairs.iter().map(|&[open, close]| open..close).collect()
}

fn without(written: &str, place: &Range<usize>) -> String {
    let rest = [&written[..place.start], &written[place.end..]].concat();
    rest.trim_start_matches([' ', ',', ':']).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_time_stands_where_the_first_one_stood() {
        for (written, text) in [
            ("n1 voted at 0.456000s (#8)", "n1 voted at 0.45s"),
            ("it confirms at 0.456000s (#8); 2s are due", "it confirms at 0.45s; 2s are due"),
            ("at 0.456000s (#8), n1 voted", "at 0.45s, n1 voted"),
            ("n1 is in t2", "n1 is in t2"),
        ] {
            assert_eq!(Fact::decode(written).text_at("0.45s"), text);
        }
    }

    #[test]
    fn a_fact_about_one_event_has_it_as_a_number() {
        for (written, text) in [
            ("n1 accepted x at 1.n1 at 0.456000s (#8)", "n1 accepted x at 1.n1"),
            ("at 0.456000s (#8), n1 raised order (#3).", "n1 raised order (#3)."),
            ("n1 has x at 3, at 0.456000s (#8)", "n1 has x at 3"),
            ("n1 leads since 0.456000s (#8)", "n1 leads since 0.456000s"),
            (r#"c2 read "\" (#3)." (#8). Expected: 1."#, r#"c2 read "\" (#3).". Expected: 1."#),
            (r#"c2 read "a .. (#8). Expected: "b"."#, r#"c2 read "a ... Expected: "b"."#),
        ] {
            let fact = Fact::decode(written);
            assert_eq!((fact.text.as_str(), fact.event()), (text, Some(8)));
        }
        assert_eq!(Fact::decode("from 0.100000s (#8) to 0.200000s (#9)").events, [8, 9]);
    }

    #[test]
    fn other_numbers_and_the_lines_of_programs_cite_nothing() {
        let message = format!("n1 panics: {}", verbatim("a \" at 0.456000s (#3)"));
        for written in [
            "order (#3) was shipped twice",
            "ticket #3 is for event 4",
            "n1 voted at 0.456000s",
            "output: shipped at 0.456000s (#3)",
            "stderr: no order (#3).",
            &message,
        ] {
            let fact = Fact::decode(written);
            assert_eq!((fact.text.as_str(), fact.events), (written, vec![]));
        }
    }
}
