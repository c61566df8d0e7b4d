//! The load of each part, and the bottleneck. A node's meter does not grow with the length of the run.

use orrery_sim::registration::Statistic;
use orrery_sim::{Duration, LocalTime, NodeId};

use super::World;
use super::compose::{Part, Settings, reached};
use super::keys::{MILLION, UNLIMITED};
use super::node::{Member, State};
use super::tally::{Histogram, percentile};
use crate::numbers::{BILLION, decimal, decimal_in, ratio};

const ONE: u128 = BILLION as u128;

pub(super) const ALL: &[Statistic] = &[
    decimal("utilisation", "share of the time in which its workers work"),
    decimal("blocked", "share of the time in which its workers wait for their calls"),
    decimal_in("throughput", "req/s", "requests that it ends with success"),
    decimal("queue", "mean number of waiting requests, at all its nodes together"),
    decimal_in("p50", "s", "median time from the arrival of a successful request to its reply"),
    decimal_in("p95", "s", "95th percentile of that time"),
    decimal_in("p99", "s", "99th percentile of that time"),
    Statistic::BOTTLENECK,
];

/// What a node holds at one moment. It lacks what its kind does not have.
#[derive(Clone, Copy, Default)]
pub(super) struct Load {
    pub(super) workers: Option<u64>,
    pub(super) working: u64,
    pub(super) blocked: u64,
    pub(super) queued: Option<u64>,
}

#[derive(Clone, Default)]
pub(super) struct Meter {
    began: LocalTime,
    /// When the node last took or ended a request.
    pub(super) used: LocalTime,
    changed: LocalTime,
    load: Load,
    /// The integrals of `working`, `blocked` and `queued` until `changed`, in nanoseconds.
    areas: [u128; 3],
    pub(super) is_warm: bool,
    /// The tokens that a limiter has spent.
    pub(super) tokens: u64,
    pub(super) times: Histogram,
}

impl Meter {
    /// Forgets all that it has measured.
    pub(super) fn reset(&mut self, now: LocalTime) {
        *self = Self { began: now, used: now, changed: now, load: self.load, ..Self::default() };
    }

    pub(super) fn set(&mut self, load: Load, now: LocalTime) {
        if self.levels() != [0; 3] {
            (self.areas, self.used) = (self.areas_at(now), now);
        }
        (self.load, self.changed) = (load, now);
    }

    fn levels(&self) -> [u64; 3] {
        [self.load.working, self.load.blocked, self.load.queued.unwrap_or(0)]
    }

    fn areas_at(&self, now: LocalTime) -> [u128; 3] {
        let (time, levels) = (u128::from(now.since(self.changed).as_nanos()), self.levels());
        [0, 1, 2].map(|place| self.areas[place] + u128::from(levels[place]) * time)
    }
}

/// How long a node has had nothing to do, and no requests of its own to come.
fn idle(member: &Member, now: LocalTime) -> Duration {
    let meter = &member.common.meter;
    let will_send = matches!(&member.state, State::Source(source) if !source.is_stopped);
    if will_send || 0 < member.calls.jobs() || meter.levels() != [0; 3] {
        return Duration::ZERO;
    }
    now.since(meter.used)
}

/// The means of one node over time, in billionths.
struct Means<'a> {
    meter: &'a Meter,
    workers: Option<u128>,
    utilisation: Option<u128>,
    blocked: u128,
    queue: u128,
    throughput: u128,
}

impl<'a> Means<'a> {
    /// The means up to `idle` ago.
    fn of(member: &'a Member, now: LocalTime, idle: Duration) -> Option<Self> {
        let meter = &member.common.meter;
        let time = u128::from(now.since(meter.began).as_nanos().saturating_sub(idle.as_nanos()));
        let mean = |area: u128| ratio::<u128, u128>(area, time);
        let [working, blocked, queue] = meter.areas_at(now).map(mean);
        let workers = meter.load.workers.filter(|workers| *workers != UNLIMITED).map(u128::from);
        let mut utilisation = working.zip(workers).map(|(working, workers)| working / workers);
        if let State::Gate(gate) = &member.state
            && let Some(rate) = gate.total_rate()
        {
            let spent = mean(u128::from(meter.tokens) * ONE)?;
            utilisation = Some(ONE.min(spent * u128::from(MILLION) / rate));
        }
        let throughput = mean(u128::from(meter.times.len()) * ONE)?;
        Some(Self { meter, workers, utilisation, blocked: blocked?, queue: queue?, throughput })
    }
}

/// The successes per second of all measured sources and devices. A source counts until its last request has ended.
pub(super) fn goodput(world: World<'_>) -> Option<u128> {
    let rates = world.up().filter_map(|(id, member)| {
        let idle = match &member.part.0.settings {
            Settings::Source(source) if source.is_measured => idle(member, world.clock(id)),
            Settings::Device(_) => Duration::ZERO,
            _ => return None,
        };
        Some(Means::of(member, world.clock(id), idle)?.throughput)
    });
    rates.reduce(|sum, rate| sum + rate)
}

/// The values of [`ALL`] for each part. The time after the last request does not count.
pub(super) fn measure(world: World<'_>) -> Vec<Vec<Option<i64>>> {
    let parts = NodeId::all(world.node_count()).map(|id| (id, &*world.config(id).0));
    let parts = parts.filter(|(id, part)| part.address.first == *id);
    let parts: Vec<Part> = parts.map(|(_, part)| part.clone()).collect();
    let idle = world.up().map(|(id, member)| idle(member, world.clock(id))).min();
    let of_node = |id| Means::of(world.node(id)?, world.clock(id), idle?);
    let means: Vec<Vec<Means<'_>>> =
        parts.iter().map(|part| part.address.nodes().filter_map(of_node).collect()).collect();
    let demands = (0..parts.len()).map(|index| (demand(&parts, &means, index), index));
    let bottleneck = demands.max().filter(|(demand, _)| Some(0) < *demand).map(|(_, index)| index);
    let row = |(index, nodes): (usize, &Vec<Means<'_>>)| {
        let sum =
            |of: fn(&Means<'_>) -> Option<u128>| nodes.iter().filter_map(of).reduce(|a, b| a + b);
        let mean = |sum: u128| sum / nodes.len() as u128;
        let time = |percent| percentile(nodes.iter().map(|node| &node.meter.times), percent);
        let values = [
            sum(|node| node.utilisation).map(mean),
            sum(|node| Some(node.blocked / node.workers?)).map(mean),
            sum(|node| Some(node.throughput)),
            sum(|node| node.meter.load.queued.and(Some(node.queue))),
            time(50),
            time(95),
            time(99),
            Some((bottleneck == Some(index)).into()),
        ];
        values.into_iter().map(|value| value?.try_into().ok()).collect()
    };
    means.iter().enumerate().map(row).collect()
}

/// The share of its capacity that the busiest node of a part needs. Blocked workers count, except for as many as wait in
/// the queues below: those are the fault of another part.
fn demand(parts: &[Part], means: &[Vec<Means<'_>>], index: usize) -> Option<u128> {
    let below = means.iter().zip(reached(parts, index)).filter(|(_, is_reached)| *is_reached);
    let queued: u128 = below.flat_map(|(nodes, _)| nodes).map(|node| node.queue).sum();
    let blocked: u128 = means[index].iter().map(|node| node.blocked).sum();
    let share: u128 = ratio(blocked.saturating_sub(queued), blocked).unwrap_or(0);
    let of_node = |node: &Means<'_>| {
        let held = node.workers.map_or(0, |workers| node.blocked * share / ONE / workers);
        // The rate and the concurrency of a limiter are separate limits.
        let is_limiter = matches!(parts[index].settings, Settings::Gate(_));
        node.utilisation.map(|used| if is_limiter { used.max(held) } else { used + held })
    };
    means[index].iter().filter_map(of_node).max()
}
