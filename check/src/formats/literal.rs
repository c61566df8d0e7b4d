//! Parses a single value, as a user types it.

use super::edn::Edn;
use super::json::Json;
use super::notation::Notation;
use super::source::Stop;
use crate::record::Value;

/// Returns the value that `text` has in JSON or EDN, or else the text itself.
///
/// ```
/// use orrery_check::{formats::literal, record::Value};
///
/// assert_eq!(literal("0"), Value::Int(0));
/// assert_eq!(literal("nil"), Value::Nil);
/// assert_eq!(literal("{:x 0, :y 0}").field("y"), Some(&Value::Int(0)));
/// assert_eq!(literal("hello"), Value::Text("hello".to_owned()));
/// ```
pub fn literal(text: &str) -> Value {
    typed(text).unwrap_or_else(|_| Value::Text(text.to_owned()))
}

/// Parses a value like `literal`, but a text that begins like a map, a list or a quoted string must be a
/// valid one.
///
/// ```
/// use orrery_check::{formats::typed, record::Value};
///
/// assert_eq!(typed("hello"), Ok(Value::Text("hello".to_owned())));
/// assert_eq!(typed("{x 0"), Err("`{x 0` begins like a map, and its end is missing".to_owned()));
/// ```
///
/// # Errors
/// Returns a description of the syntax error if it is not.
pub fn typed(text: &str) -> Result<Value, String> {
    // A word ends only at a following character, so a space is added after the last one.
    let padded = format!("{} ", text.trim());
    let bytes = padded.as_bytes();
    let begins_like = match *bytes {
        [b'{', ..] => Some("a map"),
        [b'[' | b'(', ..] => Some("a list"),
        [b'#', b'{', ..] => Some("a set"),
        [b'"' | b'\'', ..] => Some("a text in quotes"),
        _ => None,
    };
    let wrong = match whole::<Json<'_>>(bytes).or_else(|_| whole::<Edn<'_>>(bytes)) {
        Ok(Value::Keyword(_)) if bytes[0] == b'\'' => "EDN and JSON have double quotes".to_owned(),
        Ok(Value::Keyword(_)) if !text.starts_with(':') => return Ok(Value::Text(text.to_owned())),
        Ok(value) => match joined(&value) {
            Some(word) => format!("`{word}` is one word: a map is written {{x 0, y 0}}"),
            None => return Ok(value),
        },
        Err(wrong) => wrong,
    };
    match begins_like {
        Some(what) => Err(format!("`{}` begins like {what}, and {wrong}", text.trim())),
        None => Ok(Value::Text(text.to_owned())),
    }
}

/// Parses a value that must take the whole text.
fn whole<'a, N: Notation<'a>>(bytes: &'a [u8]) -> Result<Value, String> {
    let mut notation = N::new(bytes);
    match notation.value() {
        Ok(_) if notation.at() < bytes.len() => Err("text follows its end".to_owned()),
        Ok(value) => Ok(value),
        Err(Stop::Incomplete | Stop::Blank) => Err("its end is missing".to_owned()),
        Err(Stop::Wrong(wrong)) => {
            let before = String::from_utf8_lossy(&bytes[..wrong.0]).chars().count();
            Err(format!("at character {}, {}", before + 1, wrong.1))
        }
    }
}

/// Returns a key of the map that contains `=`, such as `x=0`. Other languages read this as a key and a value.
fn joined(value: &Value) -> Option<&str> {
    let Value::Map(entries) = value else { return None };
    let mut keys = entries.iter().filter_map(|(key, _)| match key {
        Value::Keyword(name) => Some(&**name),
        _ => None,
    });
    keys.find(|name| name.contains('='))
}
