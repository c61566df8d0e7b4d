//! The invariants of a snapshot. They are judged when it is collected, so that a failing run shows the wrong sum.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::{Monitor, NodeId, Step, WorldRef};

use super::bank::{Bank, Note};
use super::{INITIATOR, Snapshot};
use crate::shared::kit::{Eventually, Facts, FirstEvents, Invariant};

type World<'a> = WorldRef<'a, Bank>;

pub(super) fn all() -> Vec<Box<dyn Monitor<Bank>>> {
    let source = "Chandy and Lamport 1985";
    let incomplete = "the snapshot was not completed";
    vec![
        Invariant::when_applicable("Conservation of Money", source, conservation, incomplete),
        Invariant::when_applicable("Consistent Snapshot", source, consistency, incomplete),
        Box::new(Eventually { name: "Snapshot Completes", source, missing }),
    ]
}

/// Counts how often the snapshot contains each transfer: at its sender, in its channel, and at its receiver.
#[derive(Clone, Default, Serialize)]
struct Audit {
    recorded: BTreeSet<NodeId>,
    /// The amount and the count, by sender, receiver and number.
    transfers: BTreeMap<(NodeId, NodeId, u64), (u64, u32)>,
    debits: FirstEvents<(NodeId, NodeId, u64)>,
}

impl Audit {
    /// Returns the total of the snapshot if this step completes it.
    fn observe(&mut self, step: &Step<Snapshot>) -> Option<u64> {
        let id = step.handled_by?;
        for note in &step.notes {
            let is_after = self.recorded.contains(&id);
            let (transfer, amount, is_counted) = match *note {
                Note::Debited { receiver, number, amount } => {
                    ((id, receiver, number), amount, is_after)
                }
                Note::Credited { sender, number, amount } => {
                    ((sender, id, number), amount, !is_after)
                }
                Note::InTransit { sender, number, amount } => ((sender, id, number), amount, true),
                Note::Recorded { .. } => {
                    self.recorded.insert(id);
                    continue;
                }
                Note::Collected { total, .. } => return Some(total),
            };
            self.debits.record(transfer, step.when());
            self.transfers.entry(transfer).or_insert((amount, 0)).1 += u32::from(is_counted);
        }
        None
    }

    fn miscounted(&self) -> Facts {
        let mut facts = vec![];
        for (transfer @ (from, to, _), (amount, count)) in &self.transfers {
            let mistake = match count {
                0 => "misses",
                1 => continue,
                _ => "counts twice",
            };
            let sent = self.debits.cite(transfer, format!("sent {amount} to {to}"));
            facts.push((*from, format!("{sent}, which the snapshot {mistake}")));
        }
        facts
    }
}

/// The snapshot contains as much money as the banks had at the start.
fn conservation(audit: &mut Audit, step: &Step<Snapshot>, world: World<'_>) -> Option<Facts> {
    let money = u64::from(world.config(INITIATOR).balance) * u64::from(world.node_count());
    let total = audit.observe(step)?;
    if total == money {
        return Some(vec![]);
    }
    let mut facts = audit.miscounted();
    facts.insert(
        0,
        (INITIATOR, format!("collected a total of {total} instead of {money}, at {}", step.when())),
    );
    Some(facts)
}

/// The snapshot contains each transfer once. So the cut is consistent, and the states of the channels are exact.
fn consistency(audit: &mut Audit, step: &Step<Snapshot>, _: World<'_>) -> Option<Facts> {
    audit.observe(step).map(|_| audit.miscounted())
}

fn missing(world: World<'_>) -> Facts {
    let (reports, banks) =
        (world.node(INITIATOR).map_or(0, |initiator| initiator.sum.banks), world.node_count());
    if banks <= reports {
        return vec![];
    }
    vec![(INITIATOR, format!("has {reports} of {banks} reports, and no other will arrive"))]
}
