//! The rule for elections as an invariant in one line.

use orrery_sim::election::{Elections, Rival};
use orrery_sim::erased::AnyNode;
use orrery_sim::{Node, NodeId, Value, WorldRef};

use super::invariant::{Conflict, Invariant};

#[derive(Clone)]
pub(super) struct OnePerEpoch {
    role: &'static str,
    elections: Elections,
}

impl OnePerEpoch {
    pub(super) fn new(role: &'static str, are_programs: bool) -> Self {
        let elections =
            if are_programs { Elections::of_programs(role) } else { Elections::of(role) };
        Self { role, elections }
    }
}

impl Invariant for OnePerEpoch {
    const REQUIREMENT: &'static str = "no two nodes ever have this role in one epoch";
    const SEES_SYNCING_NODES: bool = true;

    fn check(
        &mut self,
        id: NodeId,
        node: &AnyNode,
        world: WorldRef<'_, AnyNode>,
    ) -> Result<(), Conflict> {
        let role = self.role;
        let Err(Rival { epoch, first, since, .. }) = self.elections.observe(id, world) else {
            return Ok(());
        };
        let mut facts = vec![
            format!("{id} is {role} in epoch {epoch}, at {}", world.when()),
            format!("earlier, {first} was {role} in epoch {epoch}, at {since}"),
        ];
        if epoch == 0 && node.reported_roles().is_none() {
            facts.push("a node that does not define its `epoch` is always in epoch 0".into());
        }
        Err(Conflict { facts, nodes: vec![id, first] })
    }

    fn why_not_checked(&self) -> Option<String> {
        if !self.elections.has_judged() {
            return Some(format!("no node's `role` was ever `{}`", self.role));
        }
        self.elections.why_not_held()
    }

    fn why_undecided(&self) -> Option<String> {
        self.elections.why_undecided()
    }

    fn memory(&self) -> Value {
        self.elections.memory()
    }
}
