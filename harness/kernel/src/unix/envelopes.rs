//! What travels beside the bytes of a Unix socket: passed descriptors, and the name of a datagram's sender.

use std::io;
use std::ops::Range;

use super::{End, Kind};
use crate::{Errno, Fd, Kernel};

pub(super) struct Envelope {
    /// Its place among all that its end receives: the bytes of a stream, or else the messages.
    pub(super) place: Range<usize>,
    pub(super) descriptors: Vec<Fd>,
    pub(super) sender: Vec<u8>,
}

impl End {
    /// The place of what arrives next.
    fn next_place(&self) -> usize {
        self.taken + if self.kind.has_messages() { self.lengths.len() } else { self.unread.len() }
    }

    /// A read of a stream ends with the first bytes that came with descriptors.
    pub(super) fn readable_at_once(&self) -> usize {
        self.envelopes.front().map_or(self.unread.len(), |first| first.place.end - self.taken)
    }

    /// Notes a read of so many bytes, and returns the descriptors that came with them.
    pub(super) fn advance(&mut self, count: usize) -> Vec<Fd> {
        self.taken += if self.kind.has_messages() { 1 } else { count };
        if self.envelopes.front().is_none_or(|first| first.place.start >= self.taken) {
            return vec![];
        }
        self.envelopes.pop_front().map(|first| first.descriptors).unwrap_or_default()
    }
}

impl Kernel {
    /// Sends to the peer, or a datagram to the socket with this name. It takes the `descriptors` if it has sent them.
    /// The caller keeps those open until they are [unloaded](Self::take_unloaded).
    pub fn send_unix(
        &mut self,
        fd: Fd,
        bytes: &[u8],
        to: Option<&[u8]>,
        descriptors: &mut Vec<Fd>,
    ) -> io::Result<usize> {
        let id = self.end_id(fd)?;
        let end = self.ends.get(id);
        let connected = end.peer;
        let is_datagram = end.kind == Kind::Datagrams;
        let sender = if is_datagram { end.name.clone() } else { vec![] };
        if is_datagram && let Some(name) = to {
            let bound = *self.ends.names.get(name).ok_or(Errno::Refused)?;
            if self.ends.get(bound).kind != Kind::Datagrams {
                return Errno::WrongType.fail();
            }
            self.ends.get(id).peer = Some(bound);
        }
        let start = self.ends.peer(id).map_or(0, |peer| peer.next_place());
        let sent = self.ends.write(id, bytes);
        if let Some(peer) = self.ends.peer(id)
            && peer.next_place() > start
            && !(descriptors.is_empty() && sender.is_empty())
        {
            let place = start..peer.next_place();
            let descriptors = std::mem::take(descriptors);
            peer.envelopes.push_back(Envelope { place, descriptors, sender });
        }
        self.ends.get(id).peer = connected;
        sent
    }

    /// The name of the socket that has sent the next datagram. It is empty if there is none.
    pub fn next_unix_sender(&mut self, fd: Fd) -> Vec<u8> {
        let Ok(id) = self.end_id(fd) else { return vec![] };
        let end = self.ends.get(id);
        match end.envelopes.front() {
            Some(first) if first.place.start == end.taken => first.sender.clone(),
            _ => vec![],
        }
    }

    /// The passed descriptors that were read, or whose socket was closed, since the last call.
    pub fn take_unloaded(&mut self) -> Vec<Fd> {
        std::mem::take(&mut self.ends.unloaded)
    }
}
