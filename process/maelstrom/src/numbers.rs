//! Reads and writes JSON without changing a number.
//!
//! A [`Json`] cannot hold an integer above 64 bits, and its parser may miss a double by one bit. Such an integer is kept
//! as a string that begins with a noncharacter, which Unicode reserves for internal use.
//!
//! The feature of `serde_json` for such numbers would change how every crate of a user's build serializes them.

use std::fmt::Write;

use crate::Json;

const MARK: char = '\u{fdd0}';

/// Parses JSON. Only [`write()`] gives its large integers back.
///
/// # Errors
/// Returns an error if the text is not JSON.
pub fn parse(text: &str) -> serde_json::Result<Json> {
    let Some(marked) = marked(text) else { return serde_json::from_str(text) };
    let mut json = serde_json::from_str(&marked)?;
    restore_doubles(&mut json);
    Ok(json)
}

/// The JSON `text` of a parsed value, with its large integers as numbers.
pub fn write(text: String) -> String {
    if !text.contains(MARK) {
        return text;
    }
    let start = format!("\"{MARK}");
    let mut parts = text.split(&start);
    let mut written = String::from(parts.next().unwrap_or_default());
    for part in parts {
        match part.split_once('"').filter(|(digits, _)| is_number(digits)) {
            Some((digits, rest)) => written.extend([digits, rest]),
            None => written.extend([&start, part]),
        }
    }
    written
}

/// The digits of a parsed value, if it is a number that a [`Json`] cannot hold.
pub fn digits(json: &Json) -> Option<&str> {
    json.as_str()?.strip_prefix(MARK).filter(|digits| is_number(digits))
}

fn is_number(word: &str) -> bool {
    word.ends_with(|last: char| last.is_ascii_digit()) && word.parse::<f64>().is_ok()
}

/// The text with all numbers but 64-bit integers as marked strings, if it has such numbers.
fn marked(text: &str) -> Option<String> {
    let (bytes, mut marked, mut copied, mut at) = (text.as_bytes(), String::new(), 0, 0);
    while at < bytes.len() {
        let start = at;
        at += 1;
        if bytes[start] == b'"' {
            while at < bytes.len() && bytes[at] != b'"' {
                at += 1 + usize::from(bytes[at] == b'\\');
            }
            at += 1;
        } else if matches!(bytes[start], b'-' | b'0'..=b'9') {
            while matches!(bytes.get(at), Some(b'0'..=b'9' | b'.' | b'e' | b'E' | b'+' | b'-')) {
                at += 1;
            }
            let word = &text[start..at];
            if word.parse::<i64>().is_err() && word.parse::<u64>().is_err() && is_number(word) {
                let _ = write!(marked, "{}\"{MARK}{word}\"", &text[copied..start]);
                copied = at;
            }
        }
    }
    (0 < copied).then(|| marked + &text[copied..])
}

fn restore_doubles(json: &mut Json) {
    let double = digits(json).filter(|word| word.contains(['.', 'e', 'E']));
    if let Some(number) = double.and_then(|word| serde_json::Number::from_f64(word.parse().ok()?)) {
        *json = number.into();
    } else if let Json::Array(items) = json {
        items.iter_mut().for_each(restore_doubles);
    } else if let Json::Object(fields) = json {
        fields.values_mut().for_each(restore_doubles);
    }
}
