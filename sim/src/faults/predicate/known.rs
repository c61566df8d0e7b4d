//! Checks that a predicate mentions only names that the protocol has.

use std::ops::Range;

use super::{Predicate, PredicateError, Who, nearest_names};
use crate::faults::vocabulary::{Vocabulary, meant};
use crate::support::suggest::closest;

impl Predicate {
    /// The same predicate with every name in the letter case that the protocol declares.
    ///
    /// # Errors
    ///
    /// The first message, timer, note, probe, operation or role that the protocol does not have, with a list of those
    /// that it has.
    pub fn in_words_of(self, vocabulary: &Vocabulary) -> Result<Self, PredicateError> {
        let mut text = self.text.clone();
        if let (Some(event), Some(span)) = (&self.event, &self.event_name) {
            let name = event.name.as_deref().unwrap_or_default();
            let Some((what, names)) = vocabulary.of_event(event.kind) else {
                let kind = event.kind.word();
                let error = PredicateError::new(format!("a `{kind}` has no name"), span.clone());
                return Err(error.help(format!("leave `{name}` out")));
            };
            spell(&mut text, name, span, what, &names)?;
        }
        for mention in self.names.iter().chain(&self.roles) {
            if let Who::Role(role) = &mention.who {
                spell(&mut text, role, &mention.span, "role", vocabulary.roles)?;
            }
        }
        if text == self.text { Ok(self) } else { Self::parse(&text) }
    }
}

/// Replaces `name` by the one of `names` that it means. `span` is its place in `text`, where it may be in quotes.
fn spell(
    text: &mut String,
    name: &str,
    span: &Range<usize>,
    what: &str,
    names: &[&str],
) -> Result<(), PredicateError> {
    let Some(known) = meant(name, names) else { return Err(unknown(name, span, what, names)) };
    let start = text[span.clone()].find(name).map(|at| span.start + at);
    if let Some(start) = start.filter(|_| known != name) {
        text.replace_range(start..start + name.len(), known);
    }
    Ok(())
}

fn unknown(name: &str, span: &Range<usize>, what: &str, names: &[&str]) -> PredicateError {
    let error = PredicateError::new(format!("this protocol has no {what} `{name}`"), span.clone());
    match closest(name, names.iter().copied()) {
        Some(near) => error.suggest(near),
        None if names.is_empty() => error.help(format!("it has no {what}s")),
        None => error.help(format!("its {what}s are {}", nearest_names(name, names))),
    }
}
