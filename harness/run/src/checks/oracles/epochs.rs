//! An epoch does not fall below one that other nodes have seen.

use orrery_sim::erased::AnyNode;
use orrery_sim::step::Outcome;
use orrery_sim::{Node, World};

use super::durability::wiped;
use super::{Alarm, Oracle, Weight};

#[derive(Clone, Copy, Default)]
struct Shown {
    epoch: u64,
    /// The highest epoch in which the node has sent a message, and its restart count at that time.
    sent: (u64, u32),
}

#[derive(Clone)]
pub(super) struct Epochs(Vec<Shown>);

impl Epochs {
    pub(super) fn new(nodes: u32) -> Self {
        Self(vec![Shown::default(); nodes as usize])
    }

    pub(super) fn observe(&mut self, world: &World<AnyNode>) -> Option<Alarm> {
        if let Some(id) = wiped(world) {
            self.0[id.index()] = Shown::default();
        }
        let (step, id) = (world.last(), world.last().handled_by?);
        let node = world.node(id).filter(|node| !node.is_recovering())?;
        let (epoch, life, shown) = (node.epoch(), world.incarnation(id), &mut self.0[id.index()]);
        let Shown { epoch: before, sent: (sent, sent_in) } = *shown;
        shown.epoch = epoch;
        // While writes are open, a message that leaves can be from an earlier epoch.
        if step.outcomes.iter().any(|outcome| matches!(outcome, Outcome::Sent { .. }))
            && world.journal(id).unsynced().len() == 0
        {
            shown.sent = shown.sent.max((epoch, life));
        }
        // Epoch 0 means that the node has none.
        if epoch == before || epoch == 0 || sent <= epoch {
            return None;
        }
        // A protocol need not store its epoch.
        let (weight, when) = if sent_in == life {
            (Weight::Verdict, "")
        } else {
            (Weight::Suspect, " before its restart")
        };
        let fact =
            format!("{id} enters epoch {epoch}, but has sent a message in epoch {sent}{when}");
        Some(Alarm { oracle: Oracle::Epoch, subject: None, weight, node: id, fact })
    }
}
