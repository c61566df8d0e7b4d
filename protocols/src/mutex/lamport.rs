//! Lamport's algorithm: every process keeps the queue of all requests, ordered by logical time.
//!
//! **Source:** L. Lamport, *Time, Clocks, and the Ordering of Events in a Distributed System*, CACM 1978.
//!
//! The rules need FIFO channels, so messages are numbered and handled in that order. Every request is acknowledged, even
//! if another message makes that unnecessary.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::figure::Cell;
use orrery_sim::{NodeId, Sketch, Start, bug, bugs};

use super::process::{Phase, Rules, Stamp, Wire};
use super::{Ctx, Mutex};

/// `number` counts the messages of one channel, from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::Display)]
pub enum Message {
    #[strum(to_string = "Request at {timestamp}")]
    Request { timestamp: u64, number: u64 },
    #[strum(to_string = "Ack at {timestamp}")]
    Ack { timestamp: u64, number: u64 },
    #[strum(to_string = "Release at {timestamp}")]
    Release { timestamp: u64, number: u64 },
}

impl Message {
    const fn timestamp_and_number(self) -> (u64, u64) {
        let (Self::Request { timestamp, number }
        | Self::Ack { timestamp, number }
        | Self::Release { timestamp, number }) = self;
        (timestamp, number)
    }
}

/// The FIFO channels to and from one other process.
#[derive(Clone, Debug, Default, Serialize)]
struct Channel {
    sent: u64,
    handled: u64,
    /// The messages that overtook an earlier one, by number.
    early: BTreeMap<u64, Message>,
}

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Lamport {
    clock: u64,
    request: Option<Stamp>,
    pub(super) queue: BTreeSet<Stamp>,
    /// The processes from which no message has arrived that is later than the request.
    missing: BTreeSet<NodeId>,
    channels: BTreeMap<NodeId, Channel>,
}

impl Lamport {
    pub(super) fn new(_: &Start<'_, Mutex>, _: &Ctx<'_, '_>) -> Self {
        Self::default()
    }

    fn send(&mut self, to: NodeId, message: fn(u64, u64) -> Message, ctx: &mut Ctx<'_, '_>) {
        let channel = self.channels.entry(to).or_default();
        channel.sent += 1;
        ctx.send(to, Wire::Lamport(message(self.clock, channel.sent)));
    }

    fn next_in_order(&mut self, from: NodeId) -> Option<Message> {
        let channel = self.channels.get_mut(&from)?;
        channel.early.remove(&(channel.handled + 1)).inspect(|_| channel.handled += 1)
    }

    fn handle(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_, '_>) {
        let (timestamp, _) = message.timestamp_and_number();
        let stamp = Stamp { timestamp, process: from };
        self.clock = self.clock.max(timestamp) + 1;
        if self.request.is_some_and(|request| request < stamp) {
            self.missing.remove(&from);
        }
        match message {
            Message::Request { .. } => {
                self.queue.insert(stamp);
                self.send(from, |timestamp, number| Message::Ack { timestamp, number }, ctx);
            }
            Message::Ack { .. } => {}
            Message::Release { .. } => self.queue.retain(|request| request.process != from),
        }
    }
}

impl Rules for Lamport {
    fn request(&mut self, ctx: &mut Ctx<'_, '_>) {
        self.clock += 1;
        self.request = Some(Stamp { timestamp: self.clock, process: ctx.id() });
        self.queue.extend(self.request);
        for to in ctx.others() {
            self.missing.insert(to);
            self.send(to, |timestamp, number| Message::Request { timestamp, number }, ctx);
        }
    }

    fn receive(&mut self, from: NodeId, message: Wire, _: Phase, ctx: &mut Ctx<'_, '_>) {
        let Wire::Lamport(message) = message else { return };
        bug!(ctx, NO_FIFO_CHANNELS, return self.handle(from, message, ctx));
        let (_, number) = message.timestamp_and_number();
        self.channels.entry(from).or_default().early.insert(number, message);
        while let Some(message) = self.next_in_order(from) {
            self.handle(from, message, ctx);
        }
    }

    /// The own request is the first in the queue, and no earlier one can still arrive.
    fn may_enter(&self) -> bool {
        self.missing.is_empty() && self.queue.first() == self.request.as_ref()
    }

    fn exit(&mut self, ctx: &mut Ctx<'_, '_>) {
        self.clock += 1;
        if let Some(request) = self.request.take() {
            self.queue.remove(&request);
        }
        for to in ctx.others() {
            self.send(to, |timestamp, number| Message::Release { timestamp, number }, ctx);
        }
    }

    fn sketch(&self) -> Sketch {
        Sketch::new()
            .column("clock", self.clock)
            .column("queue", Cell::list(&self.queue))
            .column("waits for", Cell::list(&self.missing))
    }

    fn stamp(&self) -> Option<Stamp> {
        self.request
    }
}

use C3 as NO_FIFO_CHANNELS;

bugs! {
    C3: Easy, "Lamport's algorithm handles messages as they arrive, without restoring FIFO order",
        breaks ["Mutual Exclusion", "Timestamp Order", "Every Request Granted"] of "Lamport 1978",
        found by ["mutex/lamport"];
}
