//! Open files.

use std::io::{self, ErrorKind, SeekFrom};
use std::path::Path;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};

use super::tree::{Entry, error};
use super::{OpenOptions, Tree, change};
use crate::Journal;
use crate::kernel;
use crate::wire::{Bytes, Inode, Record};

/// The length of the longest file. Files are kept in memory, holes included.
const LONGEST: u64 = 1 << 30;

/// Like `tokio::fs::File`.
#[derive(Debug)]
pub struct File {
    entry: Entry,
    path: String,
    options: OpenOptions,
    position: u64,
}

impl File {
    pub(super) const fn new(entry: Entry, path: String, options: OpenOptions) -> Self {
        Self { entry, path, options, position: 0 }
    }

    /// Opens a file for reading.
    pub async fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::options().read(true).open(path).await
    }

    /// Creates or empties a file, and opens it for writing.
    pub async fn create(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::options().write(true).create(true).truncate(true).open(path).await
    }

    /// Creates a file that must not exist, and opens it for reading and writing.
    pub async fn create_new(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::options().read(true).write(true).create_new(true).open(path).await
    }

    /// The same as [`OpenOptions::new`].
    pub fn options() -> OpenOptions {
        OpenOptions::new()
    }

    /// Waits until the file is durable. It fails only if the app [handles that](crate::App::HANDLES_DISK_ERRORS).
    pub async fn sync_all(&self) -> io::Result<()> {
        if let Ok(file) = self.inode(true) {
            kernel::with(|kernel| change(kernel, Record::Flush { file }));
        }
        Journal(()).sync().await
    }

    /// The same as [`sync_all`](Self::sync_all).
    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync_all().await
    }

    /// Cuts the file off, or extends it with zeros.
    pub async fn set_len(&self, length: u64) -> io::Result<()> {
        let file = self.inode(self.options.writes())?;
        self.check_length(length)?;
        tokio::task::yield_now().await;
        kernel::with(|kernel| change(kernel, Record::Resize { file, length }));
        Ok(())
    }

    /// Its kind and length.
    #[expect(clippy::unused_async, reason = "the signature is tokio's")]
    pub async fn metadata(&self) -> io::Result<Metadata> {
        Ok(kernel::with(|kernel| Metadata::of(self.entry, &kernel.tree)))
    }

    /// The file, for a use that its options allow or not.
    fn inode(&self, is_allowed: bool) -> io::Result<Inode> {
        match self.entry {
            Entry::File(number) if is_allowed => Ok(Inode { number, path: self.path.clone() }),
            Entry::File(_) => Err(error(ErrorKind::PermissionDenied, &self.path)),
            Entry::Folder => Err(error(ErrorKind::IsADirectory, &self.path)),
        }
    }

    fn check_length(&self, length: u64) -> io::Result<()> {
        if length <= LONGEST { Ok(()) } else { Err(error(ErrorKind::FileTooLarge, &self.path)) }
    }
}

impl AsyncRead for File {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let file = self.inode(self.options.read)?;
        kernel::poll(cx, |kernel, _| {
            let rest =
                kernel.tree.content(file.number).get(self.position as usize..).unwrap_or_default();
            let count = rest.len().min(buffer.remaining());
            buffer.put_slice(&rest[..count]);
            self.position += count as u64;
            Poll::Ready(Ok(()))
        })
    }
}

impl AsyncWrite for File {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let file = self.inode(self.options.writes())?;
        kernel::poll(cx, |kernel, _| {
            let end = kernel.tree.content(file.number).len() as u64;
            let offset = if self.options.append { end } else { self.position };
            self.check_length(offset.saturating_add(bytes.len() as u64))?;
            if !bytes.is_empty() {
                change(kernel, Record::Write { file, offset, bytes: Bytes(bytes.to_vec()) });
                self.position = offset + bytes.len() as u64;
            }
            Poll::Ready(Ok(bytes.len()))
        })
    }

    /// This does not sync the file, and neither does tokio's.
    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_flush(cx)
    }
}

impl AsyncSeek for File {
    fn start_seek(mut self: Pin<&mut Self>, to: SeekFrom) -> io::Result<()> {
        let length = kernel::with(|kernel| Metadata::of(self.entry, &kernel.tree).len());
        let position = match to {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::End(by) => length.checked_add_signed(by),
            SeekFrom::Current(by) => self.position.checked_add_signed(by),
        };
        self.position = position.ok_or_else(|| error(ErrorKind::InvalidInput, &self.path))?;
        Ok(())
    }

    fn poll_complete(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<u64>> {
        Poll::Ready(Ok(self.position))
    }
}

/// Stands in for `std::fs::Metadata`, which only the operating system can make.
#[derive(Clone, Debug)]
pub struct Metadata {
    /// `None` for a folder.
    length: Option<u64>,
}

impl Metadata {
    pub(super) fn of(entry: Entry, tree: &Tree) -> Self {
        match entry {
            Entry::File(number) => Self { length: Some(tree.content(number).len() as u64) },
            Entry::Folder => Self { length: None },
        }
    }

    /// The length of a file in bytes.
    #[expect(clippy::len_without_is_empty, reason = "the standard type has none")]
    pub fn len(&self) -> u64 {
        self.length.unwrap_or(0)
    }

    /// Whether it is a file.
    pub const fn is_file(&self) -> bool {
        self.length.is_some()
    }

    /// Whether it is a folder.
    pub const fn is_dir(&self) -> bool {
        self.length.is_none()
    }
}
