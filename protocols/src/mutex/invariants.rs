//! The invariants of mutual exclusion.

use orrery_sim::{Monitor, NodeId, Step, WorldRef};

use super::process::{Note, Phase, Process, Stamp};
use super::{Algorithm, Mutex};
use crate::shared::kit::{Eventually, Facts, Invariant};

type World<'a> = WorldRef<'a, Process>;

pub(super) fn of(algorithm: Algorithm) -> Vec<Box<dyn Monitor<Process>>> {
    let mut all: Vec<Box<dyn Monitor<Process>>> = vec![
        Invariant::always("Mutual Exclusion", "Lamport 1978", mutual_exclusion),
        Box::new(Eventually { name: "Every Request Granted", source: "Lamport 1978", missing }),
    ];
    match algorithm {
        Algorithm::Lamport | Algorithm::RicartAgrawala => {
            all.push(Invariant::always("Timestamp Order", "Lamport 1978", timestamp_order));
        }
        Algorithm::SuzukiKasami | Algorithm::Raymond => {
            all.push(Invariant::always("One Token", "Suzuki and Kasami 1985", one_token));
        }
        Algorithm::Central | Algorithm::Maekawa => {}
    }
    all
}

fn mutual_exclusion(last: &mut Option<NodeId>, step: &Step<Mutex>, world: World<'_>) -> Facts {
    let is_inside = |id| world.node(id).is_some_and(|process| process.phase == Phase::Critical);
    at_most_one(last, step, &is_inside, "is in the critical section")
}

fn one_token(last: &mut Option<NodeId>, step: &Step<Mutex>, world: World<'_>) -> Facts {
    let has_token = |id| world.node(id).is_some_and(|process| process.rules().has_token());
    at_most_one(last, step, &has_token, "has a token")
}

/// If `holds` is true of the process that took this step, it must be false of the `last` one of which it was true.
fn at_most_one(
    last: &mut Option<NodeId>,
    step: &Step<Mutex>,
    holds: &dyn Fn(NodeId) -> bool,
    words: &str,
) -> Facts {
    let Some(id) = step.handled_by.filter(|id| holds(*id)) else { return vec![] };
    match last.replace(id).filter(|other| *other != id && holds(*other)) {
        Some(other) => {
            vec![(other, words.into()), (id, format!("{words} too, at {}", step.when()))]
        }
        None => vec![],
    }
}

/// Requests are granted in the order of their timestamps.
fn timestamp_order(last: &mut Option<Stamp>, step: &Step<Mutex>, world: World<'_>) -> Facts {
    let entered = step.handled_by.filter(|_| step.notes.contains(&Note::Entered));
    let Some(stamp) = entered.and_then(|id| world.node(id)?.rules().stamp()) else { return vec![] };
    let Some(later) = last.replace(stamp).filter(|last| stamp < *last) else { return vec![] };
    vec![
        (later.process, format!("entered with the request {later}")),
        (
            stamp.process,
            format!("entered after it, with the earlier request {stamp}, at {}", step.when()),
        ),
    ]
}

fn missing(world: World<'_>) -> Facts {
    let waiting = world.up().filter(|(_, process)| process.phase == Phase::Waiting);
    waiting.map(|(id, _)| (id, "waits, and no further message will arrive".into())).collect()
}
