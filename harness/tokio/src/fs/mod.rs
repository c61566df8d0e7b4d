//! Files on the node's disk, shaped like `tokio::fs`.
//!
//! Each node starts with an empty root folder, which is also its working directory. There are no links, permissions or times.
//! Only syncs take simulated time. A crash does this:
//!
//! | what | after a crash |
//! |---|---|
//! | data before the last [`sync_all`](File::sync_all) or [`sync_data`](File::sync_data) of its file | is there |
//! | later writes and changes of length | are there up to a random one, even if another file was synced since |
//! | the same, under the faults of `Disk` | one write may be torn, and a lost one may leave a hole of zeros |
//! | creating, renaming and removing | happen in order, up to a random one. Any sync makes all earlier ones durable, so a missing sync of a folder may go unnoticed. |
#![expect(clippy::missing_errors_doc, reason = "the errors are those of tokio's functions")]

mod file;
mod folder;
mod options;
mod recovery;
mod tree;

use std::io::{self, ErrorKind};
use std::path::Path;

use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::kernel::{self, Kernel};
use crate::wire::Record;
use tree::{Entry, absolute, error};

pub use file::{File, Metadata};
pub use folder::{
    DirEntry, ReadDir, create_dir, create_dir_all, read_dir, remove_dir, remove_dir_all,
};
pub use options::OpenOptions;
pub(crate) use recovery::recover;
pub(crate) use tree::Tree;

/// The content of a file.
pub async fn read(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    let mut content = vec![];
    File::open(path).await?.read_to_end(&mut content).await?;
    Ok(content)
}

/// The content of a file in UTF-8.
pub async fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    String::from_utf8(read(path).await?)
        .map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}

/// Creates or replaces a file. This does not sync it.
pub async fn write(path: impl AsRef<Path>, content: impl AsRef<[u8]>) -> io::Result<()> {
    File::create(path).await?.write_all(content.as_ref()).await
}

/// Copies a file, and returns its length. This does not sync the copy.
pub async fn copy(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<u64> {
    let content = read(from).await?;
    write(to, &content).await?;
    Ok(content.len() as u64)
}

/// Renames a file or a folder atomically. It replaces a file or an empty folder at `to`.
pub async fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    let to = absolute(to.as_ref());
    call(from.as_ref(), |kernel, from| {
        let tree = &kernel.tree;
        tree.expect_parent(&to)?;
        let problem = match (tree.entry(&from)?, tree.entry(&to).ok()) {
            _ if from == to => return Ok(()),
            _ if Path::new(&to).starts_with(&from) => ErrorKind::InvalidInput,
            (Entry::File(_), Some(Entry::Folder)) => ErrorKind::IsADirectory,
            (Entry::Folder, Some(Entry::File(_))) => ErrorKind::NotADirectory,
            _ if tree.below(&to).next().is_some() => ErrorKind::DirectoryNotEmpty,
            _ => {
                change(kernel, Record::Rename { from, to });
                return Ok(());
            }
        };
        Err(error(problem, &to))
    })
    .await
}

/// Removes a file. Those who have it open can still use it.
pub async fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    call(path.as_ref(), |kernel, path| {
        if kernel.tree.entry(&path)? == Entry::Folder {
            return Err(error(ErrorKind::IsADirectory, &path));
        }
        change(kernel, Record::Remove { path });
        Ok(())
    })
    .await
}

/// The kind and length of what `path` names.
pub async fn metadata(path: impl AsRef<Path>) -> io::Result<Metadata> {
    call(path.as_ref(), |kernel, path| Ok(Metadata::of(kernel.tree.entry(&path)?, &kernel.tree)))
        .await
}

/// Whether `path` names a file or a folder.
pub async fn try_exists(path: impl AsRef<Path>) -> io::Result<bool> {
    Ok(metadata(path).await.is_ok())
}

/// Makes a system call with the absolute path. Other tasks run first, as they do while tokio waits for its blocking pool.
async fn call<T>(path: &Path, call: impl FnOnce(&mut Kernel, String) -> T) -> T {
    tokio::task::yield_now().await;
    kernel::with(|kernel| call(kernel, absolute(path)))
}

/// Makes a change in memory, and writes it to the disk.
fn change(kernel: &mut Kernel, record: Record) {
    kernel.tree.apply(&record);
    kernel.disk.append(record, &mut kernel.outbox);
}
