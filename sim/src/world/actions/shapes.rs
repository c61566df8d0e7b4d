//! The directed pairs that each shape of partition closes, among the nodes `n1` to `n{count}`. Random shapes draw the nodes
//! on each side.

use std::collections::BTreeSet;

use crate::network::LinkSet;
use crate::randomness::random::Draw;
use crate::support::id::NodeId;

/// From each of the first to each of the second.
pub(in crate::world) fn one_way(from: &[NodeId], to: &[NodeId]) -> LinkSet {
    let count = from.iter().chain(to).map(|id| id.0).max().unwrap_or(0);
    let senders: BTreeSet<NodeId> = from.iter().copied().collect();
    let receivers: BTreeSet<NodeId> = to.iter().copied().collect();
    let side_of = |id| (senders.contains(&id), receivers.contains(&id));
    LinkSet::by_sides(count, side_of, |(is_sender, _), (_, is_receiver)| is_sender && is_receiver)
}

/// Both ways between each of the first and each of the second.
pub(in crate::world) fn between(left: &[NodeId], right: &[NodeId]) -> LinkSet {
    let rightwards = one_way(left, right);
    rightwards.union(&rightwards.reversed())
}

/// Both ways between one node and all others.
pub(in crate::world) fn isolate(alone: NodeId, count: u32) -> LinkSet {
    let others = NodeId::all(count).filter(|id| *id != alone);
    others.flat_map(|other| [(alone, other), (other, alone)]).collect()
}

/// Both ways between nodes of different groups. Nodes in no group form one more.
pub(in crate::world) fn groups(groups: &[Vec<NodeId>], count: u32) -> LinkSet {
    let mut groups = groups.to_vec();
    for group in &mut groups {
        group.retain(|id| id.0 <= count);
    }
    groups.push(NodeId::all(count).collect());
    LinkSet::between_groups(&groups)
}

/// Both ways between two halves. If the number of nodes is odd, the second is larger.
pub(in crate::world) fn halves(count: u32, draw: &mut Draw<'_>) -> LinkSet {
    let nodes = shuffled(NodeId::all(count), draw);
    let (left, right) = nodes.split_at(nodes.len() / 2);
    between(left, right)
}

/// Both ways between fewer than half of the nodes, and the rest. Two nodes have no minority.
pub(in crate::world) fn minority(count: u32, draw: &mut Draw<'_>) -> LinkSet {
    let most = u64::from(count.saturating_sub(1) / 2);
    if most == 0 {
        return LinkSet::new();
    }
    let size = 1 + draw.below(most) as usize;
    let nodes = shuffled(NodeId::all(count), draw);
    let (left, right) = nodes.split_at(size);
    between(left, right)
}

/// Both ways between two halves of the other nodes. Only `bridge` reaches both.
pub(in crate::world) fn bridge(bridge: NodeId, count: u32, draw: &mut Draw<'_>) -> LinkSet {
    let nodes = shuffled(NodeId::all(count).filter(|id| *id != bridge), draw);
    let (left, right) = nodes.split_at(nodes.len() / 2);
    between(left, right)
}

/// Each node reaches only its two neighbours on a ring.
pub(in crate::world) fn ring(count: u32, draw: &mut Draw<'_>) -> LinkSet {
    let nodes = shuffled(NodeId::all(count), draw);
    let successors = nodes.iter().cycle().skip(1);
    let neighbours = nodes.iter().zip(successors);
    let open = neighbours.flat_map(|(one, next)| [(*one, *next), (*next, *one)]).collect();
    LinkSet::all(count).without(&open)
}

/// The nodes in a random order. Every order is equally likely.
fn shuffled(nodes: impl Iterator<Item = NodeId>, draw: &mut Draw<'_>) -> Vec<NodeId> {
    let mut nodes: Vec<NodeId> = nodes.collect();
    for index in (1..nodes.len()).rev() {
        nodes.swap(index, draw.below(index as u64 + 1) as usize);
    }
    nodes
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::randomness::random::{Domain, Randomness, StreamId};

    fn draws() -> impl Iterator<Item = Draw<'static>> {
        let randomness = Randomness::new(5);
        (0..200).map(move |round| randomness.at(StreamId::new(Domain::Fault, 1, 0), round))
    }

    fn ids<const N: usize>(ids: [u32; N]) -> [NodeId; N] {
        ids.map(NodeId)
    }

    fn plain(pairs: &LinkSet) -> Vec<(u32, u32)> {
        pairs.iter().map(|(from, to)| (from.0, to.0)).collect()
    }

    /// The nodes that each node still reaches, in order of the nodes.
    fn reached(pairs: &LinkSet, count: u32) -> Vec<Vec<u32>> {
        let reach = |from: NodeId| {
            let open = NodeId::all(count).filter(|to| from != *to && !pairs.contains((from, *to)));
            open.map(|to| to.0).collect()
        };
        NodeId::all(count).map(reach).collect()
    }

    #[test]
    fn shapes_without_draws_close_exactly_their_pairs() {
        assert_eq!(plain(&one_way(&ids([1, 2]), &ids([2, 3]))), [(1, 2), (1, 3), (2, 3)]);
        assert_eq!(
            plain(&between(&ids([1]), &ids([2, 3]))),
            [(1, 2), (1, 3), (2, 1), (3, 1)],
            "2 and 3 reach each other"
        );
        assert_eq!(plain(&isolate(NodeId(2), 3)), [(1, 2), (2, 1), (2, 3), (3, 2)]);
        let rest = groups(&[ids([1]).to_vec(), ids([2]).to_vec()], 4);
        assert_eq!(reached(&rest, 4), [vec![], vec![], vec![4], vec![3]]);
    }

    #[test]
    fn halves_are_two_cliques_of_half_the_nodes() {
        let mut seen = BTreeSet::new();
        for mut draw in draws() {
            let pairs = halves(5, &mut draw);
            let reached = reached(&pairs, 5);
            let mut sizes: Vec<usize> = reached.iter().map(|peers| peers.len() + 1).collect();
            sizes.sort_unstable();
            assert_eq!(sizes, [2, 2, 3, 3, 3]);
            assert_eq!(pairs.len(), 12);
            seen.insert(plain(&pairs));
        }
        assert_eq!(seen.len(), 10, "every choice of two of five");
    }

    #[test]
    fn a_minority_is_less_than_half() {
        let mut sizes = BTreeSet::new();
        for mut draw in draws() {
            let pairs = minority(5, &mut draw);
            let groups: Vec<usize> =
                reached(&pairs, 5).iter().map(|peers| peers.len() + 1).collect();
            let small = *groups.iter().min().unwrap();
            assert_eq!(groups.iter().filter(|size| **size == small).count(), small);
            sizes.insert(small);
            assert_eq!(pairs.len() as usize, 2 * small * (5 - small));
        }
        assert!(sizes.iter().copied().eq([1, 2]), "{sizes:?}");
        assert!(draws().all(|mut draw| minority(2, &mut draw).is_empty()));
        assert!(draws().all(|mut draw| minority(4, &mut draw).len() == 6), "one of four");
    }

    #[test]
    fn only_the_bridge_reaches_both_halves() {
        for mut draw in draws() {
            let reached = reached(&bridge(NodeId(2), 5, &mut draw), 5);
            assert_eq!(reached[1], [1, 3, 4, 5]);
            for peers in [0, 2, 3, 4].map(|index| &reached[index]) {
                assert!(peers.len() == 2 && peers.contains(&2), "{peers:?}");
            }
        }
    }

    #[test]
    fn on_a_ring_each_reaches_its_two_neighbours_and_all_are_connected() {
        let mut seen = BTreeSet::new();
        for mut draw in draws() {
            let pairs = ring(5, &mut draw);
            let reached = reached(&pairs, 5);
            assert!(reached.iter().all(|peers| peers.len() == 2), "{reached:?}");
            let mut before = 0;
            let mut at = 1;
            let mut length = 1;
            loop {
                let next = reached[at as usize - 1].iter().find(|to| **to != before).unwrap();
                before = at;
                at = *next;
                length += 1;
                if at == 1 {
                    break;
                }
            }
            assert_eq!(length, 6, "one ring and not two: {reached:?}");
            seen.insert(plain(&pairs));
        }
        assert_eq!(seen.len(), 12, "every order of five on a ring");
        assert!(draws().all(|mut draw| ring(3, &mut draw).is_empty()));
    }

    #[test]
    fn one_node_has_nobody_to_be_cut_off_from() {
        for mut draw in draws() {
            assert!(halves(1, &mut draw).is_empty() && ring(1, &mut draw).is_empty());
            assert!(bridge(NodeId(1), 1, &mut draw).is_empty() && isolate(NodeId(1), 1).is_empty());
        }
    }
}
