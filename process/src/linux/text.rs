//! What programs print, send and write, as text for people.

use orrery_kernel::label;
use orrery_kernel::wire::{Packet, Record};
use serde_json::{Deserializer, Map, Value as Json};

use crate::breach::shortened;
use crate::figure;

/// The usual keys for the kind of a message.
const KINDS: [&str; 5] = ["type", "kind", "op", "method", "cmd"];
/// The usual sizes of a length before a message.
const PREFIXES: [usize; 3] = [2, 4, 8];
/// Fewer letters in a row occur in any bytes.
const SHORTEST_WORD: usize = 4;
const WORDS: usize = 8;

/// A line without colours, and without other characters that a terminal would obey.
pub(super) fn plain(line: &str) -> String {
    let mut parts = line.split("\x1b[");
    let mut text = String::from(parts.next().unwrap_or_default());
    for part in parts {
        // A control sequence ends with a character of this range (ECMA-48, section 5.4).
        text.push_str(part.split_once(|end| ('@'..='~').contains(&end)).unwrap_or_default().1);
    }
    text.trim_end().replace(char::is_control, " ")
}

pub(super) fn of_packet(packet: &Packet) -> String {
    label::packet(packet, |_, bytes| {
        of_json(bytes).or_else(|| after_prefix(bytes)).or_else(|| words_in_binary(bytes))
    })
}

/// Objects in JSON read like other messages: `vote term=3 granted=false`. They may follow their length, or a header of HTTP.
fn of_json(bytes: &[u8]) -> Option<String> {
    if let Some(end) = bytes.windows(4).position(|four| four == b"\r\n\r\n")
        && let Some(first) = label::first_line(bytes).filter(|line| line.contains("HTTP/1."))
    {
        return Some(format!("{first} [{}]", objects(&bytes[end + 4..])?));
    }
    objects(without_prefix(bytes).unwrap_or(bytes))
}

fn objects(bytes: &[u8]) -> Option<String> {
    let mut labels = vec![];
    for object in Deserializer::from_slice(bytes).into_iter::<Map<String, Json>>() {
        let mut object = object.ok()?;
        let key = KINDS.into_iter().find(|key| object.get(*key).is_some_and(Json::is_string));
        let kind = key.and_then(|key| object.remove(key)).unwrap_or_default();
        labels.push(figure::typed(kind.as_str().unwrap_or_default(), &object).trim().to_owned());
    }
    let text = labels.join("; ");
    if text.is_empty() { None } else { Some(shortened(&text)) }
}

pub(super) fn of_record(record: &Record) -> String {
    if let Record::Write { file, offset, bytes } = record
        && let Some(text) = after_prefix(&bytes.0)
    {
        return format!("{} at {offset}: {text}", file.path);
    }
    label::record(record)
}

/// The rest of bytes that begin with its length, or with a line break.
fn without_prefix(bytes: &[u8]) -> Option<&[u8]> {
    let is_length = |size: &usize| {
        let Some((prefix, rest)) = bytes.split_at_checked(*size) else { return false };
        let shift = |number: u64, byte: &u8| number << 8 | u64::from(*byte);
        [prefix.iter().fold(0, shift), prefix.iter().rfold(0, shift)].contains(&(rest.len() as u64))
    };
    match PREFIXES.into_iter().find(is_length) {
        Some(size) => Some(&bytes[size..]),
        None => bytes.strip_prefix(b"\n"),
    }
}

fn after_prefix(bytes: &[u8]) -> Option<String> {
    let text = str::from_utf8(without_prefix(bytes)?).ok()?.trim_end();
    if text.is_empty() || text.contains(char::is_control) { None } else { Some(shortened(text)) }
}

/// The texts within a binary message, such as the names of methods, keys and values.
fn words_in_binary(bytes: &[u8]) -> Option<String> {
    if label::first_line(bytes).is_some() {
        return None;
    }
    let runs = bytes.split(|byte| !byte.is_ascii_alphanumeric() && !b" ._-/:".contains(byte));
    let words: Vec<_> = runs
        .filter(|run| run.len() >= SHORTEST_WORD)
        .flat_map(str::from_utf8)
        .take(WORDS)
        .collect();
    if words.is_empty() {
        return None;
    }
    let form = label::http2(bytes).unwrap_or_else(|| format!("{} bytes", bytes.len()));
    Some(shortened(&format!("{form} with {}", words.join(" "))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_reads_like_other_messages() {
        let vote = br#"{"term": 3, "type": "vote"}"#;
        let label = |parts: &[&[u8]]| of_json(&parts.concat());
        assert_eq!(label(&[vote]).unwrap(), "vote term=3");
        assert_eq!(label(&[&[0, 27], vote]).unwrap(), "vote term=3");
        assert_eq!(label(&[vote, b"\n{\"a\": [1]}\n"]).unwrap(), "vote term=3; a=[1]");
        assert_eq!(
            label(&[b"PUT / HTTP/1.1\r\n\r\n", vote]).unwrap(),
            "PUT / HTTP/1.1 [vote term=3]"
        );
        assert_eq!(label(&[&vote[..20]]), None);
    }

    #[test]
    fn a_binary_message_is_shown_by_its_words() {
        assert_eq!(
            words_in_binary(b"\x0e\xffRaft.Vote\x01a\x04c1.7").as_deref(),
            Some("18 bytes with Raft.Vote c1.7")
        );
        assert_eq!(words_in_binary(b"plain text\n"), None);
        assert_eq!(words_in_binary(b"\x01ab\xff"), None);
    }

    #[test]
    fn a_text_is_shown_without_its_length_and_its_colours() {
        for bytes in [&b"\0\0\0\x06vote 3"[..], b"\x06\0\0\0vote 3", b"\0\x06vote 3", b"\nvote 3\n"]
        {
            assert_eq!(after_prefix(bytes).as_deref(), Some("vote 3"));
        }
        for bytes in [&b"vote 3"[..], b"\0\x05vote 3", b"\0\x02\x01\x02", b"\n", b""] {
            assert_eq!(after_prefix(bytes), None);
        }
        assert_eq!(plain("\x1b[1;31merror\x1b[0m\tx\r"), "error x");
    }
}
