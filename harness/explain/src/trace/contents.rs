//! What a [traced](super::traced) program has sent, written and printed. Its packets and records are known here only as values.

use std::collections::BTreeMap;

use orrery_sim::Value;
use orrery_sim::text::{beginning, plural};

use super::scalars::{Scalars, words};

/// The most characters that are quoted of a write.
const MAX_QUOTED: usize = 40;

/// The bytes of a packet or of a write, as text with escapes.
fn bytes(value: &Value) -> Option<&str> {
    if let Value::Text(text) = value.field("bytes")? { Some(text) } else { None }
}

/// The text without escapes, and without the lengths of Redis's protocol, which look like any small number.
fn plain(text: &str) -> String {
    let mut parts = text.split('\\');
    let mut unescaped = String::from(parts.next().unwrap_or_default());
    for part in parts {
        let length = if part.starts_with('x') { 3 } else { 1 };
        unescaped.extend([" ", part.get(length..).unwrap_or_default()]);
    }
    let is_length = |word: &&str| {
        word.strip_prefix(['$', '*']).is_some_and(|digits| digits.parse::<u32>().is_ok())
    };
    let pieces = unescaped.split(|letter: char| letter.is_whitespace() || letter.is_control());
    pieces.filter(|word| !word.is_empty() && !is_length(word)).collect::<Vec<_>>().join(" ")
}

/// Adds the words of a packet or record that may be values or ids: those with a digit.
pub(super) fn add_words(value: &Value, all: &mut Scalars) {
    add_words_of_text(&plain(bytes(value).unwrap_or_default()), all);
}

pub(super) fn add_words_of_text(text: &str, all: &mut Scalars) {
    all.extend(words(text).filter(|word| word.contains(char::is_numeric)).map(String::from));
}

/// A printed line without its numbers, so that the lines of two starts compare equal.
pub(super) fn shape_of_line(line: &str) -> String {
    line.split_whitespace().filter(|word| !word.contains(char::is_numeric)).collect()
}

/// Whether the kernel has made this record by itself.
pub(super) fn is_writeback(record: &Value) -> bool {
    matches!(record, Value::Variant("WriteBack" | "Close", _))
}

/// The path and the bytes, if the record is a write.
fn write(record: &Value) -> Option<(&str, &str)> {
    let Value::Text(path) = record.field("file")?.field("path")? else { return None };
    Some((path, bytes(record)?))
}

/// Whether the beginning of a text is worth quoting. Random bytes seldom have four letters in a row.
fn has_words(text: &str) -> bool {
    let is_word =
        |word: &str| word.len() >= 4 && word.chars().all(|letter| letter.is_ascii_alphanumeric());
    let beginning = &text[..text.floor_char_boundary(MAX_QUOTED)];
    let is_number = !text.is_empty() && text.chars().all(|letter| letter.is_ascii_digit());
    is_number || beginning.split(|letter: char| !letter.is_alphanumeric()).any(is_word)
}

/// Words for records, each given with its label. The writes to one file become one entry, without their offsets.
pub(super) fn of_records(records: &[(Value, String)]) -> Vec<String> {
    let mut texts: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (path, text) in records.iter().filter_map(|(record, _)| write(record)) {
        texts.entry(path).or_default().push(text);
    }
    let mut entries = vec![];
    for (record, label) in records.iter().filter(|(record, _)| !is_writeback(record)) {
        let Some((path, _)) = write(record) else {
            entries.push(label.clone());
            continue;
        };
        let Some(all) = texts.remove(path) else { continue };
        let text = plain(all[0]);
        let is_binary = !has_words(&text);
        entries.push(match all.len() {
            1 if is_binary => format!("write {label}"),
            count if is_binary => format!("{} to {path}", plural(count, "write")),
            1 => format!("write `{}` to {path}", beginning(&text, MAX_QUOTED, "..")),
            count => format!(
                "write `{}` and {} more to {path}",
                beginning(&text, MAX_QUOTED, ".."),
                count - 1
            ),
        });
    }
    entries
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_text_is_quoted() {
        assert!(has_words(&plain("*1\r\n$5\r\nMULTI\r\n")) && has_words("41"));
        assert!(!has_words(&plain(r"\x00\x05k`\x9d*%")));
    }

    #[test]
    fn framing_is_no_value() {
        assert_eq!(plain("*2\r\n$4\r\nSADD\r\n$2\r\n30\r\n"), "SADD 30");
        assert_eq!(plain(r"\x00\x05job17\r\n$9\r\nx"), "job17 x");
    }
}
