//! openraft's log and vote, in a file with one change in each line. A task writes the changes in order, while openraft goes on.

use std::collections::BTreeMap;
use std::io;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex};

use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};
use orrery_tokio::fs::File;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::{mpsc, oneshot};

use crate::types::{Entry, LogId, Types, Vote};

#[derive(Serialize, Deserialize)]
enum Change {
    Vote(Vote),
    Committed(Option<LogId>),
    Append(Entry),
    /// Removes the entries from this index on.
    Truncate(u64),
    /// Removes the entries up to this one.
    Purge(LogId),
}

#[derive(Default)]
struct State {
    vote: Option<Vote>,
    committed: Option<LogId>,
    purged: Option<LogId>,
    entries: BTreeMap<u64, Entry>,
}

/// The log in memory, with the changes that are not yet durable.
#[derive(Clone, Default)]
pub struct Reader(Arc<Mutex<State>>);

impl Reader {
    fn apply(&self, change: Change) {
        let mut state = self.0.lock().unwrap();
        match change {
            Change::Vote(vote) => state.vote = Some(vote),
            Change::Committed(committed) => state.committed = committed,
            Change::Append(entry) => drop(state.entries.insert(entry.log_id.index, entry)),
            Change::Truncate(from) => state.entries.retain(|index, _| *index < from),
            Change::Purge(last) => {
                state.entries.retain(|index, _| *index > last.index);
                state.purged = Some(last);
            }
        }
    }
}

/// Lines for the file, and what to call when they are durable.
struct Write {
    lines: String,
    done: Box<dyn FnOnce() + Send>,
}

pub struct Log {
    reader: Reader,
    writes: mpsc::UnboundedSender<Write>,
    saves_committed: bool,
}

impl Log {
    pub async fn open(saves_committed: bool) -> io::Result<Self> {
        let mut file = File::options().read(true).append(true).create(true).open("log").await?;
        let mut content = vec![];
        file.read_to_end(&mut content).await?;
        let reader = Reader::default();
        let mut length = 0;
        // A crash may have torn the last lines.
        for line in content.split_inclusive(|byte| *byte == b'\n') {
            let Some(text) = line.strip_suffix(b"\n") else { break };
            let Ok(change) = serde_json::from_slice(text) else { break };
            reader.apply(change);
            length += line.len() as u64;
        }
        file.set_len(length).await?;
        file.sync_all().await?;
        File::open(".").await?.sync_all().await?;
        let (writes, queue) = mpsc::unbounded_channel();
        tokio::spawn(async { write_all(file, queue).await.expect("the log can be written") });
        Ok(Self { reader, writes, saves_committed })
    }

    fn submit(&self, changes: Vec<Change>, done: impl FnOnce() + Send + 'static) -> io::Result<()> {
        let mut lines = String::new();
        for change in changes {
            lines += &serde_json::to_string(&change)?;
            lines.push('\n');
            self.reader.apply(change);
        }
        let write = Write { lines, done: Box::new(done) };
        self.writes.send(write).map_err(|_| io::Error::other("the writer has stopped"))
    }

    async fn save(&self, change: Change) -> io::Result<()> {
        let (sender, saved) = oneshot::channel();
        self.submit(vec![change], || {
            // openraft may have stopped waiting.
            let _ = sender.send(());
        })?;
        saved.await.map_err(io::Error::other)
    }
}

async fn write_all(mut file: File, mut queue: mpsc::UnboundedReceiver<Write>) -> io::Result<()> {
    let mut batch = vec![];
    while queue.recv_many(&mut batch, 100).await > 0 {
        let lines: String = batch.iter().map(|write| write.lines.as_str()).collect();
        file.write_all(lines.as_bytes()).await?;
        file.sync_data().await?;
        for write in batch.drain(..) {
            (write.done)();
        }
    }
    Ok(())
}

impl RaftLogReader<Types> for Reader {
    async fn try_get_log_entries<R: RangeBounds<u64> + Send>(
        &mut self,
        range: R,
    ) -> io::Result<Vec<Entry>> {
        Ok(self.0.lock().unwrap().entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.0.lock().unwrap().vote)
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Reader;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let state = self.reader.0.lock().unwrap();
        let last = state.entries.values().next_back().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: state.purged, last_log_id: last.or(state.purged) })
    }

    async fn get_log_reader(&mut self) -> Reader {
        self.reader.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        self.save(Change::Vote(*vote)).await
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        if self.saves_committed { self.save(Change::Committed(committed)).await } else { Ok(()) }
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.reader.0.lock().unwrap().committed)
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + Send,
    {
        let changes = entries.into_iter().map(Change::Append).collect();
        self.submit(changes, || flushed.io_completed(Ok(())))
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        self.save(Change::Truncate(last.map_or(0, |last| last.index + 1))).await
    }

    async fn purge(&mut self, last: LogId) -> io::Result<()> {
        self.save(Change::Purge(last)).await
    }
}
