//! A member: its opinions, its disk, and the dispatch of messages to its rules.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_sim::{Context, Labelled, LocalTime, Node, NodeId, Sketch, Start, bug, protocol};

use super::bugs::REUSES_INCARNATIONS;
use super::dissemination::News;
use super::lifeguard::LocalHealth;
use super::message::{Incarnation, Message, Opinion, Status, Update};
use super::registration::Parameters;
use super::targets::RoundRobin;

/// SWIM, and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Swim;

/// How a member chooses the target of a ping.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Targets {
    /// A random other member in each period (§3.1).
    Random,
    /// Round-robin, in a random order that is shuffled after each pass (§4.3).
    RoundRobin,
}

/// What a member must keep on disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Record(pub Incarnation);

/// Timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// The period is over.
    Period,
    /// The target has not answered: others are asked.
    Timeout,
    /// A suspect has not denied in time.
    Suspicion(NodeId),
    /// A ping on behalf of another member was not answered, and that member is informed.
    Relay(u64),
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A period ended without a word of its target, neither directly nor through others.
    ProbeFailed {
        /// The target.
        member: NodeId,
    },
    /// Suspects a member.
    Suspects {
        /// The member.
        member: NodeId,
        /// In which incarnation.
        incarnation: Incarnation,
        /// Who accused it first.
        by: NodeId,
    },
    /// Declares a member failed.
    Confirms {
        /// The member.
        member: NodeId,
        /// In which incarnation.
        incarnation: Incarnation,
        /// Who said so first.
        by: NodeId,
    },
    /// It considers a member alive, because of that member's own statement.
    Trusts {
        /// The member.
        member: NodeId,
        /// In which incarnation.
        incarnation: Incarnation,
    },
    /// Starts a new incarnation, because it restarted or because it denies that it has failed.
    Incarnates {
        /// The incarnation.
        incarnation: Incarnation,
    },
}

protocol!(Swim {
    Config = Parameters,
    Message = Message,
    Timer = Timer,
    Record = Record,
    Note = Note,
});

/// The ping of the current period.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Probe {
    pub target: NodeId,
    pub sequence: u64,
    /// Helpers that have said nothing at all.
    pub silent_helpers: BTreeSet<NodeId>,
}

/// A ping for somebody else.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Relay {
    pub requester: NodeId,
    /// The number of its question.
    pub sequence: u64,
}

/// A suspicion that this member holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Suspicion {
    pub since: LocalTime,
    pub accusers: BTreeSet<NodeId>,
}

/// A member of the group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Member {
    pub(super) id: NodeId,
    pub(super) settings: Parameters,
    /// How many members there are, this one included.
    pub(super) members: u32,
    /// Its own.
    pub(super) incarnation: Incarnation,
    /// Its opinions about others, except "alive, in incarnation 0".
    pub(super) opinions: BTreeMap<NodeId, Opinion>,
    /// The members that it has declared failed.
    pub(super) faulty: BTreeSet<NodeId>,
    /// Whom it suspects.
    pub(super) suspects: BTreeMap<NodeId, Suspicion>,
    pub(super) news: News,
    /// Questions so far.
    pub(super) sequence: u64,
    /// Periods so far.
    pub(super) periods: u64,
    pub(super) round_robin: RoundRobin,
    pub(super) probe: Option<Probe>,
    pub(super) relays: BTreeMap<u64, Relay>,
    pub(super) health: LocalHealth,
    /// Probes that ended.
    pub(super) probes: u64,
    /// How often it began to suspect a member.
    pub(super) suspicions: u64,
    /// How often it confirmed the failure of a member.
    pub(super) confirmations: u64,
}

impl Node for Member {
    type Protocol = Swim;

    fn on_start(start: Start<'_, Swim>, ctx: &mut Context<'_, Swim>) -> Self {
        let mut member = Self::new(start.id, start.config.clone(), ctx);
        if 0 < start.incarnation {
            let last = start.journal.records().next_back().map(|record| record.0);
            member.rejoin(last.unwrap_or_default(), ctx);
        }
        member.await_first_period(ctx);
        member
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Swim>) {
        match message {
            Message::Ping { sequence, updates } => self.on_ping(from, sequence, &updates, ctx),
            Message::Ack { sequence, updates } => self.on_ack(from, sequence, &updates, ctx),
            Message::PingReq { sequence, target, updates } => {
                self.hear_all(&updates, ctx);
                self.on_ping_req(from, sequence, target, ctx);
            }
            Message::Nack { sequence } => self.on_nack(from, sequence),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Swim>) {
        match timer {
            Timer::Period => self.begin_period(ctx),
            Timer::Timeout => self.ask_others(ctx),
            Timer::Suspicion(member) => self.confirm(member, ctx),
            Timer::Relay(sequence) => self.give_up_relay(sequence, ctx),
        }
    }

    fn role(&self) -> &'static str {
        "member"
    }

    fn epoch(&self) -> u64 {
        self.incarnation.0
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(super::figure::sketch(self))
    }

    fn label(data: Labelled<'_, Swim>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

impl Member {
    fn new(id: NodeId, settings: Parameters, ctx: &mut Context<'_, Swim>) -> Self {
        Self {
            id,
            settings,
            members: ctx.node_count(),
            incarnation: Incarnation::default(),
            opinions: BTreeMap::new(),
            faulty: BTreeSet::new(),
            suspects: BTreeMap::new(),
            news: News::default(),
            sequence: 0,
            periods: 0,
            round_robin: RoundRobin::shuffled(ctx.below(u64::MAX)),
            probe: None,
            relays: BTreeMap::new(),
            health: LocalHealth::default(),
            probes: 0,
            suspicions: 0,
            confirmations: 0,
        }
    }

    /// Restarts after a crash, in the incarnation after the last one that it used, regardless of the opinions of
    /// others.
    fn rejoin(&mut self, last: Incarnation, ctx: &mut Context<'_, Swim>) {
        let mut next = last.next();
        bug!(ctx, REUSES_INCARNATIONS, next = Incarnation::default());
        // Answers to pings from before the restart must be distinguishable from new ones.
        self.sequence = next.0 << 32;
        self.incarnate(next, ctx);
    }

    /// Starts a new incarnation. It is durable before any other member receives it.
    pub(super) fn incarnate(&mut self, incarnation: Incarnation, ctx: &mut Context<'_, Swim>) {
        self.incarnation = incarnation;
        ctx.append(Record(incarnation));
        ctx.sync();
        ctx.note(Note::Incarnates { incarnation });
        self.news.put(self.own_word());
    }

    /// That it is alive.
    pub(super) fn own_word(&self) -> Update {
        let opinion = Opinion { incarnation: self.incarnation, status: Status::Alive };
        Update { member: self.id, opinion, by: self.id }
    }

    /// What it holds of a member.
    pub fn opinion(&self, member: NodeId) -> Opinion {
        if member == self.id {
            return self.own_word().opinion;
        }
        self.opinions.get(&member).copied().unwrap_or_default()
    }

    /// Its own incarnation.
    pub const fn incarnation(&self) -> Incarnation {
        self.incarnation
    }

    /// Whom it suspects.
    pub(crate) fn suspects(&self) -> impl Iterator<Item = NodeId> {
        self.suspects.keys().copied()
    }

    /// The member that it pings and that has not answered, and the number of the ping.
    pub(crate) fn pinged(&self) -> Option<(NodeId, u64)> {
        self.probe.as_ref().map(|probe| (probe.target, probe.sequence))
    }

    /// The number of finished probes, whatever their result.
    pub(crate) const fn probes(&self) -> u64 {
        self.probes
    }
}
