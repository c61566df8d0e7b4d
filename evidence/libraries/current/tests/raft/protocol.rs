//! The settings, requests and messages of the nodes.

use std::collections::BTreeSet;

use orrery_sim::foreign::Printed;
use orrery_sim::{NodeId, Protocol};
use raft::eraftpb::{Message, MessageType};
use serde::{Deserialize, Serialize};

use crate::storage::Record;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tikv;

impl Protocol for Tikv {
    type Config = Settings;
    type Message = Printed<Message>;
    type Timer = Timer;
    type Record = Record;
    type Note = ();
    type Operation = Operation;
    type Output = Output;
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Settings {
    /// The first nodes are the voters at the start. The others wait until they are added.
    pub voters: u64,
    /// A node compacts its log when it has this many applied entries.
    pub log_limit: u64,
    pub features: BTreeSet<Feature>,
    pub omitted: BTreeSet<Precaution>,
}

impl Settings {
    pub fn has(&self, feature: Feature) -> bool {
        self.features.contains(&feature)
    }

    pub fn takes(&self, precaution: Precaution) -> bool {
        !self.omitted.contains(&precaution)
    }
}

/// An option of the library, or a way to use it that it allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Feature {
    PreVote,
    CheckQuorum,
    /// The node goes on while its disk syncs, with `advance_append_async`.
    AsyncReady,
    /// A message may have several entries, and only two may be in flight.
    LargeMessages,
    /// The node passes several messages and requests to the library before it takes a `Ready`.
    DelayedReady,
    SkipBcastCommit,
    BatchAppend,
}

/// Something that a node does unless a test omits it. The library documents only the first. The others avoid its bugs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Precaution {
    /// A read waits until its read index is applied.
    AwaitReadIndex,
    /// A leader steps down when it is no longer a voter.
    StepDown,
    /// A node drops a forwarded read that it has seen before.
    DropRepeatedReads,
    /// A node that has requested a snapshot drops one that is older than its request.
    DropOldSnapshots,
    /// A node begins no election until its log is durable.
    SyncBeforeCampaign,
    /// A leader sends nothing until its term is durable.
    SyncTermFirst,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Timer {
    Tick,
    Ready,
    /// This node has not confirmed a snapshot in time.
    Snapshot(u64),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operation {
    Put {
        key: String,
        value: u64,
    },
    Get {
        key: String,
    },
    /// Adds a voter, or promotes a learner.
    AddVoter(NodeId),
    /// Adds a learner, or demotes a voter.
    AddLearner(NodeId),
    Remove(NodeId),
    /// Changes to these members through a joint configuration, which the library leaves by itself.
    Replace {
        voters: Vec<NodeId>,
        learners: Vec<NodeId>,
    },
    /// The same, but the joint configuration stays until `LeaveJoint`.
    EnterJoint {
        voters: Vec<NodeId>,
        learners: Vec<NodeId>,
    },
    LeaveJoint,
    Transfer(NodeId),
    Compact,
    RequestSnapshot,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Output {
    Written,
    Value(Option<u64>),
    /// The library has taken an administrative request. It may still drop it.
    Submitted,
}

/// The text of a message in counterexamples. `5@t2` is entry 5, of term 2.
pub fn label(message: &Message) -> String {
    let kind = message.get_msg_type();
    let mut parts = vec![format!("{kind:?} t{}", message.term)];
    if message.index > 0 {
        parts.push(format!("index {}", message.index));
    }
    if kind == MessageType::MsgAppend {
        parts.extend(message.entries.iter().map(|it| format!("{}@t{}", it.index, it.term)));
    }
    if message.has_snapshot() {
        parts.push(format!("up to {}", message.get_snapshot().get_metadata().index));
    }
    if message.commit > 0 {
        parts.push(format!("commit {}", message.commit));
    }
    if message.request_snapshot > 0 {
        parts.push(format!("wants snapshot {}", message.request_snapshot));
    }
    if message.reject {
        parts.push("rejected".into());
    }
    parts.join(", ")
}
