//! The value that a set of updates defines, independent of replicas, messages and the order of arrival.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::dot::{Dot, Versions};
use super::message::{ElementId, Update, Value};
use super::parameters::Kind;

/// An update that a client made.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Made {
    /// What it does.
    pub update: Update,
    /// The updates that its replica knew before it. It comes after these, and is concurrent with all others.
    pub known: Versions,
}

/// The value that the updates in `known` define.
pub fn meaning(kind: Kind, made: &BTreeMap<Dot, Made>, known: &Versions) -> Value {
    let updates: Vec<(Dot, &Made)> =
        made.iter().filter(|(dot, _)| known.has(**dot)).map(|(dot, made)| (*dot, made)).collect();
    match kind {
        Kind::GCounter | Kind::PnCounter => Value::Number(count(&updates)),
        Kind::GSet | Kind::TwoPhaseSet => Value::Elements(never_removed(&updates)),
        Kind::OrSet => AddWins::default().of(made, known),
        Kind::Lww => Value::Elements(last(&updates)),
        Kind::Mv => Value::Elements(not_overwritten(&updates)),
        Kind::Rga => Value::Text(text(&updates)),
    }
}

type Updates<'a> = [(Dot, &'a Made)];

fn count(updates: &Updates<'_>) -> i64 {
    let numbers = updates.iter().map(|(_, made)| match made.update {
        Update::Count { by } => by,
        Update::Add { .. }
        | Update::Remove { .. }
        | Update::Write { .. }
        | Update::Insert { .. }
        | Update::Delete { .. } => 0,
    });
    numbers.fold(0, i64::wrapping_add)
}

/// Elements that were added and never removed.
fn never_removed(updates: &Updates<'_>) -> Vec<String> {
    let (mut added, mut removed) = (BTreeSet::new(), BTreeSet::new());
    for (_, made) in updates {
        match &made.update {
            Update::Add { element } => added.insert(element.clone()),
            Update::Remove { element, .. } => removed.insert(element.clone()),
            Update::Count { .. }
            | Update::Write { .. }
            | Update::Insert { .. }
            | Update::Delete { .. } => false,
        };
    }
    added.difference(&removed).cloned().collect()
}

/// The elements with an addition that no removal of them had seen. It takes updates in any order.
#[derive(Clone, Debug, Default)]
pub(super) struct AddWins {
    /// The updates that it has taken.
    pub(super) known: Versions,
    /// For each element, its last addition at each replica, and all updates that its removals had seen.
    elements: BTreeMap<String, (Versions, Versions)>,
}

impl AddWins {
    /// The elements that the updates in `known` define. Only updates that are new since the last call take time.
    pub(super) fn of(&mut self, made: &BTreeMap<Dot, Made>, known: &Versions) -> Value {
        if !known.covers(&self.known) {
            *self = Self::default();
        }
        for (replica, last) in known.entries() {
            let taken = self.known.count(replica);
            if taken < last {
                let dot = |number| Dot { replica, number };
                made.range(dot(taken + 1)..=dot(last))
                    .for_each(|(dot, made)| self.take(*dot, made));
            }
        }
        self.known.clone_from(known);
        let there = self.elements.iter().filter(|(_, (added, seen))| !seen.covers(added));
        Value::Elements(there.map(|(element, _)| element.clone()).collect())
    }

    fn take(&mut self, dot: Dot, made: &Made) {
        match &made.update {
            Update::Add { element } => self.elements.entry(element.clone()).or_default().0.add(dot),
            Update::Remove { element, .. } => {
                self.elements.entry(element.clone()).or_default().1.join(&made.known);
            }
            Update::Count { .. }
            | Update::Write { .. }
            | Update::Insert { .. }
            | Update::Delete { .. } => {}
        }
    }
}

/// The value of the last write: by time, then by replica.
fn last(updates: &Updates<'_>) -> Vec<String> {
    let last = writes(updates).max_by_key(|(dot, time, ..)| (*time, dot.replica, dot.number));
    last.map(|(_, _, value, _)| value.clone()).into_iter().collect()
}

/// The values of the writes that no other write had seen.
fn not_overwritten(updates: &Updates<'_>) -> Vec<String> {
    let is_left = |dot: Dot| !writes(updates).any(|(_, _, _, known)| known.has(dot));
    let left = writes(updates).filter(|(dot, ..)| is_left(*dot));
    let mut values: Vec<String> = left.map(|(_, _, value, _)| value.clone()).collect();
    values.sort();
    values
}

fn writes<'a>(
    updates: &'a Updates<'_>,
) -> impl Iterator<Item = (Dot, u64, &'a String, &'a Versions)> {
    updates.iter().filter_map(|(dot, made)| match &made.update {
        Update::Write { time, value } => Some((*dot, *time, value, &made.known)),
        Update::Count { .. }
        | Update::Add { .. }
        | Update::Remove { .. }
        | Update::Insert { .. }
        | Update::Delete { .. } => None,
    })
}

/// The letters, inserted in the order of their ids. Each comes directly after the letter that it was inserted after.
fn text(updates: &Updates<'_>) -> String {
    let mut inserts: BTreeMap<ElementId, (Option<ElementId>, char)> = BTreeMap::new();
    let mut deleted = BTreeSet::new();
    for (_, made) in updates {
        match &made.update {
            Update::Insert { id, after, letter } => {
                inserts.insert(*id, (*after, *letter));
            }
            Update::Delete { id } => {
                deleted.insert(*id);
            }
            Update::Count { .. }
            | Update::Add { .. }
            | Update::Remove { .. }
            | Update::Write { .. } => {}
        }
    }
    // The text is a linked list, in which `None` stands before the first letter.
    let mut next: BTreeMap<Option<ElementId>, Option<ElementId>> = BTreeMap::new();
    for (id, (after, _)) in &inserts {
        let before = after.filter(|after| next.contains_key(&Some(*after)));
        let behind = next.insert(before, Some(*id)).flatten();
        next.insert(Some(*id), behind);
    }
    let first = next.get(&None).copied().flatten();
    let line = std::iter::successors(first, |id| next[&Some(*id)]);
    line.filter(|id| !deleted.contains(id)).map(|id| inserts[&id].1).collect()
}
