//! The calls that a node makes for its jobs: in sequence or in parallel, with timeouts, retries and hedging.
//!
//! A job makes one call to each node that it needs, and a call makes attempts until one succeeds.
//!
//! **Sources:** Dean and Barroso, *The tail at scale*, 2013 (hedged requests, fan-out); Beyer et al., *Site Reliability
//! Engineering*, 2016, chapter 22 (deadline propagation, backoff, retry budgets).

use std::ops::Range;
use std::sync::Arc;

use serde::Serialize;

use orrery_sim::measure::Padding;
use orrery_sim::{Duration, LocalTime, NodeId, bug};

use super::agenda::Alarm;
use super::bugs::{RETRY_WITHOUT_KEY, UNLIMITED_RETRIES};
use super::compose::Part;
use super::node::{Io, Job};
use super::policy::Tariff;
use super::route::{Passage, Route};
use super::slab::Slab;
use super::wire::{Answer, Message, Note, Payload, Status, Timer};

/// Which parts a job calls.
#[derive(Clone, Copy)]
pub(super) enum Target {
    Calls,
    /// The authority of a guard, or the part to which a server offloads.
    Aside,
}

/// A job that waits for its calls.
#[derive(Clone, Serialize)]
struct Join {
    job: Job,
    #[serde(skip)]
    began: LocalTime,
    /// The routes that it has not called yet.
    rest: Range<usize>,
    /// The successes that the current calls must still have, and the failures that they may.
    needed: u32,
    spare: u32,
    answer: Answer,
}

impl Join {
    fn end(&self, answer: Answer, io: &mut Io<'_, '_>) {
        if answer.status != Status::TimedOut {
            io.common.meter.add_wait(io.ctx.now().since(self.began));
        }
        io.end_calls(self.job, answer);
    }
}

#[derive(Clone, Copy, Serialize)]
struct Attempt {
    number: u32,
    server: u32,
}

#[derive(Clone, Serialize)]
struct Call {
    join: u64,
    route: usize,
    /// Its server, if it is part of a fan-out.
    pinned: Option<u32>,
    /// The first attempt and the retries. Hedges do not count.
    tries: u32,
    /// The attempt that awaits its reply, and its hedge.
    open: [Option<Attempt>; 2],
    is_probe: bool,
    timeout: Option<Alarm>,
    hedge: Option<Alarm>,
}

#[derive(Clone, Serialize)]
pub(super) struct Calls {
    #[serde(skip)]
    part: Arc<Part>,
    pub(super) routes: Vec<Route>,
    joins: Slab<Join>,
    open: Slab<Call>,
}

impl Calls {
    pub(super) fn new(part: &Arc<Part>, first: u64) -> Self {
        let routes = part.policies().map(Route::new).collect();
        Self { part: Arc::clone(part), routes, joins: Slab::new(0), open: Slab::new(first) }
    }

    /// The jobs that wait for calls.
    pub(super) const fn jobs(&self) -> u64 {
        self.joins.len()
    }

    pub(super) fn waiting(&self) -> impl Iterator<Item = &Job> {
        self.joins.iter().map(|(_, join)| &join.job)
    }

    pub(super) fn start(&mut self, mut job: Job, target: Target, io: &mut Io<'_, '_>) {
        let local = self.part.deadline.map(|deadline| job.arrived + deadline);
        job.deadline = job.deadline.into_iter().chain(local).min();
        let rest = match target {
            Target::Calls => 0..self.part.calls.len(),
            Target::Aside => self.part.calls.len()..self.routes.len(),
        };
        let (began, answer) = (io.now(), Answer::default());
        self.proceed(Join { job, began, rest, needed: 0, spare: 0, answer }, io);
    }

    /// Calls the next part, or all of them in parallel. The job ends if none is left.
    fn proceed(&mut self, mut join: Join, io: &mut Io<'_, '_>) {
        let (number, first_call) = (self.joins.next_number(), self.open.next_number());
        while (join.needed == 0 || self.part.is_parallel)
            && let Some(index) = join.rest.next()
        {
            let route = &mut self.routes[index];
            if !io.chance(route.policy.share) {
                continue;
            }
            let (width, quorum) = (route.policy.fan_out, route.policy.quorum);
            (join.needed, join.spare) = (join.needed + quorum, width - quorum);
            let first = (1 < width).then(|| route.choose(join.job.request.key, None, io));
            for offset in 0..width {
                route.count_call();
                self.open.insert(Call {
                    join: number,
                    route: index,
                    pinned: first.map(|first| (first + offset) % route.policy.to.count),
                    tries: 0,
                    open: [None; 2],
                    is_probe: false,
                    timeout: None,
                    hedge: None,
                });
            }
        }
        if join.needed == 0 {
            return join.end(join.answer, io);
        }
        self.joins.insert(join);
        for call in first_call..self.open.next_number() {
            self.attempt(call, io);
        }
    }

    /// Makes the first attempt of a call, or a retry.
    pub(super) fn attempt(&mut self, number: u64, io: &mut Io<'_, '_>) {
        let Some(call) = self.open.get_mut(number) else { return };
        let job = self.joins.get_mut(call.join).map(|join| join.job);
        let Some(job) = job.filter(|job| !job.is_late(io.now())) else {
            return self.end(number, Status::TimedOut.into(), io);
        };
        let route = &mut self.routes[call.route];
        let passage = route.pass_breaker(io);
        if passage == Passage::Blocked {
            return self.end(number, Status::Refused.into(), io);
        }
        call.is_probe = passage == Passage::Probe;
        call.tries = call.tries.saturating_add(1);
        route.most_tries = route.most_tries.max(call.tries);
        if 1 < call.tries {
            route.extra += 1;
            io.note(Note::Retried { number: job.request.id.number, attempt: call.tries });
        }
        let left = job.deadline.map(|deadline| deadline.since(io.now()));
        let wait = route.timeout(io.now()).into_iter().chain(left).min();
        call.timeout = wait.map(|wait| io.set(Timer::Timeout, wait, number));
        call.hedge = route.policy.hedge.map(|after| io.set(Timer::Hedge, after, number));
        let server = call.pinned.unwrap_or_else(|| route.choose(job.request.key, None, io));
        self.send(number, 0, server, &job, io);
    }

    /// Sends a second attempt while the first is still open, to another server if there is one.
    pub(super) fn hedge(&mut self, number: u64, io: &mut Io<'_, '_>) {
        let Some(call) = self.open.get_mut(number) else { return };
        call.hedge = None;
        let Some(job) = self.joins.get_mut(call.join).map(|join| join.job) else { return };
        let route = &mut self.routes[call.route];
        if route.is_closed() && route.spend() {
            route.extra += 1;
            let server = route.choose(job.request.key, call.open[0].map(|first| first.server), io);
            io.note(Note::Hedged { number: job.request.id.number });
            self.send(number, 1, server, &job, io);
        }
    }

    fn send(&mut self, number: u64, slot: u32, server: u32, job: &Job, io: &mut Io<'_, '_>) {
        let Some(call) = self.open.get_mut(number) else { return };
        let attempt = call.tries.wrapping_mul(2).wrapping_add(slot);
        call.open[slot as usize] = Some(Attempt { number: attempt, server });
        let mut request = job.request;
        if self.part.signs {
            request.signed = io.ctx.wall_clock();
        }
        bug!(io.ctx, RETRY_WITHOUT_KEY, {
            if call.tries > 1 {
                request.once = None;
            }
        });
        // A timeout alone is the caller's own affair. With a deadline, the callee learns how long the caller waits.
        let left = job.deadline.and(call.timeout).map(|alarm| alarm.due.since(io.now()));
        let route = &mut self.routes[call.route];
        route.occupy(server, call.route as u64, io);
        io.common.unanswered += 1;
        let Tariff { sends, receives, .. } = route.policy.tariff;
        let message = if self.part.offload.is_some() && call.route == self.part.calls.len() {
            let bytes = Padding::new(sends as u32);
            Message::Offload { request, call: number, attempt, left, bytes, receives }
        } else {
            Message::Request {
                request,
                call: number,
                attempt,
                left,
                bytes: Payload(sends),
                receives,
            }
        };
        io.ctx.send(route.policy.to.node(server), message);
    }

    /// A reply to an attempt that was given up is ignored, as if its connection had been closed.
    pub(super) fn on_reply(
        &mut self,
        from: NodeId,
        number: u64,
        attempt: u32,
        answer: Answer,
        io: &mut Io<'_, '_>,
    ) {
        io.common.unanswered = io.common.unanswered.saturating_sub(1);
        let call = self.open.get_mut(number);
        let index = call.as_ref().map(|call| call.route);
        let index = index.or_else(|| self.routes.iter().position(|route| route.leads_to(from)));
        let Some(route) = index.map(|index| &mut self.routes[index]) else { return };
        route.silent_since = None;
        route.payloads += u64::from(answer.status == Status::Ok);
        let Some(call) = call else { return };
        let is_meant = |open: &mut Attempt| open.number == attempt;
        let Some(answered) = call.open.iter_mut().find_map(|open| open.take_if(is_meant)) else {
            return;
        };
        route.release(answered.server, io.now());
        if !answer.status.is_transient() || call.open.iter().all(Option::is_none) {
            self.conclude(number, answer, io);
        }
    }

    pub(super) fn on_timeout(&mut self, number: u64, io: &mut Io<'_, '_>) {
        let Some(call) = self.open.get_mut(number) else { return };
        call.timeout = None;
        self.conclude(number, Status::TimedOut.into(), io);
    }

    /// Ends the open attempts of a call. The call then ends, or is retried.
    fn conclude(&mut self, number: u64, mut answer: Answer, io: &mut Io<'_, '_>) {
        let Some(call) = self.open.get_mut(number) else { return };
        let route = &mut self.routes[call.route];
        for attempt in std::mem::take(&mut call.open).into_iter().flatten() {
            route.release(attempt.server, io.now());
        }
        io.cancel(call.timeout.take());
        io.cancel(call.hedge.take());
        let has_failed = answer.status.is_transient();
        route.tell_breaker(has_failed, call.is_probe, io);
        let retries = route.policy.retries;
        let is_wanted =
            self.joins.get_mut(call.join).is_some_and(|join| !join.job.is_late(io.now()));
        let mut is_allowed = u64::from(call.tries) <= retries.most;
        bug!(io.ctx, UNLIMITED_RETRIES, is_allowed = true);
        if !(has_failed && is_wanted && is_allowed && route.spend()) {
            answer.is_retried |= 1 < call.tries;
            return self.end(number, answer, io);
        }
        let mut pause = retries.pause(call.tries);
        if pause == Duration::ZERO {
            return self.attempt(number, io);
        }
        if retries.has_jitter {
            pause = Duration::from_nanos(io.ctx.below(pause.as_nanos()));
        }
        let deadline = self.joins.get_mut(call.join).and_then(|join| join.job.deadline);
        let left = deadline.map_or(pause, |deadline| deadline.since(io.now()));
        io.set(Timer::Retry, pause.min(left), number);
    }

    /// Ends a call. Its job goes on when it has enough successes, and fails when it cannot get them.
    fn end(&mut self, number: u64, answer: Answer, io: &mut Io<'_, '_>) {
        let Some(call) = self.open.remove(number) else { return };
        let Some(join) = self.joins.get_mut(call.join) else { return };
        if answer.status == Status::Ok {
            let is_cold = join.answer.is_cold || answer.is_cold;
            let is_retried = join.answer.is_retried || answer.is_retried;
            join.answer = Answer { is_cold, is_retried, ..answer };
            join.needed -= 1;
            if join.needed == 0
                && let Some(join) = self.joins.remove(call.join)
            {
                // The job gets a new number, so the calls that a quorum did not wait for cannot count again.
                self.proceed(join, io);
            }
        } else if 0 < join.spare {
            join.spare -= 1;
        } else if let Some(join) = self.joins.remove(call.join) {
            join.end(answer, io);
        }
    }
}
