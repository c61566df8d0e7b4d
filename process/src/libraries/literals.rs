//! Writes values as the language of a library does: `None`, `"a"` and `{"k": [1, 2]}`.

use orrery_maelstrom::numbers;
use orrery_run::notation::Notation;
use orrery_run::text::one_line;
use orrery_sim::erased::AnyProtocol;
use orrery_sim::text::first_few;
use orrery_sim::{Labelled, Value};
use serde_json::Value as Json;

use super::Library;
use crate::body::{Body, Raw, Reply};
use crate::breach::shortened;
use crate::figure::text;
use crate::member::Message;

/// The most items that are shown of a list or an object.
const ITEMS: usize = 6;

impl Library {
    /// The notation for stories about its nodes.
    pub fn notation(self) -> Notation {
        match self {
            Self::Python => {
                Notation::new(|_, it| Self::Python.label(it), |it| Self::Python.state(it))
            }
            Self::Java => Notation::new(|_, it| Self::Java.label(it), |it| Self::Java.state(it)),
            Self::Go => Notation::new(|_, it| Self::Go.label(it), |it| Self::Go.state(it)),
            Self::Rust => Notation::new(|_, it| Self::Rust.label(it), |it| Self::Rust.state(it)),
        }
    }

    /// A checker's sentence, with the constants of JSON in this language. Text in quotes stays.
    pub fn respelled(self, sentence: &str) -> String {
        let is_in_word = |letter: char| letter.is_alphanumeric() || letter == '_';
        let mut result = String::new();
        let mut is_quoted = false;
        for piece in sentence.split_inclusive(|letter| !is_in_word(letter)) {
            let word = piece.trim_end_matches(|letter| !is_in_word(letter));
            let is_escaped = word.is_empty() && result.ends_with('\\');
            result += if is_quoted { word } else { self.constant(word) };
            result += &piece[word.len()..];
            is_quoted ^= piece.ends_with('"') && !is_escaped;
        }
        result
    }

    fn constant(self, word: &str) -> &str {
        match (self, word) {
            (Self::Python, "null") => "None",
            (Self::Python, "true") => "True",
            (Self::Python, "false") => "False",
            (Self::Go, "null") => "nil",
            _ => word,
        }
    }

    fn label(self, data: Labelled<'_, AnyProtocol>) -> Option<String> {
        Some(match data {
            Labelled::Message(message) => match message.get() {
                Message::Peer(body) => self.body(body),
                Message::Service(name, body) => format!("{} ({name})", self.body(body)),
                Message::Forwarded(client, body) => format!("{} (of {client})", self.body(body)),
            },
            Labelled::Note(body) | Labelled::Operation(body) => self.body(body.get()),
            Labelled::Output(reply) => self.body(&reply.get::<Reply>().0),
            Labelled::Record(record) => self.literal(&record.get::<Raw>().parse()),
            Labelled::Timer(_) => return None,
        })
    }

    /// The type and the fields: `put key="a" value=None`. Lists and objects come last, because they may be cut.
    pub(crate) fn body(self, body: &Body) -> String {
        let mut fields = Vec::from_iter(body.without(&["type"]));
        fields.sort_by_key(|(_, value)| value.is_array() || value.is_object());
        let fields =
            fields.iter().map(|(key, value)| format!("{}={}", text(key), self.literal(value)));
        let words: Vec<_> = [text(body.kind)].into_iter().chain(fields).collect();
        shortened(words.join(" ").trim())
    }

    pub(super) fn literal(self, json: &Json) -> String {
        if let Some(digits) = numbers::digits(json) {
            return digits.into();
        }
        match json {
            Json::String(string) => quoted(string),
            Json::Array(items) => format!("[{}]", listed(items.iter().map(|it| self.literal(it)))),
            Json::Object(fields) => {
                let entries =
                    fields.iter().map(|(key, it)| format!("{}: {}", quoted(key), self.literal(it)));
                format!("{{{}}}", listed(entries))
            }
            _ => self.constant(&json.to_string()).into(),
        }
    }

    /// A part of a node's state. A `Value` has fractions, keys and omissions as text, and Rust shows its own types so.
    fn state(self, value: &Value) -> String {
        let key = |key: &Value| match key {
            Value::Text(digits) if digits.parse::<i64>().is_ok() => digits.clone(),
            _ => self.state(key),
        };
        match value {
            Value::Null => self.constant("null").into(),
            Value::Text(text) => {
                let is_fraction = text.contains('.') && text.parse::<f64>().is_ok();
                let count = text.split(' ').next().and_then(|word| word.parse().ok());
                let is_omission = count.is_some_and(|count| *value == Value::ellipsis(count));
                if is_fraction || is_omission || self == Self::Rust {
                    one_line(text)
                } else {
                    quoted(text)
                }
            }
            Value::List(items) => format!("[{}]", listed(items.iter().map(|it| self.state(it)))),
            Value::Map(pairs) => {
                let field = |name: &str| {
                    pairs
                        .iter()
                        .find(|(key, _)| key.to_string().eq_ignore_ascii_case(name))
                        .map(|(_, it)| it)
                };
                // A stored `Message` would fill its row with what the story has shown already.
                if let [Some(kind), Some(src), Some(_)] = ["type", "src", "body"].map(field) {
                    return one_line(&format!("<{kind} from {src}>"));
                }
                let entries =
                    pairs.iter().map(|(name, it)| format!("{}: {}", key(name), self.state(it)));
                format!("{{{}}}", listed(entries))
            }
            _ => self.constant(&value.to_string()).into(),
        }
    }
}

fn quoted(string: &str) -> String {
    Json::from(text(string)).to_string()
}

fn listed(items: impl ExactSizeIterator<Item = String>) -> String {
    first_few(items, ITEMS, ", ", ", ..")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_string_never_looks_like_another_value() {
        let body = Body::of(json!({"type": "a", "map": {"1": [true, null]}, "text": "null"}));
        assert_eq!(Library::Python.body(&body), r#"a text="null" map={"1": [True, None]}"#);
        assert_eq!(
            Library::Go.respelled(r#"read "\" null", not null."#),
            r#"read "\" null", not nil."#
        );
    }
}
