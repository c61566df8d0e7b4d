//! Messages of any protocol behind one type.
//!
//! A new message reuses the memory of a delivered one, because storing it inline would need `unsafe`.

use std::any::Any;
use std::fmt;

use serde::{Serialize, Serializer};

use crate::support::data::Data;
use crate::support::digest::Digest;
use crate::support::measure::{Kind, size_of};

use super::data::{DynData, wrong};

/// A message whose type only its protocol knows. Unlike [`AnyData`](super::AnyData), copies do not share it, because most
/// messages are consumed by their receiver and by nobody else.
pub struct AnyMessage(Box<dyn Envelope>);

/// The memory of a message. It is empty only among the [`EnvelopePool`].
trait Envelope: Any + Send + Sync {
    fn data(&self) -> &dyn DynData;
    fn copy(&self) -> Box<dyn Envelope>;
    /// Returns the name of its kind. A whole [`Kind`] would not fit into registers.
    fn kind(&self, index: &mut u32) -> &'static str;
    /// The same, and feeds and measures it. Panics, as a world does, if it has no digest.
    fn sent(&self, digest: &mut Digest, index: &mut u32, bytes: &mut u64) -> &'static str;
}

impl<T: Data> Envelope for Option<T> {
    fn data(&self) -> &dyn DynData {
        let Some(message) = self else { empty() };
        message
    }
    fn copy(&self) -> Box<dyn Envelope> {
        Box::new(self.clone())
    }
    fn kind(&self, index: &mut u32) -> &'static str {
        let Some(message) = self else { empty() };
        let kind = Kind::of(message);
        *index = kind.index;
        kind.name
    }
    fn sent(&self, digest: &mut Digest, index: &mut u32, bytes: &mut u64) -> &'static str {
        let Some(message) = self else { empty() };
        if let Err(error) = digest.feed(message) {
            panic!("{error}");
        }
        *bytes = size_of(message);
        Envelope::kind(self, index)
    }
}

#[cold]
fn empty() -> ! {
    unreachable!("a message is in its envelope until it is delivered")
}

impl AnyMessage {
    /// Wraps a message of a protocol.
    #[inline]
    pub fn new<T: Data>(message: T) -> Self {
        Self(Box::new(Some(message)))
    }

    /// The message with its type restored. Panics if it has another type.
    #[inline]
    pub fn get<T: Data>(&self) -> &T {
        let envelope: &dyn Any = &*self.0;
        let Some(Some(message)) = envelope.downcast_ref() else { wrong::<T>() };
        message
    }

    /// The message with its type restored. Panics if it has another type.
    #[inline]
    pub fn into<T: Data>(self) -> T {
        EnvelopePool::default().open(self)
    }

    /// The message, if it has this type.
    #[inline]
    pub(crate) fn try_get<T: Data>(&self) -> Option<&T> {
        let envelope: &dyn Any = &*self.0;
        envelope.downcast_ref::<Option<T>>()?.as_ref()
    }

    pub(super) fn data(&self) -> &dyn DynData {
        self.0.data()
    }

    #[inline]
    pub(super) fn kind(&self) -> Kind {
        let mut index = 0;
        let name = Envelope::kind(&*self.0, &mut index);
        Kind { index, name }
    }

    #[inline]
    pub(super) fn sent(&self, digest: &mut Digest) -> (Kind, u64) {
        let mut index = 0;
        let mut bytes = 0;
        let name = self.0.sent(digest, &mut index, &mut bytes);
        (Kind { index, name }, bytes)
    }
}

impl Clone for AnyMessage {
    fn clone(&self) -> Self {
        Self(self.0.copy())
    }
}

impl PartialEq for AnyMessage {
    fn eq(&self, other: &Self) -> bool {
        self.data().is_equal(other.data())
    }
}

impl Eq for AnyMessage {}

impl fmt::Debug for AnyMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.data().as_debug().fmt(f)
    }
}

impl Serialize for AnyMessage {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        erased_serde::serialize(self.data().as_data(), serializer)
    }
}

/// The memory of delivered messages, which later ones reuse. The default keeps none, and a copy begins empty.
#[derive(Default)]
pub(crate) struct EnvelopePool(Vec<Box<dyn Envelope>>);

impl EnvelopePool {
    const MAX_KEPT: usize = 512;

    pub(crate) fn preallocated() -> Self {
        Self(Vec::with_capacity(Self::MAX_KEPT))
    }

    #[inline]
    pub(super) fn wrap<T: Data>(&mut self, message: T) -> AnyMessage {
        if let Some(mut envelope) = self.0.pop()
            && let Some(slot @ None) = (&mut *envelope as &mut dyn Any).downcast_mut()
        {
            *slot = Some(message);
            return AnyMessage(envelope);
        }
        AnyMessage::new(message)
    }

    #[inline]
    pub(super) fn open<T: Data>(&mut self, AnyMessage(mut envelope): AnyMessage) -> T {
        let slot = (&mut *envelope as &mut dyn Any).downcast_mut::<Option<T>>();
        let Some(slot) = slot else { wrong::<T>() };
        let Some(message) = slot.take() else { empty() };
        if self.0.len() < self.0.capacity() {
            self.0.push(envelope);
        }
        message
    }
}

impl Clone for EnvelopePool {
    fn clone(&self) -> Self {
        // Worlds are copied often, and most copies make few events.
        Self(Vec::with_capacity(self.0.capacity().min(16)))
    }

    /// Its envelopes are empty, so they serve the copy too.
    fn clone_from(&mut self, _: &Self) {}
}

impl fmt::Debug for EnvelopePool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Envelopes")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_reuses_the_memory_of_a_delivered_one_of_its_type() {
        let mut envelopes = EnvelopePool::preallocated();
        assert_eq!(envelopes.open::<u64>(AnyMessage::new(1_u64)), 1);
        assert_eq!(envelopes.0.len(), 1);
        let second = envelopes.wrap(2_u64);
        assert_eq!((&second, envelopes.0.len()), (&AnyMessage::new(2_u64), 0));
        assert_eq!(envelopes.open::<u64>(second), 2);
        assert_eq!(envelopes.wrap(None::<u64>).into::<Option<u64>>(), None);
    }
}
