//! Finds the nodes on which an action acts, at the moment of the action.

use crate::faults::plan::{Action, Cut, Target};
use crate::faults::predicate::LEADER;
use crate::network::LinkSet;
use crate::nodes::node::Node;
use crate::randomness::random::Draw;
use crate::support::id::NodeId;

use crate::world::World;
use crate::world::actions::shapes;

impl<N: Node> World<N> {
    /// Whether the action has a node to act on.
    pub(in crate::world) fn finds_target<O>(&self, action: &Action<O>) -> bool {
        match action {
            Action::Restart(node) => self.resolve_down(node).is_some(),
            // These are most of a hunt's actions, and listing their parts would allocate.
            Action::Deliver(_) | Action::Duplicate(_) => true,
            _ => action.targets().all(|target| self.resolve(target).is_some()),
        }
    }

    /// The node that `target` selects now; `None` if no node has the role.
    pub(in crate::world) fn resolve(&self, target: &Target) -> Option<NodeId> {
        match target {
            Target::Node(id) => Some(*id),
            Target::Role(role) => self.with_role(role),
            Target::Item(name) => self.plan.node_of(name),
        }
    }

    /// The node that a restart selects. A role selects none, because nodes that are down have no role.
    pub(in crate::world) fn resolve_down(&self, target: &Target) -> Option<NodeId> {
        match target {
            Target::Role(_) => None,
            Target::Node(_) | Target::Item(_) => self.resolve(target),
        }
    }

    /// The live node with this `role` and the highest epoch. On a tie, the one with the lowest id.
    pub fn with_role(&self, role: &str) -> Option<NodeId> {
        self.with_role_except(role, &[])
    }

    fn with_role_except(&self, role: &str, taken: &[NodeId]) -> Option<NodeId> {
        let holders = self.up().filter(|(id, node)| node.role() == role && !taken.contains(id));
        holders.max_by_key(|(id, node)| (node.epoch(), std::cmp::Reverse(*id))).map(|(id, _)| id)
    }

    /// Like [`resolve`](Self::resolve), but a role selects none of the `taken` nodes if another node has it too.
    fn resolve_other(&self, target: &Target, taken: &[NodeId]) -> Option<NodeId> {
        match target {
            // A node that only believes that it leads is not what this word means.
            Target::Role(role) if role != LEADER => {
                self.with_role_except(role, taken).or_else(|| self.with_role(role))
            }
            Target::Role(_) | Target::Node(_) | Target::Item(_) => self.resolve(target),
        }
    }

    /// The nodes of a list of targets, such as `n1, follower, follower`. Each role selects a further node.
    fn resolve_list(&self, targets: &[Target]) -> Option<Vec<NodeId>> {
        let named = targets.iter().filter(|target| !matches!(target, Target::Role(_)));
        let mut nodes = named.map(|target| self.resolve(target)).collect::<Option<Vec<_>>>()?;
        for role in targets.iter().filter(|target| matches!(target, Target::Role(_))) {
            nodes.push(self.resolve_other(role, &nodes)?);
        }
        Some(nodes)
    }

    /// The node for the `target` of an item. Equal items select different nodes, so that two can pause two followers.
    pub(in crate::world) fn resolve_for(
        &self,
        item: Option<usize>,
        target: &Target,
    ) -> Option<NodeId> {
        let (Some(index), Target::Role(_)) = (item, target) else { return self.resolve(target) };
        let action = &self.plan.borrowed_items()[index].action;
        let earlier = self.plan.earlier_with_same_trigger(index);
        let equal = earlier.into_iter().filter(|other| other.action == *action);
        let taken: Vec<NodeId> =
            equal.filter_map(|other| self.plan.node_of(other.name.as_deref()?)).collect();
        self.resolve_other(target, &taken)
    }

    pub(in crate::world) fn cut_node(&self, cut: &Cut) -> Option<NodeId> {
        match cut {
            Cut::Isolate(target) | Cut::Bridge(target) => self.resolve(target),
            Cut::Groups(_)
            | Cut::OneWay(..)
            | Cut::Between(..)
            | Cut::Halves
            | Cut::Minority
            | Cut::Ring => None,
        }
    }

    /// The directed pairs that a partition closes; `None` if no node has one of the roles. Random shapes use
    /// `draw`.
    pub(in crate::world) fn cut_pairs(&self, cut: &Cut, draw: &mut Draw<'_>) -> Option<LinkSet> {
        let count = self.divided_nodes();
        let resolve_all = |targets: &[Target]| self.resolve_list(targets);
        Some(match cut {
            Cut::Isolate(target) => shapes::isolate(self.resolve(target)?, count),
            Cut::Bridge(target) => shapes::bridge(self.resolve(target)?, count, draw),
            Cut::Halves => shapes::halves(count, draw),
            Cut::Minority => shapes::minority(count, draw),
            Cut::Ring => shapes::ring(count, draw),
            Cut::OneWay(from, to) => shapes::one_way(&resolve_all(from)?, &resolve_all(to)?),
            Cut::Between(left, right) => shapes::between(&resolve_all(left)?, &resolve_all(right)?),
            Cut::Groups(groups) => {
                let groups: Option<Vec<_>> = groups.iter().map(|g| resolve_all(g)).collect();
                shapes::groups(&groups?, count)
            }
        })
    }
}
