//! Looks at data one level at a time, so that a recorder can find what has changed without building a tree.
//!
//! This code is compiled for each type of data, so it only enumerates. What is done with the parts is compiled once.

use std::fmt;

use serde::ser::{self, Serialize, Serializer};

use super::fingerprint::fingerprint;
use super::{Value, without_first};

/// Serializable data of any type, or a part of it. In each method, long lists and maps are shortened as by [`Value::brief`].
pub trait Part {
    /// Its tree.
    fn tree(&self, most: usize) -> Value;

    /// A hash that changes if its tree does. It differs between processes, so never store it.
    fn fingerprint(&self, most: usize) -> u128;

    /// Calls `visit` with each of its direct parts, in order. Returns `None` if it is a leaf, or has no parts that can be visited.
    fn split(&self, most: usize, visit: &mut dyn FnMut(Label<'_>, &dyn Part)) -> Option<Shape>;
}

impl<T: Serialize> Part for T {
    fn tree(&self, most: usize) -> Value {
        Value::brief(self as &dyn erased_serde::Serialize, most)
    }

    fn fingerprint(&self, most: usize) -> u128 {
        fingerprint(self, most)
    }

    fn split(&self, most: usize, visit: &mut dyn FnMut(Label<'_>, &dyn Part)) -> Option<Shape> {
        let shape = Shape { variant: None, container: Container::List, left_out: 0 };
        self.serialize(Splitter { most, visit, shape, skip: 0 }).ok()
    }
}

/// How a part is named within its container.
#[derive(Clone, Copy)]
pub enum Label<'a> {
    /// It is this field of a struct.
    Field(&'static str),
    /// It is the value of this key in a map.
    Key(&'a dyn Part),
    /// It has only its position.
    None,
}

/// What holds the parts of some data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shape {
    /// The variant around the container, such as `Leader` in `Leader { term }` or `Pair` in `Pair(1, 2)`.
    pub variant: Option<&'static str>,
    /// The container.
    pub container: Container,
    /// How many of its first parts are left out.
    pub left_out: usize,
}

/// A kind of [`Value`] that has parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Container {
    /// A list, tuple or set.
    List,
    /// A map.
    Map,
    /// A struct with this name.
    Struct(&'static str),
    /// A variant with this name and a single unnamed value, such as `Ping(7)`.
    Variant(&'static str),
}

/// The data cannot be split.
#[derive(Debug)]
struct Leaf;

impl fmt::Display for Leaf {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the data has no parts")
    }
}

impl std::error::Error for Leaf {}

impl ser::Error for Leaf {
    fn custom<T: fmt::Display>(_: T) -> Self {
        Self
    }
}

/// A serializer that visits the direct parts of the data, and does not look into them.
struct Splitter<'a> {
    most: usize,
    visit: &'a mut dyn FnMut(Label<'_>, &dyn Part),
    shape: Shape,
    /// The number of parts still to be left out.
    skip: usize,
}

impl Splitter<'_> {
    fn of(self, variant: Option<&'static str>, container: Container) -> Self {
        Self { shape: Shape { variant, container, left_out: 0 }, ..self }
    }

    fn shortened(self, container: Container, left_out: usize) -> Self {
        Self { shape: Shape { variant: None, container, left_out }, skip: left_out, ..self }
    }

    fn left_out(&self, length: Option<usize>) -> usize {
        length.map_or(0, |length| Value::left_out(length, self.most))
    }

    fn part(&mut self, label: Label<'_>, part: &dyn Part) {
        if self.skip > 0 {
            self.skip -= 1;
        } else {
            (self.visit)(label, part);
        }
    }
}

/// The methods for data without parts.
macro_rules! leaves {
    ($($method:ident($($type:ty),*)),* $(,)?) => {
        $(fn $method(self, $(_: $type),*) -> Result<Shape, Leaf> {
            Err(Leaf)
        })*
    };
}

impl Serializer for Splitter<'_> {
    type Ok = Shape;
    type Error = Leaf;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    leaves! {
        serialize_i8(i8), serialize_i16(i16), serialize_i32(i32), serialize_i64(i64), serialize_i128(i128),
        serialize_u8(u8), serialize_u16(u16), serialize_u32(u32), serialize_u64(u64), serialize_u128(u128),
        serialize_f32(f32), serialize_f64(f64), serialize_bool(bool), serialize_char(char),
        serialize_str(&str), serialize_bytes(&[u8]), serialize_none(), serialize_unit(),
        serialize_unit_struct(&'static str), serialize_unit_variant(&'static str, u32, &'static str),
    }

    fn collect_str<T: fmt::Display + ?Sized>(self, _: &T) -> Result<Shape, Leaf> {
        Err(Leaf)
    }
    fn serialize_some<T: Serialize + ?Sized>(self, inner: &T) -> Result<Shape, Leaf> {
        inner.serialize(self)
    }
    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        inner: &T,
    ) -> Result<Shape, Leaf> {
        inner.serialize(self)
    }
    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        inner: &T,
    ) -> Result<Shape, Leaf> {
        (self.visit)(Label::None, &inner);
        Ok(self.of(None, Container::Variant(variant)).shape)
    }
    fn collect_seq<I>(self, elements: I) -> Result<Shape, Leaf>
    where
        I: IntoIterator<Item: Serialize>,
    {
        let mut elements = elements.into_iter();
        let left_out = without_first(&mut elements, self.most);
        for element in elements {
            (self.visit)(Label::None, &element);
        }
        Ok(self.shortened(Container::List, left_out).shape)
    }
    fn collect_map<K, V, I>(self, entries: I) -> Result<Shape, Leaf>
    where
        K: Serialize,
        V: Serialize,
        I: IntoIterator<Item = (K, V)>,
    {
        let mut entries = entries.into_iter();
        let left_out = without_first(&mut entries, self.most);
        for (key, value) in entries {
            (self.visit)(Label::Key(&key), &value);
        }
        Ok(self.shortened(Container::Map, left_out).shape)
    }
    fn serialize_seq(self, length: Option<usize>) -> Result<Self, Leaf> {
        let left_out = self.left_out(length);
        Ok(self.shortened(Container::List, left_out))
    }
    fn serialize_map(self, length: Option<usize>) -> Result<Self, Leaf> {
        let left_out = self.left_out(length);
        Ok(self.shortened(Container::Map, left_out))
    }
    fn serialize_tuple(self, _: usize) -> Result<Self, Leaf> {
        Ok(self.of(None, Container::List))
    }
    fn serialize_tuple_struct(self, _: &'static str, _: usize) -> Result<Self, Leaf> {
        Ok(self.of(None, Container::List))
    }
    fn serialize_tuple_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Self, Leaf> {
        Ok(self.of(Some(variant), Container::List))
    }
    fn serialize_struct(self, name: &'static str, _: usize) -> Result<Self, Leaf> {
        Ok(self.of(None, Container::Struct(name)))
    }
    fn serialize_struct_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Self, Leaf> {
        Ok(self.of(Some(variant), Container::Struct(variant)))
    }
}

/// The four list-like builders of [`Splitter`], which differ only in the name of a method.
macro_rules! lists {
    ($($trait:ident::$method:ident),* $(,)?) => {
        $(impl ser::$trait for Splitter<'_> {
            type Ok = Shape;
            type Error = Leaf;
            fn $method<T: Serialize + ?Sized>(&mut self, element: &T) -> Result<(), Leaf> {
                self.part(Label::None, &element);
                Ok(())
            }
            fn end(self) -> Result<Shape, Leaf> {
                Ok(self.shape)
            }
        })*
    };
}

lists! {
    SerializeSeq::serialize_element,
    SerializeTuple::serialize_element,
    SerializeTupleStruct::serialize_field,
    SerializeTupleVariant::serialize_field,
}

impl ser::SerializeMap for Splitter<'_> {
    type Ok = Shape;
    type Error = Leaf;
    fn serialize_entry<K: Serialize + ?Sized, V: Serialize + ?Sized>(
        &mut self,
        key: &K,
        value: &V,
    ) -> Result<(), Leaf> {
        self.part(Label::Key(&key), &value);
        Ok(())
    }
    // A key that comes alone is gone before its value comes. Such a map counts as a leaf.
    fn serialize_key<T: Serialize + ?Sized>(&mut self, _: &T) -> Result<(), Leaf> {
        Err(Leaf)
    }
    fn serialize_value<T: Serialize + ?Sized>(&mut self, _: &T) -> Result<(), Leaf> {
        Err(Leaf)
    }
    fn end(self) -> Result<Shape, Leaf> {
        Ok(self.shape)
    }
}

/// The two struct-like builders of [`Splitter`].
macro_rules! structs {
    ($($trait:ident),* $(,)?) => {
        $(impl ser::$trait for Splitter<'_> {
            type Ok = Shape;
            type Error = Leaf;
            fn serialize_field<T: Serialize + ?Sized>(
                &mut self,
                name: &'static str,
                value: &T,
            ) -> Result<(), Leaf> {
                self.part(Label::Field(name), &value);
                Ok(())
            }
            fn end(self) -> Result<Shape, Leaf> {
                Ok(self.shape)
            }
        })*
    };
}

structs!(SerializeStruct, SerializeStructVariant);
