//! Compares sets of links with sets of pairs. In these tests, a set with more than eight links has sides.

use proptest::prelude::*;

use super::*;

const NODES: u32 = 7;

type Model = BTreeSet<Pair>;

fn all_pairs() -> impl Iterator<Item = Pair> {
    NodeId::all(NODES).flat_map(|from| NodeId::all(NODES).map(move |to| (from, to)))
}

fn listed() -> impl Strategy<Value = (LinkSet, Model)> {
    let node = || (1..=NODES).prop_map(NodeId);
    let links = prop::collection::btree_set((node(), node()), 0..12);
    links.prop_map(|links| (links.iter().copied().collect(), links))
}

fn with_sides() -> impl Strategy<Value = (LinkSet, Model)> {
    let sides = prop::collection::vec(0..3_usize, 0..=NODES as usize);
    (sides, any::<[[bool; 3]; 3]>()).prop_map(|(sides, table)| {
        let has_link = |(from, to): &Pair| {
            let ends = sides.get(from.index()).zip(sides.get(to.index()));
            from != to && ends.is_some_and(|(from, to)| table[*from][*to])
        };
        let side_of = |node: NodeId| sides[node.index()];
        let set = LinkSet::by_sides(sides.len() as u32, side_of, |from, to| table[from][to]);
        (set, all_pairs().filter(has_link).collect())
    })
}

fn unreached(cut: &Model, start: NodeId, others: &[NodeId]) -> BTreeSet<NodeId> {
    let mut others = others.to_vec();
    let mut reached = vec![start];
    while let Some(from) = reached.pop() {
        reached.extend(others.extract_if(.., |to| !cut.contains(&(from, *to))));
    }
    others.into_iter().collect()
}

proptest! {
    #[test]
    fn combined_sets_have_the_links_of_their_models(
        steps in prop::collection::vec((prop_oneof![listed(), with_sides()], 0..4), 1..6),
    ) {
        let mut set = LinkSet::new();
        let mut model = Model::new();
        for ((other, its_model), operation) in steps {
            prop_assert_eq!(set == other, model == its_model);
            (set, model) = match operation {
                0 => (set.without(&other), &model - &its_model),
                1 => (set.reversed(), model.iter().map(|(from, to)| (*to, *from)).collect()),
                _ => (set.union(&other), &model | &its_model),
            };
            prop_assert!(set.iter().eq(model.iter().copied()));
            prop_assert_eq!((set.len(), set.is_empty()), (model.len() as u64, model.is_empty()));
            prop_assert!(all_pairs().all(|link| set.contains(link) == model.contains(&link)));
            prop_assert_eq!(&set, &model.iter().copied().collect::<LinkSet>());
            let senders: BTreeSet<NodeId> = model.iter().map(|link| link.0).collect();
            prop_assert_eq!(set.senders(), Vec::from_iter(senders));
            let others = [2, 3, 5, 7].map(NodeId);
            prop_assert_eq!(set.unreached(NodeId(1), &others), unreached(&model, NodeId(1), &others));
        }
    }
}

#[test]
fn the_links_between_large_halves_are_counted_without_a_list() {
    let (odd, even): (Vec<NodeId>, Vec<NodeId>) =
        NodeId::all(20_000).partition(|node| node.0 % 2 == 1);
    let halves = LinkSet::between_groups(&[odd, even.clone()]);
    assert_eq!(halves.len(), 200_000_000);
    assert_eq!(LinkSet::all(20_000).without(&halves).len(), 20_000 * 9_999);
    let others: Vec<NodeId> = NodeId::all(20_000).skip(1).collect();
    assert_eq!(Vec::from_iter(halves.unreached(NodeId(1), &others)), even);
}
