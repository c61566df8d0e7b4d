//! The entry of a key at a site.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Serialize, Serializer};

use orrery_sim::NodeId;

/// The timestamp of an update (Demers, section 1.1). It is unique.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Timestamp {
    /// The reading of the wall clock in nanoseconds, or one more than the time of the previous item.
    pub time: i64,
    /// Where.
    pub site: NodeId,
}

impl fmt::Debug for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{}us@{}", self.time / 1_000, self.site))
    }
}

impl Serialize for Timestamp {
    /// For people a text with all digits; for a digest and for the size of a message its two numbers.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable() {
            serializer.collect_str(&format_args!("{}@{}", self.time, self.site))
        } else {
            (self.time, self.site).serialize(serializer)
        }
    }
}

/// The result of an update.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Item {
    /// A value.
    Value(String),
    /// A death certificate: the key was deleted (Demers, section 2).
    Death {
        /// The activation time in nanoseconds, by the wall clock of the activating site. It is
        /// later than the deletion if the certificate was dormant.
        activation: i64,
        /// The sites that keep it after all others have dropped it.
        retention: Vec<NodeId>,
    },
}

/// An item and its timestamp.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Entry {
    /// When it was updated.
    pub timestamp: Timestamp,
    /// What with.
    pub item: Item,
}

impl Entry {
    /// Orders two entries of one key: by timestamp, and for the same certificate by activation
    /// time.
    pub(crate) const fn age(&self) -> (Timestamp, i64) {
        match &self.item {
            Item::Value(_) => (self.timestamp, i64::MIN),
            Item::Death { activation, .. } => (self.timestamp, *activation),
        }
    }

    /// Whether it is a death certificate.
    pub(crate) const fn is_death(&self) -> bool {
        matches!(self.item, Item::Death { .. })
    }

    /// When it was activated, if it is a death certificate.
    pub(crate) const fn activation(&self) -> Option<i64> {
        match &self.item {
            Item::Value(_) => None,
            Item::Death { activation, .. } => Some(*activation),
        }
    }
}

/// Entries in a message.
pub(super) type Entries = BTreeMap<String, Entry>;

/// 64 bits of a key and its entry.
pub(super) fn hash(key: &str, entry: &Entry) -> u64 {
    let ((time, activation), site) = ((entry.timestamp.time, entry.age().1), entry.timestamp.site);
    let numbers = [time.cast_unsigned(), activation.cast_unsigned(), u64::from(site.0)];
    let bytes = numbers.iter().flat_map(|number| number.to_le_bytes());
    mix(key.bytes().chain(bytes))
}

/// 64 bits of a key.
pub(super) fn hash_key(key: &str) -> u64 {
    mix(key.bytes())
}

/// FNV-1a, and the last rounds of `SplitMix64`, since sums of such hashes are compared.
fn mix(bytes: impl Iterator<Item = u8>) -> u64 {
    let folded = bytes.fold(0xCBF2_9CE4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01B3)
    });
    orrery_sim::random::splitmix64(folded)
}
