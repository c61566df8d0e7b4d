//! Raft: waiting times for a majority, and election times.

use orrery_harness::sweep::SweepReport;

use crate::known_answers::support::{agrees_exactly, measure_words, order_statistic};

/// The number of runs. In each, a client that thinks for 2 s writes about 48 times in 100 s.
const RUNS: u64 = 100;
/// The mean latency of answers, in milliseconds.
const ANSWER: f64 = 100.0;

fn commits(servers: u32, others: &str, bug: Option<&str>) -> SweepReport {
    measure_words("raft/commit-latency", &format!("servers={servers} {others}"), bug, RUNS)
}

/// Whether a write waits for the fastest followers that form a majority with the leader.
fn waits_for_majority(report: &SweepReport, servers: u32) -> bool {
    let (mean, variance) = order_statistic(servers - 1, servers / 2);
    let mut wait = report.stats["write_time"];
    // In units of the mean answer, without the latency to the follower.
    wait.mean = (wait.mean - 1.0) / ANSWER;
    // The no-op is committed in addition to the writes.
    let writes = (report.stats["committed"].mean - 1.0) * RUNS as f64;
    assert!((variance / writes).sqrt() < 0.01, "a wide error lets anything pass: {writes} writes");
    agrees_exactly(&wait, mean, variance, writes as u64)
}

#[test]
#[ignore = "needs an optimised build"]
fn a_write_is_as_slow_as_the_majority_of_its_followers() {
    for (servers, expected) in [(3, 0.5), (5, 0.583_333), (7, 0.616_667), (9, 0.634_524)] {
        assert!((order_statistic(servers - 1, servers / 2).0 - expected).abs() < 1e-6);
        let report = commits(servers, "", None);
        assert!(waits_for_majority(&report, servers), "{servers}: {:?}", report.stats);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn the_same_test_rejects_wrong_models() {
    let rejects = |report: SweepReport, what: &str| {
        assert!(!waits_for_majority(&report, 5), "{what} passes: {:?}", report.stats);
    };
    rejects(commits(5, "", Some("R12")), "half of the servers as a quorum");
    rejects(commits(7, "", None), "one more follower to wait for");
    rejects(commits(5, "links.0.latency={uniform='0s..200ms'}", None), "a uniform latency");
    let longer =
        "link.latency=11ms links.0.latency={shifted={by='10ms',law={exponential='100ms'}}}";
    rejects(commits(5, longer, None), "a longer way");
}

/// An election without a split vote takes the shortest of the timeouts and one round trip. If timeouts are far apart,
/// votes rarely split, and the mean is that of the minimum of `live` uniform draws.
#[test]
#[ignore = "needs an optimised build"]
fn an_election_takes_the_shortest_timeout_and_a_round_trip() {
    let settings = "timeout=1s..2s crash=8s stop_at=16s link.latency=1us";
    let report = measure_words("raft/election-time", settings, None, 400);
    let time = report.stats["election_time"];
    // The minimum of five uniform draws from one second has a mean of 1/6 s and a variance of 5 / (6^2 * 7).
    let variance = 5.0 / (36.0 * 7.0) * 1e6;
    assert!(agrees_exactly(&time, 1_000.0 + 1_000.0 / 6.0, variance, 400), "{time:?}");
    // Three servers would take longer.
    assert!(!agrees_exactly(&time, 1_000.0 + 1_000.0 / 4.0, variance, 400), "{time:?}");
    // The leader's last heartbeat was up to 50 ms before its crash, and four remain.
    let time = report.stats["failover_time"];
    let variance = (4.0 / (25.0 * 6.0)) * 1e6 + 50.0 * 50.0 / 12.0;
    assert!(agrees_exactly(&time, 1_000.0 + 1_000.0 / 5.0 - 25.0, variance, 400), "{time:?}");
    assert!(time.p50 <= time.p99 && time.p99 <= time.p999 && time.p999 <= time.max);
}
