//! Open files.

use std::io::{self, SeekFrom};
use std::panic::AssertUnwindSafe;
use std::path::Path;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use orrery_kernel::{Fd, Kernel};
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};

use super::{Metadata, OpenOptions, Permissions};
use crate::Journal;
use crate::kernel::{Delay, Owned};

/// The most bytes that tokio reads or writes in one call.
const CHUNK: usize = 2 << 20;

/// Like `tokio::fs::File`.
#[derive(Debug)]
pub struct File {
    pub(super) descriptor: Owned,
    delay: Delay,
    /// The result of the last write. As in tokio, only the next write or flush waits for it.
    written: Option<AssertUnwindSafe<io::Result<usize>>>,
}

impl File {
    pub(super) fn new(fd: Fd) -> Self {
        Self { descriptor: Owned(fd), delay: Delay::default(), written: None }
    }

    async fn call<T>(&self, call: impl FnOnce(&mut Kernel, Fd) -> T) -> T {
        Delay::pass().await;
        self.descriptor.call(call)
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
        self.descriptor.call(Kernel::flush)?;
        let synced = Journal(()).sync().await;
        synced.and(self.descriptor.call(Kernel::end_sync))
    }

    /// The same as [`sync_all`](Self::sync_all).
    pub async fn sync_data(&self) -> io::Result<()> {
        self.sync_all().await
    }

    /// Cuts the file off, or extends it with zeros.
    pub async fn set_len(&self, length: u64) -> io::Result<()> {
        self.call(|kernel, fd| kernel.resize(fd, length)).await
    }

    /// Its metadata.
    pub async fn metadata(&self) -> io::Result<Metadata> {
        self.call(|kernel, fd| Ok(Metadata::of(kernel.files.get(fd)?.entry, &kernel.tree))).await
    }

    /// Changes its permissions.
    pub async fn set_permissions(&self, permissions: impl Into<Permissions>) -> io::Result<()> {
        let mode = permissions.into().mode();
        self.call(|kernel, fd| kernel.opened(fd).and_then(|file| kernel.set_mode(file, mode))).await
    }

    /// Takes a file of the node's disk. It exists only on Linux with glibc.
    ///
    /// # Panics
    /// If the file is a real one.
    #[cfg(sealed)]
    #[track_caller]
    pub fn from_std(file: std::fs::File) -> Self {
        use std::os::fd::{AsRawFd, IntoRawFd};
        assert!(
            crate::kernel::with(|kernel| kernel.files.get(file.as_raw_fd()).is_ok()),
            "this file is not on the node's disk: read it with `std::fs` or `tokio::fs`"
        );
        Self::new(file.into_raw_fd())
    }

    /// The same open file, for blocking calls. It exists only on Linux with glibc.
    #[cfg(sealed)]
    pub async fn into_std(self) -> std::fs::File {
        self.call(|_, _| ()).await;
        std::fs::File::open(format!("/dev/fd/{}", self.descriptor.0)).expect("the file is open")
    }

    /// Another handle, which shares the position with this one.
    pub async fn try_clone(&self) -> io::Result<Self> {
        self.call(Kernel::duplicate).await.map(Self::new)
    }

    /// Reads at an offset, and leaves the position as it is.
    pub async fn read_at(&self, mut buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        let bytes = self.call(|kernel, fd| kernel.read(fd, buffer.len(), Some(offset))).await?;
        io::Write::write(&mut buffer, &bytes)
    }

    /// Writes at an offset, and leaves the position as it is.
    pub async fn write_at(&self, bytes: &[u8], offset: u64) -> io::Result<usize> {
        Delay::pass().await;
        self.write_now(bytes, Some(offset))
    }

    fn write_now(&self, bytes: &[u8], at: Option<u64>) -> io::Result<usize> {
        let write = || self.descriptor.call(|kernel, fd| kernel.write_all(fd, bytes, at));
        #[cfg(sealed)]
        if crate::local::has_own_process() {
            crate::isolated::start_notifier();
            return crate::posix::with_sync(write);
        }
        write()
    }
}

impl AsyncRead for File {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        ready!(self.delay.poll(cx));
        let most = buffer.remaining().min(CHUNK);
        buffer.put_slice(&self.descriptor.call(|kernel, fd| kernel.read(fd, most, None))?);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for File {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        ready!(self.as_mut().poll_flush(cx))?;
        let bytes = &bytes[..bytes.len().min(CHUNK)];
        self.written = Some(AssertUnwindSafe(self.write_now(bytes, None)));
        Poll::Ready(Ok(bytes.len()))
    }

    /// This does not sync the file, and neither does tokio's.
    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if self.written.is_some() {
            ready!(self.delay.poll(cx));
        }
        Poll::Ready(self.written.take().map_or(Ok(()), |result| result.0.map(drop)))
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll_flush(cx)
    }
}

impl AsyncSeek for File {
    fn start_seek(self: Pin<&mut Self>, to: SeekFrom) -> io::Result<()> {
        self.descriptor.call(|kernel, fd| kernel.seek(fd, to)).map(drop)
    }

    fn poll_complete(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<u64>> {
        Poll::Ready(self.descriptor.call(|kernel, fd| kernel.seek(fd, SeekFrom::Current(0))))
    }
}
