//! Counts stale reads. A read is *stale* if it misses a write that was acknowledged before the read began.

use std::collections::BTreeMap;

use orrery_sim::registration::NoteEntry;

use super::{Dynamo, Name, Note};

/// The completed reads of a run.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct StaleReads {
    /// The number of those that are stale.
    pub stale: usize,
    /// The number of all.
    pub reads: usize,
}

impl StaleReads {
    /// Counts them in the notes of a run.
    pub fn of(notes: &[NoteEntry<Dynamo>]) -> Self {
        let mut lineage = Lineage::default();
        // The acknowledged versions that no acknowledged version overwrites, and what each open read must find of them.
        let mut current: Vec<(&str, Name)> = vec![];
        let mut owed = vec![];
        let mut stale = 0;
        let mut reads = 0;
        for (index, entry) in notes.iter().enumerate() {
            match &entry.note {
                Note::Wrote { name, over, .. } => _ = lineage.0.insert(*name, (index, over)),
                Note::Acknowledged { name, key } => {
                    current.retain(|(other, old)| other != key || !lineage.covers(&[*name], *old));
                    current.push((key, *name));
                }
                // A key stays deleted when its tombstones are collected.
                Note::Collected { names, .. } => {
                    current.retain(|(_, old)| !lineage.covers(names, *old));
                    owed.retain(|(_, old)| !lineage.covers(names, *old));
                }
                Note::Reads { id, key } => {
                    let read = (entry.node, *id);
                    owed.retain(|(other, _)| *other != read);
                    owed.extend(
                        current
                            .iter()
                            .filter(|(other, _)| other == key)
                            .map(|(_, name)| (read, *name)),
                    );
                }
                Note::Read { id, found, .. } => {
                    let due = owed.extract_if(.., |(read, _)| *read == (entry.node, *id));
                    let missed = due.filter(|(_, old)| !lineage.covers(found, *old)).count();
                    stale += usize::from(missed > 0);
                    reads += 1;
                }
            }
        }
        Self { stale, reads }
    }
}

/// For each version, its index among all writes and the versions that it overwrites.
#[derive(Default)]
struct Lineage<'a>(BTreeMap<Name, (usize, &'a [Name])>);

impl Lineage<'_> {
    /// Whether `old` is among `versions`, or one of them overwrites it, directly or not.
    fn covers(&self, versions: &[Name], old: Name) -> bool {
        let Some(&(oldest, _)) = self.0.get(&old) else { return true };
        let (mut open, mut seen) = (versions.to_vec(), vec![]);
        while let Some(name) = open.pop() {
            match self.0.get(&name) {
                _ if name == old => return true,
                Some(&(index, over)) if oldest < index && !seen.contains(&index) => {
                    seen.push(index);
                    open.extend(over);
                }
                _ => {}
            }
        }
        false
    }
}
