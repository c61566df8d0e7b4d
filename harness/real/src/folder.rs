//! The folder of one node. Only one process uses it at a time.
//!
//! It has a log of calls for each start. A call is logged before its handler runs, so a killed process has logged the cause
//! of all that it did. A log has neither payloads of messages nor random draws, because the handlers make them again.

use std::fs::{self, File, TryLockError};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use orrery_sim::real::{Input, Readings};
use orrery_sim::{ClientId, NodeId};

use crate::Error;

/// The highest id of a client. A merge keeps a place for each id.
pub(crate) const CLIENTS: u32 = 1_000_000;

/// A line of a log, in JSON. The last part is the payload of an operation, and otherwise null.
pub(crate) type Entry = (Readings, Input, serde_json::Value);

pub(crate) struct Folder {
    pub path: PathBuf,
    /// The system releases the lock when the process ends, however it ends.
    _lock: File,
}

impl Folder {
    /// Locks the folder of `node` below `cluster`, which is made if it is missing.
    pub(crate) fn lock(cluster: &Path, node: NodeId) -> Result<Self, Error> {
        let path = cluster.join(node.to_string());
        fs::create_dir_all(&path).map_err(Error::of_file(&path))?;
        let name = path.join("lock");
        let lock = File::options().create(true).write(true).truncate(false).open(&name);
        let lock = lock.map_err(Error::of_file(&name))?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::Error(error) => Error::of_file(&name)(error),
            TryLockError::WouldBlock => {
                Error(format!("{} is in use: stop the process that runs {node}", path.display()))
            }
        })?;
        sync_entry(&path).map_err(Error::of_file(cluster))?;
        Ok(Self { path, _lock: lock })
    }

    /// An id that no node of the cluster has given out or will. Of three nodes, `n2` gives out `c2`, `c5` and so on.
    pub(crate) fn next_client(&self, node: NodeId, nodes: u32) -> Result<ClientId, Error> {
        let path = self.path.join("last-client");
        let next = match fs::read(&path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => node.0,
            last => nodes.saturating_add(last.map_err(Error::of_file(&path))?),
        };
        replace(&path, next.to_string().as_bytes()).map_err(Error::of_file(&path))?;
        Ok(ClientId(next))
    }

    pub(crate) fn log(&self, life: u32) -> PathBuf {
        self.path.join(format!("calls-{life}.jsonl"))
    }

    /// The number of starts so far. Old logs may have been deleted.
    pub(crate) fn lives(&self) -> Result<u32, Error> {
        let files = fs::read_dir(&self.path).map_err(Error::of_file(&self.path))?;
        let counts = files.filter_map(|file| {
            let name = file.ok()?.file_name().into_string().ok()?;
            name.strip_prefix("calls-")?.strip_suffix(".jsonl")?.parse::<u32>().ok()?.checked_add(1)
        });
        Ok(counts.max().unwrap_or(0))
    }
}

/// Replaces a file durably. After a crash, it has the old content or the new one. The returned file continues at its end.
pub(crate) fn replace(path: &Path, content: &[u8]) -> io::Result<File> {
    let new = path.with_extension("new");
    let mut file = File::create(&new)?;
    file.write_all(content)?;
    file.sync_all()?;
    fs::rename(&new, path)?;
    sync_entry(path)?;
    Ok(file)
}

/// Makes the name of a file durable. Windows cannot open a folder for that.
fn sync_entry(path: &Path) -> io::Result<()> {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
    if cfg!(unix) { File::open(folder.unwrap_or(Path::new(".")))?.sync_all() } else { Ok(()) }
}
