//! The call logs of a node, one for each start.
//!
//! A call is logged before its handler runs, so a killed process has logged the cause of all that it did. A log has neither
//! payloads of messages nor random draws, because the handlers make them again. So only a run's beginning can be repeated
//! without the rest, and logs that reach their limit keep that beginning.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};

use orrery_sim::NodeId;
use orrery_sim::real::{Input, Readings};

use crate::Error;
use crate::folder::{names, replace};
use crate::members::{Contact, Life};

/// The default limit of all logs of a node together, in bytes.
pub(crate) const LIMIT: u64 = 16_000_000;
/// A log counts in whole blocks of the disk, which also bounds the number of files.
const BLOCK: u64 = 4096;

/// A line of a log, in JSON. The last part is the payload of an operation, and otherwise null.
pub(crate) type Entry = (Readings, Input, serde_json::Value);

pub(crate) fn path(folder: &Path, life: u32) -> PathBuf {
    folder.join(format!("calls-{life}.jsonl"))
}

/// The restart counts that have a log. Logs may have been deleted.
pub(crate) fn numbers(folder: &Path) -> BTreeSet<u32> {
    let number = |name: String| name.strip_prefix("calls-")?.strip_suffix(".jsonl")?.parse().ok();
    names(folder).filter_map(number).filter(|number| *number < u32::MAX).collect()
}

/// The size of all logs.
pub(crate) fn bytes(folder: &Path) -> u64 {
    let logs = numbers(folder).into_iter().flat_map(|life| fs::metadata(path(folder, life)));
    logs.map(|log| log.len().next_multiple_of(BLOCK)).sum()
}

/// The readable entries at the beginning of a log.
fn entries(folder: &Path, life: u32) -> impl Iterator<Item = Entry> {
    let file = File::open(path(folder, life)).into_iter();
    let lines = file.flat_map(|file| BufReader::new(file.take(LIMIT)).lines());
    lines.map_while(|line| serde_json::from_str(&line.ok()?).ok())
}

/// The start with which a log begins.
pub(crate) fn life(folder: &Path, number: u32) -> Option<Life> {
    let (now, Input::Start { journal, .. }, _) = entries(folder, number).next()? else {
        return None;
    };
    Some(Life::new(number, now.wall.as_nanos(), journal))
}

/// The peers that the logs name.
pub(crate) fn contacts(folder: &Path) -> BTreeMap<NodeId, Contact> {
    let mut contacts = BTreeMap::new();
    for (now, input, _) in numbers(folder).into_iter().flat_map(|life| entries(folder, life)) {
        if let Input::Connection { peer, .. } = input {
            contacts.entry(peer).or_insert(Contact { first: now.wall.as_nanos(), life: 0 });
        } else if let Input::Message(from, _) = input {
            contacts.entry(from.node).and_modify(|contact| contact.life = from.life);
        }
    }
    contacts
}

pub(crate) struct CallLog {
    path: PathBuf,
    file: Option<File>,
    /// The bytes that still fit. `None` once an entry has been left out.
    room: Option<u64>,
}

impl CallLog {
    /// The log of a new start. All logs together may have `limit` bytes.
    pub(crate) fn new(folder: &Path, life: u32, limit: u64) -> Self {
        Self { path: path(folder, life), file: None, room: limit.checked_sub(bytes(folder)) }
    }

    pub(crate) const fn is_full(&self) -> bool {
        self.room.is_none()
    }

    /// Appends an entry if it fits. The first one is durable.
    pub(crate) fn append(&mut self, entry: &Entry) -> Result<(), Error> {
        let Some(room) = self.room else { return Ok(()) };
        let line = serde_json::to_string(entry).expect("its keys are text") + "\n";
        self.room = room.checked_sub(line.len() as u64);
        let written = match &mut self.file {
            _ if self.room.is_none() => Ok(()),
            Some(file) => file.write_all(line.as_bytes()),
            None => replace(&self.path, line.as_bytes()).map(|file| self.file = Some(file)),
        };
        written.map_err(Error::of_file(&self.path))
    }
}
