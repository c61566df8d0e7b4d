//! The labs and their parts.

use std::path::Path;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A lab with one interface. Each is named after its folder; those that end in 1 exist since 2025.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lab {
    Raft,
    Kvsrv,
    Kvsrv1,
    Kvraft,
    Kvraft1,
    Shardkv1,
}

impl Lab {
    /// The lab of a solution's folder. A Raft can be in a folder of any name.
    pub(crate) fn of(folder: &Path) -> Self {
        match folder.file_name().and_then(|name| name.to_str()) {
            Some("kvsrv") => Self::Kvsrv,
            Some("kvsrv1") => Self::Kvsrv1,
            Some("kvraft") => Self::Kvraft,
            Some("kvraft1") => Self::Kvraft1,
            Some("shardkv1") => Self::Shardkv1,
            _ => Self::Raft,
        }
    }

    /// What a student builds in it.
    pub(crate) const fn title(self) -> &'static str {
        match self {
            Self::Raft => "Raft",
            Self::Kvsrv | Self::Kvsrv1 => "key/value server",
            Self::Kvraft | Self::Kvraft1 => "replicated key/value service",
            Self::Shardkv1 => "sharded key/value service",
        }
    }

    /// Its parts, each with its letters in the lab's text.
    pub(super) const fn parts(self) -> &'static [(Part, &'static [&'static str])] {
        match self {
            Self::Raft => &[
                (Part::Elections, &["a"]),
                (Part::Log, &["b"]),
                (Part::Persistence, &["c"]),
                (Part::Snapshots, &["d"]),
            ],
            Self::Kvsrv => &[(Part::Server, &[])],
            Self::Kvsrv1 => &[(Part::Server, &[]), (Part::Lock, &[])],
            Self::Kvraft => &[(Part::Service, &["a"]), (Part::Compaction, &["b"])],
            Self::Kvraft1 => &[(Part::Service, &["a", "b"]), (Part::Compaction, &["c"])],
            Self::Shardkv1 => {
                &[(Part::Shards, &["a"]), (Part::Recovery, &["b"]), (Part::Controllers, &["c"])]
            }
        }
    }
}

/// A part of a lab. Each builds on those before it in its lab.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "lowercase")]
#[schemars(inline)]
#[non_exhaustive]
pub enum Part {
    /// Raft, part A.
    Elections,
    /// Raft, part B.
    Log,
    /// Raft, part C.
    Persistence,
    /// Raft, part D.
    Snapshots,
    /// kvsrv: the server and its clerk.
    Server,
    /// kvsrv: the lock.
    Lock,
    /// kvraft without snapshots.
    Service,
    /// kvraft with snapshots.
    Compaction,
    /// shardkv: one controller moves shards.
    Shards,
    /// shardkv: a controller replaces a failed one.
    Recovery,
    /// shardkv: concurrent controllers.
    Controllers,
}

impl Part {
    /// Its name in commands and scenarios.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Elections => "elections",
            Self::Log => "log",
            Self::Persistence => "persistence",
            Self::Snapshots => "snapshots",
            Self::Server => "server",
            Self::Lock => "lock",
            Self::Service => "service",
            Self::Compaction => "compaction",
            Self::Shards => "shards",
            Self::Recovery => "recovery",
            Self::Controllers => "controllers",
        }
    }

    /// The number of events after which its default test begins no further run, if it has enough runs.
    pub const fn budget(self) -> u64 {
        match self {
            Self::Elections | Self::Server | Self::Lock | Self::Recovery | Self::Controllers => {
                10_000
            }
            Self::Log | Self::Persistence | Self::Service => 20_000,
            Self::Shards => 25_000,
            Self::Compaction => 50_000,
            Self::Snapshots => 75_000,
        }
    }

    pub(crate) fn is_of_raft(self) -> bool {
        self <= Self::Snapshots
    }

    pub(super) const fn is_sharded(self) -> bool {
        matches!(self, Self::Shards | Self::Recovery | Self::Controllers)
    }
}
