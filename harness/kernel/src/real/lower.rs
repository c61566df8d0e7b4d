//! Which real files a node sees, and where.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use crate::sectors::PAGE;
use crate::{Entry, Errno, Fd, Status};

/// When everything but installed software was modified: the beginning of 2025. So a fresh clone of a program has the same runs.
const MODIFIED: Duration = Duration::from_hours(482_136);

/// Something below the node's disk.
#[derive(Clone)]
pub enum Lower {
    File {
        real: PathBuf,
        length: u64,
        is_executable: bool,
        modified: Duration,
    },
    Folder,
    Link(String),
    /// A file that the front end has generated.
    Text(Arc<[u8]>),
    /// A name for something that is open already, such as a device.
    Descriptor(Fd),
}

impl Lower {
    pub fn status(&self, path: &str) -> Status {
        let (mode, length) = match self {
            Self::File { length, is_executable: true, .. } => (0o100_755, *length),
            Self::File { length, .. } => (0o100_644, *length),
            Self::Text(text) => (0o100_644, text.len() as u64),
            Self::Folder => (0o040_755, 0),
            Self::Link(text) => (0o120_777, text.len() as u64),
            Self::Descriptor(_) => (0o020_666, 0),
        };
        let modified = if let Self::File { modified, .. } = self { *modified } else { MODIFIED };
        // FNV-1a, within the integers that JavaScript can hold.
        let hash = path.bytes().fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
            (hash ^ u64::from(byte)).wrapping_mul(0x100_0000_01b3)
        });
        Status {
            device: 0,
            inode: hash % (1 << 53),
            mode,
            names: 1,
            length,
            space: length.next_multiple_of(PAGE),
            created: modified,
            modified,
        }
    }

    pub fn read(&self, offset: u64, most: usize) -> io::Result<Vec<u8>> {
        match self {
            Self::File { length, .. } if offset >= *length => Ok(vec![]),
            // Keeping it open would let a program use up Orrery's descriptors.
            Self::File { real, length, .. } => {
                let mut bytes = vec![0; most.min((length - offset) as usize)];
                let mut file = File::open(real)?;
                file.seek(SeekFrom::Start(offset))?;
                file.read_exact(&mut bytes)?;
                Ok(bytes)
            }
            Self::Text(text) => {
                let rest = text.get(offset as usize..).unwrap_or_default();
                Ok(rest[..rest.len().min(most)].to_vec())
            }
            Self::Folder => Errno::IsFolder.fail(),
            Self::Link(_) | Self::Descriptor(_) => Errno::BadDescriptor.fail(),
        }
    }
}

struct Mount {
    real: PathBuf,
    /// Python and Java compare these with the times in their caches.
    keeps_times: bool,
}

#[derive(Default)]
pub struct RealFiles {
    mounts: BTreeMap<String, Mount>,
    hidden: Vec<PathBuf>,
    generated: BTreeMap<String, Lower>,
    /// What was found at each path.
    known: BTreeMap<String, Lower>,
    /// The inode numbers of what was copied to the disk.
    pub(super) copies: BTreeMap<Entry, u64>,
}

/// The first name after `folder` in each path that is below it.
fn names_below<'a, T>(
    paths: &'a BTreeMap<String, T>,
    folder: &str,
) -> impl Iterator<Item = &'a str> {
    let start = super::joined(folder, "");
    paths
        .range(start.clone()..)
        .map_while(move |(path, _)| path.strip_prefix(&start)?.split('/').next())
}

fn text(path: &Path) -> String {
    path.components().collect::<PathBuf>().to_string_lossy().into()
}

impl RealFiles {
    /// Shows a file or folder as it is.
    pub fn show(&mut self, path: &Path) {
        self.mounts.insert(text(path), Mount { real: path.into(), keeps_times: true });
    }

    /// Shows a file or folder at another path, with fixed times.
    pub fn mount(&mut self, seen: &Path, real: &Path) {
        if let Ok(real) = real.canonicalize() {
            self.mounts.insert(text(seen), Mount { real, keeps_times: false });
        }
    }

    /// Hides a real path inside of what is shown.
    pub fn hide(&mut self, real: &Path) {
        self.hidden.push(real.canonicalize().unwrap_or_else(|_| real.into()));
    }

    pub fn generate(&mut self, path: &str, lower: Lower) {
        self.generated.insert(path.into(), lower);
    }

    pub fn forget_generated(&mut self, prefix: &str) {
        self.generated.retain(|path, _| !path.starts_with(prefix));
    }

    /// The real path of what a node would see at `path`, and whether it keeps its times.
    fn source(&self, path: &str) -> Option<(PathBuf, bool)> {
        let mut above = path;
        let mount = loop {
            if let Some(mount) = self.mounts.get(if above.is_empty() { "/" } else { above }) {
                break mount;
            }
            above = above.rsplit_once('/')?.0;
        };
        let mut real = mount.real.clone();
        real.as_mut_os_string().push(&path[above.len()..]);
        if self
            .hidden
            .iter()
            .any(|hidden| real.starts_with(hidden) && !mount.real.starts_with(hidden))
        {
            return None;
        }
        Some((real, mount.keeps_times))
    }

    pub fn shows(&self, path: &str) -> bool {
        self.source(path).is_some()
    }

    /// Real devices, sockets and pipes are not seen.
    fn look_up(&self, path: &str) -> Option<Lower> {
        let (real, keeps_times) = self.source(path)?;
        let found = real.symlink_metadata().ok()?;
        if found.is_dir() {
            return Some(Lower::Folder);
        }
        if !found.is_file() {
            return Some(Lower::Link(real.read_link().ok()?.to_str()?.into()));
        }
        let mut modified = MODIFIED;
        if keeps_times {
            modified = found.modified().ok()?.duration_since(UNIX_EPOCH).unwrap_or_default();
        }
        #[cfg(unix)]
        let is_executable = std::os::unix::fs::MetadataExt::mode(&found) & 0o111 != 0;
        #[cfg(not(unix))]
        let is_executable = false;
        Some(Lower::File { real, length: found.len(), is_executable, modified })
    }

    pub(super) fn get(&mut self, path: &str) -> Option<Lower> {
        if let Some(known) = self.generated.get(path).or_else(|| self.known.get(path)) {
            return Some(known.clone());
        }
        // The node may have replaced a real link by a folder, and Linux would still follow that link.
        if let Some((folder, _)) = path.rsplit_once('/')
            && !folder.is_empty()
            && !matches!(self.get(folder)?, Lower::Folder)
        {
            return None;
        }
        if let Some(found) = self.look_up(path) {
            self.known.insert(path.into(), found.clone());
            return Some(found);
        }
        names_below(&self.mounts, path).chain(names_below(&self.generated, path)).next()?;
        Some(Lower::Folder)
    }

    /// The names that a folder may have.
    pub(super) fn names(&self, folder: &str) -> BTreeSet<String> {
        let above_others =
            names_below(&self.mounts, folder).chain(names_below(&self.generated, folder));
        let mut names: BTreeSet<_> = above_others.map(String::from).collect();
        if let Some((real, _)) = self.source(folder) {
            let entries = fs::read_dir(real).into_iter().flatten().flatten();
            names.extend(entries.filter_map(|entry| entry.file_name().into_string().ok()));
        }
        names.remove("");
        names
    }
}
