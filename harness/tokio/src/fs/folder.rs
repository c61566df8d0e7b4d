//! Folders.

use std::ffi::OsString;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use orrery_kernel::{At, Entry, Flags, Kernel};

use super::{File, FileType, Metadata, call, symlink_metadata};

/// Creates a folder in one that exists.
pub async fn create_dir(path: impl AsRef<Path>) -> io::Result<()> {
    DirBuilder::new().create(path).await
}

/// Creates a folder and those above it, unless they exist.
pub async fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    DirBuilder::new().recursive(true).create(path).await
}

/// Waits until the names in a directory are durable.
pub async fn sync_dir(path: impl AsRef<Path>) -> io::Result<()> {
    let flags = Flags { folder: true, ..Flags::default() };
    let folder = File::new(call(path.as_ref(), |kernel, at| kernel.open(at, flags)).await?);
    folder.sync_all().await
}

/// Like `tokio::fs::DirBuilder`.
#[derive(Debug, Default)]
pub struct DirBuilder {
    is_recursive: bool,
    mode: Option<u32>,
}

impl DirBuilder {
    /// A builder that acts like [`create_dir`].
    pub fn new() -> Self {
        Self::default()
    }

    /// Lets it act like [`create_dir_all`].
    pub fn recursive(&mut self, recursive: bool) -> &mut Self {
        self.is_recursive = recursive;
        self
    }

    /// Sets the permissions of new directories. The umask is `0o022`.
    pub fn mode(&mut self, mode: u32) -> &mut Self {
        self.mode = Some(mode);
        self
    }

    /// Creates a directory.
    pub async fn create(&self, path: impl AsRef<Path>) -> io::Result<()> {
        let create = if self.is_recursive { create_all } else { Kernel::create_folder };
        call(path.as_ref(), |kernel, at| create(kernel, at, self.mode.unwrap_or(0o777))).await
    }
}

fn create_all(kernel: &mut Kernel, at @ (start, path): At<'_>, mode: u32) -> io::Result<()> {
    let Some(parent) = path.parent() else { return Ok(()) };
    if kernel.find(at).is_err_and(|error| error.kind() == ErrorKind::NotFound) {
        create_all(kernel, (start, parent), mode)?;
    }
    if let Some(Entry::Folder(_)) = kernel.find(at)?.entry {
        Ok(())
    } else {
        kernel.create_folder(at, mode)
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
    let folder = kernel.look_up(at, false)?;
    if let Entry::Link(_) = folder {
        return kernel.remove(at, false);
    }
    for (name, entry) in kernel.list(folder)? {
        match entry {
            Entry::Folder(_) => remove_all(kernel, (start, &path.join(name)))?,
            _ => kernel.remove((start, &path.join(name)), false)?,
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

    /// Its metadata. A symbolic link is not followed.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        symlink_metadata(&self.0).await
    }

    /// Its type.
    pub async fn file_type(&self) -> io::Result<FileType> {
        Ok(self.metadata().await?.file_type())
    }
}
