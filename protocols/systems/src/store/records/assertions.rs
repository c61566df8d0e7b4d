//! Journal Assertions: the copies that a server counts, its own and those of others, are on disk.

use orrery_protocols::shared::assertion::{Turn, differs};

use super::Server;
use super::invariants::is_wipe;
use super::wire::{Note, Record, Stamp};
use crate::prelude::*;

#[derive(Clone, Default, Serialize)]
pub(super) struct Copies {
    /// The nodes that have lost their disks, in order.
    wiped: Vec<NodeId>,
    /// How many disks had been lost when a server got its copy of a record, if any.
    lost_before: BTreeMap<(NodeId, String), usize>,
    /// The time of the heartbeat on which each node relies, by peer.
    reports: BTreeMap<(NodeId, NodeId), Stamp>,
}

impl Copies {
    pub(super) fn check(&mut self, turn: &Turn<'_, Server>) -> Option<String> {
        if is_wipe(turn.step) {
            self.wiped.push(turn.id);
        } else if turn.is_restart() {
            self.reports.retain(|(id, _), _| *id != turn.id);
        }
        (turn.step.notes.iter().find_map(|note| self.counted(note, turn)))
            .or_else(|| self.report(turn))
            .or_else(|| journal(turn))
    }

    /// A write ends, and a spare copy goes, only when `copies` servers have had each entry on disk. A disk that was lost
    /// before the spare copy was made does not count, because this copy may be its replacement.
    fn counted(&mut self, note: &Note, turn: &Turn<'_, Server>) -> Option<String> {
        let (verb, key, entries, ignored, spare) = match note {
            Note::Kept { key, .. } if !self.wiped.is_empty() => {
                self.lost_before.insert((turn.id, key.clone()), self.wiped.len());
                return None;
            }
            Note::Acknowledged { key, value } => ("acknowledges", key, vec![value], 0, None),
            Note::Dropped { key, entries } => {
                let ignored = self.lost_before.remove(&(turn.id, key.clone())).unwrap_or(0);
                ("drops", key, entries.iter().collect(), ignored, Some(turn.id))
            }
            _ => return None,
        };
        let parameters = turn.world.config(turn.id);
        let copies = parameters.copies as usize;
        entries.into_iter().find_map(|entry| {
            let is_it = |it: &Record| matches!(it, Record::Keep(of, all) if of == key && all.contains(entry));
            let had = |id: &NodeId| self.wiped[ignored..].contains(id) || turn.disk(*id).any(is_it);
            let servers = parameters.preference(key).into_iter().filter(|id| Some(*id) != spare);
            let count = servers.filter(had).take(copies).count();
            (count < copies)
                .then(|| format!("{verb} `{entry}` of {key}, which is on {count} of {copies} disks"))
        })
    }

    /// What a node knows of a peer's disk never gets older.
    fn report(&mut self, turn: &Turn<'_, Server>) -> Option<String> {
        let from = turn.sender_of("Heartbeat")?;
        let now = turn.node?.peers[from.index()].sent;
        (now < self.reports.insert((turn.id, from), now)?)
            .then(|| format!("replaces its list of the copies at {from} by an older one"))
    }
}

/// A node has the entries that it has recorded since it last dropped their record.
fn journal(turn: &Turn<'_, Server>) -> Option<String> {
    let server = turn.state_to_compare()?;
    let mut kept = BTreeMap::<_, std::collections::BTreeSet<_>>::new();
    for record in turn.disk(turn.id).rev() {
        match record {
            Record::Keep(key, entries) => kept.entry(key).or_default().extend(entries.iter()),
            Record::Drop(key) => _ = kept.remove(key),
        }
    }
    let held = server.data.iter().map(|(key, entries)| (key, entries.iter().collect()));
    differs("the entries of", held, kept)
}
