//! Which node can have heard of which operation, by the happened-before relation (Lamport 1978). A node that acts although it
//! has missed an operation is what most safety bugs need.

use orrery_sim::client::HistoryKind;
use orrery_sim::erased::AnyNode;
use orrery_sim::step::{Event, Outcome};
use orrery_sim::{Effect, NodeId, OperationId, World};

/// Sets of operations, with a bit for each of the latest ones.
#[derive(Clone, Copy, Default)]
pub(super) struct Heard {
    begun: u32,
    succeeded: u32,
}

#[derive(Clone)]
pub(super) struct Knowledge {
    nodes: Vec<Heard>,
    all: Heard,
    /// The operations that a node has begun to work on.
    operations: Vec<OperationId>,
}

impl Knowledge {
    pub(super) fn new(nodes: u32) -> Self {
        Self {
            nodes: vec![Heard::default(); nodes as usize],
            all: Heard::default(),
            operations: vec![],
        }
    }

    pub(super) fn of(&self, id: NodeId) -> Heard {
        self.nodes[id.index()]
    }

    /// A node hears all that the sender of a message had heard.
    pub(super) fn hear(&mut self, id: NodeId, heard: Heard) {
        let knowledge = &mut self.nodes[id.index()];
        (knowledge.begun, knowledge.succeeded) =
            (knowledge.begun | heard.begun, knowledge.succeeded | heard.succeeded);
    }

    /// Adds the operations that began or succeeded in the last event.
    pub(super) fn observe(&mut self, world: &World<AnyNode>) {
        let step = world.last();
        let Some(id) = step.handled_by else { return };
        let mut new = Heard::default();
        let is_work = |outcome: &Outcome<_>| {
            matches!(outcome, Outcome::Sent { .. } | Outcome::Done(Effect::Write(_)))
        };
        if let Event::Ask { operation, .. } = &step.event
            && step.outcomes.iter().any(is_work)
        {
            new.begun = self.bit(*operation);
        }
        for entry in world.history().iter().rev().take(step.ended.len()) {
            if matches!(entry.what, HistoryKind::Ok(_)) {
                new.succeeded |= self.bit(entry.operation);
            }
        }
        new.begun |= new.succeeded;
        self.hear(id, new);
        (self.all.begun, self.all.succeeded) =
            (self.all.begun | new.begun, self.all.succeeded | new.succeeded);
    }

    /// The bit of an operation. Operations after the first 32 have none.
    fn bit(&mut self, operation: OperationId) -> u32 {
        let place = self.operations.iter().position(|known| *known == operation);
        let place = place.unwrap_or_else(|| {
            self.operations.push(operation);
            self.operations.len() - 1
        });
        1_u32.checked_shl(place as u32).unwrap_or(0)
    }

    /// A small number that says what a node has missed, and whether it knows of operations that are still open.
    pub(super) fn class(&self, id: NodeId) -> u64 {
        let (knowledge, open) = (self.of(id), self.all.begun & !self.all.succeeded);
        let flags = [
            self.all.succeeded & !knowledge.begun != 0,
            self.all.succeeded & !knowledge.succeeded != 0,
            open & knowledge.begun != 0,
            open & !knowledge.begun != 0,
        ];
        flags.into_iter().fold(0, |all, flag| all << 1 | u64::from(flag))
    }

    /// Whether a node has heard of each success.
    pub(super) fn is_aware(&self, id: NodeId) -> bool {
        self.all.succeeded & !self.of(id).succeeded == 0
    }

    /// Whether an operation has succeeded without the node having heard of it.
    pub(super) fn is_stale(&self, id: NodeId) -> bool {
        self.all.succeeded & !self.of(id).begun != 0
    }
}
