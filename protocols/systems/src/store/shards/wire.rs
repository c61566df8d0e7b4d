//! The operations of clients, the messages between groups, and the commands in their logs. Shards and groups
//! count from 1.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_sim::{Duration, NodeId, OperationId, WallTime};

use crate::store::oplog;

/// A step of a transaction, in the notation of `orrery check --model list-append`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "this is not a step: write `['append', 'x', 1]` or `['r', 'x']`")]
pub enum Step {
    /// Appends a number to the list of a key.
    Append(Append, String, u64),
    /// Reads the list of a key. The result contains the list.
    Read(Read, String, #[serde(default)] Option<Vec<u64>>),
}

/// The word `append`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Append {
    #[serde(rename = "append")]
    Word,
}

/// The word `r`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Read {
    #[serde(rename = "r")]
    Word,
}

impl Step {
    pub(super) fn key(&self) -> &str {
        match self {
            Self::Append(_, key, _) | Self::Read(_, key, _) => key,
        }
    }

    pub(super) const fn is_write(&self) -> bool {
        matches!(self, Self::Append(..))
    }
}

/// An operation of a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub enum Operation {
    /// A transaction. Without an append it is read-only, and takes no locks.
    Txn(Vec<Step>),
    /// Moves the shard that contains a key.
    Move {
        /// Any key of the shard.
        key: String,
        /// The group. If absent, the number of the operation chooses one.
        #[serde(default)]
        to: Option<usize>,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Output {
    Results(Vec<Step>),
    Moved,
}

/// One attempt to run a transaction. Only its coordinator can commit it, and only in this term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Attempt {
    pub id: OperationId,
    pub coordinator: NodeId,
    pub term: u64,
    pub number: u64,
}

/// Why a group does not serve a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[rustfmt::skip]
pub enum Refusal {
    Locked,
    Frozen,
    Moved { shard: usize, to: usize },
    /// The transaction has already committed.
    Late,
}

/// One committed append.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Version {
    pub key: String,
    pub value: u64,
    pub timestamp: WallTime,
}

/// A part of a shard on its way to another group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Batch {
    pub shard: usize,
    /// The shard's epoch after this move.
    pub epoch: u64,
    pub sender: NodeId,
    /// The number of versions before these.
    pub offset: usize,
    pub versions: Vec<Version>,
    /// Only in the last batch: the highest timestamp that the old group has used.
    pub floor: Option<WallTime>,
}

/// A group's results, with its prepare timestamp or that of the read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Answer {
    pub attempt: Attempt,
    pub timestamp: WallTime,
    pub results: Vec<Step>,
}

/// The commit record of a coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Decision {
    pub attempt: Attempt,
    pub timestamp: WallTime,
    pub groups: Vec<usize>,
    pub results: Vec<Step>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[rustfmt::skip]
pub enum Command {
    NoOp,
    Prepare { attempt: Attempt, steps: Vec<Step> },
    Decide(Arc<Decision>),
    /// Commits a prepared transaction at this timestamp, or aborts it.
    Resolve { attempt: Attempt, timestamp: Option<WallTime> },
    /// Promises that later transactions get higher timestamps.
    Advance { timestamp: WallTime },
    Move { shard: usize, to: usize },
    Copy(Arc<Batch>),
    Freeze { shard: usize, epoch: u64 },
    Release { shard: usize, epoch: u64 },
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[rustfmt::skip]
pub enum Message {
    Prepare { attempt: Attempt, steps: Vec<Step> },
    Prepared(Answer),
    Refused { attempt: Attempt, reason: Refusal },
    Commit { attempt: Attempt, timestamp: WallTime },
    Abort { attempt: Attempt },
    /// From a participant that has waited too long for the outcome.
    Inquire { attempt: Attempt },
    Read { attempt: Attempt, timestamp: WallTime, steps: Vec<Step> },
    Values(Answer),
    Copy(Arc<Batch>),
    /// `length` is absent once the shard is installed.
    Copied { shard: usize, epoch: u64, length: Option<usize> },
    #[serde(untagged)]
    Group(oplog::Message<Command>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Timer {
    /// The attempt has taken too long, or the pause before the next one is over.
    Retry(OperationId),
    CommitWait(OperationId),
    /// A leader retries unanswered messages.
    Resend,
    #[serde(untagged)]
    Group(oplog::Timer),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[rustfmt::skip]
pub enum Note {
    Decided { id: OperationId, timestamp: Duration, groups: usize },
    /// `waited` counts from the choice of the timestamp.
    Committed { id: OperationId,  waited: Duration },
    Aborted { id: OperationId },
    Snapshot { id: OperationId, timestamp: Duration },
    Moving { shard: usize, to: usize, versions: usize },
    Frozen { shard: usize },
    Installed { shard: usize, versions: usize },
    #[serde(untagged)]
    Group(oplog::Note),
}
