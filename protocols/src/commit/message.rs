//! The messages that nodes send.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{NodeId, OperationId};

use crate::shared::bank::{Posting, TxId};

use super::work::{Work, Worked};
use super::{Ballot, Outcome};

/// The vote of a participant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Vote {
    /// The participant can commit, and will follow the decision.
    Yes,
    /// The participant cannot commit, and has aborted.
    No,
    /// The participant has nothing to commit, and leaves the protocol (Mohan, Lindsay & Obermarck 1986, §3).
    ReadOnly {
        /// What it read, while it still held its locks.
        read: Vec<Posting>,
    },
}

/// What a process knows about a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum State {
    /// It voted yes and knows nothing more.
    Uncertain,
    /// Three-phase commit: it knows that all voted yes.
    Committable,
    /// It committed.
    Committed,
    /// It aborted.
    Aborted,
}

impl State {
    /// The outcome, if the process knows it.
    pub(super) const fn outcome(self) -> Option<Outcome> {
        match self {
            Self::Committed => Some(Outcome::Commit),
            Self::Aborted => Some(Outcome::Abort),
            Self::Uncertain | Self::Committable => None,
        }
    }
}

/// The messages, in this order: the work before any commit, which papers do not count; the commit of a run without
/// faults; messages after faults; Paxos Commit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// To a participant: lock accounts for a transaction.
    Work(Work),
    /// To the coordinator: the locks are held, or the work is refused.
    Worked(Worked),
    /// To a participant, before it is asked for its vote: cancel the work.
    Cancel {
        /// The transaction.
        tx: TxId,
    },
    /// To the participant that initiates the commit, in some protocols: all work is done.
    Initiate {
        /// The transaction.
        tx: TxId,
        /// All participants.
        peers: Vec<NodeId>,
    },
    /// Faster Paxos Commit, to the node that has the client: the outcome.
    Finished {
        /// The transaction.
        tx: TxId,
        /// The outcome.
        outcome: Outcome,
    },

    /// Phase 1: asks whether the participant can commit. In linear commit, it also says that all earlier participants
    /// can.
    Prepare {
        /// The transaction.
        tx: TxId,
        /// All participants that have something to commit; in linear commit, in the order of the chain.
        peers: Vec<NodeId>,
    },
    /// The vote.
    Vote {
        /// The transaction.
        tx: TxId,
        /// The response.
        vote: Vote,
    },
    /// Three-phase commit: all participants voted yes.
    PreCommit {
        /// The transaction.
        tx: TxId,
    },
    /// Three-phase commit: acknowledges the pre-commit.
    PreCommitAck {
        /// The transaction.
        tx: TxId,
    },
    /// Phase 2: commit.
    Commit {
        /// The transaction.
        tx: TxId,
    },
    /// Phase 2: abort.
    Abort {
        /// The transaction.
        tx: TxId,
    },
    /// To the coordinator: the outcome is durable, and the coordinator may forget the transaction.
    Ack {
        /// The transaction.
        tx: TxId,
    },

    /// From an uncertain participant to the coordinator: asks for the outcome.
    Inquiry {
        /// The transaction.
        tx: TxId,
        /// All who voted on it.
        peers: Vec<NodeId>,
    },
    /// From an uncertain participant to the others: asks for the outcome, or for a vote that decides it.
    DecisionRequest {
        /// The transaction.
        tx: TxId,
        /// The client's operation.
        operation: OperationId,
    },
    /// The response.
    DecisionReply {
        /// The transaction.
        tx: TxId,
        /// The state of the sender.
        state: State,
    },
    /// Three-phase commit: from a participant that has taken over from a coordinator that is down.
    StateRequest {
        /// The transaction.
        tx: TxId,
        /// The client's operation.
        operation: OperationId,
    },
    /// The response.
    StateReport {
        /// The transaction.
        tx: TxId,
        /// The state of the sender.
        state: State,
        /// Whether it has crashed since it voted.
        has_crashed: bool,
    },

    /// Paxos Commit, phase 1a: asks for the promise to ignore lower ballots, for all instances of the transaction.
    Phase1a {
        /// The transaction.
        tx: TxId,
        /// The ballot.
        ballot: Ballot,
    },
    /// Phase 1b: the promise, with everything accepted so far.
    Phase1b {
        /// The transaction.
        tx: TxId,
        /// The ballot.
        ballot: Ballot,
        /// For each resource manager with an accepted value, its ballot and whether it is prepared.
        accepted: BTreeMap<NodeId, (Ballot, bool)>,
    },
    /// To a leader: a higher ballot has been promised.
    Nack {
        /// The transaction.
        tx: TxId,
        /// That ballot.
        promised: Ballot,
    },
    /// Phase 2a: proposes values. In ballot 0, each resource manager proposes its own.
    Phase2a {
        /// The transaction.
        tx: TxId,
        /// The ballot.
        ballot: Ballot,
        /// For each resource manager, whether it is prepared. The others abort.
        values: BTreeMap<NodeId, bool>,
        /// All resource managers.
        peers: Vec<NodeId>,
    },
    /// Phase 2b: the values were accepted, for all instances at once.
    Phase2b {
        /// The transaction.
        tx: TxId,
        /// The ballot.
        ballot: Ballot,
        /// What was accepted.
        values: BTreeMap<NodeId, bool>,
    },
}

/// The kinds of messages that are work and not commit.
pub(crate) const WORK: [&str; 5] = ["Work", "Worked", "Cancel", "Initiate", "Finished"];
