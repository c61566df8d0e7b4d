//! Reads one field of any data, as hashes or as a tree. It can skip the front of a list in constant time, and it recognizes
//! sets without an order. Both need the type of the data, which `erased_serde` hides.

mod serializer;

use std::ops::Range;

use serde::Serialize;

use crate::support::digest::Digest;
use crate::support::value::Value;

/// What to read.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Query<'a> {
    path: &'a str,
    windows: &'a [Range<usize>],
    builds_tree: bool,
}

impl<'a> Query<'a> {
    /// Asks for the hashes of the field at `path`, or of all data if it is empty. A dot leads to an inner field or a variant.
    pub const fn hashes(path: &'a str) -> Self {
        Self { path, windows: &[], builds_tree: false }
    }

    /// Asks for the tree too.
    pub const fn tree(path: &'a str) -> Self {
        Self { path, windows: &[], builds_tree: true }
    }

    /// Reads only these elements of the first [collections](Reading::collections).
    #[must_use]
    pub const fn within(self, windows: &'a [Range<usize>]) -> Self {
        Self { windows, ..self }
    }

    /// A field behind a null or in another variant is null. `None` if the path is wrong, or leads through a map.
    pub fn read<T: Serialize>(self, data: &T) -> Option<Reading> {
        let mut reader = Reader::new(self);
        let result = data.serialize(&mut reader);
        reader.finish(result)
    }
}

/// A field that was read.
#[derive(Debug)]
#[non_exhaustive]
pub struct Reading {
    /// The hash of all that lies outside of the collections.
    pub rest: u128,
    /// The collections that lie in no other one.
    pub collections: Vec<Collection>,
    /// Null unless it was asked for. Its sets are sorted.
    pub tree: Value,
}

/// A list, map or set.
#[derive(Debug)]
#[non_exhaustive]
pub struct Collection {
    /// Whether the order of its elements has a meaning.
    pub is_list: bool,
    /// The index of the first element that was read.
    pub start: usize,
    /// The hash of each element that was read, with its key.
    pub hashes: Vec<u128>,
    /// The number of values that were read, at any depth.
    pub size: usize,
}

/// Why reading ends before the data does.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("the reading has ended")]
enum Stop {
    Found,
    Absent,
    Unreadable,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Null,
    Bool,
    Int,
    Text,
    List,
    Set,
    Map,
    Struct,
}

struct Reader<'a> {
    /// Its path is what remains of the way to the field.
    query: Query<'a>,
    /// Whether a null or a variant came after the last step of the path.
    may_appear: bool,
    digest: Digest,
    /// The number of collections that are open.
    depth: usize,
    /// The number of values since the outermost one was opened.
    leaves: usize,
    collections: Vec<Collection>,
    /// The finished parts of all open values.
    trees: Vec<Value>,
}

impl<'a> Reader<'a> {
    fn new(query: Query<'a>) -> Self {
        let digest = Digest::default();
        Self {
            query,
            may_appear: false,
            digest,
            depth: 0,
            leaves: 0,
            collections: vec![],
            trees: vec![],
        }
    }

    fn finish(mut self, result: Result<(), Stop>) -> Option<Reading> {
        match result.err().unwrap_or_else(|| self.outcome()) {
            Stop::Found => Some(Reading {
                rest: self.take_hash(),
                collections: self.collections,
                tree: self.trees.pop().unwrap_or(Value::Null),
            }),
            Stop::Absent => Query::hashes("").read(&()),
            Stop::Unreadable => None,
        }
    }

    #[inline]
    const fn is_seeking(&self) -> bool {
        !self.query.path.is_empty()
    }

    /// Takes the next step of the path, if it is `name`.
    fn enter(&mut self, name: &str) -> bool {
        let rest = match self.query.path.strip_prefix(name) {
            Some("") => "",
            Some(rest) if rest.starts_with('.') => &rest[1..],
            _ => return false,
        };
        self.query.path = rest;
        self.may_appear = false;
        true
    }

    /// The result, when the value of the last step has ended.
    const fn outcome(&self) -> Stop {
        if !self.is_seeking() {
            Stop::Found
        } else if self.may_appear {
            Stop::Absent
        } else {
            Stop::Unreadable
        }
    }

    #[inline]
    fn take_hash(&mut self) -> u128 {
        // Hashes are added up, so the last word must be mixed well.
        self.digest.word(0);
        self.digest.word(0);
        std::mem::take(&mut self.digest).bits()
    }

    #[inline]
    fn leaf(&mut self, kind: Kind, word: u64, tree: impl FnOnce() -> Value) {
        self.digest.pair(word, kind as u64);
        self.leaves += 1;
        if self.query.builds_tree {
            self.trees.push(tree());
        }
    }

    fn null(&mut self) {
        self.may_appear = true;
        self.leaf(Kind::Null, 0, || Value::Null);
    }

    fn int(&mut self, number: i128) {
        let bits = number.cast_unsigned();
        if bits >> 64 != 0 {
            self.digest.word((bits >> 64) as u64);
        }
        self.leaf(Kind::Int, bits as u64, || Value::Int(number));
    }

    fn text(&mut self, text: &str) {
        self.digest.bytes(text.as_bytes());
        self.leaf(Kind::Text, 0, || Value::Text(text.into()));
    }

    /// Gives the last value the name of its newtype, if it is a number.
    fn name_number(&mut self, name: &'static str) {
        if let Some(last) = self.trees.last_mut()
            && let Value::Int(number) = *last
        {
            *last = Value::Id(name, number);
        }
    }

    /// Returns the variant if it is a part of the field, and not of the way to it.
    fn begin_variant(&mut self, variant: &'static str) -> Option<&'static str> {
        if self.is_seeking() {
            self.may_appear = !self.enter(variant);
            return None;
        }
        self.digest.bytes(variant.as_bytes());
        Some(variant)
    }

    fn end_variant(&mut self, variant: Option<&'static str>) {
        if let Some(variant) = variant
            && let Some(content) = self.trees.pop()
        {
            self.trees.push(Value::Variant(variant, Box::new(content)));
        }
    }
}

/// A struct that is being read.
struct Fields<'r, 'a> {
    reader: &'r mut Reader<'a>,
    variant: Option<&'static str>,
}

impl<'r, 'a> Fields<'r, 'a> {
    fn new(reader: &'r mut Reader<'a>, name: &'static str, variant: Option<&'static str>) -> Self {
        if !reader.is_seeking() {
            reader.leaf(Kind::Struct, 0, || Value::Struct(name, vec![]));
        }
        Self { reader, variant }
    }

    /// Moves the last tree into its struct.
    fn attach(&mut self, key: &'static str) {
        if let Some(field) = self.reader.trees.pop()
            && let Some(Value::Struct(_, fields)) = self.reader.trees.last_mut()
        {
            fields.push((key, field));
        }
    }
}

/// A collection that is being read.
struct Elements<'r, 'a> {
    reader: &'r mut Reader<'a>,
    kind: Kind,
    variant: Option<&'static str>,
    window: Range<usize>,
    /// The index of the next element.
    next: usize,
    /// The digest of what came before the collection.
    before: Digest,
    /// The sum of the hashes, which does not depend on their order.
    sum: u128,
    first_tree: usize,
}

impl<'r, 'a> Elements<'r, 'a> {
    fn new(
        reader: &'r mut Reader<'a>,
        kind: Kind,
        variant: Option<&'static str>,
    ) -> Result<Self, Stop> {
        if reader.is_seeking() {
            return Err(Stop::Unreadable);
        }
        let mut window = 0..usize::MAX;
        if reader.depth == 0 {
            reader.leaves = 0;
            window = reader.query.windows.get(reader.collections.len()).cloned().unwrap_or(window);
            reader.collections.push(Collection {
                is_list: kind == Kind::List,
                start: window.start,
                hashes: Vec::with_capacity(32),
                size: 0,
            });
        }
        reader.depth += 1;
        let before = std::mem::take(&mut reader.digest);
        let first_tree = reader.trees.len();
        Ok(Self { reader, kind, variant, window, next: 0, before, sum: 0, first_tree })
    }

    #[inline]
    fn wants_next(&self) -> bool {
        self.window.contains(&self.next)
    }

    fn end_element(&mut self) {
        if self.reader.depth == 1 {
            let hash = self.reader.take_hash();
            if let Some(collection) = self.reader.collections.last_mut() {
                collection.hashes.push(hash);
                collection.size = self.reader.leaves;
            }
        } else if self.kind != Kind::List {
            self.sum = self.sum.wrapping_add(self.reader.take_hash());
        }
    }

    fn close(self) {
        let reader = self.reader;
        let hash = self.sum.wrapping_add(reader.digest.bits());
        reader.depth -= 1;
        reader.digest = self.before;
        reader.digest.pair(hash as u64, (hash >> 64) as u64);
        reader.digest.word(self.kind as u64);
        if !reader.query.builds_tree {
            return;
        }
        let mut parts = reader.trees.split_off(self.first_tree);
        if self.kind == Kind::Set {
            parts.sort_by_cached_key(|part| (part.as_int(), part.to_string()));
        }
        reader.trees.push(if self.kind == Kind::Map {
            let mut parts = parts.into_iter();
            Value::Map(std::iter::from_fn(|| parts.next().zip(parts.next())).collect())
        } else {
            Value::List(parts)
        });
        reader.end_variant(self.variant);
    }
}
