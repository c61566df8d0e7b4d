//! Collects the parts of a row without saying anything twice, and writes lists that may be too long for one.

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::text::clipped;
use orrery_sim::NodeId;

use super::MAX_WIDTH;
use crate::trace::entry::Part;

/// The parts of a row so far.
#[derive(Default)]
pub(super) struct Parts {
    pub list: Vec<Part>,
    /// The [terms] of these parts.
    said: BTreeSet<String>,
}

impl Parts {
    pub(super) const fn is_empty(&self) -> bool {
        self.list.is_empty()
    }

    pub(super) fn push(&mut self, part: Part) {
        self.said.extend(terms(&part.text));
        self.list.push(part);
    }

    /// Adds a part, unless the row has all its terms already. After `term 2`, the note `Term t2` is left out.
    pub(super) fn push_if_new(&mut self, part: Part) {
        if !self.has_said_all(&part.text) {
            self.push(part);
        }
    }

    pub(super) fn has_said(&self, term: &str) -> bool {
        self.said.contains(term)
    }

    pub(super) fn has_said_all(&self, text: &str) -> bool {
        terms(text).all(|term| self.has_said(&term))
    }
}

/// The *terms* of a text: its words in lower case, each from its first digit on. So `t2` and `Term 2` share the term `2`.
pub(super) fn terms(text: &str) -> impl Iterator<Item = String> {
    let words =
        text.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty());
    words.map(|word| word[word.find(char::is_numeric).unwrap_or(0)..].to_lowercase())
}

/// Each of the messages once, with its receivers: `Vote to n2 n3`.
pub(super) fn with_receivers(messages: impl Iterator<Item = (String, NodeId)>) -> Vec<String> {
    let mut receivers_by_text: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (text, receiver) in messages {
        receivers_by_text.entry(text).or_default().push(receiver.to_string());
    }
    let mut texts = vec![];
    for (text, receivers) in receivers_by_text {
        texts.push(format!("{text} to {}", listed(&receivers, " ", MAX_WIDTH / 4)));
    }
    texts
}

/// The items that begin within `width`, and the number of the others: `n2 n3 n4 n5 n6 and 9 more`.
pub(super) fn listed(items: &[String], separator: &str, width: usize) -> String {
    let mut texts = vec![];
    let mut length = 0;
    for item in items {
        // "and 1 more" would be no shorter than such an item.
        let is_short_last_item = texts.len() + 1 == items.len() && item.len() <= width / 3;
        if length > width && !is_short_last_item {
            texts.push(format!("and {} more", items.len() - texts.len()));
            break;
        }
        length += item.len() + separator.len();
        texts.push(clipped(item, 2 * width.max(MAX_WIDTH)));
    }
    texts.join(separator)
}
