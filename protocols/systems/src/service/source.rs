//! A source of requests. An open source sends at a rate, whatever the replies are. A closed source has users, each of
//! whom waits for a reply and thinks before the next request (Schroeder, Wierman and Harchol-Balter 2006).

use std::sync::Arc;

use serde::Serialize;

use orrery_sim::{Duration, Law, LocalTime, NodeId, Probability};

use super::compose::{Address, Directory, Kind};
use super::figure::Row;
use super::keys::{Keys, MILLION, UNLIMITED};
use super::node::{Behaviour, Io, Job};
use super::popularity::Popularity;
use super::tally::Tally;
use super::wire::{Answer, Note, Request, RequestId, Status, Timer};

const SECOND: Duration = Duration::from_secs(1);
const REQUESTS_MAX: u64 = 1_000_000_000;
/// The highest rate, in millionths of a request per second.
pub(super) const RATE_MAX: u64 = 10_000_000 * MILLION;

/// `requests` in each `period` of nanoseconds, so that no rate needs rounding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Rate {
    pub(super) requests: u128,
    pub(super) period: u128,
}

impl Rate {
    fn per_second(millionths: u64) -> Self {
        Self { requests: millionths.into(), period: u128::from(SECOND.as_nanos() * MILLION) }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Settings {
    /// The rates of an open source, each with the time from which it holds. The first time is `start`.
    pub(super) rates: Vec<(Duration, Rate)>,
    /// In millionths. It takes the place of the first rate.
    pub(super) utilisation: Option<u64>,
    /// The distribution of the gaps between requests, with a mean of one second.
    gaps: Law,
    pub(super) users: Option<u64>,
    pub(super) think: Law,
    /// The requests at the start that statistics ignore, and those after them. `None` stands for `"auto"`, until
    /// [`sizing`](super::sizing) has chosen a number.
    pub(super) warm_up: Option<u64>,
    pub(super) requests: Option<u64>,
    until: Duration,
    extends: bool,
    pub(super) popularity: Arc<Popularity>,
    pub(super) writes: Probability,
    /// The token of another source, which this one has stolen.
    pub(super) stolen: Option<NodeId>,
    pub(super) is_measured: bool,
    pub(super) slow_after: Option<Duration>,
    /// The store or broker that each of its writes reaches first.
    pub(super) keeper: Option<Address>,
}

impl Settings {
    pub(super) fn read(keys: &mut Keys<'_>, directory: &Directory) -> Self {
        let has_load = ["rate", "utilisation", "users"].map(|key| keys.get(key).is_some());
        let text =
            "needs exactly one of `rate`, `utilisation` and `users`: write one, as in `rate = 100`";
        keys.refuse(has_load.iter().filter(|has| **has).count() != 1, text);
        keys.exclude("users", "steps");
        keys.exclude("users", "arrival");
        keys.depend("think", "users");
        keys.depend("extend", "requests");
        let rates = read_rates(keys);
        let until = keys.period("until").unwrap_or(Duration::MAX);
        keys.refuse(until <= rates[0].0, "ends before it starts: write an `until` after `start`");
        let is_constant = keys.word("arrival", &[("poisson", false), ("constant", true)]);
        Self {
            rates,
            utilisation: keys.number("utilisation", 1..=100 * MILLION),
            gaps: if is_constant == Some(true) { Law::Constant } else { Law::Exponential }(SECOND),
            users: keys.count("users", 1..=MILLION),
            think: keys.law("think").unwrap_or_default(),
            warm_up: read_requests(keys, "warm_up", 0, 0),
            requests: read_requests(keys, "requests", 1, UNLIMITED),
            until,
            extends: keys.flag("extend").unwrap_or(false),
            popularity: Arc::new(Popularity::read(keys)),
            writes: keys.chance("writes").unwrap_or_default(),
            stolen: directory.one(keys, "token", Kind::Source).map(|owner| owner.first),
            is_measured: keys.flag("measured").unwrap_or(true),
            slow_after: keys.duration("slow_after"),
            keeper: None,
        }
    }
}

/// A number of requests from `least` on; `None` for `"auto"`.
fn read_requests(keys: &mut Keys<'_>, key: &'static str, least: u64, usual: u64) -> Option<u64> {
    if keys.get(key).is_some_and(|value| value == "auto") {
        return None;
    }
    Some(keys.count(key, least..=REQUESTS_MAX).unwrap_or(usual))
}

fn read_rates(keys: &mut Keys<'_>) -> Vec<(Duration, Rate)> {
    let first = keys.number("rate", 1..=RATE_MAX).unwrap_or(0);
    let mut rates = vec![(keys.duration("start").unwrap_or_default(), Rate::per_second(first))];
    rates.extend(keys.tables("steps", |step| {
        step.require("at", "\"10s\"");
        step.require("rate", "100");
        let rate = step.number("rate", 0..=RATE_MAX).unwrap_or(0);
        (step.duration("at").unwrap_or_default(), Rate::per_second(rate))
    }));
    let text = "has `steps` out of order: write rising times, none before `start`";
    keys.refuse(!rates.is_sorted_by_key(|(at, _)| *at), text);
    rates
}

#[derive(Clone, Serialize)]
pub(super) struct Source {
    #[serde(skip)]
    pub(super) settings: Arc<Settings>,
    token: NodeId,
    started: LocalTime,
    /// The number before that of its first request.
    first: u64,
    pub(super) issued: u64,
    pub(super) ended: u64,
    /// The requests after which it stops.
    limit: u64,
    pub(super) is_stopped: bool,
    /// The place of the current rate in the settings.
    step: usize,
    /// What rounding the last gap to nanoseconds has left over.
    #[serde(skip)]
    remainder: u128,
    /// The unanswered attempts when `extend` last looked at them.
    backlog: u64,
    /// Whether the last request that ended before the source stopped succeeded without a retry.
    pub(super) is_healthy: Option<bool>,
    /// The requests that failed after it stopped. A short, heavy load ends before its first failure.
    #[serde(skip)]
    pub(super) failed_late: u64,
    /// The numbers of the writes that succeeded.
    #[serde(skip)]
    pub(super) confirmed: Vec<u64>,
    #[serde(skip)]
    pub(super) tally: Tally,
}

impl Source {
    pub(super) fn new(
        settings: &Arc<Settings>,
        address: &Address,
        first: u64,
        io: &mut Io<'_, '_>,
    ) -> Self {
        let mut source = Self {
            settings: Arc::clone(settings),
            token: settings.stolen.unwrap_or(address.first),
            started: io.now(),
            first,
            issued: 0,
            ended: 0,
            limit: settings.requests.unwrap_or(0).saturating_add(settings.warm_up.unwrap_or(0)),
            is_stopped: false,
            step: 0,
            remainder: 0,
            backlog: 0,
            is_healthy: None,
            failed_late: 0,
            confirmed: vec![],
            tally: Tally::default(),
        };
        match settings.users {
            Some(users) => (0..users).for_each(|user| source.think(user, settings.rates[0].0, io)),
            None => source.await_arrival(true, io),
        }
        source
    }

    fn think(&self, user: u64, delay: Duration, io: &mut Io<'_, '_>) {
        let pause = io.draw(&self.settings.think);
        io.set(Timer::Arrival, delay + pause, user);
    }

    /// Sets the alarm for the next request of an open source. A gap that crosses a step is drawn anew from that step.
    fn await_arrival(&mut self, mut is_first: bool, io: &mut Io<'_, '_>) {
        let (settings, elapsed) = (Arc::clone(&self.settings), io.now().since(self.started));
        while let Some(&(from, rate)) = settings.rates.get(self.step) {
            let next = settings.rates.get(self.step + 1).map_or(Duration::MAX, |(at, _)| *at);
            let due = from.max(elapsed).saturating_add(self.gap(rate, is_first, io));
            if due < next.min(settings.until) {
                io.set(Timer::Arrival, due - elapsed, 0);
                return;
            }
            (self.step, is_first) = (self.step + 1, true);
        }
        self.stop(io);
    }

    /// Constant arrivals begin with a request, and their times are rounded up.
    fn gap(&mut self, rate: Rate, is_first: bool, io: &mut Io<'_, '_>) -> Duration {
        let divisor = rate.requests * u128::from(SECOND.as_nanos());
        if divisor == 0 {
            return Duration::MAX;
        }
        if is_first {
            self.remainder = divisor - 1;
            if matches!(self.settings.gaps, Law::Constant(_)) {
                return Duration::ZERO;
            }
        }
        let exact =
            u128::from(io.draw(&self.settings.gaps).as_nanos()) * rate.period + self.remainder;
        self.remainder = exact % divisor;
        u64::try_from(exact / divisor).map_or(Duration::MAX, Duration::from_nanos)
    }

    fn issue(&mut self, user: u64, io: &mut Io<'_, '_>) {
        self.issued += 1;
        let id = RequestId { source: io.ctx.id(), number: self.first + self.issued };
        let key = self.settings.popularity.draw(io.ctx);
        let request = Request::new(id, key, io.chance(self.settings.writes));
        io.call(Job::own(Request { token: self.token, ..request }, user, io.now()));
    }

    /// With `extend`, the source sends half of `requests` more while requests fail and the backlog shrinks. So a slow
    /// recovery is not mistaken for none.
    fn extend(&mut self, unanswered: u64) {
        let half = self.settings.requests.unwrap_or(1).div_ceil(2);
        if !self.settings.extends || !(self.limit - self.issued).is_multiple_of(half) {
            return;
        }
        let is_shrinking = unanswered < std::mem::replace(&mut self.backlog, unanswered);
        if self.issued == self.limit && is_shrinking && self.is_healthy == Some(false) {
            self.limit += half;
        }
    }

    fn stop(&mut self, io: &mut Io<'_, '_>) {
        self.is_stopped = true;
        if self.ended == self.issued {
            io.note(Note::Finished { requests: self.issued, succeeded: io.common.ok });
        }
    }
}

impl Behaviour for Source {
    fn on_alarm(&mut self, _timer: Timer, user: u64, io: &mut Io<'_, '_>) {
        if self.is_stopped {
            return;
        }
        if self.settings.until <= io.now().since(self.started) {
            return self.stop(io);
        }
        self.issue(user, io);
        self.extend(io.common.unanswered);
        if self.issued == self.limit {
            self.stop(io);
        } else if self.settings.users.is_none() {
            self.await_arrival(false, io);
        }
    }

    fn on_result(&mut self, job: Job, answer: Answer, io: &mut Io<'_, '_>) {
        let (number, status) = (job.request.id.number, answer.status);
        self.ended += 1;
        io.reply(&job, answer);
        if self.settings.warm_up < Some(number - self.first) {
            self.tally.add(&job, &answer, self.settings.slow_after, io.now());
        }
        if status != Status::Ok {
            io.note(Note::Unserved { number, status });
        } else if job.request.is_write && self.settings.keeper.is_some() {
            self.confirmed.push(number);
        }
        if self.is_stopped {
            self.failed_late += u64::from(status.is_transient());
            return self.stop(io);
        }
        self.is_healthy = Some(status == Status::Ok && !answer.is_retried);
        if self.settings.users.is_some() {
            self.think(job.tag, Duration::ZERO, io);
        }
    }

    fn row(&self) -> Row {
        Row { busy: self.issued - self.ended, state: self.tally.summary(), ..Row::default() }
    }
}
