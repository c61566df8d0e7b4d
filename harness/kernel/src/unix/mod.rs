//! Pipes and Unix sockets, by pipe(7) and unix(7). A write puts its bytes straight into the other end.

mod envelopes;
mod fifos;

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::net::Shutdown;

use crate::sockets::BACKLOG;
use crate::streams::ATOMIC_WRITE;
use crate::{Errno, Fd, Kernel, Ready, State, Waiter, Waiters};

/// How many unread bytes an end holds, by the defaults of Linux.
const PIPE_CAPACITY: usize = 64 << 10;
const SOCKET_CAPACITY: usize = 208 << 10;

pub(crate) type EndId = u64;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Domain {
    Internet,
    Unix,
    Pipe,
}

/// Those of sockets have the numbers of `SOCK_STREAM`, `SOCK_DGRAM` and `SOCK_SEQPACKET` on Linux.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Kind {
    #[default]
    Stream = 1,
    Datagrams = 2,
    Packets = 5,
    PipeReader,
    PipeWriter,
}

impl Kind {
    const fn is_pipe(self) -> bool {
        matches!(self, Self::PipeReader | Self::PipeWriter)
    }

    const fn has_messages(self) -> bool {
        matches!(self, Self::Datagrams | Self::Packets)
    }
}

#[derive(Default)]
pub(crate) struct End {
    pub(crate) kind: Kind,
    pub(crate) error: Option<Errno>,
    /// The ends that it has yet to accept, if it listens.
    pub(crate) backlog: Option<VecDeque<EndId>>,
    name: Vec<u8>,
    /// It stays when the peer is closed.
    peer: Option<EndId>,
    peer_name: Vec<u8>,
    unread: VecDeque<u8>,
    /// The lengths of the messages in these bytes.
    lengths: VecDeque<usize>,
    /// How many bytes of a stream, or else messages, were read.
    taken: usize,
    envelopes: VecDeque<envelopes::Envelope>,
    is_read_closed: bool,
    is_write_closed: bool,
    waiters: Waiters,
}

impl End {
    fn room(&self) -> usize {
        let capacity = if self.kind.is_pipe() { PIPE_CAPACITY } else { SOCKET_CAPACITY };
        if self.lengths.len() < BACKLOG { capacity.saturating_sub(self.unread.len()) } else { 0 }
    }

    /// Whether others than its peer can send to it.
    fn has_any_sender(&self) -> bool {
        self.kind == Kind::Datagrams && !self.name.is_empty()
    }

    fn has_input(&self) -> bool {
        !self.unread.is_empty() || !self.lengths.is_empty()
    }

    fn shut_down(&mut self, reading: bool, writing: bool) {
        self.is_read_closed |= reading;
        self.is_write_closed |= writing;
        self.waiters.wake();
    }
}

#[derive(Default)]
pub(crate) struct Ends {
    open: BTreeMap<EndId, End>,
    names: BTreeMap<Vec<u8>, EndId>,
    last: EndId,
    /// The open named pipes, by the numbers of their files.
    fifos: BTreeMap<u64, fifos::Fifo>,
    unloaded: Vec<Fd>,
}

impl Ends {
    fn add(&mut self, kind: Kind) -> EndId {
        self.last += 1;
        self.open.insert(self.last, End { kind, ..End::default() });
        self.last
    }

    pub(crate) fn get(&mut self, id: EndId) -> &mut End {
        self.open.get_mut(&id).expect("an end lives as long as its socket")
    }

    fn socket(&mut self, id: EndId) -> io::Result<&mut End> {
        let end = self.get(id);
        if end.kind.is_pipe() { Errno::NotSocket.fail() } else { Ok(end) }
    }

    fn peer(&mut self, id: EndId) -> Option<&mut End> {
        let peer = self.get(id).peer?;
        self.open.get_mut(&peer)
    }

    fn wake_datagram_senders(&mut self) {
        for end in self.open.values_mut().filter(|end| end.kind == Kind::Datagrams) {
            end.waiters.wake();
        }
    }

    fn join(&mut self, [one, other]: [EndId; 2]) {
        for [id, peer] in [[one, other], [other, one]] {
            let name = self.get(peer).name.clone();
            let end = self.get(id);
            end.peer = Some(peer);
            end.peer_name = name;
            end.waiters.wake();
        }
    }

    pub(crate) fn listen(&mut self, id: EndId) -> io::Result<()> {
        let end = self.socket(id)?;
        if end.name.is_empty() || end.peer.is_some() {
            return Errno::Invalid.fail();
        }
        end.backlog.get_or_insert_default();
        Ok(())
    }

    pub(crate) fn accept(&mut self, id: EndId) -> io::Result<EndId> {
        let end = self.socket(id)?;
        let next = end.backlog.as_mut().ok_or(Errno::Invalid)?.pop_front();
        Ok(next.ok_or(if end.is_read_closed { Errno::Invalid } else { Errno::WouldBlock })?)
    }

    pub(crate) fn readiness(&mut self, id: EndId, waiter: Waiter<'_>) -> Ready {
        let [reader, writer] = self.halves(id);
        if reader != writer {
            return self.readiness(reader, waiter) | self.readiness(writer, waiter);
        }
        let has_had_writer = self.fifo_of(id).is_none_or(|fifo| fifo.writing.openings > 0);
        let has_room = self.peer(id).is_none_or(|peer| peer.room() >= ATOMIC_WRITE);
        let end = self.get(id);
        end.waiters.add(waiter);
        let when = |condition, ready| if condition { ready } else { Ready::EMPTY };
        let readable = when(end.has_input(), Ready::READABLE);
        let writable = when(has_room, Ready::WRITABLE);
        let closed = when(end.is_read_closed, Ready::READABLE | Ready::READ_CLOSED)
            | when(end.is_read_closed && end.is_write_closed, Ready::WRITE_CLOSED);
        match (end.kind, &end.backlog) {
            (Kind::PipeReader, _) => {
                readable | when(end.is_read_closed && has_had_writer, Ready::WRITE_CLOSED)
            }
            (Kind::PipeWriter, _) => writable | when(end.is_write_closed, Ready::ERROR),
            (_, Some(backlog)) => closed | when(!backlog.is_empty(), Ready::READABLE),
            _ if end.peer.is_none() => writable | Ready::WRITE_CLOSED,
            _ => readable | writable | closed | when(end.error.is_some(), Ready::ERROR),
        }
    }

    pub(crate) fn unread(&mut self, id: EndId) -> io::Result<usize> {
        let [id, _] = self.halves(id);
        let end = self.get(id);
        match end.kind {
            _ if end.backlog.is_some() => Errno::Invalid.fail(),
            Kind::PipeWriter => Ok(self.peer(id).map_or(0, |peer| peer.unread.len())),
            Kind::Datagrams => Ok(end.lengths.front().copied().unwrap_or(0)),
            _ => Ok(end.unread.len()),
        }
    }

    /// Up to `most` bytes, or a whole message.
    pub(crate) fn read(&mut self, id: EndId, most: usize, peeks: bool) -> io::Result<Vec<u8>> {
        let [id, _] = self.halves(id);
        let end = self.get(id);
        if end.kind == Kind::PipeWriter {
            return Errno::BadDescriptor.fail();
        }
        if end.peer.is_none() {
            return Errno::Invalid.fail();
        }
        if !end.has_input() {
            end.error.take().map_or(Ok(()), Errno::fail)?;
            return if end.is_read_closed || most == 0 {
                Ok(vec![])
            } else {
                Errno::WouldBlock.fail()
            };
        }
        let count = end.lengths.front().copied().unwrap_or(most.min(end.readable_at_once()));
        let bytes = end.unread.make_contiguous()[..count].to_vec();
        if !peeks {
            let was_full = end.room() < ATOMIC_WRITE;
            end.unread.drain(..count);
            end.lengths.pop_front();
            let has_any_sender = end.has_any_sender();
            let passed = end.advance(count);
            self.unloaded.extend(passed);
            if was_full && has_any_sender {
                self.wake_datagram_senders();
            }
            if was_full && let Some(peer) = self.peer(id) {
                peer.waiters.wake();
            }
        }
        Ok(bytes)
    }

    pub(crate) fn write(&mut self, id: EndId, bytes: &[u8]) -> io::Result<usize> {
        let [_, id] = self.halves(id);
        let end = self.get(id);
        let kind = end.kind;
        match kind {
            Kind::PipeReader => return Errno::BadDescriptor.fail(),
            Kind::PipeWriter if bytes.is_empty() => return Ok(0),
            _ if end.peer.is_none() => return Errno::NotConnected.fail(),
            _ if end.is_write_closed => return Errno::BrokenPipe.fail(),
            _ if kind.has_messages() && bytes.len() > SOCKET_CAPACITY => {
                return Errno::MessageTooLong.fail();
            }
            Kind::Stream if bytes.is_empty() => return Ok(0),
            _ => {}
        }
        let peer = self.peer(id).ok_or(Errno::Refused)?;
        if peer.is_read_closed {
            return Errno::BrokenPipe.fail();
        }
        if peer.room() < bytes.len().clamp(1, ATOMIC_WRITE) {
            return Errno::WouldBlock.fail();
        }
        let mut count = bytes.len();
        if kind.has_messages() {
            peer.lengths.push_back(count);
        } else {
            count = count.min(peer.room());
        }
        peer.unread.extend(&bytes[..count]);
        peer.waiters.wake();
        Ok(count)
    }

    pub(crate) fn shut_down(&mut self, id: EndId, how: Shutdown) -> io::Result<()> {
        self.socket(id)?.shut_down(how != Shutdown::Write, how != Shutdown::Read);
        if let Some(peer) = self.peer(id)
            && peer.kind != Kind::Datagrams
        {
            peer.shut_down(how != Shutdown::Read, how != Shutdown::Write);
        }
        Ok(())
    }

    pub(crate) fn close(&mut self, id: EndId) {
        if self.close_fifo(id) {
            return;
        }
        let Some(end) = self.open.remove(&id) else { return };
        self.unloaded.extend(end.envelopes.iter().flat_map(|envelope| &envelope.descriptors));
        if end.has_any_sender() && end.room() < ATOMIC_WRITE {
            self.wake_datagram_senders();
        }
        self.names.retain(|_, bound| *bound != id);
        if let Some(peer) = end.peer.and_then(|peer| self.open.get_mut(&peer)) {
            let is_connection = end.kind != Kind::Datagrams;
            peer.shut_down(is_connection, is_connection);
            if is_connection && !end.kind.is_pipe() && end.has_input() {
                peer.error = Some(Errno::Reset);
            }
        }
        for waiting in end.backlog.into_iter().flatten() {
            if let Some(peer) = self.peer(waiting) {
                peer.error = Some(Errno::Reset);
            }
            self.close(waiting);
        }
    }
}

impl Kernel {
    pub(crate) fn open_end(&mut self, id: EndId) -> Fd {
        let fd = self.socket(false, false);
        self.sockets.get(fd).expect("it is new").state = State::Unix(id);
        fd
    }

    fn open_ends(&mut self, kinds: [Kind; 2]) -> [Fd; 2] {
        let ids = kinds.map(|kind| self.ends.add(kind));
        self.ends.join(ids);
        ids.map(|id| self.open_end(id))
    }

    fn end_id(&mut self, fd: Fd) -> io::Result<EndId> {
        let State::Unix(id) = self.sockets.get(fd)?.state else { return Errno::Family.fail() };
        Ok(id)
    }

    /// The end for reading, and that for writing.
    pub fn pipe(&mut self) -> io::Result<[Fd; 2]> {
        Ok(self.open_ends([Kind::PipeReader, Kind::PipeWriter]))
    }

    pub fn unix_pair(&mut self, kind: i32) -> io::Result<[Fd; 2]> {
        let known = [Kind::Stream, Kind::Datagrams, Kind::Packets];
        let kind =
            known.into_iter().find(|known| *known as i32 == kind).ok_or(Errno::SocketType)?;
        Ok(self.open_ends([kind; 2]))
    }

    pub fn unix_socket(&mut self, kind: i32) -> io::Result<Fd> {
        let id = if kind == Kind::Stream as i32 {
            self.ends.add(Kind::Stream)
        } else if kind == Kind::Packets as i32 {
            self.ends.add(Kind::Packets)
        } else {
            return Errno::SocketType.fail();
        };
        Ok(self.open_end(id))
    }

    /// An abstract name begins with a zero. Any other is in use while its file exists, which the caller checks.
    /// Programs see it as `shown`.
    pub fn bind_unix(&mut self, fd: Fd, name: &[u8], shown: &[u8]) -> io::Result<()> {
        let id = self.end_id(fd)?;
        if !self.ends.socket(id)?.name.is_empty() {
            return Errno::Invalid.fail();
        }
        if name.starts_with(&[0]) && self.ends.names.contains_key(name) {
            return Errno::AddressInUse.fail();
        }
        self.ends.get(id).name = shown.to_vec();
        self.ends.names.insert(name.to_vec(), id);
        Ok(())
    }

    pub fn connect_unix(&mut self, fd: Fd, name: &[u8]) -> io::Result<()> {
        let near = self.end_id(fd)?;
        let bound = *self.ends.names.get(name).ok_or(Errno::Refused)?;
        let kind = self.ends.socket(near)?.kind;
        let listener = self.ends.get(bound);
        if listener.kind != kind {
            return Errno::WrongType.fail();
        }
        if kind == Kind::Datagrams {
            let name = listener.name.clone();
            let end = self.ends.get(near);
            end.peer = Some(bound);
            end.peer_name = name;
            return Ok(());
        }
        if listener.backlog.is_none() || listener.is_read_closed {
            return Errno::Refused.fail();
        }
        match self.ends.socket(near)? {
            End { peer: Some(_), .. } => return Errno::Connected.fail(),
            End { backlog: Some(_), .. } => return Errno::Invalid.fail(),
            _ => {}
        }
        let far = self.ends.add(kind);
        self.ends.get(far).name = self.ends.get(bound).name.clone();
        self.ends.join([near, far]);
        let listener = self.ends.get(bound);
        listener.backlog.get_or_insert_default().push_back(far);
        listener.waiters.wake();
        Ok(())
    }

    /// It is empty for a socket that is not bound.
    pub fn unix_name(&mut self, fd: Fd, of_peer: bool) -> io::Result<Vec<u8>> {
        let id = self.end_id(fd)?;
        let end = self.ends.socket(id)?;
        if !of_peer {
            return Ok(end.name.clone());
        }
        end.peer.ok_or(Errno::NotConnected)?;
        Ok(end.peer_name.clone())
    }

    /// `None` if it is neither a socket nor a pipe.
    pub fn domain(&mut self, fd: Fd) -> Option<Domain> {
        Some(match self.sockets.get(fd).ok()?.state {
            State::Unix(id) if self.ends.get(id).kind.is_pipe() => Domain::Pipe,
            State::Unix(_) => Domain::Unix,
            _ => Domain::Internet,
        })
    }
}
