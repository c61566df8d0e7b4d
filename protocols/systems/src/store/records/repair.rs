//! Moves every record to its owners. One rule re-replicates, hands hints over, backs up and restores.

use orrery_sim::{NodeId, bug};

use crate::store::bugs::{BACKUP_LEAVES_REGION, DROPS_SPARE_WHEN_SENT};

use super::wire::{Message, Note, Purpose, Record};
use super::{Ctx, Server};

/// A new record is left alone for this many heartbeats, until the other owners have reported theirs.
const SETTLING: u64 = 2;

/// The repair work of a holder for one record.
struct Work {
    copies: Vec<(NodeId, Purpose)>,
    /// The number of live servers that have the record.
    holders: usize,
    is_spare: bool,
    /// Whether all owners have confirmed that they have it.
    is_complete: bool,
}

impl Server {
    /// Sends at most `batch` copies, first those of the records that have the fewest left, and drops spare records.
    pub(super) fn repair(&mut self, ctx: &mut Ctx<'_>) {
        let settled = self.records.iter().filter(|(_, since)| *since + SETTLING < self.beats);
        let mut all: Vec<_> = settled.map(|(key, _)| (key.clone(), self.work(key, ctx))).collect();
        all.sort_by_key(|(_, work)| work.holders);
        self.lacking = all.iter().map(|(_, work)| work.copies.len()).sum();
        self.spare = all.iter().filter(|(_, work)| work.is_spare).count();
        let mut budget = self.parameters.batch as usize;
        for (key, Work { copies, is_spare, is_complete, .. }) in all {
            let sent = copies.len().min(budget);
            budget -= sent;
            for (to, purpose) in copies.into_iter().take(sent) {
                let entries = self.data[&key].clone();
                ctx.send(
                    to,
                    Message::Copy { key: key.clone(), entries, purpose, sent: self.now() },
                );
            }
            // All owners precede this server in the preference list. So however old their reports are, the first
            // `copies` holders of a record never drop it.
            let mut may_drop = is_spare && is_complete;
            bug!(ctx, DROPS_SPARE_WHEN_SENT, may_drop |= is_spare && sent > 0);
            if may_drop {
                let entries = self.data[&key].clone();
                self.record(Record::Drop(key.clone()), ctx);
                ctx.note(Note::Dropped { key, entries });
            }
        }
    }

    /// The last live holder in the preference list sends the missing copies. If there is none, an archive does.
    fn work(&self, key: &str, ctx: &Ctx<'_>) -> Work {
        let preference = self.parameters.preference(key);
        let owners = self.owners(&preference);
        let has = |node: &&NodeId| self.has(**node, key) == Some(true);
        let holders: Vec<&NodeId> = preference.iter().filter(has).collect();
        let is_archive = self.parameters.is_archive(self.id);
        let is_spare = !is_archive && !owners.contains(&self.id);
        let mut copies = vec![];
        if holders.last().is_none_or(|last| **last == self.id) {
            let purpose = match (is_archive, is_spare) {
                (true, _) => Purpose::Restore,
                (_, true) => Purpose::Handoff,
                _ => Purpose::Repair,
            };
            // A backup should survive the loss of a region, so it goes to another one if the record may leave its
            // region.
            let archive = (self.parameters.servers() + 1..=self.parameters.nodes)
                .map(NodeId)
                .filter(|it| {
                    let mut is_permitted = self.parameters.permits(*it, key);
                    bug!(ctx, BACKUP_LEAVES_REGION, is_permitted = true);
                    is_permitted
                })
                .min_by_key(|it| {
                    self.parameters.region(*it) == self.parameters.region(preference[0])
                });
            copies.extend(owners.iter().map(|owner| (*owner, purpose)));
            copies.extend(archive.map(|archive| (archive, Purpose::Backup)));
            copies.retain(|(node, _)| self.has(*node, key) == Some(false));
        }
        let confirmed = owners.iter().filter(|owner| self.is_confirmed(**owner, key));
        let is_complete = confirmed.count() == self.parameters.copies as usize;
        Work { copies, holders: holders.len(), is_spare, is_complete }
    }

    /// Whether a node has all entries of one of this node's records; `None` if it is silent or has not reported yet.
    fn has(&self, node: NodeId, key: &str) -> Option<bool> {
        if node == self.id {
            return Some(true);
        }
        let peer = &self.peers[node.index()];
        let keys = peer.keys.as_ref().filter(|_| self.is_up(node))?;
        Some(self.is_listed(key, keys) || self.is_listed(key, &peer.stored))
    }
}
