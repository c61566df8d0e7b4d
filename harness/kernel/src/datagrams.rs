//! The kernel's side of UDP.

use std::collections::{BTreeSet, VecDeque};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use orrery_sim::NodeId;

use crate::sockets::{BACKLOG, State};
use crate::wire::{Bytes, Packet, Payload};
use crate::{Effect, Errno, Fd, Kernel, Ready, Setting};

/// The most bytes in a datagram over IPv4.
const LARGEST: usize = 65_507;

#[derive(Default)]
pub struct Mailbox {
    pub(crate) peer: Option<SocketAddr>,
    pub(crate) error: Option<Errno>,
    /// The address of its socket from before `connect`.
    pub(crate) bound: Option<SocketAddr>,
    /// Each with its sender.
    queue: VecDeque<(Vec<u8>, SocketAddr)>,
    groups: BTreeSet<IpAddr>,
}

impl Mailbox {
    pub(crate) fn readiness(&self) -> Ready {
        let readable = if self.queue.is_empty() { Ready::EMPTY } else { Ready::READABLE };
        Ready::WRITABLE | readable | self.error.map_or(Ready::EMPTY, |_| Ready::ERROR)
    }

    /// The length of the next datagram.
    pub(crate) fn unread(&self) -> usize {
        self.queue.front().map_or(0, |(bytes, _)| bytes.len())
    }

    pub(crate) fn take(&mut self, peeks: bool) -> io::Result<(Vec<u8>, SocketAddr)> {
        self.error.take().map_or(Ok(()), Errno::fail)?;
        let first = if peeks { self.queue.front().cloned() } else { self.queue.pop_front() };
        Ok(first.ok_or(Errno::WouldBlock)?)
    }
}

pub(crate) fn is_group(ip: IpAddr) -> bool {
    ip.is_multicast() || ip == Ipv4Addr::BROADCAST
}

impl Kernel {
    /// Undoes `connect`.
    pub fn disconnect_datagrams(&mut self, fd: Fd) -> io::Result<()> {
        let socket = self.sockets.get(fd)?;
        if let State::Datagrams(mailbox) = &mut socket.state {
            mailbox.peer = None;
            socket.local = mailbox.bound.take().unwrap_or(socket.local);
        }
        Ok(())
    }

    /// Joins or leaves a multicast group.
    pub fn set_member(&mut self, fd: Fd, group: IpAddr, joins: bool) -> io::Result<()> {
        let groups = match &mut self.sockets.get(fd)?.state {
            State::Datagrams(mailbox) if group.is_multicast() => &mut mailbox.groups,
            _ => return Errno::Invalid.fail(),
        };
        match joins {
            true if !groups.insert(group) => Errno::AddressInUse.fail(),
            false if !groups.remove(&group) => Err(ErrorKind::AddrNotAvailable.into()),
            _ => Ok(()),
        }
    }

    pub(crate) fn send_datagram(
        &mut self,
        fd: Fd,
        bytes: &[u8],
        to: SocketAddr,
    ) -> io::Result<usize> {
        if LARGEST < bytes.len() {
            return Errno::MessageTooLong.fail();
        }
        let [from, to] = self.route(fd, to)?;
        let (socket, group) = (self.sockets.get(fd)?, Some(to.ip()).filter(|ip| is_group(*ip)));
        let comes_back = match group {
            Some(IpAddr::V4(Ipv4Addr::BROADCAST)) if !socket.has(Setting::Broadcast) => {
                return Errno::Denied.fail();
            }
            Some(IpAddr::V4(Ipv4Addr::BROADCAST)) | None => true,
            Some(IpAddr::V4(_)) => socket.has(Setting::MulticastLoopV4),
            Some(IpAddr::V6(_)) => socket.has(Setting::MulticastLoopV6),
        };
        let nodes = match group {
            Some(_) => 1..=self.hosts.count,
            None => self.hosts.node_at(to.ip()).map(|node| node.0..=node.0)?,
        };
        for node in nodes.map(NodeId) {
            if node != self.hosts.own {
                let bytes = Payload::new(group, Bytes(bytes.to_vec()));
                let packet = Packet::Datagram { from: from.port(), to: to.port(), bytes };
                self.outbox.push(Effect::Send(node, packet));
            } else if comes_back && !self.take_datagram(from, to, bytes) {
                self.refuse_datagram(from.port(), to);
            }
        }
        Ok(bytes.len())
    }

    /// Queues a datagram. Returns false if its sender is to learn that the port is closed.
    pub(crate) fn take_datagram(&mut self, from: SocketAddr, to: SocketAddr, bytes: &[u8]) -> bool {
        for socket in self.sockets.all().filter(|socket| socket.is_at(to)) {
            let State::Datagrams(mailbox) = &mut socket.state else { continue };
            let is_member = !to.ip().is_multicast() || mailbox.groups.contains(&to.ip());
            if !is_member || mailbox.peer.is_some_and(|peer| peer != from) {
                continue;
            }
            if mailbox.queue.len() < BACKLOG {
                mailbox.queue.push_back((bytes.to_vec(), from));
                socket.waiters.wake();
            }
            if !is_group(to.ip()) {
                return true;
            }
        }
        is_group(to.ip())
    }

    /// Tells the socket at `port` that `closed` is closed, if it is connected to that address.
    pub(crate) fn refuse_datagram(&mut self, port: u16, closed: SocketAddr) {
        for socket in self.sockets.all().filter(|socket| socket.local.port() == port) {
            if let State::Datagrams(mailbox) = &mut socket.state
                && mailbox.peer == Some(closed)
            {
                mailbox.error = Some(Errno::Refused);
                socket.waiters.wake();
            }
        }
    }
}
