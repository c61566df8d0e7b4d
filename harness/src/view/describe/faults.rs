//! The sentences about faults that are true for every protocol.

use std::collections::BTreeSet;

use orrery_sim::plan::ActionKind;
use orrery_sim::step::ActionOutcome;
use orrery_sim::{Node, NodeId, World};

use crate::view::network::Cuts;
use crate::view::standing::{Obstacle, listed};

/// The sentence for the action that is the last event of `world`. `None` if it has changed nothing.
pub(super) fn sentence<N: Node>(action: &ActionOutcome, world: &World<N>) -> Option<String> {
    Some(match (action.kind()?, action.node) {
        // A new rate also counts if it has moved no timer.
        (ActionKind::ClockRate, Some(node)) => {
            format!("The clock of {node} {}", rate(world.clock_state(node).ppb()))
        }
        _ if !action.changed => return None,
        (ActionKind::Crash, Some(node)) => format!("{node} crashes"),
        (ActionKind::Restart, Some(node)) => format!("{node} restarts with what its disk has kept"),
        (ActionKind::Pause, Some(node)) => {
            format!("{node} is paused. Its messages and timers wait")
        }
        (ActionKind::Resume, Some(node)) => format!("{node} resumes, unaware that time has passed"),
        (ActionKind::Wipe, Some(node)) => format!("{node} loses its disk"),
        (ActionKind::ClockJump, Some(node)) => {
            format!(
                "The wall clock of {node} jumps by {}. Its timers stay as they are",
                action.detail
            )
        }
        (ActionKind::Cut, _) => network(world)?,
        (ActionKind::Heal, _) if !action.pairs.is_empty() => match network(world) {
            Some(rest) => format!("Some links are repaired. {rest}"),
            None => String::from("The partition heals"),
        },
        (ActionKind::Disturb, _) => {
            format!("A fault hits {}: {}", world.last_disturbed()?, action.detail)
        }
        (ActionKind::Heal, _) => String::from("A fault ends"),
        _ => return None,
    })
}

/// Which nodes cannot reach each other. `None` if all links work.
fn network<N: Node>(world: &World<N>) -> Option<String> {
    let cuts = Cuts::of_world(world);
    let links = cuts.links();
    if links.is_empty() {
        return None;
    }
    let mut sides = cuts.groups(NodeId::all(world.node_count()));
    sides.sort_by_key(Vec::len);
    let is_both_ways = links.iter().all(|(from, to)| links.binary_search(&(*to, *from)).is_ok());
    Some(match &sides[..] {
        [_] if links.len() == 1 || (links.len() == 2 && is_both_ways) => {
            Obstacle::CutLinks(links).to_string()
        }
        [nodes] => partial_partition(&cuts, nodes, is_both_ways),
        [smaller, larger] if larger.len() > 1 => {
            let way = if is_both_ways { "" } else { ", partly in one direction only" };
            format!("A partition separates {} from the others{way}", listed(smaller))
        }
        _ => Obstacle::Partition(sides).to_string(),
    })
}

/// The cut links of `nodes` that can still reach each other through others.
fn partial_partition(cuts: &Cuts, nodes: &[NodeId], is_both_ways: bool) -> String {
    let links = cuts.links();
    let ends: BTreeSet<NodeId> = links.iter().flat_map(|(from, to)| [*from, *to]).collect();
    let (touched, bridges): (Vec<NodeId>, Vec<NodeId>) =
        nodes.iter().partition(|node| ends.contains(node));
    let sides = cuts.groups(touched.iter().copied());
    if is_both_ways && sides.len() > 1 {
        format!("{}, with {} as a bridge", Obstacle::Partition(sides), listed(&bridges))
    } else {
        format!("Some links among {} are cut", listed(&touched))
    }
}

/// How a clock runs that is so many parts per billion faster than true time.
fn rate(ppb: i64) -> String {
    const PERCENT: i64 = 10_000_000;
    let direction = if ppb > 0 { "fast" } else { "slow" };
    match ppb.abs() {
        0 => String::from("runs at the right speed"),
        _ if ppb == -100 * PERCENT => String::from("stops, and so do its timers"),
        size if size % PERCENT == 0 => format!("runs {}% {direction}", size / PERCENT),
        size if size % 1_000 == 0 => format!("runs {} ppm {direction}", size / 1_000),
        size => format!("runs {size} ppb {direction}"),
    }
}
