//! The messages, timers, records and notes that all parts share.

use std::fmt;

use serde::ser::SerializeTuple;
use serde::{Serialize, Serializer};
use strum::VariantNames;

use orrery_sim::measure::Padding;
use orrery_sim::{Duration, NodeId, WallTime};

use super::device::{Failed, Firmware};

/// The name of a request in the whole system.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct RequestId {
    pub(super) source: NodeId,
    pub(super) number: u64,
}

impl fmt::Display for RequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.source, self.number)
    }
}

/// What a source asks. Each part passes it on to the parts that it calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Request {
    pub(super) id: RequestId,
    /// The object that it reads or writes, from 1.
    pub(super) key: u32,
    pub(super) is_write: bool,
    /// The idempotency key. Stores and brokers recognize a repetition only by it.
    pub(super) once: Option<RequestId>,
    /// The access token, named by the first node of the source that owns it.
    pub(super) token: NodeId,
    /// When the source signed this attempt. Together with `id` it is the nonce.
    pub(super) signed: WallTime,
}

impl Request {
    /// A request under its own idempotency key and token.
    pub(super) fn new(id: RequestId, key: u32, is_write: bool) -> Self {
        Self { id, key, is_write, once: Some(id), token: id.source, signed: WallTime::default() }
    }
}

/// How a request ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub enum Status {
    #[default]
    Ok,
    /// A full queue, a limiter or an open breaker turned it away.
    Refused,
    Failed,
    TimedOut,
    /// A guard or an authority rejected it.
    Denied,
    SoldOut,
}

impl Status {
    /// Whether another attempt may end differently.
    pub(super) const fn is_transient(self) -> bool {
        matches!(self, Self::Refused | Self::Failed | Self::TimedOut)
    }
}

/// The result of a request, and what happened to it on its way.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Answer {
    pub(super) status: Status,
    /// The version of the object, from 1. It is 0 if no store was asked.
    pub(super) version: u64,
    /// When the store answered, by its wall clock.
    pub(super) date: WallTime,
    /// How long the response has been in caches.
    pub(super) age: Duration,
    /// How long the request was at the first server on its way.
    pub(super) sojourn: Duration,
    pub(super) is_hit: bool,
    pub(super) is_cold: bool,
    pub(super) is_retried: bool,
    /// The devices of a node on which an update failed, although it succeeded on others.
    #[serde(skip_serializing_if = "is_default")]
    pub(super) failed_devices: u32,
}

impl From<Status> for Answer {
    fn from(status: Status) -> Self {
        Self { status, ..Self::default() }
    }
}

pub(super) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// So many bytes of data, which fill the bandwidth of a link. They may be more than one [`Padding`] holds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Payload(pub(super) u64);

impl Serialize for Payload {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        const PIECE: u64 = u32::MAX as u64;
        if serializer.is_human_readable() {
            return serializer.serialize_u64(self.0);
        }
        let count = self.0.div_ceil(PIECE);
        let mut pieces = serializer.serialize_tuple(count as usize)?;
        for piece in 0..count {
            pieces.serialize_element(&Padding::new(PIECE.min(self.0 - piece * PIECE) as u32))?;
        }
        pieces.end()
    }
}

/// `bytes` is the data that a message carries, and `receives` the size of the data in a successful reply.
/// `call` and `attempt` tell the caller which of its requests a reply answers. `left` is the time until the deadline,
/// so clocks need not agree. A `Purge` tells a cache that all versions below this one are obsolete.
/// An `Offload` is a request that a server does not keep. A `Recall` tells a device to return to its old firmware, which `Reverted` confirms.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Message {
    Request {
        request: Request,
        call: u64,
        attempt: u32,
        left: Option<Duration>,
        #[serde(skip_serializing_if = "is_default")]
        bytes: Payload,
        #[serde(skip_serializing_if = "is_default")]
        receives: u64,
    },
    Reply {
        id: RequestId,
        answer: Answer,
        call: u64,
        attempt: u32,
        #[serde(skip_serializing_if = "is_default")]
        bytes: Payload,
    },
    Purge {
        key: u32,
        version: u64,
    },
    Offload {
        request: Request,
        call: u64,
        attempt: u32,
        left: Option<Duration>,
        bytes: Padding,
        #[serde(skip_serializing_if = "is_default")]
        receives: u64,
    },
    Recall,
    Reverted,
}

/// The kinds of entry in a node's [agenda](super::agenda).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, VariantNames)]
pub enum Timer {
    Arrival,
    Work,
    Timeout,
    Retry,
    Hedge,
    Scale,
    Boot,
    KeepAlive,
    Redeliver,
    Revoke,
    Replay,
    Wave,
    Recall,
    Sense,
    Reconnect,
    Install,
    Watchdog,
}

/// What stores, brokers, authorities, devices and their rollouts keep on disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    Applied(Request),
    Accepted(Request),
    Delivered {
        sequence: u64,
    },
    Revoked {
        token: NodeId,
    },
    Reading {
        number: u64,
    },
    Slot {
        firmware: Firmware,
        #[serde(skip_serializing_if = "is_default")]
        failed: Failed,
    },
    Reached {
        devices: u64,
    },
    Decided {
        is_halted: bool,
    },
}

/// Why a guard rejects a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Reason {
    Revoked,
    Replayed,
    Outdated,
    Unverified,
}

/// `number` is that of a request at its source.
///
/// - `Unserved`: a request of this source ended without success. `Finished`: it has stopped, and all have ended.
/// - `Queued`: the queue is longer than ever before. `Expired`: a server dropped a request after its deadline.
/// - `Written`: a write is on disk. `Repeated`: a store or a broker recognized an idempotency key.
/// - `Admitted`: a guard passed on a request that had arrived `waited` ago.
/// - `Wave`: a rollout updates more `devices`. Of the `updated` ones before them, `healthy` answered with success.
/// - `Recalled`: a device has confirmed the recall. `Settled`: all have, or the last wave was healthy.
/// - `Online`, `Offline`: an upload of a device ended differently from the one before.
/// - `FellBack`: a server does the work for a request that it could not offload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    Unserved { number: u64, status: Status },
    Finished { requests: u64, succeeded: u64 },
    Retried { number: u64, attempt: u32 },
    Hedged { number: u64 },
    BreakerOpened,
    BreakerHalfOpen,
    BreakerClosed,
    Scaled { before: u32, servers: u32 },
    Queued { length: u64 },
    Expired { number: u64 },
    ColdStart { instances: u64 },
    Reclaimed { instances: u64 },
    Written { key: u32, version: u64 },
    Repeated { number: u64 },
    SoldOut { sold: u64 },
    Hit { key: u32, version: u64, is_stale: bool },
    Evicted { key: u32 },
    Purged { key: u32, version: u64 },
    Redelivered { number: u64 },
    Admitted { id: RequestId, token: NodeId, signed: WallTime, waited: Duration },
    Denied { number: u64, reason: Reason },
    Revoked { token: NodeId },
    Wave { devices: u64, updated: u64, healthy: u64 },
    Halted { updated: u64, failed: u64 },
    Recalled { device: NodeId },
    Settled { recalled: u64 },
    Online { buffered: u64 },
    Offline,
    Updated,
    Bricked,
    RolledBack { by: &'static str },
    Offloaded { number: u64 },
    FellBack { number: u64 },
}
