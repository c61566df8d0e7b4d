//! A hash of what [`Value::brief`] shows of some data.
//!
//! A [`Digest`] of the data would not do. It reads all of a long log, and it is the same for `0`, `false` and `[]`, which a state in
//! JSON can have at one place.

use std::cell::Cell;

use serde::ser::{self, Serialize, Serializer};

use super::{Value, without_first};
use crate::support::digest::{Digest, DigestError, UNRECORDED};

/// Changes if `Value::brief(data, most)` does.
pub(super) fn fingerprint<T: Serialize + ?Sized>(data: &T, most: usize) -> u128 {
    let mut digest = Digest::default();
    let hasher = Hasher { digest: &mut digest, most: Cell::new(most), skip: 0 };
    if let Err(error) = data.serialize(hasher) {
        // The tree shows the error.
        digest.bytes(error.to_string().as_bytes());
    }
    digest.bits()
}

/// What a word stands for.
#[derive(Clone, Copy)]
enum Tag {
    Null,
    Bool,
    Unsigned,
    Signed,
    Float,
    Char,
    Text,
    Bytes,
    List,
    Map,
    End,
    Newtype,
    Variant,
    Struct,
    Field,
}

/// The serializer, and the builder of each container.
pub(super) struct Hasher<'a> {
    digest: &'a mut Digest,
    most: Cell<usize>,
    /// The number of elements, keys and values that are still to be left out.
    skip: usize,
}

impl Hasher<'_> {
    #[inline]
    fn word(&mut self, tag: Tag, word: u64) {
        self.digest.pair(word, tag as u64);
    }

    /// A name is a constant, so its address and length identify it. Hashing its letters would take three times as long.
    #[inline]
    fn name(&mut self, tag: Tag, name: &'static str) {
        self.digest.pair(name.as_ptr() as u64, (name.len() as u64) << 8 | tag as u64);
    }

    #[inline]
    fn part<T: Serialize + ?Sized>(&mut self, part: &T) -> Result<(), DigestError> {
        if self.skip > 0 {
            self.skip -= 1;
            return Ok(());
        }
        part.serialize(Hasher { digest: self.digest, most: self.most.clone(), skip: 0 })
    }

    /// Begins a list or map of this length. Returns how many of its entries are left out.
    fn begin(&mut self, tag: Tag, length: Option<usize>) -> usize {
        let left_out = length.map_or(0, |length| Value::left_out(length, self.most.get()));
        self.word(tag, left_out as u64);
        left_out
    }
}

/// The methods for data that fits into one word.
macro_rules! words {
    ($tag:ident: $($method:ident($type:ty)),* => |$value:ident: $wide:ty| $word:expr) => {
        $(
            #[inline]
            fn $method(mut self, $value: $type) -> Result<(), DigestError> {
                let $value = <$wide>::from($value);
                self.word(Tag::$tag, $word);
                Ok(())
            }
        )*
    };
}

impl Serializer for Hasher<'_> {
    type Ok = ();
    type Error = DigestError;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    /// The compact form of a ballot is two numbers, and the readable one has to be printed. So this hashes the compact form.
    /// Data that asks has two forms, and the readable one may show all of a list that is long in the compact one. So nothing of such
    /// data is left out.
    #[inline]
    fn is_human_readable(&self) -> bool {
        self.most.set(usize::MAX);
        false
    }

    words! { Unsigned: serialize_u8(u8), serialize_u16(u16), serialize_u32(u32), serialize_u64(u64) => |it: u64| it }
    words! { Signed: serialize_i8(i8), serialize_i16(i16), serialize_i32(i32), serialize_i64(i64) => |it: i64| it.cast_unsigned() }
    words! { Float: serialize_f32(f32), serialize_f64(f64) => |it: f64| it.to_bits() }
    words! { Bool: serialize_bool(bool) => |it: u64| it }
    words! { Char: serialize_char(char) => |it: u64| it }

    fn serialize_u128(mut self, number: u128) -> Result<(), DigestError> {
        self.word(Tag::Unsigned, (number >> 64) as u64);
        self.serialize_u64(number as u64)
    }
    fn serialize_i128(mut self, number: i128) -> Result<(), DigestError> {
        self.word(Tag::Signed, 0);
        self.serialize_u128(number.cast_unsigned())
    }
    fn serialize_str(mut self, text: &str) -> Result<(), DigestError> {
        self.word(Tag::Text, 0);
        self.digest.bytes(text.as_bytes());
        Ok(())
    }
    fn serialize_bytes(mut self, bytes: &[u8]) -> Result<(), DigestError> {
        self.word(Tag::Bytes, 0);
        self.digest.bytes(bytes);
        Ok(())
    }
    #[inline]
    fn serialize_none(self) -> Result<(), DigestError> {
        self.serialize_unit()
    }
    #[inline]
    fn serialize_some<T: Serialize + ?Sized>(self, inner: &T) -> Result<(), DigestError> {
        inner.serialize(self)
    }
    #[inline]
    fn serialize_unit(mut self) -> Result<(), DigestError> {
        self.word(Tag::Null, 0);
        Ok(())
    }
    #[inline]
    fn serialize_unit_struct(self, name: &'static str) -> Result<(), DigestError> {
        self.serialize_unit_variant(name, 0, name)
    }
    #[inline]
    fn serialize_unit_variant(
        mut self,
        _: &'static str,
        index: u32,
        variant: &'static str,
    ) -> Result<(), DigestError> {
        self.name(Tag::Variant, variant);
        // The compact form of a padding has its size there.
        self.word(Tag::Null, u64::from(index));
        Ok(())
    }
    #[inline]
    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        mut self,
        name: &'static str,
        inner: &T,
    ) -> Result<(), DigestError> {
        // Either the tree leaves it out too, or a summary stands for it.
        if name == UNRECORDED {
            return Ok(());
        }
        self.name(Tag::Newtype, name);
        inner.serialize(self)
    }
    #[inline]
    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        mut self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        inner: &T,
    ) -> Result<(), DigestError> {
        self.name(Tag::Variant, variant);
        inner.serialize(self)
    }
    fn collect_seq<I>(mut self, elements: I) -> Result<(), DigestError>
    where
        I: IntoIterator<Item: Serialize>,
    {
        let mut elements = elements.into_iter();
        let left_out = without_first(&mut elements, self.most.get());
        self.word(Tag::List, left_out as u64);
        for element in elements {
            self.part(&element)?;
        }
        ser::SerializeSeq::end(self)
    }
    fn collect_map<K, V, I>(mut self, entries: I) -> Result<(), DigestError>
    where
        K: Serialize,
        V: Serialize,
        I: IntoIterator<Item = (K, V)>,
    {
        let mut entries = entries.into_iter();
        let left_out = without_first(&mut entries, self.most.get());
        self.word(Tag::Map, left_out as u64);
        for (key, value) in entries {
            self.part(&key)?;
            self.part(&value)?;
        }
        ser::SerializeMap::end(self)
    }
    fn serialize_seq(mut self, length: Option<usize>) -> Result<Self, DigestError> {
        self.skip = self.begin(Tag::List, length);
        Ok(self)
    }
    fn serialize_map(mut self, length: Option<usize>) -> Result<Self, DigestError> {
        self.skip = 2 * self.begin(Tag::Map, length);
        Ok(self)
    }
    #[inline]
    fn serialize_tuple(mut self, _: usize) -> Result<Self, DigestError> {
        self.word(Tag::List, 0);
        Ok(self)
    }
    #[inline]
    fn serialize_tuple_struct(self, _: &'static str, length: usize) -> Result<Self, DigestError> {
        self.serialize_tuple(length)
    }
    #[inline]
    fn serialize_tuple_variant(
        mut self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        length: usize,
    ) -> Result<Self, DigestError> {
        self.name(Tag::Variant, variant);
        self.serialize_tuple(length)
    }
    #[inline]
    fn serialize_struct(mut self, name: &'static str, _: usize) -> Result<Self, DigestError> {
        self.name(Tag::Struct, name);
        Ok(self)
    }
    #[inline]
    fn serialize_struct_variant(
        mut self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Self, DigestError> {
        self.name(Tag::Variant, variant);
        Ok(self)
    }
}

/// The builders of [`Hasher`], which differ only in their methods for a part, and in whether a part has a name.
macro_rules! builders {
    ($($trait:ident { $($method:ident($($name:ident)?)),* }),* $(,)?) => {
        $(impl ser::$trait for Hasher<'_> {
            type Ok = ();
            type Error = DigestError;
            $(
                #[inline]
                fn $method<T: Serialize + ?Sized>(
                    &mut self,
                    $($name: &'static str,)?
                    part: &T,
                ) -> Result<(), DigestError> {
                    $(self.name(Tag::Field, $name);)?
                    self.part(part)
                }
            )*
            #[inline]
            fn end(mut self) -> Result<(), DigestError> {
                self.word(Tag::End, 0);
                Ok(())
            }
        })*
    };
}

builders! {
    SerializeSeq { serialize_element() },
    SerializeTuple { serialize_element() },
    SerializeTupleStruct { serialize_field() },
    SerializeTupleVariant { serialize_field() },
    SerializeMap { serialize_key(), serialize_value() },
    SerializeStruct { serialize_field(name) },
    SerializeStructVariant { serialize_field(name) },
}
