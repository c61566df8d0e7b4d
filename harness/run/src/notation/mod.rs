//! Writes values for people. Counterexamples, figures and the debugger share this form.

pub(crate) mod effect;
pub(crate) mod note;
pub(crate) mod readable;
pub mod words;

use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::internal::sort_by_key;
use orrery_sim::text::first_few;
use orrery_sim::{Labelled, Node, NodeId, Protocol, Value, World};

use crate::notation::readable::readable;
use crate::notation::words::{PrintedLine, Words};
use crate::text::wrap::clipped;

pub use effect::{EffectKind, EffectRow};
pub use note::NoteRow;

type Label = fn(&<AnyProtocol as Protocol>::Config, Labelled<'_, AnyProtocol>) -> Option<String>;

/// The way in which a programming language writes values.
#[derive(Clone, Copy, Debug)]
pub struct Notation {
    label: Label,
    value: fn(&Value) -> String,
    printed_line: PrintedLine<AnyProtocol>,
}

impl Notation {
    /// The most items that are written of a list or map.
    pub const MAX_ITEMS: usize = 48;

    /// The protocol's labels, and states such as `(id=c1.3 votes=[n1 n2] leader=None)`.
    pub const RUST: Self =
        Self::new(AnyNode::label_with, |value| compact(&readable(value.clone()), "None"));
    /// The same for a program whose language is unknown.
    pub const JSON: Self =
        Self::new(AnyNode::label_with, |value| compact(&readable(value.clone()), "null"));

    /// `label` writes messages, notes and records, and `value` the parts of a node's state.
    pub const fn new(label: Label, value: fn(&Value) -> String) -> Self {
        Self { label, value, printed_line: |_| None }
    }

    /// The same for nodes that report what they print as notes. `printed_line` gives the line of such a note.
    pub const fn with_printed_lines(self, printed_line: PrintedLine<AnyProtocol>) -> Self {
        Self { printed_line, ..self }
    }

    /// A part of a node's state.
    pub fn write(self, value: &Value) -> String {
        (self.value)(value)
    }

    /// A value within `width` columns. A long one loses its empty fields, and then its end.
    pub fn brief(self, value: &Value, width: usize) -> String {
        let whole = self.write(value);
        if whole.len() <= width {
            return whole;
        }
        let mut value = value.clone();
        put_short_fields_first(&mut value);
        clipped(&self.write(&value), width)
    }

    /// The words for the messages, notes and records of `world`.
    pub fn words(self, world: &World<AnyNode>) -> Words<'_, AnyProtocol> {
        Words::with(world.config(NodeId(1)), self.label, self.printed_line)
    }
}

/// Removes the empty fields of structs, and keeps a collection from pushing the other fields out of a row.
fn put_short_fields_first(value: &mut Value) {
    let is_collection = |value: &Value| matches!(value, Value::List(_) | Value::Map(_));
    match value {
        Value::Struct(_, fields) => {
            fields.retain(|(_, field)| *field != Value::Null && !field.is_empty());
            sort_by_key(fields, |(_, field)| is_collection(field));
            for (_, field) in fields {
                put_short_fields_first(field);
            }
        }
        Value::Map(entries) => sort_by_key(entries, |(_, entry)| is_collection(entry)),
        Value::List(items) => items.iter_mut().for_each(put_short_fields_first),
        Value::Variant(_, content) => put_short_fields_first(content),
        _ => {}
    }
}

/// Whether a struct is a node or client with a few numbers, as a ballot or an id is. It then counts as one value.
pub fn is_ballot(value: &Value) -> bool {
    let Value::Struct(name, fields) = value else { return false };
    let has_id = fields.iter().any(|(name, value)| {
        matches!(value, Value::Id("NodeId" | "ClientId", _)) || matches!(*name, "node" | "pid")
    });
    // Longer ones are mostly records, whose fields need their names.
    let most = if name.contains("Ballot") || name.ends_with("Id") { 4 } else { 2 };
    has_id
        && (2..=most).contains(&fields.len())
        && fields.iter().all(|(_, value)| value.as_int().is_some())
}

/// The label of data whose protocol gives it none: `Prepare key=a ballot=1.n2`.
pub fn default_label(value: Value) -> String {
    let value = readable(value);
    match &value {
        Value::Null | Value::Text(_) => value.into_text(),
        _ => with_fields(&value).unwrap_or_else(|| compact(&value, "None")),
    }
}

/// The name and the fields of a struct or variant. `None` if it has no named fields.
fn with_fields(value: &Value) -> Option<String> {
    match value {
        Value::Struct(name, fields) => {
            let fields = fields.iter().map(|(name, it)| format!(" {name}={}", compact(it, "None")));
            Some(std::iter::once(String::from(*name)).chain(fields).collect())
        }
        Value::Variant(name, content) => match &**content {
            Value::Struct(inner, _) if inner != name && is_ballot(content) => None,
            Value::Struct(_, fields) => with_fields(&Value::Struct(name, fields.clone())),
            _ => Some(format!("{name} {}", with_fields(content)?)),
        },
        _ => None,
    }
}

fn compact(value: &Value, null: &str) -> String {
    let inner = |value| compact(value, null);
    let named = |fields: &[(&str, Value)]| {
        joined(fields.iter().map(|(name, it)| format!("{name}={}", compact(it, null))), " ")
    };
    match value {
        Value::Null => null.into(),
        Value::Text(text) if looks_like_no_text(text) => format!("\"{text}\""),
        Value::List(items) => {
            let has_space = |item: &Value| matches!(item, Value::Text(text) if text.contains(' '));
            let separator = if items.iter().any(has_space) { ", " } else { " " };
            format!("[{}]", joined(items.iter().map(inner), separator))
        }
        Value::Map(entries) => {
            let entries = entries.iter().map(|(key, it)| format!("{}={}", bare(key), inner(it)));
            format!("{{{}}}", joined(entries, " "))
        }
        Value::Struct(_, fields) if is_ballot(value) => {
            joined(fields.iter().map(|(_, it)| it.to_string()), ".")
        }
        Value::Struct(_, fields) => format!("({})", named(fields)),
        Value::Variant(name, content) => match &**content {
            Value::Null => String::from(*name),
            Value::Struct(own, fields) if own == name || !is_ballot(content) => {
                format!("{name}({})", named(fields))
            }
            Value::List(items) => format!("{name}({})", joined(items.iter().map(inner), ", ")),
            _ => format!("{name}({})", inner(content)),
        },
        Value::Bool(_) | Value::Int(_) | Value::Text(_) | Value::Id(..) => value.to_string(),
    }
}

fn joined(items: impl ExactSizeIterator<Item = String>, separator: &str) -> String {
    first_few(items, Notation::MAX_ITEMS, separator, " ..")
}

/// The key of a map. It has no quotes, because JSON turns all keys into text.
pub fn key_text(key: &Value) -> String {
    bare(&readable(key.clone()))
}

fn bare(key: &Value) -> String {
    match key {
        Value::Text(text) => text.clone(),
        Value::Struct(_, fields) if !is_ballot(key) => {
            joined(fields.iter().map(|(_, value)| bare(value)), " ")
        }
        _ => compact(key, "None"),
    }
}

fn looks_like_no_text(text: &str) -> bool {
    matches!(text, "" | "null" | "None" | "true" | "false") || text.parse::<i64>().is_ok()
}
