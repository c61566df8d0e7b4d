//! The properties of broadcast. They are judged from the notes alone, without the timestamps of the algorithms.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::{Monitor, NodeId, WorldRef};

use super::Property;
use super::messages::{Id, Note};
use super::process::Process;
use crate::shared::kit::{Facts, FirstEvents, Invariant, require};

const SOURCE: &str = "Cachin, Guerraoui and Rodrigues 2011";

type World<'a> = WorldRef<'a, Process>;

pub(super) fn monitor(property: Property) -> Box<dyn Monitor<Process>> {
    Box::new(match property {
        Property::Integrity => Invariant::on_notes("Integrity", SOURCE, integrity),
        Property::Validity => Invariant::on_notes("Validity", SOURCE, record)
            .at_end(validity)
            .provided(settled)
            .of_liveness(),
        Property::Agreement => Invariant::on_notes("Agreement", SOURCE, record)
            .at_end(|past, world| agreement(past, world, false))
            .provided(settled)
            .of_liveness(),
        Property::UniformAgreement => Invariant::on_notes("Uniform Agreement", SOURCE, record)
            .at_end(|past, world| agreement(past, world, true))
            .provided(settled)
            .of_liveness(),
        Property::FifoOrder => Invariant::on_notes("FIFO Order", SOURCE, fifo_order),
        Property::CausalOrder => Invariant::on_notes("Causal Order", SOURCE, causal_order),
        Property::TotalOrder => Invariant::on_notes("Total Order", SOURCE, total_order),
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
    broadcasts: FirstEvents<Id>,
    deliveries: FirstEvents<(NodeId, Id)>,
}

impl Past {
    fn has(&self, node: NodeId, id: Id) -> bool {
        self.delivered_by.get(&id).is_some_and(|nodes| nodes.contains(&node))
    }

    fn delivery(&self, node: NodeId, id: Id) -> String {
        self.deliveries.cite(&(node, id), format!("delivered {id}"))
    }

    /// The facts about a correct process that has not delivered `id`, if there is one.
    fn missed(&self, id: Id, witness: (NodeId, String), world: World<'_>) -> Option<Facts> {
        let (node, _) = world.up().find(|(node, _)| !self.has(*node, id))?;
        Some(vec![witness, (node, "is correct and never delivered it".into())])
    }
}

fn record(past: &mut Past, node: NodeId, note: &Note, world: World<'_>) -> Facts {
    match *note {
        Note::Broadcast { id } => {
            past.delivered_by.insert(id, BTreeSet::new());
            past.broadcasts.record(id, world.when());
        }
        Note::Delivered { id } => {
            past.delivered_by.entry(id).or_default().insert(node);
            past.deliveries.record((node, id), world.when());
        }
        Note::HeldBack { .. } => {}
    }
    vec![]
}

fn integrity(past: &mut Past, node: NodeId, note: &Note, world: World<'_>) -> Facts {
    match *note {
        Note::Delivered { id } if past.has(node, id) => {
            vec![
                (node, past.delivery(node, id)),
                (node, format!("delivered it again, at {}", world.when())),
            ]
        }
        Note::Delivered { id } if !past.delivered_by.contains_key(&id) => {
            vec![
                (node, format!("delivered {id}, at {}", world.when())),
                (id.sender, "never broadcast it".into()),
            ]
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

fn validity(past: &Past, world: World<'_>) -> Facts {
    let mut owed = past.delivered_by.keys().filter(|id| world.node(id.sender).is_some());
    let fact = |id: &Id| past.broadcasts.cite(id, format!("is correct and broadcast {id}"));
    owed.find_map(|id| past.missed(*id, (id.sender, fact(id)), world)).unwrap_or_default()
}

fn agreement(past: &Past, world: World<'_>, is_uniform: bool) -> Facts {
    let missed = past.delivered_by.iter().find_map(|(id, nodes)| {
        let witness = nodes.iter().find(|node| is_uniform || world.node(**node).is_some())?;
        past.missed(*id, (*witness, past.delivery(*witness, *id)), world)
    });
    missed.unwrap_or_default()
}

fn fifo_order(past: &mut Past, node: NodeId, note: &Note, world: World<'_>) -> Facts {
    if let Note::Delivered { id } = *note {
        let earlier = Id { number: id.number - 1, ..id };
        if 0 < earlier.number && !past.has(node, earlier) {
            return vec![
                (
                    id.sender,
                    past.broadcasts.cite(&earlier, format!("broadcast {earlier} before {id}")),
                ),
                (node, format!("delivered {id} without {earlier}, at {}", world.when())),
            ];
        }
    }
    record(past, node, note, world)
}

/// Direct causes are enough: their own causes were checked when they were delivered.
fn causal_order(past: &mut Past, node: NodeId, note: &Note, world: World<'_>) -> Facts {
    match *note {
        Note::Broadcast { id } => {
            past.causes.insert(id, past.recent.remove(&node).unwrap_or_default());
        }
        Note::Delivered { id } => {
            let mut causes = past.causes.get(&id).into_iter().flatten();
            if let Some(cause) = causes.find(|cause| !past.has(node, **cause)) {
                let fact = format!("delivered {cause} before it broadcast {id}");
                return vec![
                    (id.sender, past.broadcasts.cite(&id, fact)),
                    (node, format!("delivered {id} without {cause}, at {}", world.when())),
                ];
            }
            past.recent.entry(node).or_default().push(id);
        }
        Note::HeldBack { .. } => {}
    }
    fifo_order(past, node, note, world)
}

fn total_order(past: &mut Past, node: NodeId, note: &Note, world: World<'_>) -> Facts {
    let Note::Delivered { id } = *note else { return vec![] };
    past.deliveries.record((node, id), world.when());
    let position = past.counts.entry(node).or_default();
    *position += 1;
    if past.order.len() < *position {
        past.order.push((node, id));
    }
    let first = past.order[*position - 1];
    let fact = |(node, id)| {
        (node, past.deliveries.cite(&(node, id), format!("delivered {id} at position {position}")))
    };
    if first.1 == id { vec![] } else { [first, (node, id)].map(fact).into() }
}
