//! Guesses which fields a failure depends on: those that its facts name, or that its cited events change.
//!
//! A row shows these first, and then the fields that change rarely.

use std::collections::{BTreeMap, BTreeSet};

use super::changes::{Change, ChangeKind};
use super::replay::Trace;
use super::scalars::{Scalars, words};
use super::slice::Slice;

/// A number that goes up by one at least this often in a run is a counter.
const MIN_COUNTS: usize = 4;

/// How closely a change is tied to the failure, the closest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Tie {
    /// A fact names its field.
    Named,
    /// A fact names its value.
    Quoted,
    /// A cited event changes its field.
    Involved,
    Other,
    /// The field is a queue of effects or a position in the journal.
    Bookkeeping,
}

pub(super) struct Relevance<'a> {
    named: &'a Scalars,
    cited_fields: BTreeSet<&'a str>,
    /// How often each field changes in the run.
    frequencies: BTreeMap<&'a str, usize>,
    /// The fields that a restart has changed.
    restarted_fields: BTreeSet<&'a str>,
    /// Whether some changes are unknown.
    is_partial: bool,
}

impl<'a> Relevance<'a> {
    pub(super) fn new(trace: &'a Trace, slice: &'a Slice) -> Self {
        let mut frequencies = BTreeMap::new();
        for change in trace.events.iter().flat_map(|event| &event.changes) {
            *frequencies.entry(change.field.as_str()).or_default() += 1;
        }
        let cited = slice.evidence.iter().flat_map(|number| &trace.event(*number).changes);
        let cited_fields = cited.map(|change| change.field.as_str()).collect();
        let faults = trace.events.iter().filter(|event| event.is_fault());
        let restarted = faults.flat_map(|fault| &fault.changes);
        Self {
            restarted_fields: restarted.map(|change| change.field.as_str()).collect(),
            named: &slice.named,
            cited_fields,
            frequencies,
            is_partial: trace.uncompared.is_some(),
        }
    }

    pub(super) fn tie(&self, change: &Change) -> Tie {
        if change.kind == ChangeKind::Position {
            Tie::Bookkeeping
        } else if self.is_named(&change.field) {
            Tie::Named
        } else if change.has_any(self.named) {
            Tie::Quoted
        } else if self.cited_fields.contains(change.field.as_str()) {
            Tie::Involved
        } else {
            Tie::Other
        }
    }

    /// Whether the change is one more step of a counter or a clock that the failure does not seem to depend on, as in `sent 31 -> 32`.
    /// A jump, a step back, and a counter that a restart changes are no routine.
    pub(super) fn is_routine_count(&self, change: &Change) -> bool {
        let field = change.field.as_str();
        (change.difference() == Some(1) || change.is_time())
            && self.frequencies.get(field).is_some_and(|count| *count >= MIN_COUNTS)
            && !self.restarted_fields.contains(field)
            && self.tie(change) > Tie::Quoted
    }

    /// Whether a fact has the heading of this cell, or a longer form of it: `committed` for `commit`.
    pub(super) fn names_cell(&self, heading: &str) -> bool {
        let stem = words(heading).next().unwrap_or_default();
        self.named.iter().any(|word| word == stem || stem.len() > 3 && word.starts_with(stem))
    }

    fn is_named(&self, field: &str) -> bool {
        self.named.contains(field)
            || field.rsplit('.').take(1).any(|name| self.named.contains(name))
    }

    /// The changes that say most come first. These are near the failure and rare. Further entries of one field come last.
    pub(super) fn sorted<'c>(&self, changes: &'c [Change]) -> Vec<&'c Change> {
        let mut fields = BTreeSet::new();
        let mut order = BTreeMap::new();
        for change in changes {
            let is_repeated = !fields.insert(&change.field);
            let frequency = self.frequencies.get(change.field.as_str());
            let rank = (is_repeated, change.kind, self.tie(change), frequency);
            order.entry(&change.path).or_insert(rank);
        }
        let mut sorted = Vec::from_iter(changes);
        sorted.sort_by_key(|change| order[&change.path]);
        sorted
    }

    /// The rank of a column in a default figure. A field that never changes is bookkeeping.
    pub(super) fn of_column(&self, name: &str) -> Tie {
        let is_inside = |field: &&str| {
            field.is_empty()
                || field.split('.').zip(name.split('.')).all(|(one, other)| one == other)
        };
        if self.is_named(name) || name == "epoch" {
            Tie::Named
        } else if self.cited_fields.iter().chain(&self.restarted_fields).any(is_inside) {
            Tie::Involved
        } else if self.is_partial || self.frequencies.keys().any(is_inside) {
            Tie::Other
        } else {
            Tie::Bookkeeping
        }
    }
}
