//! A message broker acknowledges a request at once, and delivers it to its consumers later.
//!
//! **Source:** MQTT 3.1.1, section 4.3, whose three qualities of service these are. **Left out:** the messages that
//! release a packet id. The broker remembers all ids.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde::Serialize;

use orrery_sim::{Duration, bug};

use super::bugs::{ACK_BEFORE_PERSIST, FORGETS_PACKET_IDS, REDELIVERS_WITH_NEW_KEY};
use super::figure::Row;
use super::keys::{Keys, UNLIMITED};
use super::meter::Load;
use super::node::{Behaviour, Io, Job, NUMBERS_PER_START};
use super::wire::{Answer, Note, Record, Request, RequestId, Status, Timer};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::enum_variant_names, reason = "these are the standard names")]
pub(super) enum Guarantee {
    /// The message stays in memory, and is delivered in one call.
    AtMostOnce,
    /// The message is on disk, and is delivered until a consumer succeeds. It carries no idempotency key.
    AtLeastOnce,
    /// The broker also recognizes repeated messages, and gives all deliveries of a message the same key.
    ExactlyOnce,
}

const GUARANTEES: [(&str, Guarantee); 3] = [
    ("at-most-once", Guarantee::AtMostOnce),
    ("at-least-once", Guarantee::AtLeastOnce),
    ("exactly-once", Guarantee::ExactlyOnce),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Settings {
    pub(super) guarantee: Guarantee,
    /// How long a consumer has for a message.
    lease: Duration,
    /// The most deliveries that are open at the same time.
    prefetch: u64,
}

impl Settings {
    pub(super) fn read(keys: &mut Keys<'_>) -> Self {
        keys.require("guarantee", "\"at-least-once\"");
        keys.require("timeout", "\"1s\"");
        Self {
            guarantee: keys.word("guarantee", &GUARANTEES).unwrap_or(Guarantee::AtLeastOnce),
            lease: keys.period("timeout").unwrap_or_default(),
            prefetch: keys.limit("prefetch", 1).unwrap_or(UNLIMITED),
        }
    }
}

#[derive(Clone, Serialize)]
pub(super) struct Broker {
    #[serde(skip)]
    settings: Settings,
    accepted: u64,
    /// The messages that are not delivered yet, by their sequence numbers, each with its deliveries so far.
    pub(super) pending: BTreeMap<u64, (Request, u64)>,
    ready: VecDeque<u64>,
    open: u64,
    /// The idempotency keys of all accepted messages.
    #[serde(skip)]
    packet_ids: BTreeSet<RequestId>,
}

impl Broker {
    pub(super) fn new(
        settings: Settings,
        records: &mut dyn Iterator<Item = &Record>,
        io: &mut Io<'_, '_>,
    ) -> Self {
        let (pending, ready, packet_ids) = (BTreeMap::new(), VecDeque::new(), BTreeSet::new());
        let mut broker = Self { settings, accepted: 0, pending, ready, open: 0, packet_ids };
        for record in records {
            match record {
                Record::Accepted(request) => broker.accept(*request),
                Record::Delivered { sequence } => _ = broker.pending.remove(sequence),
                _ => {}
            }
        }
        bug!(io.ctx, FORGETS_PACKET_IDS, broker.packet_ids.clear());
        broker.deliver(io);
        broker
    }

    fn accept(&mut self, request: Request) {
        self.accepted += 1;
        self.pending.insert(self.accepted, (request, 0));
        self.ready.push_back(self.accepted);
        if self.settings.guarantee == Guarantee::ExactlyOnce {
            self.packet_ids.extend(request.once);
        }
    }

    fn deliver(&mut self, io: &mut Io<'_, '_>) {
        while self.open < self.settings.prefetch
            && let Some(sequence) = self.ready.pop_front()
        {
            let Some((request, deliveries)) = self.pending.get_mut(&sequence) else { continue };
            let once = match self.settings.guarantee {
                Guarantee::AtMostOnce => request.once,
                Guarantee::AtLeastOnce => None,
                Guarantee::ExactlyOnce => {
                    let mut key = RequestId { source: io.ctx.id(), number: sequence };
                    bug!(
                        io.ctx,
                        REDELIVERS_WITH_NEW_KEY,
                        key.number += *deliveries * NUMBERS_PER_START
                    );
                    Some(key)
                }
            };
            if *deliveries > 0 {
                io.note(Note::Redelivered { number: request.id.number });
            }
            *deliveries += 1;
            self.open += 1;
            io.call(Job::own(Request { once, ..*request }, sequence, io.now()));
        }
    }
}

impl Behaviour for Broker {
    fn on_request(&mut self, job: Job, io: &mut Io<'_, '_>) {
        if job.request.once.is_some_and(|once| self.packet_ids.contains(&once)) {
            io.note(Note::Repeated { number: job.request.id.number });
            return io.reply(&job, Status::Ok);
        }
        self.accept(job.request);
        bug!(io.ctx, ACK_BEFORE_PERSIST, io.reply(&job, Status::Ok));
        if self.settings.guarantee != Guarantee::AtMostOnce {
            io.persist(Record::Accepted(job.request), None);
        }
        bug!(io.ctx, ACK_BEFORE_PERSIST, return self.deliver(io));
        io.reply(&job, Status::Ok);
        self.deliver(io);
    }

    fn on_result(&mut self, job: Job, answer: Answer, io: &mut Io<'_, '_>) {
        let sequence = job.tag;
        self.open -= 1;
        if self.settings.guarantee == Guarantee::AtMostOnce {
            self.pending.remove(&sequence);
        } else if answer.status.is_transient() {
            let lease_left = (job.arrived + self.settings.lease).since(io.now());
            io.set(Timer::Redeliver, lease_left, sequence);
        } else {
            // If a crash loses this record, the message is only delivered again.
            self.pending.remove(&sequence);
            io.ctx.append(Record::Delivered { sequence });
        }
        self.deliver(io);
    }

    fn on_alarm(&mut self, _timer: Timer, sequence: u64, io: &mut Io<'_, '_>) {
        self.ready.push_front(sequence);
        self.deliver(io);
    }

    fn load(&self, _calling: u64) -> Load {
        let (workers, queued) = (Some(self.settings.prefetch), Some(self.ready.len() as u64));
        Load { workers, working: 0, blocked: self.open, queued }
    }

    fn row(&self) -> Row {
        Row {
            busy: self.open,
            limit: Some(self.settings.prefetch).filter(|limit| *limit != UNLIMITED),
            queue: Some(self.pending.len() as u64 - self.open),
            state: format!("{} accepted", self.accepted),
        }
    }
}
