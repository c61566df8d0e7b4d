//! Lets overlapping faults of one node last until the later end. Only the run shows which node a role selects, so the plan cannot do that.
//!
//! ```text
//! pause n5       |-------------|      n5 resumes here
//! pause leader       |---|            n5 leads, so this end changes nothing
//! ```
//!
//! An end that names its fault, as `resume = "NAME.node"` does, ends only that fault. One that names the node ends all. The faults of a
//! swarm take no part, because the crash limit relies on their ends.

use crate::faults::plan::{Action, ActionKind, Target};
use crate::nodes::node::Node;
use crate::support::id::NodeId;
use crate::world::World;
use crate::world::step::ActionOutcome;

/// What a fault does to its node until it ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Condition {
    Down,
    Paused,
    Drifting,
}

/// A fault of the plan that has begun and not ended.
#[derive(Clone, Copy, Debug)]
pub(in crate::world) struct OpenFault {
    item: usize,
    node: NodeId,
    condition: Condition,
}

impl<N: Node> World<N> {
    /// Records which faults an action has begun or ended.
    pub(super) fn track_open_faults(&mut self, item: Option<usize>, outcome: &ActionOutcome) {
        let Some(node) = outcome.node else { return };
        let ended = match outcome.kind() {
            Some(ActionKind::Restart) => Some(Condition::Down),
            // A crash ends the process that was paused.
            Some(ActionKind::Resume | ActionKind::Crash | ActionKind::Wipe) => {
                Some(Condition::Paused)
            }
            _ => None,
        };
        if outcome.changed {
            self.plan.open_faults.retain(|open| open.node != node || Some(open.condition) != ended);
        }
        let Some(item) = item else { return };
        if self.limit_of(Some(item)).is_some() {
            return;
        }
        let condition = match &self.plan.borrowed_items()[item].action {
            Action::Crash { .. } | Action::Wipe(_) => Condition::Down,
            Action::Pause(_) if self.is_paused(node) => Condition::Paused,
            Action::ClockRate { node: Target::Item(_), ppb: 0 } => return,
            Action::ClockRate { .. } => Condition::Drifting,
            _ => return,
        };
        self.plan.open_faults.push(OpenFault { item, node, condition });
    }

    /// Ends the fault that the `target` of `item` names. Returns the latest other item that keeps the same node in this condition.
    fn end_fault(
        &mut self,
        item: Option<usize>,
        target: &Target,
        condition: Condition,
    ) -> Option<usize> {
        let Target::Item(name) = target else { return None };
        if self.limit_of(item).is_some() {
            return None;
        }
        let ended = self.plan.index_of(name)?;
        let node = self.plan.node_of(name)?;
        let is_alike = |open: &OpenFault| open.node == node && open.condition == condition;
        // An item such as a moment only lends its node.
        let place =
            self.plan.open_faults.iter().position(|open| open.item == ended && is_alike(open))?;
        self.plan.open_faults.remove(place);
        self.plan.open_faults.iter().rfind(|open| is_alike(open)).map(|open| open.item)
    }

    /// The rate that an item gives to a clock. At the end of one drift, the clock goes back to the drift around it.
    pub(super) fn next_rate(&mut self, item: Option<usize>, target: &Target, ppb: i64) -> i64 {
        if ppb != 0 {
            return ppb;
        }
        let Some(outer) = self.end_fault(item, target, Condition::Drifting) else { return 0 };
        match self.plan.borrowed_items()[outer].action {
            Action::ClockRate { ppb, .. } => ppb,
            _ => 0,
        }
    }

    /// The record of a restart or a resumption that must wait for the end of another fault. `None` if the action may happen.
    pub(super) fn outlasted_end<O>(
        &mut self,
        item: Option<usize>,
        action: &Action<O>,
    ) -> Option<ActionOutcome> {
        let (target, condition) = match action {
            Action::Restart(target) => (target, Condition::Down),
            Action::Resume(target) => (target, Condition::Paused),
            _ => return None,
        };
        self.end_fault(item, target, condition)?;
        Some(ActionOutcome {
            detail: String::from("another fault of this node goes on"),
            changed: false,
            ..super::outcome(action.word(), self.resolve(target))
        })
    }
}
