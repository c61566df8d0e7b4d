//! The main result of a run: what becomes of the requests, and what each kind of part contributes.
//!
//! A statistic applies only if the service has a part that measures it, so each composition gets its own sentences.

use orrery_sim::internal::Results;
use orrery_sim::registration::NoteEntry;

use super::compose::Kind;
use super::statistics::has;
use super::{Service, World};

pub(super) fn describe(world: World<'_>, notes: &[NoteEntry<Service>]) -> Vec<String> {
    let mut results = Results::of::<Service>(world, notes);
    describe_requests(world, &mut results);
    results.fill("caches answer <hit_ratio%> of their reads from a copy");
    results.fill("<cold%> of the functions' jobs need a cold start");
    results.fill("<offloaded%> of the requests at the edge are offloaded");
    results.fill("the autoscaler uses up to <peak_servers> [server|servers]");
    results.fill_or(
        "intrusions",
        "<intrusions> [request succeeds|requests succeed] by a replay or a stolen token",
        "no request succeeds by a replay or a stolen token",
    );
    if has(world, Kind::Device) {
        results.fill(
            "devices take <readings> [reading|readings], and still buffer <buffered> at the end",
        );
        results.fill("the update is sent to <updated%> of the fleet");
    }
    if results.is_positive("applied") || results.is_positive("lost") {
        results.fill(
            "stores apply <applied> [write|writes], with <duplicates> [duplicate|duplicates]",
        );
        // The run may end while a broker still has a write to pass on.
        let fate =
            if has(world, Kind::Broker) { "not passed on to a store by the end" } else { "lost" };
        results.fill_or(
            "lost",
            &format!("<lost> confirmed [write is|writes are] {fate}"),
            "every confirmed write is in a store",
        );
    }
    results.finish()
}

fn describe_requests(world: World<'_>, results: &mut Results) {
    let requests = if has(world, Kind::Source) { "requests" } else { "uploads of readings" };
    match results.value("succeeded") {
        None => results.add(format!("no running part has measured any {requests}")),
        Some(0) => results.add(format!("none of the {requests} succeeds")),
        Some(_) => {
            results.fill(&format!("<succeeded%> of the {requests} succeed, in <latency> on average; the 99th percentile is <p99>"));
        }
    }
    results.fill_if_any("refused", "<refused%> are refused");
    results.fill_if_any("extra", "retries and hedges add <extra%> to the calls");
    results.fill_if_any("wasted", "<wasted%> of the servers' jobs end after their deadline");
}
