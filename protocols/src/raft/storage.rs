//! The persistent state of figure 2: how a server writes, syncs and recovers it.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Serialize;

use orrery_sim::{Context, NodeId, Position, Start};

use crate::shared::kv::{Command, Store};

use super::{Config, Entry, Index, Log, Message, Note, Raft, Record, Role, Server, Snapshot, Term};

/// A vote whose record is not on disk yet. Recordings and predicates know it as `pledge`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename = "Pledge")]
pub(super) struct UnsyncedVote {
    pub position: Position,
    pub term: Term,
    pub candidate: NodeId,
}

impl Server {
    /// A follower with the persistent state from the journal. A crash may have lost the last records, but no message
    /// depended on them.
    pub(super) fn recover(start: &Start<'_, Raft>) -> Self {
        let mut server = Self {
            current_term: Term(0),
            voted_for: None,
            log: Log::default(),
            commit_index: Index(0),
            last_applied: Index(0),
            role: Role::Follower { leader: None },
            state_machine: Store::default(),
            configurations: vec![(Index(0), Arc::new(start.config.initial_configuration.clone()))],
            snapshot: None,
            receiving: None,
            sessions_used: BTreeMap::new(),
            last_heard: None,
            own_reads: vec![],
            transfer: None,
            is_needed: false,
            written: start.journal.written(),
            forced: start.journal.synced(),
            unsynced_vote: None,
            settings: start.config.settings,
        };
        for record in start.journal.records() {
            match record {
                Record::Vote { term, voted_for } => {
                    (server.current_term, server.voted_for) = (*term, *voted_for);
                }
                Record::Append { index, entry } => {
                    let place = server.log.push(entry.clone());
                    assert_eq!(place, *index, "the journal has the log's entries in their order");
                    server.learn_configuration(place, &entry.payload);
                }
                Record::TruncateFrom { index } => {
                    server.log.truncate_from(*index);
                    server.forget_configurations_from(*index);
                }
                Record::Snapshot(snapshot) => server.recover_snapshot(snapshot),
            }
        }
        server
    }

    fn recover_snapshot(&mut self, snapshot: &Snapshot) {
        let (index, term) = (snapshot.last_included_index, snapshot.last_included_term);
        self.log = Log::behind(index, term);
        self.configurations = vec![(index, Arc::clone(&snapshot.configuration))];
        self.restore(snapshot);
        self.snapshot = Some(snapshot.clone());
    }

    /// Begins with the term and the log that the scenario wants, atomically: a crash leaves all or
    /// nothing.
    pub(super) fn write_initial_state(
        &mut self,
        start: &Start<'_, Raft>,
        ctx: &mut Context<'_, Raft>,
    ) {
        let Config { initial_term, initial_log, .. } = start.config;
        let is_bare = *initial_term == Term(0) && initial_log.is_empty();
        if is_bare || !start.journal.records().is_empty() {
            return;
        }
        let mut records = vec![Record::Vote { term: *initial_term, voted_for: None }];
        self.current_term = *initial_term;
        for term in initial_log {
            let entry = Entry::of_command(*term, Command::NoOp);
            let index = self.log.push(entry.clone());
            records.push(Record::Append { index, entry });
        }
        self.written = ctx.checkpoint(records);
        ctx.sync();
        self.forced = self.written;
    }

    /// Writes a record to the journal, without syncing.
    pub(super) fn write(&mut self, record: Record, ctx: &mut Context<'_, Raft>) -> Position {
        self.written = ctx.append(record);
        self.written
    }

    /// Appends an entry to the log. A configuration in it takes effect at once (§6).
    pub(super) fn append(
        &mut self,
        entry: Entry,
        ctx: &mut Context<'_, Raft>,
    ) -> (Index, Position) {
        let index = self.log.push(entry.clone());
        self.learn_configuration(index, &entry.payload);
        if let Some(configuration) = entry.configuration().cloned() {
            ctx.note(Note::Reconfiguring { index, configuration });
        }
        (index, self.write(Record::Append { index, entry }, ctx))
    }

    /// Deletes the entry at `index` and all that follow it.
    pub(super) fn truncate_from(&mut self, index: Index, ctx: &mut Context<'_, Raft>) {
        self.log.truncate_from(index);
        self.forget_configurations_from(index);
        self.write(Record::TruncateFrom { index }, ctx);
        ctx.note(Note::Truncated { from: index });
    }

    /// Replaces the whole journal, atomically. As a leader, others wait for nothing that is in it.
    pub(super) fn replace_journal(&mut self, records: Vec<Record>, ctx: &mut Context<'_, Raft>) {
        self.written = ctx.checkpoint(records);
        if self.is_leader() {
            ctx.sync_in_background();
        }
    }

    /// Makes everything that this server sends from now on wait until what it wrote so far is on
    /// disk: "updated on stable storage before responding to RPCs" (figure 2).
    pub(super) fn sync(&mut self, ctx: &mut Context<'_, Raft>) {
        if self.forced < self.written {
            ctx.sync();
            self.forced = self.written;
        }
    }

    /// Answers another server. What the response promises is on disk before it leaves. A leader
    /// promises nothing to others but what it had on disk when it was elected, so that its own
    /// writes hold up no response.
    pub(super) fn respond(&mut self, to: NodeId, message: Message, ctx: &mut Context<'_, Raft>) {
        if !self.is_leader() {
            self.sync(ctx);
        }
        ctx.send(to, message);
    }

    /// A vote reached the disk: it binds from now on, and if it is for ourselves, it counts.
    pub(super) fn vote_is_durable(&mut self, through: Position, ctx: &mut Context<'_, Raft>) {
        let Some(vote) = self.unsynced_vote.take_if(|vote| vote.position <= through) else {
            return;
        };
        ctx.note(Note::Voted { term: vote.term, candidate: vote.candidate });
        if vote.candidate == ctx.id() && vote.term == self.current_term {
            self.count_vote(vote.candidate, ctx);
        }
    }
}
