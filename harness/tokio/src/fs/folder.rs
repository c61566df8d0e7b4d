//! Folders.

use std::ffi::OsString;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use super::{Metadata, call, metadata};
use crate::kernel::{At, Entry, Kernel};

/// Creates a folder in one that exists.
pub async fn create_dir(path: impl AsRef<Path>) -> io::Result<()> {
    call(path.as_ref(), Kernel::create_folder).await
}

/// Creates a folder and those above it, unless they exist.
pub async fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    call(path.as_ref(), create_all).await
}

fn create_all(kernel: &mut Kernel, at @ (start, path): At<'_>) -> io::Result<()> {
    let Some(parent) = path.parent() else { return Ok(()) };
    if kernel.find(at).is_err_and(|error| error.kind() == ErrorKind::NotFound) {
        create_all(kernel, (start, parent))?;
    }
    if let Some(Entry::Folder(_)) = kernel.find(at)?.entry {
        Ok(())
    } else {
        kernel.create_folder(at)
    }
}

/// Removes an empty folder.
pub async fn remove_dir(path: impl AsRef<Path>) -> io::Result<()> {
    call(path.as_ref(), |kernel, at| kernel.remove(at, true)).await
}

/// Removes a folder with all that is in it, one by one.
pub async fn remove_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    call(path.as_ref(), remove_all).await
}

fn remove_all(kernel: &mut Kernel, at @ (start, path): At<'_>) -> io::Result<()> {
    for (name, entry) in kernel.list(kernel.find(at)?.existing()?)? {
        match entry {
            Entry::Folder(_) => remove_all(kernel, (start, &path.join(name)))?,
            Entry::File(_) => kernel.remove((start, &path.join(name)), false)?,
        }
    }
    kernel.remove(at, true)
}

/// What is in a folder. The order is random, because real file systems promise none.
pub async fn read_dir(path: impl AsRef<Path>) -> io::Result<ReadDir> {
    let path = path.as_ref();
    let entries = call(path, |kernel, at| kernel.list(kernel.find(at)?.existing()?)).await?;
    Ok(ReadDir(entries.into_iter().map(|(name, _)| DirEntry(path.join(name))).collect()))
}

/// The result of [`read_dir`].
#[derive(Debug)]
pub struct ReadDir(Vec<DirEntry>);

impl ReadDir {
    /// The next file or folder, if any is left.
    #[expect(clippy::unused_async, reason = "the signature is tokio's")]
    pub async fn next_entry(&mut self) -> io::Result<Option<DirEntry>> {
        Ok(self.0.pop())
    }
}

/// A file or folder in a [`ReadDir`].
#[derive(Debug)]
pub struct DirEntry(PathBuf);

impl DirEntry {
    /// The path that was given to [`read_dir`], with the name.
    pub fn path(&self) -> PathBuf {
        self.0.clone()
    }

    /// The name alone.
    pub fn file_name(&self) -> OsString {
        self.0.file_name().unwrap_or_default().to_owned()
    }

    /// Its kind and length.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        metadata(&self.0).await
    }
}
