//! The files of one instance. They are kept in memory, and end with it.

use std::collections::BTreeMap;

use crate::errno::{BADF, EXIST, INVAL, ISDIR, NAMETOOLONG, NOENT, NOSPC, NOTDIR, NOTEMPTY};
use crate::system::Interruption;

type Result<T> = std::result::Result<T, Interruption>;

/// The descriptor of the root folder, and its inode.
pub(crate) const ROOT: u64 = 3;
/// The inode of `/dev/null`.
pub(crate) const NULL: u64 = 4;
/// The most bytes of all files, names and descriptors.
pub(crate) const CAPACITY: u64 = 64 << 20;
/// The longest path. Each name and each descriptor counts as so many bytes.
const PATH_BYTES: u64 = 1024;

/// Values of `filetype`. WASI has none for a pipe.
pub(crate) const UNKNOWN: u64 = 0;
pub(crate) const DIRECTORY: u64 = 3;
pub(crate) const REGULAR_FILE: u64 = 4;

pub(crate) struct Inode {
    pub kind: u64,
    pub bytes: Vec<u8>,
    /// The number of its names and descriptors.
    references: u32,
}

#[derive(Default)]
pub(crate) struct Descriptor {
    pub inode: u64,
    pub path: String,
    pub position: u64,
    /// Its `fdflags`.
    pub flags: u64,
}

#[derive(Default)]
pub(crate) struct Files {
    /// The inode of each path. The root's path is empty, and the others begin with `/`.
    names: BTreeMap<String, u64>,
    inodes: BTreeMap<u64, Inode>,
    descriptors: BTreeMap<u64, Descriptor>,
    used: u64,
}

impl Files {
    /// The standard streams and the root are open, and their descriptors equal their inodes.
    pub(crate) fn new() -> Self {
        let mut files = Self::default();
        let paths = ["/dev/stdin", "/dev/stdout", "/dev/stderr", "", "/dev/null", "/dev", "/tmp"];
        for (inode, path) in (0..).zip(paths) {
            let kind = if path.starts_with("/dev/") { UNKNOWN } else { DIRECTORY };
            files.names.insert(path.into(), inode);
            // The second reference is never released.
            files.inodes.insert(inode, Inode { kind, bytes: vec![], references: 2 });
            files.used += PATH_BYTES;
            if inode <= ROOT {
                files.descriptors.insert(inode, Descriptor { inode, ..Descriptor::default() });
            }
        }
        files
    }

    pub(crate) fn descriptor(&mut self, file: u64) -> Result<&mut Descriptor> {
        self.descriptors.get_mut(&file).ok_or(BADF)
    }

    pub(crate) fn inode(&mut self, inode: u64) -> &mut Inode {
        self.inodes.get_mut(&inode).expect("an inode outlives its names and descriptors")
    }

    pub(crate) fn find(&self, path: &str) -> Result<u64> {
        self.names.get(path).copied().ok_or(NOENT)
    }

    /// The whole path, without `.` and `..`, of one that is `relative` to an open folder.
    pub(crate) fn resolve(&mut self, folder: u64, relative: &[u8]) -> Result<String> {
        let mut path = self.descriptor(folder)?.path.clone();
        if PATH_BYTES < (path.len() + relative.len()) as u64 {
            return Err(NAMETOOLONG);
        }
        for name in str::from_utf8(relative).map_err(|_| INVAL)?.split('/') {
            match name {
                "" | "." => {}
                ".." => path.truncate(path.rfind('/').unwrap_or(0)),
                _ => path.extend(["/", name]),
            }
        }
        Ok(path)
    }

    /// The paths below a folder, relative to it, with their inodes.
    pub(crate) fn below(&self, folder: &str) -> impl Iterator<Item = (&str, u64)> {
        let prefix = format!("{folder}/");
        let later = self.names.range(prefix.clone()..);
        later.map_while(move |(path, inode)| Some((path.strip_prefix(&prefix)?, *inode)))
    }

    pub(crate) fn create(&mut self, path: &str, kind: u64) -> Result<u64> {
        if self.names.contains_key(path) {
            return Err(EXIST);
        }
        self.create_parent(path)?;
        self.reserve(PATH_BYTES)?;
        let inode = next_key(&self.inodes);
        self.inodes.insert(inode, Inode { kind, bytes: vec![], references: 1 });
        self.names.insert(path.into(), inode);
        Ok(inode)
    }

    /// Nodes write their logs into folders that their authors' machines have.
    fn create_parent(&mut self, path: &str) -> Result<()> {
        let (parent, _) = path.rsplit_once('/').ok_or(INVAL)?;
        let inode = self.find(parent).or_else(|_| self.create(parent, DIRECTORY))?;
        if self.inode(inode).kind == DIRECTORY { Ok(()) } else { Err(NOTDIR) }
    }

    pub(crate) fn open(&mut self, path: String, flags: u64) -> Result<u64> {
        let (inode, file) = (self.find(&path)?, next_key(&self.descriptors));
        if inode < ROOT {
            return Ok(inode);
        }
        self.reserve(PATH_BYTES)?;
        self.inode(inode).references += 1;
        self.descriptors.insert(file, Descriptor { inode, path, position: 0, flags });
        Ok(file)
    }

    pub(crate) fn close(&mut self, file: u64) -> Result<()> {
        if ROOT < file {
            let closed = self.descriptors.remove(&file).ok_or(BADF)?;
            self.release(closed.inode);
        }
        Ok(())
    }

    pub(crate) fn remove(&mut self, path: &str, is_folder: bool) -> Result<()> {
        let inode = self.find(path)?;
        if is_folder != (self.inode(inode).kind == DIRECTORY) {
            return Err(if is_folder { NOTDIR } else { ISDIR });
        }
        if inode == ROOT || self.below(path).next().is_some() {
            return Err(NOTEMPTY);
        }
        self.names.remove(path);
        self.release(inode);
        Ok(())
    }

    /// Returns the number of paths that have changed.
    pub(crate) fn rename(&mut self, from: &str, to: &str) -> Result<u64> {
        let inode = self.find(from)?;
        if to.starts_with(&format!("{from}/")) {
            return Err(INVAL);
        }
        let below = self.below(from).map(|(rest, inode)| (format!("/{rest}"), inode));
        let moved: Vec<_> = below.chain([(String::new(), inode)]).collect();
        if moved.iter().any(|(rest, _)| PATH_BYTES < (to.len() + rest.len()) as u64) {
            return Err(NAMETOOLONG);
        }
        self.create_parent(to)?;
        if from != to && self.names.contains_key(to) {
            let is_folder = self.inode(inode).kind == DIRECTORY;
            self.remove(to, is_folder)?;
        }
        for (rest, inode) in &moved {
            self.names.remove(&format!("{from}{rest}"));
            self.names.insert(format!("{to}{rest}"), *inode);
        }
        Ok(moved.len() as u64)
    }

    /// Returns the number of bytes that the file has gained.
    pub(crate) fn resize(&mut self, inode: u64, size: u64) -> Result<u64> {
        if self.inode(inode).kind != REGULAR_FILE {
            return Err(INVAL);
        }
        let before = self.inode(inode).bytes.len() as u64;
        self.reserve(size.saturating_sub(before))?;
        self.used -= before.saturating_sub(size);
        let bytes = &mut self.inode(inode).bytes;
        bytes.resize(size as usize, 0);
        bytes.shrink_to(2 * bytes.len());
        Ok(size.saturating_sub(before))
    }

    fn reserve(&mut self, bytes: u64) -> Result<()> {
        self.used = self.used.checked_add(bytes).filter(|used| *used <= CAPACITY).ok_or(NOSPC)?;
        Ok(())
    }

    fn release(&mut self, inode: u64) {
        self.used -= PATH_BYTES;
        self.inode(inode).references -= 1;
        if self.inode(inode).references == 0 {
            self.used -= self.inode(inode).bytes.len() as u64;
            self.inodes.remove(&inode);
        }
    }
}

fn next_key<T>(map: &BTreeMap<u64, T>) -> u64 {
    map.last_key_value().map_or(0, |(last, _)| last + 1)
}
