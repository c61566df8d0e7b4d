//! A ring with tunable quorums and siblings. The nodes and invariants are those of
//! [`orrery_protocols::dynamo`]. This registration measures what a choice of R and W costs: stale reads and refused
//! operations.

use std::collections::BTreeMap;

use orrery_protocols::dynamo::{Dynamo, Name, Note, Operation, Parameters, Server, Settings};
use orrery_sim::client::Generator;
use orrery_sim::registration::{NoteEntry, Statistic, Workload};
use orrery_sim::{Bug, Monitor, Registration, Vocabulary, WorldRef};

use crate::numbers::{decimal, ratio_down};

/// The registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ring;

impl Registration for Ring {
    type Node = Server;
    type Parameters = Parameters;

    const NAME: &'static str = "quorum-ring";
    const SUMMARY: &'static str = "tunable quorums on the Dynamo store, with their cost";
    const VOCABULARY: Option<Vocabulary> = Dynamo::VOCABULARY;
    const BUGS: &'static [Bug] = &[];
    const PROBES: &'static [&'static str] = Dynamo::PROBES;
    const STATISTICS: &'static [Statistic] = &[
        decimal("stale", "reads that missed a write which was acknowledged before they began"),
        super::SUCCEEDED,
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Settings>, String> {
        Dynamo::set_up(parameters, nodes)
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Server>>> {
        Dynamo::monitors(parameters, nodes)
    }

    fn statistics(world: WorldRef<'_, Server>, notes: &[NoteEntry<Dynamo>]) -> Vec<Option<i64>> {
        vec![stale(notes), super::succeeded(world)]
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        Dynamo::generator(workload)
    }
}

/// For each version, its place among all writes and the versions that it overwrites.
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
                Some(&(place, over)) if oldest < place && !seen.contains(&place) => {
                    seen.push(place);
                    open.extend(over);
                }
                _ => {}
            }
        }
        false
    }
}

fn stale(notes: &[NoteEntry<Dynamo>]) -> Option<i64> {
    let mut lineage = Lineage::default();
    // The acknowledged versions that no acknowledged version overwrites, and what each open read must find of them.
    let (mut current, mut owed): (Vec<(&str, Name)>, Vec<_>) = (vec![], vec![]);
    let (mut stale, mut reads) = (0, 0);
    for (place, entry) in notes.iter().enumerate() {
        match &entry.note {
            Note::Wrote { name, over, .. } => _ = lineage.0.insert(*name, (place, over)),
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
                owed.extend(current.iter().filter(|it| it.0 == key).map(|it| (read, it.1)));
            }
            Note::Read { id, found, .. } => {
                let due = owed.extract_if(.., |(read, _)| *read == (entry.node, *id));
                let missed = due.filter(|(_, old)| !lineage.covers(found, *old)).count();
                stale += usize::from(0 < missed);
                reads += 1;
            }
        }
    }
    ratio_down(stale, reads)
}
