//! Bound ports, each with a queue: of streams to accept, or of datagrams.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::task::{Poll, Waker};

use orrery::sim::NodeId;

use crate::kernel::Waiters;

/// The ports that the node chooses by itself (RFC 6335).
pub(super) const EPHEMERAL: RangeInclusive<u16> = 49152..=65535;
/// The longest queue.
const BACKLOG: usize = 1024;

pub(super) struct Ports<T> {
    local: NodeId,
    bound: BTreeMap<u16, Port<T>>,
}

struct Port<T> {
    /// Whether it is bound to the loopback address, which other nodes cannot reach.
    is_private: bool,
    queue: VecDeque<T>,
    waiters: Waiters,
}

impl<T> Ports<T> {
    pub(super) const fn new(local: NodeId) -> Self {
        Self { local, bound: BTreeMap::new() }
    }

    /// Binds the port of `address`, or a free one in place of 0. Returns the address with that port.
    pub(super) fn bind(&mut self, address: SocketAddr) -> io::Result<SocketAddr> {
        let mut wanted =
            if address.port() == 0 { EPHEMERAL } else { address.port()..=address.port() };
        let port =
            wanted.find(|port| !self.bound.contains_key(port)).ok_or(ErrorKind::AddrInUse)?;
        let is_private = address.ip().is_loopback();
        self.bound
            .insert(port, Port { is_private, queue: VecDeque::new(), waiters: Waiters::default() });
        Ok(SocketAddr::new(address.ip(), port))
    }

    /// Frees a port, and returns its queue.
    pub(super) fn unbind(&mut self, port: u16) -> VecDeque<T> {
        self.bound.remove(&port).map(|port| port.queue).unwrap_or_default()
    }

    /// Queues what the node `from` has sent. Returns whether the port took it.
    pub(super) fn offer(&mut self, from: NodeId, port: u16, item: T) -> bool {
        let Some(port) = self.bound.get_mut(&port) else { return false };
        if port.is_private && from != self.local || BACKLOG <= port.queue.len() {
            return false;
        }
        port.queue.push_back(item);
        port.waiters.wake();
        true
    }

    /// The queue of a bound port, once it is not empty.
    pub(super) fn poll_queue(&mut self, port: u16, waker: &Waker) -> Poll<&mut VecDeque<T>> {
        let port = self.bound.get_mut(&port).expect("a socket stays on the node that opened it");
        if port.queue.is_empty() { port.waiters.wait(waker) } else { Poll::Ready(&mut port.queue) }
    }
}
