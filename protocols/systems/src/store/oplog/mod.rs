//! A consensus group whose members pull the log. A replica set is one such group, and a sharded database has several.
//!
//! **Source:** S. Zhou and S. Mu, *Fault-Tolerant Replication with Pull-Based Consensus in MongoDB*, NSDI 2021.
//!
//! **System model:** crash-recovery with a durable journal, asynchronous, fair-loss links.
//!
//! **Left out:** changes of membership, compaction, priorities and the catch-up of a new primary. Only the primary sends
//! heartbeats, and positions go to it directly.

mod election;
pub(super) mod invariants;
mod pull;
mod wire;

use serde::Serialize;

use orrery_sim::{Context as Ctx, Data, Duration, NodeId, Protocol, Sequence, Start};

pub(super) use wire::{Entry, Message, Note, OpTime, Record, Timer};

/// A protocol whose nodes are members of groups.
pub(super) trait Host: Protocol<Record = Record<<Self as Host>::Command>> {
    /// What the log contains.
    type Command: Data;
    /// The first command of every primary.
    const NO_OP: Self::Command;
    /// The role names for primary, candidate and secondary.
    const ROLES: &'static [&'static str; 3];

    fn message(message: Message<Self::Command>) -> Self::Message;
    fn timer(timer: Timer) -> Self::Timer;
    fn note(note: Note) -> Self::Note;
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Role {
    /// Pulls entries.
    Secondary,
    /// Asks for votes.
    Candidate { votes: Vec<NodeId>, is_dry: bool },
    /// Knows the last index of this term at each member, and who has answered since the last election timeout.
    Primary { positions: Vec<usize>, heard: Vec<NodeId> },
}

/// One member's view of its group.
#[derive(Clone, Debug, Serialize)]
#[serde(bound = "")]
pub(super) struct Group<H: Host> {
    /// An election timeout is three to six times as long.
    heartbeat: Duration,
    /// Whether secondaries pull from each other.
    pub(super) is_chained: bool,
    /// In order and without gaps.
    pub(super) members: Vec<NodeId>,
    pub(super) term: u64,
    vote: Option<NodeId>,
    role: Role,
    pub(super) primary: Option<NodeId>,
    /// The sync source, from which this member pulls.
    pub(super) source: Option<NodeId>,
    /// The end of the primary's log at its last heartbeat.
    announced: OpTime,
    pub(super) commit: usize,
    /// The pulls that wait for new entries.
    pulls: Vec<(NodeId, OpTime)>,
    pub(super) log: Sequence<Entry<H::Command>>,
}

impl<H: Host> Group<H> {
    /// Starts as a secondary with what the journal contains.
    pub(super) fn start(
        start: &Start<'_, H>,
        members: Vec<NodeId>,
        heartbeat: Duration,
        ctx: &mut Ctx<'_, H>,
    ) -> Self {
        let mut group = Self {
            heartbeat,
            is_chained: false,
            members,
            term: 0,
            vote: None,
            role: Role::Secondary,
            primary: None,
            source: None,
            announced: OpTime::default(),
            commit: 0,
            pulls: vec![],
            log: Sequence::new(),
        };
        for record in start.journal.records() {
            group.apply(record.clone());
        }
        group.reset_election_timer(ctx);
        group
    }

    pub(super) fn on_message(
        &mut self,
        from: NodeId,
        message: Message<H::Command>,
        ctx: &mut Ctx<'_, H>,
    ) {
        if self.term < message.term() {
            self.step_down(ctx);
            self.record(Record::Term { term: message.term(), vote: None }, ctx);
            ctx.sync();
        }
        let is_current = message.term() == self.term;
        match message {
            Message::RequestVote { last, is_dry, .. } => {
                let is_granted = is_current && self.grant(from, last, is_dry, ctx);
                ctx.send(from, H::message(Message::Vote { term: self.term, is_granted, is_dry }));
            }
            Message::Vote { is_granted: true, is_dry, .. } if is_current => {
                self.on_vote(from, is_dry, ctx);
            }
            Message::Heartbeat { last, commit, .. } if is_current => {
                self.on_heartbeat(from, last, commit, ctx);
            }
            // The answer tells a deposed primary of the new term.
            Message::Heartbeat { .. } => self.report(from, ctx),
            Message::Pull { after, .. } => self.on_pull(from, after, ctx),
            // An answer counts only if it continues this log.
            Message::Entries { after, .. } | Message::Diverged { after, .. }
                if self.role != Role::Secondary || after != self.last() => {}
            Message::Entries { entries, commit, .. } => self.on_entries(entries, commit, ctx),
            Message::Diverged { ends, .. } => self.roll_back(&ends, ctx),
            Message::Position { last, .. } if is_current => self.on_position(from, last),
            Message::Vote { .. } | Message::Position { .. } => {}
        }
    }

    pub(super) fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_, H>) {
        match timer {
            Timer::Election if self.is_primary() => self.check_majority(ctx),
            Timer::Election => self.stand(true, ctx),
            Timer::Heartbeat => self.send_heartbeats(ctx),
        }
    }

    pub(super) const fn is_primary(&self) -> bool {
        matches!(self.role, Role::Primary { .. })
    }

    /// Whether it is primary and has committed an entry of its term. It then knows all that earlier terms committed.
    pub(super) fn is_ready(&self) -> bool {
        self.is_primary() && self.at(self.commit).term == self.term
    }

    pub(super) const fn role(&self) -> &'static str {
        H::ROLES[match self.role {
            Role::Primary { .. } => 0,
            Role::Candidate { .. } => 1,
            Role::Secondary => 2,
        }]
    }

    pub(super) fn entry(&self, index: usize) -> Option<&Entry<H::Command>> {
        self.log.get(index.checked_sub(1)?)
    }

    /// The name of the entry at `index`, or that of the empty log.
    pub(super) fn at(&self, index: usize) -> OpTime {
        self.entry(index).map_or_else(OpTime::default, |entry| OpTime { term: entry.term, index })
    }

    pub(super) fn has(&self, entry: OpTime) -> bool {
        self.at(entry.index) == entry
    }

    pub(super) fn last(&self) -> OpTime {
        self.at(self.log.len())
    }

    pub(super) const fn majority(&self) -> usize {
        self.members.len() / 2 + 1
    }

    fn place(&self, member: NodeId) -> usize {
        member.index() - self.members[0].index()
    }

    fn send_to_others(&self, message: &Message<H::Command>, ctx: &mut Ctx<'_, H>) {
        let me = ctx.id();
        for member in self.members.iter().filter(|member| **member != me) {
            ctx.send(*member, H::message(message.clone()));
        }
    }

    /// Writes a record and applies it. The caller syncs before any message depends on it.
    fn record(&mut self, record: Record<H::Command>, ctx: &mut Ctx<'_, H>) {
        ctx.append(record.clone());
        self.apply(record);
    }

    fn apply(&mut self, record: Record<H::Command>) {
        match record {
            Record::Term { term, vote } => (self.term, self.vote) = (term, vote),
            Record::Entry(entry) => self.log.push(entry),
            Record::Rollback { keep } => self.log.truncate(keep),
        }
    }
}
