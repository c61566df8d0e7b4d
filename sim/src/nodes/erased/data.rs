//! Data of any protocol behind one type.

use std::any::{Any, type_name};
use std::fmt;
use std::sync::Arc;

use serde::{Serialize, Serializer};

use crate::nodes::context::Context;
use crate::nodes::figure::Labelled;
use crate::nodes::node::{Node, Protocol, Start};
use crate::randomness::random::Draw;
use crate::storage::Damaged;
use crate::support::data::Data;
use crate::support::digest::{Digest, DigestError};
use crate::support::measure::Kind;

use super::member::Roster;
use super::{AnyMessage, AnyNode, AnyProtocol, AnyTimer, MakerOf};

/// Data whose type only its protocol knows. Copies share the data.
#[derive(Clone)]
pub struct AnyData(Arc<dyn DynData>);

/// The operations on data of any type.
pub(super) trait DynData: Any + Send + Sync {
    fn is_equal(&self, other: &dyn Any) -> bool;
    fn as_debug(&self) -> &dyn fmt::Debug;
    fn as_data(&self) -> &dyn erased_serde::Serialize;
    fn feed(&self, digest: &mut Digest) -> Result<(), DigestError>;
    fn kind(&self) -> Kind;
}

impl<T: Data> DynData for T {
    fn is_equal(&self, other: &dyn Any) -> bool {
        self == known_as::<T>(other)
    }
    fn as_debug(&self) -> &dyn fmt::Debug {
        self
    }
    fn as_data(&self) -> &dyn erased_serde::Serialize {
        self
    }
    fn feed(&self, digest: &mut Digest) -> Result<(), DigestError> {
        digest.feed(self)
    }
    fn kind(&self) -> Kind {
        Kind::of(self)
    }
}

#[cold]
pub(super) fn wrong<T>() -> ! {
    panic!("data of one protocol met another that wants a `{}`", type_name::<T>())
}

/// The data with its type restored. Panics if it has another type.
#[inline]
pub(super) fn known_as<T: Data>(data: &dyn Any) -> &T {
    data.downcast_ref().unwrap_or_else(|| wrong::<T>())
}

impl AnyData {
    /// Wraps data of a protocol.
    pub fn new<T: Data>(data: T) -> Self {
        Self(Arc::new(data))
    }

    /// The data with its type restored. Panics if it has another type.
    #[inline]
    pub fn get<T: Data>(&self) -> &T {
        known_as(&*self.0)
    }

    /// The data, if it has this type.
    #[inline]
    pub(crate) fn try_get<T: Data>(&self) -> Option<&T> {
        let data: &dyn Any = &*self.0;
        data.downcast_ref()
    }

    /// The data with its type restored, copied if it is shared. Panics if it has another type.
    #[inline]
    pub fn into<T: Data>(self) -> T {
        let data: Arc<dyn Any + Send + Sync> = self.0;
        match data.downcast() {
            Ok(data) => Arc::unwrap_or_clone(data),
            Err(_) => wrong::<T>(),
        }
    }
}

impl PartialEq for AnyData {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || (*self.0).is_equal(&*other.0)
    }
}

impl Eq for AnyData {}

impl fmt::Debug for AnyData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (*self.0).as_debug().fmt(f)
    }
}

impl Serialize for AnyData {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        erased_serde::serialize((*self.0).as_data(), serializer)
    }
}

/// The erased data, if `T` is a type of this module.
#[inline(always)]
pub(super) fn known<T: Data>(data: &T) -> Option<&dyn DynData> {
    let data: &dyn Any = data;
    if let Some(AnyData(data)) = data.downcast_ref() {
        return Some(&**data);
    }
    if let Some(message) = data.downcast_ref::<AnyMessage>() {
        return Some(message.data());
    }
    data.downcast_ref().map(AnyTimer::data)
}

/// Creates nodes of one type. The configuration of a node carries it.
pub(super) struct Maker {
    pub start: fn(Start<'_, AnyProtocol>, &mut Context<'_, AnyProtocol>) -> AnyNode,
    pub recovers_from: fn(&AnyConfig, &[Damaged]) -> bool,
    pub label: fn(Labelled<'_, AnyProtocol>) -> Option<String>,
    pub corrupt: fn(&AnyConfig, &AnyMessage, &mut Draw<'_>) -> Option<AnyMessage>,
    pub stream_of: fn(&AnyConfig, &AnyMessage) -> Option<u64>,
    pub is_datagram: fn(&AnyConfig, &AnyMessage) -> bool,
}

/// The configuration of a node. It also determines the node's type.
#[derive(Clone)]
pub struct AnyConfig {
    data: AnyData,
    maker: &'static Maker,
    /// The groups, if the node is a [`Member`](super::Member).
    roster: Option<Arc<Roster>>,
}

impl AnyConfig {
    /// The configuration of a node of type `N`.
    pub fn new<N>(config: <N::Protocol as Protocol>::Config) -> Self
    where
        N: Node + Clone + Send + Sync,
    {
        Self { data: AnyData::new(config), maker: MakerOf::<N>::MAKER, roster: None }
    }

    /// The configuration with its type restored. Panics if it belongs to another protocol.
    pub fn get<N: Node>(&self) -> &<N::Protocol as Protocol>::Config {
        self.data.get()
    }

    /// The configuration, if it belongs to this protocol.
    pub(crate) fn try_get<P: Protocol>(&self) -> Option<&P::Config> {
        self.data.try_get()
    }

    pub(super) const fn maker(&self) -> &'static Maker {
        self.maker
    }

    pub(super) fn roster(&self) -> Option<&Roster> {
        self.roster.as_deref()
    }

    pub(super) fn join(&mut self, maker: &'static Maker, roster: Arc<Roster>) {
        self.maker = maker;
        self.roster = Some(roster);
    }
}

impl PartialEq for AnyConfig {
    fn eq(&self, other: &Self) -> bool {
        self.data == other.data
    }
}

impl Eq for AnyConfig {}

impl fmt::Debug for AnyConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.data, f)
    }
}

impl Serialize for AnyConfig {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.data.serialize(serializer)
    }
}
