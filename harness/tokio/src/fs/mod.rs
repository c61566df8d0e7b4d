//! Files on the node's disk, shaped like `tokio::fs`. On Linux with glibc, `std::fs` and `tokio::fs` reach the same files.
//!
//! Each node starts with an empty root folder, which is also its working directory. This module sees no real files.
//! A call takes a drawn time of up to 20 ms, and a sync that of the disk. A killed process loses nothing: its changes stay in the page cache,
//! and are not durable until they are synced. A crash of the machine does this:
//!
//! | what | after a crash |
//! |---|---|
//! | data before the last [`sync_all`](File::sync_all) or [`sync_data`](File::sync_data) of its file | is there |
//! | later writes and changes of length | are there up to a random one, even if another file was synced since |
//! | the same, under the faults of `Disk` | each sector of 512 bytes has them up to a random one. If [`LIKE_LINUX`](crate::App::LIKE_LINUX) is false, one write may be torn after any byte, and a lost one may leave a hole of zeros. |
//! | creating, renaming and removing | have happened if their folder was synced afterwards. The others have happened up to a random one. |
//!
//! A length and its data also survive independently. The kernel writes old changes back within 35 seconds.
//! [`FILE_SYSTEM`](crate::App::FILE_SYSTEM) chooses the rules.
#![expect(clippy::missing_errors_doc, reason = "the errors are those of tokio's functions")]

mod file;
mod folder;
mod metadata;
mod options;

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use orrery_kernel::{At, Kernel, ROOT};

use crate::failure;
use crate::kernel::{self, Delay};

pub use file::File;
pub use folder::{
    DirBuilder, DirEntry, ReadDir, create_dir, create_dir_all, read_dir, remove_dir,
    remove_dir_all, sync_dir,
};
pub use metadata::{FileType, Metadata, Permissions};
pub use options::OpenOptions;

/// The content of a file.
pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    File::open(path).await?.descriptor.call(|kernel, fd| kernel.read(fd, usize::MAX, None))
}

/// The content of a file in UTF-8.
pub async fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path).await?)
        .map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}

/// Creates or replaces a file. This does not sync it.
pub async fn write(path: impl AsRef<Path>, content: impl AsRef<[u8]>) -> io::Result<()> {
    let content = content.as_ref().to_vec();
    let file = File::create(path).await?;
    file.descriptor.call(|kernel, fd| kernel.write_all(fd, &content, None)).map(drop)
}

/// Copies a file, and returns its length. This does not sync the copy.
pub async fn copy(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<u64> {
    let from = File::open(from).await?;
    let metadata = from.metadata().await?;
    if metadata.is_dir() {
        return Err(ErrorKind::InvalidInput.into());
    }
    File::create(to).await?.descriptor.call(|kernel, to| {
        kernel.opened(to).and_then(|to| kernel.set_mode(to, metadata.permissions().mode()))?;
        let content = kernel.read(from.descriptor.0, usize::MAX, None)?;
        Ok(kernel.write_all(to, &content, None)? as u64)
    })
}

/// Renames a file or a folder atomically. It replaces a file or an empty folder at `to`.
pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    let to = (ROOT, to.as_ref());
    call(from.as_ref(), |kernel, from| kernel.rename(from, to)).await
}

/// Gives a file another name.
pub async fn hard_link(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    let to = (ROOT, to.as_ref());
    call(from.as_ref(), |kernel, from| kernel.link(from, to)).await
}

/// Removes a file. Those who have it open can still use it.
pub async fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    call(path.as_ref(), |kernel, at| kernel.remove(at, false)).await
}

/// The metadata of what `path` names.
pub async fn metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    call(path.as_ref(), |kernel, at| Ok(Metadata::of(kernel.find(at)?.existing()?, &kernel.tree)))
        .await
}

/// Like [`metadata`], but a symbolic link at the end of `path` is not followed.
pub async fn symlink_metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    call(path.as_ref(), |kernel, at| Ok(Metadata::of(kernel.look_up(at, false)?, &kernel.tree)))
        .await
}

/// Creates a symbolic link to `target`, which need not exist.
pub async fn symlink(target: impl AsRef<Path>, link: impl AsRef<Path>) -> io::Result<()> {
    let target = target.as_ref();
    call(link.as_ref(), |kernel, at| kernel.symlink(target, at)).await
}

/// The target of a symbolic link.
pub async fn read_link(path: impl AsRef<Path>) -> io::Result<PathBuf> {
    call(path.as_ref(), |kernel, at| kernel.read_link(at)).await.map(Into::into)
}

/// Changes the permissions of a file or directory. On Unix, it also takes those of `std`.
pub async fn set_permissions(
    path: impl AsRef<Path>,
    permissions: impl Into<Permissions>,
) -> io::Result<()> {
    let mode = permissions.into().mode();
    call(path.as_ref(), |kernel, at| kernel.set_mode(kernel.find(at)?, mode)).await
}

/// The path from the root, without `.`, `..` and symbolic links.
pub async fn canonicalize(path: impl AsRef<Path>) -> io::Result<PathBuf> {
    let found = call(path.as_ref(), |kernel, at| kernel.find(at)).await?;
    found.existing().map(|_| found.path.into())
}

/// Whether `path` names a file or a folder.
pub async fn try_exists(path: impl AsRef<Path>) -> io::Result<bool> {
    match metadata(path).await {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        found => found.map(|_| true),
    }
}

/// Makes a system call, after the time that it takes.
async fn call<T>(
    path: &Path,
    call: impl FnOnce(&mut Kernel, At<'_>) -> io::Result<T>,
) -> io::Result<T> {
    Delay::pass().await;
    kernel::with(|kernel| call(kernel, (ROOT, path)))
        .inspect_err(|error| failure::note_path(path, error))
}
