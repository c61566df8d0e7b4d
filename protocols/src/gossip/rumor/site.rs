//! A site: its state, its cycles, and the variations that its settings choose.

use serde::Serialize;

use orrery_sim::{Context, Duration, Labelled, LocalTime, Node, NodeId, Sketch, Start};

use super::message::{Message, Timer};
use super::parameters::{Knowledge, Mode, Parameters, Removal};
use super::registration::Rumor;

/// The site that has the update at the start.
pub(super) const ORIGIN: NodeId = NodeId(1);

/// The state of a site (Demers, section 1.2, in the terms of epidemiology).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum State {
    /// The site does not have the update.
    Susceptible,
    /// The site has the update and spreads it.
    Infective,
    /// The site has the update and has lost interest.
    Removed,
}

/// One site.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Site {
    pub(super) settings: Parameters,
    /// Its state with respect to the update.
    pub state: State,
    /// The cycle in which the update came.
    pub learned: Option<u64>,
    /// Needless cycles, in a row or in all.
    pub counter: u32,
    /// The current cycle, to which the following fields refer.
    pub cycle: u64,
    /// How many contacts it accepted.
    accepted: u32,
    /// How many further sites it tried.
    hunted: u32,
    /// The number of contacts in which it sent the update and that count towards its loss of interest.
    pub met: u32,
    /// How many of them needed it.
    pub needed: u32,
    /// How often it has sent the update, including to sites that refused.
    pub sent: u64,
    /// In a simple epidemic, the cycle of each update that it has sent and that was not refused. Only the statistics read it.
    #[serde(skip)]
    pub(super) sent_in_cycles: Vec<u64>,
    /// How often it was refused when it pushed.
    pub refused: u64,
    /// The number of needed updates that it got. It exceeds 1 only with `Knowledge::Start`.
    pub useful: u64,
    /// How many contacts it has sought.
    pub(super) contacts: u64,
}

impl Node for Site {
    type Protocol = Rumor;

    fn on_start(start: Start<'_, Rumor>, ctx: &mut Context<'_, Rumor>) -> Self {
        Self::begin(*start.config, ctx)
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Rumor>) {
        self.look_at_clock(ctx.now());
        match message {
            Message::Push { .. } | Message::Pull if !self.accepts() => {
                ctx.send(from, Message::Rejected);
            }
            Message::Push { counter } => {
                self.compare_counters(counter);
                self.on_update(from, ctx);
            }
            Message::Pull => self.on_pull(from, ctx),
            Message::Reply { .. } => self.on_update(from, ctx),
            Message::Feedback { necessary: false, counter }
                if self.only_partner_counts(counter) => {}
            Message::Feedback { necessary, .. } => self.on_feedback(necessary),
            Message::Rejected => self.on_rejected(ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Rumor>) {
        match timer {
            Timer::Cycle => self.begin_cycle(ctx),
        }
    }

    fn role(&self) -> &'static str {
        match self.state {
            State::Susceptible => "susceptible",
            State::Infective => "infective",
            State::Removed => "removed",
        }
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(super::figure::sketch(self))
    }

    fn label(data: Labelled<'_, Rumor>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

/// Cycles.
impl Site {
    fn begin(settings: Parameters, ctx: &mut Context<'_, Rumor>) -> Self {
        let mut site = Self {
            settings,
            state: State::Susceptible,
            learned: None,
            counter: 0,
            cycle: cycle_at(ctx.now(), settings.cycle),
            accepted: 0,
            hunted: 0,
            met: 0,
            needed: 0,
            sent: 0,
            sent_in_cycles: vec![],
            refused: 0,
            useful: 0,
            contacts: 0,
        };
        if ctx.id() == ORIGIN {
            site.learn(ctx);
        } else if site.seeks_contact() {
            site.wait_for_cycle(ctx);
        }
        site
    }

    /// Whether it contacts others on its own. A site that has nothing to tell and nothing to ask costs nothing.
    fn seeks_contact(&self) -> bool {
        match (self.settings.mode, self.state) {
            (Mode::Push, State::Susceptible | State::Removed) => false,
            // In a simple epidemic, nothing depends on the questions of a site that knows.
            (Mode::Pull, State::Infective) => self.settings.removal != Removal::Never,
            (Mode::Push | Mode::PushPull, State::Infective)
            | (Mode::Pull | Mode::PushPull, State::Susceptible | State::Removed) => true,
        }
    }

    pub(super) fn wait_for_cycle(&self, ctx: &mut Context<'_, Rumor>) {
        if self.cycle < self.settings.cycles {
            ctx.set_timer(Timer::Cycle, until_next_cycle(ctx.now(), self.settings.cycle));
        }
    }

    /// Resets the counters of a cycle as soon as anything happens in the next one.
    fn look_at_clock(&mut self, now: LocalTime) {
        let cycle = cycle_at(now, self.settings.cycle);
        if cycle != self.cycle {
            self.cycle = cycle;
            self.accepted = 0;
            self.hunted = 0;
        }
    }

    /// Whether it was infective at the start of this cycle. Only such sites spread the update in it.
    pub(super) fn spreads(&self) -> bool {
        self.state == State::Infective && self.learned.is_some_and(|learned| learned < self.cycle)
    }

    /// Evaluates the last cycle, and starts this one with one contact.
    fn begin_cycle(&mut self, ctx: &mut Context<'_, Rumor>) {
        self.end_cycle(ctx);
        self.look_at_clock(ctx.now());
        if !self.seeks_contact() {
            return;
        }
        self.contact(ctx);
        self.wait_for_cycle(ctx);
    }
}

/// The variations of Demers, section 1.4, and the counters for statistics.
impl Site {
    /// An infective site pushes, unless the mode is `pull`. All others pull.
    pub(super) fn pushes(&self) -> bool {
        self.state == State::Infective && self.settings.mode != Mode::Pull
    }

    /// A blind site counts each contact as needless at once.
    pub(super) fn send_update(
        &mut self,
        to: NodeId,
        update: Message,
        ctx: &mut Context<'_, Rumor>,
    ) {
        self.sent += 1;
        if self.settings.removal == Removal::Never {
            self.sent_in_cycles.push(self.cycle);
        }
        self.met += u32::from(!self.settings.has_feedback());
        ctx.send(to, update);
    }

    /// Blind sites get no feedback.
    pub(super) fn give_feedback(
        &mut self,
        to: NodeId,
        necessary: bool,
        ctx: &mut Context<'_, Rumor>,
    ) {
        self.useful += u64::from(necessary);
        if self.settings.has_feedback() {
            let counter = self.spreads().then_some(self.counter);
            ctx.send(to, Message::Feedback { necessary, counter });
        }
    }

    /// Whether there is room for one more contact in this cycle (Demers, section 1.4, connection limit).
    fn accepts(&mut self) -> bool {
        let has_room = self.settings.connection_limit.is_none_or(|limit| self.accepted < limit);
        self.accepted += u32::from(has_room);
        has_room
    }

    /// Whether an update that comes now is needed.
    pub(super) fn is_necessary(&self) -> bool {
        match (self.learned, self.settings.knowledge) {
            (None, Knowledge::Start | Knowledge::Sequential) => true,
            (Some(learned), Knowledge::Start) => learned == self.cycle,
            (Some(_), Knowledge::Sequential) => false,
        }
    }

    /// With minimisation, a needless push counts at its receiver, unless the sender's counter is smaller.
    fn compare_counters(&mut self, of_sender: u32) {
        if self.settings.minimisation && self.spreads() && self.counter <= of_sender {
            self.met += 1;
        }
    }

    /// With minimisation, it does not count at its sender if the receiver's counter is smaller.
    fn only_partner_counts(&self, of_receiver: Option<u32>) -> bool {
        self.settings.minimisation && of_receiver.is_some_and(|counter| counter < self.counter)
    }

    /// A refused attempt does not count. Up to `hunt` further sites are tried in the same cycle.
    fn on_rejected(&mut self, ctx: &mut Context<'_, Rumor>) {
        if self.spreads() && self.pushes() {
            self.refused += 1;
            self.sent_in_cycles.pop();
            if !self.settings.has_feedback() {
                self.met = self.met.saturating_sub(1);
            }
        }
        if self.hunted < self.settings.hunt && self.seeks_contact() {
            self.hunted += 1;
            ctx.probe("hunted");
            self.contact(ctx);
        }
    }
}

/// The cycle in which a clock shows `now`.
pub(super) fn cycle_at(now: LocalTime, cycle: Duration) -> u64 {
    now.as_nanos().max(0).cast_unsigned() / cycle.as_nanos()
}

/// How long it is from `now` to the next cycle.
fn until_next_cycle(now: LocalTime, cycle: Duration) -> Duration {
    let since = now.as_nanos().rem_euclid(cycle.as_nanos().cast_signed()).cast_unsigned();
    Duration::from_nanos(cycle.as_nanos() - since)
}
