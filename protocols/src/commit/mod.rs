//! Atomic commit: a transaction that involves several nodes takes effect at all of them or at none.
//!
//! This module has nine variants. Read the plain protocol first, in `two_phase_commit/rules.rs`.
//!
//! **Sources:** J. Gray, *Notes on Data Base Operating Systems*, 1978, for two-phase commit; C. Mohan, B. Lindsay and
//! R. Obermarck, *Transaction Management in the R\* Distributed Database Management System*, ACM TODS 1986, cited as
//! R\*, for its logging, presumed abort, presumed commit and read-only votes; P. A. Bernstein, V. Hadzilacos and N.
//! Goodman, *Concurrency Control and Recovery in Database Systems*, 1987, chapter 7, cited as BHG, for AC1 to AC5,
//! cooperative termination, topologies and three-phase commit (Skeen, SIGMOD 1981); J. Gray and L. Lamport, *Consensus
//! on Transaction Commit*, ACM TODS 2006, for Paxos Commit.
//!
//! **System model:** nodes crash and restart with their journals; links lose, duplicate, delay and reorder messages.
//! Safety requires no clocks, except in three-phase commit. That requires that nodes only fail by crashing, that links
//! lose nothing, and that a node which does not answer in time is down.
//!
//! # The idea
//!
//! - **Phase 1.** The coordinator asks all participants whether they can commit. A participant that votes yes is
//!   *prepared*: from now on it can both commit and abort, even after a crash, but may not do either on its own. It is
//!   *uncertain*.
//! - **Phase 2.** If all voted yes, the coordinator decides to commit, otherwise to abort, and tells the participants.
//!   The decision is made when it is durable at the coordinator.
//!
//! While a participant is uncertain, it holds its locks. If the coordinator fails at this time, all participants have
//! to wait: two-phase commit *blocks*. The other protocols here avoid this at the price of more messages, more delays
//! or stronger assumptions.
//!
//! # Where to read what
//!
//! | file | source | rules |
//! |---|---|---|
//! | `coordinator.rs` | R\* §2 to §4 | `begin`, `prepare`, `vote`, `decide`, `ack`, `inquiry`, recovery |
//! | `participant.rs` | R\* §2 to §4; BHG §7.4 | `work`, `prepare`, `told`, `conclude`, `decision_request`, recovery |
//! | `form.rs` | R\* §2 to §4 | who acknowledges and who forces what in which protocol |
//! | `topology.rs` | BHG §7.4 | linear and decentralised commit |
//! | `three_phase.rs` | BHG §7.5; Skeen | `pre_commit`, `terminate`, TR1 to TR4 |
//! | `paxos_commit.rs` | Gray & Lamport §4 | phases 1a to 2b, for acceptors, leaders and resource managers |
//! | `work.rs` | | work belongs to one incarnation of its participant |
//! | `context.rs` | | the way to disk and network |
//! | `crate::shared::bank` | BHG §3 | accounts, transfers, locks |
//! | [`invariants`] | BHG §7.3 | what must hold after every event |
//! | `bugs.rs` | | each rule's mistake |
//!
//! # Ours
//!
//! - The work of a transaction is separate and comes first. Locks are taken before any vote, with messages that no
//!   paper counts. So a reader that leaves at its vote does not violate two-phase locking.
//! - Links lose messages. So votes have timeouts, outcomes are sent again, and uncertain participants ask. Participants
//!   remember the outcomes of transactions, so that a late copy of a message has no effect. The papers use sessions for
//!   this. Work names the restart count of its participant, so that a late copy has no effect after a crash either.
//! - A transaction's name contains its coordinator's restart count, so no disk write is needed to make it unique.
//! - In linear and decentralised commit, an uncertain participant asks the next one in the chain, or all others.
//! - In three-phase commit, a pre-commit is durable before it is acknowledged. So the participants can decide after all
//!   of them have crashed and returned.
//! - Successors are not elected. Participants take over in turn, and the lower id continues if two turns coincide.
//! - After a crash, a coordinator answers a client's retry that it does not know, because the transaction may have
//!   committed.
//!
//! # Left out
//!
//! - Hierarchies of coordinators; read-only votes in linear, decentralised, three-phase and Paxos Commit.
//! - Deadlock detection: work that waits too long for locks is cancelled.
//! - The removal of remembered outcomes; checkpoints on nodes that also coordinate or accept.
//!
#![doc = include_str!("details.md")]

mod base;
mod bugs;
mod conformance;
mod context;
mod coordinator;
mod figure;
mod form;
pub mod invariants;
mod message;
mod participant;
mod paxos_commit;
mod registration;
mod site;
mod sites;
mod statistics;
mod three_phase;
mod topology;
mod units;
mod work;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_sim::{Duration, NodeId, OperationId, protocol};

use crate::shared::bank::{Operation, Output, Posting, TxId};
use crate::shared::node_list::NodeList;

use coordinator::Coordinator;
use form::{Form, Heuristic, TerminationRule};
use message::{Message, State, Vote};
use participant::{Branch, Finished, Participant};
use paxos_commit::{Acceptor, Ballot};
pub use site::Site;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Commit;

protocol!(Commit {
    Config = Settings,
    Message = Message,
    Timer = Timer,
    Record = Record,
    Note = Note,
    Operation = Operation,
    Output = Output,
});

/// The outcome of a transaction.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// The transaction takes effect at all participants.
    Commit,
    /// The transaction takes effect at no participant.
    Abort,
}

impl Outcome {
    /// The message that tells it.
    const fn message(self, tx: TxId) -> Message {
        match self {
            Self::Commit => Message::Commit { tx },
            Self::Abort => Message::Abort { tx },
        }
    }
}

/// The settings that all nodes share.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Settings {
    /// The commit protocol.
    pub protocol: Form,
    /// The nodes that coordinate the clients' transactions.
    pub coordinators: NodeList,
    /// The nodes that have accounts.
    pub participants: NodeList,
    /// Paxos Commit: the acceptors.
    pub acceptors: NodeList,
    /// The number of accounts.
    pub accounts: u32,
    /// The initial balance of each account.
    pub balance: i64,
    /// Whether participants that only read leave when they vote.
    pub read_only: bool,
    /// Whether uncertain participants ask each other.
    pub cooperative: bool,
    /// Three-phase commit: what participants do when the coordinator does not answer.
    pub termination: TerminationRule,
    /// The heuristic decision that an uncertain participant finally makes on its own.
    pub heuristic: Option<Heuristic>,
    /// After how many records a participant replaces its journal by a checkpoint; 0 for never.
    pub checkpoint: u32,
    /// How long a coordinator waits for the work.
    pub work_timeout: Duration,
    /// How long it waits for votes.
    pub vote_timeout: Duration,
    /// How long a participant keeps work without being asked for its vote.
    pub idle: Duration,
    /// How long a participant is uncertain before it asks.
    pub inquiry: Duration,
    /// How long a coordinator waits for acknowledgements.
    pub resend: Duration,
    /// Three-phase commit: the time within which every live node answers.
    pub round: Duration,
    /// The participants that vote no on every transaction. Each of them shows this in its own state.
    #[serde(skip)]
    pub votes_no: Vec<NodeId>,
}

impl Settings {
    /// Whether a participant with these postings is a reader, which may leave when it votes.
    fn is_read_only(&self, postings: &[Posting]) -> bool {
        self.read_only && postings.iter().all(|posting| posting.amount == 0)
    }
}

/// A record of the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    /// Coordinator, presumed commit: it will ask these participants for their votes.
    Collecting {
        /// The transaction.
        tx: TxId,
        /// The client's operation.
        operation: OperationId,
        /// All participants.
        participants: Vec<NodeId>,
    },
    /// Coordinator: the decision.
    Decided {
        /// The transaction.
        tx: TxId,
        /// The client's operation.
        operation: OperationId,
        /// The decision.
        outcome: Outcome,
        /// The participants that must be told.
        participants: Vec<NodeId>,
    },
    /// Coordinator: all participants know the outcome, so the transaction may be forgotten.
    End {
        /// The transaction.
        tx: TxId,
    },
    /// Participant: it is prepared.
    Prepared {
        /// Its part.
        branch: Branch,
        /// All participants that have something to commit.
        peers: Vec<NodeId>,
    },
    /// Participant, three-phase commit: all participants are prepared.
    PreCommitted {
        /// The transaction.
        tx: TxId,
    },
    /// Participant: the transaction is finished.
    Concluded {
        /// The transaction.
        tx: TxId,
        /// The client's operation, if it is known. The record of a heuristic decision omits it. A second record has it,
        /// once the participant has heard the true outcome.
        operation: Option<OperationId>,
        /// The outcome.
        outcome: Outcome,
    },
    /// Participant: the state that results from the journal.
    Checkpoint {
        /// The balances of the accounts.
        balances: BTreeMap<u32, i64>,
        /// The finished transactions.
        finished: BTreeMap<TxId, Finished>,
    },
    /// Acceptor: what it has promised and accepted.
    Accepted {
        /// The transaction.
        tx: TxId,
        /// The promised ballot. Lower ones are ignored.
        promised: Ballot,
        /// For each resource manager, the ballot and whether it is prepared.
        accepted: BTreeMap<NodeId, (Ballot, bool)>,
    },
}

/// The timers of all nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// Coordinator: the work takes too long.
    Work(TxId),
    /// Coordinator: votes are missing, or the outcome from the nodes that decide.
    Vote(TxId),
    /// Coordinator: acknowledgements are missing.
    Resend(TxId),
    /// Participant: it was not asked for its vote.
    Idle(TxId),
    /// Participant: it has been uncertain for too long.
    Outcome(TxId),
    /// Participant: it makes a heuristic decision.
    Heuristic(TxId),
    /// Three-phase commit: every live node has answered.
    Poll(TxId),
    /// Paxos Commit: a ballot takes too long.
    Ballot(TxId),
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A participant's work waits for locks.
    Waits {
        /// The transaction.
        tx: TxId,
    },
    /// All work is done, and the commit protocol begins.
    Began {
        /// The transaction.
        tx: TxId,
        /// The client's operation.
        operation: OperationId,
        /// All participants.
        participants: Vec<NodeId>,
    },
    /// A participant votes.
    Voted {
        /// The transaction.
        tx: TxId,
        /// The client's operation.
        operation: OperationId,
        /// Its vote.
        vote: Vote,
    },
    /// A participant's vote is durable and has been sent. The participant is uncertain from now on.
    Prepared {
        /// The transaction.
        tx: TxId,
        /// The client's operation.
        operation: OperationId,
    },
    /// A coordinator received a vote.
    Counted {
        /// The transaction.
        tx: TxId,
        /// The participant.
        from: NodeId,
        /// The vote.
        vote: Vote,
    },
    /// A node has decided, or has learned the decision.
    Decided {
        /// The transaction.
        tx: TxId,
        /// The client's operation.
        operation: OperationId,
        /// The decision.
        outcome: Outcome,
    },
    /// Three-phase commit: a participant takes over because the coordinator does not answer.
    TookOver {
        /// The transaction.
        tx: TxId,
        /// The client's operation.
        operation: OperationId,
    },
    /// Paxos Commit: a leader starts a ballot of its own.
    BallotBegan {
        /// The transaction.
        tx: TxId,
        /// The ballot.
        ballot: Ballot,
    },
    /// A participant makes a heuristic decision, because no other node does.
    Heuristic {
        /// The transaction.
        tx: TxId,
        /// The client's operation.
        operation: OperationId,
        /// What it decides.
        outcome: Outcome,
    },
    /// Heuristic damage: a participant's heuristic decision differs from the actual outcome.
    HeuristicDamage {
        /// The transaction.
        tx: TxId,
        /// The client's operation.
        operation: OperationId,
        /// The heuristic decision.
        did: Outcome,
        /// The actual outcome.
        should: Outcome,
    },
}
