//! Which node can have heard of which operation, by the happened-before relation (Lamport 1978). A node that acts although it
//! has missed an operation is what most safety bugs need.

use orrery_sim::client::HistoryKind;
use orrery_sim::erased::AnyNode;
use orrery_sim::step::{Event, Outcome};
use orrery_sim::{Effect, NodeId, OperationId, World};

/// Sets of operations, with a bit for each of the first 32.
#[derive(Clone, Copy, Default)]
pub(super) struct CausalPast {
    begun: u32,
    succeeded: u32,
}

impl CausalPast {
    const fn merge(&mut self, other: Self) {
        self.begun |= other.begun;
        self.succeeded |= other.succeeded;
    }
}

/// The causal past of each node. A crash removes nothing from it, so a node that has lost a write still counts as informed.
pub(super) struct Knowledge {
    nodes: Vec<CausalPast>,
    /// What has happened at any node.
    all: CausalPast,
    /// The operations that a node has begun to work on.
    operations: Vec<OperationId>,
}

orrery_sim::clone_by_fields!(Knowledge: nodes all operations);

impl Knowledge {
    pub(super) fn new(nodes: u32) -> Self {
        Self {
            nodes: vec![CausalPast::default(); nodes as usize],
            all: CausalPast::default(),
            operations: vec![],
        }
    }

    pub(super) fn of(&self, id: NodeId) -> CausalPast {
        self.nodes[id.index()]
    }

    /// A node hears all that the sender of a message had heard.
    pub(super) fn hear(&mut self, id: NodeId, heard: CausalPast) {
        self.nodes[id.index()].merge(heard);
    }

    /// Adds the operations that began or succeeded in the last event.
    pub(super) fn observe(&mut self, world: &World<AnyNode>) {
        let step = world.last();
        let Some(id) = step.handled_by else { return };
        let mut new = CausalPast::default();
        // A request that the node only refuses or redirects has not begun.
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
        self.all.merge(new);
    }

    /// The bit of an operation. Operations after the first 32 have none.
    fn bit(&mut self, operation: OperationId) -> u32 {
        let index = self.operations.iter().position(|known| *known == operation);
        let index = index.unwrap_or_else(|| {
            self.operations.push(operation);
            self.operations.len() - 1
        });
        1_u32.checked_shl(index as u32).unwrap_or(0)
    }

    /// A small number that says what a node has missed, and whether it knows of operations that are still open.
    pub(super) fn class(&self, id: NodeId) -> u64 {
        let knowledge = self.of(id);
        let open = self.all.begun & !self.all.succeeded;
        let flags = [
            self.is_stale(id),
            !self.is_aware(id),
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
