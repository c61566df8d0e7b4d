//! Compares the clocks of all nodes at one instant, which no node can do.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{Monitor, NodeId, WorldRef};

use super::FIRST;
use super::clock::{Clock, nanos, shown};
use super::host::{Host, Note};
use crate::shared::kit::{Facts, Invariant, require};

/// What integer divisions can add to the distance of two clocks, in nanoseconds.
const ROUNDING: i64 = 8;

type World<'a> = WorldRef<'a, Host>;
type Clocks = BTreeMap<NodeId, Clock>;

#[derive(Clone, Default, Serialize)]
struct Bounds {
    /// Whether a node has claimed a bound.
    #[serde(skip)]
    is_claimed: bool,
}

pub(super) fn monitors() -> Vec<Box<dyn Monitor<Host>>> {
    let source = "Cristian 1989; Lundelius and Lynch 1984";
    let bound =
        Invariant::on_notes("Error Bound", source, |bounds: &mut Bounds, node, _, world| {
            bounds.is_claimed = bounds.is_claimed || claims_bound(node, world);
            error_bound(node, world)
        })
        .at_end(|_, world| {
            let mut results = world.up().map(|(node, _)| error_bound(node, world));
            results.find(|facts| !facts.is_empty()).unwrap_or_default()
        })
        .provided(|bounds, world| {
            let is_claimed =
                bounds.is_claimed || world.up().any(|(node, _)| claims_bound(node, world));
            require(is_claimed, "no two clocks were synchronized, so no node claims a bound")
        });
    vec![
        Box::new(bound),
        Box::new(Invariant::on_notes("Monotonic Clock", "Cristian 1989", monotonic)),
    ]
}

/// The true distance of two clocks, and the bound that their nodes claim. `None` unless the algorithm compares them: a
/// client with its server, or any two nodes if there is none. A client claims a bound once it has adjusted its clock, and
/// other nodes if they adjusted in the same round. A jump of a clock voids the bounds that were measured before it.
pub(super) fn distance(one: NodeId, other: NodeId, world: World<'_>) -> Option<(i64, Option<i64>)> {
    let (a, b) = (world.node(one)?, world.node(other)?);
    let has_server = a.parameters.algorithm.has_server();
    if one == other || has_server && other != FIRST {
        return None;
    }
    let is_promised = 0 < a.adjusted
        && (has_server || a.adjusted == b.adjusted)
        && !has_clock_stepped(
            &[one, other, FIRST],
            age(one, a, world).max(age(other, b, world)),
            world,
        );
    let [a, b] = [(one, a), (other, b)].map(|(id, host)| {
        let time = host.clock.target(host.hardware(world.wall_clock(id)));
        let drift = host.parameters.drift_during(age(id, host, world));
        (time, host.clock.estimate.bound + drift)
    });
    Some(((a.0 - b.0).abs(), is_promised.then_some(a.1 + b.1)))
}

/// The nodes with which the algorithm compares a clock: only the server, if there is one.
pub(super) fn partners(world: World<'_>) -> impl Iterator<Item = NodeId> {
    let has_server = world.config(FIRST).algorithm.has_server();
    NodeId::all(if has_server { FIRST.0 } else { world.node_count() })
}

/// The time since a node began the measurement that it relies on.
fn age(id: NodeId, host: &Host, world: World<'_>) -> i64 {
    if host.adjusted == 0 {
        return 0;
    }
    world.clock(id).as_nanos() - host.clock.estimate.since
}

/// Whether the clock of one of `nodes` has jumped since the beginning of the round of a measurement with this age.
fn has_clock_stepped(nodes: &[NodeId], age: i64, world: World<'_>) -> bool {
    let Some(step) = nodes.iter().filter_map(|id| world.last_clock_step(*id)).max() else {
        return false;
    };
    let parameters = world.config(FIRST);
    // Another node may have begun the round up to a period earlier, and `age` is by a clock that drifts.
    let longest = (age + parameters.drift_during(age)).saturating_add(nanos(parameters.period));
    nanos(world.now().since(step)) <= longest
}

fn claims_bound(node: NodeId, world: World<'_>) -> bool {
    partners(world).any(|other| matches!(distance(node, other, world), Some((_, Some(_)))))
}

fn error_bound(node: NodeId, world: World<'_>) -> Facts {
    for other in partners(world) {
        if let Some((error, Some(bound))) = distance(node, other, world)
            && error > bound + ROUNDING
        {
            return vec![
                (node, format!("must be within {} of {other}", shown(bound))),
                (other, format!("differs from it by {}, at {}", shown(error), world.when())),
            ];
        }
    }
    vec![]
}

fn monotonic(clocks: &mut Clocks, node: NodeId, _: &Note, world: World<'_>) -> Facts {
    let Some(host) = world.node(node) else { return vec![] };
    let now = host.hardware(world.wall_clock(node));
    let before = clocks.insert(node, host.clock).unwrap_or_default().read(now);
    let after = host.clock.read(now);
    if before <= after {
        return vec![];
    }
    vec![
        (node, format!("showed {}", shown(before))),
        (node, format!("then showed {}, at {}", shown(after), world.when())),
    ]
}
