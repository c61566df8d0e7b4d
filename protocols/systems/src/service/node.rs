//! A node of any part. It joins the behaviour of its kind to the calls that all kinds share.

use std::collections::VecDeque;

use serde::Serialize;

use orrery_sim::{
    Duration, Labelled, Law, LocalTime, Node, NodeId, Position, Probability, Sketch, Start,
};

use super::agenda::{Agenda, Alarm};
use super::broker::Broker;
use super::cache::Cache;
use super::calls::{Calls, Target};
use super::compose::{Config, Settings};
use super::device::{Device, Flash};
use super::figure::{self, Row};
use super::gate::Gate;
use super::guard::Guard;
use super::keys::LONGEST;
use super::meter::{Load, Meter};
use super::replayer::Replayer;
use super::rollout::Rollout;
use super::server::Server;
use super::source::Source;
use super::tally::Sample;
use super::wire::{Answer, Message, Note, Payload, Record, Request, Status, Timer, is_default};
use super::{Ctx, Service};
use crate::numbers::happens;

/// The numbers of requests and calls begin at a multiple of this after each restart, so that none is used twice.
pub(super) const NUMBERS_PER_START: u64 = 10_000_000_000;

/// The attempt that a reply answers.
#[derive(Clone, Copy, Serialize)]
struct Caller {
    node: NodeId,
    call: u64,
    attempt: u32,
    #[serde(skip_serializing_if = "is_default")]
    receives: u64,
}

/// A request at one node.
#[derive(Clone, Copy, Serialize)]
pub(super) struct Job {
    pub(super) request: Request,
    caller: Option<Caller>,
    pub(super) arrived: LocalTime,
    pub(super) deadline: Option<LocalTime>,
    /// A number by which the part recognizes the job when its calls have ended.
    #[serde(serialize_with = "super::offload::serialize_tag")]
    pub(super) tag: u64,
}

impl Job {
    /// A job that the node makes itself, so that nobody awaits a reply.
    pub(super) const fn own(request: Request, tag: u64, now: LocalTime) -> Self {
        Self { request, caller: None, arrived: now, deadline: None, tag }
    }

    pub(super) fn is_late(&self, now: LocalTime) -> bool {
        self.deadline.is_some_and(|deadline| deadline <= now)
    }
}

/// What distinguishes the kinds of part.
pub(super) trait Behaviour {
    /// A request has arrived.
    fn on_request(&mut self, _job: Job, _io: &mut Io<'_, '_>) {}
    /// The calls for a job have ended.
    fn on_result(&mut self, job: Job, answer: Answer, io: &mut Io<'_, '_>);
    /// An alarm that the part has set is due.
    fn on_alarm(&mut self, _timer: Timer, _number: u64, _io: &mut Io<'_, '_>) {}
    /// What it holds, while so many of its jobs wait for calls.
    fn load(&self, _calling: u64) -> Load {
        Load::default()
    }
    /// The node's row of the figure.
    fn row(&self) -> Row;
}

/// Work that one half of a node hands to the other. It is done before the handler returns.
#[derive(Clone)]
enum Handover {
    Call(Job, Target),
    Result(Job, Answer),
}

/// The state that a node has whatever its kind.
#[derive(Clone, Default, Serialize)]
pub(super) struct Common {
    #[serde(skip)]
    agenda: Agenda,
    #[serde(skip)]
    handovers: VecDeque<Handover>,
    /// Notes that wait until a record is durable.
    undurable: VecDeque<(u64, Note)>,
    /// Its requests that had no reply yet, including those that it has given up.
    pub(super) unanswered: u64,
    /// The jobs that it ended with success, and the others.
    pub(super) ok: u64,
    pub(super) failed: u64,
    /// The hits among the reads of a cache, the cold starts of a function, or the requests that a server offloaded.
    #[serde(skip)]
    pub(super) sample: Sample,
    #[serde(skip)]
    pub(super) meter: Meter,
    /// Its place among the nodes of its part, from 0.
    #[serde(skip)]
    pub(super) place: u32,
}

/// All that a part can do.
pub(super) struct Io<'a, 'c> {
    pub(super) ctx: &'a mut Ctx<'c>,
    pub(super) common: &'a mut Common,
}

impl Io<'_, '_> {
    pub(super) fn now(&self) -> LocalTime {
        self.ctx.now()
    }

    pub(super) fn note(&mut self, note: Note) {
        self.ctx.note(note);
    }

    pub(super) fn draw(&mut self, law: &Law) -> Duration {
        self.ctx.draw(law).min(LONGEST)
    }

    pub(super) fn chance(&mut self, probability: Probability) -> bool {
        probability == Probability::ALWAYS || happens(probability, self.ctx)
    }

    pub(super) fn set(&mut self, timer: Timer, after: Duration, number: u64) -> Alarm {
        let alarm = Alarm { timer, due: self.now() + after, number };
        self.common.agenda.set(alarm, self.ctx);
        alarm
    }

    pub(super) fn cancel(&mut self, alarm: Option<Alarm>) {
        if let Some(alarm) = alarm {
            self.common.agenda.cancel(alarm, self.ctx);
        }
    }

    /// Makes the part's `calls` for a job. [`Behaviour::on_result`] follows.
    pub(super) fn call(&mut self, job: Job) {
        self.common.handovers.push_back(Handover::Call(job, Target::Calls));
    }

    /// Calls the part's `authority` or `offload` for a job. [`Behaviour::on_result`] follows.
    pub(super) fn call_aside(&mut self, job: Job) {
        self.common.handovers.push_back(Handover::Call(job, Target::Aside));
    }

    /// Reports that the calls for a job have ended.
    pub(super) fn end_calls(&mut self, job: Job, answer: Answer) {
        self.common.handovers.push_back(Handover::Result(job, answer));
    }

    /// Counts the job as ended, and answers its caller if it has one.
    pub(super) fn reply(&mut self, job: &Job, answer: impl Into<Answer>) {
        let answer = answer.into();
        *if answer.status == Status::Ok { &mut self.common.ok } else { &mut self.common.failed } +=
            1;
        let (now, meter) = (self.now(), &mut self.common.meter);
        meter.used = now;
        if !meter.is_warm && self.common.sample.follows_warm_up(job.request.id) {
            meter.reset(now);
            meter.is_warm = true;
        } else if answer.status == Status::Ok && job.caller.is_some() {
            meter.add_reply(job.arrived, now);
        } else if answer.status == Status::Ok {
            meter.times.add(now.since(job.arrived));
        }
        self.answer(job, answer);
    }

    /// Answers the caller of a job, and counts nothing.
    pub(super) fn answer(&mut self, job: &Job, answer: Answer) {
        if let Some(Caller { node, call, attempt, receives }) = job.caller {
            let bytes = Payload(if answer.status == Status::Ok { receives } else { 0 });
            self.ctx
                .send(node, Message::Reply { id: job.request.id, answer, call, attempt, bytes });
        }
    }

    /// Adds a job to the node's sample, unless statistics ignore its request.
    pub(super) fn measure(&mut self, job: &Job, is_marked: bool) {
        self.common.sample.add(job.request.id, is_marked);
    }

    /// Writes a record. Later messages and the note wait until it is durable.
    pub(super) fn persist(&mut self, record: Record, note: Option<Note>) {
        let position = self.ctx.append(record);
        self.ctx.sync();
        self.common.meter.begin_sync(position, self.ctx.now());
        self.common.undurable.extend(note.map(|note| (position.0, note)));
    }
}

#[derive(Clone, Serialize)]
pub(super) enum State {
    Source(Box<Source>),
    Gate(Gate),
    Server(Box<Server>),
    Cache(Box<Cache>),
    Broker(Broker),
    Guard(Guard),
    Replayer(Replayer),
    Rollout(Rollout),
    Device(Box<Device>),
}

/// Evaluates `$then` with `$kind` bound to the state of whichever kind.
macro_rules! with_kind {
    ($state:expr, $kind:ident => $then:expr) => {
        match $state {
            State::Source($kind) => $then,
            State::Gate($kind) => $then,
            State::Server($kind) => $then,
            State::Cache($kind) => $then,
            State::Broker($kind) => $then,
            State::Guard($kind) => $then,
            State::Replayer($kind) => $then,
            State::Rollout($kind) => $then,
            State::Device($kind) => $then,
        }
    };
}

/// A node of a part.
#[derive(Clone, Serialize)]
pub struct Member {
    pub(super) part: Config,
    pub(super) state: State,
    pub(super) calls: Calls,
    pub(super) common: Common,
    /// Whether the figure draws it as a dot.
    #[serde(skip)]
    pub(super) is_in_crowd: bool,
}

impl Member {
    /// Runs a handler, and then everything that it hands over.
    fn handle(
        &mut self,
        ctx: &mut Ctx<'_>,
        handler: impl FnOnce(&mut State, &mut Calls, &mut Io<'_, '_>),
    ) {
        let io = &mut Io { ctx, common: &mut self.common };
        handler(&mut self.state, &mut self.calls, io);
        while let Some(handover) = io.common.handovers.pop_front() {
            match handover {
                Handover::Call(job, target) => self.calls.start(job, target, io),
                Handover::Result(job, answer) => {
                    with_kind!(&mut self.state, kind => kind.on_result(job, answer, io));
                }
            }
        }
        let load = with_kind!(&self.state, kind => kind.load(self.calls.jobs()));
        self.common.meter.set(load, ctx.now());
    }
}

impl Node for Member {
    type Protocol = Service;

    fn on_start(start: Start<'_, Service>, ctx: &mut Ctx<'_>) -> Self {
        let part = &start.config.0;
        let mut common = Common { sample: Sample::of(&part.measured), ..Common::default() };
        common.place = start.id.0 - part.address.first.0;
        common.meter.reset(ctx.now());
        let io = &mut Io { ctx, common: &mut common };
        let first = u64::from(start.incarnation) * NUMBERS_PER_START;
        let is_restart = 0 < start.incarnation;
        let records = &mut start.journal.records();
        let state = match &part.settings {
            Settings::Source(settings) => {
                State::Source(Source::new(settings, &part.address, first, io).into())
            }
            Settings::Gate(settings) => State::Gate(Gate::new(*settings, io.now())),
            Settings::Server(settings) => State::Server(Server::new(settings, records, io).into()),
            Settings::Cache(settings) => State::Cache(Cache::new(settings, is_restart, io).into()),
            Settings::Broker(settings) => State::Broker(Broker::new(*settings, records, io)),
            Settings::Guard(settings) => State::Guard(Guard::new(*settings, is_restart, io)),
            Settings::Replayer(settings) => State::Replayer(Replayer::new(settings)),
            Settings::Rollout(settings) => {
                State::Rollout(Rollout::new(settings, first, records, io))
            }
            Settings::Device(settings) => {
                let flash = Flash::read(settings, io.common.place, records);
                State::Device(Device::new(settings, &flash, io).into())
            }
        };
        let (calls, is_in_crowd) = (Calls::new(part, first), figure::CROWD < ctx.node_count());
        let mut member = Self { part: start.config.clone(), state, calls, common, is_in_crowd };
        member.handle(ctx, |_, _, _| {});
        member
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        self.handle(ctx, |state, calls, io| match message {
            Message::Request { request, call, attempt, left, receives, .. }
            | Message::Offload { request, call, attempt, left, receives, .. } => {
                let job = Job {
                    caller: Some(Caller { node: from, call, attempt, receives }),
                    deadline: left.map(|left| io.now() + left),
                    ..Job::own(request, 0, io.now())
                };
                with_kind!(state, kind => kind.on_request(job, io));
            }
            Message::Reply { answer, call, attempt, .. } => {
                calls.on_reply(from, call, attempt, answer, io);
            }
            Message::Recall | Message::Reverted => match state {
                State::Device(device) => device.recall(from, io),
                State::Rollout(rollout) => rollout.on_reverted(from, io),
                _ => {}
            },
            Message::Purge { key, version } => {
                if let State::Cache(cache) = state {
                    cache.purge(key, version, io);
                }
            }
        });
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        let Some(number) = self.common.agenda.take(timer, ctx) else { return };
        self.handle(ctx, |state, calls, io| match timer {
            Timer::Timeout => calls.on_timeout(number, io),
            Timer::Retry => calls.attempt(number, io),
            Timer::Hedge => calls.hedge(number, io),
            Timer::Scale | Timer::Boot => calls.routes[number as usize].on_scale(timer, number, io),
            _ => with_kind!(state, kind => kind.on_alarm(timer, number, io)),
        });
    }

    fn on_synced(&mut self, through: Position, ctx: &mut Ctx<'_>) {
        self.common.meter.end_sync(through, ctx.now());
        let undurable = &mut self.common.undurable;
        while let Some((_, note)) = undurable.pop_front_if(|(position, _)| *position <= through.0) {
            ctx.note(note);
        }
    }

    fn role(&self) -> &'static str {
        self.part.0.address.kind.word()
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(figure::sketch(self, with_kind!(&self.state, kind => kind.row())))
    }

    fn label(data: Labelled<'_, Service>) -> Option<String> {
        orrery_protocols::shared::figure::label(data)
    }
}
