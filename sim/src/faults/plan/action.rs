//! The behaviour of byzantine nodes, the faults of disks, and the methods that all actions share.

use serde::{Deserialize, Serialize};

use crate::support::id::ClientId;

use super::{Action, ActionKind, Family, Part, Target, Traits, Version};

/// How a byzantine node deviates from its protocol. It never sends messages in another node's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Behaviour {
    /// It follows its protocol.
    Honest,
    /// It sends different messages to different nodes. Its protocol's [`forge`](crate::Node::forge) makes them.
    Equivocate,
    /// It does not send half of its messages. Each message is drawn separately.
    Withhold,
    /// In addition to its messages, it sends earlier ones again.
    Replay,
}

/// A fault of a node's disk, or its end. No fault changes the records themselves, so [`DiskFault::Mend`] can undo the
/// damage.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DiskFault {
    /// It answers no sync until it is mended.
    Stall,
    /// It has no room for more records: syncs of new ones fail.
    Full,
    /// Every sync fails.
    Error,
    /// It answers syncs at once, without making anything durable.
    Lie,
    /// A durable record becomes unreadable: this one, counted from 0, or one drawn at random.
    Corrupt(Option<u64>),
    /// A durable record was written to the place of another one: this record, counted from 0, or one drawn at random.
    /// Neither can be read.
    Misdirect(Option<u64>),
    /// It answers its earliest open sync now.
    Answer,
    /// All disk faults end, and damaged records are readable again. A record that a crash tore was never written
    /// completely, so it stays torn.
    Mend,
}

impl DiskFault {
    /// The family of faults that it belongs to; `None` for the end of faults.
    pub const fn family(self) -> Option<Family> {
        Some(match self {
            Self::Stall => Family::DiskStall,
            Self::Full => Family::DiskFull,
            Self::Error => Family::DiskError,
            Self::Lie => Family::LyingSync,
            Self::Corrupt(_) => Family::Rot,
            Self::Misdirect(_) => Family::Misdirection,
            Self::Answer => Family::Intervention,
            Self::Mend => return None,
        })
    }

    /// Its word in plans and stories.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Stall => "stall",
            Self::Full => "full",
            Self::Error => "error",
            Self::Lie => "lie",
            Self::Corrupt(_) => "corrupt",
            Self::Misdirect(_) => "misdirect",
            Self::Answer => "answer",
            Self::Mend => "mend",
        }
    }
}

impl Behaviour {
    /// All behaviours.
    pub const ALL: [Self; 4] = [Self::Honest, Self::Equivocate, Self::Withhold, Self::Replay];

    /// The family of faults that it belongs to; `None` for honest nodes.
    pub const fn family(self) -> Option<Family> {
        match self {
            Self::Honest => None,
            Self::Equivocate | Self::Withhold | Self::Replay => Some(Family::Byzantine),
        }
    }

    /// Its word in plans.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Honest => "honest",
            Self::Equivocate => "equivocate",
            Self::Withhold => "withhold",
            Self::Replay => "replay",
        }
    }
}

impl ActionKind {
    /// The kind with this word.
    pub fn of_word(word: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|kind| kind.word() == word)
    }

    /// Its word in plans and stories.
    pub const fn word(self) -> &'static str {
        self.declaration().word
    }

    /// How it differs from most kinds.
    pub const fn traits(self) -> Traits {
        self.declaration().traits
    }

    /// The version that it installs, if it is an upgrade or a rollback.
    pub const fn version(self) -> Option<Version> {
        match self {
            Self::Upgrade => Some(Version::New),
            Self::Rollback => Some(Version::Old),
            _ => None,
        }
    }

    /// Whether it ends the node's program and starts it again by itself. The ledger counts that as a crash.
    pub const fn is_planned_restart(self) -> bool {
        matches!(self, Self::Upgrade | Self::Rollback | Self::Terminate)
    }
}

impl<O> Action<O> {
    /// An upgrade or a rollback. A node that is up crashes, and restarts at once on its journal as `version`. A node that is down
    /// runs `version` when it restarts.
    pub const fn install(node: Target, version: Version) -> Self {
        match version {
            Version::Old => Self::Rollback(node),
            Version::New => Self::Upgrade(node),
        }
    }

    /// Its word in plans and stories.
    pub const fn word(&self) -> &'static str {
        self.kind().word()
    }

    /// How its kind differs from most kinds.
    pub const fn traits(&self) -> Traits {
        self.kind().traits()
    }

    /// The version that it installs, if it is an upgrade or a rollback.
    pub const fn version(&self) -> Option<Version> {
        self.kind().version()
    }

    /// The number of effects before the crash, if this is a crash inside an event.
    pub const fn crashes_after(&self) -> Option<u32> {
        let Self::Crash { after_effects, .. } = self else { return None };
        *after_effects
    }

    /// The targets that it names, in the order in which they are written.
    pub fn targets(&self) -> impl Iterator<Item = &Target> {
        self.parts().into_iter().flat_map(Part::targets)
    }

    /// The client that it names.
    pub const fn client(&self) -> Option<ClientId> {
        match self {
            Self::Request { client, .. } | Self::LoseResponse { client, .. } => Some(*client),
            _ => None,
        }
    }

    /// The item that it ends, if it names one.
    pub fn ended_item(&self) -> Option<&str> {
        self.parts().into_iter().find_map(|part| match part {
            Part::Ended(name) => name.as_deref(),
            _ => None,
        })
    }
}
