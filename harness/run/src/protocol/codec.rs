//! How the messages and records of a protocol become text for sockets and files.

use serde::Serialize;
use serde::de::DeserializeOwned;

use orrery_sim::Protocol;
use orrery_sim::erased::{AnyData, AnyMessage};

type Encode<T> = fn(&T) -> serde_json::Result<String>;
type Decode<T> = fn(&str) -> serde_json::Result<T>;

/// Writes the messages and records of one protocol as JSON, and reads them.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct Codec {
    pub encode_message: Encode<AnyMessage>,
    pub decode_message: Decode<AnyMessage>,
    pub encode_record: Encode<AnyData>,
    pub decode_record: Decode<AnyData>,
}

/// A form of `T` that serde writes and reads without loss. Most types are their own.
pub trait Transferable<T>: Serialize + DeserializeOwned + From<T> + Into<T> {}

impl<T, Form: Serialize + DeserializeOwned + From<T> + Into<T>> Transferable<T> for Form {}

impl Codec {
    /// Writes messages as `M`, and records as `R`.
    pub fn new<P: Protocol, M: Transferable<P::Message>, R: Transferable<P::Record>>() -> Self {
        Self {
            encode_message: |message| {
                serde_json::to_string(&M::from(message.get::<P::Message>().clone()))
            },
            decode_message: |text| {
                Ok(AnyMessage::new::<P::Message>(serde_json::from_str::<M>(text)?.into()))
            },
            encode_record: |record| {
                serde_json::to_string(&R::from(record.get::<P::Record>().clone()))
            },
            decode_record: |text| {
                Ok(AnyData::new::<P::Record>(serde_json::from_str::<R>(text)?.into()))
            },
        }
    }
}
