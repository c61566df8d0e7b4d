//! The connected socket of TCP.

use std::io;
use std::net::{Shutdown, SocketAddr};
use std::sync::Arc;
use std::task::{Context, Poll};

use orrery_kernel::{Errno, Kernel};
use tokio::io::Interest;

use super::ToSocketAddrs;
use super::socket::options;
use super::tcp::{OwnedReadHalf, OwnedWriteHalf, ReadHalf, WriteHalf};
use crate::kernel::{self, Owned};

/// Like `tokio::net::TcpStream`. With the feature `tonic`, tonic's `serve_with_incoming` accepts it.
#[derive(Debug)]
pub struct TcpStream {
    pub(super) socket: Owned,
}

impl TcpStream {
    /// Opens a stream to this address, such as `"n2:80"`. Of several addresses, it takes the first that accepts.
    pub async fn connect(address: impl ToSocketAddrs) -> io::Result<Self> {
        let (addresses, mut result) = (address.resolve_all()?, Errno::Invalid.fail());
        for address in addresses {
            if result.is_err() {
                result = Self::connect_to(address).await;
            }
        }
        result
    }

    async fn connect_to(address: SocketAddr) -> io::Result<Self> {
        let stream = Self { socket: Owned::socket(false, address) };
        stream.socket.call(|kernel, fd| kernel.connect(fd, address))?;
        stream.writable().await?;
        stream.take_error()?.map_or(Ok(stream), Err)
    }

    /// Takes a stream that this node has opened. This needs Linux with glibc.
    pub fn from_std(stream: std::net::TcpStream) -> io::Result<Self> {
        Ok(Self { socket: Owned::from_std(stream)? })
    }

    options! {
        nodelay set_nodelay NoDelay bool, "Has no effect on the stream, which never holds bytes back.";
        ttl set_ttl Ttl u32, "Has no effect.";
    }

    /// Removes the error that the next call would return.
    pub fn take_error(&self) -> io::Result<Option<io::Error>> {
        self.socket.call(Kernel::take_error)
    }

    /// Polls for [`readable`](Self::readable).
    pub fn poll_read_ready(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket.poll_ready(cx, Interest::READABLE).map_ok(drop)
    }

    /// Polls for [`writable`](Self::writable).
    pub fn poll_write_ready(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket.poll_ready(cx, Interest::WRITABLE).map_ok(drop)
    }

    /// Splits it into halves that can be used at the same time.
    pub const fn split(&mut self) -> (ReadHalf<'_>, WriteHalf<'_>) {
        (ReadHalf(self), WriteHalf(self))
    }

    /// Splits it into halves that can move to different tasks.
    pub fn into_split(self) -> (OwnedReadHalf, OwnedWriteHalf) {
        let stream = Arc::new(self);
        (OwnedReadHalf(Arc::clone(&stream)), OwnedWriteHalf { stream, shuts_down: true })
    }

    pub(super) fn shut_down(&self) {
        kernel::try_with(|kernel| kernel.shut_down(self.socket.0, Shutdown::Write));
    }
}

#[cfg(feature = "tonic")]
impl tonic::transport::server::Connected for TcpStream {
    type ConnectInfo = tonic::transport::server::TcpConnectInfo;

    fn connect_info(&self) -> Self::ConnectInfo {
        Self::ConnectInfo { local_addr: self.local_addr().ok(), remote_addr: self.peer_addr().ok() }
    }
}
