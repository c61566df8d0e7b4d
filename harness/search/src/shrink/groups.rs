//! Removes a node from a group. The later nodes take the free id, so that each group has consecutive ones.

use orrery_run::protocol::Definition;
use orrery_run::spec::{Case, Never};
use orrery_sim::NodeId;
use orrery_sim::groups::NodeGroup;
use orrery_sim::plan::{Cut, MessageFilter, PartMut, Target};

use super::edit::with_nodes;

/// Whether a check names this node or a later one. Without the node, it would be about another.
pub(super) fn is_needed_by_check(case: &Case, id: NodeId) -> bool {
    let rules = &case.checks.never;
    let of_goals = case.checks.goals.iter().filter_map(|goal| goal.when.clone());
    rules.iter().flat_map(Never::steps).chain(of_goals).any(|predicate| {
        let mut words = predicate.text().split(|sign: char| !sign.is_alphanumeric());
        words.any(|word| {
            word.starts_with('n') && word.parse::<NodeId>().is_ok_and(|named| named >= id)
        })
    })
}

/// The case without the node `removed` of `group`. Ids in operations and predicates stay, so the result may not fail.
pub(super) fn without_node(
    definition: &dyn Definition,
    case: &Case,
    group: &NodeGroup,
    removed: NodeId,
) -> Case {
    // The node becomes the last one, which is then cut off.
    let renumber = |id: &mut NodeId| {
        if *id == removed {
            id.0 = case.nodes;
        } else if *id > removed {
            id.0 -= 1;
        }
    };
    let mut moved = case.clone();
    for item in &mut moved.plan.items {
        item.action.parts_mut().into_iter().flat_map(ids_in).for_each(renumber);
    }
    moved.clients.entries.iter_mut().flatten().for_each(renumber);
    for ((mut from, mut to), link) in std::mem::take(&mut moved.links.overrides) {
        renumber(&mut from);
        renumber(&mut to);
        moved.links.overrides.insert((from, to), link);
    }
    if removed.index() < moved.clocks.len() {
        moved.clocks.remove(removed.index());
    }
    if removed.index() < moved.wall_clocks.len() {
        moved.wall_clocks.remove(removed.index());
    }
    definition.resize_group(&mut moved.parameters, &group.name, group.count - 1);
    with_nodes(&moved, case.nodes - 1)
}

fn ids_in<O>(part: PartMut<'_, O>) -> Vec<&mut NodeId> {
    let targets = match part {
        PartMut::Message(message) => return vec![&mut message.from, &mut message.to],
        PartMut::Node(node) | PartMut::DownNode(node) | PartMut::Entry(Some(node)) => vec![node],
        PartMut::Cut(cut) => targets_of_cut(cut),
        PartMut::Flapping(flapping) => targets_of_cut(&mut flapping.cut),
        PartMut::Filter(filter) => targets_of_filter(filter),
        PartMut::Disturbance(disturbance) => targets_of_filter(&mut disturbance.filter),
        _ => vec![],
    };
    let ids = targets.into_iter().filter_map(|target| match target {
        Target::Node(id) => Some(id),
        Target::Role(_) | Target::Item(_) => None,
    });
    ids.collect()
}

fn targets_of_cut(cut: &mut Cut) -> Vec<&mut Target> {
    match cut {
        Cut::Isolate(node) | Cut::Bridge(node) => vec![node],
        Cut::Groups(sides) => sides.iter_mut().flatten().collect(),
        Cut::OneWay(one, other) | Cut::Between(one, other) => one.iter_mut().chain(other).collect(),
        Cut::Halves | Cut::Minority | Cut::Ring => vec![],
    }
}

fn targets_of_filter(filter: &mut MessageFilter) -> Vec<&mut Target> {
    filter.from.iter_mut().chain(&mut filter.to).collect()
}
