//! The replicated map. It lives in memory, and its latest snapshot is a file.

use std::collections::BTreeMap;
use std::io;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};

use futures_util::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::type_config::alias::SnapshotMetaOf;
use openraft::{EntryPayload, SnapshotMeta};
use orrery_tokio::fs::{self, File};
use serde::{Deserialize, Serialize};
use tokio::io::AsyncWriteExt;

use crate::settings::Use;
use crate::types::{Entry, LogId, Membership, Put, Snapshot, Types};

/// The result of the applied entries. A snapshot is a copy of it.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct State {
    pub applied: Option<LogId>,
    pub membership: Membership,
    pub values: BTreeMap<String, u64>,
    /// It covers the id of each applied entry, so a later write hides no difference between replicas.
    pub checksum: u64,
}

impl State {
    pub fn apply(&mut self, entry: Entry) {
        let id = entry.log_id;
        self.applied = Some(id);
        for number in [id.leader_id.term, id.leader_id.node_id.into(), id.index] {
            self.checksum = (self.checksum * 1_009 + number) % 1_000_003;
        }
        match entry.payload {
            EntryPayload::Blank => {}
            EntryPayload::Normal(Put { key, value }) => drop(self.values.insert(key, value)),
            EntryPayload::Membership(new) => self.membership = Membership::new(Some(id), new),
        }
    }

    pub fn into_snapshot(self) -> Snapshot {
        let last_membership = self.membership.clone();
        let meta = SnapshotMeta { last_log_id: self.applied, last_membership };
        Snapshot { meta, snapshot: self }
    }
}

#[derive(Clone)]
pub struct Machine {
    pub state: Arc<Mutex<State>>,
    /// The content of the file.
    snapshot: Arc<tokio::sync::Mutex<Option<State>>>,
    installed: Arc<AtomicU32>,
    usage: Use,
}

impl Machine {
    /// The map is empty until openraft installs the snapshot.
    pub async fn open(usage: Use) -> io::Result<Self> {
        // A killed process may have renamed the file without a sync.
        File::open(".").await?.sync_all().await?;
        let snapshot = match fs::read("snapshot").await {
            Ok(bytes) => Some(serde_json::from_slice(&bytes)?),
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(error) => return Err(error),
        };
        let snapshot = Arc::new(tokio::sync::Mutex::new(snapshot));
        Ok(Self { state: Arc::default(), snapshot, installed: Arc::default(), usage })
    }

    /// How many snapshots openraft has installed since the start.
    pub fn installed(&self) -> u32 {
        self.installed.load(Ordering::Relaxed)
    }

    async fn save(&self, new: &State) -> io::Result<()> {
        let mut snapshot = self.snapshot.lock().await;
        // A snapshot of the leader can overtake one that this node is building.
        if snapshot.as_ref().is_some_and(|old| old.applied >= new.applied) {
            return Ok(());
        }
        let mut file = File::create("snapshot.new").await?;
        file.write_all(&serde_json::to_vec(new)?).await?;
        file.sync_all().await?;
        fs::rename("snapshot.new", "snapshot").await?;
        if self.usage != Use::UnsyncedRename {
            File::open(".").await?.sync_all().await?;
        }
        *snapshot = Some(new.clone());
        Ok(())
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = State;
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, Membership)> {
        let state = self.state.lock().unwrap();
        Ok((state.applied, state.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            self.state.lock().unwrap().apply(entry);
            if let Some(responder) = responder {
                responder.send(());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        Builder { state: self.state.lock().unwrap().clone(), machine: self.clone() }
    }

    async fn install_snapshot(&mut self, _: &SnapshotMetaOf<Types>, new: State) -> io::Result<()> {
        self.save(&new).await?;
        *self.state.lock().unwrap() = new;
        self.installed.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        Ok(self.snapshot.lock().await.clone().map(State::into_snapshot))
    }
}

pub struct Builder {
    state: State,
    machine: Machine,
}

impl RaftSnapshotBuilder<Types> for Builder {
    type SnapshotData = State;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        self.machine.save(&self.state).await?;
        Ok(self.state.clone().into_snapshot())
    }
}
