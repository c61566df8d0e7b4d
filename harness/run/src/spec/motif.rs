//! Patterns for searching in a run: predicates that become true one after the other.
//!
//! ```text
//! note Elected
//! crash leader then note Elected then deliver AppendEntries to n3
//! ```
//!
//! A single predicate is found wherever it matches, and a condition without an event wherever it becomes true. If
//! several are joined by `then`, each must match after the one before it. The result is the event of
//! the last one, and the search starts again from there. `#K` after the first predicate selects only that match, and
//! after a later one the K-th match since the predicate before it.
//!
//! Within one event, its cause comes first, then what its handler does, and then the state. Two messages or two notes of a handler
//! have an order. A message, a note, an answer and a change of role have none among each other.

use std::ops::Range;

use orrery_sim::predicate::{EventFacts, EventKind, PredicateError};
use orrery_sim::world::facts;
use orrery_sim::{Node, Predicate, Vocabulary, World};

/// The word that joins two predicates.
const THEN: &str = "then";

/// Predicates that become true one after the other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Motif {
    text: String,
    steps: Vec<Predicate>,
    /// Whether only one match of the first predicate counts, rather than every match.
    is_once: bool,
}

impl Motif {
    /// Parses a motif.
    ///
    /// # Errors
    /// What is wrong with the text, where, and how to correct it.
    pub fn parse(text: &str) -> Result<Self, PredicateError> {
        Self::parse_in(text, None)
    }

    /// Parses a motif for a protocol with these names. Any name is accepted if they are unknown.
    ///
    /// # Errors
    /// Like [`parse`](Self::parse), and if the motif uses a name that the protocol does not have.
    pub fn parse_in(text: &str, vocabulary: Option<&Vocabulary>) -> Result<Self, PredicateError> {
        let parts = parts(text);
        let read = |text: &str| match vocabulary {
            Some(vocabulary) => Predicate::parse(text)?.in_words_of(vocabulary),
            None => Predicate::parse(text),
        };
        let step = |part: &Range<usize>| {
            read(&text[part.clone()]).map_err(|error| {
                let span = error.span.start + part.start..error.span.end + part.start;
                PredicateError { span, ..error }
            })
        };
        let steps = parts.iter().map(step).collect::<Result<Vec<_>, _>>()?;
        let is_once = parts.first().is_some_and(|first| is_numbered(&text[first.clone()]));
        Ok(Self { text: text.trim().to_owned(), steps, is_once })
    }

    /// The text that it was parsed from.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Its predicates, in order; at least one.
    pub fn steps(&self) -> &[Predicate] {
        &self.steps
    }
}

/// The byte range of each predicate: the parts between the words `then` outside of quotes.
pub fn parts(text: &str) -> Vec<Range<usize>> {
    let mut parts = vec![];
    let (mut start, mut word, mut quote) = (0, 0, None);
    let mut is_escaped = false;
    for (at, letter) in text.char_indices().chain([(text.len(), ' ')]) {
        match quote {
            Some(_) if is_escaped => is_escaped = false,
            Some(_) if letter == '\\' => is_escaped = true,
            Some(open) if letter == open => quote = None,
            None if letter == '"' || letter == '\'' => quote = Some(letter),
            Some(_) | None => {}
        }
        if letter.is_alphanumeric() || letter == '_' || quote.is_some() {
            continue;
        }
        if &text[word..at] == THEN {
            parts.push(start..word);
            start = at;
        }
        word = at + if at < text.len() { letter.len_utf8() } else { 0 };
    }
    parts.push(start..text.len());
    parts
}

/// Whether a predicate selects a match by its number.
fn is_numbered(text: &str) -> bool {
    let text = text.trim_end();
    let before = text.trim_end_matches(|letter: char| letter.is_ascii_digit() || letter == '_');
    before.len() < text.len() && before.trim_end().ends_with('#')
}

/// The progress of a motif in a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct Progress {
    step: usize,
    /// How often the current step has matched.
    seen: u32,
    /// Whether the condition of the current step was true at the last event.
    held: bool,
    is_over: bool,
}

impl Progress {
    /// The index of the predicate that must match next.
    pub(crate) const fn step(self) -> usize {
        self.step
    }

    /// Whether the last event of `world` completes `motif`. `world` must be tracing. Must be called after each event.
    pub fn after<N: Node>(&mut self, motif: &Motif, world: &World<N>) -> bool {
        self.after_answers(motif, world, &|_| true, &mut |step, fact| {
            step.evaluate(fact, world).ok()
        })
    }

    /// The same for the predicates to whose index this event `applies`, with the caller's `answer`.
    pub(crate) fn after_answers<N: Node>(
        &mut self,
        motif: &Motif,
        world: &World<N>,
        applies: &dyn Fn(usize) -> bool,
        answer: &mut Answer<'_>,
    ) -> bool {
        // The kind and the place of the fact of this event that the predicate before has matched.
        let mut last = None;
        while !self.is_over && applies(self.step) {
            let Some(step) = motif.steps.get(self.step) else { break };
            if step.event.is_some() {
                last = self.count_facts(step, last, world, answer);
            } else if let Some(holds) = answer(step, None) {
                self.seen += u32::from(holds && !self.held);
                self.held = holds;
            }
            if self.seen < step.occurrence {
                break;
            }
            if self.step + 1 == motif.steps.len() {
                // A condition that is still true must become false before it can match again.
                let held = motif.steps[0].holds(world);
                *self = Self { held, is_over: motif.is_once, ..Self::default() };
                return true;
            }
            *self = Self { step: self.step + 1, ..Self::default() };
            // `send Vote then send Vote` means two votes, and not one broadcast.
            if step.event.is_none() || step.event == motif.steps[self.step].event {
                break;
            }
        }
        false
    }

    /// Counts the matches that follow the fact `last`. Returns the one that `step` selects.
    fn count_facts<N: Node>(
        &mut self,
        step: &Predicate,
        last: Option<(EventKind, usize)>,
        world: &World<N>,
        answer: &mut Answer<'_>,
    ) -> Option<(EventKind, usize)> {
        let mut place = 0;
        let mut selected = None;
        facts(world, &mut |fact: &EventFacts<'_>| {
            place += 1;
            let follows =
                last.is_none_or(|(kind, at)| place > at && !are_unordered(kind, fact.kind));
            if selected.is_none() && follows && answer(step, Some(fact)) == Some(true) {
                self.seen += 1;
                if self.seen >= step.occurrence {
                    selected = Some((fact.kind, place));
                }
            }
        });
        selected
    }
}

/// Whether a predicate matches a fact, or else the state. `None` if that is undecided.
type Answer<'a> = dyn FnMut(&Predicate, Option<&EventFacts<'_>>) -> Option<bool> + 'a;

/// Whether a step does not record in which order its handler has caused facts of these kinds.
pub(crate) fn are_unordered(one: EventKind, other: EventKind) -> bool {
    use EventKind::{Become, Complete, Drop, Fail, Note, Probe, Send, Unknown, Write};
    let list = |kind| match kind {
        Send | Drop | Write => Some(Send),
        Complete | Fail | Unknown => Some(Complete),
        Note | Probe | Become => Some(kind),
        _ => None,
    };
    list(one).zip(list(other)).is_some_and(|(one, other)| one != other)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn predicates_are_parted_by_then_outside_of_quotes() {
        let text = "crash leader then note Elected then n1.term = \"then x\"";
        let shown: Vec<&str> = parts(text).into_iter().map(|part| text[part].trim()).collect();
        assert_eq!(shown, ["crash leader", "note Elected", "n1.term = \"then x\""]);
        assert_eq!(Motif::parse(text).unwrap().steps().len(), 3);
        assert_eq!(parts("note thenceforth").len(), 1);
        assert_eq!(parts("").len(), 1);
    }

    #[test]
    fn errors_point_into_the_whole_text() {
        let text = "crash leader then delivr X";
        let error = Motif::parse(text).unwrap_err();
        assert_eq!(&text[error.span], "delivr");
        assert!(Motif::parse("note A then").is_err());
    }

    #[test]
    fn names_are_those_of_the_protocol() {
        let vocabulary = Vocabulary { notes: &["Elected"], ..Vocabulary::EMPTY };
        let read = |text| Motif::parse_in(text, Some(&vocabulary));
        let motif = read("crash n1 then note elected").unwrap();
        assert_eq!(motif.steps()[1].to_string(), "note Elected");
        let text = "crash n1 then note Electd";
        let error = read(text).unwrap_err();
        assert_eq!(&text[error.span], "Electd");
        assert_eq!(error.help.unwrap().to_string(), "did you mean `Elected`?");
    }

    #[test]
    fn one_match_is_meant_where_it_has_a_number() {
        assert!(Motif::parse("note Elected #1").unwrap().is_once);
        assert!(!Motif::parse("note Elected").unwrap().is_once);
        assert!(!Motif::parse("n1.role = \"#1\"").unwrap().is_once);
    }
}
