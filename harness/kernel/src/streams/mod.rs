//! The kernel's side of TCP.
//!
//! The engine tells both nodes when their connection breaks, but real TCP tells a program nothing. So its streams are then only
//! [lost](Phase::Lost). A program learns that from bytes that are sent again, from keepalive, or from a peer that has survived.

mod pipe;
mod receipts;
mod segments;
mod timeouts;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{Shutdown, SocketAddr};
use std::time::Duration;

use orrery_sim::NodeId;

use crate::wire::{Bytes, Flow, Packet, Scope};
use crate::{Boot, Effect, Errno, Options, Ready, Waiter, Waiters, one_in};
use pipe::Pipe;
pub use receipts::Receipt;
use segments::LOOPBACK_SEGMENT;

/// How many bytes a writer may be ahead of the reader. Linux lets its buffers grow to megabytes (tcp(7), `tcp_wmem`).
const WINDOW: u64 = 2 << 20;
/// The same for a pipe (pipe(7)).
const PIPE_WINDOW: u64 = 64 << 10;
/// How long Linux tries to reach a peer by default.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(127);
/// How long a write to a peer that cannot be reached takes to fail.
const WRITE_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a peer's machine takes to answer that a stream or a listener is gone.
const ROUND_TRIP: Duration = Duration::from_millis(20);
/// One in so many reads returns only a part of what it could.
const SHORT_READS: u64 = 4;
/// A pipe takes so many bytes whole or not at all: `PIPE_BUF`.
pub(crate) const ATOMIC_WRITE: usize = 4096;

/// This node's end of a stream: the peer, and the flow to it.
pub(crate) type Key = (NodeId, Flow);

pub(crate) struct Streams {
    own: NodeId,
    now: Duration,
    has_short_reads: bool,
    /// Whether the streams are [watched](timeouts). A lost stream then goes on sending, and learns of its loss from the peer's reset or
    /// from a timeout.
    times_out: bool,
    unsent_receipts: BTreeMap<Key, Receipt>,
    open: BTreeMap<Key, Stream>,
    /// When streams will fail, and how.
    doomed: BTreeMap<Key, (Duration, Errno)>,
    /// The streams that give up on a silent peer.
    watched: BTreeMap<Key, timeouts::Watch>,
    /// Every stream that was ever offered to a listener, so that a copy of its first packet opens no second one.
    offered: BTreeSet<Key>,
    peers: BTreeMap<NodeId, Peer>,
    /// The name of the last stream that this node opened.
    last: (u32, u32),
}

#[derive(Default)]
struct Peer {
    is_connected: bool,
    /// Whether its process has ended, while its machine answers.
    is_killed: bool,
    had_stream: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// Its first packet waits until the peer is reachable.
    Unsent,
    Connecting,
    Open,
    /// Nothing arrives any more in either direction, but the program does not know.
    Lost,
    Failed,
}

pub(crate) struct Stream {
    /// The addresses of this end and of the other.
    pub(crate) ends: [SocketAddr; 2],
    /// The error that the program has not been told yet.
    pub(crate) error: Option<Errno>,
    /// Whether it stands for a pipe or a pair of Unix sockets, whose bytes are not split into packets.
    is_pipe: bool,
    phase: Phase,
    window: u64,
    incoming: Pipe,
    /// How many unread bytes the program knows of, from a peek or from `FIONREAD`.
    known: usize,
    /// How many bytes were written, and how many of them the peer has read.
    written: u64,
    acknowledged: u64,
    /// When the last packet arrived.
    heard: Duration,
    receipts: receipts::Receipts,
    reads: bool,
    writes: bool,
    waiters: Waiters,
}

impl Stream {
    fn new(phase: Phase, ends: [SocketAddr; 2], now: Duration) -> Self {
        Self {
            ends,
            error: None,
            is_pipe: false,
            phase,
            window: WINDOW,
            incoming: Pipe::default(),
            known: 0,
            written: 0,
            acknowledged: 0,
            heard: now,
            receipts: receipts::Receipts::default(),
            reads: true,
            writes: true,
            waiters: Waiters::default(),
        }
    }

    pub(crate) const fn make_pipe(&mut self) {
        self.is_pipe = true;
        self.window = PIPE_WINDOW;
    }

    const fn is_established(&self) -> bool {
        matches!(self.phase, Phase::Open | Phase::Lost)
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.phase == Phase::Failed
    }

    pub(crate) fn peer(&self) -> Option<SocketAddr> {
        self.is_established().then_some(self.ends[1])
    }

    pub(crate) fn unread(&mut self) -> usize {
        self.known = self.incoming.unread().len();
        self.known
    }

    const fn room(&self) -> usize {
        let room = (self.acknowledged + self.window - self.written) as usize;
        if !self.is_established() || self.is_pipe && room < ATOMIC_WRITE { 0 } else { room }
    }

    fn has_ended(&self) -> bool {
        self.incoming.is_complete() || !self.reads || self.phase == Phase::Failed
    }

    /// Whether both directions have ended.
    pub(crate) fn is_shut_down(&self) -> bool {
        self.has_ended() && !self.writes
    }

    fn fail(&mut self, error: Errno) {
        self.error = Some(match (self.phase, error) {
            (Phase::Failed, _) => return,
            (Phase::Unsent | Phase::Connecting, Errno::Reset) => Errno::Refused,
            (_, Errno::Reset) if self.incoming.is_complete() => Errno::BrokenPipe,
            _ => error,
        });
        self.phase = Phase::Failed;
        self.waiters.wake();
    }

    pub(crate) fn readiness(&mut self, waiter: Waiter<'_>) -> Ready {
        self.waiters.add(waiter);
        let when = |condition, ready| if condition { ready } else { Ready::EMPTY };
        when(!self.incoming.unread().is_empty(), Ready::READABLE)
            | when(self.has_ended(), Ready::READABLE | Ready::READ_CLOSED)
            | when(0 < self.room() || !self.writes, Ready::WRITABLE)
            | when(self.phase == Phase::Failed, Ready::WRITABLE | Ready::WRITE_CLOSED)
            | when(self.error.is_some(), Ready::ERROR)
    }
}

pub(crate) const fn reset((peer, flow): Key) -> Effect {
    Effect::Send(peer, Packet::Reset { flow: Scope::Stream(flow) })
}

impl Streams {
    pub(crate) fn new(boot: &Boot, options: Options) -> Self {
        Self {
            own: boot.id,
            now: Duration::ZERO,
            has_short_reads: options.has_short_reads,
            times_out: options.is_like_linux,
            unsent_receipts: BTreeMap::new(),
            open: BTreeMap::new(),
            doomed: BTreeMap::new(),
            watched: BTreeMap::new(),
            offered: BTreeSet::new(),
            peers: BTreeMap::new(),
            last: (boot.incarnation, 0),
        }
    }

    fn insert(&mut self, key: Key, phase: Phase, ends: [SocketAddr; 2]) {
        let mut stream = Stream::new(phase, ends, self.now);
        stream.receipts.are_used = key.0 != self.own;
        self.open.insert(key, stream);
    }

    pub(crate) fn get(&mut self, key: Key) -> &mut Stream {
        self.open.get_mut(&key).expect("a stream lives as long as its socket")
    }

    fn peer(&mut self, peer: NodeId) -> &mut Peer {
        self.peers.entry(peer).or_default()
    }

    fn keys(&self, peer: NodeId, phase: Phase) -> Vec<Key> {
        let streams = self.open.iter().filter(|(key, it)| key.0 == peer && it.phase == phase);
        streams.map(|(key, _)| *key).collect()
    }

    /// Lets a stream fail after this time, unless it does earlier.
    fn doom(&mut self, key: Key, after: Duration, error: Errno) {
        let at = self.now.saturating_add(after);
        if self.doomed.get(&key).is_none_or(|(known, _)| at < *known) {
            self.doomed.insert(key, (at, error));
        }
    }

    pub(crate) fn deadline(&self) -> Option<Duration> {
        self.doomed.values().map(|(at, _)| *at).min()
    }

    pub(crate) fn advance(&mut self, now: Duration) {
        self.now = now;
        for (key, (_, error)) in self.doomed.extract_if(.., |_, (at, _)| *at <= now) {
            self.open.entry(key).and_modify(|stream| stream.fail(error));
        }
    }

    pub(crate) fn connected(&mut self, node: NodeId, outbox: &mut Vec<Effect>) {
        let peer = self.peer(node);
        peer.is_killed = false;
        // The connection outlives the peer's processes.
        let was_kept = std::mem::replace(&mut peer.is_connected, true);
        if peer.had_stream && !was_kept {
            outbox.push(Effect::Send(node, Packet::Reset { flow: Scope::Interrupted }));
        }
        self.retry(node, outbox);
    }

    pub(crate) fn disconnected(&mut self, peer: NodeId, outbox: &mut Vec<Effect>) {
        self.peer(peer).is_connected = false;
        self.lose_silently(peer, outbox);
    }

    /// The peer has survived an interruption, and has given up the streams from before it.
    pub(crate) fn interrupted(&mut self, peer: NodeId) {
        for key in self.keys(peer, Phase::Lost) {
            self.get(key).fail(Errno::Reset);
        }
    }

    /// Lets a lost stream fail when its keepalive would notice.
    pub(crate) fn probe(&mut self, key: Key, [idle, probing]: [Duration; 2]) {
        let Stream { phase: Phase::Lost, heard, .. } = *self.get(key) else { return };
        let first = (heard + idle).saturating_sub(self.now);
        if self.peer(key.0).is_connected {
            self.doom(key, first + ROUND_TRIP, Errno::Reset);
        } else {
            self.doom(key, first.saturating_add(probing), Errno::TimedOut);
        }
    }

    pub(crate) fn receive(&mut self, key: Key, packet: Packet, outbox: &mut Vec<Effect>) {
        let is_reset = matches!(packet, Packet::Reset { .. });
        let is_live = |stream: &&mut Stream| match stream.phase {
            Phase::Failed => false,
            Phase::Lost => is_reset && stream.receipts.are_used,
            Phase::Unsent | Phase::Connecting | Phase::Open => true,
        };
        let Some(stream) = self.open.get_mut(&key).filter(is_live) else {
            if matches!(packet, Packet::Data { .. } | Packet::Accept { .. }) {
                outbox.push(reset(key));
            }
            return;
        };
        if stream.is_abandoned_by_peer() && !is_reset {
            return;
        }
        if let Some(watch) = self.watched.get_mut(&key) {
            watch.note_answer(self.now, stream);
        }
        match packet {
            // A probe of keepalive.
            Packet::Data { bytes, .. } if bytes.0.is_empty() => {
                let offset = stream.incoming.reported;
                outbox.push(Effect::Send(key.0, Packet::Window { flow: key.1, offset }));
            }
            Packet::Reset { .. } => return stream.fail(Errno::Reset),
            Packet::Data { offset, bytes, .. } => stream.incoming.arrive(offset, bytes.0),
            Packet::Close { offset, .. } => stream.incoming.end_at(offset),
            Packet::Window { offset, .. } => stream.acknowledged = stream.acknowledged.max(offset),
            Packet::Accept { .. } | Packet::Connect { .. } | Packet::Datagram { .. } => {}
        }
        stream.phase = Phase::Open;
        stream.heard = self.now;
        stream.waiters.wake();
        self.acknowledge(key, false);
    }

    /// Whether the peer offers this stream for the first time. It resets one that was lost meanwhile.
    pub(crate) fn is_new(&mut self, key: Key, outbox: &mut Vec<Effect>) -> bool {
        if self.open.get(&key).is_some_and(|it| it.phase == Phase::Lost) {
            outbox.push(reset(key));
        }
        self.offered.insert(key)
    }

    pub(crate) fn accept(
        &mut self,
        key @ (peer, flow): Key,
        ends: [SocketAddr; 2],
        outbox: &mut Vec<Effect>,
    ) {
        self.peer(peer).had_stream = true;
        self.insert(key, Phase::Open, ends);
        self.get(key).receipts.is_queued = true;
        self.acknowledge(key, false);
        outbox.push(Effect::Send(peer, Packet::Accept { flow }));
    }

    pub(crate) fn open(&mut self, peer: NodeId, ends: [SocketAddr; 2]) -> Key {
        self.last.1 += 1;
        let flow = Flow {
            port: ends[1].port(),
            client_port: ends[0].port(),
            stream: self.last,
            to_server: true,
        };
        self.insert((peer, flow), Phase::Unsent, ends);
        (peer, flow)
    }

    /// Sends the first packet of a stream, if its peer can answer.
    pub(crate) fn connect(&mut self, key @ (node, flow): Key, outbox: &mut Vec<Effect>) {
        let peer = self.peer(node);
        if peer.is_killed {
            self.doom(key, ROUND_TRIP, Errno::Refused);
        } else if peer.is_connected {
            peer.had_stream = true;
            self.get(key).phase = Phase::Connecting;
            outbox.push(Effect::Send(node, Packet::Connect { flow }));
        } else {
            self.doom(key, CONNECT_TIMEOUT, Errno::TimedOut);
        }
    }

    /// Up to `most` bytes, or none at the end of the stream, and their sender.
    pub(crate) fn read(
        &mut self,
        key @ (peer, flow): Key,
        most: usize,
        peeks: bool,
        outbox: &mut Vec<Effect>,
    ) -> io::Result<(Vec<u8>, SocketAddr)> {
        let may_be_short = self.has_short_reads && !peeks;
        let stream = self.get(key);
        let unread = stream.incoming.unread().len();
        if unread == 0 && !stream.incoming.is_complete() {
            stream.error.take().map_or(Ok(()), Errno::fail)?;
            if !stream.has_ended() {
                return Errno::WouldBlock.fail();
            }
        }
        let mut count = unread.min(most);
        if count > 1 && may_be_short && !stream.is_pipe && one_in(SHORT_READS) {
            count = 1 + crate::random() as usize % count;
            // To the program, the rest arrives now.
            stream.waiters.wake();
        } else if !peeks && !stream.is_pipe && count > LOOPBACK_SEGMENT.max(stream.known) {
            // Within a machine, no packets travel that could be split.
            count = segments::draw_first_part(count, LOOPBACK_SEGMENT).max(stream.known);
            stream.waiters.wake();
        }
        stream.known =
            if peeks { stream.known.max(count) } else { stream.known.saturating_sub(count) };
        let bytes = stream.incoming.unread()[..count].to_vec();
        if !peeks
            && let Some(offset) = stream.incoming.consume(count, stream.window)
            && stream.phase == Phase::Open
        {
            outbox.push(Effect::Send(peer, Packet::Window { flow, offset }));
        }
        let sender = stream.ends[1];
        if count > 0 && stream.phase == Phase::Open {
            self.acknowledge(key, false);
        }
        Ok((bytes, sender))
    }

    /// Sends the bytes for which there is room. They join the last effect if that wrote to the same stream.
    pub(crate) fn write(
        &mut self,
        key @ (peer, flow): Key,
        more: &[u8],
        outbox: &mut Vec<Effect>,
    ) -> io::Result<usize> {
        let stream = self.get(key);
        if stream.phase == Phase::Failed || !stream.writes {
            return stream.error.take().unwrap_or(Errno::BrokenPipe).fail();
        }
        let more = match stream.room() {
            _ if more.is_empty() => return Ok(0),
            0 => return Errno::WouldBlock.fail(),
            room => &more[..room.min(more.len())],
        };
        let offset = stream.written;
        stream.written += more.len() as u64;
        let is_lost = stream.phase == Phase::Lost;
        match outbox.last_mut() {
            _ if is_lost && !self.times_out => self.send_in_vain(key),
            Some(Effect::Send(to, Packet::Data { flow, bytes, .. })) if (*to, *flow) == key => {
                bytes.0.extend_from_slice(more);
            }
            _ => {
                let bytes = Bytes(more.to_vec());
                outbox.push(Effect::Send(peer, Packet::Data { flow, offset, bytes }));
            }
        }
        self.note_write(key);
        Ok(more.len())
    }

    fn note_write(&mut self, key: Key) {
        if let Some(watch) = self.watched.get_mut(&key) {
            watch.note_write(self.now);
        }
        if self.peer(key.0).is_killed && self.get(key).is_unacknowledged() {
            self.doom(key, ROUND_TRIP, Errno::Reset);
        }
    }

    fn send_in_vain(&mut self, key: Key) {
        let peer = self.peer(key.0);
        let after = if peer.is_connected || peer.is_killed { ROUND_TRIP } else { WRITE_TIMEOUT };
        self.doom(key, after, Errno::Reset);
    }

    pub(crate) fn shut_down(
        &mut self,
        key @ (peer, flow): Key,
        how: Shutdown,
        outbox: &mut Vec<Effect>,
    ) {
        let stream = self.get(key);
        stream.reads &= how == Shutdown::Write;
        stream.waiters.wake();
        if how == Shutdown::Read || !std::mem::take(&mut stream.writes) {
            return;
        }
        let offset = stream.written;
        let phase = stream.phase;
        match phase {
            Phase::Connecting | Phase::Open => {
                outbox.push(Effect::Send(peer, Packet::Close { flow, offset }));
            }
            Phase::Lost if self.times_out => self.retransmit(key, outbox),
            Phase::Lost => self.send_in_vain(key),
            Phase::Unsent | Phase::Failed => {}
        }
        self.note_write(key);
    }

    /// Closes a stream. If the program has left bytes unread, that resets it, as on Linux.
    pub(crate) fn close(&mut self, key: Key, resets: bool, outbox: &mut Vec<Effect>) {
        if self.get(key).phase == Phase::Connecting {
            self.acknowledge(key, true);
        }
        let stream = self.get(key);
        if stream.phase == Phase::Open && (resets || !stream.incoming.unread().is_empty()) {
            outbox.push(reset(key));
        } else {
            self.shut_down(key, Shutdown::Both, outbox);
        }
        self.open.remove(&key);
        self.watched.remove(&key);
        self.doomed.remove(&key);
    }
}
