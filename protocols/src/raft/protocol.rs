//! Raft's types for the engine: settings, journal records, timers and notes.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use orrery_sim::{Duration, DurationRange, NodeId, protocol};

use crate::shared::kv::{Command, Output};

use super::{Configuration, DriftBound, Entry, Index, Message, Operation, Reads, Snapshot, Term};

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Raft;

protocol!(Raft {
    Config = Config,
    Message = Message,
    Timer = Timer,
    Record = Record,
    Note = Note,
    Operation = Operation,
    Output = Output,
});

/// The configuration of a server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Config {
    /// Its settings.
    pub settings: Settings,
    /// The term that it finds on its disk at the start of the run.
    pub initial_term: Term,
    /// The terms of the entries that it finds in its log at the start of the run.
    pub initial_log: Vec<Term>,
    /// The configuration that it begins with; an empty one for a server that is to be added.
    pub initial_configuration: Configuration,
    /// Its first election timeout in the run; random if absent.
    pub first_timeout: Option<Duration>,
}

/// What a server keeps to.
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is a rule of its own that is kept or left out"
)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Settings {
    /// How long a server waits for a message from a leader before it starts an election. Drawn at random each time
    /// (§5.2).
    pub election_timeout: DurationRange,
    /// The interval between a leader's heartbeats.
    pub heartbeat: Duration,
    /// How many entries one AppendEntries carries at most.
    pub max_entries: u32,
    /// Whether a new leader begins with an entry that does nothing (§8).
    pub no_op: bool,
    /// The number of applied entries after which a server takes a snapshot and deletes them; never if absent.
    pub snapshot_after: Option<u32>,
    /// How many pieces of a snapshot one `InstallSnapshot` carries at most.
    pub snapshot_chunk: u32,
    /// The idle time after which a client's session ends; never if absent.
    pub session_timeout: Option<Duration>,
    /// Whether a server asks whether it would win before it stands for election (dissertation, §9.6).
    pub pre_vote: bool,
    /// Whether a leader steps down if it hears from no quorum for an election timeout (dissertation, §6.2).
    pub check_quorum: bool,
    /// Whether a server that has just heard from a leader keeps its vote and its term (dissertation, §4.2.3).
    pub sticky: bool,
    /// How reads are kept from seeing the past.
    pub reads: Reads,
    /// How many times faster than the slowest clock the fastest may run: what a lease is shortened by (dissertation,
    /// §6.4.1).
    pub drift_bound: DriftBound,
    /// Whether followers answer reads (dissertation, §6.4).
    pub follower_reads: bool,
    /// Whether the server takes part. One that does not behaves as if it had crashed.
    pub is_live: bool,
}

/// A record of the journal: a change of the persistent state of figure 2.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Record {
    /// `currentTerm` and `votedFor`. They are always written together, because a vote without its term would be valid
    /// in any term.
    Vote {
        /// The term.
        term: Term,
        /// The candidate that has the server's vote in it.
        voted_for: Option<NodeId>,
    },
    /// An entry at the end of the log.
    Append {
        /// Its place.
        index: Index,
        /// The entry.
        entry: Entry,
    },
    /// The log ends before this entry now.
    TruncateFrom {
        /// The first that is gone.
        index: Index,
    },
    /// A snapshot, the first record but for the vote: it stands for everything before (§7).
    Snapshot(Snapshot),
}

/// What a server waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// Followers and candidates: there was no message from a leader for too long.
    Election,
    /// Leaders: time to be heard.
    Heartbeat,
    /// Leaders that hand over: no new leader for too long.
    Transfer,
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A server stands for election.
    BecameCandidate {
        /// In this term.
        term: Term,
    },
    /// A vote is on disk: from now on it binds the server, whatever happens.
    Voted {
        /// The term of the vote.
        term: Term,
        /// Who has it.
        candidate: NodeId,
    },
    /// A candidate became leader.
    Elected {
        /// Of this term.
        term: Term,
        /// By these votes, in the order in which they were counted.
        votes: Vec<NodeId>,
    },
    /// A leader learned of a newer term, or lost its quorum.
    SteppedDown {
        /// The term that it led.
        term: Term,
    },
    /// A server deleted entries that conflict with the leader's.
    Truncated {
        /// The first that is gone.
        from: Index,
    },
    /// A server knows all entries up to here to be committed.
    Committed {
        /// The last of them.
        index: Index,
        /// The term of the entry there.
        term: Term,
    },
    /// An entry was applied to the state machine.
    Applied {
        /// Its place.
        index: Index,
        /// Its term.
        term: Term,
        /// The command for the state machine.
        command: Command,
        /// Whether a client's operation took effect: a repetition does not.
        took_effect: bool,
    },
    /// A server appended a configuration as a leader, or took one over in its log.
    Reconfiguring {
        /// Its place.
        index: Index,
        /// The configuration that this server uses from now on.
        configuration: Arc<Configuration>,
    },
    /// A server knows its latest configuration to be committed.
    Reconfigured {
        /// Its place.
        index: Index,
        /// Who takes part.
        configuration: Arc<Configuration>,
    },
    /// A server goes on from the state of a snapshot: its own at a restart, or its leader's.
    Installed {
        /// The last entry that the snapshot stands for.
        index: Index,
    },
    /// A server asks whether it would win an election (dissertation, §9.6).
    BecamePreCandidate {
        /// In this term, which it does not enter yet.
        term: Term,
    },
    /// A leader did not hear from a quorum for an election timeout (dissertation, §6.2).
    LostQuorum {
        /// Its term.
        term: Term,
    },
    /// A leader takes no more writes, and is about to hand over (dissertation, §3.10).
    TransferBegun {
        /// To this server.
        to: NodeId,
    },
    /// The transfer did not succeed within an election timeout.
    TransferAbandoned {
        /// Who was to lead.
        to: NodeId,
    },
}
