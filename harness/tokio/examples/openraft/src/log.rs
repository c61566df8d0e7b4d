//! openraft's log and vote, in a file with one change in each line.

use std::collections::BTreeMap;
use std::io;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex};

use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};
use openraft::type_config::alias::{EntryOf, LogIdOf, VoteOf};
use orrery_tokio::fs::File;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::Types;

#[derive(Serialize, Deserialize)]
enum Change {
    Vote(VoteOf<Types>),
    Append(EntryOf<Types>),
    /// Removes the entries from this index on.
    Truncate(u64),
}

#[derive(Default)]
struct State {
    vote: Option<VoteOf<Types>>,
    entries: BTreeMap<u64, EntryOf<Types>>,
}

/// What the file says, in memory.
#[derive(Clone, Default)]
pub(crate) struct Reader(Arc<Mutex<State>>);

impl Reader {
    fn apply(&self, change: Change) {
        let mut state = self.0.lock().unwrap();
        match change {
            Change::Vote(vote) => state.vote = Some(vote),
            Change::Append(entry) => drop(state.entries.insert(entry.log_id.index, entry)),
            Change::Truncate(from) => drop(state.entries.split_off(&from)),
        }
    }
}

pub(crate) struct Log {
    reader: Reader,
    file: File,
    syncs: bool,
}

impl Log {
    pub(crate) async fn open(path: &str, syncs: bool) -> io::Result<Self> {
        let mut file = File::options().read(true).append(true).create(true).open(path).await?;
        let (mut content, reader, mut whole) = (vec![], Reader::default(), 0);
        file.read_to_end(&mut content).await?;
        // A crash may have torn the last lines.
        for line in content.split_inclusive(|byte| *byte == b'\n') {
            let (Ok(change), true) = (serde_json::from_slice(line), line.ends_with(b"\n")) else {
                break;
            };
            reader.apply(change);
            whole += line.len() as u64;
        }
        file.set_len(whole).await?;
        file.sync_all().await?;
        // The name of a new file is durable only after a sync of its folder.
        File::open(".").await?.sync_all().await?;
        Ok(Self { reader, file, syncs })
    }

    async fn write(&mut self, changes: Vec<Change>) -> io::Result<()> {
        for change in changes {
            self.file.write_all((serde_json::to_string(&change)? + "\n").as_bytes()).await?;
            self.reader.apply(change);
        }
        if self.syncs { self.file.sync_data().await } else { Ok(()) }
    }
}

impl RaftLogReader<Types> for Reader {
    async fn try_get_log_entries<R: RangeBounds<u64> + Send>(
        &mut self,
        range: R,
    ) -> io::Result<Vec<EntryOf<Types>>> {
        Ok(self.0.lock().unwrap().entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<VoteOf<Types>>> {
        Ok(self.0.lock().unwrap().vote)
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Reader;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let last = self.reader.0.lock().unwrap().entries.values().next_back().map(|it| it.log_id);
        Ok(LogState { last_purged_log_id: None, last_log_id: last })
    }

    async fn get_log_reader(&mut self) -> Reader {
        self.reader.clone()
    }

    async fn save_vote(&mut self, vote: &VoteOf<Types>) -> io::Result<()> {
        self.write(vec![Change::Vote(*vote)]).await
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = EntryOf<Types>> + Send,
    {
        let changes = entries.into_iter().map(Change::Append).collect();
        flushed.io_completed(self.write(changes).await);
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogIdOf<Types>>) -> io::Result<()> {
        self.write(vec![Change::Truncate(last.map_or(0, |last| last.index + 1))]).await
    }

    async fn purge(&mut self, _: LogIdOf<Types>) -> io::Result<()> {
        Err(crate::no_snapshots())
    }
}
