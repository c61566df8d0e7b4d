//! A rolling 128-bit digest. Two runs are the same if and only if their digests are equal.
//!
//! The hasher is our own, so that 32- and 64-bit machines, debug and release builds, and all operating systems agree.
//! serde passes every integer at its own fixed width, and `usize` counts as 64 bits.

use std::fmt;

use serde::ser::{self, Serialize, Serializer};

/// A running digest. The order of the data matters. Lengths are fed together with the data that they describe.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Digest {
    low: u64,
    high: u64,
    /// Whether files store it. It then leaves out what is [`Unrecorded`].
    is_recorded: bool,
}

/// Data that the call logs of real clusters do not cover, or for which a summary stands.
///
/// The digests of states and messages include it, so the explorer sees it. The digest of a run, the
/// fingerprints in call logs and the size of a message leave it out, so those files stay valid.
/// A recording does not notice a change of it, so use it only in a form that is not [readable](Serializer::is_human_readable).
#[derive(Clone, Copy, Debug)]
#[doc(hidden)]
pub struct Unrecorded<T>(T);

/// The name by which serializers recognize [`Unrecorded`].
pub(crate) const UNRECORDED: &str = "orrery::Unrecorded";

impl<T> Unrecorded<T> {
    /// Marks `data`.
    pub const fn new(data: T) -> Self {
        Self(data)
    }
}

impl<T: Serialize> Serialize for Unrecorded<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_newtype_struct(UNRECORDED, &self.0)
    }
}

impl Default for Digest {
    /// The digest of no data. Its words are arbitrary, with about as many ones as zeros.
    fn default() -> Self {
        Self { low: 0x6F72_7265_7279_3031, high: 0x1319_8A2E_0370_7344, is_recorded: false }
    }
}

impl Digest {
    /// An empty digest for a run or a call log.
    pub(crate) fn recorded() -> Self {
        Self { is_recorded: true, ..Self::default() }
    }

    /// The digest of `data` alone.
    ///
    /// # Errors
    /// If `data` contains a float or fails to serialize.
    pub fn of<T: Serialize + ?Sized>(data: &T) -> Result<Self, DigestError> {
        let mut digest = Self::default();
        digest.feed(data)?;
        Ok(digest)
    }

    /// Mixes in one word.
    #[inline]
    pub fn word(&mut self, word: u64) {
        self.pair(word, 0);
    }

    /// Mixes in two words with one 128-bit multiplication, whose halves become the two lanes.
    #[inline]
    pub fn pair(&mut self, first: u64, second: u64) {
        let (left, right) = (self.low ^ first, self.high ^ second);
        let product = u128::from(left) * u128::from(right);
        // Each lane also keeps the other factor, so that a factor of zero loses no information.
        self.low = product as u64 ^ right.rotate_left(29);
        self.high = (product >> 64) as u64 ^ left.rotate_left(17);
    }

    /// Mixes in any data.
    ///
    /// # Errors
    /// If `data` contains a float or fails to serialize.
    #[inline]
    pub fn feed<T: Serialize + ?Sized>(&mut self, data: &T) -> Result<(), DigestError> {
        data.serialize(Feeder(self))
    }

    /// All 128 bits.
    pub const fn bits(&self) -> u128 {
        (self.high as u128) << 64 | self.low as u128
    }

    pub(super) fn bytes(&mut self, bytes: &[u8]) {
        self.word(bytes.len() as u64);
        let (words, rest) = bytes.as_chunks();
        for word in words {
            self.word(u64::from_le_bytes(*word));
        }
        if !rest.is_empty() {
            self.word(last_word(rest));
        }
    }
}

/// Up to seven bytes as a little-endian number. Four or more bytes are combined from the first four and the last four.
/// These may overlap, but the overlapping bits are equal.
#[inline]
fn last_word(bytes: &[u8]) -> u64 {
    if let (Some(first), Some(last)) = (bytes.first_chunk(), bytes.last_chunk()) {
        let behind = 8 * (bytes.len() - 4);
        return u64::from(u32::from_le_bytes(*first))
            | u64::from(u32::from_le_bytes(*last)) << behind;
    }
    bytes.iter().rev().fold(0, |word, byte| word << 8 | u64::from(*byte))
}

impl fmt::Display for Digest {
    /// 32 hexadecimal digits.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{:032x}", self.bits()))
    }
}

impl fmt::Debug for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Serialize for Digest {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

/// Why data has no digest.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct DigestError(String);

impl ser::Error for DigestError {
    fn custom<T: fmt::Display>(message: T) -> Self {
        Self(message.to_string())
    }
}

/// A serde serializer that feeds a digest, so that protocols need no code for it.
struct Feeder<'a>(&'a mut Digest);

/// The integer methods: each is one word.
macro_rules! words {
    ($($method:ident: $type:ty),* $(,)?) => {
        $(
            #[inline]
            fn $method(self, number: $type) -> Result<(), DigestError> {
                self.0.word(u64::from(number));
                Ok(())
            }
        )*
    };
}

/// The signed integer methods: sign-extended to 64 bits.
macro_rules! signed_words {
    ($($method:ident: $type:ty),* $(,)?) => {
        $(
            #[inline]
            fn $method(self, number: $type) -> Result<(), DigestError> {
                self.0.word(i64::from(number).cast_unsigned());
                Ok(())
            }
        )*
    };
}

const FLOAT: &str = "a float has no place in state or messages: its arithmetic differs per platform; \
                     use integers (nanoseconds, parts per billion)";

impl<'a> Serializer for Feeder<'a> {
    type Ok = ();
    type Error = DigestError;
    type SerializeSeq = Parts<'a>;
    type SerializeTuple = Parts<'a>;
    type SerializeTupleStruct = Parts<'a>;
    type SerializeTupleVariant = Parts<'a>;
    type SerializeMap = Parts<'a>;
    type SerializeStruct = Parts<'a>;
    type SerializeStructVariant = Parts<'a>;

    words! { serialize_bool: bool, serialize_u8: u8, serialize_u16: u16, serialize_u32: u32, serialize_u64: u64, serialize_char: char }
    signed_words! { serialize_i8: i8, serialize_i16: i16, serialize_i32: i32, serialize_i64: i64 }

    fn is_human_readable(&self) -> bool {
        false
    }
    fn serialize_u128(self, number: u128) -> Result<(), DigestError> {
        self.0.pair(number as u64, (number >> 64) as u64);
        Ok(())
    }
    fn serialize_i128(self, number: i128) -> Result<(), DigestError> {
        self.serialize_u128(number.cast_unsigned())
    }
    fn serialize_f32(self, _: f32) -> Result<(), DigestError> {
        Err(DigestError(FLOAT.into()))
    }
    fn serialize_f64(self, _: f64) -> Result<(), DigestError> {
        Err(DigestError(FLOAT.into()))
    }
    fn serialize_str(self, text: &str) -> Result<(), DigestError> {
        self.0.bytes(text.as_bytes());
        Ok(())
    }
    fn serialize_bytes(self, bytes: &[u8]) -> Result<(), DigestError> {
        self.0.bytes(bytes);
        Ok(())
    }
    #[inline]
    fn serialize_none(self) -> Result<(), DigestError> {
        self.0.word(0);
        Ok(())
    }
    #[inline]
    fn serialize_some<T: Serialize + ?Sized>(self, inner: &T) -> Result<(), DigestError> {
        self.0.word(1);
        inner.serialize(self)
    }
    fn serialize_unit(self) -> Result<(), DigestError> {
        Ok(())
    }
    fn serialize_unit_struct(self, _: &'static str) -> Result<(), DigestError> {
        Ok(())
    }
    #[inline]
    fn serialize_unit_variant(
        self,
        _: &'static str,
        index: u32,
        _: &'static str,
    ) -> Result<(), DigestError> {
        self.0.word(u64::from(index));
        Ok(())
    }
    #[inline]
    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        name: &'static str,
        inner: &T,
    ) -> Result<(), DigestError> {
        if name == UNRECORDED && self.0.is_recorded { Ok(()) } else { inner.serialize(self) }
    }
    #[inline]
    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        index: u32,
        _: &'static str,
        inner: &T,
    ) -> Result<(), DigestError> {
        self.0.word(u64::from(index));
        inner.serialize(self)
    }
    fn serialize_seq(self, len: Option<usize>) -> Result<Parts<'a>, DigestError> {
        // A sequence of unknown length is followed by its length instead.
        self.0.word(len.map_or(u64::MAX, |len| len as u64));
        Ok(Parts { digest: self.0, unknown: len.is_none().then_some(0) })
    }
    #[inline]
    fn serialize_tuple(self, _: usize) -> Result<Parts<'a>, DigestError> {
        Ok(Parts { digest: self.0, unknown: None })
    }
    #[inline]
    fn serialize_tuple_struct(self, _: &'static str, _: usize) -> Result<Parts<'a>, DigestError> {
        Ok(Parts { digest: self.0, unknown: None })
    }
    #[inline]
    fn serialize_tuple_variant(
        self,
        _: &'static str,
        index: u32,
        _: &'static str,
        _: usize,
    ) -> Result<Parts<'a>, DigestError> {
        self.0.word(u64::from(index));
        Ok(Parts { digest: self.0, unknown: None })
    }
    fn serialize_map(self, len: Option<usize>) -> Result<Parts<'a>, DigestError> {
        self.serialize_seq(len)
    }
    #[inline]
    fn serialize_struct(self, _: &'static str, _: usize) -> Result<Parts<'a>, DigestError> {
        Ok(Parts { digest: self.0, unknown: None })
    }
    #[inline]
    fn serialize_struct_variant(
        self,
        _: &'static str,
        index: u32,
        _: &'static str,
        _: usize,
    ) -> Result<Parts<'a>, DigestError> {
        self.0.word(u64::from(index));
        Ok(Parts { digest: self.0, unknown: None })
    }
}

/// The parts of a compound, in order.
struct Parts<'a> {
    digest: &'a mut Digest,
    /// The number of parts so far, if the length was not announced.
    unknown: Option<u64>,
}

impl Parts<'_> {
    #[inline]
    fn part<T: Serialize + ?Sized>(&mut self, part: &T) -> Result<(), DigestError> {
        if let Some(count) = &mut self.unknown {
            *count += 1;
        }
        part.serialize(Feeder(self.digest))
    }

    #[inline]
    fn close(self) {
        if let Some(count) = self.unknown {
            self.digest.word(count);
        }
    }
}

/// The methods for list-like compounds.
macro_rules! lists {
    ($($trait:ident::$method:ident),* $(,)?) => {
        $(impl ser::$trait for Parts<'_> {
            type Ok = ();
            type Error = DigestError;
            #[inline]
            fn $method<T: Serialize + ?Sized>(&mut self, part: &T) -> Result<(), DigestError> {
                self.part(part)
            }
            #[inline]
            fn end(self) -> Result<(), DigestError> {
                self.close();
                Ok(())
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

/// The methods for struct-like compounds. Fields are fed in order, without their names.
macro_rules! structs {
    ($($trait:ident),* $(,)?) => {
        $(impl ser::$trait for Parts<'_> {
            type Ok = ();
            type Error = DigestError;
            #[inline]
            fn serialize_field<T: Serialize + ?Sized>(
                &mut self,
                _: &'static str,
                part: &T,
            ) -> Result<(), DigestError> {
                self.part(part)
            }
            #[inline]
            fn end(self) -> Result<(), DigestError> {
                Ok(())
            }
        })*
    };
}

structs!(SerializeStruct, SerializeStructVariant);

impl ser::SerializeMap for Parts<'_> {
    type Ok = ();
    type Error = DigestError;
    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), DigestError> {
        self.part(key)
    }
    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), DigestError> {
        value.serialize(Feeder(self.digest))
    }
    fn end(self) -> Result<(), DigestError> {
        self.close();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn lengths_order_and_widths_count_as_they_should() {
        let of = |data: &dyn Fn(&mut Digest)| {
            let mut digest = Digest::default();
            data(&mut digest);
            digest
        };
        let split = of(&|d| d.feed(&("a", "bc")).unwrap());
        assert_ne!(of(&|d| d.feed(&("ab", "c")).unwrap()), split);
        assert_ne!(Digest::of(&[1, 2]).unwrap(), Digest::of(&[2, 1]).unwrap());
        assert_ne!(Digest::of(&vec![0_u8]).unwrap(), Digest::of(&vec![0_u8, 0]).unwrap());
        assert_eq!(Digest::of(&7_usize).unwrap(), Digest::of(&7_u64).unwrap());
        assert_eq!(Digest::of(&-1_isize).unwrap(), Digest::of(&-1_i64).unwrap());
        assert_ne!(Digest::of(&Some(0_u8)).unwrap(), Digest::of(&None::<u8>).unwrap());
    }

    #[test]
    fn floats_are_refused() {
        assert!(Digest::of(&1.5_f64).unwrap_err().to_string().contains("float"));
    }

    #[test]
    fn near_inputs_do_not_collide() {
        let mut seen = BTreeSet::new();
        for low in 0..300_u64 {
            for high in 0..300_u64 {
                let mut digest = Digest::default();
                digest.word(low);
                digest.word(high << 40);
                assert!(seen.insert(digest.bits()), "{low} {high}");
            }
        }
    }

    #[test]
    fn the_digest_is_pinned() {
        // A golden value. A change to it changes the digests of all runs, so it needs a reason in the changelog.
        assert_eq!(Digest::of(&("orrery", 1_u64, [3_i8, -3])).unwrap().to_string(), GOLDEN);
    }

    const GOLDEN: &str = "52adaa270e8970a9e8a9d03ed0072da4";
}
