//! The kernel's side of the engine's journal, which holds both the program's journal and its files.

use std::collections::{BTreeMap, VecDeque};
use std::io;

use orrery_sim::Position;
use orrery_sim::journal::DiskError;

use crate::wire::Record;
use crate::{Cause, Effect, Errno, Kernel, wakeups};

pub type Synced = Result<(), DiskError>;

/// A sync for which a thread waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SyncTicket(u64);

/// Who waits for a sync.
enum Caller {
    Task(Box<dyn FnOnce(Synced) + Send>),
    Thread,
    Writeback,
}

pub struct Disk {
    /// The records of the program's journal.
    pub entries: Vec<Vec<u8>>,
    pub written: Position,
    /// Whether a write or a sync has failed since the node has started.
    pub has_failed: bool,
    /// The syncs that have no answer yet, each with what it covers.
    syncs: VecDeque<(Position, Caller)>,
    /// How many syncs have an answer.
    answered: u64,
    /// The errors among those answers, by their number.
    errors: BTreeMap<u64, DiskError>,
}

impl Disk {
    pub(crate) const fn new(entries: Vec<Vec<u8>>, written: Position) -> Self {
        Self {
            entries,
            written,
            has_failed: false,
            syncs: VecDeque::new(),
            answered: 0,
            errors: BTreeMap::new(),
        }
    }

    pub fn append(&mut self, record: Record, outbox: &mut Vec<Effect>) {
        self.written.0 += 1;
        outbox.push(Effect::Append(record));
    }

    /// Replaces all records, atomically.
    pub fn replace(&mut self, records: Vec<Record>, outbox: &mut Vec<Effect>) {
        self.written.0 += 1;
        outbox.push(Effect::Checkpoint(records));
    }

    fn sync(&mut self, caller: Caller, outbox: &mut Vec<Effect>) -> SyncTicket {
        self.syncs.push_back((self.written, caller));
        outbox.push(Effect::Sync);
        SyncTicket(self.answered + self.syncs.len() as u64)
    }

    pub(crate) fn sync_in_background(&mut self, outbox: &mut Vec<Effect>) {
        self.sync(Caller::Writeback, outbox);
    }

    /// Whether this answer is only for writeback.
    pub(crate) fn concerns_no_program(&self, through: Position) -> bool {
        let mut answered =
            self.syncs.iter().take_while(|(covers, _)| *covers <= through).peekable();
        answered.peek().is_some() && answered.all(|(_, it)| matches!(it, Caller::Writeback))
    }

    pub(crate) fn synced(&mut self, through: Position, result: Synced) {
        self.has_failed |= result.is_err();
        while let Some((_, caller)) = self.syncs.pop_front_if(|(covers, _)| *covers <= through) {
            self.answered += 1;
            if let Err(error) = result {
                self.errors.insert(self.answered, error);
            }
            match caller {
                Caller::Task(answer) => wakeups::notify(move || answer(result)),
                Caller::Thread => wakeups::signal(Cause::Disk),
                Caller::Writeback => {}
            }
        }
    }
}

impl Kernel {
    /// Begins a sync of the whole disk for the calling thread.
    pub fn begin_sync(&mut self) {
        self.begun_sync = Some(self.disk.sync(Caller::Thread, &mut self.outbox));
    }

    /// The same for a task, which `answer` wakes.
    pub fn sync_for_task(&mut self, answer: impl FnOnce(Synced) + Send + 'static) {
        self.disk.sync(Caller::Task(Box::new(answer)), &mut self.outbox);
    }

    /// `None` until the disk has answered.
    pub fn sync_result(&self, SyncTicket(number): SyncTicket) -> Option<io::Result<()>> {
        if number > self.disk.answered {
            return None;
        }
        Some(match self.disk.errors.get(&number) {
            None => Ok(()),
            Some(DiskError::Full) => Errno::DiskFull.fail(),
            Some(DiskError::Failed) => Errno::DiskFailed.fail(),
        })
    }

    /// Begins to make the recovered disk durable, so that the next start finds the same.
    pub fn write_image(&mut self, records: Vec<Record>) {
        self.disk.replace(records, &mut self.outbox);
        self.begin_sync();
    }
}
