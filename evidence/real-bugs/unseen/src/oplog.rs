//! A store whose secondaries pull the log from an elected primary. A fetch also acknowledges all earlier entries.
//!
//! Source: S. Zhou and S. Mu, *Fault-Tolerant Replication with Pull-Based Consensus in MongoDB*, NSDI 2021. Here
//! secondaries fetch only from the primary, reads go through the log, and only committed entries are applied.

use std::collections::{BTreeMap, BTreeSet};

use orrery_harness::prelude::ms;
use orrery_harness::sim::{
    Context, Duration, DurationRange, Node, NodeId, OperationId, Protocol, Start,
};
use serde::Serialize;

use crate::store::{Command, Operation, Output, Store, majority};

const ELECTION_TIMEOUT: DurationRange = DurationRange::new(ms(150), ms(300));
const HEARTBEAT: Duration = ms(50);
/// The most entries in a message. It is small, so that short tests fill it.
const BATCH: usize = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Mistake {
    /// A voter compares the lengths of logs, and ignores their terms.
    LongestLogWins,
    /// A restart restores the term, but not the vote.
    ForgottenVote,
    /// A primary commits an entry of an earlier term as soon as a majority has it.
    EarlierTermCommit,
    /// A rollback is not written to the journal, so a restart brings the entry back.
    RollbackInMemory,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Oplog;

impl Protocol for Oplog {
    type Config = Option<Mistake>;
    type Message = Message;
    type Timer = Timer;
    type Record = Record;
    type Note = ();
    type Operation = Operation;
    type Output = Output;
}

type Ctx<'a> = Context<'a, Oplog>;

/// Identifies an entry. Indexes begin at 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct OpTime {
    term: u64,
    index: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Entry {
    term: u64,
    command: Option<Command>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Message {
    DryRun { term: u64, last: OpTime },
    WouldVote { term: u64 },
    RequestVote { term: u64, last: OpTime },
    Vote { term: u64 },
    Heartbeat { term: u64 },
    Fetch { term: u64, last: OpTime },
    Entries { term: u64, after: OpTime, entries: Vec<Entry>, commit: usize },
    Diverged { term: u64, last: OpTime },
    NewerTerm { term: u64 },
}

impl Message {
    fn term(&self) -> u64 {
        match self {
            Self::DryRun { term, .. }
            | Self::WouldVote { term }
            | Self::RequestVote { term, .. }
            | Self::Vote { term }
            | Self::Heartbeat { term }
            | Self::Fetch { term, .. }
            | Self::Entries { term, .. }
            | Self::Diverged { term, .. }
            | Self::NewerTerm { term } => *term,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Timer {
    Election,
    Heartbeat,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    Term { term: u64, vote: Option<NodeId> },
    Entries(Vec<Entry>),
    Rollback,
}

#[derive(Clone, Serialize)]
enum Role {
    Secondary { primary: Option<NodeId> },
    DryRun { votes: BTreeSet<NodeId> },
    Candidate { votes: BTreeSet<NodeId> },
    Primary { positions: BTreeMap<NodeId, usize>, waiting: BTreeSet<OperationId> },
}

#[derive(Clone, Serialize)]
pub struct Member {
    mistake: Option<Mistake>,
    role: Role,
    term: u64,
    vote: Option<NodeId>,
    log: Vec<Entry>,
    applied: usize,
    store: Store,
}

impl Node for Member {
    type Protocol = Oplog;

    fn on_start(start: Start<'_, Oplog>, ctx: &mut Ctx<'_>) -> Self {
        let mut member = Self {
            mistake: *start.config,
            role: Role::Secondary { primary: None },
            term: 0,
            vote: None,
            log: vec![],
            applied: 0,
            store: Store::default(),
        };
        start.journal.records().for_each(|record| member.replay(record));
        if member.mistake == Some(Mistake::ForgottenVote) {
            member.vote = None;
        }
        member.follow(None, ctx);
        member
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Ctx<'_>) {
        match &mut self.role {
            Role::Primary { waiting, .. } => {
                if waiting.insert(id) {
                    self.append(Some(Command { id, operation }), ctx);
                }
            }
            Role::Secondary { primary } => ctx.redirect(id, *primary),
            Role::DryRun { .. } | Role::Candidate { .. } => ctx.redirect(id, None),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        let term = message.term();
        if term < self.term {
            return ctx.send(from, Message::NewerTerm { term: self.term });
        }
        if term > self.term {
            self.persist(Record::Term { term, vote: None }, ctx);
            self.follow(None, ctx);
        }
        match message {
            Message::DryRun { last, .. } if !self.is_primary() && self.is_electable(last) => {
                ctx.send(from, Message::WouldVote { term });
            }
            Message::WouldVote { .. } => self.on_would_vote(from, ctx),
            Message::RequestVote { last, .. } => self.on_request_vote(from, last, ctx),
            Message::Vote { .. } => self.on_vote(from, ctx),
            Message::Heartbeat { .. } => self.fetch(from, ctx),
            Message::Fetch { last, .. } => self.on_fetch(from, last, ctx),
            Message::Entries { after, entries, commit, .. } if after == self.last() => {
                self.persist(Record::Entries(entries), ctx);
                self.apply_through(commit, ctx);
                self.fetch(from, ctx);
            }
            Message::Diverged { last, .. } if last == self.last() => {
                match self.mistake {
                    Some(Mistake::RollbackInMemory) => self.replay(&Record::Rollback),
                    _ => self.persist(Record::Rollback, ctx),
                }
                self.fetch(from, ctx);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Election => {
                // A member that cannot win does not raise the term.
                self.role = Role::DryRun { votes: BTreeSet::from([ctx.id()]) };
                ctx.broadcast(&Message::DryRun { term: self.term, last: self.last() });
                ctx.set_timer_between(Timer::Election, ELECTION_TIMEOUT);
            }
            Timer::Heartbeat => self.heartbeat(ctx),
        }
    }
}

/// Elections.
impl Member {
    fn is_primary(&self) -> bool {
        matches!(self.role, Role::Primary { .. })
    }

    fn is_electable(&self, last: OpTime) -> bool {
        match self.mistake {
            Some(Mistake::LongestLogWins) => last.index >= self.log.len(),
            _ => last >= self.last(),
        }
    }

    fn follow(&mut self, primary: Option<NodeId>, ctx: &mut Ctx<'_>) {
        self.role = Role::Secondary { primary };
        ctx.set_timer_between(Timer::Election, ELECTION_TIMEOUT);
    }

    fn on_would_vote(&mut self, from: NodeId, ctx: &mut Ctx<'_>) {
        let Role::DryRun { votes } = &mut self.role else { return };
        votes.insert(from);
        if votes.len() >= majority(ctx) {
            self.persist(Record::Term { term: self.term + 1, vote: Some(ctx.id()) }, ctx);
            self.role = Role::Candidate { votes: BTreeSet::from([ctx.id()]) };
            ctx.broadcast(&Message::RequestVote { term: self.term, last: self.last() });
            ctx.set_timer_between(Timer::Election, ELECTION_TIMEOUT);
        }
    }

    fn on_request_vote(&mut self, from: NodeId, last: OpTime, ctx: &mut Ctx<'_>) {
        if self.vote.is_none_or(|vote| vote == from) && self.is_electable(last) {
            self.persist(Record::Term { term: self.term, vote: Some(from) }, ctx);
            ctx.send(from, Message::Vote { term: self.term });
        }
    }

    fn on_vote(&mut self, from: NodeId, ctx: &mut Ctx<'_>) {
        let Role::Candidate { votes } = &mut self.role else { return };
        votes.insert(from);
        if votes.len() >= majority(ctx) {
            self.role = Role::Primary { positions: BTreeMap::new(), waiting: BTreeSet::new() };
            ctx.cancel_timer(Timer::Election);
            // This entry commits those of earlier terms.
            self.append(None, ctx);
            self.heartbeat(ctx);
        }
    }

    fn heartbeat(&self, ctx: &mut Ctx<'_>) {
        if self.is_primary() {
            ctx.broadcast(&Message::Heartbeat { term: self.term });
            ctx.set_timer(Timer::Heartbeat, HEARTBEAT);
        }
    }
}

/// Replication.
impl Member {
    fn persist(&mut self, record: Record, ctx: &mut Ctx<'_>) {
        self.replay(&record);
        ctx.append(record);
        ctx.sync();
    }

    fn replay(&mut self, record: &Record) {
        match record {
            Record::Term { term, vote } => {
                self.term = *term;
                self.vote = *vote;
            }
            Record::Entries(entries) => self.log.extend_from_slice(entries),
            Record::Rollback => drop(self.log.pop()),
        }
    }

    /// The term is 0 if the log has no such entry.
    fn optime(&self, index: usize) -> OpTime {
        let entry = self.log.get(..index).and_then(<[Entry]>::last);
        OpTime { term: entry.map_or(0, |entry| entry.term), index }
    }

    fn last(&self) -> OpTime {
        self.optime(self.log.len())
    }

    fn append(&mut self, command: Option<Command>, ctx: &mut Ctx<'_>) {
        let end = self.last();
        self.persist(Record::Entries(vec![Entry { term: self.term, command }]), ctx);
        let Role::Primary { positions, .. } = &self.role else { return };
        // A fetch at the end of the log has waited for this entry.
        for (secondary, position) in positions {
            if *position == end.index {
                self.send_entries(*secondary, end, ctx);
            }
        }
    }

    fn fetch(&mut self, primary: NodeId, ctx: &mut Ctx<'_>) {
        self.follow(Some(primary), ctx);
        ctx.send(primary, Message::Fetch { term: self.term, last: self.last() });
    }

    fn on_fetch(&mut self, from: NodeId, last: OpTime, ctx: &mut Ctx<'_>) {
        let has_diverged = self.optime(last.index) != last;
        let Role::Primary { positions, .. } = &mut self.role else { return };
        if has_diverged {
            return ctx.send(from, Message::Diverged { term: self.term, last });
        }
        let position = positions.entry(from).or_default();
        *position = last.index.max(*position);
        let copies = 1 + positions.values().filter(|position| **position >= last.index).count();
        let may_commit = last.term == self.term || self.mistake == Some(Mistake::EarlierTermCommit);
        if copies >= majority(ctx) && may_commit {
            self.apply_through(last.index, ctx);
        }
        if last.index < self.log.len() {
            self.send_entries(from, last, ctx);
        }
    }

    fn send_entries(&self, to: NodeId, after: OpTime, ctx: &mut Ctx<'_>) {
        let entries = self.log.iter().skip(after.index).take(BATCH).cloned().collect();
        ctx.send(to, Message::Entries { term: self.term, after, entries, commit: self.applied });
    }

    fn apply_through(&mut self, commit: usize, ctx: &mut Ctx<'_>) {
        for entry in self.log.iter().take(commit).skip(self.applied) {
            self.applied += 1;
            let Some(command) = &entry.command else { continue };
            let output = self.store.apply(command);
            if let Role::Primary { waiting, .. } = &mut self.role
                && waiting.remove(&command.id)
            {
                ctx.complete(command.id, output);
            }
        }
    }
}
