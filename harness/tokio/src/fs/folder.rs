//! Folders.

use std::ffi::OsString;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use super::tree::error;
use super::{Metadata, call, change, metadata};
use crate::wire::Record;

/// Creates a folder in one that exists.
pub async fn create_dir(path: impl AsRef<Path>) -> io::Result<()> {
    call(path.as_ref(), |kernel, path| {
        kernel.tree.expect_parent(&path)?;
        if kernel.tree.entry(&path).is_ok() {
            return Err(error(ErrorKind::AlreadyExists, &path));
        }
        change(kernel, Record::CreateDir { path });
        Ok(())
    })
    .await
}

/// Creates a folder and those above it, unless they exist.
pub async fn create_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    call(path.as_ref(), |kernel, path| {
        for end in path.match_indices('/').map(|(end, _)| end).skip(1).chain([path.len()]) {
            if kernel.tree.entry(&path[..end]).is_err() {
                change(kernel, Record::CreateDir { path: path[..end].to_string() });
            }
            kernel.tree.expect_folder(&path[..end])?;
        }
        Ok(())
    })
    .await
}

/// Removes an empty folder.
pub async fn remove_dir(path: impl AsRef<Path>) -> io::Result<()> {
    remove(path.as_ref(), true).await
}

/// Removes a folder with all that is in it.
pub async fn remove_dir_all(path: impl AsRef<Path>) -> io::Result<()> {
    remove(path.as_ref(), false).await
}

async fn remove(path: &Path, must_be_empty: bool) -> io::Result<()> {
    call(path, |kernel, path| {
        kernel.tree.expect_folder(&path)?;
        if must_be_empty && kernel.tree.below(&path).next().is_some() {
            return Err(error(ErrorKind::DirectoryNotEmpty, &path));
        }
        change(kernel, Record::Remove { path });
        Ok(())
    })
    .await
}

/// What is in a folder. The order is random, because real file systems promise none.
pub async fn read_dir(path: impl AsRef<Path>) -> io::Result<ReadDir> {
    let given = path.as_ref();
    call(given, |kernel, folder| {
        kernel.tree.expect_folder(&folder)?;
        let below = kernel.tree.below(&folder).map(Path::new);
        let inside = below.filter(|path| path.parent() == Some(folder.as_ref()));
        let names = inside.filter_map(Path::file_name);
        let mut entries: Vec<DirEntry> = names.map(|name| DirEntry(given.join(name))).collect();
        entries.sort_by_cached_key(|_| orrery_seal::random());
        Ok(ReadDir(entries))
    })
    .await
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
