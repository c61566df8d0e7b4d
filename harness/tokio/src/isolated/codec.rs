//! The bytes in the pipes. Both ends are the same program, so the format needs no version.
//!
//! Serde does not fit: packets and records use it for digests and for people, and leave out tags and times there.

use std::collections::BTreeMap;
use std::io::{self, Read, Write};
use std::time::Duration;

pub(crate) trait Codec: Sized {
    fn encode(&self, to: &mut Vec<u8>);
    /// Takes a value from the front of the bytes.
    fn decode(from: &mut &[u8]) -> Option<Self>;
}

/// The bytes of the length with which each message begins.
const HEADER: usize = size_of::<usize>();

pub(super) fn send(mut pipe: impl Write, message: &impl Codec) -> io::Result<()> {
    let mut bytes = Vec::with_capacity(256);
    0_usize.encode(&mut bytes);
    message.encode(&mut bytes);
    let length = bytes.len() - HEADER;
    bytes[..HEADER].copy_from_slice(&length.to_ne_bytes());
    pipe.write_all(&bytes)
}

/// Returns `None` if the other process has ended.
pub(super) fn receive<T: Codec>(pipe: &mut impl Read) -> Option<T> {
    let mut length = [0; HEADER];
    pipe.read_exact(&mut length).ok()?;
    let mut bytes = vec![0; usize::from_ne_bytes(length)];
    pipe.read_exact(&mut bytes).ok()?;
    T::decode(&mut bytes.as_slice())
}

/// Implements [`Codec`] for a struct with these fields.
macro_rules! for_struct {
    ($type:ty { $($field:tt),* }) => {
        impl $crate::isolated::codec::Codec for $type {
            fn encode(&self, to: &mut Vec<u8>) {
                $(self.$field.encode(to);)*
            }

            fn decode(from: &mut &[u8]) -> Option<Self> {
                Some(Self { $($field: $crate::isolated::codec::Codec::decode(from)?),* })
            }
        }
    };
}

/// Implements [`Codec`] for an enum, from a tag and a pattern for each variant.
macro_rules! for_enum {
    ($name:ident $(<$($parameter:ident),*>)? {
        $($tag:literal => $variant:ident $(($($item:ident),*))? $({ $($field:ident),* })?,)*
    }) => {
        impl$(<$($parameter: Codec),*>)? Codec for $name$(<$($parameter),*>)? {
            fn encode(&self, to: &mut Vec<u8>) {
                match self {$(
                    Self::$variant $(($($item),*))? $({ $($field),* })? => {
                        to.push($tag);
                        $($($item.encode(to);)*)?
                        $($($field.encode(to);)*)?
                    }
                )*}
            }

            fn decode(from: &mut &[u8]) -> Option<Self> {
                match from.split_off_first()? {
                    $($tag => {
                        $($(let $item = Codec::decode(from)?;)*)?
                        $($(let $field = Codec::decode(from)?;)*)?
                        Some(Self::$variant $(($($item),*))? $({ $($field),* })?)
                    })*
                    _ => None,
                }
            }
        }
    };
}

/// Implements [`Codec`] for a type by converting it to another one, and back.
macro_rules! by_conversion {
    ($type:ty, |$value:pat_param| $there:expr, |$form:pat_param| $back:expr) => {
        impl Codec for $type {
            fn encode(&self, to: &mut Vec<u8>) {
                let $value = self;
                $there.encode(to);
            }

            fn decode(from: &mut &[u8]) -> Option<Self> {
                let $form = Codec::decode(from)?;
                Some($back)
            }
        }
    };
}
pub(crate) use {by_conversion, for_enum, for_struct};

macro_rules! for_integers {
    ($($type:ty),*) => {$(
        impl Codec for $type {
            fn encode(&self, to: &mut Vec<u8>) {
                to.extend_from_slice(&self.to_ne_bytes());
            }

            fn decode(from: &mut &[u8]) -> Option<Self> {
                let (bytes, rest) = from.split_first_chunk()?;
                *from = rest;
                Some(Self::from_ne_bytes(*bytes))
            }
        }
    )*};
}

for_integers!(u16, u32, u64, u128, usize);
for_enum!(Option<T> { 0 => None, 1 => Some(value), });
for_enum!(Result<T, E> { 0 => Ok(value), 1 => Err(error), });
by_conversion!(bool, |value| u16::from(*value), |number| matches!(number, 1_u16));
by_conversion!(String, |text| text.as_bytes().to_vec(), |bytes| Self::from_utf8(bytes).ok()?);
by_conversion!(Duration, |time| time.as_nanos(), |nanos| Self::from_nanos_u128(nanos));
by_conversion!([Duration; 2], |[one, other]| (*one, *other), |(one, other)| [one, other]);

impl Codec for () {
    fn encode(&self, _: &mut Vec<u8>) {}

    fn decode(_: &mut &[u8]) -> Option<Self> {
        Some(())
    }
}

impl<A: Codec, B: Codec> Codec for (A, B) {
    fn encode(&self, to: &mut Vec<u8>) {
        self.0.encode(to);
        self.1.encode(to);
    }

    fn decode(from: &mut &[u8]) -> Option<Self> {
        Some((A::decode(from)?, B::decode(from)?))
    }
}

impl Codec for Vec<u8> {
    fn encode(&self, to: &mut Vec<u8>) {
        self.len().encode(to);
        to.extend_from_slice(self);
    }

    fn decode(from: &mut &[u8]) -> Option<Self> {
        let length = usize::decode(from)?;
        Some(from.split_off(..length)?.to_vec())
    }
}

impl<T: Codec> Codec for Vec<T> {
    fn encode(&self, to: &mut Vec<u8>) {
        self.len().encode(to);
        for item in self {
            item.encode(to);
        }
    }

    fn decode(from: &mut &[u8]) -> Option<Self> {
        (0..usize::decode(from)?).map(|_| T::decode(from)).collect()
    }
}

impl<K: Codec + Ord, V: Codec> Codec for BTreeMap<K, V> {
    fn encode(&self, to: &mut Vec<u8>) {
        self.len().encode(to);
        for (key, value) in self {
            key.encode(to);
            value.encode(to);
        }
    }

    fn decode(from: &mut &[u8]) -> Option<Self> {
        let mut map = Self::new();
        for _ in 0..usize::decode(from)? {
            map.insert(K::decode(from)?, V::decode(from)?);
        }
        Some(map)
    }
}
