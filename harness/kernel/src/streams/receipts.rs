//! What a sender knows of the bytes that its peer has got, and what it does about the others.
//!
//! Suppose that n2 writes a request, and n1 loses power and returns. If n1 had acknowledged the request, n2 waits for ever, as on
//! Linux. Otherwise it sends the request again, and n1 answers with a reset (RFC 9293, section 3.5.1).

use orrery_sim::NodeId;

use super::{Key, Phase, ROUND_TRIP, Stream, Streams};
use crate::wire::{Bytes, Flow, Packet};
use crate::{Effect, Errno};

/// A receiver acknowledges at most so many bytes that its program has not read: the default of `tcp_rmem` in tcp(7).
const RECEIVE_BUFFER: usize = 128 << 10;

/// What one end of a stream tells the other without a packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Receipt {
    /// The flow from its sender.
    pub flow: Flow,
    /// The restart count of its sender.
    pub incarnation: u32,
    /// How many bytes have arrived. The end of the stream counts as one.
    pub received: u64,
    /// Whether the program has yet to take bytes, or the stream itself. Its death then resets the stream.
    pub has_unread: bool,
    /// Whether its sender has given up. What the engine still holds for the stream would never have been sent again.
    pub is_abandoned: bool,
}

impl Receipt {
    pub(crate) fn to_words(self) -> [u64; 4] {
        let Self { flow, incarnation, received, has_unread, is_abandoned } = self;
        let join = |high: u32, low: u32| u64::from(high) << 32 | u64::from(low);
        let flags =
            u32::from(flow.to_server) | u32::from(has_unread) << 1 | u32::from(is_abandoned) << 2;
        [
            join(flow.port.into(), flow.client_port.into()),
            join(flow.stream.0, flow.stream.1),
            join(incarnation, flags),
            received,
        ]
    }

    pub(crate) const fn from_words([ports, stream, rest, received]: [u64; 4]) -> Self {
        let flow = Flow {
            port: (ports >> 32) as u16,
            client_port: ports as u16,
            stream: ((stream >> 32) as u32, stream as u32),
            to_server: rest & 1 != 0,
        };
        let incarnation = (rest >> 32) as u32;
        Self { flow, incarnation, received, has_unread: rest & 2 != 0, is_abandoned: rest & 4 != 0 }
    }
}

/// What the receipts of a stream have said.
#[derive(Default)]
pub(super) struct Receipts {
    /// Whether the stream has any. Those within a machine do not.
    pub are_used: bool,
    /// Whether the stream waits for `accept`.
    pub is_queued: bool,
    pub last: Option<Receipt>,
}

impl Stream {
    /// Whether Linux would go on retransmitting.
    pub(super) fn is_unacknowledged(&self) -> bool {
        let received = self.receipts.last.map_or(0, |receipt| receipt.received);
        let is_closed = self.incoming.is_complete() && !self.writes;
        self.receipts.are_used
            && self.is_established()
            && !is_closed
            && received < self.written + u64::from(!self.writes)
    }

    pub(super) fn is_abandoned_by_peer(&self) -> bool {
        self.receipts.last.is_some_and(|receipt| receipt.is_abandoned)
    }
}

/// An empty segment, which a peer answers with its window or with a reset.
const fn probe((peer, flow): Key, stream: &Stream) -> Effect {
    Effect::Send(peer, Packet::Data { flow, offset: stream.written, bytes: Bytes(vec![]) })
}

impl Streams {
    /// Tells the peer the present state of a stream, at the end of this event.
    pub(super) fn acknowledge(&mut self, key: Key, is_abandoned: bool) {
        let Some(stream) = self.open.get(&key) else { return };
        if !stream.receipts.are_used {
            return;
        }
        let unread = stream.incoming.unread_count();
        let beyond_buffer = unread.saturating_sub(RECEIVE_BUFFER) as u64;
        let has_ended = stream.incoming.is_complete() && beyond_buffer == 0;
        let receipt = Receipt {
            flow: key.1,
            incarnation: self.last.0,
            received: stream.incoming.arrived - beyond_buffer + u64::from(has_ended),
            has_unread: unread > 0 || stream.receipts.is_queued,
            is_abandoned,
        };
        self.unsent_receipts.insert(key, receipt);
    }

    pub(crate) fn take_receipts(&mut self) -> Vec<Effect> {
        let all = std::mem::take(&mut self.unsent_receipts);
        all.into_iter().map(|((peer, _), receipt)| Effect::Receipt(peer, receipt)).collect()
    }

    /// The program has accepted the stream.
    pub(crate) fn hand_over(&mut self, key: Key) {
        self.get(key).receipts.is_queued = false;
        self.acknowledge(key, false);
    }

    pub(crate) fn take_in(&mut self, peer: NodeId, receipt: Receipt) {
        let key = (peer, receipt.flow.reversed());
        if receipt.is_abandoned {
            // Its first packet may still come.
            self.offered.insert(key);
        }
        let Some(stream) = self.open.get_mut(&key) else { return };
        if stream.is_abandoned_by_peer() {
            return;
        }
        let before = stream.receipts.last.replace(receipt).map_or(0, |it| it.received);
        if receipt.received > before
            && let Some(watch) = self.watched.get_mut(&key)
        {
            stream.heard = stream.heard.max(watch.last_write);
            watch.note_progress(self.now, stream.is_unacknowledged());
        }
    }

    /// Repeats what the peer has not acknowledged. The engine has done so if the stream still exists there, so a probe is enough.
    pub(super) fn retransmit(&mut self, key: Key, outbox: &mut Vec<Effect>) {
        let peer = self.peer(key.0);
        if peer.is_killed {
            self.doom(key, ROUND_TRIP, Errno::Reset);
        } else if peer.is_connected {
            outbox.push(probe(key, self.get(key)));
        }
    }

    /// Goes on with the streams that wait for `node`, which can answer again.
    pub(super) fn retry(&mut self, node: NodeId, outbox: &mut Vec<Effect>) {
        let mut unanswered = vec![];
        let mut connecting = vec![];
        for (key, stream) in self.open.iter().filter(|(key, _)| key.0 == node) {
            let is_probing = self.watched.get(key).is_some_and(super::timeouts::Watch::is_probing);
            if stream.is_unacknowledged() || is_probing && stream.is_established() {
                unanswered.push(*key);
            } else if stream.phase == Phase::Connecting && stream.receipts.last.is_none() {
                connecting.push(*key);
            }
        }
        for key in unanswered {
            self.retransmit(key, outbox);
        }
        for key in connecting {
            self.connect(key, outbox);
        }
        for key in self.keys(node, Phase::Unsent) {
            self.doomed.remove(&key);
            self.connect(key, outbox);
        }
    }

    pub(crate) fn set_refusing(&mut self, node: NodeId, refuses: bool, outbox: &mut Vec<Effect>) {
        self.peer(node).is_killed = refuses;
        if refuses {
            self.retry(node, outbox);
        }
    }

    /// The processes of this start of the peer have died, and its machine has closed their sockets.
    pub(crate) fn ended(&mut self, peer: NodeId, incarnation: u32) {
        for key in self.keys(peer, Phase::Open) {
            let stream = self.get(key);
            let last = stream.receipts.last;
            // The end that has connected is part of the stream's name.
            let owner =
                if key.1.to_server { last.map(|it| it.incarnation) } else { Some(key.1.stream.0) };
            if owner != Some(incarnation) || stream.is_abandoned_by_peer() {
                continue;
            }
            // Unread bytes turn the close into a reset (RFC 2525, section 2.17).
            if last.is_some_and(|it| it.has_unread) {
                stream.fail(Errno::Reset);
            } else {
                stream.incoming.end_here();
                stream.waiters.wake();
            }
        }
    }

    /// The lost streams that this node has opened, and that have nothing to send again.
    pub(crate) fn forgotten(&self) -> Vec<Key> {
        let is_silent = |stream: &Stream| {
            stream.phase == Phase::Lost && stream.receipts.are_used && !stream.is_unacknowledged()
        };
        let streams = self.open.iter().filter(|(key, stream)| key.1.to_server && is_silent(stream));
        streams.map(|(key, _)| *key).collect()
    }

    /// The peer has forgotten its streams, or the plan has broken them. Nobody tells the programs.
    pub(super) fn lose_silently(&mut self, peer: NodeId, outbox: &mut Vec<Effect>) {
        for key in self.keys(peer, Phase::Connecting) {
            let stream = self.get(key);
            if stream.receipts.last.is_some() {
                stream.phase = Phase::Open;
                stream.waiters.wake();
            } else {
                stream.phase = Phase::Unsent;
                self.connect(key, outbox);
            }
        }
        for key in self.keys(peer, Phase::Open) {
            self.get(key).phase = Phase::Lost;
            if !self.times_out && self.get(key).is_unacknowledged() {
                self.send_in_vain(key);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_receipt_survives_its_words() {
        for flags in 0..8 {
            let flow = Flow {
                port: 65_535,
                client_port: 49_152,
                stream: (3, u32::MAX),
                to_server: flags & 1 != 0,
            };
            let receipt = Receipt {
                flow,
                incarnation: 7,
                received: 1 << 40,
                has_unread: flags & 2 != 0,
                is_abandoned: flags & 4 != 0,
            };
            assert_eq!(Receipt::from_words(receipt.to_words()), receipt);
        }
    }
}
