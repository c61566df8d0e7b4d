//! The statistics that are measured in every run.

use std::collections::BTreeMap;

use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::registration::{NoteEntry, Statistic};
use orrery_sim::{Node, NodeId, Sequence, SimTime, World};

use crate::histories::service::Service;
use crate::protocol::definition::Definition;
use crate::verdict::report::Measured;

const fn plain(name: &'static str, about: &'static str) -> Statistic {
    Statistic { name, scale: 1, unit: "", about }
}

const fn time(name: &'static str, about: &'static str) -> Statistic {
    Statistic { name, scale: 1_000_000, unit: "ms", about }
}

/// The statistics that every run has, whatever its protocol. Those of clients are only present if there are clients.
pub const ENGINE: [Statistic; 14] = [
    plain("events", "events of the run"),
    plain("messages", "messages put on the wire"),
    plain("bytes", "bytes put on the wire"),
    plain("operations", "client operations that took effect"),
    plain("forced_writes", "syncs that made a record durable"),
    plain("lazy_writes", "records whose handler did not sync"),
    plain("fault_families", "fault types that changed something"),
    Statistic { name: "sim_time", scale: 1_000_000_000, unit: "s", about: "simulated time" },
    time("latency_p50", "median latency of completed operations"),
    time("latency_p90", "90th percentile latency of completed operations"),
    time("latency_p99", "99th percentile latency of completed operations"),
    plain("given_up", "client operations with an unknown outcome"),
    time("longest_gap", "the longest time in which clients asked and no operation completed"),
    Statistic {
        name: "served",
        scale: 100,
        unit: "%",
        about: "windows of 100 ms in which clients did not wait in vain throughout",
    },
];

/// All statistics by name, for a finished run whose clients invoked operations until `until`.
pub fn measure(
    definition: &dyn Definition,
    world: &World<AnyNode>,
    notes: &Sequence<NoteEntry<AnyProtocol>>,
    until: SimTime,
) -> BTreeMap<String, Measured> {
    let counters = world.counters();
    let total = counters.total();
    let effective = world.ledger().families().filter(|(_, tally)| 0 < tally.effective).count();
    let engine = [
        world.events(),
        total.sent,
        total.bytes,
        counters.completed,
        counters.forced_writes,
        counters.lazy_writes,
        effective as u64,
        world.now().as_nanos(),
    ];
    let clients = of_clients(world, until.min(world.now()));
    let measured = definition.measure(world.into(), &mut notes.iter().cloned());
    let mut all = named(engine, clients, definition.statistics(), &measured);
    for ((part, _), values) in definition.parts().iter().zip(definition.measure_parts(world.into()))
    {
        for (&Statistic { name, scale, .. }, value) in
            definition.part_statistics().iter().zip(values)
        {
            all.extend(value.map(|value| (format!("{part}.{name}"), Measured { value, scale })));
        }
    }
    all
}

/// Combines values with the names of their statistics. It does not depend on the protocol, so it is compiled once.
fn named(
    engine: [u64; 8],
    clients: [Option<u64>; 6],
    statistics: &[Statistic],
    of_protocol: &[Option<i64>],
) -> BTreeMap<String, Measured> {
    let of_protocol = statistics.iter().zip(of_protocol);
    let of_protocol =
        of_protocol.filter_map(|(statistic, value)| value.map(|value| (statistic, value)));
    let engine = ENGINE.iter().zip(engine.into_iter().map(Some).chain(clients));
    let engine = engine.filter_map(|(statistic, value)| Some((statistic, value?.cast_signed())));
    let all = engine.chain(of_protocol);
    let measured = all.map(|(s, value)| (s.name.to_string(), Measured { value, scale: s.scale }));
    measured.collect()
}

/// The statistics of clients, which are the last ones in [`ENGINE`]. All are `None` if there were no operations.
fn of_clients(world: &World<AnyNode>, until: SimTime) -> [Option<u64>; 6] {
    let Some(service) = Service::of(world.history(), until) else { return [None; 6] };
    let latency = [50, 90, 99].map(|percent| service.latency(percent));
    // In hundredths of a percent.
    let served = (service.served * 10_000).checked_div(service.windows);
    let [p50, p90, p99] = latency;
    [p50, p90, p99, Some(service.given_up), Some(service.longest_gap), served]
}

/// Which nodes are up, and their roles, in one line. This is where the search for the reason of a missed goal starts.
pub fn standing(world: &World<AnyNode>) -> String {
    /// The most nodes that are named.
    const NAMED: usize = 9;
    let describe = |id: NodeId| match world.node(id) {
        None => Some(format!("{id} is down")),
        Some(_) if world.is_paused(id) => Some(format!("{id} is paused")),
        Some(_) if world.is_slow(id) => {
            Some(format!("{id} is slow: {} events wait", world.inbox_len(id)))
        }
        Some(node) if node.role().is_empty() => None,
        // A larger number encodes something, such as a ballot with its proposer.
        Some(node) if !(1..1 << 16).contains(&node.epoch()) => {
            Some(format!("{id} is {}", node.role()))
        }
        Some(node) => Some(format!("{id} is {} in epoch {}", node.role(), node.epoch())),
    };
    let mut nodes: Vec<String> = NodeId::all(world.node_count()).filter_map(describe).collect();
    if nodes.is_empty() {
        nodes.push("all nodes are up".into());
    } else if nodes.len() > NAMED {
        nodes.truncate(NAMED);
    } else if nodes.len() < world.node_count() as usize {
        nodes.push("all other nodes are up".into());
    }
    let closed = world.closed_pairs().len();
    let cut =
        if closed == 0 { String::new() } else { format!("; {closed} directed links are cut") };
    format!("at {}: {}{cut}", world.now(), nodes.join(", "))
}
