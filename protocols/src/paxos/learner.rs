//! The learner ("Paxos Made Simple", §2.3): a value is chosen when a single proposal with that value
//! has been accepted by a majority of the acceptors.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{Context, NodeId, bug};

use super::ballot::{Ballot, Proposal};
use super::bugs::{COUNTS_ACROSS_BALLOTS, COUNTS_DUPLICATES, MAJORITY_OF_PROMISES};
use super::message::Message;
use super::process::{Learning, Note, Paxos, Process};
use super::variants;

/// The state of a learner. It is lost in a crash. If a client then asks for the value again, a proposer determines it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Learner {
    /// The acceptances, by number.
    pub votes: BTreeMap<Ballot, Votes>,
    /// What was chosen.
    pub learned: Option<Proposal>,
}

/// The acceptances of one proposal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Votes {
    /// Its value.
    pub value: String,
    /// Which acceptors have accepted it.
    pub by: Vec<NodeId>,
}

impl Process {
    /// Phase 2b arrives: counts acceptors, proposal by proposal.
    pub(super) fn handle_accepted(
        &mut self,
        from: NodeId,
        proposal: Proposal,
        ctx: &mut Context<'_, Paxos>,
    ) {
        // A majority of all acceptors, however many of them have answered phase 1.
        let mut needed = self.quorum();
        bug!(ctx, MAJORITY_OF_PROMISES, needed = variants::quorum_of_promises(self, &proposal));
        let Some(learner) = &mut self.learner else { return };
        let fresh = Votes { value: proposal.value.clone(), by: vec![] };
        let votes = learner.votes.entry(proposal.ballot).or_insert(fresh);
        let mut is_duplicate = votes.by.contains(&from);
        bug!(ctx, COUNTS_DUPLICATES, is_duplicate = false);
        if is_duplicate {
            return ctx.probe("second-accepted");
        }
        votes.by.push(from);
        let mut count = votes.by.len();
        bug!(ctx, COUNTS_ACROSS_BALLOTS, count = variants::acceptors_of(learner, &proposal.value));
        if needed <= count {
            if self.settings.learning == Learning::Proposer {
                let message = Message::Learn { proposal: proposal.clone() };
                Self::send_to(&self.settings.learners, &message, ctx);
            }
            self.learn(proposal, ctx);
        }
    }

    /// A value was chosen. Numbers up to this one have nothing more to tell.
    pub(super) fn learn(&mut self, proposal: Proposal, ctx: &mut Context<'_, Paxos>) {
        let Some(learner) = &mut self.learner else { return };
        learner.votes = learner.votes.split_off(&proposal.ballot);
        learner.votes.remove(&proposal.ballot);
        let known = learner.learned.as_ref().map(|known| &known.value);
        if known != Some(&proposal.value) {
            ctx.note(Note::Learned { proposal: proposal.clone() });
        }
        self.tell_clients(&proposal.value, ctx);
        if let Some(learner) = &mut self.learner {
            learner.learned = Some(proposal);
        }
    }
}
