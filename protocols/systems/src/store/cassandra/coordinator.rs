//! The rules of a coordinator: consistency levels, read repair and hints.

use orrery_sim::OperationId;

use super::wire::{Message, Note, Operation, Output, Record, Timer, Version, Via};
use super::{Ctx, Parameters, Replicas, Server};
use crate::prelude::*;
use crate::store::bugs::HINTS_COUNT_AT_ANY_LEVEL;

type Answer = Option<Version>;

/// A request. It is kept after its response, for the replicas that are late.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Request {
    id: OperationId,
    key: String,
    is_read: bool,
    needed: u32,
    /// The version of a write, or the newest that a read has found.
    version: Option<Version>,
    /// What each replica has answered or confirmed.
    answers: BTreeMap<NodeId, Answer>,
    is_answered: bool,
}

impl Request {
    pub(super) fn progress(&self) -> Option<Cell> {
        let progress = format!("{} {}/{}", self.key, self.holders().count(), self.needed);
        (!self.is_answered).then(|| Tone::Warning.on(progress))
    }

    /// The replicas that are known to have `version`, or a newer one.
    fn holders(&self) -> impl Iterator<Item = NodeId> {
        self.answers.iter().filter(|(_, theirs)| self.version <= **theirs).map(|(id, _)| *id)
    }

    fn write_to(&self, replica: NodeId, via: Via, ctx: &mut Ctx<'_>) {
        if let Some(version) = self.version.clone() {
            ctx.send(replica, Message::Write { key: self.key.clone(), version, via });
        }
    }

    fn answer(&mut self, ctx: &mut Ctx<'_>) {
        let (id, key, replicas) = (self.id, self.key.clone(), self.needed);
        match self.version.clone() {
            _ if self.is_answered => {}
            Some(version) if !self.is_read => {
                ctx.note(Note::Acknowledged { id, key, version, replicas });
                ctx.complete(id, Output::Done);
            }
            found => {
                let value = found.clone().filter(|it| !it.is_tombstone).map(|it| it.value);
                ctx.note(Note::Read { id, key, found, replicas });
                ctx.complete(id, Output::Value(value));
            }
        }
        self.is_answered = true;
    }
}

impl Server {
    pub(super) fn coordinate(&mut self, id: OperationId, operation: Operation, ctx: &mut Ctx<'_>) {
        if self.requests.iter().any(|request| request.id == id) {
            return;
        }
        let stamp =
            |is_tombstone, value| Version { timestamp: ctx.wall_clock(), is_tombstone, value };
        let (key, level, version) = match operation {
            Operation::Get { key, level } => (key, level, None),
            Operation::Put { key, value, level } => (key, level, Some(stamp(false, value))),
            Operation::Delete { key, level } => (key, level, Some(stamp(true, String::new()))),
        };
        let (is_read, answers) = (version.is_none(), BTreeMap::new());
        let usual = if is_read { self.parameters.r } else { self.parameters.w };
        let needed = self.parameters.needed(level.map_or(usual, Replicas::Level));
        let message = if let Some(version) = version.clone() {
            ctx.note(Note::Wrote { id, key: key.clone(), version: version.clone() });
            Message::Write { key: key.clone(), version, via: Via::Write }
        } else {
            ctx.note(Note::Reads { id, key: key.clone(), replicas: needed });
            Message::Read { id, key: key.clone() }
        };
        for replica in self.parameters.replicas(&key, ctx.node_count()) {
            ctx.send(replica, message.clone());
        }
        ctx.set_timer(Timer::Timeout(id), self.parameters.timeout);
        let is_answered = false;
        self.requests.push(Request { id, key, is_read, needed, version, answers, is_answered });
    }

    /// Once a read has `needed` answers, it repairs the replicas that are behind. Later answers take part too.
    pub(crate) fn on_found(
        &mut self,
        from: NodeId,
        id: OperationId,
        found: Answer,
        ctx: &mut Ctx<'_>,
    ) {
        let is_awaited = |it: &&mut Request| it.id == id && !it.answers.contains_key(&from);
        let Some(read) = self.requests.iter_mut().find(is_awaited) else { return };
        read.answers.insert(from, found.clone());
        let (count, is_newer) = (read.answers.len() as u32, read.version < found);
        if is_newer {
            read.version = found;
        }
        if self.parameters.read_repair && read.needed <= count {
            for (replica, theirs) in &read.answers {
                let is_news = is_newer || count == read.needed || *replica == from;
                if is_news && *theirs < read.version {
                    read.write_to(*replica, Via::ReadRepair, ctx);
                }
            }
        }
        self.advance(ctx);
    }

    pub(crate) fn on_written(
        &mut self,
        from: NodeId,
        key: String,
        version: &Version,
        ctx: &mut Ctx<'_>,
    ) {
        for request in self.requests.iter_mut().filter(|request| request.key == key) {
            // A confirmation is no answer to a read: the replica may have something newer.
            let is_asked = !request.is_read || request.answers.contains_key(&from);
            if is_asked && request.version.as_ref() == Some(version) {
                request.answers.insert(from, request.version.clone());
            }
        }
        self.advance(ctx);
        if self.hint(from, &key) == Some(version) {
            self.record(Record::Hint(from, key, None), ctx);
        }
    }

    /// Answers the requests that have reached their level. A read waits for its repairs, so that no later read of a
    /// quorum returns an older version.
    fn advance(&mut self, ctx: &mut Ctx<'_>) {
        let waits = self.parameters.read_repair;
        self.requests.retain_mut(|request| {
            let count = if waits { request.holders().count() } else { request.answers.len() };
            if request.needed as usize <= count {
                request.answer(ctx);
            }
            let is_open = count < self.parameters.n as usize;
            if !is_open {
                ctx.cancel_timer(Timer::Timeout(request.id));
            }
            is_open
        });
    }

    /// A write that misses its level is not undone, so its outcome is unknown.
    pub(super) fn time_out(&mut self, id: OperationId, ctx: &mut Ctx<'_>) {
        let Some(mut request) = self.requests.extract_if(.., |it| it.id == id).next() else {
            return;
        };
        let Parameters { hints, sloppy, .. } = self.parameters;
        if hints && !request.is_read {
            let Request { key, version, answers, .. } = &request;
            for replica in self.parameters.replicas(key, ctx.node_count()) {
                if !answers.contains_key(&replica) && self.hint(replica, key) < version.as_ref() {
                    self.record(Record::Hint(replica, key.clone(), version.clone()), ctx);
                    ctx.note(Note::Hinted { key: key.clone(), replica });
                }
            }
        }
        let mut hints_count = hints && sloppy;
        bug!(ctx, HINTS_COUNT_AT_ANY_LEVEL, hints_count = hints);
        match request.is_read {
            _ if request.is_answered => {}
            true => ctx.fail(id),
            false if hints_count => request.answer(ctx),
            false => ctx.give_up(id),
        }
    }

    pub(super) fn replay_hints(&mut self, ctx: &mut Ctx<'_>) {
        ctx.set_timer(Timer::Handoff, self.parameters.handoff);
        for (replica, hints) in self.hints.clone() {
            for (key, version) in hints {
                if version.timestamp + self.parameters.hint_life < ctx.wall_clock() {
                    self.record(Record::Hint(replica, key, None), ctx);
                } else {
                    ctx.send(replica, Message::Write { key, version, via: Via::Hint });
                }
            }
        }
    }

    pub(super) fn hint(&self, replica: NodeId, key: &str) -> Option<&Version> {
        self.hints.get(&replica)?.get(key)
    }
}
