//! A process with the roles of acceptor, replica and leader, as in practical systems (PMMC, §4.4): its state, and the
//! dispatch of messages to its rules.

use std::sync::Arc;

use serde::Serialize;

use orrery_sim::journal::Damaged;
use orrery_sim::random::Draw;
use orrery_sim::{
    Context, Duration, DurationRange, Labelled, LocalTime, Node, NodeId, OperationId, Position,
    Sketch, Start, protocol,
};

use crate::shared::kv::{Administered, Output, Store};
use crate::shared::node_list::NodeList;
use crate::shared::replicated::{Milestone, Replica};

use super::configuration::Configurations;
use super::forge;
use super::message::{Administration, Command, Message, PValue, Snapshot};
use super::numbers::{Ballot, Slot};
use super::quorums::Quorums;
use super::role::{Leadership, Role};
use super::sites::RESIGNATION;
use super::slots::Slots;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MultiPaxos;

protocol!(MultiPaxos {
    Config = Settings,
    Message = Message,
    Timer = Timer,
    Record = Record,
    Note = Note,
    Operation = Administered<Administration>,
    Output = Output,
});

/// What a process keeps to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Settings {
    /// The acceptors of the first configuration.
    pub members: NodeList,
    /// Which of them are quorums.
    pub quorums: Quorums,
    /// How long a process waits for a message from a leader before it starts a scout. Drawn at random each time.
    pub election_timeout: DurationRange,
    /// The interval between a leader's heartbeats.
    pub heartbeat: Duration,
    /// How many commands one message carries at most.
    pub max_commands: u32,
    /// How many slots a leader may propose for beyond those that it has performed: α, PMMC's WINDOW.
    pub alpha: u32,
    /// How reads are served.
    pub reads: Reads,
    /// The terms of leases, if they are used.
    pub lease: Option<LeaseTerms>,
    /// After how many slots a process makes a snapshot and forgets them.
    pub snapshot_every: Option<u32>,
    /// How long a session may be idle.
    pub session_timeout: Option<Duration>,
}

/// How reads are served.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Reads {
    /// As commands, each in a slot of its own.
    Log,
    /// By the leader, after a round of heartbeats that a quorum answered.
    Quorum,
    /// By the leader alone, as long as its lease lasts; after a round otherwise.
    Lease,
}

/// A lease as both sides see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct LeaseTerms {
    /// For how long, by its own clock, an acceptor that granted a lease follows no other leader.
    pub granted: Duration,
    /// For how long the leader relies on that, by its clock: less, by as much as the two clocks may drift apart.
    pub relied_on: Duration,
}

/// A record of the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Record {
    /// This disk is in use. If this record was durable and is gone, the disk was lost (Paxos Made Live, §5.1).
    InUse,
    /// A snapshot took the place of all slots that it covers.
    Snapshot(Arc<Snapshot>),
    /// The acceptor promised to accept nothing below this ballot.
    Promised {
        /// The ballot.
        ballot: Ballot,
    },
    /// The acceptor accepted a command.
    Accepted {
        /// In this slot.
        slot: Slot,
        /// At this ballot.
        ballot: Ballot,
        /// The command.
        command: Command,
    },
    /// The replica learned that something else was chosen than it had accepted.
    Chosen {
        /// In this slot.
        slot: Slot,
        /// The command.
        command: Command,
    },
    /// In all slots before, what is recorded last is what was chosen.
    Decided {
        /// The first slot that this does not speak of.
        slot_out: Slot,
    },
}

/// The timers of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// Followers and candidates: there was no message from a leader for too long.
    Election,
    /// Leaders: time to be heard.
    Heartbeat,
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A process sends a scout.
    Scouting {
        /// At this ballot.
        ballot: Ballot,
    },
    /// A quorum has promised: the process leads.
    Adopted {
        /// This ballot.
        ballot: Ballot,
        /// By these promises, in the order in which they were counted.
        promises: Vec<NodeId>,
    },
    /// A leader or a scout learned of a higher ballot.
    Preempted {
        /// Its own ballot.
        ballot: Ballot,
        /// The higher one.
        by: Ballot,
    },
    /// A leader sends a commander.
    Proposed {
        /// For this slot.
        slot: Slot,
        /// At this ballot.
        ballot: Ballot,
        /// Whether it does nothing, because no predecessor can have had anything chosen there, but may have in a later
        /// slot.
        fills_gap: bool,
    },
    /// A leader knows a command to be chosen.
    Chosen {
        /// In this slot.
        slot: Slot,
        /// By a quorum that accepted it at this ballot.
        ballot: Ballot,
    },
    /// A replica performed a command.
    Performed {
        /// The slot.
        slot: Slot,
        /// What was chosen there.
        command: Command,
        /// Whether a client's operation took effect in it.
        took_effect: bool,
    },
    /// A configuration was chosen.
    Reconfigured {
        /// The slot from which on it decides.
        governs_from: Slot,
        /// Its members.
        members: Vec<NodeId>,
    },
    /// A leader is no member of the configuration any more, and steps down.
    Retired {
        /// Its ballot.
        ballot: Ballot,
    },
    /// A replica wrote a snapshot and forgot the slots before.
    SnapshotTaken {
        /// The first slot that it does not cover.
        slot_out: Slot,
    },
    /// A replica took a snapshot over: another's, or after a restart its own.
    Installed {
        /// The last slot that it covers.
        through: Slot,
    },
    /// A process found at a restart that its disk was lost: it learns, and never votes again.
    DiskLost,
}

/// The state of an acceptor (PMMC, figure 4).
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Acceptor {
    /// The highest ballot that it has promised; ⊥ at first.
    pub ballot_num: Option<Ballot>,
    /// The accepted pvalues. For each slot there is only the last one, which has the highest ballot (PMMC, §4.1).
    pub accepted: Slots<PValue>,
    /// Whether its disk has all that it ever promised.
    pub can_vote: bool,
    /// The leader to which it has granted a lease, and the end of that lease by its own clock.
    pub lease: Option<Lease>,
}

/// A promise to follow no other leader for some time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Lease {
    /// The leader; unknown after a restart.
    pub leader: Option<NodeId>,
    /// Until when.
    pub until: LocalTime,
}

/// The state of a replica (PMMC, figure 1).
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Learner {
    /// The next slot to perform: it knows the decisions of all before.
    pub slot_out: Slot,
    /// The chosen commands that it knows.
    pub decisions: Slots<Command>,
    /// The state that results from the performed commands: the application.
    pub store: Store,
    /// Who decides which slots.
    pub configurations: Configurations,
    /// The state that stands for the slots that are forgotten.
    pub snapshot: Option<Arc<Snapshot>>,
    /// How far the leader said that it knows the decisions.
    pub announced: Slot,
}

/// One process.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Server {
    /// Its state as an acceptor. It is durable before any message that depends on it.
    pub(super) acceptor: Acceptor,
    /// It as a replica.
    pub(super) replica: Learner,
    /// It as a leader.
    pub(super) role: Role,

    /// The last position written in its journal.
    written: Position,
    /// The last place that binds it: a promise or an acceptance.
    binding: Position,
    /// The last place that is on disk, or that its next message waits for.
    forced: Position,
    /// The promise to its own scout that is being synced.
    own_promise: Option<(Position, Ballot)>,
    /// The slot up to which the journal contains the decisions.
    recorded: Slot,
    /// Its settings.
    pub(super) settings: Settings,
    /// Since when clients have asked it in vain, while it is no member and has heard no leader.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) asked_since: Option<LocalTime>,
    /// The leases that its acceptor granted before the present one, and that may still run.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) earlier_leases: Vec<Lease>,
}

impl Node for Server {
    type Protocol = MultiPaxos;

    fn on_start(start: Start<'_, MultiPaxos>, ctx: &mut Context<'_, MultiPaxos>) -> Self {
        let mut server = Self::new(&start);
        server.recover(&start, ctx);
        server.use_disk(&start, ctx);
        server.restart_election_timer(ctx);
        server
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, MultiPaxos>) {
        match message {
            Message::P1a { ballot, slot_out } => self.p1a(from, ballot, slot_out, ctx),
            Message::P1b { ballot, promised, accepted, snapshot } => {
                self.p1b(from, (ballot, promised), (accepted, snapshot), ctx);
            }
            Message::P2a { ballot, first, commands, slot_out } => {
                self.p2a(from, ballot, (first, commands), slot_out, ctx);
            }
            Message::P2b { ballot, promised, first, count } => {
                self.p2b(from, (ballot, promised), (first, count), ctx);
            }
            Message::Heartbeat { ballot, slot_out, round } => {
                self.hear_heartbeat(from, ballot, (slot_out, round), ctx);
            }
            Message::HeartbeatAck { ballot, promised, round } => {
                self.hear_heartbeat_ack(from, (ballot, promised), round, ctx);
            }
            Message::CatchUp { slot_out } => self.tell_decisions(from, slot_out, ctx),
            Message::Decisions { first, commands } => {
                self.hear_decisions(from, first, commands, ctx);
            }
            Message::InstallSnapshot { snapshot } => {
                self.install_snapshot(&snapshot, ctx);
                self.ask_for_decisions(from, ctx);
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, MultiPaxos>) {
        match timer {
            Timer::Election => self.election_timeout(ctx),
            Timer::Heartbeat if ctx.buggify(RESIGNATION) => self.follow_nobody_but(None, ctx),
            Timer::Heartbeat => self.heartbeat(ctx),
        }
    }

    fn on_operation(
        &mut self,
        id: OperationId,
        operation: Administered<Administration>,
        ctx: &mut Context<'_, MultiPaxos>,
    ) {
        self.request(id, operation, ctx);
    }

    fn on_synced(&mut self, through: Position, ctx: &mut Context<'_, MultiPaxos>) {
        self.forced = self.forced.max(through);
        self.own_promise_is_durable(through, ctx);
        self.own_acceptances_are_durable(through, ctx);
    }

    /// A crash interrupted the first write, so no sync has completed and the process has promised nothing. If the engine
    /// cut the damage off, the disk would look lost.
    fn recovers_from(_config: &Settings, damage: &[Damaged]) -> bool {
        damage.first().is_some_and(|first| first.place == 0 && first.damage.is_of_crash())
    }

    fn forge(&self, _to: NodeId, message: &Message, _draw: &mut Draw<'_>) -> Option<Message> {
        forge::lie(message)
    }

    fn role(&self) -> &'static str {
        match &self.role {
            Role::Follower { .. } if !self.acceptor.can_vote => "learner",
            Role::Follower { .. } => "follower",
            Role::Candidate(_) => "candidate",
            Role::Leader(_) => "leader",
        }
    }

    fn epoch(&self) -> u64 {
        self.acceptor.ballot_num.map_or(0, Ballot::as_epoch)
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(super::figure::sketch(self))
    }

    fn label(data: Labelled<'_, MultiPaxos>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

impl Replica for Server {
    fn store(&self) -> &Store {
        &self.replica.store
    }

    fn executed(&self) -> u64 {
        self.replica.slot_out.0 - 1
    }

    fn milestone(note: &Note) -> Option<Milestone<'_>> {
        match note {
            Note::Performed { slot, command, took_effect } => Some(Milestone::Executed {
                position: slot.0,
                command: command.for_store(),
                took_effect: *took_effect,
            }),
            Note::Installed { through } => Some(Milestone::Installed { position: through.0 }),
            Note::Scouting { .. }
            | Note::Adopted { .. }
            | Note::Preempted { .. }
            | Note::Proposed { .. }
            | Note::Chosen { .. }
            | Note::Reconfigured { .. }
            | Note::Retired { .. }
            | Note::SnapshotTaken { .. }
            | Note::DiskLost => None,
        }
    }
}

/// Its disk.
impl Server {
    /// One that knows nothing.
    fn new(start: &Start<'_, MultiPaxos>) -> Self {
        // The journal's position outlives the disk, like the marker in GFS of Paxos Made Live, §5.1. A disk that is
        // empty although a write has reached it was replaced, and its promises are lost.
        let written = start.journal.written();
        let has_disk = written == Position(0) || 0 < start.journal.entries().len();
        Self {
            acceptor: Acceptor {
                ballot_num: None,
                accepted: Slots::new(Slot::FIRST),
                can_vote: has_disk,
                lease: None,
            },
            replica: Learner {
                slot_out: Slot::FIRST,
                decisions: Slots::new(Slot::FIRST),
                store: Store::default(),
                configurations: Configurations::new(start.config.members.clone()),
                snapshot: None,
                announced: Slot::FIRST,
            },
            role: Role::Follower { leader: None },
            written,
            binding: Position::default(),
            forced: start.journal.synced(),
            own_promise: None,
            recorded: Slot::FIRST,
            settings: start.config.clone(),
            asked_since: None,
            earlier_leases: vec![],
        }
    }

    /// Restores the state from the journal. A crash may have lost the last records, but no message depended on them.
    fn recover(&mut self, start: &Start<'_, MultiPaxos>, ctx: &mut Context<'_, MultiPaxos>) {
        for record in start.journal.records() {
            match record {
                Record::InUse => {}
                Record::Snapshot(snapshot) => self.adopt(snapshot, ctx),
                Record::Promised { ballot } => self.acceptor.ballot_num = Some(*ballot),
                Record::Accepted { slot, ballot, command } => {
                    self.acceptor.ballot_num = self.acceptor.ballot_num.max(Some(*ballot));
                    let pvalue = PValue { ballot: *ballot, command: command.clone() };
                    self.acceptor.accepted.set(*slot, pvalue);
                }
                Record::Chosen { slot, command } => {
                    self.replica.decisions.set(*slot, command.clone());
                }
                Record::Decided { slot_out } => self.recover_decisions(*slot_out),
            }
        }
        if start.incarnation != 0 {
            self.grant_lease(None, ctx);
        }
        if !self.acceptor.can_vote {
            ctx.note(Note::DiskLost);
        }
        self.perform(ctx);
    }

    /// The pvalues in the journal before `slot_out` are the chosen ones.
    fn recover_decisions(&mut self, slot_out: Slot) {
        let mut slot = self.recorded;
        while slot < slot_out {
            let accepted = self.acceptor.accepted.get(slot);
            if let Some(pvalue) = accepted.filter(|_| self.replica.decisions.get(slot).is_none()) {
                self.replica.decisions.set(slot, pvalue.command.clone());
            }
            slot = slot.next();
        }
        self.recorded = slot_out;
    }

    /// Marks a new disk as used, before anything else can be promised.
    fn use_disk(&mut self, start: &Start<'_, MultiPaxos>, ctx: &mut Context<'_, MultiPaxos>) {
        if start.journal.is_damaged() {
            self.written = ctx.checkpoint(vec![Record::InUse]);
        } else if self.written == Position(0) {
            self.write(Record::InUse, ctx);
        } else {
            return;
        }
        self.binding = self.written;
        self.sync(ctx);
    }

    /// Writes a record to the journal, without syncing. A process that lost its disk writes nothing to the new one, so
    /// that the loss is also recognized after the next restart.
    fn write(&mut self, record: Record, ctx: &mut Context<'_, MultiPaxos>) -> Position {
        if self.acceptor.can_vote {
            self.written = ctx.append(record);
        }
        self.written
    }

    /// Writes a record of a promise to others. Messages about it wait until it is durable.
    pub(super) fn bind(&mut self, record: Record, ctx: &mut Context<'_, MultiPaxos>) -> Position {
        self.binding = self.write(record, ctx);
        self.binding
    }

    /// The place of the last record that binds this process.
    pub(super) const fn binding_position(&self) -> Position {
        self.binding
    }

    /// Makes everything that this process sends from now on wait until what binds it is on disk.
    pub(super) fn sync(&mut self, ctx: &mut Context<'_, MultiPaxos>) {
        if self.forced < self.binding {
            ctx.sync();
            self.forced = self.written;
        }
    }

    /// Answers as an acceptor. What the response promises is on disk before it leaves.
    pub(super) fn answer(
        &mut self,
        to: NodeId,
        message: Message,
        ctx: &mut Context<'_, MultiPaxos>,
    ) {
        self.sync(ctx);
        ctx.send(to, message);
    }

    /// Remembers that the promise of `ballot` to our own scout is at `position`.
    pub(super) fn await_own_promise(&mut self, position: Position, ballot: Ballot) {
        self.own_promise = Some((position, ballot));
    }

    /// A promise to our own scout reached the disk: it counts now, and with it what we have accepted, which was written
    /// before.
    fn own_promise_is_durable(&mut self, through: Position, ctx: &mut Context<'_, MultiPaxos>) {
        let promise = self.own_promise.take_if(|(position, _)| *position <= through);
        let Some((_, ballot)) = promise else { return };
        let accepted = self.report(self.replica.slot_out);
        self.p1b(ctx.id(), (ballot, ballot), (accepted, None), ctx);
    }

    /// Acceptances of our own proposals reached the disk: they count now.
    fn own_acceptances_are_durable(
        &mut self,
        through: Position,
        ctx: &mut Context<'_, MultiPaxos>,
    ) {
        let me = ctx.id();
        let Role::Leader(leadership) = &mut self.role else { return };
        let ballot = leadership.ballot;
        let mut durable = vec![];
        while let Some((_, slot)) = leadership.unsynced.pop_front_if(|(at, _)| *at <= through) {
            durable.push(slot);
        }
        for slot in durable {
            self.p2b(me, (ballot, ballot), (slot, 1), ctx);
        }
    }

    /// Records the known decisions in the journal, with the next forced write, so that they need not be requested again
    /// after a restart.
    pub(super) fn record_decisions(&mut self, ctx: &mut Context<'_, MultiPaxos>) {
        if self.recorded < self.replica.slot_out {
            self.recorded = self.replica.slot_out;
            self.write(Record::Decided { slot_out: self.recorded }, ctx);
        }
    }

    /// The slots before this one need no record in the journal.
    pub(super) const fn begin_recording_at(&mut self, slot_out: Slot) {
        self.recorded = slot_out;
    }

    /// Notes in the journal a decision that is not what we have accepted, or was never accepted by us.
    pub(super) fn record_choice(
        &mut self,
        slot: Slot,
        command: &Command,
        ctx: &mut Context<'_, MultiPaxos>,
    ) {
        self.write(Record::Chosen { slot, command: command.clone() }, ctx);
    }

    /// Replaces the journal by a snapshot and the records after it.
    pub(super) fn checkpoint(
        &mut self,
        snapshot: &Arc<Snapshot>,
        ctx: &mut Context<'_, MultiPaxos>,
    ) {
        if !self.acceptor.can_vote {
            return;
        }
        let mut records = vec![Record::Snapshot(Arc::clone(snapshot))];
        records.extend(self.acceptor.ballot_num.map(|ballot| Record::Promised { ballot }));
        let accepted = self.acceptor.accepted.range(snapshot.slot_out);
        records.extend(accepted.map(|(slot, pvalue)| Record::Accepted {
            slot,
            ballot: pvalue.ballot,
            command: pvalue.command.clone(),
        }));
        // Decisions after the snapshot that were learned, and that differ from what was accepted.
        let decisions = self.replica.decisions.range(snapshot.slot_out);
        let learned = decisions.filter(|(slot, command)| {
            self.acceptor.accepted.get(*slot).is_none_or(|pvalue| pvalue.command != **command)
        });
        records.extend(
            learned.map(|(slot, command)| Record::Chosen { slot, command: command.clone() }),
        );
        self.recorded = snapshot.slot_out;
        self.written = ctx.checkpoint(records);
    }
}

/// Accessors for monitors, tests and other tools.
impl Server {
    /// Its acceptor role.
    pub(crate) const fn acceptor(&self) -> &Acceptor {
        &self.acceptor
    }

    /// It as a replica.
    pub const fn replica(&self) -> &Learner {
        &self.replica
    }

    /// Its state as a leader, if it is one.
    pub(crate) const fn leadership(&self) -> Option<&Leadership> {
        match &self.role {
            Role::Leader(leadership) => Some(leadership),
            Role::Follower { .. } | Role::Candidate(_) => None,
        }
    }

    /// Whether it leads.
    pub(crate) const fn is_leader(&self) -> bool {
        self.leadership().is_some()
    }
}
