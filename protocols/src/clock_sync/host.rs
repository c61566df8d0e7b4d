//! A node with a clock, and the rounds that all four algorithms share. Times are nanoseconds.

use std::collections::BTreeMap;

use serde::Serialize;
use strum::VariantNames;

use orrery_sim::figure::{Cell, Combine};
use orrery_sim::{Duration, Labelled, Node, NodeId, Sketch, Start, WallTime, bug};

use super::bugs::SETS_CLOCK_BACK;
use super::clock::{Clock, Estimate, shown};
use super::ntp::Filter;
use super::{Algorithm, ClockSync, Ctx, FIRST, Parameters};

/// A hardware clock shows at most 18 years, so that no sum of a few readings overflows.
const LARGEST_READING: i64 = 1 << 59;

/// - `Reply`: the times at which the request arrived and the reply left.
/// - `Adjust`: from the Berkeley master.
/// - `Reading` (Lundelius-Lynch): the sender's hardware clock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Message {
    Request { round: u64 },
    Reply { round: u64, receive: i64, transmit: i64 },
    Adjust { round: u64, by: i64, bound: i64 },
    Reading { round: u64, clock: i64 },
}

/// - `Answer`: a request has been processed.
/// - `Average`: the master stops waiting for replies.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, VariantNames)]
pub enum Timer {
    Round,
    Answer { to: NodeId, round: u64, receive: i64 },
    Average,
}

/// - `Adjusted`: `direction` is `forward` or `back`. Durations are rounded down to microseconds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    Averaged { used: usize, read: usize },
    Adjusted { round: u64, direction: &'static str, amount: Duration, bound: Duration },
}

#[derive(Clone, Debug, Serialize)]
pub struct Host {
    #[serde(skip)]
    pub(super) parameters: Parameters,
    #[serde(skip)]
    id: NodeId,
    /// The random part of the hardware clock's offset. No algorithm reads it.
    offset: i64,
    /// The `offset` that the scenario gives this node's monotonic clock. The hardware clock has it too.
    #[serde(skip)]
    stated_offset: i64,
    pub(super) clock: Clock,
    pub(super) round: u64,
    /// The hardware time at which this node began the round.
    pub(super) began: i64,
    /// The same moment by the monotonic clock, which never jumps.
    pub(super) since: i64,
    /// The round of the last adjustment; 0 before the first.
    pub(super) adjusted: u64,
    /// The clocks that were read in this round, relative to the hardware clock.
    pub(super) readings: BTreeMap<NodeId, Estimate>,
    filter: Filter,
}

impl Host {
    /// The clock that the algorithms correct. It follows the wall clock, also in its jumps.
    pub(super) fn hardware(&self, wall: WallTime) -> i64 {
        let reading =
            wall.as_nanos().saturating_add(self.stated_offset).saturating_add(self.offset);
        reading.clamp(-LARGEST_READING, LARGEST_READING)
    }

    fn begin(&mut self, round: u64, ctx: &mut Ctx<'_>) {
        (self.round, self.began) = (round, self.hardware(ctx.wall_clock()));
        self.since = ctx.now().as_nanos();
        match self.parameters.algorithm {
            Algorithm::Cristian | Algorithm::Ntp => ctx.send(FIRST, Message::Request { round }),
            Algorithm::Berkeley if self.id == FIRST => self.poll(ctx),
            Algorithm::Berkeley => {}
            Algorithm::LundeliusLynch => self.announce(ctx),
        }
    }

    pub(super) fn adjust(&mut self, estimate: Estimate, ctx: &mut Ctx<'_>) {
        let by = estimate.correction - self.clock.estimate.correction;
        self.clock.adjust(estimate, self.hardware(ctx.wall_clock()));
        bug!(ctx, SETS_CLOCK_BACK, self.clock.ahead = 0);
        self.adjusted = self.round;
        let [amount, bound] =
            [by, estimate.bound].map(|nanos| Duration::from_micros(nanos.unsigned_abs() / 1_000));
        let direction = if by < 0 { "back" } else { "forward" };
        ctx.note(Note::Adjusted { round: self.round, direction, amount, bound });
    }
}

impl Node for Host {
    type Protocol = ClockSync;

    fn on_start(start: Start<'_, ClockSync>, ctx: &mut Ctx<'_>) -> Self {
        let parameters = start.config.clone();
        if 0 < start.incarnation {
            ctx.stop();
        } else if parameters.algorithm.has_server() != (start.id == FIRST) {
            ctx.set_timer(Timer::Round, Duration::ZERO);
        }
        Self {
            offset: (ctx.below(parameters.spread.as_nanos() / 1_000 + 1) * 1_000).cast_signed(),
            stated_offset: ctx.now().as_nanos(),
            parameters,
            id: start.id,
            clock: Clock::default(),
            round: 0,
            began: 0,
            since: 0,
            adjusted: 0,
            readings: BTreeMap::new(),
            filter: Filter::default(),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        let (Message::Request { round }
        | Message::Reply { round, .. }
        | Message::Adjust { round, .. }
        | Message::Reading { round, .. }) = message;
        let (algorithm, now) = (self.parameters.algorithm, self.hardware(ctx.wall_clock()));
        if !algorithm.has_server() && self.round < round {
            self.begin(round, ctx);
        }
        match message {
            Message::Request { .. } => {
                let answer = Timer::Answer { to: from, round, receive: self.clock.target(now) };
                ctx.set_timer(answer, self.parameters.processing);
            }
            _ if round != self.round || round == self.adjusted => ctx.probe("stale-message"),
            Message::Reply { receive, transmit, .. } => {
                let estimate = match algorithm {
                    Algorithm::Ntp => {
                        self.filter.add([self.began, receive, transmit, now], self.since, ctx)
                    }
                    _ => self.read_remote_clock(transmit, now, ctx),
                };
                match algorithm {
                    Algorithm::Berkeley => self.collect(from, estimate, ctx),
                    _ => self.adjust(estimate, ctx),
                }
            }
            Message::Adjust { by, bound, .. } => {
                let correction = self.clock.estimate.correction + by;
                self.adjust(Estimate { correction, bound, since: self.since }, ctx);
            }
            Message::Reading { clock, .. } => self.compare(from, clock, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Round => {
                self.begin(self.round + 1, ctx);
                ctx.set_timer(Timer::Round, self.parameters.period);
            }
            Timer::Answer { to, round, receive } => {
                let transmit = self.clock.target(self.hardware(ctx.wall_clock()));
                ctx.send(to, Message::Reply { round, receive, transmit });
            }
            Timer::Average => self.average(ctx),
        }
    }

    fn role(&self) -> &'static str {
        match (self.parameters.algorithm, self.id) {
            (Algorithm::LundeliusLynch, _) => "peer",
            (Algorithm::Berkeley, FIRST) => "master",
            (_, FIRST) => "server",
            _ => "client",
        }
    }

    fn sketch(&self) -> Option<Sketch> {
        let Estimate { correction, bound, .. } = self.clock.estimate;
        let known = |nanos| Cell::or_dash((0 < self.adjusted).then(|| shown(nanos)));
        let mut sketch = Sketch::new().column("round", self.round);
        if self.parameters.spread != Duration::ZERO {
            sketch = sketch.column("drawn offset", shown(self.offset));
        }
        let sketch = sketch.column("correction", known(correction)).column("bound", known(bound));
        Some(sketch.curve("bound in us", Combine::Highest, bound / 1_000))
    }

    fn label(data: Labelled<'_, ClockSync>) -> Option<String> {
        Some(match data {
            Labelled::Message(message) => match *message {
                Message::Request { round } => format!("Request r{round}"),
                Message::Reply { round, transmit, .. } => {
                    format!("Reply r{round}, {}", shown(transmit))
                }
                Message::Adjust { round, by, .. } => format!("Adjust r{round} by {}", shown(by)),
                Message::Reading { round, clock } => format!("Reading r{round}, {}", shown(clock)),
            },
            Labelled::Timer(Timer::Answer { to, .. }) => format!("Answer {to}"),
            Labelled::Note(Note::Averaged { used, read }) => format!("Averaged {used} of {read}"),
            Labelled::Note(Note::Adjusted { direction, amount, bound, .. }) => {
                format!("Adjusted {amount} {direction}, bound {bound}")
            }
            _ => return None,
        })
    }
}
