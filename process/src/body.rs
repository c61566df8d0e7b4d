//! JSON as data of the engine.
//!
//! Digests and sizes use the text that the program wrote. People and predicates see a body as if it were a variant of
//! an enum: `{"type":"vote","term":3}` is `vote { term: 3 }`.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Arc, Mutex, OnceLock};

use orrery_maelstrom::numbers;
use orrery_sim::Protocol;
use serde::ser::SerializeStructVariant;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use serde_json::{Map, Value as Json};

use crate::lock;

/// The largest number of bytes of a name that is shown.
const NAME_BYTES: usize = 80;
/// All names so far. They are never freed.
pub(crate) static NAMES: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());

/// A name with the lifetime that the engine requires of kinds, roles and fields. Each name is allocated once.
pub(crate) fn intern(name: &str) -> &'static str {
    let name = &name[..name.floor_char_boundary(NAME_BYTES)];
    let mut names = lock(&NAMES);
    names.get(name).copied().unwrap_or_else(|| {
        let name: &'static str = String::from(name).leak();
        names.insert(name);
        name
    })
}

/// A protocol whose requests, replies and notes are bodies.
pub(crate) trait OfBodies: Protocol<Operation = Body, Output = Reply, Note = Body> {}

impl<P: Protocol<Operation = Body, Output = Reply, Note = Body>> OfBodies for P {}

/// A JSON value as a program wrote it. It is passed on unchanged, so that no number loses digits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Raw(pub Arc<str>);

impl Raw {
    /// The value. One that is nested too deeply remains text.
    pub(crate) fn parse(&self) -> Json {
        numbers::parse(&self.0).unwrap_or_else(|_| Json::from(&*self.0))
    }
}

impl Serialize for Raw {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            Shown(&self.parse()).serialize(serializer)
        } else {
            serializer.serialize_str(&self.0)
        }
    }
}

impl<'de> Deserialize<'de> for Raw {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self(<&serde_json::value::RawValue>::deserialize(deserializer)?.get().into()))
    }
}

/// A parsed value for people and predicates. They see an integer above 127 bits as text.
pub(crate) struct Shown<'a>(pub &'a Json);

impl Serialize for Shown<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match (self.0, numbers::digits(self.0)) {
            (_, Some(digits)) => match digits.parse() {
                Ok(number) => serializer.serialize_i128(number),
                Err(_) => serializer.serialize_str(digits),
            },
            (Json::Array(items), _) => serializer.collect_seq(items.iter().map(Shown)),
            (Json::Object(fields), _) => {
                serializer.collect_map(fields.iter().map(|(key, value)| (key, Shown(value))))
            }
            (other, _) => other.serialize(serializer),
        }
    }
}

/// The body of a message: an object with a `type`.
#[derive(Clone)]
pub(crate) struct Body {
    pub kind: &'static str,
    raw: Raw,
    /// Empty for messages between nodes, which are only passed on.
    parsed: OnceLock<Arc<Json>>,
}

impl Body {
    pub(crate) fn new(kind: &str, raw: Raw) -> Self {
        Self { kind: intern(kind), raw, parsed: OnceLock::new() }
    }

    /// The body with this content. Its type comes first, so that it reads back from a file as the same text.
    pub(crate) fn of(mut json: Json) -> Self {
        let kind = intern(json["type"].as_str().unwrap_or_default());
        if let Some(fields) = json.as_object_mut() {
            fields.shift_insert(0, String::from("type"), kind.into());
        }
        Self {
            kind,
            raw: Raw(numbers::write(json.to_string()).into()),
            parsed: Arc::new(json).into(),
        }
    }

    pub(crate) fn text(&self) -> &str {
        &self.raw.0
    }

    pub(crate) fn json(&self) -> &Arc<Json> {
        self.parsed.get_or_init(|| Arc::new(self.raw.parse()))
    }

    /// The content without these keys.
    pub(crate) fn without(&self, keys: &[&str]) -> Map<String, Json> {
        let Json::Object(mut fields) = self.raw.parse() else { return Map::new() };
        fields.retain(|key, _| !keys.contains(&key.as_str()));
        fields
    }

    /// The content without the keys that match a reply to its request.
    pub(crate) fn content(&self) -> Json {
        self.without(&["msg_id", "in_reply_to"]).into()
    }

    /// Serializes the body, with `label` as its first field.
    pub(crate) fn serialize_with<S: Serializer>(
        &self,
        label: Option<(&'static str, &str)>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        if !serializer.is_human_readable() {
            return serializer.serialize_newtype_variant("", 0, self.kind, &(label, self.text()));
        }
        let fields = self.without(&["type"]);
        let count = fields.len() + usize::from(label.is_some());
        if count == 0 {
            return serializer.serialize_unit_variant("", 0, self.kind);
        }
        let mut variant = serializer.serialize_struct_variant("", 0, self.kind, count)?;
        if let Some((key, value)) = label {
            variant.serialize_field(key, value)?;
        }
        for (key, value) in &fields {
            variant.serialize_field(intern(key), &Shown(value))?;
        }
        variant.end()
    }

    /// Reads an operation as scenarios write it.
    pub(crate) fn of_operation(written: &Json) -> Result<Self, String> {
        let single = written.as_object().filter(|table| table.len() == 1);
        let (kind, mut fields) = match (written, single.and_then(|table| table.iter().next())) {
            (Json::String(kind), _) => (kind, Map::new()),
            (_, Some((kind, Json::Object(fields)))) => (kind, fields.clone()),
            _ if written["type"].is_string() => return Ok(Self::of(written.clone())),
            _ => {
                return Err(String::from(
                    "the operation has no type: write `{ type = \"echo\", echo = \"hello\" }`",
                ));
            }
        };
        fields.insert(String::from("type"), kind.as_str().into());
        Ok(Self::of(fields.into()))
    }
}

impl PartialEq for Body {
    fn eq(&self, other: &Self) -> bool {
        self.raw == other.raw
    }
}

impl Eq for Body {}

impl fmt::Debug for Body {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.text())
    }
}

impl Serialize for Body {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.serialize_with(None, serializer)
    }
}

impl<'de> Deserialize<'de> for Body {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::of_operation(&Json::deserialize(deserializer)?).map_err(de::Error::custom)
    }
}

/// A reply to a client. One with nothing but a `value` is that value to the checkers of registers, sets and queues.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Reply(pub Body);

impl Serialize for Reply {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let fields = self.0.json().as_object().filter(|fields| fields.len() == 2);
        match fields.and_then(|fields| fields.get("value")) {
            Some(value) if serializer.is_human_readable() => {
                serializer.serialize_newtype_variant("", 0, self.0.kind, &Shown(value))
            }
            _ => self.0.serialize(serializer),
        }
    }
}

#[cfg(test)]
mod tests {
    use orrery_sim::{Digest, Kind, Value};
    use serde_json::json;

    use super::*;

    #[test]
    fn a_body_looks_like_a_variant_and_may_contain_floats() {
        let vote = Body::of(json!({"term": 3, "type": "vote", "weight": 0.5}));
        assert_eq!(Value::of(&vote).to_string(), "vote { term: 3, weight: 0.5 }");
        assert_eq!(Kind::of(&vote).name, "vote");
        let veto = Body::of(json!({"term": 3, "type": "veto", "weight": 0.5}));
        assert_ne!(Digest::of(&vote).unwrap(), Digest::of(&veto).unwrap());
    }

    #[test]
    fn an_operation_reads_back_from_its_serialized_form() {
        for json in [json!({"type": "read"}), json!({"key": 1, "type": "write", "value": [2]})] {
            let body = Body::of(json);
            assert_eq!(Body::of_operation(&serde_json::to_value(&body).unwrap()), Ok(body));
        }
        assert!(Body::of_operation(&json!({"key": 1})).is_err());
    }
}
