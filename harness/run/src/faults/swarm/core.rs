//! Tests progress after faults. When the faults end, a core of nodes is healed, all others stay unavailable, and the
//! goals must still be reached. The idea is from TigerBeetle: a partition that never heals reveals bugs that a healing
//! one hides.

use serde_json::Value as Json;

use orrery_sim::NodeId;
use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Cut, Item, Target, Trigger};
use orrery_sim::random::{Draw, Randomness};

use super::{Limits, purpose, stream};
use crate::spec::case::{Case, CaseError, Liveness, Swarm};
use crate::spec::plan::PlanItem;

/// Heals a core of the case's nodes at the end of the faults, and keeps all others out.
pub(super) fn heal(
    case: &mut Case,
    liveness: Liveness,
    limits: &Limits<'_>,
    randomness: &Randomness,
) -> Result<(), CaseError> {
    if liveness.is_harsh && !limits.model.bears_harsh {
        return Err(CaseError(format!(
            "`{}` does not claim to make progress while nodes outside the core reach some of its members: write `liveness = true`",
            case.protocol
        )));
    }
    let draw = &mut stream(randomness, purpose::CORE);
    let (core, outside) = core(case.nodes, draw, limits.is_core)?;
    let mut push = |name: Option<&str>, action: Action<Json>| {
        let (name, trigger) = (name.map(String::from), Trigger::At(liveness.at));
        case.plan.items.push(Item { name, trigger, within: None, action });
    };
    push(None, Action::Calm);
    for node in &core {
        push(None, Action::Resume(Target::Node(*node)));
        push(None, Action::Restart(Target::Node(*node)));
    }
    for node in outside {
        let bears_cuts = limits.model.families.contains(&Family::Partition);
        push(None, shut_out(node, &core, draw, bears_cuts, liveness.is_harsh));
    }
    // All messages that were kept back have arrived by now. This item exists only for its name.
    push(Some(Swarm::QUIET), Action::Release(None));
    Ok(())
}

/// The nodes that the plan of a drawn or shrunk case keeps out of the core; none if it heals all nodes.
pub fn outside(case: &Case) -> Vec<NodeId> {
    let items = &case.plan.items;
    let is_end = |item: &&PlanItem| {
        item.name.as_deref() == Some(Swarm::QUIET) && item.action == Action::Release(None)
    };
    let Some(end) = items.iter().find(is_end) else { return vec![] };
    let at_the_end = items.iter().filter(|item| item.trigger == end.trigger);
    at_the_end.filter_map(|item| shut_out_by(&item.action)).collect()
}

/// The node that an action keeps out of a core, if it is a crash or the partition of one node in both directions.
pub fn shut_out_by(action: &Action<Json>) -> Option<NodeId> {
    let targets = match action {
        Action::Crash { node, .. } => std::slice::from_ref(node),
        Action::Cut(Cut::Between(side, _)) => side.as_slice(),
        _ => return None,
    };
    if let [Target::Node(node)] = targets { Some(*node) } else { None }
}

/// A random set of nodes that can make progress alone, and all other nodes. In half of the runs it is as small as
/// possible.
fn core(
    nodes: u32,
    draw: &mut Draw<'_>,
    is_core: &dyn Fn(&[NodeId]) -> bool,
) -> Result<(Vec<NodeId>, Vec<NodeId>), CaseError> {
    let mut order: Vec<NodeId> = NodeId::all(nodes).collect();
    for place in (1..order.len()).rev() {
        order.swap(place, draw.below(place as u64 + 1) as usize);
    }
    let is_least = draw.below(2) == 0;
    let extra = draw.below(u64::from(nodes)) as usize;
    let least = (1..=order.len()).find(|size| is_core(&order[..*size]));
    let Some(least) = least else {
        return Err(CaseError(String::from(
            "no set of the nodes can make progress by itself, so progress cannot be required: raise `nodes`, or leave `liveness` out",
        )));
    };
    let size = if is_least { least } else { (least + extra).min(order.len()) };
    let mut outside = order.split_off(size);
    order.sort_unstable();
    outside.sort_unstable();
    Ok((order, outside))
}

/// Keeps a node outside of the core out: it crashes, or it is cut off if the protocol tolerates that.
fn shut_out(
    node: NodeId,
    core: &[NodeId],
    draw: &mut Draw<'_>,
    bears_cuts: bool,
    is_harsh: bool,
) -> Action<Json> {
    let (is_cut, shape, few) =
        (draw.below(2) == 0, draw.below(4), draw.below(core.len() as u64) as usize);
    let alone = vec![Target::Node(node)];
    let all: Vec<Target> = core.iter().map(|id| Target::Node(*id)).collect();
    if !is_cut || !bears_cuts {
        return Action::Crash { node: Target::Node(node), after_effects: None };
    }
    Action::Cut(match shape {
        0 if is_harsh => Cut::OneWay(alone, all),
        1 if is_harsh => Cut::OneWay(all, alone),
        2 if is_harsh => Cut::Between(alone, all[..few].to_vec()),
        _ => Cut::Between(alone, all),
    })
}
