//! The statistics. Sources measure what becomes of their requests. Caches and functions measure their own work.

use std::collections::BTreeSet;

use orrery_protocols::shared::kit::{count, decimal, decimal_in, measurements};
use orrery_sim::registration::{Measurements, Statistic};
use orrery_sim::{Duration, NodeId};

use super::compose::Kind;
use super::node::State;
use super::route::Route;
use super::source::Source;
use super::tally::{Tally, percentile};
use super::wire::{Record, RequestId};
use super::{World, fleet, meter};
use crate::numbers::ratio;

pub(super) const ALL: &[Statistic] = &[
    decimal_in("latency", "s", "mean time from a successful request to its reply, at the source"),
    decimal_in("p99", "s", "99th percentile latency of successful requests"),
    decimal_in(
        "sojourn",
        "s",
        "mean time of a successful request at its first server, queue included",
    ),
    decimal_in("elapsed", "s", "time from the first request of a source to its last reply"),
    decimal("succeeded", "share of the requests sent that succeeded"),
    decimal("refused", "share of requests that a queue, limiter or breaker turned away"),
    decimal("slow_share", "share of requests that took longer than `slow_after`"),
    decimal("hit_ratio", "share of their reads that caches answered from a copy"),
    decimal("cold", "share of their jobs for which functions started an instance"),
    count(
        "recovered",
        "1 if the last request before the end of the load succeeded without a retry",
    ),
    decimal("extra", "retries and hedges per call"),
    count("peak_servers", "the most servers that an autoscaler used"),
    decimal_in("moved", "GB", "data that went over all links"),
    decimal("cost", "the price of that data"),
    count("applied", "writes that took effect at stores"),
    count("duplicates", "writes that took effect a second time"),
    count("lost", "acknowledged writes and dropped readings that no store has"),
    decimal("wasted", "share of the servers' jobs that ended after their deadline"),
    decimal("jobs", "jobs per request at the servers that call nobody"),
    count("worst_window", "the most requests that a token bucket admitted in one window"),
    count("intrusions", "successful requests with a stolen token, and successful replays"),
    decimal("updated", "share of the fleet that a rollout sent its update to"),
    count("readings", "readings that devices took"),
    count("buffered", "readings that are still on their devices"),
    decimal("rolled_back", "share of the devices that returned to their old firmware"),
    decimal("dead", "share of the devices whose new firmware still hangs"),
    decimal(
        "offloaded",
        "share of their requests that servers with `offload` had served elsewhere",
    ),
    decimal_in("goodput", "req/s", "successful requests per second, at the sources"),
];

/// The values of [`ALL`].
pub(super) fn measure(world: World<'_>) -> Measurements {
    let others = measurements([
        ("offloaded", sampled(world, Kind::Server)),
        ("goodput", meter::goodput(world)),
    ]);
    [
        of_requests(world),
        of_routes(world),
        of_stores(world),
        of_others(world),
        fleet::measure(world),
        others,
    ]
    .concat()
}

pub(super) fn has(world: World<'_>, kind: Kind) -> bool {
    NodeId::all(world.node_count()).any(|id| world.config(id).0.address.kind == kind)
}

fn sources(world: World<'_>) -> impl Iterator<Item = (NodeId, &Source)> {
    world.up().filter_map(|(id, member)| match &member.state {
        State::Source(source) => Some((id, &**source)),
        _ => None,
    })
}

/// The requests of a source that have no response when the run ends.
struct Open {
    requests: u128,
    slow: u128,
    /// Whether one that is newer than all ended requests has waited longer than any success took.
    is_stuck: bool,
}

fn open(world: World<'_>, id: NodeId, Source { settings, tally, .. }: &Source) -> Open {
    let (mut open, now) = (Open { requests: 0, slow: 0, is_stuck: false }, world.clock(id));
    let Some(member) = world.node(id) else { return open };
    for job in member.calls.waiting().filter(|job| member.common.sample.counts(job.request.id)) {
        // If nothing can happen any more, the run ends early and the request waits for ever.
        let waited = world.next_time().map_or(Duration::MAX, |_| now.since(job.arrived));
        open.requests += 1;
        open.slow += u128::from(settings.slow_after.is_some_and(|limit| limit < waited));
        open.is_stuck |= tally.newest < job.request.id.number && tally.longest < waited;
    }
    open
}

/// The marked share of the samples of all nodes of a kind.
fn sampled(world: World<'_>, kind: Kind) -> Option<u128> {
    let members = world.up().filter(|(_, member)| member.part.0.address.kind == kind);
    let samples = members.map(|(_, member)| &member.common.sample);
    let (marked, all) =
        samples.fold((0, 0), |sum, sample| (sum.0 + sample.marked, sum.1 + sample.all));
    ratio(marked, all)
}

fn of_requests(world: World<'_>) -> Measurements {
    let measured = sources(world).filter(|(_, source)| source.settings.is_measured);
    let measured: Vec<_> = measured.map(|(id, source)| (source, open(world, id, source))).collect();
    let mut tallies: Vec<&Tally> = measured.iter().map(|(source, _)| &source.tally).collect();
    tallies.extend(fleet::up(world).map(|device| &device.tally));
    let buffered: u128 = fleet::up(world).map(|device| device.buffer.len() as u128).sum();
    let sum = |of: fn(&Tally) -> u128| tallies.iter().map(|tally| of(tally)).sum::<u128>();
    let unanswered = |of: fn(&Open) -> u128| measured.iter().map(|pair| of(&pair.1)).sum::<u128>();
    let requests = sum(|tally| tally.requests.into()) + unanswered(|open| open.requests) + buffered;
    let (ok, slow) = (sum(|tally| tally.ok.into()), sum(|tally| tally.slow.into()));
    let has_limit = measured.iter().any(|(source, _)| source.settings.slow_after.is_some());
    let is_healthy = |(source, open): &(&Source, Open)| {
        let has_collapsed = source.tally.ok < source.failed_late;
        if open.is_stuck || has_collapsed { Some(false) } else { source.is_healthy }
    };
    measurements([
        ("latency", sum(|tally| tally.latency).checked_div(ok)),
        ("p99", percentile(tallies.iter().map(|tally| &tally.histogram), 99)),
        ("sojourn", sum(|tally| tally.sojourn).checked_div(ok)),
        (
            "elapsed",
            tallies
                .iter()
                .filter_map(|tally| tally.elapsed())
                .max()
                .map(|time| time.as_nanos().into()),
        ),
        ("succeeded", ratio(ok, requests)),
        ("refused", ratio(sum(|tally| tally.refused.into()), requests)),
        ("slow_share", ratio(slow + unanswered(|open| open.slow), requests).filter(|_| has_limit)),
        ("hit_ratio", sampled(world, Kind::Cache)),
        ("cold", sampled(world, Kind::Function)),
        ("recovered", measured.iter().filter_map(is_healthy).min().map(u128::from)),
    ])
}

fn of_routes(world: World<'_>) -> Measurements {
    let routes = || world.up().flat_map(|(_, member)| &member.calls.routes);
    let sum = |of: fn(&Route) -> u128| routes().map(of).sum::<u128>();
    let has_sizes = routes().any(|route| 0 < route.policy.tariff.sends);
    let bytes = Some(sum(Route::bytes)).filter(|bytes| 0 < *bytes || has_sizes);
    measurements([
        ("extra", ratio(sum(|route| route.extra.into()), sum(|route| route.calls.into()))),
        (
            "peak_servers",
            routes()
                .flat_map(|route| &route.autoscaler)
                .map(|autoscaler| autoscaler.peak.into())
                .max(),
        ),
        ("moved", bytes),
        ("cost", bytes.map(|_| sum(Route::cost))),
    ])
}

/// The requests that a store or broker has on its disk.
pub(super) fn recorded(world: World<'_>, node: NodeId) -> impl Iterator<Item = RequestId> {
    world.journal(node).as_written().filter_map(|record| match record {
        Record::Applied(request) | Record::Accepted(request) => Some(request.id),
        _ => None,
    })
}

/// The writes that a source saw succeed.
pub(super) fn confirmed(id: NodeId, source: &Source) -> impl Iterator<Item = RequestId> {
    source.confirmed.iter().map(move |number| RequestId { source: id, number: *number })
}

fn of_stores(world: World<'_>) -> Measurements {
    if !has(world, Kind::Store) {
        return vec![];
    }
    let (mut applied, mut duplicates, mut anywhere) = (0, 0, BTreeSet::new());
    let weight = fleet::weights(world);
    let is_store = |id: &NodeId| world.config(*id).0.address.kind == Kind::Store;
    for store in NodeId::all(world.node_count()).filter(is_store) {
        let mut here = BTreeSet::new();
        for write in recorded(world, store) {
            applied += weight(write);
            duplicates += if here.insert(write) { 0 } else { weight(write) };
        }
        anywhere.extend(here);
    }
    let writes = sources(world).flat_map(|(id, source)| confirmed(id, source));
    let readings = fleet::released(world).filter(|(_, device)| device.keeper.is_some());
    let writes = writes.chain(readings.map(|(id, _)| id));
    let lost = writes.filter(|write| !anywhere.contains(write)).map(weight).sum();
    measurements([
        ("applied", Some(applied)),
        ("duplicates", Some(duplicates)),
        ("lost", Some(lost)),
    ])
}

fn of_others(world: World<'_>) -> Measurements {
    let mut issued: u64 = sources(world).map(|(_, source)| source.issued).sum();
    let (mut wasted, mut worked, mut jobs, mut updated, mut devices) = (0, 0, 0, 0, 0);
    let (mut worst_window, mut intrusions) = (None, None);
    for (_, member) in world.up() {
        match &member.state {
            State::Server(server) => {
                (wasted, worked) = (wasted + server.wasted, worked + server.worked);
                jobs += if server.settings.has_calls { 0 } else { server.worked };
            }
            State::Gate(gate) if gate.settings.rate.is_some() => {
                worst_window = worst_window.max(Some(gate.worst_window));
            }
            State::Source(source) if source.settings.stolen.is_some() => {
                *intrusions.get_or_insert(0) += member.common.ok;
            }
            State::Device(device) => issued += device.taken,
            State::Replayer(replayer) => *intrusions.get_or_insert(0) += replayer.accepted,
            State::Rollout(rollout) => {
                updated += rollout.reached;
                devices += rollout.settings.devices;
            }
            _ => {}
        }
    }
    measurements([
        ("wasted", ratio(wasted, worked)),
        ("jobs", ratio(jobs, issued)),
        ("worst_window", worst_window.map(u128::from)),
        ("intrusions", intrusions.map(u128::from)),
        ("updated", ratio(updated, devices)),
    ])
}
