//! The load of each part. A node's meter does not grow with the length of the run.

use std::collections::VecDeque;

use orrery_protocols::shared::kit::{BILLION, decimal, decimal_in, measurements};
use orrery_sim::registration::Statistic;
use orrery_sim::{Duration, LocalTime, NodeId, Position};

use super::World;
use super::bottleneck::{self, Resource, Usage};
use super::compose::{Part, Settings};
use super::keys::{MILLION, UNLIMITED};
use super::node::{Member, State};
use super::tally::{Histogram, percentile};
use crate::numbers::ratio;

pub(super) const ONE: u128 = BILLION as u128;

pub(super) const ALL: &[Statistic] = &[
    decimal("utilisation", "share of the time in which its workers work"),
    decimal("blocked", "share of the time in which its workers wait for their calls"),
    decimal_in("throughput", "req/s", "requests that it ends with success"),
    decimal("queue", "mean number of waiting requests, at all its nodes together"),
    decimal_in("p50", "s", "median time from the arrival of a successful request to its reply"),
    decimal_in("p95", "s", "95th percentile of that time"),
    decimal_in("p99", "s", "99th percentile of that time"),
    Statistic::BOTTLENECK,
    decimal("disk", "share of the time in which its disks sync"),
    decimal("link", "share of the time in which the busiest link from it transmits"),
    Statistic::BOTTLENECK_DISK,
    Statistic::BOTTLENECK_LINK[0],
    Statistic::BOTTLENECK_LINK[1],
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
    /// The integrals of the levels until `changed`, in nanoseconds.
    areas: [u128; 5],
    /// The open syncs. The disk does one at a time.
    syncs: VecDeque<Position>,
    /// The successful replies that wait for the disk, each with its sync and the arrival of its request.
    replies: VecDeque<(Position, LocalTime)>,
    /// How long workers waited for calls that were answered.
    waits: Histogram,
    pub(super) is_warm: bool,
    /// The tokens that a limiter has spent.
    pub(super) tokens: u64,
    pub(super) times: Histogram,
}

impl Meter {
    /// Forgets all that it has measured.
    pub(super) fn reset(&mut self, now: LocalTime) {
        let (syncs, replies) = (std::mem::take(&mut self.syncs), std::mem::take(&mut self.replies));
        let load = self.load;
        *self =
            Self { began: now, used: now, changed: now, load, syncs, replies, ..Self::default() };
    }

    pub(super) fn set(&mut self, load: Load, now: LocalTime) {
        if self.levels() != [0; 5] {
            (self.areas, self.used) = (self.areas_at(now), now);
        }
        (self.load, self.changed) = (load, now);
    }

    pub(super) fn begin_sync(&mut self, through: Position, now: LocalTime) {
        self.set(self.load, now);
        self.syncs.push_back(through);
    }

    pub(super) fn end_sync(&mut self, through: Position, now: LocalTime) {
        self.set(self.load, now);
        while self.syncs.pop_front_if(|sync| *sync <= through).is_some() {}
        while let Some((_, arrived)) = self.replies.pop_front_if(|(sync, _)| *sync <= through) {
            self.times.add(now.since(arrived));
        }
    }

    /// Counts a successful reply when it leaves the node, which is after all open syncs.
    pub(super) fn add_reply(&mut self, arrived: LocalTime, now: LocalTime) {
        match self.syncs.back() {
            Some(sync) => self.replies.push_back((*sync, arrived)),
            None => self.times.add(now.since(arrived)),
        }
    }

    /// Counts the time until the calls of a job were answered.
    pub(super) fn add_wait(&mut self, time: Duration) {
        if self.load.workers.is_some_and(|workers| workers != UNLIMITED) {
            self.waits.add(time);
        }
    }

    /// Its load, the sync in progress, and the syncs that wait for that one.
    fn levels(&self) -> [u64; 5] {
        let (Load { working, blocked, queued, .. }, syncs) = (self.load, self.syncs.len() as u64);
        [working, blocked, queued.unwrap_or(0), syncs.min(1), syncs.saturating_sub(1)]
    }

    fn areas_at(&self, now: LocalTime) -> [u128; 5] {
        let (time, levels) = (u128::from(now.since(self.changed).as_nanos()), self.levels());
        std::array::from_fn(|place| self.areas[place] + u128::from(levels[place]) * time)
    }
}

/// How long a node has had nothing to do, and no requests of its own to come.
fn idle(member: &Member, now: LocalTime) -> Duration {
    let meter = &member.common.meter;
    let will_send = matches!(&member.state, State::Source(source) if !source.is_stopped);
    if will_send || 0 < member.calls.jobs() || meter.levels() != [0; 5] {
        return Duration::ZERO;
    }
    now.since(meter.used)
}

/// The means of one node over time, in billionths.
pub(super) struct Means<'a> {
    meter: &'a Meter,
    pub(super) workers: Option<u128>,
    pub(super) utilisation: Option<u128>,
    pub(super) blocked: u128,
    /// What `blocked` would be if each answered call took their 90th percentile. An outage does not raise it.
    pub(super) usually_blocked: u128,
    pub(super) work: Usage,
    pub(super) disk: Usage,
    throughput: u128,
}

impl<'a> Means<'a> {
    /// The means up to `idle` ago.
    fn of(member: &'a Member, now: LocalTime, idle: Duration) -> Option<Self> {
        let meter = &member.common.meter;
        let time = u128::from(now.since(meter.began).as_nanos().saturating_sub(idle.as_nanos()));
        let mean = |area: u128| ratio::<u128, u128>(area, time);
        let [working, blocked, queue, syncing, unsynced] = meter.areas_at(now).map(mean);
        let workers = meter.load.workers.filter(|workers| *workers != UNLIMITED).map(u128::from);
        let mut utilisation = working.zip(workers).map(|(working, workers)| working / workers);
        if let State::Gate(gate) = &member.state
            && let Some(rate) = gate.total_rate()
        {
            let spent = mean(u128::from(meter.tokens) * ONE)?;
            utilisation = Some(ONE.min(spent * u128::from(MILLION) / rate));
        }
        let throughput = mean(u128::from(meter.times.len()) * ONE)?;
        let usual_wait = percentile(std::iter::once(&meter.waits), 90).unwrap_or(0);
        Some(Self {
            meter,
            workers,
            utilisation,
            blocked: blocked?,
            usually_blocked: mean(usual_wait * u128::from(meter.waits.len()))?,
            work: Usage { busy: working?, queue: queue? },
            disk: Usage { busy: syncing?, queue: unsynced? },
            throughput,
        })
    }
}

/// The requests that wait for a worker or for the disk. The buffer of a device has both.
fn queue(node: &Means<'_>) -> Option<u128> {
    let Load { workers, queued, .. } = node.meter.load;
    queued.map(|_| node.work.queue + workers.map_or(0, |_| node.disk.queue))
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
    let links = links(world, idle.unwrap_or_default());
    let bottleneck = bottleneck::find(&parts, &means, &links);
    let row = |(index, nodes): (usize, &Vec<Means<'_>>)| {
        let sum =
            |of: fn(&Means<'_>) -> Option<u128>| nodes.iter().filter_map(of).reduce(|a, b| a + b);
        let mean = |sum: u128| sum / nodes.len() as u128;
        let time = |percent| percentile(nodes.iter().map(|node| &node.meter.times), percent);
        let disk = sum(|node| Some(node.disk.busy)).filter(|busy| 0 < *busy).map(mean);
        let outgoing = links.iter().filter(|((from, _), _)| *from == index);
        let link = outgoing.map(|(_, usage)| usage.busy).max();
        let incoming = links.iter().find(|((_, to), _)| *to == index);
        let is_disk = bottleneck == Some(Resource::Disk(index));
        let values = [
            ("utilisation", sum(|node| node.utilisation).map(mean)),
            ("blocked", sum(|node| Some(node.blocked / node.workers?)).map(mean)),
            ("throughput", sum(|node| Some(node.throughput))),
            ("queue", sum(queue)),
            ("p50", time(50)),
            ("p95", time(95)),
            ("p99", time(99)),
            ("bottleneck", Some((is_disk || bottleneck == Some(Resource::Workers(index))).into())),
            ("disk", disk),
            ("link", link),
            ("bottleneck_disk", disk.map(|_| is_disk.into())),
            (
                "bottleneck_from",
                link.map(|_| {
                    matches!(bottleneck, Some(Resource::Link(from, _)) if from == index).into()
                }),
            ),
            (
                "bottleneck_to",
                incoming.map(|_| {
                    matches!(bottleneck, Some(Resource::Link(_, to)) if to == index).into()
                }),
            ),
        ];
        Statistic::values(ALL, &measurements(values))
    };
    means.iter().enumerate().map(row).collect()
}

/// Each link with a bandwidth: the parts at its ends, and its usage from the start of the run until `idle` ago.
fn links(world: World<'_>, idle: Duration) -> Vec<((usize, usize), Usage)> {
    let time = world.now().as_nanos().saturating_sub(idle.as_nanos());
    let part = |id| world.config(id).0.address.index;
    let mean = |sum: Duration| ratio::<u64, u128>(sum.as_nanos(), time);
    let links = world.link_usage().into_iter().filter_map(|((from, to), usage)| {
        let usage = Usage { busy: ONE.min(mean(usage.busy)?), queue: mean(usage.waited)? };
        Some(((part(from), part(to)), usage))
    });
    links.collect()
}
