//! The program's journal, on the node's disk.

use std::io::{self, ErrorKind};

use orrery_kernel::wire::{Bytes, Record};
use orrery_sim::journal::DiskError;
use tokio::sync::oneshot;

use crate::kernel;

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
        let (sender, answer) = oneshot::channel();
        let send = move |result| {
            // The task may have stopped waiting.
            let _ = sender.send(result);
        };
        kernel::with(|kernel| kernel.sync_for_task(send));
        match answer.await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(DiskError::Full)) => Err(ErrorKind::StorageFull.into()),
            Ok(Err(DiskError::Failed)) | Err(_) => Err(io::Error::other("the disk failed to sync")),
        }
    }
}
