//! The connected socket of TCP.

use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

use tokio::io::ReadBuf;

use super::ports::EPHEMERAL;
use super::streams::Key;
use super::tcp::{OwnedReadHalf, OwnedWriteHalf, ReadHalf, WriteHalf};
use super::{ToSocketAddrs, address, ip};
use crate::kernel::{self, Kernel};

/// How long Linux tries to reach a peer by default.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(127);
/// One in so many reads returns only a part of what it could.
const SHORT_READS: u64 = 4;

/// Like `tokio::net::TcpStream`. With the feature `tonic`, tonic's `serve_with_incoming` accepts it.
#[derive(Debug)]
pub struct TcpStream {
    key: Key,
    has_no_delay: AtomicBool,
}

impl TcpStream {
    pub(super) const fn new(key: Key) -> Self {
        Self { key, has_no_delay: AtomicBool::new(false) }
    }

    /// Opens a stream to this address, such as `"n2:80"`.
    pub async fn connect(address: impl ToSocketAddrs) -> io::Result<Self> {
        let address = address.resolve()?;
        let peer = address::node_at(address.ip())?;
        let (key, is_reachable) = kernel::with(|Kernel { network, outbox, .. }| {
            assert!(
                network.uses_tcp,
                "the program uses TCP: remove `USES_TCP = false` from its `App`"
            );
            (network.tcp.connect(peer, address.port(), outbox), network.tcp.is_reachable(peer))
        });
        let stream = Self::new(key);
        let connected = poll_fn(|cx| {
            kernel::poll(cx, |kernel, waker| kernel.network.tcp.poll_connected(key, waker))
        });
        if is_reachable {
            connected.await?;
        } else {
            tokio::time::timeout(CONNECT_TIMEOUT, connected).await??;
        }
        Ok(stream)
    }

    /// The address of this end.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(SocketAddr::new(ip(address::own_node()), self.port(!self.key.1.to_server)))
    }

    /// The address of the other end.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        Ok(SocketAddr::new(ip(self.key.0), self.port(self.key.1.to_server)))
    }

    fn port(&self, of_server: bool) -> u16 {
        let flow = self.key.1;
        let place = flow.stream.1 as usize % EPHEMERAL.len();
        if of_server { flow.port } else { EPHEMERAL.start() + place as u16 }
    }

    /// Has no effect on the stream, which never holds bytes back.
    pub fn set_nodelay(&self, nodelay: bool) -> io::Result<()> {
        self.has_no_delay.store(nodelay, Relaxed);
        Ok(())
    }

    /// What [`set_nodelay`](Self::set_nodelay) has set.
    pub fn nodelay(&self) -> io::Result<bool> {
        Ok(self.has_no_delay.load(Relaxed))
    }

    /// Splits it into halves that can be used at the same time.
    pub const fn split(&mut self) -> (ReadHalf<'_>, WriteHalf<'_>) {
        (ReadHalf(self), WriteHalf(self))
    }

    /// Splits it into halves that can move to different tasks.
    pub fn into_split(self) -> (OwnedReadHalf, OwnedWriteHalf) {
        let stream = Arc::new(self);
        (OwnedReadHalf(Arc::clone(&stream)), OwnedWriteHalf(stream))
    }

    /// Reads bytes without removing them.
    pub async fn peek(&self, buffer: &mut [u8]) -> io::Result<usize> {
        poll_fn(|cx| {
            kernel::poll(cx, |kernel, waker| {
                let mut unread = ready!(kernel.network.tcp.poll_unread(self.key, waker))?;
                Poll::Ready(io::Read::read(&mut unread, buffer))
            })
        })
        .await
    }

    /// Waits until [`try_read`](Self::try_read) has a result.
    pub async fn readable(&self) -> io::Result<()> {
        let _ = self.peek(&mut []).await;
        Ok(())
    }

    /// Waits until [`try_write`](Self::try_write) has a result.
    pub async fn writable(&self) -> io::Result<()> {
        let _ = poll_fn(|cx| self.poll_send(cx, &[])).await;
        Ok(())
    }

    /// Reads without waiting.
    pub fn try_read(&self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut buffer = ReadBuf::new(buffer);
        at_once(kernel::with(|kernel| self.read_in(kernel, Waker::noop(), &mut buffer)))?;
        Ok(buffer.filled().len())
    }

    /// Writes without waiting.
    pub fn try_write(&self, bytes: &[u8]) -> io::Result<usize> {
        at_once(kernel::with(|kernel| self.write_in(kernel, Waker::noop(), bytes)))
    }

    pub(super) fn poll_receive(
        &self,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        kernel::poll(cx, |kernel, waker| self.read_in(kernel, waker, buffer))
    }

    pub(super) fn poll_send(&self, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        kernel::poll(cx, |kernel, waker| self.write_in(kernel, waker, bytes))
    }

    pub(super) fn shut_down(&self) {
        kernel::try_with(|kernel| kernel.network.tcp.shut_down(self.key, &mut kernel.outbox));
    }

    fn read_in(
        &self,
        kernel: &mut Kernel,
        waker: &Waker,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let unread = ready!(kernel.network.tcp.poll_unread(self.key, waker))?;
        let mut count = unread.len().min(buffer.remaining());
        if 1 < count && orrery_seal::random().is_multiple_of(SHORT_READS) {
            count = 1 + orrery_seal::random() as usize % count;
        }
        buffer.put_slice(&unread[..count]);
        kernel.network.tcp.consume(self.key, count, &mut kernel.outbox);
        Poll::Ready(Ok(()))
    }

    fn write_in(
        &self,
        kernel: &mut Kernel,
        waker: &Waker,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let count = ready!(kernel.network.tcp.poll_room(self.key, waker))?.min(bytes.len());
        kernel.network.tcp.write(self.key, &bytes[..count], &mut kernel.outbox);
        Poll::Ready(Ok(count))
    }
}

/// The result of a call that must not wait.
pub(super) fn at_once<T>(poll: Poll<io::Result<T>>) -> io::Result<T> {
    match poll {
        Poll::Ready(result) => result,
        Poll::Pending => Err(ErrorKind::WouldBlock.into()),
    }
}

impl Drop for TcpStream {
    fn drop(&mut self) {
        kernel::try_with(|kernel| kernel.network.tcp.close(self.key, &mut kernel.outbox));
    }
}

#[cfg(feature = "tonic")]
impl tonic::transport::server::Connected for TcpStream {
    type ConnectInfo = tonic::transport::server::TcpConnectInfo;

    fn connect_info(&self) -> Self::ConnectInfo {
        Self::ConnectInfo { local_addr: self.local_addr().ok(), remote_addr: self.peer_addr().ok() }
    }
}
