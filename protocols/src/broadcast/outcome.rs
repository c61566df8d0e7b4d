//! The main result of a run: which broadcasts are delivered, in which order, and how often one has to wait.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::internal::{Results, of_count, of_nodes};
use orrery_sim::registration::NoteEntry;
use orrery_sim::{Duration, NodeId, SimTime, WorldRef};

use super::messages::{Id, Note};
use super::process::Process;
use super::{Algorithm, Broadcast};

/// The broadcasts of a run, and their deliveries.
#[derive(Default)]
struct Deliveries {
    began: BTreeMap<Id, SimTime>,
    receivers: BTreeMap<Id, BTreeSet<NodeId>>,
    /// The first delivery of each broadcast at each process, in order.
    sequences: BTreeMap<NodeId, Vec<Id>>,
    /// The longest time from a broadcast to a delivery.
    slowest: Duration,
    held_back: usize,
}

pub(super) fn describe(
    world: WorldRef<'_, Process>,
    notes: &[NoteEntry<Broadcast>],
) -> Vec<String> {
    let deliveries = Deliveries::of(notes);
    if deliveries.began.is_empty() {
        return vec!["nothing is broadcast".into()];
    }
    let mut results = Results::of::<Broadcast>(world, notes);
    let broadcasts = of_count(deliveries.began.len(), "[broadcast|broadcasts]");
    if results.value("messages_per_broadcast").is_some() {
        results.fill(&format!(
            "of {broadcasts}, a finished one costs <messages_per_broadcast> [message|messages] on average"
        ));
    } else if results.value("delivery_time").is_some() {
        results.fill(&format!("of {broadcasts}, a finished one takes <delivery_time> on average"));
    } else {
        results.add(format!("of {broadcasts}, none is finished"));
    }
    deliveries.describe_missing(world, &mut results);
    let reason = match world.config(NodeId(1)).algorithm {
        Algorithm::BestEffort | Algorithm::Reliable => None,
        Algorithm::Uniform => Some("until a majority has the message"),
        Algorithm::Fifo => Some("for an earlier message of the same sender"),
        Algorithm::Causal => Some("for a message that happened before"),
        Algorithm::Sequencer | Algorithm::Lamport | Algorithm::Isis => Some("for the total order"),
    };
    match reason {
        Some(_) if deliveries.held_back == 0 => results.add("no message is held back"),
        Some(reason) => {
            let held_back =
                of_count(deliveries.held_back, "[delivery is|deliveries are] held back");
            results.add(format!("{held_back} {reason}"));
        }
        None => {}
    }
    let overtaken = deliveries.overtaken();
    if overtaken > 0 {
        results.add(of_count(
            overtaken,
            "[delivery comes|deliveries come] after a later broadcast of the same sender",
        ));
    }
    deliveries.describe_order(&mut results);
    results.finish()
}

impl Deliveries {
    fn of(notes: &[NoteEntry<Broadcast>]) -> Self {
        let mut all = Self::default();
        for entry in notes {
            match entry.note {
                Note::Broadcast { id } => _ = all.began.insert(id, entry.time),
                Note::HeldBack { .. } => all.held_back += 1,
                Note::Delivered { id } => {
                    if all.receivers.entry(id).or_default().insert(entry.node) {
                        all.sequences.entry(entry.node).or_default().push(id);
                    }
                    let began = all.began.get(&id).unwrap_or(&entry.time);
                    all.slowest = all.slowest.max(entry.time.since(*began));
                }
            }
        }
        all
    }

    /// Says which broadcasts the running processes lack. One that is younger than the slowest delivery may still be on its
    /// way: if deliveries take up to 30 ms, a broadcast at 9.99s of a run of 10 s is not missing.
    fn describe_missing(&self, world: WorldRef<'_, Process>, results: &mut Results) {
        let mut lacking = BTreeSet::new();
        let mut partly_delivered = 0;
        let mut undelivered = 0;
        let mut under_way = 0;
        for (id, began) in &self.began {
            let receivers = self.receivers.get(id);
            let has_delivered = |node: &NodeId| receivers.is_some_and(|nodes| nodes.contains(node));
            let others: Vec<NodeId> =
                world.up().map(|(node, _)| node).filter(|node| !has_delivered(node)).collect();
            if others.is_empty() {
                continue;
            }
            if world.next_time().is_some() && world.now().since(*began) <= self.slowest {
                under_way += 1;
            } else if receivers.is_none() {
                undelivered += 1;
            } else {
                partly_delivered += 1;
                lacking.extend(others);
            }
        }
        if partly_delivered > 0 {
            let broadcasts = of_count(
                partly_delivered,
                "[broadcast is|broadcasts are] delivered by some processes",
            );
            let lacking: Vec<NodeId> = lacking.into_iter().collect();
            results.add(format!(
                "{broadcasts}, but {}",
                of_nodes(&lacking, "[misses|each miss] at least one")
            ));
        }
        if undelivered > 0 {
            results.add(of_count(undelivered, "[broadcast is|broadcasts are] delivered by nobody"));
        }
        if partly_delivered + undelivered == 0 && world.up().next().is_some() {
            let rest = if under_way > 0 {
                format!(", except {under_way} still under way")
            } else {
                String::new()
            };
            results.add(format!("all running processes deliver every broadcast{rest}"));
        }
    }

    /// The number of deliveries that break FIFO order.
    fn overtaken(&self) -> usize {
        let mut overtaken = 0;
        for sequence in self.sequences.values() {
            let mut newest = BTreeMap::new();
            for id in sequence {
                let newest = newest.entry(id.sender).or_insert(id.number);
                overtaken += usize::from(id.number < *newest);
                *newest = id.number.max(*newest);
            }
        }
        overtaken
    }

    /// Compares the order of each process with that of the process with the most deliveries.
    fn describe_order(&self, results: &mut Results) {
        let longest = self.sequences.iter().max_by_key(|(_, sequence)| sequence.len());
        let Some((reference, order)) = longest else { return };
        let positions: BTreeMap<Id, usize> = order.iter().copied().zip(0..).collect();
        for (node, sequence) in &self.sequences {
            let common: Vec<&Id> =
                sequence.iter().filter(|id| positions.contains_key(id)).collect();
            if let Some([earlier, later]) =
                common.windows(2).find(|pair| positions[pair[0]] > positions[pair[1]])
            {
                results.add(format!(
                    "the orders differ: {node} delivers {earlier} before {later}, and {reference} after it"
                ));
                return;
            }
        }
        let has_compared_all = order.len() == self.receivers.len();
        // A process that has delivered an answer without its question has no wrong pair yet, but is about to have one.
        let has_no_gaps = self.sequences.values().all(|sequence| order.starts_with(sequence));
        if has_compared_all && has_no_gaps && order.len() > 1 && self.sequences.len() > 1 {
            results.add("the order is the same everywhere");
        }
    }
}
