//! The socket of UDP.

use std::future::poll_fn;
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::task::{Context, Poll};

use orrery_kernel::Kernel;
use tokio::io::{Interest, ReadBuf};

use super::ToSocketAddrs;
use super::socket::{first, options, readiness};
use crate::kernel::Owned;

/// Like `tokio::net::UdpSocket`. All nodes are in one local network, so broadcast and multicast reach them.
#[derive(Debug)]
pub struct UdpSocket {
    socket: Owned,
}

impl UdpSocket {
    /// Opens a socket at this address. Other nodes cannot reach a loopback address.
    pub async fn bind(address: impl ToSocketAddrs) -> io::Result<Self> {
        Ok(Self { socket: Owned::bound(true, &address)? })
    }

    /// Takes a socket that this node has opened. This needs Linux with glibc.
    pub fn from_std(socket: std::net::UdpSocket) -> io::Result<Self> {
        Ok(Self { socket: Owned::from_std(socket)? })
    }

    /// Sets the address to which [`send`](Self::send) sends. Datagrams from others are discarded.
    pub async fn connect(&self, address: impl ToSocketAddrs) -> io::Result<()> {
        first(&address, |address| self.socket.call(|kernel, fd| kernel.connect(fd, address)))
    }

    readiness!();

    options! {
        broadcast set_broadcast Broadcast bool, "Allows sending to 255.255.255.255.";
        multicast_loop_v4 set_multicast_loop_v4 MulticastLoopV4 bool, "Whether its multicast over IPv4 also reaches this node.";
        multicast_loop_v6 set_multicast_loop_v6 MulticastLoopV6 bool, "Whether its multicast over IPv6 also reaches this node.";
        ttl set_ttl Ttl u32, "Has no effect.";
    }

    /// Receives what is sent to `group`.
    pub fn join_multicast_v4(&self, group: Ipv4Addr, _interface: Ipv4Addr) -> io::Result<()> {
        self.socket.call(|kernel, fd| kernel.set_member(fd, group.into(), true))
    }

    /// Receives what is sent to `group`.
    pub fn join_multicast_v6(&self, group: &Ipv6Addr, _interface: u32) -> io::Result<()> {
        self.socket.call(|kernel, fd| kernel.set_member(fd, (*group).into(), true))
    }

    /// No longer receives what is sent to `group`.
    pub fn leave_multicast_v4(&self, group: Ipv4Addr, _interface: Ipv4Addr) -> io::Result<()> {
        self.socket.call(|kernel, fd| kernel.set_member(fd, group.into(), false))
    }

    /// No longer receives what is sent to `group`.
    pub fn leave_multicast_v6(&self, group: &Ipv6Addr, _interface: u32) -> io::Result<()> {
        self.socket.call(|kernel, fd| kernel.set_member(fd, (*group).into(), false))
    }

    /// Removes the error that the next call would return.
    pub fn take_error(&self) -> io::Result<Option<io::Error>> {
        self.socket.call(Kernel::take_error)
    }

    /// Sends a datagram to the address to which it is connected.
    pub async fn send(&self, bytes: &[u8]) -> io::Result<usize> {
        poll_fn(|cx| self.poll_send(cx, bytes)).await
    }

    /// Polls for [`send`](Self::send).
    pub fn poll_send(&self, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.socket.poll(cx, |kernel, fd| kernel.send(fd, bytes, None))
    }

    /// Like [`send`](Self::send), without waiting.
    pub fn try_send(&self, bytes: &[u8]) -> io::Result<usize> {
        self.socket.call(|kernel, fd| kernel.send(fd, bytes, None))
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
        self.socket.call(|kernel, fd| kernel.send(fd, bytes, Some(to)))
    }

    /// Polls for [`writable`](Self::writable).
    pub fn poll_send_ready(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket.poll_ready(cx, Interest::WRITABLE).map_ok(drop)
    }

    /// Polls for [`readable`](Self::readable).
    pub fn poll_recv_ready(&self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.socket.poll_ready(cx, Interest::READABLE).map_ok(drop)
    }

    /// Receives a datagram. Bytes that do not fit are lost.
    pub async fn recv(&self, buffer: &mut [u8]) -> io::Result<usize> {
        Ok(self.recv_from(buffer).await?.0)
    }

    /// Polls for [`recv`](Self::recv).
    pub fn poll_recv(
        &self,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.poll_recv_from(cx, buffer).map_ok(drop)
    }

    /// Like [`recv`](Self::recv), without waiting.
    pub fn try_recv(&self, buffer: &mut [u8]) -> io::Result<usize> {
        Ok(self.try_recv_from(buffer)?.0)
    }

    /// Like [`recv`](Self::recv), with the address of the sender.
    pub async fn recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        self.socket.receive(buffer, false).await
    }

    /// Like [`recv_from`](Self::recv_from), but the datagram stays.
    pub async fn peek_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        self.socket.receive(buffer, true).await
    }

    /// Polls for [`recv_from`](Self::recv_from).
    pub fn poll_recv_from(
        &self,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<SocketAddr>> {
        self.socket.poll_receive(cx, buffer, false)
    }

    /// Receives a datagram without waiting.
    pub fn try_recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        self.socket.try_receive(buffer)
    }
}
