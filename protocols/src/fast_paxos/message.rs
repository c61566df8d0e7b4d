//! The messages, under the paper's names.

use serde::Serialize;

use super::round::Round;

/// A vote: a round and the value.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Vote {
    /// `vrnd`: the round.
    pub round: Round,
    /// `vval`: the value.
    pub value: String,
}

/// A message, in the order of a run without faults.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// From a coordinator to the acceptors: asks them to ignore lower rounds and to report their last vote.
    Phase1a {
        /// The round that it begins.
        round: Round,
    },
    /// To the coordinator: the acceptor joined the round, and reports its last vote.
    Phase1b {
        /// The round of the request.
        round: Round,
        /// The vote of the highest round in which the acceptor has voted, if in any.
        vote: Option<Vote>,
    },
    /// From the coordinator to the acceptors: asks for a vote.
    Phase2a {
        /// The round.
        round: Round,
        /// The value; `None` is the paper's *any*: acceptors may vote for any proposed value.
        value: Option<String>,
    },
    /// From a proposer to the acceptors: a proposed value.
    Propose {
        /// The proposed value.
        value: String,
    },
    /// From an acceptor to all processes: its vote. Coordinators also use these as reports.
    Phase2b {
        /// How.
        vote: Vote,
    },
    /// To a coordinator: the acceptor has joined a higher round. Safety does not require this message.
    Nack {
        /// The round of the request.
        round: Round,
        /// The higher one.
        rnd: Round,
    },
}
