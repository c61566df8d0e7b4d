//! The commit protocols, and the rules in which they differ.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_sim::Duration;

use super::Outcome;

/// An atomic commit protocol.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Form {
    /// Basic two-phase commit (R\*, §2).
    #[serde(alias = "basic")]
    TwoPhase,
    /// Presumed abort (R\*, §3): a transaction without a record counts as aborted.
    PresumedAbort,
    /// Presumed commit (R\*, §4): a transaction without a record counts as committed.
    PresumedCommit,
    /// Two-phase commit that a prepared participant initiates. The decision is not acknowledged (Gray & Lamport 2006, §3).
    InitiatedTwoPhase,
    /// The participants form a chain (BHG, §7.4).
    Linear,
    /// Each participant sends its vote to all others (BHG, §7.4).
    Decentralised,
    /// Three-phase commit (Skeen 1981; BHG, §7.5).
    ThreePhase,
    /// Paxos Commit (Gray & Lamport 2006, §4).
    PaxosCommit,
    /// Faster Paxos Commit (Gray & Lamport 2006, §4.3).
    FasterPaxosCommit,
}

impl Form {
    /// Whether acceptors decide.
    pub(crate) const fn is_paxos(self) -> bool {
        match self {
            Self::PaxosCommit | Self::FasterPaxosCommit => true,
            Self::TwoPhase
            | Self::PresumedAbort
            | Self::PresumedCommit
            | Self::InitiatedTwoPhase
            | Self::Linear
            | Self::Decentralised
            | Self::ThreePhase => false,
        }
    }

    /// Whether a participant initiates the commit, as the first one that is prepared. The coordinator may be on its
    /// node (Gray & Lamport 2006, §3.2).
    pub(crate) const fn begins_at_participant(self) -> bool {
        self.is_paxos() || matches!(self, Self::InitiatedTwoPhase)
    }

    /// Whether the live nodes can decide without the others.
    pub(crate) const fn is_non_blocking(self) -> bool {
        self.is_paxos() || matches!(self, Self::ThreePhase)
    }

    /// Whether readers may leave when they vote.
    pub(crate) const fn has_read_only_votes(self) -> bool {
        matches!(self, Self::TwoPhase | Self::PresumedAbort | Self::PresumedCommit)
    }

    /// Whether the decision is made on the coordinator's disk.
    pub(crate) const fn coordinator_decides(self) -> bool {
        match self {
            Self::TwoPhase
            | Self::PresumedAbort
            | Self::PresumedCommit
            | Self::InitiatedTwoPhase
            | Self::ThreePhase => true,
            Self::Linear | Self::Decentralised | Self::PaxosCommit | Self::FasterPaxosCommit => {
                false
            }
        }
    }

    /// Whether the coordinator presumes an outcome for transactions that it does not know.
    pub(crate) const fn is_presuming(self) -> bool {
        self.presumption().is_some()
    }

    /// The outcome of a transaction that the coordinator does not know. Basic two-phase commit forgets a transaction
    /// only when all participants know its outcome. So a participant that still asks has a transaction that was never
    /// decided.
    pub(crate) const fn presumption(self) -> Option<Outcome> {
        match self {
            Self::TwoPhase | Self::PresumedAbort | Self::InitiatedTwoPhase => Some(Outcome::Abort),
            Self::PresumedCommit => Some(Outcome::Commit),
            Self::Linear
            | Self::Decentralised
            | Self::ThreePhase
            | Self::PaxosCommit
            | Self::FasterPaxosCommit => None,
        }
    }

    /// Whether participants acknowledge the outcome. They do not if it would be presumed.
    pub(crate) const fn acks(self, outcome: Outcome) -> bool {
        match (self, outcome) {
            (Self::TwoPhase, _)
            | (Self::PresumedAbort, Outcome::Commit)
            | (Self::PresumedCommit, Outcome::Abort) => true,
            (Self::PresumedAbort, Outcome::Abort)
            | (Self::PresumedCommit, Outcome::Commit)
            | (
                Self::InitiatedTwoPhase
                | Self::Linear
                | Self::Decentralised
                | Self::ThreePhase
                | Self::PaxosCommit
                | Self::FasterPaxosCommit,
                _,
            ) => false,
        }
    }

    /// Whether the coordinator must remember an outcome forever. This is so if it is neither acknowledged nor presumed,
    /// because a participant may always ask for it.
    pub(crate) fn keeps(self, outcome: Outcome) -> bool {
        !self.acks(outcome) && self.presumption() != Some(outcome)
    }

    /// Whether a participant that aborts on its own need not force the record, because it will never be needed (R\*,
    /// §3).
    pub(crate) const fn forgets_own_aborts(self) -> bool {
        matches!(self, Self::PresumedAbort | Self::InitiatedTwoPhase)
    }

    /// Whether a participant forces the outcome. It does if it acknowledges the outcome, because nobody will then send
    /// it again.
    pub(crate) const fn participant_forces(self, outcome: Outcome) -> bool {
        self.acks(outcome) || matches!(self, Self::ThreePhase)
    }

    /// Whether the coordinator forces its decision. It does unless the decision would be presumed.
    pub(crate) const fn coordinator_forces(self, outcome: Outcome) -> bool {
        match (self, outcome) {
            (Self::TwoPhase | Self::ThreePhase, _)
            | (
                Self::PresumedAbort | Self::PresumedCommit | Self::InitiatedTwoPhase,
                Outcome::Commit,
            ) => true,
            (
                Self::PresumedAbort | Self::PresumedCommit | Self::InitiatedTwoPhase,
                Outcome::Abort,
            )
            | (
                Self::Linear | Self::Decentralised | Self::PaxosCommit | Self::FasterPaxosCommit,
                _,
            ) => false,
        }
    }
}

/// Three-phase commit: what participants do when the coordinator is silent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TerminationRule {
    /// One participant becomes the coordinator and asks the others for their states.
    Elected,
    /// Each commits if it knows that all voted yes, and aborts otherwise. This is unsafe with more than two sites or a partition.
    Naive,
}

/// The unilateral decision of an uncertain participant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Heuristic {
    /// How long the participant waits before it decides.
    pub after: Duration,
    /// The outcome that it chooses.
    pub outcome: Outcome,
}
