//! Ends streams whose peer is silent, while the connection between the two nodes lasts.
//!
//! Data is not acknowledged here, which saves half of all events. So a stream that needs a sign of life sends a probe: an empty
//! segment, which the peer's kernel answers. The engine retransmits it.

use std::time::Duration;

use super::{CONNECT_TIMEOUT, Phase, Stream, Streams};
use crate::wire::{Bytes, Packet};
use crate::{Effect, Errno, Fd, Kernel, Setting, State, earlier};

#[derive(Default)]
pub(super) struct Watch {
    /// After how long keepalive probes, and how long it then waits.
    keepalive: Option<[Duration; 2]>,
    /// `TCP_USER_TIMEOUT`.
    user_timeout: Option<Duration>,
    /// When the first write was made that nothing has answered.
    written: Option<Duration>,
    /// When the stream fails, unless its probe is answered.
    gives_up: Option<Duration>,
}

impl Watch {
    pub(super) const fn note_answer(&mut self) {
        self.written = None;
        self.gives_up = None;
    }

    pub(super) fn note_write(&mut self, now: Duration) {
        self.written.get_or_insert(now);
    }

    /// When the next probe is due, and how long its answer may take.
    fn next_probe(&self, stream: &Stream) -> Option<(Duration, Duration)> {
        if let (Some(written), Some(timeout)) = (self.written, self.user_timeout) {
            // Most writes get a response soon, and need no probe.
            return Some((written + timeout / 4, timeout * 3 / 4));
        }
        let [idle, probing] = self.keepalive?;
        Some((stream.heard + idle, self.user_timeout.unwrap_or(probing)))
    }

    /// When the stream probes or fails.
    fn deadline(&self, stream: &Stream) -> Option<Duration> {
        match stream.phase {
            Phase::Unsent | Phase::Connecting => {
                Some(stream.heard + self.user_timeout.unwrap_or(CONNECT_TIMEOUT))
            }
            Phase::Open => self.gives_up.or_else(|| Some(self.next_probe(stream)?.0)),
            Phase::Lost | Phase::Failed => None,
        }
    }
}

impl Streams {
    pub(crate) fn next_check(&self) -> Option<Duration> {
        self.watched.iter().map(|(key, watch)| watch.deadline(&self.open[key])).fold(None, earlier)
    }

    /// Sends the probes that are due, and fails the streams that have waited too long.
    pub(crate) fn check_peers(&mut self, outbox: &mut Vec<Effect>) {
        self.watched.retain(|&(peer, flow), watch| {
            let Some(stream) = self.open.get_mut(&(peer, flow)) else { return false };
            let Some(deadline) = watch.deadline(stream) else {
                // Only the user's timeout can begin later, with a write.
                return watch.user_timeout.is_some();
            };
            if deadline > self.now {
                return true;
            }
            match (stream.phase, watch.gives_up, watch.next_probe(stream)) {
                (Phase::Open, None, Some((_, patience))) => {
                    watch.gives_up = Some(self.now + patience);
                    let probe = Packet::Data { flow, offset: stream.written, bytes: Bytes(vec![]) };
                    outbox.push(Effect::Send(peer, probe));
                }
                _ => stream.fail(Errno::TimedOut),
            }
            true
        });
    }
}

impl Kernel {
    /// Applies the timeouts of a socket to its stream, if it has one to another node.
    pub fn apply_timeouts(&mut self, fd: Fd) {
        if self.is_like_linux
            && let Ok(socket) = self.sockets.get(fd)
            && let State::Stream(key @ (peer, _)) = socket.state
            && peer != self.hosts.own
        {
            let millis = socket.get(Setting::UserTimeout);
            let watch = self.streams.watched.entry(key).or_default();
            watch.keepalive = socket.keepalive();
            watch.user_timeout = (millis > 0).then(|| Duration::from_millis(millis.into()));
        }
    }
}
