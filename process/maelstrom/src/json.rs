//! Reads bodies. A value of the wrong type reads as empty, so no body causes a panic.

use std::fmt;

use crate::Json;

/// How many characters of a value a message quotes.
const QUOTED: usize = 80;

/// A value in a form that can be a map key. The order of an object's keys is ignored.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Atom {
    Int(i64),
    Other(String),
}

impl Atom {
    pub(crate) fn of(value: &Json) -> Self {
        value.as_i64().map_or_else(|| Self::Other(canonical(value)), Self::Int)
    }
}

impl fmt::Display for Atom {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Int(number) => number.fmt(f),
            Self::Other(text) => f.write_str(&brief(text)),
        }
    }
}

/// Returns a text that is the same for equal values.
pub(crate) fn canonical(value: &Json) -> String {
    let mut value = value.clone();
    value.sort_all_objects();
    value.to_string()
}

/// Returns the beginning of a value, for a message.
pub(crate) fn brief(value: &dyn fmt::Display) -> String {
    let text = crate::numbers::write(value.to_string());
    match text.char_indices().nth(QUOTED) {
        Some((end, _)) => format!("{}..", &text[..end]),
        None => text,
    }
}

pub(crate) fn kind(body: &Json) -> &str {
    text(&body["type"])
}

pub(crate) fn text(value: &Json) -> &str {
    value.as_str().unwrap_or_default()
}

pub(crate) fn int(value: &Json) -> i64 {
    value.as_i64().unwrap_or_default()
}

pub(crate) fn list(value: &Json) -> &[Json] {
    value.as_array().map_or(&[], Vec::as_slice)
}

pub(crate) fn entries(value: &Json) -> impl Iterator<Item = (&str, &Json)> {
    value.as_object().into_iter().flatten().map(|(key, value)| (key.as_str(), value))
}

/// A step of a transaction.
pub(crate) struct Step<'a> {
    pub(crate) is_read: bool,
    pub(crate) key: &'a Json,
    pub(crate) value: &'a Json,
}

/// Returns the steps of a `txn` or a `txn_ok`.
pub(crate) fn steps(body: &Json) -> impl Iterator<Item = Step<'_>> {
    list(&body["txn"]).iter().map(|step| Step {
        is_read: step[0] == "r",
        key: &step[1],
        value: &step[2],
    })
}
