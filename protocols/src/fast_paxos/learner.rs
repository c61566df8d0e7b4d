//! The learner: a value is chosen in a round when a quorum of that round has voted for it.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{Context, NodeId};

use super::message::Vote;
use super::process::{FastPaxos, Note, Process};
use super::round::Round;

/// The state of a learner, which is lost in a crash.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Learner {
    /// The votes of each round.
    pub votes: BTreeMap<Round, BTreeMap<NodeId, String>>,
    /// What was chosen.
    pub learned: Option<Vote>,
}

impl Process {
    /// Handles phase 2b: counts the votes of each round. The quorum size depends on the round.
    pub(super) fn handle_phase_2b(
        &mut self,
        from: NodeId,
        vote: Vote,
        ctx: &mut Context<'_, FastPaxos>,
    ) {
        self.hear_of(vote.round);
        if self.learner.learned.is_some() {
            return;
        }
        let quorum = self.settings.sizes.seen(vote.round, ctx);
        let votes = self.learner.votes.entry(vote.round).or_default();
        if votes.insert(from, vote.value.clone()).is_some() {
            return ctx.probe("second-vote-message");
        }
        let equal_votes = votes.values().filter(|value| **value == vote.value);
        if votes.len() >= quorum && equal_votes.count() >= quorum {
            return self.learn(vote, ctx);
        }
        self.recover_from_collision(vote.round, ctx);
    }

    fn learn(&mut self, vote: Vote, ctx: &mut Context<'_, FastPaxos>) {
        ctx.note(Note::Learned { vote: vote.clone() });
        self.learner.votes.clear();
        self.tell_clients(&vote.value, ctx);
        self.learner.learned = Some(vote);
    }
}
