//! Keeps a steered run within the order of its links and the fault model of its protocol.

use orrery_sim::plan::{Action, ActionKind, MessageAddress, Target};
use orrery_sim::step::{Arrival, Event};
use orrery_sim::{Node, NodeId, Order};
use serde_json::Value as Json;

use super::Follower;

impl Follower<'_> {
    /// Makes way for `action` on links that keep the order. The plan does not know new messages, which are still held back.
    pub(super) fn keep_order(&mut self, action: &Action<Json>) {
        let kept: Vec<MessageAddress> =
            self.world().kept_back().map(|(address, _)| address).collect();
        for other in kept {
            let order = self.runner.case().links.law(other.from, other.to).order;
            let is_end =
                |target: &Target| [other.from, other.to].map(Target::Node).contains(target);
            match action {
                Action::Deliver(next) | Action::Duplicate(next)
                    if order != Order::Free
                        && (other.from, other.to) == (next.from, next.to)
                        && other < *next =>
                {
                    self.act(Action::Deliver(other));
                    self.step();
                }
                _ if disconnects(action)
                    && matches!(order, Order::Connection(_))
                    && action.targets().all(is_end) =>
                {
                    self.act(Action::Drop(other));
                }
                _ => {}
            }
        }
    }

    /// Whether a held message can arrive without breaking the order of its link.
    pub(super) fn may_arrive_next(&self, message: MessageAddress) -> bool {
        let MessageAddress { from, to, .. } = message;
        let mut held = self.world().kept_back().map(|(address, _)| address);
        self.runner.case().links.law(from, to).order == Order::Free
            || !held.any(|other| (other.from, other.to) == (from, to) && other < message)
    }

    /// Whether the last event delivered a message that was held back for too long, or took down one node too many.
    pub(super) fn is_beyond_model(&self) -> bool {
        let (world, case, definition) =
            (self.world(), self.runner.case(), self.runner.definition());
        match &world.last().event {
            Event::Arrive { message, arrival: Arrival::Handled, .. } => {
                let age = self.sent.get(message).map(|sent| world.now().since(*sent));
                age.zip(definition.message_lifetime())
                    .is_some_and(|(age, lifetime)| lifetime <= age)
            }
            Event::Action(outcome)
                if matches!(outcome.kind(), Some(ActionKind::Crash | ActionKind::Wipe)) =>
            {
                let is_away = |id| world.node(id).is_none_or(Node::is_recovering);
                let mut away = NodeId::all(case.nodes).filter(|id| is_away(*id));
                let limit = definition.fault_model(case.nodes).down_at_most as usize;
                (case.is_episode() || world.up().any(|(_, node)| node.is_recovering()))
                    && (away.clone().count() > limit
                        || away.any(|id| !world.groups().can_spare(id, &is_away)))
            }
            _ => false,
        }
    }
}

/// Whether an action breaks the connections of its nodes.
const fn disconnects(action: &Action<Json>) -> bool {
    matches!(action, Action::Restart(_) | Action::Disconnect(_))
        || action.kind().is_planned_restart()
}
