//! The words that a scenario gives to its nodes, and the shape of a text without them.

use std::collections::BTreeSet;

use orrery_sim::erased::AnyNode;
use orrery_sim::predicate::EventKind;
use orrery_sim::world::facts;
use orrery_sim::{Value, World};

use crate::spec::case::Case;

/// The words that parameters and clients give to the nodes.
pub(crate) struct Given {
    words: BTreeSet<String>,
    nodes: u32,
}

impl Given {
    pub(crate) fn new(cases: &[Case]) -> Self {
        let words = cases.iter().flat_map(|case| words_in(&Value::of(&case.parameters))).collect();
        Self { words, nodes: cases.iter().map(|case| case.nodes).max().unwrap_or(0) }
    }

    pub(crate) fn observe(&mut self, world: &World<AnyNode>) {
        facts(world, &mut |fact| {
            if let (EventKind::Invoke, Some(payload)) = (fact.kind, fact.payload) {
                self.words.extend(words_in(&payload()));
            }
        });
    }

    pub(super) fn has(&self, word: &str) -> bool {
        self.words.contains(word)
    }

    /// `text` with one sign for every number, and another for every given word. A node that does not exist keeps its number.
    pub(super) fn shape(&self, text: &str) -> String {
        let mut shape = String::new();
        for piece in text.split_inclusive(is_separator) {
            let word = piece.trim_end_matches(is_separator);
            let letters = word.trim_end_matches(|letter: char| letter.is_ascii_digit());
            let node = word.strip_prefix('n').and_then(|digits| digits.parse::<u32>().ok());
            if letters != word && node.is_none_or(|node| (1..=self.nodes).contains(&node)) {
                shape.extend([letters, "#"]);
            } else if self.words.contains(word) {
                shape.push('*');
            } else {
                shape.push_str(word);
            }
            shape.push_str(&piece[word.len()..]);
        }
        shape
    }
}

fn is_separator(letter: char) -> bool {
    !letter.is_alphanumeric()
}

/// The words of all texts in `value`.
pub fn words_in(value: &Value) -> Vec<String> {
    match value {
        Value::Text(text) => {
            text.split(is_separator).filter(|word| !word.is_empty()).map(String::from).collect()
        }
        Value::List(items) => items.iter().flat_map(words_in).collect(),
        Value::Map(pairs) => pairs.iter().flat_map(|(_, item)| words_in(item)).collect(),
        Value::Struct(_, fields) => fields.iter().flat_map(|(_, item)| words_in(item)).collect(),
        Value::Variant(_, inner) => words_in(inner),
        Value::Null | Value::Bool(_) | Value::Int(_) | Value::Id(..) => vec![],
    }
}
