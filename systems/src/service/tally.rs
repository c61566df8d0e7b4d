//! What a source measures about its requests.

use orrery_sim::{Duration, LocalTime};

use super::figure::short;
use super::node::Job;
use super::wire::{Answer, Status};

/// Each doubling of the latency has 2^7 classes in the histogram, so a percentile is off by at most 0.4 %.
const PRECISION: u32 = 7;

#[derive(Clone, Default)]
pub(super) struct Tally {
    pub(super) requests: u64,
    pub(super) reads: u64,
    pub(super) ok: u64,
    pub(super) refused: u64,
    pub(super) slow: u64,
    pub(super) hits: u64,
    pub(super) cold: u64,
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
        self.reads += u64::from(!job.request.is_write);
        self.refused += u64::from(answer.status == Status::Refused);
        self.slow += u64::from(slow_after.is_some_and(|limit| limit < latency));
        self.hits += u64::from(answer.is_hit);
        self.cold += u64::from(answer.is_cold);
        if answer.status == Status::Ok {
            self.ok += 1;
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
