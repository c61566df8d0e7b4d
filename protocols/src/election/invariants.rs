//! The invariants of leader election.

use orrery_sim::step::Event;
use orrery_sim::{EventTime, Monitor, NodeId, SimTime, Step, WorldRef};

use super::process::{Note, Process, Role};
use super::{Algorithm, Election};
use crate::shared::kit::{Eventually, Facts, Invariant, liveness_rule, require, require_elapsed};

type World<'a> = WorldRef<'a, Process>;

pub(super) fn of(algorithm: Algorithm) -> Vec<Box<dyn Monitor<Process>>> {
    let name = "All Know the Leader";
    if algorithm == Algorithm::Bully {
        let source = "Garcia-Molina 1982";
        return vec![
            Invariant::always("One Leader", source, one_leader),
            liveness_rule(
                name,
                source,
                remember_fault,
                |_, world| dissenters(world),
                |last, world| settled(*last, world),
            ),
        ];
    }
    let source = "Lynch, section 3.1";
    vec![
        Invariant::always("Highest Id Wins", source, |(): &mut (), step, world| {
            highest_wins(step, world)
        }),
        Box::new(Eventually { name, source, missing: dissenters }),
    ]
}

fn winner(step: &Step<Election>) -> Option<NodeId> {
    step.handled_by.filter(|_| step.notes.iter().any(|note| matches!(note, Note::Elected { .. })))
}

fn highest(world: World<'_>) -> Option<(u64, NodeId)> {
    world.up().map(|(node, process)| (process.uid, node)).max()
}

/// Only the process with the highest id is elected. Ids are unique, so there is at most one leader.
fn highest_wins(step: &Step<Election>, world: World<'_>) -> Facts {
    let Some(winner) = winner(step) else { return vec![] };
    match (world.node(winner), highest(world)) {
        (Some(claim), Some((id, node))) if node != winner => vec![
            (winner, format!("is elected with id {}, at {}", claim.uid, step.when())),
            (node, format!("has the higher id {id}")),
        ],
        _ => vec![],
    }
}

/// Two leaders overlap for at most one timeout, within which the announcement of the higher one arrives.
fn one_leader(
    leaders: &mut Vec<(NodeId, EventTime)>,
    step: &Step<Election>,
    world: World<'_>,
) -> Facts {
    if let Some((second, since)) = leaders.get(1)
        && world.config(*second).timeout < step.time.since(since.time())
    {
        let fact = |&(id, since)| (id, format!("has led from {since} to {}", step.time));
        return leaders.iter().map(fact).collect();
    }
    leaders.extend(winner(step).map(|id| (id, step.when())));
    leaders.retain(|(id, _)| world.node(*id).is_some_and(|process| process.status == Role::Leader));
    vec![]
}

fn remember_fault(last: &mut Option<SimTime>, step: &Step<Election>, _: World<'_>) -> Facts {
    if matches!(step.event, Event::Action(_)) {
        *last = Some(step.time);
    }
    vec![]
}

/// Heartbeats never end. So agreement is due once there was time to detect the last fault and to hold an election.
fn settled(last_fault: Option<SimTime>, world: World<'_>) -> Result<(), String> {
    require(highest(world).is_some(), "all processes are down at the end")?;
    let parameters = world.config(NodeId(1));
    // Each process can prolong an election by one late challenge.
    let bound = parameters.heartbeat * 2 + parameters.timeout * (4 + u64::from(world.node_count()));
    let since = last_fault.map_or(("the start", SimTime::ZERO), |time| ("the last fault", time));
    require_elapsed(bound, since, world.now())
}

/// The live processes that do not follow the highest one.
fn dissenters(world: World<'_>) -> Facts {
    let Some((id, node)) = highest(world) else { return vec![] };
    let others = world.up().filter(|(_, process)| process.elected != Some(id));
    others
        .map(|(other, _)| (other, format!("has not elected {node}, whose id is highest")))
        .collect()
}
