//! The folder of one node. Only one process uses it at a time.

#![expect(clippy::disallowed_methods, reason = "a node's files have their own rules for crashes")]

use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use orrery_sim::{ClientId, NodeId};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::Error;

/// The highest id of a client. A merge keeps a place for each id.
pub(crate) const CLIENTS: u32 = 1_000_000;

pub(crate) struct Folder {
    pub cluster: PathBuf,
    pub node: NodeId,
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
        Ok(Self { cluster: cluster.into(), node, path, _lock: lock })
    }

    /// Makes every name on the folder's path durable. Any of them may be new, also from a process that was killed.
    pub(crate) fn sync_path(&self) -> Result<(), Error> {
        use io::ErrorKind::{InvalidInput, PermissionDenied, ReadOnlyFilesystem, Unsupported};
        let path = std::path::absolute(&self.path).map_err(Error::of_file(&self.path))?;
        // No name was made in a folder that answers so.
        let harmless = [InvalidInput, PermissionDenied, ReadOnlyFilesystem, Unsupported];
        path.ancestors().filter(|name| name.parent().is_some()).try_for_each(
            |name| match sync_entry(name) {
                Err(error) if harmless.contains(&error.kind()) => Ok(()),
                result => result.map_err(Error::of_file(name)),
            },
        )
    }

    /// Removes a folder that has only its lock, so that the right one can be moved to its place.
    pub(crate) fn remove_if_empty(&self) {
        if names(&self.path).eq(["lock"]) {
            let _ =
                fs::remove_file(self.path.join("lock")).and_then(|()| fs::remove_dir(&self.path));
        }
    }

    /// An id that no node of the cluster has given out or will. Of three nodes, `n2` gives out `c2`, `c5` and so on.
    pub(crate) fn next_client(&self, nodes: u32) -> Result<ClientId, Error> {
        let path = self.path.join("last-client");
        let next = match fs::read(&path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => self.node.0,
            last => nodes.saturating_add(last.map_err(Error::of_file(&path))?),
        };
        replace(&path, next.to_string().as_bytes()).map_err(Error::of_file(&path))?;
        Ok(ClientId(next))
    }
}

pub(crate) fn names(folder: &Path) -> impl Iterator<Item = String> {
    fs::read_dir(folder)
        .into_iter()
        .flatten()
        .filter_map(|file| file.ok()?.file_name().into_string().ok())
}

/// The nodes after which something in `folder` is named.
pub(crate) fn nodes(folder: &Path) -> BTreeSet<NodeId> {
    names(folder).filter_map(|name| name.strip_prefix('n')?.parse().ok().map(NodeId)).collect()
}

/// A CRC-32 in hexadecimal, a space, and the value in JSON.
pub(crate) fn write_line(value: &impl Serialize) -> String {
    let json = serde_json::to_string(value).expect("it has a form in JSON");
    format!("{:08x} {json}\n", crc32fast::hash(json.as_bytes()))
}

pub(crate) fn read_line<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    let (sum, json) = str::from_utf8(bytes).ok()?.strip_suffix('\n')?.split_once(' ')?;
    let is_whole = sum == format!("{:08x}", crc32fast::hash(json.as_bytes()));
    serde_json::from_str(json).ok().filter(|_| is_whole)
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
pub(crate) fn sync_entry(path: &Path) -> io::Result<()> {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
    if cfg!(unix) { File::open(folder.unwrap_or(Path::new(".")))?.sync_all() } else { Ok(()) }
}
