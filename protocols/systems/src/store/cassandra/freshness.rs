//! Says why a run has no stale read.

use std::collections::BTreeSet;

use orrery_sim::internal::listed;

use super::wire::Note;
use super::{Cassandra, Parameters};
use crate::prelude::*;

/// The sentence of a run without a stale read. With small quorums that is luck, or the clients were far from the fault.
///
/// A partition cuts off n4 and n5, and the clients ask n1 and n2. Their reads then reach only the replicas that their writes reach.
pub(super) fn explain(parameters: &Parameters, notes: &[NoteEntry<Cassandra>]) -> String {
    let Parameters { n, r, w, .. } = *parameters;
    let [r, w] = [r, w].map(|level| parameters.needed(level));
    if r + w > n {
        return "no read is stale".into();
    }
    let mut coordinators = BTreeSet::new();
    let mut behind = BTreeSet::new();
    for entry in notes {
        match entry.note {
            Note::Reads { .. } | Note::Wrote { .. } => _ = coordinators.insert(entry.node),
            Note::Hinted { replica, .. } => _ = behind.insert(replica),
            _ => {}
        }
    }
    let sentence = format!("no read is stale, although R + W = {r} + {w} does not exceed N = {n}");
    if behind.is_empty() || !behind.is_disjoint(&coordinators) {
        return sentence;
    }
    let [coordinators, behind] = [coordinators, behind].map(|nodes| listed(&Vec::from_iter(nodes)));
    format!(
        "{sentence}: the clients asked only {coordinators}, and only {behind} missed writes. A partition shows stale reads if it has clients on both sides"
    )
}
