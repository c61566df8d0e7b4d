//! Explains a wait for a message that the waiting node has not asked for, such as a heartbeat or a coordinator's decision.
//!
//! Each function returns no reply if the run shows no reason. The report then gives no cause.

use orrery_run::runner::Condition;
use orrery_sim::NodeId;

use super::replies::{Direction, Inquiry, Reply, ReplyStatus};
use crate::events::messages::Message;

impl Inquiry<'_> {
    /// The faults that have stopped the leaders' messages to the waiting node.
    ///
    /// n3 restarts behind a partition, which drops the heartbeats of n1, and times out. Had one heartbeat arrived, the partition would
    /// not explain the timeout.
    pub(super) fn missed_from_leaders(&self) -> Vec<Reply> {
        let mut missed = vec![];
        for peer in NodeId::all(self.run.lives.nodes()) {
            for message in self.sent_to_waiter(peer, self.start) {
                if !self.run.leads(peer, message.sent) {
                    continue;
                }
                match self.run.obstacle(message, Direction::From, self.deadline) {
                    None => return vec![],
                    Some(obstacle) if obstacle.status.is_fault() => missed.push(obstacle),
                    Some(_) => {}
                }
            }
        }
        missed
    }

    /// Why no further message has come from the sender of `prompt`. `answers` are what the waiting node has sent meanwhile.
    ///
    /// The participant n2 has voted, and waits for the decision of n1. The first of these reasons that holds is given:
    ///
    /// 1. n1 has sent the decision, and a fault has stopped it.
    /// 2. n1 is down or paused.
    /// 3. A fault has stopped the vote, so n1 cannot decide.
    /// 4. Nothing has come from n1.
    pub(super) fn missed_from_sender_of(
        &self,
        prompt: &Message,
        answers: &[&Message],
    ) -> Vec<Reply> {
        let peer = prompt.address.from;
        let is_declared = self.wait.is_declared();
        let mut awaited: Vec<&Message> = self.sent_to_waiter(peer, prompt.sent + 1).collect();
        if is_declared {
            awaited.retain(|message| self.is_about_unit(message));
        }
        let missed = self.faults_against(&awaited, Direction::From);
        if !missed.is_empty() && (is_declared || !self.was_mostly_out(peer)) {
            return missed;
        }
        if let Some(excuse) = self.excuse(peer)
            && excuse.status.is_fault()
        {
            return vec![excuse];
        }
        if is_declared && let Some(fault) = self.faults_against(answers, Direction::To).first() {
            return vec![*fault];
        }
        let is_delayed = |message: &&Message| {
            let obstacle = self.run.obstacle(message, Direction::From, self.deadline);
            obstacle.is_some_and(|reply| !reply.status.is_fault())
        };
        // Without a declared wait, only a leader is known to owe a message.
        let owes_message = is_declared || self.run.leads(peer, self.deadline);
        if owes_message && awaited.iter().all(is_delayed) { vec![self.quiet(peer)] } else { vec![] }
    }

    /// The faults that have stopped any of these messages.
    fn faults_against(&self, messages: &[&Message], direction: Direction) -> Vec<Reply> {
        let obstacle = |message: &&Message| self.run.obstacle(message, direction, self.deadline);
        messages.iter().filter_map(obstacle).filter(|reply| reply.status.is_fault()).collect()
    }

    /// Whether `peer` has been down or paused for at least the second half of the wait.
    ///
    /// A heartbeat of n1 is lost at 1.00s, n1 crashes at 1.02s, and n2 times out at 1.30s. The crash explains the timeout, and the loss
    /// does not.
    fn was_mostly_out(&self, peer: NodeId) -> bool {
        let transitions = self.run.lives.of(peer);
        let Some(last) = transitions.iter().rfind(|change| change.event <= self.deadline) else {
            return false;
        };
        let Some(start) = self.causality.time(self.start) else { return false };
        let Some(end) = self.wait.end else { return false };
        let out_since = last.time.max(start);
        last.condition() != Condition::Up && end.time.since(out_since) >= out_since.since(start)
    }

    /// The reply of a peer from which nothing has come during the whole wait.
    fn quiet(&self, peer: NodeId) -> Reply {
        let mut reply = Reply::new(ReplyStatus::Quiet, peer);
        if let Some(start) = self.causality.time(self.start)
            && let Some(end) = self.wait.end
        {
            reply.time = Some(end.time.since(start));
        }
        reply
    }
}
