//! Wrong code that only planted bugs call.

use std::collections::BTreeSet;

use crate::shared::quorum::majority;

use super::ballot::Proposal;
use super::learner::Learner;
use super::process::Process;
use super::proposer::Phase;

/// P8: how many acceptors have accepted this value, at whichever number.
pub(super) fn acceptors_of(learner: &Learner, value: &str) -> usize {
    let votes = learner.votes.values().filter(|votes| votes.value == value);
    votes.flat_map(|votes| &votes.by).collect::<BTreeSet<_>>().len()
}

/// P10: for the process's own proposal, a majority of the acceptors that have answered phase 1.
pub(super) fn quorum_of_promises(process: &Process, accepted: &Proposal) -> usize {
    match process.proposer().map(|proposer| &proposer.phase) {
        Some(Phase::Accepting { proposal, promises }) if proposal.ballot == accepted.ballot => {
            majority(*promises as u32) as usize
        }
        _ => process.quorum(),
    }
}
