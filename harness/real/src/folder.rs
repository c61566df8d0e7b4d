//! The folder of one node. Only one process uses it at a time.

use std::fs::{self, File, TryLockError};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use orrery_sim::{ClientId, NodeId};

use crate::Error;

/// The highest id of a client. A merge keeps a place for each id.
pub(crate) const CLIENTS: u32 = 1_000_000;

pub(crate) struct Folder {
    pub path: PathBuf,
    node: NodeId,
    /// The system releases the lock when the process ends, however it ends.
    _lock: File,
}

impl Folder {
    /// Locks the folder of `node` below `cluster`, which is made if it is missing.
    pub(crate) fn lock(cluster: &Path, node: NodeId) -> Result<Self, Error> {
        let path = cluster.join(node.to_string());
        fs::create_dir_all(&path).map_err(Error::of_file(&path))?;
        let name = path.join("lock");
        let lock = File::create(&name).map_err(Error::of_file(&name))?;
        match lock.try_lock() {
            Ok(()) => {}
            Err(TryLockError::Error(error)) => return Err(Error::of_file(&name)(error)),
            Err(TryLockError::WouldBlock) => {
                let path = path.display();
                return Err(Error(format!("{path} is in use: stop the process that runs {node}")));
            }
        }
        sync_entry(&path).map_err(Error::of_file(cluster))?;
        Ok(Self { path, node, _lock: lock })
    }

    /// An id that no node of the cluster has given out or will. Of three nodes, `n2` gives out `c2`, `c5` and so on.
    pub(crate) fn next_client(&self, nodes: u32) -> Result<Option<ClientId>, Error> {
        let path = self.path.join("last-client");
        let next = match fs::read_to_string(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => self.node.0,
            Err(error) => return Err(Error::of_file(&path)(error)),
            Ok(text) => {
                text.trim().parse::<u32>().map(|last| last.saturating_add(nodes)).map_err(|_| {
                    Error(format!("{} is damaged: it must contain a number", path.display()))
                })?
            }
        };
        if CLIENTS < next {
            return Ok(None);
        }
        replace(&path, format!("{next}\n").as_bytes()).map_err(Error::of_file(&path))?;
        Ok(Some(ClientId(next)))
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
