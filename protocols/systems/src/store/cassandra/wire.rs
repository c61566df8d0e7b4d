//! Versions, messages, records, notes and operations, with labels.

use orrery_protocols::shared::figure::{Facts, or};
use orrery_sim::{Digest, OperationId, WallTime};

use crate::prelude::*;

/// The replicas that must answer a request: one, a majority, or all.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[derive(strum::Display, strum::EnumString)]
#[strum(serialize_all = "UPPERCASE", ascii_case_insensitive)]
pub enum Level {
    One,
    Quorum,
    All,
}

/// A value or a tombstone. The higher timestamp wins, then the tombstone, then the greater value.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Version {
    pub(super) timestamp: WallTime,
    pub(super) is_tombstone: bool,
    pub(super) value: String,
}

impl Version {
    /// Whether a read has found something older. To find nothing is as good as to find a tombstone.
    pub(super) fn is_missed(&self, found: Option<&Self>) -> bool {
        found.map_or(!self.is_tombstone, |found| found < self)
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = if self.is_tombstone { "deleted" } else { &self.value };
        write!(f, "{value}@{}ms", self.timestamp.as_nanos() / 1_000_000)
    }
}

/// How a version comes to a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub enum Via {
    Write,
    Hint,
    ReadRepair,
    AntiEntropy,
}

/// `Written` says that the version, or one that wins against it, is durable. `Compare` has the hash of the keys that
/// both nodes replicate, and `Keys` answers a hash that differs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Message {
    Write { key: String, version: Version, via: Via },
    Written { key: String, version: Version },
    Read { id: OperationId, key: String },
    Found { id: OperationId, version: Option<Version> },
    Compare { hash: Digest },
    Keys { versions: Vec<(String, Version)> },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, VariantNames)]
pub enum Timer {
    Timeout(OperationId),
    Handoff,
    AntiEntropy,
}

/// The new version of a key, or of a hint for a replica. `None` removes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    Key(String, Option<Version>),
    Hint(NodeId, String, Option<Version>),
}

/// `Reads` and `Wrote` begin a request, and `Read` and `Acknowledged` end it. `replicas` is what its level demands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    Reads { id: OperationId, key: String, replicas: u32 },
    Read { id: OperationId, key: String, found: Option<Version>, replicas: u32 },
    Wrote { id: OperationId, key: String, version: Version },
    Acknowledged { id: OperationId, key: String, version: Version, replicas: u32 },
    Stored { key: String, version: Version, via: Via },
    Ignored { key: String, version: Version, via: Via },
    Hinted { key: String, replica: NodeId },
    Collected { key: String, version: Version },
}

/// A request. Without a `level`, the parameter `r` or `w` applies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, VariantNames)]
#[serde(deny_unknown_fields)]
pub enum Operation {
    Get {
        key: String,
        level: Option<Level>,
    },
    #[serde(alias = "Add")]
    Put {
        key: String,
        value: String,
        level: Option<Level>,
    },
    Delete {
        key: String,
        level: Option<Level>,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Output {
    Value(Option<String>),
    Done,
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Written { key, version } => format!("{key}={version}"),
            Self::Write { key, version, via } => format!("{key}={version}, {via}"),
            Self::Read { key, .. } => key.clone(),
            Self::Found { version, .. } => or(version.as_ref(), "nothing"),
            Self::Compare { hash } => format!("{:.6}", hash.to_string()),
            Self::Keys { versions } => few(versions.iter().map(|(key, _)| key)),
        }
    }
}

impl Facts for Timer {}

impl Facts for Record {
    fn facts(&self) -> String {
        let (Self::Key(key, version) | Self::Hint(_, key, version)) = self;
        format!("{key}={}", or(version.as_ref(), "nothing"))
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Reads { key, .. } | Self::Collected { key, .. } => key.clone(),
            Self::Read { key, found, .. } => format!("{key}={}", or(found.as_ref(), "nothing")),
            Self::Wrote { key, version, .. }
            | Self::Acknowledged { key, version, .. }
            | Self::Stored { key, version, .. }
            | Self::Ignored { key, version, .. } => format!("{key}={version}"),
            Self::Hinted { key, replica } => format!("{key} for {replica}"),
        }
    }
}

impl Facts for Operation {
    fn facts(&self) -> String {
        let (what, level) = match self {
            Self::Put { key, value, level } => (format!("{key}={value}"), level),
            Self::Get { key, level } | Self::Delete { key, level } => (key.clone(), level),
        };
        what + &level.map_or_else(String::new, |level| format!(" at {level}"))
    }
}

impl Facts for Output {
    fn facts(&self) -> String {
        if let Self::Value(value) = self { or(value.as_ref(), "nothing") } else { String::new() }
    }
}
