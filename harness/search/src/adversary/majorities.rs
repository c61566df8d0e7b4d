//! The smallest sets of nodes that can complete an operation. With groups, these are a majority of each group.

use orrery_sim::NodeId;
use orrery_sim::groups::Groups;

use super::dice::Dice;
use super::odds;

/// For each group, its nodes and how many of them are needed.
#[derive(Clone)]
pub(super) struct Majorities(Vec<(Vec<NodeId>, usize)>);

impl Majorities {
    pub(super) fn draw(nodes: u32, groups: &Groups, dice: &mut Dice) -> Self {
        if groups.is_empty() {
            return Self(vec![(NodeId::all(nodes).collect(), nodes as usize / 2 + 1)]);
        }
        let mut quorums = vec![];
        for group in groups.all() {
            let needed = if group.count == 2 {
                dice.pick(odds::world::QUORUMS_OF_TWO)
            } else {
                group.count / 2 + 1
            };
            quorums.push((group.nodes().collect(), needed as usize));
        }
        Self(quorums)
    }

    /// The number of nodes in such a set.
    pub(super) fn size(&self) -> usize {
        self.0.iter().map(|(_, needed)| needed).sum()
    }

    /// Whether the nodes with these bits are such a set.
    pub(super) fn contains(&self, bits: u32) -> bool {
        self.0.iter().all(|(nodes, needed)| {
            nodes.iter().filter(|id| bits >> id.index() & 1 == 1).count() == *needed
        })
    }

    /// Makes `order` begin with such a set: the nodes that their groups do not need go to the end.
    pub(super) fn put_first(&self, order: &mut [NodeId]) {
        if self.0.len() == 1 {
            return;
        }
        let mut needless = vec![];
        for (nodes, needed) in &self.0 {
            needless.extend(order.iter().copied().filter(|id| nodes.contains(id)).skip(*needed));
        }
        order.sort_by_key(|id| needless.contains(id));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_set_has_the_store_and_two_of_three_replicas() {
        let replicas = [2, 3, 4].map(NodeId).to_vec();
        let majorities = Majorities(vec![(vec![NodeId(1)], 1), (replicas, 2)]);
        let mut order = [4, 2, 3, 1].map(NodeId);
        majorities.put_first(&mut order);
        assert_eq!(order[..majorities.size()], [4, 2, 1].map(NodeId));
        assert!(majorities.contains(0b1011));
        assert!(!majorities.contains(0b1110));
    }
}
