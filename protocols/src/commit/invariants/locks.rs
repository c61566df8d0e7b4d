//! Locking Assertions: transactions hold exactly the locks of their work, and take none after they may have released one.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::NodeId;

use crate::commit::{Branch, Note, Participant, Site};
use crate::shared::assertion::Turn;
use crate::shared::bank::TxId;

#[derive(Clone, Default, Serialize)]
pub(super) struct Locking {
    /// The transactions that held locks at each participant after its last event.
    holders: BTreeMap<NodeId, Vec<TxId>>,
    /// The transactions that have begun to commit.
    committing: BTreeSet<TxId>,
    /// The others whose locks a participant has released since its last restart.
    released: BTreeSet<(NodeId, TxId)>,
}

impl Locking {
    pub(super) fn check(&mut self, turn: &Turn<'_, Site>) -> Option<String> {
        let participant = turn.node.and_then(|site| site.participant.as_ref());
        let fact = participant.and_then(|it| self.late_lock(it, turn).or_else(|| wrong_lock(it)));
        for note in &turn.step.notes {
            if let Note::Began { tx, .. } = note {
                self.committing.insert(*tx);
                self.released.retain(|(_, other)| other != tx);
            }
        }
        fact
    }

    fn late_lock(&mut self, participant: &Participant, turn: &Turn<'_, Site>) -> Option<String> {
        let now = || participant.active.keys().chain(participant.prepared.keys()).copied();
        let before = self.holders.entry(turn.id).or_default();
        if turn.is_restart() {
            self.released.retain(|(id, _)| *id != turn.id);
        } else if now().eq(before.iter().copied()) {
            return None;
        } else {
            for tx in now().filter(|tx| !before.contains(tx)) {
                if self.released.contains(&(turn.id, tx)) {
                    return Some(format!("has released the locks of {tx}, and takes them again"));
                } else if self.committing.contains(&tx) {
                    return Some(format!("takes locks for {tx}, which has begun to commit"));
                }
            }
            before.retain(|tx| now().all(|it| it != *tx) && !self.committing.contains(tx));
            self.released.extend(before.iter().map(|tx| (turn.id, *tx)));
        }
        before.clear();
        before.extend(now());
        None
    }
}

/// Work that is done or in doubt holds its locks, nothing else holds any, and work waits only for a lock that is held.
fn wrong_lock(participant: &Participant) -> Option<String> {
    let Participant { bank, active, prepared, waiting, .. } = participant;
    for Branch { tx, postings, .. } in active.values().chain(prepared.values().map(|it| &it.branch))
    {
        if let Some(posting) = postings.iter().find(|posting| !bank.holds(*tx, posting)) {
            return Some(format!(
                "has work of {tx} without its lock on account {}",
                posting.account
            ));
        }
    }
    if let Some(tx) = bank.find_holder(|tx| !active.contains_key(tx) && !prepared.contains_key(tx))
    {
        return Some(format!("keeps a lock for {tx}, of which it has no work"));
    }
    let ready = waiting.iter().find(|it| bank.is_free(it.tx, &it.postings))?;
    Some(format!("lets {} wait for locks that are free", ready.tx))
}
