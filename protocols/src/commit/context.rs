//! The interface between a node's rules and its disk, messages and timers.

use std::collections::VecDeque;

use serde::Serialize;

use orrery_sim::buggify::Site;
use orrery_sim::{Bug, Context, Duration, DurationRange, NodeId, OperationId, Position};

use crate::shared::bank::Output;

use super::{Commit, Message, Note, Outcome, Record, Settings, Timer};

/// Something that a node announces once a sync has completed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename = "Word")] // Recordings have this name.
pub(super) enum Deferred {
    /// A note.
    Note(Note),
    /// A message between two agents of the same node, which the network does not see.
    Own(Message),
}

/// What was written, and what is durable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename = "Desk")] // Recordings have this name.
pub(super) struct LogState {
    written: Position,
    forced: Position,
    durable: Position,
    pub(super) waiting: VecDeque<(Position, Deferred)>,
    /// Records since the last checkpoint.
    pub(super) records: u64,
}

impl LogState {
    pub(super) const fn new(written: Position, records: u64) -> Self {
        let waiting = VecDeque::new();
        Self { written, forced: written, durable: written, waiting, records }
    }

    pub(super) fn synced(&mut self, through: Position) {
        self.durable = self.durable.max(through);
    }

    /// The next announcement whose sync has completed.
    pub(super) fn next_ready(&mut self) -> Option<Deferred> {
        let durable = self.durable;
        self.waiting.pop_front_if(|(at, _)| *at <= durable).map(|(_, deferred)| deferred)
    }
}

/// Whether later messages wait until a record is durable.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Write {
    Forced,
    Lazy,
}

/// The context of a rule: everything that it can do.
pub(super) struct Ctx<'a, 'b> {
    pub(super) settings: &'a Settings,
    pub(super) log: &'a mut LogState,
    pub(super) inner: &'a mut Context<'b, Commit>,
}

impl Ctx<'_, '_> {
    pub(super) const fn id(&self) -> NodeId {
        self.inner.id()
    }

    pub(super) fn bug(&self, bug: &Bug) -> bool {
        self.inner.bug(bug)
    }

    pub(super) fn probe(&mut self, name: &'static str) {
        self.inner.probe(name);
    }

    pub(super) fn buggify(&mut self, site: Site) -> bool {
        self.inner.buggify(site)
    }

    /// Writes a record without forcing it. It is not durable yet, and nothing waits for it.
    pub(super) fn write(&mut self, record: Record) {
        self.log.written = self.inner.append(record);
        self.log.records += 1;
    }

    pub(super) fn write_as(&mut self, write: Write, record: Record) {
        self.write(record);
        if write == Write::Forced {
            self.force();
        }
    }

    /// Forces everything written so far. Later messages wait until it is durable.
    pub(super) fn force(&mut self) {
        if self.log.forced < self.log.written {
            self.inner.sync();
            self.log.forced = self.log.written;
        }
    }

    /// Replaces the journal.
    pub(super) fn checkpoint(&mut self, records: Vec<Record>) {
        self.log.records = records.len() as u64;
        self.log.written = self.inner.checkpoint(records);
    }

    pub(super) fn note(&mut self, note: Note) {
        self.inner.note(note);
    }

    /// Reports a note once everything forced so far is durable.
    pub(super) fn note_when_durable(&mut self, note: Note) {
        self.defer(Deferred::Note(note));
    }

    fn defer(&mut self, deferred: Deferred) {
        self.log.waiting.push_back((self.log.forced, deferred));
    }

    /// Sends a message. If it is for an agent of the same node, the network is not used.
    pub(super) fn send(&mut self, to: NodeId, message: Message) {
        if to == self.inner.id() {
            self.defer(Deferred::Own(message));
        } else {
            self.inner.send(to, message);
        }
    }

    pub(super) fn send_all<'c>(
        &mut self,
        to: impl IntoIterator<Item = &'c NodeId>,
        message: &Message,
    ) {
        for id in to {
            self.send(*id, message.clone());
        }
    }

    pub(super) fn set_timer(&mut self, timer: Timer, after: Duration) {
        self.inner.set_timer(timer, after);
    }

    pub(super) fn set_timer_between(&mut self, timer: Timer, range: DurationRange) {
        self.inner.set_timer_between(timer, range);
    }

    pub(super) fn cancel_timer(&mut self, timer: Timer) {
        self.inner.cancel_timer(timer);
    }

    /// Tells the client the outcome of its transaction.
    pub(super) fn answer(&mut self, operation: OperationId, outcome: Outcome, output: Output) {
        match outcome {
            Outcome::Commit => self.inner.complete(operation, output),
            Outcome::Abort => self.inner.fail(operation),
        }
    }
}
