//! The properties of broadcast. They are judged from the notes alone, without the timestamps of the algorithms.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::{Monitor, NodeId, WorldRef};

use super::Property;
use super::messages::{Id, Note};
use super::process::Process;
use crate::kit::require;
use crate::note_monitor::{Finding, NoteMonitor};

const SOURCE: &str = "Cachin, Guerraoui and Rodrigues 2011";

type World<'a> = WorldRef<'a, Process>;

pub(super) fn monitor(property: Property) -> Box<dyn Monitor<Process>> {
    Box::new(match property {
        Property::Integrity => NoteMonitor::new("Integrity", SOURCE, integrity),
        Property::Validity => {
            NoteMonitor::new("Validity", SOURCE, record).at_end(validity).provided(settled)
        }
        Property::Agreement => NoteMonitor::new("Agreement", SOURCE, record)
            .at_end(|past, world| agreement(past, world, false))
            .provided(settled),
        Property::UniformAgreement => NoteMonitor::new("Uniform Agreement", SOURCE, record)
            .at_end(|past, world| agreement(past, world, true))
            .provided(settled),
        Property::FifoOrder => NoteMonitor::new("FIFO Order", SOURCE, fifo_order),
        Property::CausalOrder => NoteMonitor::new("Causal Order", SOURCE, causal_order),
        Property::TotalOrder => NoteMonitor::new("Total Order", SOURCE, total_order),
    })
}

/// What a monitor remembers. Each fills only what it needs.
#[derive(Clone, Default, Serialize)]
struct Past {
    /// Each broadcast, with the processes that delivered it.
    delivered_by: BTreeMap<Id, BTreeSet<NodeId>>,
    /// What each process has delivered since its last broadcast.
    recent: BTreeMap<NodeId, Vec<Id>>,
    /// The direct causes of each broadcast.
    causes: BTreeMap<Id, Vec<Id>>,
    /// The first delivery at each position.
    order: Vec<(NodeId, Id)>,
    counts: BTreeMap<NodeId, usize>,
}

impl Past {
    fn has(&self, node: NodeId, id: Id) -> bool {
        self.delivered_by.get(&id).is_some_and(|nodes| nodes.contains(&node))
    }

    /// Requires that every correct process has delivered `id`.
    fn reaches_all(&self, id: Id, (witness, verb): (NodeId, &str), world: World<'_>) -> Finding {
        let Some((node, _)) = world.up().find(|(node, _)| !self.has(*node, id)) else {
            return Ok(());
        };
        Err([(witness, format!("{verb} {id}")), (node, "is correct and never delivered it".into())])
    }
}

#[allow(clippy::unnecessary_wraps, reason = "it serves as the check of a monitor")]
fn record(past: &mut Past, node: NodeId, note: &Note, _: World<'_>) -> Finding {
    match *note {
        Note::Broadcast { id } => {
            past.delivered_by.insert(id, BTreeSet::new());
        }
        Note::Delivered { id } => {
            past.delivered_by.entry(id).or_default().insert(node);
        }
        Note::HeldBack { .. } => {}
    }
    Ok(())
}

fn integrity(past: &mut Past, node: NodeId, note: &Note, world: World<'_>) -> Finding {
    match *note {
        Note::Delivered { id } if past.has(node, id) => {
            Err([(node, format!("delivered {id}")), (node, "delivered it again".into())])
        }
        Note::Delivered { id } if !past.delivered_by.contains_key(&id) => {
            Err([(node, format!("delivered {id}")), (id.sender, "never broadcast it".into())])
        }
        _ => record(past, node, note, world),
    }
}

/// A missing delivery is final only if no message can arrive any more.
fn settled(_: &Past, world: World<'_>) -> Result<(), String> {
    require(world.up().next().is_some(), "all processes are down at the end")?;
    require(world.clogged_pairs().is_empty(), "a link is clogged at the end")?;
    let is_held_up = world.up().any(|(node, _)| world.is_paused(node) || world.is_slow(node));
    require(!is_held_up, "a process is paused or slow at the end")?;
    let is_sent = world.up().all(|(_, process)| process.outbox.queue.is_empty());
    require(is_sent && world.in_flight() == 0, "the run ends while messages are on their way")
}

fn validity(past: &Past, world: World<'_>) -> Finding {
    let mut owed = past.delivered_by.keys().filter(|id| world.node(id.sender).is_some());
    owed.try_for_each(|id| past.reaches_all(*id, (id.sender, "is correct and broadcast"), world))
}

fn agreement(past: &Past, world: World<'_>, is_uniform: bool) -> Finding {
    past.delivered_by.iter().try_for_each(|(id, nodes)| {
        let witness = nodes.iter().find(|node| is_uniform || world.node(**node).is_some());
        witness.map_or(Ok(()), |node| past.reaches_all(*id, (*node, "delivered"), world))
    })
}

fn fifo_order(past: &mut Past, node: NodeId, note: &Note, world: World<'_>) -> Finding {
    if let Note::Delivered { id } = *note {
        let earlier = Id { number: id.number - 1, ..id };
        if 0 < earlier.number && !past.has(node, earlier) {
            return Err([
                (id.sender, format!("broadcast {earlier} before {id}")),
                (node, format!("delivered {id} without {earlier}")),
            ]);
        }
    }
    record(past, node, note, world)
}

/// Direct causes are enough: their own causes were checked when they were delivered.
fn causal_order(past: &mut Past, node: NodeId, note: &Note, world: World<'_>) -> Finding {
    match *note {
        Note::Broadcast { id } => {
            past.causes.insert(id, past.recent.remove(&node).unwrap_or_default());
        }
        Note::Delivered { id } => {
            let mut causes = past.causes.get(&id).into_iter().flatten();
            if let Some(cause) = causes.find(|cause| !past.has(node, **cause)) {
                return Err([
                    (id.sender, format!("delivered {cause} before it broadcast {id}")),
                    (node, format!("delivered {id} without {cause}")),
                ]);
            }
            past.recent.entry(node).or_default().push(id);
        }
        Note::HeldBack { .. } => {}
    }
    fifo_order(past, node, note, world)
}

fn total_order(past: &mut Past, node: NodeId, note: &Note, _: World<'_>) -> Finding {
    let Note::Delivered { id } = *note else { return Ok(()) };
    let position = past.counts.entry(node).or_default();
    *position += 1;
    if past.order.len() < *position {
        past.order.push((node, id));
    }
    let first = past.order[*position - 1];
    let fact = |(node, id)| (node, format!("delivered {id} at position {position}"));
    if first.1 == id { Ok(()) } else { Err([first, (node, id)].map(fact)) }
}
