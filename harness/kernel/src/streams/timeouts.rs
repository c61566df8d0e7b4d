//! Ends streams whose peer is silent.
//!
//! A stream that needs a sign of life sends a probe: an empty segment, which the peer's kernel answers. The engine retransmits it.

use std::time::Duration;

use super::{CONNECT_TIMEOUT, Key, Phase, Stream, Streams};
use crate::{Effect, Errno, Fd, Kernel, Setting, State, earlier};

/// Linux gives up after retransmitting for so long (`tcp_retries2` in `Documentation/networking/ip-sysctl.rst`).
const RETRANSMISSIONS: Duration = Duration::from_millis(924_600);

#[derive(Default)]
pub(super) struct Watch {
    /// After how long keepalive probes, and how long it then waits.
    keepalive: Option<[Duration; 2]>,
    /// `TCP_USER_TIMEOUT`.
    user_timeout: Option<Duration>,
    /// Since when a write waits for its acknowledgement.
    written: Option<Duration>,
    pub last_write: Duration,
    /// When the stream fails, unless its probe is answered.
    gives_up: Option<Duration>,
}

impl Watch {
    /// A packet has arrived.
    pub(super) fn note_answer(&mut self, now: Duration, stream: &Stream) {
        // A peer that answers but takes no bytes meets only the user's timeout.
        if self.user_timeout.is_none() || !stream.is_unacknowledged() {
            self.note_progress(now, stream.is_unacknowledged());
        }
    }

    pub(super) const fn note_progress(&mut self, now: Duration, is_unacknowledged: bool) {
        self.written = if is_unacknowledged { Some(now) } else { None };
        self.gives_up = None;
    }

    pub(super) fn note_write(&mut self, now: Duration) {
        self.written.get_or_insert(now);
        self.last_write = now;
    }

    pub(super) const fn is_probing(&self) -> bool {
        self.gives_up.is_some()
    }

    /// When the next probe is due, and how long its answer may take.
    fn next_probe(&self, stream: &Stream) -> Option<(Duration, Duration)> {
        if let Some(written) = self.written
            && stream.is_unacknowledged()
        {
            let timeout = self.user_timeout.unwrap_or(RETRANSMISSIONS);
            // Most writes are acknowledged soon, and need no probe.
            return Some((written + timeout / 4, timeout * 3 / 4));
        }
        let [idle, probing] = self.keepalive?;
        Some((stream.heard + idle, probing))
    }

    /// When the stream probes or fails.
    fn deadline(&self, stream: &Stream) -> Option<Duration> {
        match stream.phase {
            Phase::Unsent | Phase::Connecting => {
                Some(stream.heard + self.user_timeout.unwrap_or(CONNECT_TIMEOUT))
            }
            Phase::Failed => None,
            Phase::Open | Phase::Lost => self.gives_up.or_else(|| Some(self.next_probe(stream)?.0)),
        }
    }

    /// When the stream looks for the receipt of a write. Keepalive begins with that receipt, which causes no event.
    fn next_look(&self, stream: &Stream, now: Duration) -> Option<Duration> {
        let [idle, _] = self.keepalive?;
        if !stream.is_unacknowledged() {
            return None;
        }
        let first_probe = stream.heard.max(self.last_write) + idle;
        Some(if first_probe > now { first_probe } else { now + idle.max(Duration::from_secs(1)) })
    }
}

impl Streams {
    pub(crate) fn next_check(&self) -> Option<Duration> {
        let next = |(key, watch): (&Key, &Watch)| {
            let stream = &self.open[key];
            earlier(watch.deadline(stream), watch.next_look(stream, self.now))
        };
        self.watched.iter().map(next).fold(None, earlier)
    }

    /// Sends the probes that are due, and fails the streams that have waited too long.
    pub(crate) fn check_peers(&mut self, outbox: &mut Vec<Effect>) {
        let mut probed = vec![];
        let mut failed = vec![];
        self.watched.retain(|key, watch| {
            let Some(stream) = self.open.get_mut(key) else { return false };
            // A timeout can begin later, with a write.
            let Some(deadline) = watch.deadline(stream) else { return true };
            if deadline > self.now {
                return true;
            }
            if stream.is_established()
                && !watch.is_probing()
                && let Some((_, patience)) = watch.next_probe(stream)
            {
                watch.gives_up = Some(self.now + patience);
                probed.push(*key);
            } else {
                stream.fail(Errno::TimedOut);
                failed.push(*key);
            }
            true
        });
        for key in probed {
            self.retransmit(key, outbox);
        }
        for key in failed {
            self.acknowledge(key, true);
        }
    }
}

impl Kernel {
    /// Applies the timeouts of a socket to its stream, if it has one to another node.
    pub(crate) fn apply_timeouts(&mut self, fd: Fd) {
        if self.is_like_linux
            && let Ok(socket) = self.sockets.get(fd)
            && let State::Stream(key @ (peer, _)) = socket.state
            && peer != self.hosts.own
        {
            let millis = socket.get(Setting::UserTimeout);
            let interval = Duration::from_secs(socket.get(Setting::KeepaliveInterval).into());
            let watch = self.streams.watched.entry(key).or_default();
            watch.keepalive = socket.keepalive();
            watch.user_timeout = (millis > 0).then(|| Duration::from_millis(millis.into()));
            // The user's timeout replaces the number of probes.
            if let (Some([idle, probing]), Some(timeout)) =
                (&mut watch.keepalive, watch.user_timeout)
            {
                *probing = probing_time(*idle, interval, timeout);
            }
        }
    }
}

/// How long keepalive goes on after its first probe, if the socket has a user timeout.
///
/// Linux compares the silence with that timeout only when a further probe is due (`tcp_keepalive_timer` in `net/ipv4/tcp_timer.c`).
/// With an idle time of 2 s and an interval of 10 s, a timeout of 3 s ends the stream after 12 s of silence.
fn probing_time(idle: Duration, interval: Duration, timeout: Duration) -> Duration {
    let rest = timeout.saturating_sub(idle);
    let probes = rest.as_millis().div_ceil(interval.as_millis().max(1)).max(1);
    interval * probes as u32
}
