//! A process: its agents, its disk, and the dispatch of messages to its rules.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use orrery_sim::journal::Damaged;
use orrery_sim::{
    Context, DurationRange, Labelled, Node, NodeId, OperationId, Position, Sketch, Start, bug,
    protocol,
};

use crate::shared::node_list::NodeList;
use crate::shared::quorum::majority;

use super::acceptor::Acceptor;
use super::ballot::{Ballot, Proposal};
use super::bugs::VOTES_WITHOUT_DISK;
use super::learner::Learner;
use super::message::Message;
use super::proposer::{Phase, Proposer};

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Paxos;

protocol!(Paxos {
    Config = Settings,
    Message = Message,
    Timer = Timer,
    Record = Record,
    Note = Note,
    Operation = Operation,
    Output = Output,
});

/// What a client requests. In a scenario: `{ Propose = { value = "red" } }`.
#[derive(
    Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema, strum::VariantNames,
)]
#[serde(deny_unknown_fields)]
pub enum Operation {
    /// Propose this value and tell me which one was chosen.
    Propose {
        /// The client's wish.
        value: String,
    },
}

/// The result of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Output {
    /// This value was chosen: the client's own, or another.
    Chosen {
        /// What was chosen.
        value: String,
    },
}

/// What a process keeps to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Settings {
    /// Who accepts.
    pub acceptors: NodeList,
    /// Who learns.
    pub learners: NodeList,
    /// Whether this process proposes.
    pub is_proposer: bool,
    /// The only process that proposes, if there is a distinguished one (§2.4).
    pub distinguished: Option<NodeId>,
    /// The learners to which acceptors report.
    pub learning: Learning,
    /// How long a proposer waits for answers before it tries a higher number, drawn each time.
    pub timeout: DurationRange,
    /// How long a proposer that gave way waits before it tries again, drawn each time.
    pub backoff: DurationRange,
    /// Whether acceptors tell proposers why they ignore them.
    pub nacks: bool,
    /// Whether a process that has learned the value answers clients from memory.
    pub remembers: bool,
    /// The size of a quorum, if the scenario sets it. A process shows it as a field of its own, which predicates name.
    #[serde(skip)]
    pub quorum: Option<u32>,
}

/// The nodes that an acceptor notifies when it accepts a proposal (§2.3).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Learning {
    /// The proposer, which notifies the other learners. This takes fewer messages, but one more
    /// message delay.
    Proposer,
    /// Every learner and the proposer. This takes more messages, but no further delay.
    Everybody,
}

/// A record of the journal: what an agent must remember (§2.5).
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    /// The process has begun to take part. If this record was durable and is gone, the disk was lost.
    Joined,
    /// As a proposer: the highest number that it has tried.
    Tried {
        /// That number.
        ballot: Ballot,
    },
    /// As an acceptor: the highest number that it has promised.
    Promised {
        /// That number.
        ballot: Ballot,
    },
    /// As an acceptor: the highest-numbered proposal that it has accepted. That promises its number
    /// too.
    Accepted {
        /// The proposal.
        proposal: Proposal,
    },
}

/// The timers of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// As a proposer: to try again, with a higher number.
    Retry,
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A proposer begins phase 1. Its number is durable and is sent from now on.
    Began {
        /// With this number.
        ballot: Ballot,
    },
    /// An acceptor's promise is on its disk: it binds from now on, whatever happens.
    Promised {
        /// Nothing that is numbered less.
        ballot: Ballot,
    },
    /// A proposer has the promises of a majority and begins phase 2.
    Proposed {
        /// What it asks to accept.
        proposal: Proposal,
    },
    /// An acceptance is on disk.
    Accepted {
        /// What was accepted.
        proposal: Proposal,
    },
    /// A proposer learned of a higher number and abandoned its own.
    GaveWay {
        /// Its own.
        ballot: Ballot,
        /// The higher one.
        to: Ballot,
    },
    /// A learner knows what was chosen.
    Learned {
        /// At which number it was chosen, and what.
        proposal: Proposal,
    },
    /// A process found at a restart that its disk was lost: it only learns from now on.
    LostDisk,
}

/// One process, which may be a proposer, an acceptor and a learner at once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Process {
    /// It as a proposer, if it is one.
    pub(super) proposer: Option<Proposer>,
    /// It as an acceptor, if it is one.
    pub(super) acceptor: Option<Acceptor>,
    /// It as a learner, if it is one. A proposer is one for its clients' sake.
    pub(super) learner: Option<Learner>,
    /// Its settings.
    pub(super) settings: Settings,
    /// The size of a quorum, if the scenario sets it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) quorum: Option<u32>,

    /// The last position written in its journal.
    written: Position,
    /// The last position that is durable or being synced.
    forced: Position,
    /// The last durable position.
    durable: Position,
    /// Notes and messages to its own agents, each with the journal position that must be durable first.
    waiting: VecDeque<(Position, Word)>,
}

/// Something that becomes true when the disk says so.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Word {
    /// A note.
    Note(Note),
    /// A message between two agents of this process, which the network does not see.
    Own(Message),
}

impl Node for Process {
    type Protocol = Paxos;

    fn on_start(start: Start<'_, Paxos>, ctx: &mut Context<'_, Paxos>) -> Self {
        let mut process = Self::recover(&start, ctx);
        process.join(&start, ctx);
        if process.settings.distinguished == Some(start.id) && process.proposer.is_some() {
            process.prepare(ctx);
        }
        process
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Paxos>) {
        match message {
            Message::Prepare { ballot } => self.handle_prepare(from, ballot, ctx),
            Message::Promise { ballot, accepted } => {
                self.handle_promise(from, ballot, accepted, ctx);
            }
            Message::Accept { proposal } => self.handle_accept(from, &proposal, ctx),
            Message::Accepted { proposal } => self.handle_accepted(from, proposal, ctx),
            Message::Nack { ballot, promised } => self.handle_nack(ballot, promised, ctx),
            Message::Learn { proposal } => self.learn(proposal, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Paxos>) {
        match timer {
            Timer::Retry => self.retry(ctx),
        }
    }

    fn on_operation(
        &mut self,
        id: OperationId,
        operation: Operation,
        ctx: &mut Context<'_, Paxos>,
    ) {
        match operation {
            Operation::Propose { value } => self.propose(id, value, ctx),
        }
    }

    fn on_synced(&mut self, through: Position, ctx: &mut Context<'_, Paxos>) {
        self.durable = self.durable.max(through);
        while let Some((_, word)) = self.waiting.pop_front_if(|(at, _)| *at <= self.durable) {
            match word {
                Word::Note(note) => ctx.note(note),
                Word::Own(message) => self.on_message(ctx.id(), message, ctx),
            }
        }
    }

    /// A crash interrupted the first write, so no sync has completed and the process has promised nothing. If the engine
    /// cut the damage off, the disk would look lost.
    fn recovers_from(_config: &Settings, damage: &[Damaged]) -> bool {
        damage.first().is_some_and(|first| first.place == 0 && first.damage.is_of_crash())
    }

    /// `leader` is a proposer that has, or had, the promises of a majority.
    fn role(&self) -> &'static str {
        match self.proposer.as_ref().map(|proposer| &proposer.phase) {
            Some(Phase::Prepared { .. } | Phase::Accepting { .. }) => "leader",
            Some(Phase::Preparing { .. }) => "preparing",
            Some(Phase::GivingWay) => "giving way",
            Some(Phase::Idle) | None if self.acceptor.is_some() => "acceptor",
            Some(Phase::Idle) => "proposer",
            None => "learner",
        }
    }

    fn epoch(&self) -> u64 {
        let proposer = self.proposer.as_ref();
        proposer.and_then(|proposer| proposer.phase.ballot()).map_or(0, Ballot::epoch)
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(super::figure::sketch(self))
    }

    fn label(data: Labelled<'_, Paxos>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

/// Its disk.
impl Process {
    /// The agents with what the journal's records add up to (§2.5). A process whose journal is gone
    /// only learns: it may have promised or accepted anything, or used any number.
    fn recover(start: &Start<'_, Paxos>, ctx: &mut Context<'_, Paxos>) -> Self {
        let settings = start.config.clone();
        // The journal's position outlives the disk, like the marker in GFS of Paxos Made Live, §5.1. A disk that is
        // empty although a write has reached it was replaced.
        let has_disk = start.journal.written() == Position(0) || 0 < start.journal.entries().len();
        if !has_disk {
            ctx.note(Note::LostDisk);
        }
        let mut takes_part = has_disk;
        bug!(ctx, VOTES_WITHOUT_DISK, takes_part = true);
        let is_acceptor = takes_part && settings.acceptors.contains(&start.id);
        let is_proposer = takes_part && settings.is_proposer;
        let is_learner = is_proposer || settings.learners.contains(&start.id);
        let mut tried = None;
        let mut acceptor = Acceptor::default();
        for record in start.journal.records() {
            match record {
                Record::Joined => {}
                Record::Tried { ballot } => tried = Some(*ballot),
                Record::Promised { ballot } => acceptor.promised = Some(*ballot),
                Record::Accepted { proposal } => acceptor.accept(proposal, ctx),
            }
        }
        Self {
            proposer: is_proposer.then(|| Proposer::new(tried)),
            acceptor: is_acceptor.then_some(acceptor),
            learner: is_learner.then(Learner::default),
            quorum: settings.quorum,
            settings,
            written: start.journal.written(),
            forced: start.journal.synced(),
            durable: start.journal.synced(),
            waiting: VecDeque::new(),
        }
    }

    /// Marks a new disk as used, before anything can be promised.
    fn join(&mut self, start: &Start<'_, Paxos>, ctx: &mut Context<'_, Paxos>) {
        if start.journal.is_damaged() {
            self.written = ctx.checkpoint(vec![Record::Joined]);
        } else if self.written == Position(0) {
            self.write(Record::Joined, ctx);
        }
        self.sync(ctx);
    }

    /// Writes a record to the journal, without syncing.
    pub(super) fn write(&mut self, record: Record, ctx: &mut Context<'_, Paxos>) {
        self.written = ctx.append(record);
    }

    /// Makes everything that this process sends from now on wait until what it wrote so far is on
    /// disk.
    pub(super) fn sync(&mut self, ctx: &mut Context<'_, Paxos>) {
        if self.forced < self.written {
            ctx.sync();
            self.forced = self.written;
        }
    }

    /// Reports a note once everything written so far is durable.
    pub(super) fn note_when_durable(&mut self, note: Note, ctx: &mut Context<'_, Paxos>) {
        if self.written <= self.durable {
            ctx.note(note);
        } else {
            self.waiting.push_back((self.written, Word::Note(note)));
        }
    }

    /// Answers once everything written so far is on disk. A response to an agent of this very process
    /// is no message, and counts at the same moment.
    pub(super) fn answer(&mut self, to: NodeId, message: Message, ctx: &mut Context<'_, Paxos>) {
        self.sync(ctx);
        if to != ctx.id() {
            ctx.send(to, message);
        } else if self.written <= self.durable {
            self.on_message(to, message, ctx);
        } else {
            self.waiting.push_back((self.written, Word::Own(message)));
        }
    }

    /// Sends `message` to every other process of `to`.
    pub(super) fn send_to(to: &[NodeId], message: &Message, ctx: &mut Context<'_, Paxos>) {
        for id in to {
            if *id != ctx.id() {
                ctx.send(*id, message.clone());
            }
        }
    }

    /// How many acceptors each phase needs: a majority, unless the scenario sets another number.
    pub(super) fn quorum(&self) -> usize {
        self.quorum.unwrap_or_else(|| majority(self.settings.acceptors.len() as u32)) as usize
    }
}

/// Accessors for monitors, tests and other tools.
impl Process {
    /// It as an acceptor, if it is one.
    pub(crate) const fn acceptor(&self) -> Option<&Acceptor> {
        self.acceptor.as_ref()
    }

    /// It as a proposer, if it is one.
    pub(crate) const fn proposer(&self) -> Option<&Proposer> {
        self.proposer.as_ref()
    }

    /// What it knows to be chosen.
    pub(crate) fn learned(&self) -> Option<&Proposal> {
        self.learner.as_ref()?.learned.as_ref()
    }
}
