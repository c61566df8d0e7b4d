//! The common part of the JSON and EDN parsers: values, and maps whose entries are parsed one by one.

use super::source::Stop;
use crate::record::Value;

/// The largest depth of nested values. Real operations are far below it.
pub(super) const MAX_DEPTH: u32 = 100;

/// A parser over the bytes of one form.
pub(super) trait Notation<'a> {
    /// Returns a parser of a window.
    fn new(bytes: &'a [u8]) -> Self;

    /// Returns the current position, after white space.
    fn at(&mut self) -> usize;

    /// Parses the start of a map.
    fn open_map(&mut self) -> Result<(), Stop>;

    /// Parses the key of the next entry, up to its value. At the end of the map, parses this end
    /// and returns `None`. A key that is not a name is returned as an empty one.
    fn next_key(&mut self, is_first: bool) -> Result<Option<&'a str>, Stop>;

    /// Parses a value.
    fn value(&mut self) -> Result<Value, Stop>;

    /// Parses a value that is a name: a keyword or a string without escapes.
    fn name(&mut self) -> Result<Option<&'a str>, Stop>;
}

/// Returns the number that `text` stands for, if it is whole and in range.
pub(super) fn whole(text: &[u8]) -> Option<i64> {
    let (digits, is_negative) = match text {
        [b'-', digits @ ..] => (digits, true),
        [b'+', digits @ ..] | digits => (digits, false),
    };
    if digits.is_empty() {
        return None;
    }
    let mut number: i64 = 0;
    for &digit in digits {
        if !digit.is_ascii_digit() {
            return None;
        }
        // The number is built as a negative one, since the negative range is larger by one.
        number = number.checked_mul(10)?.checked_sub(i64::from(digit - b'0'))?;
    }
    if is_negative { Some(number) } else { number.checked_neg() }
}

/// Parses a short number without a sign or leading white space, which is the most common value.
/// Returns the number and its length, or `None` if the text may be something else.
pub(super) fn short(bytes: &[u8]) -> Option<(i64, usize)> {
    let mut number = 0;
    for (length, &byte) in bytes.iter().enumerate().take(18) {
        match byte {
            b'0'..=b'9' => number = number * 10 + i64::from(byte - b'0'),
            b',' | b']' | b' ' | b'}' if length > 0 => return Some((number, length)),
            _ => return None,
        }
    }
    None
}
