//! What nodes measure about requests.

use std::ops::Range;
use std::sync::Arc;

use orrery_sim::{Duration, LocalTime};

use super::figure::short;
use super::node::{Job, NUMBERS_PER_START};
use super::wire::{Answer, RequestId, Status};

/// Each doubling of the latency has 2^7 classes in the histogram, so a percentile is off by at most 0.4 %.
const PRECISION: u32 = 7;
const CLASSES: usize = 1 << PRECISION;

/// The nodes of each source whose requests count in statistics, with the length of its warm-up.
pub(super) type Measured = Arc<[(Range<u32>, u64)]>;

/// The measured requests that a node has seen, and those of them with some property.
#[derive(Clone, Default)]
pub(super) struct Sample {
    measured: Measured,
    pub(super) all: u64,
    pub(super) marked: u64,
}

impl Sample {
    pub(super) fn of(measured: &Measured) -> Self {
        Self { measured: Arc::clone(measured), all: 0, marked: 0 }
    }

    pub(super) fn counts(&self, id: RequestId) -> bool {
        let number = id.number % NUMBERS_PER_START;
        self.measured
            .iter()
            .any(|(nodes, warm_up)| nodes.contains(&id.source.0) && *warm_up < number)
    }

    /// Whether the request comes after a warm-up.
    pub(super) fn follows_warm_up(&self, id: RequestId) -> bool {
        let mut sources = self.measured.iter();
        sources.any(|(nodes, warm_up)| 0 < *warm_up && nodes.contains(&id.source.0))
            && self.counts(id)
    }

    pub(super) fn add(&mut self, id: RequestId, is_marked: bool) {
        if self.counts(id) {
            self.all += 1;
            self.marked += u64::from(is_marked);
        }
    }
}

/// The requests of a source that have ended.
#[derive(Clone, Default)]
pub(super) struct Tally {
    pub(super) requests: u64,
    pub(super) ok: u64,
    pub(super) refused: u64,
    pub(super) slow: u64,
    /// The highest number of a request, and the longest time that a successful one took.
    pub(super) newest: u64,
    pub(super) longest: Duration,
    /// Sums over the successful requests, in nanoseconds.
    pub(super) latency: u128,
    pub(super) sojourn: u128,
    /// When the first request began and the last one ended.
    span: Option<(LocalTime, LocalTime)>,
    pub(super) histogram: Histogram,
}

impl Tally {
    pub(super) fn add(
        &mut self,
        job: &Job,
        answer: &Answer,
        slow_after: Option<Duration>,
        now: LocalTime,
    ) {
        let latency = now.since(job.arrived);
        self.span = Some((self.span.map_or(job.arrived, |(first, _)| first.min(job.arrived)), now));
        self.requests += 1;
        self.newest = self.newest.max(job.request.id.number);
        self.refused += u64::from(answer.status == Status::Refused);
        self.slow += u64::from(slow_after.is_some_and(|limit| limit < latency));
        if answer.status == Status::Ok {
            self.ok += 1;
            self.longest = self.longest.max(latency);
            self.latency += u128::from(latency.as_nanos());
            self.sojourn += u128::from(answer.sojourn.as_nanos());
            self.histogram.add(latency);
        }
    }

    pub(super) fn elapsed(&self) -> Option<Duration> {
        self.span.map(|(first, last)| last.since(first))
    }

    /// The mean latency, for the figure.
    pub(super) fn summary(&self) -> String {
        let mean = self.latency.checked_div(self.ok.into());
        mean.map_or_else(String::new, |mean| {
            format!("mean {}", short(Duration::from_nanos(mean as u64)))
        })
    }
}

/// How many times fell into each class. It has only the doublings that occur, because each of many devices has one.
#[derive(Clone, Default)]
pub(super) struct Histogram(Vec<Option<Box<[u32; CLASSES]>>>);

impl Histogram {
    pub(super) fn add(&mut self, time: Duration) {
        let class = class(time.as_nanos());
        self.0.resize(self.0.len().max(class / CLASSES + 1), None);
        let counts = self.0[class / CLASSES].get_or_insert_with(|| Box::new([0; CLASSES]));
        counts[class % CLASSES] = counts[class % CLASSES].saturating_add(1);
    }

    /// The classes that occur, each with its count.
    fn classes(&self) -> impl Iterator<Item = (u64, u64)> {
        let doublings = (0..).step_by(CLASSES).zip(&self.0);
        let all = doublings.filter_map(|(first, counts)| Some((first..).zip(counts.as_deref()?)));
        all.flatten()
            .filter(|(_, count)| 0 < **count)
            .map(|(class, count)| (class, (*count).into()))
    }

    pub(super) fn len(&self) -> u64 {
        self.classes().map(|(_, count)| count).sum()
    }
}

/// The time in nanoseconds that this percentage of the times in all histograms did not exceed.
pub(super) fn percentile<'a>(
    all: impl Iterator<Item = &'a Histogram>,
    percent: u64,
) -> Option<u128> {
    let mut classes: Vec<_> = all.flat_map(Histogram::classes).collect();
    classes.sort_unstable();
    let rank = (classes.iter().map(|(_, count)| *count).sum::<u64>() * percent).div_ceil(100);
    let mut below = 0;
    let (class, _) = classes.into_iter().find(|(_, count)| {
        below += *count;
        rank <= below
    })?;
    Some(middle(class).into())
}

fn class(nanos: u64) -> usize {
    let shift = nanos.max(1).ilog2().saturating_sub(PRECISION);
    ((u64::from(shift) << PRECISION) + (nanos >> shift)) as usize
}

const fn middle(class: u64) -> u64 {
    let shift = (class >> PRECISION).saturating_sub(1);
    ((class - (shift << PRECISION)) << shift) + (1 << shift) / 2
}
