//! Generates operations from the names in their type. A deserializer learns the variants and fields, and fills them in.

use std::sync::Arc;

use serde::de::value::{Error, SeqDeserializer};
use serde::de::{
    DeserializeOwned, DeserializeSeed, EnumAccess, Error as _, IntoDeserializer, VariantAccess,
    Visitor,
};
use serde::{Deserializer, forward_to_deserialize_any};

use crate::monitors::registration::Workload;
use crate::nodes::client::Generator;
use crate::support::id::{ClientId, OperationId};
use crate::support::suggest::did_you_mean;

/// The operations whose only field is a value even if it has no name.
const WRITES: [&str; 6] = ["write", "add", "append", "propose", "enqueue", "push"];
/// A value that is a number ends with the client's id, in three digits.
const CLIENTS: u64 = 1_000;
/// The type of a value must have room for so many operations of each client.
const OPERATIONS: u64 = 2_000_000;
/// A compare-and-swap expects the value of one of so many earlier operations of its client.
const RECENT: u64 = 2;

impl Workload {
    /// Generates the variants of the enum `O` that the mix names, such as `put` for `Put { key, value }`. Each field is a text or
    /// an integer:
    ///
    /// | field | content |
    /// |---|---|
    /// | `key` | one of the keys |
    /// | `value`, `new`, or the field of `Write(..)` | a value that no other operation has, so that a lost write shows |
    /// | `expected` | the value of a recent operation of the same client |
    ///
    /// # Errors
    /// If `O` lacks one of these variants, or the variant has another field.
    pub fn generator<O: DeserializeOwned>(&self) -> Result<Generator<O>, String> {
        let keys = u64::from(self.keys);
        let total: u64 = self.mix.values().copied().map(u64::from).sum();
        if keys == 0 || total == 0 {
            return Err(
                "the clients have nothing to request: they need at least one key and one operation"
                    .into(),
            );
        }
        for kind in self.mix.keys() {
            let id = OperationId { client: ClientId(1), number: OPERATIONS };
            let largest = Operation { kind, key: keys, id, expected: id };
            O::deserialize(largest)
                .map_err(|error| format!("clients cannot generate `{kind}`: {error}"))?;
        }
        let mix = self.mix.clone();
        Ok(Arc::new(move |client, number, draw| {
            let key = draw.below(keys) + 1;
            let id = OperationId { client, number };
            let expected =
                OperationId { client, number: number.saturating_sub(1 + draw.below(RECENT)) };
            let mut rest = draw.below(total);
            for (kind, share) in &mix {
                match rest.checked_sub(u64::from(*share)) {
                    Some(left) => rest = left,
                    None => return O::deserialize(Operation { kind, key, id, expected }).ok(),
                }
            }
            None
        }))
    }
}

/// All that an operation is made from.
#[derive(Clone, Copy)]
struct Operation<'a> {
    kind: &'a str,
    key: u64,
    id: OperationId,
    expected: OperationId,
}

/// A name without case and separators, so that `multi_get` names `MultiGet`.
fn normalized(name: &str) -> String {
    name.replace(['-', '_'], "").to_lowercase()
}

fn unnamed_fields() -> Error {
    Error::custom("its fields need the names `key`, `value`, `expected` or `new`")
}

impl<'de> Deserializer<'de> for Operation<'_> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(Error::custom("the protocol's operations are not a plain enum"))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let wanted = normalized(self.kind);
        let Some(kind) = variants.iter().find(|variant| normalized(variant) == wanted) else {
            let known: Vec<String> = variants.iter().map(|name| name.to_lowercase()).collect();
            let hint = did_you_mean(self.kind, &known, "operations");
            return Err(Error::custom(format!("there is no such operation ({hint})")));
        };
        visitor.visit_enum(Self { kind, ..self })
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit
        unit_struct newtype_struct seq tuple tuple_struct map struct identifier ignored_any
    }
}

impl<'de> EnumAccess<'de> for Operation<'_> {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self), Error> {
        seed.deserialize(self.kind.into_deserializer()).map(|variant| (variant, self))
    }
}

impl<'de> VariantAccess<'de> for Operation<'_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        Ok(())
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Error> {
        if !WRITES.contains(&normalized(self.kind).as_str()) {
            return Err(unnamed_fields());
        }
        seed.deserialize(Field::Value(self.id))
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, _: V) -> Result<V::Value, Error> {
        Err(unnamed_fields())
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        names: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let fields = names.iter().map(|name| match *name {
            "key" => Ok(Field::Key(self.key)),
            "value" | "new" => Ok(Field::Value(self.id)),
            "expected" => Ok(Field::Value(self.expected)),
            _ => Err(Error::custom(format!(
                "they fill in `key`, `value`, `expected` and `new`, but not `{name}`"
            ))),
        });
        let fields: Vec<Field> = fields.collect::<Result<_, _>>()?;
        visitor.visit_seq(SeqDeserializer::new(fields.into_iter()))
    }
}

/// The content of a field. It becomes a text or an integer, as the field's type asks.
#[derive(Clone, Copy)]
enum Field {
    Key(u64),
    /// The value that this operation writes.
    Value(OperationId),
}

impl IntoDeserializer<'_> for Field {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

impl<'de> Deserializer<'de> for Field {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let number = match self {
            Self::Key(key) => key,
            Self::Value(id) => id.number.saturating_mul(CLIENTS).saturating_add(id.client.0.into()),
        };
        visitor.visit_u64(number).map_err(|_: Error| {
            Error::custom("each field must be a text, or an integer of at least 32 bits")
        })
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_string(visitor)
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_string(match self {
            Self::Key(key) => format!("k{key}"),
            Self::Value(id) => id.to_string(),
        })
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self {
            // A client has written nothing before its first operation.
            Self::Value(OperationId { number: 0, .. }) => visitor.visit_none(),
            _ => visitor.visit_some(self),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char bytes byte_buf unit unit_struct seq
        tuple tuple_struct map struct enum identifier ignored_any
    }
}
