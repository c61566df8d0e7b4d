//! Any [`Data`](crate::Data) as a tree, for the debugger, predicates and recordings.

pub(crate) mod difference;
mod fingerprint;
pub(crate) mod long_map;
pub(crate) mod parts;
mod renamed;
pub(crate) mod stamp;
mod tree;

use std::fmt::{self, Write as _};

use serde::ser::{Serialize, SerializeMap, SerializeSeq, Serializer};

use tree::TreeSerializer;

/// A tree made from a serializable value. Unlike JSON it keeps the names of newtypes and variants. So `Term(3)` prints
/// as `t3`, and an enum keeps its kind.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value {
    /// `None` or `()`.
    Null,
    /// A boolean.
    Bool(bool),
    /// An integer of any width.
    Int(i128),
    /// A text.
    Text(String),
    /// An integer in a newtype, such as `Term(3)`.
    Id(&'static str, i128),
    /// A list, tuple or set.
    List(Vec<Value>),
    /// A map, in its own order.
    Map(Vec<(Value, Value)>),
    /// A struct: its name and fields.
    Struct(&'static str, Vec<(&'static str, Value)>),
    /// A variant of an enum: its name and its content (`Null`, one value, a `List` or a `Struct`).
    Variant(&'static str, Box<Value>),
}

impl Value {
    /// The tree of `data`. Floats become [`Value::Text`]; [`digest`](crate::digest) refuses them.
    pub fn of<T: Serialize + ?Sized>(data: &T) -> Self {
        Self::brief(data, usize::MAX)
    }

    /// The tree of what the digest of `data` covers. The form that people read may leave parts out.
    pub fn whole<T: Serialize + ?Sized>(data: &T) -> Self {
        Self::built_by(data, TreeSerializer { is_readable: false, ..TreeSerializer::READABLE })
    }

    /// The tree of `data` for display. Lists and maps of more than twice `most` elements are shortened: the first
    /// elements are replaced by their number, and at least `most` are left. The number left out changes rarely while a
    /// list grows, so that the trees of two moments can be compared.
    pub fn brief<T: Serialize + ?Sized>(data: &T, most: usize) -> Self {
        Self::built_by(data, TreeSerializer { most, ..TreeSerializer::READABLE })
    }

    /// The tree of `data`. If it is a struct, only the wanted fields are included.
    pub(crate) fn of_fields<T: Serialize>(data: &T, is_wanted: &dyn Fn(&str) -> bool) -> Self {
        Self::built_by(
            data,
            TreeSerializer { is_wanted: Some(is_wanted), ..TreeSerializer::READABLE },
        )
    }

    /// The tree of `data`, in which a struct has at least the wanted fields. One that `skip_serializing_if` leaves out is `Null`.
    #[doc(hidden)]
    pub fn of_declared_fields<T: Serialize>(data: &T, is_wanted: &dyn Fn(&str) -> bool) -> Self {
        let is_wanted = Some(is_wanted);
        Self::built_by(
            data,
            TreeSerializer { is_wanted, shows_skipped: true, ..TreeSerializer::READABLE },
        )
    }

    fn built_by<T: Serialize + ?Sized>(data: &T, serializer: TreeSerializer<'_>) -> Self {
        data.serialize(serializer).unwrap_or_else(|error| Self::Text(error.0))
    }

    /// How many of `len` elements [`Value::brief`] leaves out.
    pub const fn left_out(len: usize, most: usize) -> usize {
        if most.saturating_mul(2) < len { (len - most) / most * most } else { 0 }
    }

    /// The placeholder for elements that are left out. It is the first element of a list, or the value of the first key
    /// of a map, `...`.
    pub fn ellipsis(left_out: usize) -> Self {
        Self::Text(format!("{left_out} more before these"))
    }

    /// The field `name` of a struct, of a variant with fields, or of a map with text keys. For a variant with one
    /// unnamed value, the field of that value.
    pub fn field(&self, name: &str) -> Option<&Self> {
        match self {
            Self::Struct(_, fields) => fields.iter().find(|(key, _)| *key == name).map(|(_, v)| v),
            Self::Variant(_, inner) => inner.field(name),
            Self::Map(pairs) => pairs.iter().find(|(key, _)| key.is_text(name)).map(|(_, v)| v),
            Self::Null
            | Self::Bool(_)
            | Self::Int(_)
            | Self::Text(_)
            | Self::Id(..)
            | Self::List(_) => None,
        }
    }

    /// Removes the field `name` from a struct, or from the struct inside a variant, and leaves `Null` in its place.
    pub fn take_field(&mut self, name: &str) -> Option<Self> {
        match self {
            Self::Struct(_, fields) => {
                let field = fields.iter_mut().find(|(key, _)| *key == name);
                field.map(|(_, value)| std::mem::replace(value, Self::Null))
            }
            Self::Variant(_, inner) => inner.take_field(name),
            Self::Null
            | Self::Bool(_)
            | Self::Int(_)
            | Self::Text(_)
            | Self::Id(..)
            | Self::List(_)
            | Self::Map(_) => None,
        }
    }

    /// The tree on one line, as `Display` writes it. A text is returned as it is.
    pub fn into_text(self) -> String {
        if let Self::Text(text) = self { text } else { self.to_string() }
    }

    /// The number of elements of a list or map, or of characters of a text.
    pub fn len(&self) -> Option<usize> {
        match self {
            Self::List(items) => Some(items.len()),
            Self::Map(pairs) => Some(pairs.len()),
            Self::Text(text) => Some(text.chars().count()),
            Self::Variant(_, inner) => inner.len(),
            Self::Null | Self::Bool(_) | Self::Int(_) | Self::Id(..) | Self::Struct(..) => None,
        }
    }

    /// Whether [`Value::len`] is zero.
    pub fn is_empty(&self) -> bool {
        self.len() == Some(0)
    }

    /// The number of an integer or an id.
    pub fn as_int(&self) -> Option<i128> {
        match self {
            Self::Int(number) | Self::Id(_, number) => Some(*number),
            Self::Null
            | Self::Bool(_)
            | Self::Text(_)
            | Self::List(_)
            | Self::Map(_)
            | Self::Struct(..)
            | Self::Variant(..) => None,
        }
    }

    /// The name of a variant, such as `AppendEntries`.
    pub fn kind(&self) -> Option<&'static str> {
        if let Self::Variant(name, _) = self { Some(name) } else { None }
    }

    fn is_text(&self, text: &str) -> bool {
        matches!(self, Self::Text(held) if held == text)
    }
}

/// Takes away the first `elements`, which [`Value::brief`] leaves out, and returns their number. For a list this takes constant time.
fn without_first(elements: &mut impl Iterator, most: usize) -> usize {
    let (length, upper_bound) = elements.size_hint();
    // Like serde, this knows a length only if both bounds agree.
    let left_out = if upper_bound == Some(length) { Value::left_out(length, most) } else { 0 };
    if left_out > 0 {
        elements.nth(left_out - 1);
    }
    left_out
}

impl fmt::Display for Value {
    /// The tree on one line, formatted as by `Debug`: `AppendEntries { term: t2, entries: [] }`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Null => f.write_str("-"),
            Self::Bool(truth) => write!(f, "{truth}"),
            Self::Int(number) => write!(f, "{number}"),
            Self::Text(text) => f.write_str(text),
            Self::Id(name, number) => {
                id_letter(name).try_for_each(|letter| f.write_char(letter))?;
                write!(f, "{number}")
            }
            Self::List(items) => enclosed(f, ["[", "]"], items, |f, item| item.fmt(f)),
            Self::Map(pairs) => enclosed(f, ["{", "}"], pairs, |f, (key, value)| {
                key.fmt(f)?;
                f.write_str(": ")?;
                value.fmt(f)
            }),
            Self::Struct(name, fields) => {
                f.write_str(name)?;
                enclosed(f, [" { ", " }"], fields, |f, (key, value)| {
                    f.write_str(key)?;
                    f.write_str(": ")?;
                    value.fmt(f)
                })
            }
            Self::Variant(name, inner) => {
                let items = match &**inner {
                    Self::Null => return f.write_str(name),
                    Self::Struct(..) => return inner.fmt(f),
                    Self::List(items) => items,
                    single => std::slice::from_ref(single),
                };
                f.write_str(name)?;
                enclosed(f, ["(", ")"], items, |f, item| item.fmt(f))
            }
        }
    }
}

/// Writes the items between two brackets, with commas between them.
fn enclosed<T>(
    f: &mut fmt::Formatter<'_>,
    [opening, closing]: [&str; 2],
    items: &[T],
    write: impl Fn(&mut fmt::Formatter<'_>, &T) -> fmt::Result,
) -> fmt::Result {
    f.write_str(opening)?;
    for (position, item) in items.iter().enumerate() {
        if position > 0 {
            f.write_str(", ")?;
        }
        write(f, item)?;
    }
    f.write_str(closing)
}

/// The letter with which ids of this newtype print: the first letter of its name in lower case (`t` for `Term`).
fn id_letter(name: &str) -> impl Iterator<Item = char> {
    name.chars().take(1).flat_map(char::to_lowercase)
}

impl Serialize for Value {
    /// As in JSON: ids as their text, and a variant as a map from its name to its content.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Null => serializer.serialize_unit(),
            Self::Bool(truth) => serializer.serialize_bool(*truth),
            Self::Int(number) => match i64::try_from(*number) {
                Ok(number) => serializer.serialize_i64(number),
                Err(_) => serializer.collect_str(number),
            },
            Self::Text(text) => serializer.serialize_str(text),
            Self::Id(..) => serializer.collect_str(self),
            Self::List(items) => {
                let mut list = serializer.serialize_seq(Some(items.len()))?;
                items.iter().try_for_each(|item| list.serialize_element(item))?;
                list.end()
            }
            Self::Map(pairs) => {
                let mut map = serializer.serialize_map(Some(pairs.len()))?;
                for (key, value) in pairs {
                    map.serialize_entry(&key.to_string(), value)?;
                }
                map.end()
            }
            Self::Struct(_, fields) => {
                let mut map = serializer.serialize_map(Some(fields.len()))?;
                for (key, value) in fields {
                    map.serialize_entry(key, value)?;
                }
                map.end()
            }
            Self::Variant(name, inner) if **inner == Self::Null => serializer.serialize_str(name),
            Self::Variant(name, inner) => {
                let mut map = serializer.serialize_map(Some(1))?;
                map.serialize_entry(name, inner)?;
                map.end()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde::Serialize;

    use super::*;

    #[derive(Serialize)]
    struct Term(u64);

    #[derive(Serialize)]
    enum Message {
        Vote { term: Term, granted: bool },
        Ping(u8),
        Stop,
    }

    #[test]
    fn a_tree_keeps_names_and_prints_in_one_line() {
        let vote = Value::of(&Message::Vote { term: Term(3), granted: true });
        assert_eq!(vote.to_string(), "Vote { term: t3, granted: true }");
        assert_eq!(vote.kind(), Some("Vote"));
        assert_eq!(vote.field("term").and_then(Value::as_int), Some(3));
        assert_eq!(Value::of(&Message::Ping(7)).to_string(), "Ping(7)");
        assert_eq!(Value::of(&Message::Stop).to_string(), "Stop");
        assert_eq!(Value::of(&(1, [2, 3])).to_string(), "[1, [2, 3]]");
        assert_eq!(Value::of(&[(1, 2)]).len(), Some(1));
    }

    #[test]
    fn a_brief_tree_leaves_out_the_first_elements_by_the_round_number() {
        let whole: Vec<u64> = (0..20).collect();
        assert_eq!(Value::brief(&whole, 10), Value::of(&whole));
        for len in [21, 25, 29] {
            let list: Vec<u64> = (0..len).collect();
            let Value::List(items) = Value::brief(&list, 10) else { panic!("a list") };
            assert_eq!(items[0], Value::Text(String::from("10 more before these")));
            assert_eq!(items[1..], list[10..].iter().map(Value::of).collect::<Vec<_>>()[..]);
        }
        let map: std::collections::BTreeMap<u64, bool> = (0..35).map(|key| (key, true)).collect();
        let Value::Map(pairs) = Value::brief(&map, 10) else { panic!("a map") };
        assert_eq!((pairs.len(), &pairs[1].0), (16, &Value::Int(20)));
    }

    #[test]
    fn only_fields_at_the_top_are_left_out() {
        #[derive(serde::Serialize)]
        struct Pair<T> {
            kept: T,
            other: u8,
        }
        let is_wanted = |field: &str| field == "kept";
        let inner = Pair { kept: 1, other: 2 };
        assert_eq!(Value::of_fields(&[&inner], &is_wanted), Value::of(&[&inner]));
        let variant = Ok::<_, ()>(&inner);
        assert_eq!(Value::of_fields(&variant, &is_wanted), Value::of(&variant));
        let tree = Value::of_fields(&Pair { kept: &inner, other: 3 }, &is_wanted);
        assert_eq!(tree, Value::Struct("Pair", vec![("kept", Value::of(&inner))]));
    }
}
