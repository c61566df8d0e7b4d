//! A process: what it observes, what it keeps on disk, and its rules.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_sim::{
    Context, Duration, Labelled, LocalTime, Node, NodeId, Sketch, Start, bug, protocol,
};

use super::bugs::{
    COUNTS_OLD_HEARTBEAT, IGNORES_OWN_PAUSE, LEARNS_FROM_OUTAGE, NO_DEVIATION_FLOOR,
    TIMEOUT_NEVER_GROWS,
};
use super::estimate::{Estimate, Window};
use super::message::{Level, Message, Stamp};
use super::registration::Parameters;

/// Failure detectors by heartbeats, and their registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Detector;

/// How the timeout is determined.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// A fixed time (Chandra & Toueg, figure 10).
    Heartbeat,
    /// A timeout estimated from earlier intervals (Hayashibara et al.).
    Phi,
}

/// The assumed distribution of the intervals between heartbeats.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Law {
    /// Normal, by mean and deviation of the window (§IV.B).
    Normal,
    /// Exponential, by the mean alone, as in Cassandra.
    Exponential,
}

/// The restart count, which a process must not forget.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Record(pub u64);

/// Timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// The next heartbeat is due.
    Beat,
    /// A process has been silent for too long.
    Deadline(NodeId),
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// It suspects a process.
    Suspects {
        /// The peer.
        peer: NodeId,
        /// How long it has been silent.
        silence: Duration,
        /// φ of that silence, if it is computed.
        level: Option<Level>,
    },
    /// It received a heartbeat from a process that it suspected.
    Trusts {
        /// The peer.
        peer: NodeId,
        /// How long it had been silent.
        silence: Duration,
        /// Whether the process had been up all the time, so that the suspicion was a mistake.
        was_mistaken: bool,
    },
}

protocol!(Detector {
    Config = Parameters,
    Message = Message,
    Timer = Timer,
    Record = Record,
    Note = Note,
});

/// What is known of another process.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Peer {
    /// Its newest heartbeat; `None` before the first.
    pub(super) heard: Option<Stamp>,
    /// When that came, or when the observer began to listen.
    pub(super) heard_at: LocalTime,
    /// How often it was suspected although it was up.
    pub(super) mistakes: u32,
    window: Window,
    /// When it is suspected, unless a heartbeat arrives before.
    pub(super) deadline: LocalTime,
}

impl Peer {
    const fn new(now: LocalTime) -> Self {
        Self { heard: None, heard_at: now, mistakes: 0, window: Window::EMPTY, deadline: now }
    }

    /// How long it may be silent.
    fn patience(&self, settings: &Parameters, ctx: &Context<'_, Detector>) -> Duration {
        match settings.kind {
            Kind::Heartbeat => {
                let mut mistakes = u64::from(self.mistakes);
                bug!(ctx, TIMEOUT_NEVER_GROWS, mistakes = 0);
                settings.timeout.saturating_add(settings.growth * mistakes)
            }
            Kind::Phi => self.estimate(settings, ctx).reaches(settings.law, settings.threshold),
        }
    }

    /// When its next heartbeat is expected (§IV.A).
    fn estimate(&self, settings: &Parameters, ctx: &Context<'_, Detector>) -> Estimate {
        let Some(estimate) = self.window.estimate() else { return Estimate::first(settings) };
        let mut deviation = estimate.deviation.max(settings.least_deviation);
        bug!(ctx, NO_DEVIATION_FLOOR, deviation = estimate.deviation);
        Estimate { deviation, ..estimate }
    }
}

/// One process, which observes all others.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Process {
    settings: Parameters,
    /// Its own last heartbeat.
    pub(super) stamp: Stamp,
    pub(super) peers: BTreeMap<NodeId, Peer>,
    /// The processes that it suspects.
    pub(super) suspects: BTreeSet<NodeId>,
    /// When its own next heartbeat is due.
    pub(super) beat_due: LocalTime,
    /// When it last noticed that it had been paused.
    woke: Option<LocalTime>,
    /// The number of its mistakes.
    mistakes: u64,
}

impl Node for Process {
    type Protocol = Detector;

    fn on_start(start: Start<'_, Detector>, ctx: &mut Context<'_, Detector>) -> Self {
        let last = start.journal.records().next_back().map(|record| record.0);
        let life = last.map_or(0, |last| last + 1);
        // Durable before the first heartbeat. Otherwise the heartbeats after a later restart could look like old ones.
        ctx.append(Record(life));
        ctx.sync();
        let mut process = Self {
            settings: start.config.clone(),
            stamp: Stamp { life, number: 0 },
            peers: ctx.others().map(|peer| (peer, Peer::new(ctx.now()))).collect(),
            suspects: BTreeSet::new(),
            beat_due: ctx.now(),
            woke: None,
            mistakes: 0,
        };
        process.listen(ctx);
        process
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Detector>) {
        self.look_at_oneself(ctx);
        match message {
            Message::Heartbeat(stamp) => self.on_heartbeat(from, stamp, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Detector>) {
        self.look_at_oneself(ctx);
        match timer {
            Timer::Beat => self.beat(ctx),
            Timer::Deadline(peer) => self.on_deadline(peer, ctx),
        }
    }

    fn role(&self) -> &'static str {
        "process"
    }

    fn epoch(&self) -> u64 {
        self.stamp.life
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(super::figure::sketch(self))
    }

    fn label(data: Labelled<'_, Detector>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

impl Process {
    /// Starts to send and expect heartbeats.
    fn listen(&mut self, ctx: &mut Context<'_, Detector>) {
        let interval = self.settings.interval;
        let offset = if self.settings.aligned {
            interval
        } else {
            Duration::from_nanos(ctx.below(interval.as_nanos()))
        };
        self.beat_due = ctx.now() + offset;
        ctx.set_timer(Timer::Beat, offset);
        for (id, peer) in &mut self.peers {
            await_heartbeat(*id, peer, interval, &self.settings, ctx);
        }
    }

    /// A process that is late with its own heartbeat was paused. The messages that waited for it arrive all at once,
    /// and their times of arrival mean nothing.
    fn look_at_oneself(&mut self, ctx: &mut Context<'_, Detector>) {
        let mut was_paused = self.beat_due + self.settings.own_pause < ctx.now();
        bug!(ctx, IGNORES_OWN_PAUSE, was_paused = false);
        if was_paused {
            ctx.probe("own-pause");
            self.woke = Some(ctx.now());
        }
    }

    /// Sends a heartbeat to all processes (Chandra & Toueg, figure 10, task 1).
    fn beat(&mut self, ctx: &mut Context<'_, Detector>) {
        self.stamp.number += 1;
        ctx.broadcast(&Message::Heartbeat(self.stamp));
        self.beat_due = ctx.now() + self.settings.interval;
        ctx.set_timer(Timer::Beat, self.settings.interval);
    }

    /// A process is up, or was when it sent this (Chandra & Toueg, figure 10, task 3; §IV.A).
    fn on_heartbeat(&mut self, from: NodeId, stamp: Stamp, ctx: &mut Context<'_, Detector>) {
        let Some(peer) = self.peers.get_mut(&from) else { return };
        let mut is_old = Some(stamp) <= peer.heard;
        if is_old {
            ctx.probe("old-heartbeat");
        }
        bug!(ctx, COUNTS_OLD_HEARTBEAT, is_old = false);
        if is_old {
            return;
        }
        let silence = ctx.now().since(peer.heard_at);
        let mut is_outage = self.settings.outage < silence;
        if is_outage {
            ctx.probe("outage");
        }
        bug!(ctx, LEARNS_FROM_OUTAGE, is_outage = false);
        let is_distorted = self.woke.is_some_and(|woke| peer.heard_at <= woke);
        if peer.heard.is_some() && !is_distorted && !is_outage {
            peer.window.push(silence, self.settings.window as usize);
        }
        if self.suspects.remove(&from) {
            let was_mistaken = peer.heard.is_some_and(|heard| heard.life == stamp.life);
            peer.mistakes += u32::from(was_mistaken);
            self.mistakes += u64::from(was_mistaken);
            ctx.note(Note::Trusts { peer: from, silence, was_mistaken });
        }
        peer.heard = Some(stamp);
        peer.heard_at = ctx.now();
        await_heartbeat(from, peer, Duration::ZERO, &self.settings, ctx);
    }

    /// A process was silent for too long (Chandra & Toueg, figure 10, task 2; §IV.B).
    fn on_deadline(&mut self, id: NodeId, ctx: &mut Context<'_, Detector>) {
        let Some(peer) = self.peers.get_mut(&id) else { return };
        if ctx.now() < peer.deadline || self.suspects.contains(&id) {
            // The timer fired before a heartbeat moved it, and both waited while the process was paused.
            return;
        }
        if self.woke == Some(ctx.now()) {
            await_heartbeat(id, peer, Duration::ZERO, &self.settings, ctx);
            return;
        }
        self.suspects.insert(id);
        let silence = ctx.now().since(peer.heard_at);
        let level = match self.settings.kind {
            Kind::Heartbeat => None,
            Kind::Phi => Some(peer.estimate(&self.settings, ctx).level(self.settings.law, silence)),
        };
        ctx.note(Note::Suspects { peer: id, silence, level });
    }

    /// The number of mistakes since its last restart.
    pub(crate) const fn mistakes(&self) -> u64 {
        self.mistakes
    }
}

/// Gives a process its full time to send a heartbeat, plus `more`.
fn await_heartbeat(
    id: NodeId,
    peer: &mut Peer,
    more: Duration,
    settings: &Parameters,
    ctx: &mut Context<'_, Detector>,
) {
    let patience = peer.patience(settings, ctx).saturating_add(more);
    peer.deadline = ctx.now() + patience;
    ctx.set_timer(Timer::Deadline(id), patience);
}
