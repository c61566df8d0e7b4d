//! The listening socket of TCP.

use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::task::{Context, Poll};

use orrery_kernel::Kernel;

use super::socket::options;
use super::{TcpStream, ToSocketAddrs};
use crate::kernel::Owned;

/// Like `tokio::net::TcpListener`. With the feature `axum`, it can be passed to `axum::serve`.
#[derive(Debug)]
pub struct TcpListener {
    socket: Owned,
    address: SocketAddr,
}

impl TcpListener {
    /// Listens at this address. Other nodes cannot reach a loopback address.
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<Self> {
        Self::new(Owned::bound(false, &address)?)
    }

    /// Takes a listener that this node has opened. This needs Linux with glibc.
    pub fn from_std(listener: std::net::TcpListener) -> io::Result<Self> {
        Self::new(Owned::from_std(listener)?)
    }

    fn new(socket: Owned) -> io::Result<Self> {
        socket.call(Kernel::listen)?;
        Ok(Self { address: socket.address(false)?, socket })
    }

    options! {
        ttl set_ttl Ttl u32, "Has no effect.";
    }

    /// The next stream, and the address of its peer.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        poll_fn(|cx| self.poll_accept(cx)).await
    }

    /// Polls for [`accept`](Self::accept).
    pub fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
        self.socket
            .poll(cx, Kernel::accept)
            .map_ok(|(fd, peer)| (TcpStream { socket: Owned(fd) }, peer))
    }

    /// The address to which it is bound.
    pub const fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.address)
    }
}

#[cfg(feature = "axum")]
impl axum::serve::Listener for TcpListener {
    type Io = TcpStream;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (TcpStream, SocketAddr) {
        Self::accept(self).await.expect("a simulated listener does not fail")
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.address)
    }
}
