//! The thread that waits for the disk, so that handlers go on during a sync.

use std::collections::VecDeque;
use std::sync::mpsc::{self, Receiver, Sender, SyncSender};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use orrery_sim::journal::Change;

use crate::Error;
use crate::journal::{Journal, Record};
use crate::server::Input;

pub(crate) struct Disk {
    syncs: Sender<Vec<Change<Record>>>,
    results: Receiver<Result<(), Error>>,
    /// When the open syncs began.
    open: VecDeque<Instant>,
    thread: Option<JoinHandle<()>>,
}

impl Drop for Disk {
    /// Waits for the last write, so that the next user of the folder meets none.
    fn drop(&mut self) {
        self.syncs = mpsc::channel().0;
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

impl Disk {
    pub(crate) fn start(mut journal: Journal, inbox: SyncSender<Input>) -> Self {
        let (syncs, wanted) = mpsc::channel::<Vec<Change<Record>>>();
        let (done, results) = mpsc::channel();
        let thread = thread::spawn(move || {
            while let Ok(first) = wanted.recv() {
                // One write to the disk serves all syncs that wait.
                let batch: Vec<_> = [first].into_iter().chain(wanted.try_iter()).collect();
                let count = batch.len();
                let result = journal.commit(batch.into_iter().flatten().collect());
                let is_heard = (0..count).all(|_| done.send(result.clone()).is_ok());
                // If the inbox is full, the node is awake.
                let _ = inbox.try_send(Input::Wake);
                if result.is_err() || !is_heard {
                    return;
                }
            }
        });
        Self { syncs, results, open: VecDeque::new(), thread: Some(thread) }
    }

    pub(crate) fn sync(&mut self, changes: Vec<Change<Record>>) {
        self.open.push_back(Instant::now());
        // The thread ends only after it has reported an error.
        let _ = self.syncs.send(changes);
    }

    /// How long the oldest open sync took, if it has ended.
    pub(crate) fn ended(&mut self, waits: bool) -> Result<Option<Duration>, Error> {
        let result = if waits { self.results.recv().ok() } else { self.results.try_recv().ok() };
        let ended = result.transpose()?.and_then(|()| self.open.pop_front());
        Ok(ended.map(|began| began.elapsed()))
    }
}
