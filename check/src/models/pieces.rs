//! Removes the texts of some appends from values that many appends built.
//!
//! If an append is removed from a valid order, and its text from every value that was found, the
//! order is still valid. So a contradiction between a few operations can be shown without the
//! hundred texts in the same values. As for [`provenance`](super::provenance), there must be only
//! one way to split a value.

use std::collections::{BTreeMap, BTreeSet};

use crate::sorting;

/// The most texts in a value that is easy to read.
const SHORT: usize = 24;

/// An operation that writes a text.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Writer {
    pub(crate) index: usize,
    /// Whether the operation appends the text instead of replacing the value.
    pub(crate) appends: bool,
}

/// The texts written to one key, and the values found there as sequences of these texts.
pub(crate) struct Pieces {
    texts: Vec<(String, Vec<Writer>)>,
    /// For each operation that found a value, the numbers of its texts; `None` for a value that no
    /// operation can have written.
    found: Vec<(usize, Option<Vec<u32>>)>,
}

/// What remains of a value.
pub(crate) enum Left {
    /// The whole value.
    Whole,
    /// This value, and the same value with `..` for what was removed.
    Part(String, String),
    /// This is unknown: a removed operation replaced the value, or others wrote the same text.
    Nothing,
}

impl Pieces {
    /// Returns `None` if a value might be split in more than one way. `initial` is a text that no
    /// operation wrote.
    pub(crate) fn new(
        initial: Option<&str>,
        mut written: Vec<(&str, Writer)>,
        found: &[(usize, &str)],
    ) -> Option<Self> {
        sorting::sort(&mut written);
        let mut texts: Vec<(String, Vec<Writer>)> = Vec::with_capacity(written.len() + 1);
        if let Some(initial) = initial.filter(|text| !text.is_empty()) {
            texts.push((initial.to_owned(), Vec::new()));
        }
        for (text, writer) in written {
            match texts.last_mut() {
                Some((last, writers)) if last == text && !writers.is_empty() => {
                    writers.push(writer);
                }
                _ => texts.push((text.to_owned(), vec![writer])),
            }
        }
        sorting::sort(&mut texts);
        let begins = |pair: &[(String, Vec<Writer>)]| pair[1].0.starts_with(&pair[0].0);
        if texts.first().is_none_or(|(text, _)| text.is_empty()) {
            return None;
        }
        let lengths: BTreeSet<usize> = texts.iter().map(|(text, _)| text.len()).collect();
        let split = |&(index, value): &(usize, &str)| {
            let (ways, pieces) = read(value, &texts, &lengths);
            (ways < 2).then(|| (index, (ways == 1).then_some(pieces)))
        };
        let found: Vec<_> = found.iter().map(split).collect::<Option<_>>()?;
        // If one text begins with another, a reader cannot tell where `..` cuts. Short values then stay whole.
        let is_short =
            found.iter().flat_map(|(_, pieces)| pieces).all(|pieces| pieces.len() <= SHORT);
        if is_short && texts.windows(2).any(begins) {
            return None;
        }
        Some(Self { texts, found })
    }

    /// Returns what operation `index` would have found without those for which `is_gone` returns
    /// true.
    pub(crate) fn without(&self, index: usize, is_gone: &dyn Fn(usize) -> bool) -> Left {
        let place = self.found.binary_search_by_key(&index, |&(index, _)| index);
        let Some(pieces) = place.ok().and_then(|place| self.found[place].1.as_ref()) else {
            return Left::Whole;
        };
        let (mut value, mut words) = (String::new(), String::new());
        let (mut is_less, mut is_gap) = (false, false);
        for &piece in pieces {
            let (text, writers) = &self.texts[piece as usize];
            let gone = writers.iter().filter(|writer| is_gone(writer.index)).count();
            if gone == 0 {
                value.push_str(text);
                words.push_str(text);
                is_gap = false;
            } else if gone < writers.len() || writers.iter().any(|writer| !writer.appends) {
                return Left::Nothing;
            } else {
                if !is_gap {
                    words.push_str("..");
                }
                (is_less, is_gap) = (true, true);
            }
        }
        if is_less { Left::Part(value, words) } else { Left::Whole }
    }
}

/// Returns the operations that wrote the texts of `value`, in order. Returns `None` unless there is one way to split the value, and
/// each of its texts has one writer.
pub(crate) fn writers(
    initial: Option<&str>,
    written: Vec<(&str, Writer)>,
    value: &str,
) -> Option<Vec<usize>> {
    let mut by_text: BTreeMap<String, Vec<Writer>> = BTreeMap::new();
    for (text, writer) in written {
        by_text.entry(text.to_owned()).or_default().push(writer);
    }
    // An empty text leaves no trace, and an initial one has no writer.
    if by_text.contains_key("") || initial.is_some_and(|text| !text.is_empty()) {
        return None;
    }
    let lengths = by_text.keys().map(String::len).collect();
    let texts: Vec<_> = by_text.into_iter().collect();
    let (1, pieces) = read(value, &texts, &lengths) else { return None };
    let writer = |(place, piece): (usize, u32)| match texts[piece as usize].1[..] {
        [writer] if place == 0 || writer.appends => Some(writer.index),
        _ => None,
    };
    pieces.into_iter().enumerate().map(writer).collect()
}

/// Returns in how many ways the value consists of texts, up to 255, and the numbers of the texts of one way.
fn read(value: &str, texts: &[(String, Vec<Writer>)], lengths: &BTreeSet<usize>) -> (u8, Vec<u32>) {
    // By the length of a prefix: its ways, and the last text of one.
    let mut prefixes = vec![(0_u8, 0); value.len() + 1];
    prefixes[0].0 = 1;
    for start in 0..value.len() {
        let (ways @ 1.., _) = prefixes[start] else { continue };
        for piece in lengths.iter().filter_map(|length| value.get(start..start + length)) {
            if let Ok(text) = texts.binary_search_by(|(text, _)| text.as_str().cmp(piece)) {
                let longer = &mut prefixes[start + piece.len()];
                *longer = (longer.0.saturating_add(ways), text as u32);
            }
        }
    }
    let (mut end, mut pieces) = (value.len(), Vec::new());
    while let (1.., (1.., text)) = (end, prefixes[end]) {
        pieces.push(text);
        end -= texts[text as usize].0.len();
    }
    pieces.reverse();
    (prefixes[value.len()].0, pieces)
}
