//! The storage of openraft 0.7, in the journal. Each call is durable before it returns.

use std::collections::BTreeMap;
use std::io::Cursor;
use std::ops::RangeBounds;
use std::sync::{Mutex, MutexGuard};

use async_trait::async_trait;
use openraft::storage::{LogState, Snapshot};
use openraft::{
    EffectiveMembership, Entry, EntryPayload, HardState, LogId, RaftStorage, SnapshotMeta,
    StateMachineChanges, StorageError,
};
use orrery_tokio::Journal;
use serde::{Deserialize, Serialize};

use crate::Command;

type Result<T> = std::result::Result<T, StorageError>;
type Bytes = Cursor<Vec<u8>>;

/// The state machine remembers the term of each entry that it has applied.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Machine {
    pub(crate) terms: Vec<u64>,
    last: Option<LogId>,
    membership: Option<EffectiveMembership>,
}

impl Machine {
    fn snapshot(&self) -> Snapshot<Bytes> {
        let meta = SnapshotMeta { last_log_id: self.last, snapshot_id: format!("{:?}", self.last) };
        Snapshot { meta, snapshot: Box::new(Cursor::new(serde_json::to_vec(self).unwrap())) }
    }
}

#[derive(Serialize, Deserialize)]
enum Change {
    Vote(HardState),
    Append(Vec<Entry<Command>>),
    DeleteSince(LogId),
    PurgeUpTo(LogId),
    Apply(Vec<Entry<Command>>),
    Snapshot(Machine),
    Install(Machine),
}

#[derive(Default)]
pub(crate) struct State {
    vote: Option<HardState>,
    log: BTreeMap<u64, Entry<Command>>,
    purged: Option<LogId>,
    pub(crate) machine: Machine,
    snapshot: Option<Machine>,
}

impl State {
    /// An entry of the log that differs from the one that was applied at its index.
    pub(crate) fn conflict(&self) -> Option<LogId> {
        let differs = |id: &LogId| {
            self.machine.terms.get(id.index as usize).is_some_and(|term| *term != id.term)
        };
        self.log.values().map(|entry| entry.log_id).find(differs)
    }

    fn change(&mut self, change: Change) {
        match change {
            Change::Vote(vote) => self.vote = Some(vote),
            Change::Append(entries) => {
                self.log.extend(entries.into_iter().map(|it| (it.log_id.index, it)));
            }
            Change::DeleteSince(id) => drop(self.log.split_off(&id.index)),
            Change::PurgeUpTo(id) => {
                (self.log, self.purged) = (self.log.split_off(&(id.index + 1)), Some(id));
            }
            Change::Apply(entries) => {
                for Entry { log_id, payload } in entries {
                    self.machine.terms.push(log_id.term);
                    self.machine.last = Some(log_id);
                    if let EntryPayload::Membership(membership) = payload {
                        self.machine.membership = Some(EffectiveMembership { log_id, membership });
                    }
                }
            }
            Change::Snapshot(machine) => self.snapshot = Some(machine),
            Change::Install(machine) => {
                (self.snapshot, self.machine) = (Some(machine.clone()), machine);
            }
        }
    }
}

pub(crate) struct Storage {
    journal: Journal,
    state: Mutex<State>,
}

impl Storage {
    pub(crate) fn recover(journal: Journal) -> Self {
        let mut state = State::default();
        for record in journal.records() {
            state.change(serde_json::from_slice(&record).unwrap());
        }
        Self { journal, state: Mutex::new(state) }
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    /// Applies the first entry, if nothing is applied yet. It is the first membership, which is the same on all nodes.
    pub(crate) async fn apply_first_entry(&self) -> Result<()> {
        let is_new = self.state().machine.last.is_none();
        let first = self.state().log.get(&0).filter(|_| is_new).cloned();
        self.write(Change::Apply(first.into_iter().collect())).await
    }

    async fn write(&self, change: Change) -> Result<()> {
        self.journal.append(serde_json::to_vec(&change).unwrap());
        self.state().change(change);
        self.journal.sync().await.expect("a failed sync stops the node");
        Ok(())
    }
}

#[async_trait]
impl RaftStorage<Command, Command> for Storage {
    type SnapshotData = Bytes;

    async fn save_hard_state(&self, vote: &HardState) -> Result<()> {
        self.write(Change::Vote(vote.clone())).await
    }

    async fn read_hard_state(&self) -> Result<Option<HardState>> {
        Ok(self.state().vote.clone())
    }

    async fn get_log_state(&self) -> Result<LogState> {
        let state = self.state();
        let last = state.log.values().next_back().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: state.purged, last_log_id: last.or(state.purged) })
    }

    async fn try_get_log_entries<R: RangeBounds<u64> + Send>(
        &self,
        range: R,
    ) -> Result<Vec<Entry<Command>>> {
        Ok(self.state().log.range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn append_to_log(&self, entries: &[&Entry<Command>]) -> Result<()> {
        self.write(Change::Append(entries.iter().copied().cloned().collect())).await
    }

    async fn delete_conflict_logs_since(&self, id: LogId) -> Result<()> {
        self.write(Change::DeleteSince(id)).await
    }

    async fn purge_logs_upto(&self, id: LogId) -> Result<()> {
        self.write(Change::PurgeUpTo(id)).await
    }

    async fn last_applied_state(&self) -> Result<(Option<LogId>, Option<EffectiveMembership>)> {
        let state = self.state();
        Ok((state.machine.last, state.machine.membership.clone()))
    }

    async fn apply_to_state_machine(&self, entries: &[&Entry<Command>]) -> Result<Vec<Command>> {
        self.write(Change::Apply(entries.iter().copied().cloned().collect())).await?;
        Ok(vec![Command; entries.len()])
    }

    async fn build_snapshot(&self) -> Result<Snapshot<Bytes>> {
        let machine = self.state().machine.clone();
        let snapshot = machine.snapshot();
        self.write(Change::Snapshot(machine)).await?;
        Ok(snapshot)
    }

    async fn begin_receiving_snapshot(&self) -> Result<Box<Bytes>> {
        Ok(Box::default())
    }

    async fn install_snapshot(
        &self,
        meta: &SnapshotMeta,
        bytes: Box<Bytes>,
    ) -> Result<StateMachineChanges> {
        self.write(Change::Install(serde_json::from_slice(bytes.get_ref()).unwrap())).await?;
        Ok(StateMachineChanges { last_applied: meta.last_log_id, is_snapshot: true })
    }

    async fn get_current_snapshot(&self) -> Result<Option<Snapshot<Bytes>>> {
        Ok(self.state().snapshot.as_ref().map(Machine::snapshot))
    }
}
