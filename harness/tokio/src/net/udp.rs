//! The socket of UDP.

use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::sync::Mutex;
use std::task::{Context, Poll, Waker, ready};

use orrery::sim::NodeId;
use tokio::io::ReadBuf;

use super::stream::at_once;
use super::{ToSocketAddrs, address, ip};
use crate::kernel::{self, Effect, Kernel};
use crate::wire::{Bytes, Packet};

/// The most bytes in a datagram over IPv4.
const LARGEST: usize = 65_507;

pub(super) struct Datagram {
    pub(super) from: (NodeId, u16),
    pub(super) bytes: Vec<u8>,
}

/// Like `tokio::net::UdpSocket`, without broadcast and multicast.
#[derive(Debug)]
pub struct UdpSocket {
    address: SocketAddr,
    peer: Mutex<Option<(NodeId, u16)>>,
}

impl UdpSocket {
    /// Opens a socket at this address. Other nodes cannot reach a loopback address.
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<Self> {
        let address = address::local(&address)?;
        let address = kernel::with(|kernel| kernel.network.udp.bind(address))?;
        Ok(Self { address, peer: Mutex::new(None) })
    }

    /// Sets the address to which [`send`](Self::send) sends. Datagrams from others are discarded.
    pub async fn connect(&self, address: impl ToSocketAddrs) -> io::Result<()> {
        let address = address.resolve()?;
        let peer = (address::node_at(address.ip())?, address.port());
        *self.peer.lock().expect("nothing panics with the lock") = Some(peer);
        Ok(())
    }

    /// The address to which it is bound.
    pub const fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.address)
    }

    /// The address to which it is connected.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        let (node, port) = self.peer().ok_or(ErrorKind::NotConnected)?;
        Ok(SocketAddr::new(ip(node), port))
    }

    fn peer(&self) -> Option<(NodeId, u16)> {
        *self.peer.lock().expect("nothing panics with the lock")
    }

    /// Sends a datagram to the address to which it is connected.
    pub async fn send(&self, bytes: &[u8]) -> io::Result<usize> {
        self.send_to(bytes, self.peer_addr()?).await
    }

    /// Sends a datagram.
    pub async fn send_to(&self, bytes: &[u8], to: impl ToSocketAddrs) -> io::Result<usize> {
        let to = to.resolve()?;
        tokio::task::coop::consume_budget().await;
        self.try_send_to(bytes, to)
    }

    /// Polls for [`send_to`](Self::send_to), which is always ready.
    pub fn poll_send_to(
        &self,
        _: &mut Context<'_>,
        bytes: &[u8],
        to: SocketAddr,
    ) -> Poll<io::Result<usize>> {
        Poll::Ready(self.try_send_to(bytes, to))
    }

    /// Sends a datagram without waiting.
    pub fn try_send_to(&self, bytes: &[u8], to: SocketAddr) -> io::Result<usize> {
        if LARGEST < bytes.len() {
            let problem = format!("a datagram has at most {LARGEST} bytes, not {}", bytes.len());
            return Err(io::Error::new(ErrorKind::InvalidInput, problem));
        }
        let (node, from) = (address::node_at(to.ip())?, self.address.port());
        let packet = Packet::Datagram { from, to: to.port(), bytes: Bytes(bytes.to_vec()) };
        kernel::with(|kernel| kernel.outbox.push(Effect::Send(node, packet)));
        Ok(bytes.len())
    }

    /// Receives a datagram. Bytes that do not fit are lost.
    pub async fn recv(&self, buffer: &mut [u8]) -> io::Result<usize> {
        Ok(self.recv_from(buffer).await?.0)
    }

    /// Like [`recv`](Self::recv), with the address of the sender.
    pub async fn recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let mut buffer = ReadBuf::new(buffer);
        let from = poll_fn(|cx| self.poll_recv_from(cx, &mut buffer)).await?;
        Ok((buffer.filled().len(), from))
    }

    /// Polls for [`recv_from`](Self::recv_from).
    pub fn poll_recv_from(
        &self,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<SocketAddr>> {
        kernel::poll(cx, |kernel, waker| self.receive_in(kernel, waker, buffer))
    }

    /// Receives a datagram without waiting.
    pub fn try_recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let mut buffer = ReadBuf::new(buffer);
        let from =
            at_once(kernel::with(|kernel| self.receive_in(kernel, Waker::noop(), &mut buffer)))?;
        Ok((buffer.filled().len(), from))
    }

    /// Waits until a datagram has arrived.
    pub async fn readable(&self) -> io::Result<()> {
        let port = self.address.port();
        poll_fn(|cx| {
            kernel::poll(cx, |kernel, waker| {
                kernel.network.udp.poll_queue(port, waker).map(|_| Ok(()))
            })
        })
        .await
    }

    fn receive_in(
        &self,
        kernel: &mut Kernel,
        waker: &Waker,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<SocketAddr>> {
        let is_wanted = |datagram: &Datagram| self.peer().is_none_or(|peer| peer == datagram.from);
        loop {
            let queue = ready!(kernel.network.udp.poll_queue(self.address.port(), waker));
            if let Some(Datagram { from: (node, port), bytes }) =
                queue.pop_front().filter(is_wanted)
            {
                buffer.put_slice(&bytes[..bytes.len().min(buffer.remaining())]);
                return Poll::Ready(Ok(SocketAddr::new(ip(node), port)));
            }
        }
    }
}

impl Drop for UdpSocket {
    fn drop(&mut self) {
        kernel::try_with(|kernel| kernel.network.udp.unbind(self.address.port()));
    }
}
