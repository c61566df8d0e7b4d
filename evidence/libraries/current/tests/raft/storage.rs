//! The library's storage, and the records from which a restart rebuilds it.

use std::sync::atomic::{AtomicBool, Ordering};

use protobuf::Message;
use raft::eraftpb::{ConfState, Entry, HardState, Snapshot};
use raft::{GetEntriesContext, RaftState, Storage, StorageError};
use serde::Serialize;

/// One atomic write, in the library's own encoding.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Record {
    snapshot: Option<Vec<u8>>,
    entries: Vec<Vec<u8>>,
    state: Vec<u8>,
}

impl Record {
    pub fn new(snapshot: Option<&Snapshot>, entries: &[Entry], state: &HardState) -> Self {
        Self {
            snapshot: snapshot.map(encode),
            entries: entries.iter().map(encode).collect(),
            state: encode(state),
        }
    }

    /// Its text in counterexamples.
    pub fn label(&self) -> String {
        let state: HardState = decode(&self.state);
        let mut parts = vec![format!("t{} commit {}", state.term, state.commit)];
        if let Some(bytes) = &self.snapshot {
            parts.push(format!("snapshot {}", decode::<Snapshot>(bytes).get_metadata().index));
        }
        if let Some(bytes) = self.entries.last() {
            parts.push(format!("entries to {}", decode::<Entry>(bytes).index));
        }
        parts.join(", ")
    }
}

pub fn encode(value: &impl Message) -> Vec<u8> {
    value.write_to_bytes().expect("the library can encode what it made")
}

pub fn decode<T: Message>(bytes: &[u8]) -> T {
    T::parse_from_bytes(bytes).expect("a node wrote it")
}

/// The latest snapshot, and the entries after it.
#[derive(Default)]
pub struct Log {
    pub state: HardState,
    pub snapshot: Snapshot,
    entries: Vec<Entry>,
    is_snapshot_wanted: AtomicBool,
}

impl Log {
    /// An empty log. All nodes must begin with the same voters, also those that join later.
    pub fn new(voters: impl IntoIterator<Item = u64>) -> Self {
        let mut log = Self::default();
        log.snapshot.mut_metadata().set_conf_state(ConfState::from((voters, [])));
        log
    }

    pub fn write(&mut self, record: &Record) {
        if let Some(bytes) = &record.snapshot {
            self.snapshot = decode(bytes);
            self.entries.clear();
        }
        for bytes in &record.entries {
            let entry: Entry = decode(bytes);
            let offset = self.offset(entry.index);
            assert!(offset <= self.entries.len(), "the log has a gap");
            self.entries.truncate(offset);
            self.entries.push(entry);
        }
        self.state = decode(&record.state);
    }

    /// Replaces the entries that `snapshot` covers. Returns a record of all that is left.
    pub fn compact(&mut self, snapshot: Snapshot) -> Record {
        self.entries.drain(..=self.offset(snapshot.get_metadata().index));
        self.snapshot = snapshot;
        self.is_snapshot_wanted.store(false, Ordering::Relaxed);
        Record::new(Some(&self.snapshot), &self.entries, &self.state)
    }

    /// The last index that the snapshot covers.
    pub fn compacted(&self) -> u64 {
        self.snapshot.get_metadata().index
    }

    /// Asks the node for a newer snapshot.
    pub fn want_snapshot(&self) {
        self.is_snapshot_wanted.store(true, Ordering::Relaxed);
    }

    pub fn is_snapshot_wanted(&self) -> bool {
        self.is_snapshot_wanted.load(Ordering::Relaxed)
    }

    fn offset(&self, index: u64) -> usize {
        (index - self.compacted() - 1) as usize
    }
}

impl Storage for Log {
    fn initial_state(&self) -> raft::Result<RaftState> {
        let members = self.snapshot.get_metadata().get_conf_state();
        Ok(RaftState::new(self.state.clone(), members.clone()))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        if low <= self.compacted() {
            return Err(StorageError::Compacted.into());
        }
        let mut entries = self.entries[self.offset(low)..self.offset(high)].to_vec();
        raft::util::limit_size(&mut entries, max_size.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        if index < self.compacted() {
            return Err(StorageError::Compacted.into());
        }
        if index == self.compacted() {
            return Ok(self.snapshot.get_metadata().term);
        }
        let entry = self.entries.get(self.offset(index)).ok_or(StorageError::Unavailable)?;
        Ok(entry.term)
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.compacted() + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.compacted() + self.entries.len() as u64)
    }

    fn snapshot(&self, request_index: u64, to: u64) -> raft::Result<Snapshot> {
        // A node refuses a snapshot from before it was added.
        let members = self.snapshot.get_metadata().get_conf_state();
        let lists = [&members.voters, &members.voters_outgoing, &members.learners];
        let has_receiver = lists.iter().any(|list| list.contains(&to));
        if has_receiver && self.compacted() >= request_index {
            return Ok(self.snapshot.clone());
        }
        self.want_snapshot();
        Err(StorageError::SnapshotTemporarilyUnavailable.into())
    }
}
