//! Balancers and limiters pass requests on without delay. A limiter refuses those beyond a rate (the token bucket of
//! Turner 1986) or beyond a number of open requests.

use std::collections::{BTreeMap, VecDeque};

use serde::Serialize;

use orrery_sim::{Duration, LocalTime, bug};

use super::bugs::BUCKET_OVERFILLS;
use super::figure::Row;
use super::keys::{Keys, MILLION, UNLIMITED};
use super::meter::Load;
use super::node::{Behaviour, Io, Job};
use super::source::RATE_MAX;
use super::wire::{Answer, Status};

/// One token. A rate in millionths per second adds itself to a bucket in each nanosecond.
const TOKEN: u128 = 1_000_000_000_000_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Settings {
    /// In millionths of a request per second.
    pub(super) rate: Option<u64>,
    burst: u64,
    is_per_source: bool,
    /// The length of the windows in which admitted requests are counted.
    pub(super) window: Duration,
    pub(super) concurrency: u64,
}

impl Settings {
    /// A balancer has no limits.
    pub(super) const OPEN: Self = Self {
        rate: None,
        burst: 1,
        is_per_source: false,
        window: Duration::from_secs(1),
        concurrency: UNLIMITED,
    };

    pub(super) fn read(keys: &mut Keys<'_>) -> Self {
        Self {
            rate: keys.number("rate", 1..=RATE_MAX),
            burst: keys.count("burst", 1..=MILLION).unwrap_or(Self::OPEN.burst),
            is_per_source: keys.flag("per_source").unwrap_or(false),
            window: keys.period("window").unwrap_or(Self::OPEN.window),
            concurrency: keys.limit("concurrency", 1).unwrap_or(UNLIMITED),
        }
    }

    /// The content of a full bucket. It includes what arrives within a nanosecond, which the clock cannot resolve.
    fn full(&self, rate: u64) -> u128 {
        u128::from(self.burst) * TOKEN + u128::from(rate) - 1
    }

    /// The most requests that one bucket may admit in a window: the burst, and the rate times the window.
    pub(super) fn allowance(&self) -> Option<u128> {
        let rate = self.rate?;
        Some((self.full(rate) + u128::from(rate) * u128::from(self.window.as_nanos())) / TOKEN)
    }
}

#[derive(Clone)]
struct Bucket {
    level: u128,
    filled: LocalTime,
    /// The times of the admissions in the last window.
    admitted: VecDeque<LocalTime>,
}

#[derive(Clone, Serialize)]
pub(super) struct Gate {
    #[serde(skip)]
    pub(super) settings: Settings,
    started: LocalTime,
    /// By the number of the source's node, or one for all under 0.
    #[serde(skip)]
    buckets: BTreeMap<u32, Bucket>,
    /// The whole tokens that the last request left in its bucket.
    tokens: Option<u64>,
    pub(super) worst_window: u64,
    pub(super) open: u64,
}

impl Gate {
    pub(super) const fn new(settings: Settings, started: LocalTime) -> Self {
        Self { settings, started, buckets: BTreeMap::new(), tokens: None, worst_window: 0, open: 0 }
    }

    /// The rate of all its buckets together.
    pub(super) fn total_rate(&self) -> Option<u128> {
        Some(u128::from(self.settings.rate?) * self.buckets.len().max(1) as u128)
    }

    fn take_token(&mut self, job: &Job, io: &Io<'_, '_>) -> bool {
        let Some(rate) = self.settings.rate else { return true };
        let (now, full) = (io.now(), self.settings.full(rate));
        let owner = if self.settings.is_per_source { job.request.id.source.0 } else { 0 };
        let new = || Bucket { level: full, filled: self.started, admitted: VecDeque::new() };
        let bucket = self.buckets.entry(owner).or_insert_with(new);
        let refilled =
            bucket.level + u128::from(rate) * u128::from(now.since(bucket.filled).as_nanos());
        bucket.level = refilled.min(full);
        bug!(io.ctx, BUCKET_OVERFILLS, bucket.level = refilled);
        bucket.filled = now;
        let has_token = TOKEN <= bucket.level;
        if has_token {
            bucket.level -= TOKEN;
            let window = self.settings.window;
            while bucket.admitted.pop_front_if(|time| window < now.since(*time)).is_some() {}
            bucket.admitted.push_back(now);
            self.worst_window = self.worst_window.max(bucket.admitted.len() as u64);
        }
        self.tokens = Some((bucket.level / TOKEN) as u64);
        has_token
    }
}

impl Behaviour for Gate {
    fn on_request(&mut self, job: Job, io: &mut Io<'_, '_>) {
        if self.open < self.settings.concurrency && self.take_token(&job, io) {
            self.open += 1;
            io.common.meter.tokens += 1;
            io.call(job);
        } else {
            io.reply(&job, Status::Refused);
        }
    }

    fn on_result(&mut self, job: Job, answer: Answer, io: &mut Io<'_, '_>) {
        self.open -= 1;
        io.reply(&job, answer);
    }

    fn load(&self, _calling: u64) -> Load {
        Load { workers: Some(self.settings.concurrency), blocked: self.open, ..Load::default() }
    }

    fn row(&self) -> Row {
        Row {
            busy: self.open,
            limit: Some(self.settings.concurrency).filter(|limit| *limit != UNLIMITED),
            queue: None,
            state: self.tokens.map_or_else(String::new, |tokens| format!("{tokens} tokens")),
        }
    }
}
