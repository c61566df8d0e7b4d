//! At most one node ever has a role in an epoch: Election Safety (Raft, figure 3).

use std::collections::BTreeMap;
use std::sync::Arc;

use orrery_sim::erased::AnyNode;
use orrery_sim::{EventTime, Node, NodeId, Value, WorldRef};

use super::invariant::{Conflict, Invariant};

#[derive(Clone)]
pub(super) struct OnePerEpoch {
    role: &'static str,
    /// The first node with the role in each epoch. Copies of a run share them.
    first: Arc<BTreeMap<u64, (NodeId, EventTime)>>,
}

impl OnePerEpoch {
    pub(super) fn new(role: &'static str) -> Self {
        Self { role, first: Arc::default() }
    }
}

impl Invariant for OnePerEpoch {
    const REQUIREMENT: &'static str = "no two nodes ever have this role in one epoch";

    fn check(
        &mut self,
        id: NodeId,
        node: &AnyNode,
        world: WorldRef<'_, AnyNode>,
    ) -> Result<(), Conflict> {
        let role = self.role;
        if node.role() != role {
            return Ok(());
        }
        let epoch = node.epoch();
        let Some(&(first, then)) = self.first.get(&epoch) else {
            Arc::make_mut(&mut self.first).insert(epoch, (id, world.when()));
            return Ok(());
        };
        if first == id {
            return Ok(());
        }
        let mut facts = vec![
            format!("{id} is {role} in epoch {epoch}, at {}", world.when()),
            format!("earlier, {first} was {role} in epoch {epoch}, at {then}"),
        ];
        if epoch == 0 {
            facts.push("a node that does not define its `epoch` is always in epoch 0".into());
        }
        Err(Conflict { facts, nodes: vec![id, first] })
    }

    fn why_not_checked(&self) -> Option<String> {
        if self.first.is_empty() {
            return Some(format!("no node's `role` was ever `{}`", self.role));
        }
        None
    }

    fn memory(&self) -> Value {
        let pairs = self.first.iter().map(|(epoch, (id, _))| (Value::of(epoch), Value::of(id)));
        Value::Map(pairs.collect())
    }
}
