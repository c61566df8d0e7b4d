//! Waiting times for quorums: order statistics of independent exponential latencies.

use orrery_harness::sweep::SweepReport;

use crate::known_answers::support::{agrees_exactly, measure_words, order_statistic};

const RUNS: u64 = 200;
const ROUNDS: u64 = 100;

/// The number of servers, and the mean waiting time for three cases: a majority of this many remote answers, a majority
/// of this many servers that includes the leader, and all remote answers.
const TABLE: [(u32, [f64; 3]); 4] = [
    (3, [0.833_333, 0.500_000, 1.833_333]),
    (5, [0.783_333, 0.583_333, 2.283_333]),
    (7, [0.759_524, 0.616_667, 2.592_857]),
    (9, [0.745_635, 0.634_524, 2.828_968]),
];

fn ask(nodes: u32, quorum: u32, local: u32, others: &str, bug: Option<&str>) -> SweepReport {
    let settings = format!("nodes={nodes} quorum={quorum} own={local} rounds={ROUNDS} {others}");
    measure_words("engine/quorum-wait", &settings, bug, RUNS)
}

/// Whether the mean waiting time is that of the `k`-th of `n` answers.
fn is_kth(report: &SweepReport, n: u32, k: u32) -> bool {
    let (mean, variance) = order_statistic(n, k);
    agrees_exactly(&report.stats["wait"], mean, variance, RUNS * ROUNDS)
}

#[test]
#[ignore = "needs an optimised build"]
fn a_quorum_is_as_slow_as_its_slowest_member() {
    for (servers, [remote, with_leader, all]) in TABLE {
        let majority = servers / 2 + 1;
        for (quorum, local, expected) in
            [(majority, 0, remote), (majority, 1, with_leader), (servers, 0, all)]
        {
            // A leader waits for one answer fewer, from one server fewer.
            let (n, k) = (servers - local, quorum - local);
            assert!((order_statistic(n, k).0 - expected).abs() < 1e-6, "{n} {k}");
            let report = ask(servers, quorum, local, "", None);
            assert!(
                is_kth(&report, n, k),
                "{quorum} of {servers}, own {local}: {:?}",
                report.stats
            );
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn the_same_test_rejects_wrong_models() {
    // If all replicas share one latency, the wait is that of a single one.
    let shared = ask(1, 1, 0, "", None);
    assert!(is_kth(&shared, 1, 1) && !is_kth(&shared, 5, 3), "{:?}", shared.stats);
    let rejects = |report: SweepReport, what: &str| {
        assert!(!is_kth(&report, 5, 3), "{what} passes: {:?}", report.stats["wait"]);
    };
    rejects(ask(5, 3, 0, "link.latency={uniform='0s..2s'}", None), "a uniform latency");
    rejects(ask(5, 3, 1, "", None), "a leader that counts itself");
    rejects(ask(5, 3, 0, "link.fifo=true", None), "messages that queue behind late ones");
    rejects(ask(5, 3, 0, "", Some("W1")), "answers of earlier rounds");
}
