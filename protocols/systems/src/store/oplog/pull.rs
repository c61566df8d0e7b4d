//! Replication: secondaries pull entries, report their positions, and roll back what a newer log lacks.

use orrery_protocols::shared::quorum::reached_by;
use orrery_sim::{NodeId, bug};

use crate::store::{bugs::COMPARES_ONLY_LENGTHS, include};

use super::{Ctx, Entry, Group, Host, Message, Note, OpTime, Record, Role};

/// The maximum number of entries in one message.
const BATCH: usize = 64;

impl<H: Host> Group<H> {
    /// Appends a command, if this member is primary.
    pub(in crate::store) fn propose(&mut self, command: H::Command, ctx: &mut Ctx<'_, H>) {
        let (my_place, index) = (self.place(ctx.id()), self.log.len() + 1);
        let Role::Primary { positions, .. } = &mut self.role else { return };
        // The primary may count its own copy at once, because all later messages and answers wait for the sync.
        positions[my_place] = index;
        self.record(Record::Entry(Entry { term: self.term, command }), ctx);
        ctx.sync();
        self.serve_pulls(ctx);
    }

    /// The last index of this primary's term that this many members have; 0 if there is none.
    pub(in crate::store) fn held_by(&self, members: usize) -> usize {
        let Role::Primary { positions, .. } = &self.role else { return 0 };
        reached_by(members as u32, positions.iter().copied()).unwrap_or(0)
    }

    pub(super) fn on_heartbeat(
        &mut self,
        from: NodeId,
        last: OpTime,
        commit: OpTime,
        ctx: &mut Ctx<'_, H>,
    ) {
        let is_new = self.primary.replace(from).is_none();
        if is_new && self.is_chained {
            let size = self.members.len();
            self.source = Some(self.members[(self.place(ctx.id()) + size - 1) % size]);
        } else if is_new || self.last() < self.announced {
            // The member abandons a source that has fallen a whole heartbeat behind.
            self.source = Some(from);
        }
        (self.role, self.announced) = (Role::Secondary, last);
        self.reset_election_timer(ctx);
        self.learn(commit);
        self.report(from, ctx);
        if is_new || self.last() < last {
            self.pull(ctx);
        }
    }

    fn pull(&self, ctx: &mut Ctx<'_, H>) {
        if let Some(source) = self.source {
            ctx.send(source, H::message(Message::Pull { term: self.term, after: self.last() }));
        }
    }

    pub(super) fn on_pull(&mut self, from: NodeId, after: OpTime, ctx: &mut Ctx<'_, H>) {
        self.pulls.retain(|(puller, _)| *puller != from);
        self.pulls.push((from, after));
        self.serve_pulls(ctx);
    }

    /// Answers each pull for which this log is newer than the puller's.
    fn serve_pulls(&mut self, ctx: &mut Ctx<'_, H>) {
        let (term, last) = (self.term, self.last());
        let served: Vec<_> = self.pulls.extract_if(.., |(_, after)| *after < last).collect();
        for (puller, after) in served {
            let mut logs_match = self.has(after);
            bug!(ctx, COMPARES_ONLY_LENGTHS, logs_match |= after.index < last.index);
            let message = if logs_match {
                let entries = self.log.range(after.index..last.index).take(BATCH).cloned();
                let commit = self.at(self.commit);
                Message::Entries { term, after, entries: entries.collect(), commit }
            } else {
                let ends = (1..=last.index).map(|index| self.at(index));
                let ends = ends.filter(|end| self.at(end.index + 1).term != end.term);
                Message::Diverged { term, after, ends: ends.collect() }
            };
            ctx.send(puller, H::message(message));
        }
    }

    /// Appends entries that continue its log, whatever the term of their source.
    pub(super) fn on_entries(
        &mut self,
        entries: Vec<Entry<H::Command>>,
        commit: OpTime,
        ctx: &mut Ctx<'_, H>,
    ) {
        for entry in entries {
            self.record(Record::Entry(entry), ctx);
        }
        ctx.sync();
        self.learn(commit);
        if let Some(primary) = self.primary {
            self.report(primary, ctx);
        }
        self.pull(ctx);
        self.serve_pulls(ctx);
    }

    /// Removes the entries after the last one that the source has too. The source's log ends in a later term, so it has
    /// every entry of this log that is or can become committed.
    pub(super) fn roll_back(&mut self, ends: &[OpTime], ctx: &mut Ctx<'_, H>) {
        let is_common = |time: OpTime| ends.iter().any(|end| end.term == time.term && time <= *end);
        let keep = (1..=self.log.len()).rfind(|index| is_common(self.at(*index))).unwrap_or(0);
        ctx.note(H::note(Note::RolledBack { entries: self.log.len() - keep, keep }));
        self.record(Record::Rollback { keep }, ctx);
        self.pull(ctx);
    }

    /// Adopts another member's commit point, as far as this log is on the same branch.
    fn learn(&mut self, commit: OpTime) {
        if self.has(commit) || self.last().term == commit.term {
            self.commit = self.commit.max(commit.index.min(self.log.len()));
        }
    }

    pub(super) fn report(&self, to: NodeId, ctx: &mut Ctx<'_, H>) {
        ctx.send(to, H::message(Message::Position { term: self.term, last: self.last() }));
    }

    /// An entry of this term is committed when a majority has reported it in this term.
    pub(super) fn on_position(&mut self, from: NodeId, last: OpTime) {
        let place = self.place(from);
        let Role::Primary { positions, heard } = &mut self.role else { return };
        include(heard, from);
        if last.term == self.term {
            positions[place] = positions[place].max(last.index);
            self.commit = self.commit.max(self.held_by(self.majority()));
        }
    }
}
