//! What nodes measure about requests.

use std::ops::Range;
use std::sync::Arc;

use orrery_sim::{Duration, LocalTime};

use super::figure::short;
use super::node::{Job, NUMBERS_PER_START};
use super::wire::{Answer, RequestId, Status};

/// Each doubling of the latency has 2^7 classes in the histogram, so a percentile is off by at most 0.4 %.
const PRECISION: u32 = 7;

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
    histogram: Vec<u32>,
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
            let class = class(latency.as_nanos());
            self.histogram.resize(self.histogram.len().max(class + 1), 0);
            self.histogram[class] = self.histogram[class].saturating_add(1);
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

/// The latency in nanoseconds that this percentage of the successful requests of all tallies did not exceed.
pub(super) fn percentile(tallies: &[&Tally], percent: u64) -> Option<u64> {
    let rank = (tallies.iter().map(|tally| tally.ok).sum::<u64>() * percent).div_ceil(100);
    let classes = tallies.iter().map(|tally| tally.histogram.len()).max()?;
    let mut below = 0;
    let class = (0..classes).find(|class| {
        let counts = tallies.iter().filter_map(|tally| tally.histogram.get(*class));
        below += counts.copied().map(u64::from).sum::<u64>();
        rank <= below
    })?;
    Some(middle(class as u64))
}

fn class(nanos: u64) -> usize {
    let shift = nanos.max(1).ilog2().saturating_sub(PRECISION);
    ((u64::from(shift) << PRECISION) + (nanos >> shift)) as usize
}

const fn middle(class: u64) -> u64 {
    let shift = (class >> PRECISION).saturating_sub(1);
    ((class - (shift << PRECISION)) << shift) + (1 << shift) / 2
}
