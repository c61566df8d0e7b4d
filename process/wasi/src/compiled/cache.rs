//! A folder of machine code. A file has an artifact, and then a checksum of its key and that artifact.
//!
//! A file appears by a rename and never changes, so processes need no locks. One that is missing, damaged or open to
//! other users is a miss.

use std::fs::{self, DirBuilder, File, Metadata};
use std::io::{self, Read, Write};
use std::path::Path;

/// The most bytes in the folder. The files that were least recently used go first.
const CAPACITY: u64 = 256 << 20;
const SUFFIX: &str = ".code";

pub(super) fn read(folder: &Path, key: &str) -> Option<Vec<u8>> {
    let path = folder.join(format!("{key}{SUFFIX}"));
    fs::metadata(folder).ok().filter(is_private)?;
    fs::symlink_metadata(&path).ok().filter(Metadata::is_file)?;
    let (mut file, mut bytes) = (File::open(path).ok()?, Vec::new());
    file.metadata().ok().filter(|file| is_private(file) && file.len() <= CAPACITY)?;
    file.read_to_end(&mut bytes).ok()?;
    let sum = bytes.split_off(bytes.len().checked_sub(size_of::<u32>())?);
    #[expect(clippy::disallowed_types, reason = "the time only orders the cache")]
    let _ = file.set_modified(std::time::SystemTime::now());
    (sum == checksum(key, &bytes)).then_some(bytes)
}

pub(super) fn write(folder: &Path, key: &str, artifact: &[u8]) -> io::Result<()> {
    let mut builder = DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(folder)?;
    if !is_private(&fs::metadata(folder)?) {
        return Err(io::Error::other("other users can write this folder; delete it"));
    }
    if CAPACITY <= artifact.len() as u64 {
        return Err(io::ErrorKind::FileTooLarge.into());
    }
    // With this suffix, the file of a killed process is evicted like any other.
    let mut file = tempfile::Builder::new().suffix(SUFFIX).tempfile_in(folder)?;
    file.write_all(artifact)?;
    file.write_all(&checksum(key, artifact))?;
    file.persist(folder.join(format!("{key}{SUFFIX}")))?;
    evict(folder)
}

fn evict(folder: &Path) -> io::Result<()> {
    let files = fs::read_dir(folder)?.flatten().filter_map(|entry| {
        let metadata = entry.metadata().ok()?;
        let is_ours = entry.file_name().to_str()?.ends_with(SUFFIX);
        is_ours.then_some((metadata.modified().ok()?, metadata.len(), entry.path()))
    });
    let (mut files, mut total) = (files.collect::<Vec<_>>(), 0u64);
    files.sort();
    for (_, size, path) in files.iter().rev() {
        total = total.saturating_add(*size);
        if CAPACITY < total {
            // Another process may have removed it.
            let _ = fs::remove_file(path);
        }
    }
    Ok(())
}

fn checksum(key: &str, artifact: &[u8]) -> [u8; 4] {
    let mut sum = crc32fast::Hasher::new();
    sum.update(key.as_bytes());
    sum.update(artifact);
    sum.finalize().to_le_bytes()
}

/// Whether only the user of this process can write a file or folder.
#[cfg(unix)]
fn is_private(metadata: &Metadata) -> bool {
    use std::os::unix::fs::MetadataExt;
    metadata.uid() == rustix::process::geteuid().as_raw() && metadata.mode() & 0o022 == 0
}

#[cfg(not(unix))]
const fn is_private(_: &Metadata) -> bool {
    false
}
