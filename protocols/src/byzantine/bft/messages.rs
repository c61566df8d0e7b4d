//! What replicas send and report, and its labels. Messages carry commands, states and branches in place of their digests.

use std::collections::BTreeMap;
use std::fmt::{self, Display, Formatter};

use serde::{Deserialize, Serialize, Serializer};
use strum::VariantNames;

use orrery_sim::{NodeId, OperationId};

pub(super) type Log = crate::shared::log::Log<Command>;

/// An entry of the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Command {
    /// Fills a gap.
    Null,
    Request(OperationId),
    /// A valid request of a client that helps the traitors. Prints as `x1`.
    Decoy(usize),
}

impl Display for Command {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Null => f.write_str("null"),
            Self::Request(id) => write!(f, "{id}"),
            Self::Decoy(number) => write!(f, "x{number}"),
        }
    }
}

impl Serialize for Command {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Message {
    Client(ClientMessage),
    Pbft(PbftMessage),
    HotStuff(HotStuffMessage),
}

/// The kinds of all three groups.
pub(super) const KINDS: &[&str] = &[
    "Request",
    "Reply",
    "PrePrepare",
    "Prepare",
    "Commit",
    "Checkpoint",
    "ViewChange",
    "NewView",
    "Vote",
    "PreCommit",
    "Decide",
    "Wish",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum ClientMessage {
    Request { command: Command },
    Reply { command: Command, sequence: usize },
}

/// What a PBFT replica can prove in a view change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Proof {
    /// The state at its last stable checkpoint.
    pub stable: Log,
    /// The set P: for each later sequence number, the last view in which it prepared a command, and that command.
    pub prepared: BTreeMap<usize, (u64, Command)>,
}

/// - `NewView`: the sets V and O.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::IntoStaticStr)]
pub enum PbftMessage {
    PrePrepare { view: u64, sequence: usize, command: Command },
    Prepare { view: u64, sequence: usize, command: Command },
    Commit { view: u64, sequence: usize, command: Command },
    Checkpoint { state: Log },
    ViewChange { view: u64, proof: Proof },
    NewView { view: u64, proofs: BTreeMap<NodeId, Proof>, orders: Vec<(usize, Command)> },
}

/// A quorum certificate: n − f votes for a branch in one phase of a view.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Qc {
    pub view: u64,
    pub branch: Log,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Phase {
    Prepare,
    PreCommit,
    Commit,
}

/// - `Prepare`: proposes the branch of `justify`, extended by `command`.
/// - `Wish`: the sender's pacemaker wants to enter this view.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::IntoStaticStr)]
pub enum HotStuffMessage {
    NewView { view: u64, justify: Qc },
    Prepare { view: u64, command: Command, justify: Qc },
    Vote { view: u64, phase: Phase, branch: Log },
    PreCommit { justify: Qc },
    Commit { justify: Qc },
    Decide { justify: Qc },
    Wish { view: u64 },
}

impl Display for PbftMessage {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(self.into())?;
        match self {
            Self::PrePrepare { view, sequence, command }
            | Self::Prepare { view, sequence, command }
            | Self::Commit { view, sequence, command } => {
                write!(f, " v{view}, {command} at {sequence}")
            }
            Self::Checkpoint { state } => write!(f, " at {}", state.len()),
            Self::ViewChange { view, proof } => {
                write!(f, " v{view}, {} prepared", proof.prepared.len())
            }
            Self::NewView { view, orders, .. } => write!(f, " v{view}, {} kept", orders.len()),
        }
    }
}

impl Display for HotStuffMessage {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let tip = |branch: &Log| branch.last().copied().unwrap_or(Command::Null);
        f.write_str(self.into())?;
        match self {
            Self::NewView { view, justify } => write!(f, " v{view}, QC of v{}", justify.view),
            Self::Prepare { view, command, justify } => {
                write!(f, " v{view}, {command} on QC of v{}", justify.view)
            }
            Self::Vote { view, phase, branch } => write!(f, " v{view}, {phase:?} {}", tip(branch)),
            Self::PreCommit { justify } | Self::Commit { justify } | Self::Decide { justify } => {
                write!(f, " v{}, {}", justify.view, tip(&justify.branch))
            }
            Self::Wish { view } => write!(f, " v{view}"),
        }
    }
}

impl Display for Message {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            Self::Client(ClientMessage::Request { command }) => write!(f, "Request {command}"),
            Self::Client(ClientMessage::Reply { command, sequence }) => {
                write!(f, "Reply {command} at {sequence}")
            }
            Self::Pbft(message) => message.fmt(f),
            Self::HotStuff(message) => message.fmt(f),
        }
    }
}

/// The view has made no progress for too long.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Timeout;

/// Only loyal replicas and clients report notes.
/// - `Accepted`: the client has enough matching replies.
/// - `Refused`: the replica rejects an unsafe proposal or new view.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames, strum::IntoStaticStr)]
pub enum Note {
    Proposed { view: u64, sequence: usize, command: Command },
    Prepared { view: u64, sequence: usize, command: Command },
    Locked { view: u64, sequence: usize, command: Command },
    Committed { view: u64, sequence: usize, command: Command },
    Executed { sequence: usize, command: Command },
    Accepted { sequence: usize, command: Command },
    Stable { sequence: usize },
    Refused { view: u64 },
    Entered { view: u64 },
}

impl Display for Note {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.write_str(self.into())?;
        match self {
            Self::Proposed { view, sequence, command }
            | Self::Prepared { view, sequence, command }
            | Self::Locked { view, sequence, command }
            | Self::Committed { view, sequence, command } => {
                write!(f, " v{view}, {command} at {sequence}")
            }
            Self::Executed { sequence, command } | Self::Accepted { sequence, command } => {
                write!(f, " {command} at {sequence}")
            }
            Self::Stable { sequence } => write!(f, " at {sequence}"),
            Self::Refused { view } | Self::Entered { view } => write!(f, " v{view}"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, VariantNames)]
#[serde(deny_unknown_fields)]
pub enum Operation {
    Append {},
}
