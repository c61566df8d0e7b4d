//! A process, which is proposer, coordinator, acceptor and learner at once: what it keeps on its
//! disk, and which rule handles what.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use orrery_sim::{
    Context, DurationRange, Labelled, Node, NodeId, OperationId, Position, Sketch, Start, protocol,
};

use super::acceptor::Acceptor;
use super::coordinator::Coordinator;
use super::learner::Learner;
use super::message::{Message, Vote};
use super::round::{Kind, Round, Sizes};

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FastPaxos;

protocol!(FastPaxos {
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
    /// Proposes this value and returns the chosen one.
    Propose {
        /// The value that the client proposes.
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

/// The settings of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Settings {
    /// The quorum sizes.
    pub sizes: Sizes,
    /// The process that starts a fast round at its start.
    pub coordinator: NodeId,
    /// How long a proposer waits for a choice, and a coordinator for a quorum, before it begins a
    /// classic round, drawn each time.
    pub timeout: DurationRange,
    /// Whether a coordinator that sees a collision starts the next round at once (§3.2.1).
    pub recovery: bool,
}

/// A record of the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    /// As a coordinator: the highest round that it has begun, `crnd`.
    Begun {
        /// That round.
        round: Round,
    },
    /// As an acceptor: the highest round in which it takes part, `rnd`.
    Joined {
        /// That round.
        round: Round,
    },
    /// As an acceptor: its last vote, `vrnd` and `vval`. Voting implies joining the round.
    Voted {
        /// That vote.
        vote: Vote,
    },
}

/// The timers of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// No value was chosen in time, so a classic round begins.
    Recover,
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A coordinator has started a round. Its messages are sent from now on.
    Began {
        /// The round.
        round: Round,
    },
    /// An acceptor takes part in no lower round; that is on its disk.
    Joined {
        /// The round.
        round: Round,
    },
    /// A coordinator has picked what may be voted for.
    Picked {
        /// In which round.
        round: Round,
        /// The value; `None` is *any*.
        value: Option<String>,
    },
    /// A vote is on its acceptor's disk.
    Voted {
        /// The vote.
        vote: Vote,
    },
    /// A coordinator sees that no value can get a fast quorum any more.
    Collided {
        /// In this round.
        round: Round,
        /// By these votes.
        votes: Vec<(NodeId, String)>,
    },
    /// A learner knows what was chosen.
    Learned {
        /// The round and the value.
        vote: Vote,
    },
}

/// One process.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Process {
    /// Its role as proposer and coordinator.
    pub(super) coordinator: Coordinator,
    /// Its acceptor role.
    pub(super) acceptor: Acceptor,
    /// Its learner role.
    pub(super) learner: Learner,
    /// Its settings.
    pub(super) settings: Settings,

    /// The last position written in its journal.
    written: Position,
    /// The last position that is durable or being synced.
    forced: Position,
    /// The last durable position.
    durable: Position,
    /// Notes and messages to its own agents, each with the journal position that must be durable first.
    waiting: VecDeque<(Position, Word)>,
}

/// Something that a process announces once a sync has completed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Word {
    /// A note.
    Note(Note),
    /// A message between two roles of this process, which the network does not see.
    Own(Message),
}

impl Node for Process {
    type Protocol = FastPaxos;

    fn on_start(start: Start<'_, FastPaxos>, ctx: &mut Context<'_, FastPaxos>) -> Self {
        let mut process = Self::recover(&start);
        if start.incarnation == 0 && start.config.coordinator == start.id {
            process.begin(Kind::Fast, ctx);
        }
        process
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, FastPaxos>) {
        match message {
            Message::Phase1a { round } => self.phase_1b(from, round, ctx),
            Message::Phase1b { round, vote } => self.handle_phase_1b(from, round, vote, ctx),
            Message::Phase2a { round, value } => self.phase_2b(from, round, value, ctx),
            Message::Propose { value } => self.handle_propose(value, ctx),
            Message::Phase2b { vote } => self.handle_phase_2b(from, vote, ctx),
            Message::Nack { rnd, .. } => self.hear_of(rnd),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, FastPaxos>) {
        match timer {
            Timer::Recover => self.time_out(ctx),
        }
    }

    fn on_operation(
        &mut self,
        id: OperationId,
        operation: Operation,
        ctx: &mut Context<'_, FastPaxos>,
    ) {
        match operation {
            Operation::Propose { value } => self.propose(id, value, ctx),
        }
    }

    fn on_synced(&mut self, through: Position, ctx: &mut Context<'_, FastPaxos>) {
        self.durable = self.durable.max(through);
        while let Some((_, word)) = self.waiting.pop_front_if(|(at, _)| *at <= self.durable) {
            match word {
                Word::Note(note) => ctx.note(note),
                Word::Own(message) => self.on_message(ctx.id(), message, ctx),
            }
        }
    }

    /// `leader` is the coordinator of a round that has its value, or *any*.
    fn role(&self) -> &'static str {
        self.coordinator.role()
    }

    fn epoch(&self) -> u64 {
        self.coordinator.crnd.map_or(0, Round::epoch)
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(super::figure::sketch(self))
    }

    fn label(data: Labelled<'_, FastPaxos>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

/// Its disk.
impl Process {
    /// Restores the roles from the journal's records.
    fn recover(start: &Start<'_, FastPaxos>) -> Self {
        let mut crnd = None;
        let mut acceptor = Acceptor::default();
        for record in start.journal.records() {
            match record {
                Record::Begun { round } => crnd = Some(*round),
                Record::Joined { round } => acceptor.rnd = Some(*round),
                Record::Voted { vote } => {
                    acceptor.rnd = acceptor.rnd.max(Some(vote.round));
                    acceptor.vote = Some(vote.clone());
                }
            }
        }
        Self {
            coordinator: Coordinator::new(crnd),
            acceptor,
            learner: Learner::default(),
            settings: *start.config,
            written: start.journal.written(),
            forced: start.journal.synced(),
            durable: start.journal.synced(),
            waiting: VecDeque::new(),
        }
    }

    /// Writes a record to the journal, without syncing.
    pub(super) fn write(&mut self, record: Record, ctx: &mut Context<'_, FastPaxos>) {
        self.written = ctx.append(record);
    }

    /// Reports a note once everything written so far is durable.
    pub(super) fn note_when_durable(&mut self, note: Note, ctx: &mut Context<'_, FastPaxos>) {
        if self.written <= self.durable {
            ctx.note(note);
        } else {
            self.waiting.push_back((self.written, Word::Note(note)));
        }
    }

    /// Makes everything that this process sends from now on wait until what it wrote so far is on
    /// disk.
    pub(super) fn sync(&mut self, ctx: &mut Context<'_, FastPaxos>) {
        if self.forced < self.written {
            ctx.sync();
            self.forced = self.written;
        }
    }

    /// Sends a response once everything written so far is durable. A response to its own process takes effect at the same
    /// time, without a message.
    pub(super) fn answer(
        &mut self,
        to: NodeId,
        message: Message,
        ctx: &mut Context<'_, FastPaxos>,
    ) {
        self.sync(ctx);
        if to != ctx.id() {
            ctx.send(to, message);
        } else if self.written <= self.durable {
            self.on_message(to, message, ctx);
        } else {
            self.waiting.push_back((self.written, Word::Own(message)));
        }
    }
}

/// Accessors for monitors, tests and other tools.
impl Process {
    /// Its acceptor role.
    pub(crate) const fn acceptor(&self) -> &Acceptor {
        &self.acceptor
    }

    /// What it knows to be chosen.
    pub(crate) const fn learned(&self) -> Option<&Vote> {
        self.learner.learned.as_ref()
    }
}
