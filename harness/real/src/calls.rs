//! The log of a node's calls: a file of JSON lines for each start.
//!
//! A call is logged before its handler runs, so a killed process has logged the cause of all that it did. A log has neither
//! payloads of messages nor random draws, because the handlers make them again.

use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};

use orrery_sim::{NodeId, OperationId};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::Error;
use crate::folder::replace;

pub(crate) const FORMAT: u32 = 1;

/// Where a message comes from.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Origin {
    /// The sender's restart count.
    pub life: u32,
    /// The line of the sender's log, from 0.
    pub line: u64,
    /// The number of the message among those of this life to the same receiver, from 1.
    pub number: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Logged {
    Start {
        format: u32,
        seed: u64,
        journal: u64,
        has_calls: bool,
    },
    Message {
        from: NodeId,
        origin: Origin,
        fingerprint: u64,
    },
    Timer(u64),
    Synced {
        took_ns: u64,
    },
    Operation {
        id: OperationId,
        is_first: bool,
        operation: Json,
    },
    Connection {
        peer: NodeId,
        is_up: bool,
    },
    /// The process was asked to end. Without this line, it crashed.
    End,
}

/// One line: a call, and the node's clocks in nanoseconds.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Entry {
    pub local: i64,
    pub wall: i64,
    pub call: Logged,
}

impl Entry {
    fn line(&self) -> String {
        serde_json::to_string(self).expect("its keys are text") + "\n"
    }
}

pub(crate) struct Log {
    path: PathBuf,
    /// Absent if only the start is logged.
    file: Option<File>,
    /// The restart count.
    pub life: u32,
    /// The number of the last line.
    pub line: u64,
}

fn path(folder: &Path, life: u32) -> PathBuf {
    folder.join(format!("calls-{life}.jsonl"))
}

/// The number of starts so far. Old logs may have been deleted.
fn lives(folder: &Path) -> Result<u32, Error> {
    let mut count = 0;
    for entry in fs::read_dir(folder).map_err(Error::of_file(folder))? {
        let name = entry.map_err(Error::of_file(folder))?.file_name();
        let life = name.to_str().and_then(|name| {
            name.strip_prefix("calls-")?.strip_suffix(".jsonl")?.parse::<u32>().ok()?.checked_add(1)
        });
        count = count.max(life.unwrap_or(0));
    }
    Ok(count)
}

impl Log {
    /// Begins the log of the next life. Its first line is durable, because the restart count depends on it.
    pub(crate) fn begin(folder: &Path, start: &Entry) -> Result<Self, Error> {
        let life = lives(folder)?;
        let path = path(folder, life);
        let file = replace(&path, start.line().as_bytes()).map_err(Error::of_file(&path))?;
        let has_calls = matches!(start.call, Logged::Start { has_calls: true, .. });
        Ok(Self { path, file: has_calls.then_some(file), life, line: 0 })
    }

    pub(crate) fn write(&mut self, entry: &Entry) -> Result<(), Error> {
        self.line += 1;
        let Some(file) = &mut self.file else { return Ok(()) };
        file.write_all(entry.line().as_bytes()).map_err(Error::of_file(&self.path))
    }
}

/// The entries of each life. An unfinished last line is left out, because its handler never ran.
pub(crate) fn read(folder: &Path) -> Result<Vec<Vec<Entry>>, Error> {
    let read_life = |life| {
        let path = path(folder, life);
        let bytes = fs::read(&path).map_err(Error::of_file(&path))?;
        let lines =
            bytes.split_inclusive(|byte| *byte == b'\n').filter(|line| line.ends_with(b"\n"));
        let entry = |(line, number): (&[u8], usize)| {
            serde_json::from_slice(line).map_err(|error| {
                let (path, column) = (path.display(), error.column());
                Error(format!("{path}:{number}:{column}: this is no call that Orrery has logged"))
            })
        };
        lines.zip(1..).map(entry).collect()
    };
    (0..lives(folder)?).map(read_life).collect()
}
