//! The messages. The network tells the receiver who sent a message, so `i` of the paper's messages is not included.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::NodeId;

use crate::shared::kv::Command;
use crate::shared::log::Log;

use super::numbers::{OpNumber, ViewNumber};

/// The known restart count of each replica; missing replicas have not restarted.
pub(super) type CrashVector = BTreeMap<NodeId, u32>;

/// A message, in the order of the paper (§4.1 to §4.3, §5.2).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// From the primary: a request to append to the log.
    Prepare(Prepare),
    /// To the primary: the sender has the log up to this op-number.
    PrepareOk {
        /// The view.
        view_number: ViewNumber,
        /// The end of the sender's log.
        op_number: OpNumber,
    },
    /// From a primary that has nothing to prepare: the commit-number.
    Commit {
        /// The view.
        view_number: ViewNumber,
        /// How far.
        commit_number: OpNumber,
    },
    /// To all: asks for a view change.
    StartViewChange {
        /// The new view.
        view_number: ViewNumber,
        /// The restart counts that the sender knows. Not in the paper.
        crash_vector: CrashVector,
    },
    /// To the new primary: the sender's log and state.
    DoViewChange(DoViewChange),
    /// From the new primary: the log with which the view begins.
    StartView {
        /// The view.
        view_number: ViewNumber,
        /// Its log.
        log: Log<Command>,
        /// How far it is committed.
        commit_number: OpNumber,
    },
    /// To all, from a replica that lost its memory: asks for the current state.
    Recovery {
        /// Answers carry it back, so that those to an earlier recovery do not count.
        nonce: u32,
    },
    /// To a replica that recovers.
    RecoveryResponse(RecoveryResponse),
    /// To a replica that is ahead: asks for the log after this op-number.
    GetState {
        /// The view that the sender wants to be in.
        view_number: ViewNumber,
        /// The last op-number that the sender certainly has.
        op_number: OpNumber,
    },
    /// To a replica that lags.
    NewState(NewState),
}

/// From the primary: a request to append to the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Prepare {
    /// The view.
    pub view_number: ViewNumber,
    /// The request.
    pub command: Command,
    /// Its place.
    pub op_number: OpNumber,
    /// How far the primary has committed.
    pub commit_number: OpNumber,
}

/// To the new primary: the sender's log and state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct DoViewChange {
    /// The new view.
    pub view_number: ViewNumber,
    /// The sender's log.
    pub log: Log<Command>,
    /// The latest view in which its status was normal: v' of the paper.
    pub last_normal: ViewNumber,
    /// How far it knows its log to be committed.
    pub commit_number: OpNumber,
    /// The restart counts that the sender knows. Not in the paper.
    pub crash_vector: CrashVector,
}

/// To a replica that recovers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct RecoveryResponse {
    /// The sender's view.
    pub view_number: ViewNumber,
    /// The nonce of the request.
    pub nonce: u32,
    /// The log and the commit-number. Only the primary of that view sends them.
    pub state: Option<(Log<Command>, OpNumber)>,
    /// The restart counts that the sender knows. Not in the paper.
    pub crash_vector: CrashVector,
}

/// To a replica that lags.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct NewState {
    /// The sender's view.
    pub view_number: ViewNumber,
    /// The last op-number that the receiver has.
    pub after: OpNumber,
    /// The log after it.
    pub log: Vec<Command>,
    /// How far the sender has committed.
    pub commit_number: OpNumber,
}
