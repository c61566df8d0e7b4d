//! The library's storage trait on top of the journal.

use orrery_sim::foreign::Writes;
use raft_io::{EntryKind, HardState, LogEntry, MemoryLog, RaftLog, Result, Snapshot};
use serde::Serialize;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    Entry { term: u64, index: u64, is_config: bool, command: Vec<u8> },
    Truncate { from: u64 },
    Vote { term: u64, voted_for: Option<u64> },
    Snapshot { term: u64, index: u64, config: Vec<u64>, data: Vec<u8> },
}

/// A write reaches the journal only when the library calls `sync`, so a missing call loses it in a crash.
#[derive(Default)]
pub struct Disk {
    log: MemoryLog,
    unsynced: Vec<Record>,
    pub synced: Writes<Record>,
}

impl Disk {
    pub fn apply(&mut self, record: Record) -> Result<()> {
        match record {
            Record::Entry { term, index, is_config, command } => {
                let kind = if is_config { EntryKind::Config } else { EntryKind::Normal };
                self.log.append(&[LogEntry { term, index, kind, command }])
            }
            Record::Truncate { from } => self.log.truncate(from),
            Record::Vote { term, voted_for } => {
                self.log.set_hard_state(HardState { term, voted_for })
            }
            Record::Snapshot { term, index, config, data } => {
                self.log.apply_snapshot(&Snapshot { index, term, config, data })
            }
        }
    }

    fn write(&mut self, record: Record) -> Result<()> {
        self.unsynced.push(record.clone());
        self.apply(record)
    }
}

impl RaftLog for Disk {
    fn append(&mut self, entries: &[LogEntry]) -> Result<()> {
        for LogEntry { term, index, kind, command } in entries.iter().cloned() {
            let is_config = kind == EntryKind::Config;
            self.write(Record::Entry { term, index, is_config, command })?;
        }
        Ok(())
    }

    fn truncate(&mut self, from: u64) -> Result<()> {
        self.write(Record::Truncate { from })
    }

    fn set_hard_state(&mut self, HardState { term, voted_for }: HardState) -> Result<()> {
        self.write(Record::Vote { term, voted_for })
    }

    fn apply_snapshot(&mut self, snapshot: &Snapshot) -> Result<()> {
        let Snapshot { index, term, config, data } = snapshot.clone();
        self.write(Record::Snapshot { term, index, config, data })
    }

    fn sync(&mut self) -> Result<()> {
        for record in self.unsynced.drain(..) {
            self.synced.add(record);
        }
        Ok(())
    }

    fn last_index(&self) -> u64 {
        self.log.last_index()
    }

    fn last_term(&self) -> u64 {
        self.log.last_term()
    }

    fn term_at(&self, index: u64) -> Option<u64> {
        self.log.term_at(index)
    }

    fn entry(&self, index: u64) -> Option<LogEntry> {
        self.log.entry(index)
    }

    fn hard_state(&self) -> HardState {
        self.log.hard_state()
    }

    fn snapshot_index(&self) -> u64 {
        self.log.snapshot_index()
    }

    fn snapshot(&self) -> Option<Snapshot> {
        self.log.snapshot()
    }
}
