//! The kernel's side of TCP.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::task::{Poll, Waker};

use orrery::sim::NodeId;

use super::pipe::{Pipe, WINDOW};
use super::ports::Ports;
use crate::kernel::{Effect, Waiters};
use crate::wire::{Bytes, Flow, Packet};

/// This node's end of a stream: the peer, and the flow to it.
pub(super) type Key = (NodeId, Flow);

pub(crate) struct Streams {
    pub(super) listeners: Ports<Key>,
    open: BTreeMap<Key, Stream>,
    /// Every stream that was ever offered to a listener, so that a copy of its first packet opens no second one.
    offered: BTreeSet<Key>,
    /// The nodes to which the engine has a connection, and this one.
    reachable: BTreeSet<NodeId>,
    /// The name of the last stream that this node opened.
    last: (u32, u32),
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Phase {
    /// Its first packet waits until the peer is reachable.
    Unsent,
    Connecting,
    #[default]
    Open,
    Reset,
}

#[derive(Default)]
struct Stream {
    phase: Phase,
    incoming: Pipe,
    /// How many bytes were written, and how many of them the peer has read.
    written: u64,
    acknowledged: u64,
    is_shut_down: bool,
    readers: Waiters,
    writers: Waiters,
}

impl Stream {
    fn enter(&mut self, phase: Phase) {
        self.phase = phase;
        self.readers.wake();
        self.writers.wake();
    }
}

impl Streams {
    pub(super) fn new(local: NodeId, incarnation: u32) -> Self {
        Self {
            listeners: Ports::new(local),
            open: BTreeMap::new(),
            offered: BTreeSet::new(),
            reachable: BTreeSet::from([local]),
            last: (incarnation, 0),
        }
    }

    pub(crate) fn connected(&mut self, peer: NodeId, outbox: &mut Vec<Effect>) {
        self.reachable.insert(peer);
        for (&(to, flow), stream) in &mut self.open {
            if to == peer && stream.phase == Phase::Unsent {
                stream.enter(Phase::Connecting);
                outbox.push(Effect::Send(peer, Packet::Connect { flow }));
            }
        }
    }

    pub(crate) fn disconnected(&mut self, peer: NodeId) {
        self.reachable.remove(&peer);
        for ((to, _), stream) in &mut self.open {
            if *to == peer && stream.phase != Phase::Unsent {
                stream.enter(Phase::Reset);
            }
        }
    }

    pub(super) fn receive(&mut self, from: NodeId, packet: Packet, outbox: &mut Vec<Effect>) {
        let flow = match packet {
            Packet::Connect { flow } => return self.offer((from, flow.reversed()), outbox),
            Packet::Accept { flow }
            | Packet::Data { flow, .. }
            | Packet::Window { flow, .. }
            | Packet::Close { flow, .. }
            | Packet::Reset { flow } => flow.reversed(),
            Packet::Datagram { .. } => return,
        };
        let stream = self.open.get_mut(&(from, flow));
        let Some(stream) = stream.filter(|stream| stream.phase != Phase::Reset) else {
            if matches!(packet, Packet::Data { .. }) {
                outbox.push(Effect::Send(from, Packet::Reset { flow }));
            }
            return;
        };
        match packet {
            Packet::Reset { .. } => return stream.enter(Phase::Reset),
            Packet::Data { offset, bytes, .. } => stream.incoming.arrive(offset, bytes.0),
            Packet::Close { offset, .. } => stream.incoming.end_at(offset),
            Packet::Window { offset, .. } => stream.acknowledged = stream.acknowledged.max(offset),
            Packet::Accept { .. } | Packet::Connect { .. } | Packet::Datagram { .. } => {}
        }
        stream.enter(Phase::Open);
    }

    /// Answers a peer that connects.
    fn offer(&mut self, key @ (peer, flow): Key, outbox: &mut Vec<Effect>) {
        if !self.offered.insert(key) {
            return;
        }
        if self.listeners.offer(peer, flow.port, key) {
            self.open.insert(key, Stream::default());
            outbox.push(Effect::Send(peer, Packet::Accept { flow }));
        } else {
            outbox.push(Effect::Send(peer, Packet::Reset { flow }));
        }
    }

    pub(super) fn is_reachable(&self, peer: NodeId) -> bool {
        self.reachable.contains(&peer)
    }

    pub(super) fn connect(&mut self, peer: NodeId, port: u16, outbox: &mut Vec<Effect>) -> Key {
        self.last.1 += 1;
        let flow = Flow { port, stream: self.last, to_server: true };
        let phase = if self.is_reachable(peer) { Phase::Connecting } else { Phase::Unsent };
        if phase == Phase::Connecting {
            outbox.push(Effect::Send(peer, Packet::Connect { flow }));
        }
        self.open.insert((peer, flow), Stream { phase, ..Stream::default() });
        (peer, flow)
    }

    fn stream(&mut self, key: Key) -> &mut Stream {
        self.open.get_mut(&key).expect("a socket stays on the node that opened it")
    }

    pub(super) fn poll_connected(&mut self, key: Key, waker: &Waker) -> Poll<io::Result<()>> {
        let stream = self.stream(key);
        match stream.phase {
            Phase::Unsent | Phase::Connecting => stream.writers.wait(waker),
            Phase::Open => Poll::Ready(Ok(())),
            Phase::Reset => Poll::Ready(Err(ErrorKind::ConnectionRefused.into())),
        }
    }

    /// The bytes that can be read; none at the end of the stream.
    pub(super) fn poll_unread(&mut self, key: Key, waker: &Waker) -> Poll<io::Result<&[u8]>> {
        let stream = self.stream(key);
        if !stream.incoming.unread().is_empty() || stream.incoming.is_complete() {
            Poll::Ready(Ok(stream.incoming.unread()))
        } else if stream.phase == Phase::Reset {
            Poll::Ready(Err(ErrorKind::ConnectionReset.into()))
        } else {
            stream.readers.wait(waker)
        }
    }

    /// Removes bytes that the program has read.
    pub(super) fn consume(
        &mut self,
        key @ (peer, flow): Key,
        count: usize,
        outbox: &mut Vec<Effect>,
    ) {
        let stream = self.stream(key);
        if let Some(offset) = stream.incoming.consume(count).filter(|_| stream.phase == Phase::Open)
        {
            outbox.push(Effect::Send(peer, Packet::Window { flow, offset }));
        }
    }

    /// How many bytes can be written, once there is room for any.
    pub(super) fn poll_room(&mut self, key: Key, waker: &Waker) -> Poll<io::Result<usize>> {
        let stream = self.stream(key);
        if stream.phase == Phase::Reset || stream.is_shut_down {
            return Poll::Ready(Err(ErrorKind::BrokenPipe.into()));
        }
        match stream.acknowledged + WINDOW - stream.written {
            0 => stream.writers.wait(waker),
            room => Poll::Ready(Ok(room as usize)),
        }
    }

    /// Sends bytes for which there is room. They join the last effect if that wrote to the same stream.
    pub(super) fn write(&mut self, key @ (peer, flow): Key, more: &[u8], outbox: &mut Vec<Effect>) {
        let stream = self.stream(key);
        let offset = stream.written;
        stream.written += more.len() as u64;
        match outbox.last_mut() {
            Some(Effect::Send(to, Packet::Data { flow, bytes, .. })) if (*to, *flow) == key => {
                bytes.0.extend_from_slice(more);
            }
            _ if more.is_empty() => {}
            _ => {
                let bytes = Bytes(more.to_vec());
                outbox.push(Effect::Send(peer, Packet::Data { flow, offset, bytes }));
            }
        }
    }

    /// Ends the flow to the peer.
    pub(super) fn shut_down(&mut self, key @ (peer, flow): Key, outbox: &mut Vec<Effect>) {
        let Some(stream) = self.open.get_mut(&key) else { return };
        let was_shut_down = std::mem::replace(&mut stream.is_shut_down, true);
        if !was_shut_down && matches!(stream.phase, Phase::Connecting | Phase::Open) {
            outbox.push(Effect::Send(peer, Packet::Close { flow, offset: stream.written }));
        }
    }

    /// Closes a stream. If the program has left bytes unread, that resets it, as on Linux.
    pub(super) fn close(&mut self, key: Key, outbox: &mut Vec<Effect>) {
        if self.open.get_mut(&key).is_some_and(|stream| !stream.incoming.unread().is_empty()) {
            return self.reset(key, outbox);
        }
        self.shut_down(key, outbox);
        self.open.remove(&key);
    }

    pub(super) fn reset(&mut self, key @ (peer, flow): Key, outbox: &mut Vec<Effect>) {
        if self.open.remove(&key).is_some_and(|stream| stream.phase == Phase::Open) {
            outbox.push(Effect::Send(peer, Packet::Reset { flow }));
        }
    }
}
