//! Finds write cycles (Adya's G0) among transactions over registers.
//!
//! A register hides the order of its writes. Two things reveal parts of it: a transaction
//! overwrites the value that it has read, and the value of a final read has overwritten all others.
//! They are searched separately. A replica may order a write before one that its transaction had
//! read, and read uncommitted allows that.

use std::collections::BTreeMap;

use crate::Operation;
use crate::json::{Atom, steps};

use super::txn::Keys;
use super::{Checked, cycle, violated};

/// How many edges of a cycle a message lists.
const LISTED: usize = 4;

/// The transaction `later` overwrote what `earlier` wrote to `key`.
struct Edge<'a> {
    key: &'a Atom,
    earlier: &'a Operation,
    later: &'a Operation,
    /// The transaction whose reply shows this.
    witness: &'a Operation,
}

pub(super) fn check(transactions: &[&Operation], keys: &Keys<'_>) -> Checked {
    for edges in [after_reads(transactions, keys), before_finals(keys)] {
        let cycle = cycle::find(&edges, |edge| {
            (edge.earlier.invoked.position, edge.later.invoked.position)
        });
        let witnesses = cycle.iter().map(|edge| edge.witness);
        let Some(wrong) = witnesses.max_by_key(|witness| witness.end().position) else { continue };
        let reasons = cycle.iter().take(LISTED).map(|Edge { key, earlier, later, .. }| {
            format!("c{} overwrote c{} in key {key}", later.client, earlier.client)
        });
        let reasons = reasons.collect::<Vec<_>>().join(", ");
        let what = format!("the writes of {} transactions are interleaved: {reasons}", cycle.len());
        let members: Vec<_> = cycle.iter().map(|edge| edge.later).collect();
        return Err(violated("no write cycles (G0)", what, wrong, &members));
    }
    Ok(())
}

fn after_reads<'a>(transactions: &[&'a Operation], keys: &'a Keys<'a>) -> Vec<Edge<'a>> {
    let mut edges = Vec::new();
    for &later in transactions {
        let mut read = BTreeMap::new();
        for step in steps(later.reply()) {
            let Some((key, known)) = keys.get_key_value(&Atom::of(step.key)) else { continue };
            if step.is_read {
                read.insert(key, known.writers.get(&Atom::of(step.value)));
            } else if let Some(Some(earlier)) = read.remove(key) {
                edges.push(Edge { key, earlier, later, witness: later });
            }
        }
    }
    edges
}

fn before_finals<'a>(keys: &'a Keys<'a>) -> Vec<Edge<'a>> {
    let mut edges = Vec::new();
    for (key, known) in keys {
        let Some(&(witness, value)) = known.finals.first() else { continue };
        let Some(later) = known.writers.get(&Atom::of(value)) else { continue };
        let overwritten = known.writers.values().filter(|writer| writer.precedes(witness));
        edges.extend(overwritten.map(|earlier| Edge { key, earlier, later, witness }));
    }
    edges
}
