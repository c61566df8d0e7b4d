//! The listening socket of TCP.

use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::task::{Context, Poll, ready};

use super::{TcpStream, ToSocketAddrs, address};
use crate::kernel;

/// Like `tokio::net::TcpListener`. With the feature `axum`, it can be passed to `axum::serve`.
#[derive(Debug)]
pub struct TcpListener {
    address: SocketAddr,
}

impl TcpListener {
    /// Listens at this address. Other nodes cannot reach a loopback address.
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<Self> {
        let address = address::local(&address)?;
        Ok(Self { address: kernel::with(|kernel| kernel.network.tcp.listeners.bind(address))? })
    }

    /// The next stream, and the address of its peer.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        poll_fn(|cx| self.poll_accept(cx)).await
    }

    /// Polls for [`accept`](Self::accept).
    pub fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
        let key = ready!(kernel::poll(cx, |kernel, waker| {
            let queue = kernel.network.tcp.listeners.poll_queue(self.address.port(), waker);
            queue.map(|queue| queue.pop_front().expect("the queue is not empty"))
        }));
        let stream = TcpStream::new(key);
        Poll::Ready(stream.peer_addr().map(|peer| (stream, peer)))
    }

    /// The address to which it is bound.
    pub const fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.address)
    }
}

impl Drop for TcpListener {
    fn drop(&mut self) {
        kernel::try_with(|kernel| {
            for key in kernel.network.tcp.listeners.unbind(self.address.port()) {
                kernel.network.tcp.reset(key, &mut kernel.outbox);
            }
        });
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
