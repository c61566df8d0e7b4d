//! Follows a request of a waiting node through its receivers, until an answer is back or something stops it.
//!
//! A receiver may pass the request on. In a chain, n1 sends a write to n2, n2 to n3, and n3 answers n1. If a partition drops the
//! second of these messages, the reply has the status `Cut`, n3 as its peer, and n2 as the node that was asked.

use orrery_sim::NodeId;
use orrery_sim::units::Purpose;

use super::replies::{Direction, Inquiry, Reply, ReplyStatus};
use crate::events::messages::{Fate, Message};

/// A request is followed through so many nodes if each passes it to one other.
const MAX_CHAIN_LENGTH: usize = 9;
/// A request that fans out is followed through so many nodes. With [`MAX_BRANCHES`], this bounds the work for a flood.
const MAX_TREE_DEPTH: usize = 4;
/// A request is not followed past a handler that sends more messages than this.
const MAX_BRANCHES: usize = 8;

impl Inquiry<'_> {
    /// What has become of one request.
    pub(super) fn round_trip(&self, request: &Message) -> Reply {
        let reply = self.follow(request, request, &mut vec![self.wait.node]);
        Reply { asked: request.address.to, ..reply }
    }

    /// Follows `request` from `message` on. `path` has the nodes that the request has passed.
    fn follow(&self, request: &Message, message: &Message, path: &mut Vec<NodeId>) -> Reply {
        let receiver = message.address.to;
        let is_on_way_back = path.contains(&receiver);
        let direction = if is_on_way_back { Direction::From } else { Direction::To };
        let obstacle = self.run.obstacle(message, direction, self.deadline);
        // A message that is only late is followed further, to measure the round trip.
        let is_only_late = message.fate == Fate::Handled
            && obstacle.is_some_and(|reply| reply.status == ReplyStatus::Late);
        if let Some(obstacle) = obstacle
            && !is_only_late
        {
            return obstacle;
        }
        if receiver == self.wait.node {
            return if is_only_late {
                self.late_answer(request, message)
            } else {
                self.timely_answer(message)
            };
        }
        let reactions = self.reactions_to(message);
        if reactions.is_empty() {
            return if is_only_late {
                Reply::new(ReplyStatus::Late, receiver)
            } else {
                self.no_immediate_answer(receiver, message.ended)
            };
        }
        let unknown = Reply::new(ReplyStatus::Unknown, receiver);
        let max_path = if reactions.len() == 1 { MAX_CHAIN_LENGTH } else { MAX_TREE_DEPTH };
        if path.len() >= max_path || reactions.len() > MAX_BRANCHES {
            return unknown;
        }
        // One route that works is enough, so the best route counts.
        path.push(receiver);
        let best = reactions.into_iter().map(|next| self.follow(request, next, path)).min();
        path.pop();
        best.unwrap_or(unknown)
    }

    /// What the receiver of `message` has sent on handling it. If it has answered the waiting node, its other messages do not matter.
    fn reactions_to(&self, message: &Message) -> Vec<&Message> {
        let is_to_waiter = |reaction: &&Message| reaction.address.to == self.wait.node;
        let mut reactions: Vec<&Message> = self.causality.sent_by(message.ended).collect();
        if reactions.iter().any(is_to_waiter) {
            reactions.retain(is_to_waiter);
        }
        reactions
    }

    /// n1 asks at 1.0s and times out at 1.2s. The answer comes at 1.5s, so it is late, with a round trip of 500 ms.
    fn late_answer(&self, request: &Message, answer: &Message) -> Reply {
        let mut reply = Reply::new(ReplyStatus::Late, answer.address.from);
        if let Some(asked) = self.causality.time(request.sent)
            && let Some(answered) = self.causality.time(answer.ended)
        {
            reply.time = Some(answered.since(asked));
        }
        reply
    }

    /// Whether an answer that came in time says yes or no. An answer whose topic the protocol does not declare counts as yes.
    fn timely_answer(&self, answer: &Message) -> Reply {
        let peer = answer.address.from;
        let Some(topic) = &answer.topic else {
            return Reply::new(ReplyStatus::Answered, peer);
        };
        let is_about_unit = self.is_about_unit(answer);
        let status = match topic.refusal {
            Some(reason) if is_about_unit => ReplyStatus::Refused(reason),
            // The reason is about another unit, such as a later term, and would mislead.
            Some(_) => ReplyStatus::Refused("refused"),
            None if self.wait.is_declared() && !is_about_unit => ReplyStatus::Unknown,
            None => ReplyStatus::Answered,
        };
        Reply::new(status, peer)
    }

    /// The reply of a peer that has handled a request in `event`, and has sent nothing in that handler.
    ///
    /// n2 gets `Prepare` at 1.0s, waits for a lock, and votes at 1.4s. If the vote is lost, the loss is blamed. If the vote is only
    /// late, or never sent, the lock is blamed.
    fn no_immediate_answer(&self, peer: NodeId, event: u64) -> Reply {
        let unknown = Reply::new(ReplyStatus::Unknown, peer);
        let can_recognise_answer = self.wait.is_declared() && !self.unit.is_for(Purpose::Request);
        for later in self.sent_to_waiter(peer, event) {
            if !can_recognise_answer {
                return unknown;
            }
            if self.is_about_unit(later) {
                return match self.run.obstacle(later, Direction::From, self.deadline) {
                    Some(late) if late.status == ReplyStatus::Late => {
                        self.excuse(peer).unwrap_or(late)
                    }
                    Some(obstacle) => obstacle,
                    None => unknown,
                };
            }
        }
        self.excuse(peer).unwrap_or(Reply::new(ReplyStatus::Silent, peer))
    }
}
