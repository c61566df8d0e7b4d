//! The node's disk, and the journal on it.

use std::collections::VecDeque;
use std::io::{self, ErrorKind};

use orrery::sim::Position;
use orrery::sim::journal::DiskError;
use tokio::sync::oneshot;

use crate::kernel::{self, Cause, Effect, wakeups};
use crate::wire::{Bytes, Record};

/// A list of records that survives crashes, from [`Host::journal`](crate::Host::journal).
///
/// A crash keeps the records that were synced, and some of the next ones. A record is whole or absent.
#[derive(Clone, Copy, Debug)]
pub struct Journal(pub(crate) ());

impl Journal {
    /// All records, oldest first.
    pub fn records(self) -> Vec<Vec<u8>> {
        kernel::with(|kernel| kernel.disk.entries.clone())
    }

    /// Adds a record. It is durable after the next [`sync`](Self::sync).
    pub fn append(self, record: impl Into<Vec<u8>>) {
        let record = record.into();
        kernel::with(|kernel| {
            kernel.disk.entries.push(record.clone());
            kernel.disk.append(Record::Entry(Bytes(record)), &mut kernel.outbox);
        });
    }

    /// Waits until the records before this call are durable. Other tasks go on meanwhile.
    ///
    /// # Errors
    /// If the disk fails or is full, and the app [handles that](crate::App::HANDLES_DISK_ERRORS).
    pub async fn sync(self) -> io::Result<()> {
        let answer = kernel::with(|kernel| kernel.disk.sync(Caller::Task, &mut kernel.outbox));
        match answer.await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(DiskError::Full)) => Err(ErrorKind::StorageFull.into()),
            Ok(Err(DiskError::Failed)) | Err(_) => Err(io::Error::other("the disk failed to sync")),
        }
    }
}

pub(crate) type Synced = Result<(), DiskError>;

/// Who waits for a sync.
pub(crate) enum Caller {
    Task,
    Thread,
}

/// The kernel's side of the engine's journal, which holds both the program's journal and its files.
pub(crate) struct Disk {
    /// The records of the program's journal.
    entries: Vec<Vec<u8>>,
    pub(crate) written: Position,
    /// Whether a write or a sync has failed since the node has started.
    pub(crate) has_failed: bool,
    /// The syncs that have no answer yet, each with what it covers.
    syncs: VecDeque<(Position, Caller, oneshot::Sender<Synced>)>,
}

impl Disk {
    pub(crate) const fn new(entries: Vec<Vec<u8>>, written: Position) -> Self {
        Self { entries, written, has_failed: false, syncs: VecDeque::new() }
    }

    pub(crate) fn append(&mut self, record: Record, outbox: &mut Vec<Effect>) {
        self.written.0 += 1;
        outbox.push(Effect::Append(record));
    }

    /// Replaces all records, atomically.
    pub(crate) fn replace(&mut self, records: Vec<Record>, outbox: &mut Vec<Effect>) {
        self.written.0 += 1;
        outbox.push(Effect::Checkpoint(records));
    }

    pub(crate) fn sync(
        &mut self,
        caller: Caller,
        outbox: &mut Vec<Effect>,
    ) -> oneshot::Receiver<Synced> {
        let (sender, answer) = oneshot::channel();
        self.syncs.push_back((self.written, caller, sender));
        outbox.push(Effect::Sync);
        answer
    }

    pub(crate) fn synced(&mut self, through: Position, result: Synced) {
        self.has_failed |= result.is_err();
        while let Some((_, caller, sender)) =
            self.syncs.pop_front_if(|(covers, ..)| *covers <= through)
        {
            let answer = move || {
                // A task may have stopped waiting.
                let _ = sender.send(result);
            };
            match caller {
                Caller::Task => wakeups::notify(answer),
                Caller::Thread => {
                    answer();
                    wakeups::signal(Cause::Disk);
                }
            }
        }
    }
}
