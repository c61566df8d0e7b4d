//! Finds the workers, the disk or the link that is closest to its capacity. All numbers are in billionths.
//!
//! Blocked workers count only where more workers would help. So they do not count while their calls wait in a queue or for
//! a node that does not respond, nor if what they wait for has no room for a quarter more.

use super::compose::{Part, Settings, reached};
use super::meter::{Means, ONE};
use crate::numbers::ratio;

/// A resource that needs less of its capacity is no bottleneck, unless requests queue for it.
const DEMAND_MIN: u128 = ONE / 5;

/// Something with a capacity. The numbers are the places of parts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Resource {
    Workers(usize),
    Disk(usize),
    Link(usize, usize),
}

/// The mean numbers of requests that a resource serves, and that wait for it.
#[derive(Clone, Copy)]
pub(super) struct Usage {
    pub(super) busy: u128,
    pub(super) queue: u128,
}

/// The resource of one node, or the link between two.
struct Candidate {
    resource: Resource,
    usage: Usage,
    /// The share of its capacity that it needs.
    demand: u128,
    /// Whether requests queue for its own work, as they do after a burst in an otherwise quiet run.
    is_congested: bool,
}

impl Candidate {
    /// A resource that serves one request at a time.
    const fn serial(resource: Resource, usage: Usage) -> Self {
        Self { resource, usage, demand: usage.busy, is_congested: ONE <= usage.queue }
    }
}

/// The bottleneck, if there is one. `means` has the nodes of each part, and `links` the parts at the ends of each link.
pub(super) fn find(
    parts: &[Part],
    means: &[Vec<Means<'_>>],
    links: &[((usize, usize), Usage)],
) -> Option<Resource> {
    let link = |&((from, to), usage)| Candidate::serial(Resource::Link(from, to), usage);
    let mut all: Vec<Candidate> = links.iter().map(link).collect();
    // A part reaches more parts than any that it calls, so this order has the called ones first.
    let mut order: Vec<_> = (0..parts.len()).map(|index| (index, reached(parts, index))).collect();
    order.sort_by_key(|(_, is_below)| is_below.iter().filter(|is| **is).count());
    for (index, is_below) in order {
        let nodes = &means[index];
        all.extend(nodes.iter().map(|node| Candidate::serial(Resource::Disk(index), node.disk)));
        let is_involved = |part: usize| part == index || is_below[part];
        let awaited = all.iter().filter(|other| match other.resource {
            Resource::Workers(part) | Resource::Disk(part) => is_involved(part),
            Resource::Link(from, to) => is_involved(from) && is_involved(to),
        });
        let workers = workers(&parts[index], nodes, &awaited.collect::<Vec<_>>());
        all.extend(workers);
    }
    all.retain(|one| DEMAND_MIN <= one.demand || 0 < one.demand && one.is_congested);
    all.iter().max_by_key(|one| (one.demand, one.resource)).map(|one| one.resource)
}

/// The workers of each node of a part. Blocked workers count only where more workers would help.
fn workers(part: &Part, nodes: &[Means<'_>], awaited: &[&Candidate]) -> Vec<Candidate> {
    let queued: u128 = awaited.iter().map(|other| other.usage.queue).sum();
    let served: u128 = awaited.iter().map(|other| other.usage.busy).sum();
    let busiest = awaited.iter().map(|other| other.demand).max().unwrap_or(0);
    let blocked: u128 = nodes.iter().map(|node| node.blocked).sum();
    let usual: u128 = nodes.iter().map(|node| node.usually_blocked).sum();
    // More workers would shorten neither the queues below, nor the wait for a node that is down, paused or cut off.
    let needed = blocked.saturating_sub(queued).min(usual + served);
    let share: u128 = ratio(needed, blocked).unwrap_or(0);
    let of_node = |node: &Means<'_>| {
        let used = node.utilisation.unwrap_or(0);
        let held = node.workers.map_or(0, |workers| node.blocked * share / ONE / workers);
        // The rate and the concurrency of a limiter are separate limits.
        let is_limiter = matches!(part.settings, Settings::Gate(_));
        let taken = if is_limiter { used.max(held) } else { used + held };
        Candidate {
            resource: Resource::Workers(part.address.index),
            usage: node.work,
            // What the workers wait for must have room for a quarter more.
            demand: if busiest + busiest / 4 < taken { taken } else { used },
            is_congested: ONE <= node.work.queue && node.blocked <= node.work.busy,
        }
    };
    nodes.iter().map(of_node).collect()
}
