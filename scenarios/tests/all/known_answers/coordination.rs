//! The costs of coordination, broadcast and agreement at several sizes.

use orrery_harness::Verdict;
use orrery_protocols::mutex::quorum;
use orrery_sim::NodeId;

use crate::support::{case, case_with, run};

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn costs_follow_their_formulas_at_any_size() {
    for n in crate::size(vec![3], vec![2_u32, 3, 6, 13]) {
        let check = |name, settings: &str, statistic: &str, expected: u32| {
            let settings = format!("nodes={n} {settings}");
            let words: Vec<&str> = settings.split_whitespace().collect();
            let report = run(&case_with(name, Some(n.into()), &words, &[]));
            let found = (report.verdict, report.stats[statistic].value);
            assert_eq!(found, (Verdict::Pass, expected.into()), "{name} {settings}");
        };
        let per_entry = |algorithm, contention, expected: u32| {
            let settings = format!("algorithm={algorithm} contention={contention}");
            check("mutex/cost", &settings, "messages_per_entry", expected * 1_000_000);
        };
        for contention in ["low", "high"] {
            per_entry("central", contention, 3);
            per_entry("lamport", contention, 3 * (n - 1));
            per_entry("ricart-agrawala", contention, 2 * (n - 1));
            per_entry("suzuki-kasami", contention, n);
        }
        per_entry("maekawa", "low", 3 * (quorum(NodeId(1), n).len() as u32 - 1));
        let ring = |settings, count| check("election/ring", settings, "election_messages", count);
        ring("order=ascending", 2 * n - 1);
        ring("order=descending", n * (n + 1) / 2);
        ring("order=descending initiators=['n1']", n);
        ring(
            "order=ascending algorithm=hirschberg-sinclair",
            5 * n + 4 * n.next_power_of_two() - 8,
        );
        check("election/bully", "", "election_messages", n * (n - 1) / 2);
        check("snapshot/bank", "", "markers", n * (n - 1));
        check("snapshot/bank", "topology=ring", "recorded_total", 100 * n);
        check("termination/dijkstra-scholten", "work=30", "control_messages", 30);
        check("termination/safra", "", "control_messages", 3 * n);
        check("deadlock/cycle", "", "probe_messages", n * n);
    }
}

#[test]
fn any_two_quorums_of_maekawa_intersect() {
    for nodes in (1..=32).chain([57, 73, 91]) {
        let all: Vec<_> = NodeId::all(nodes).map(|id| quorum(id, nodes)).collect();
        assert!(all.iter().all(|one| all.iter().all(|other| !one.is_disjoint(other))), "{nodes}");
    }
}

#[test]
fn broadcast_clocks_and_byzantine_agreement_follow_their_formulas() {
    for n in [4, 5, 8] {
        for (words, name, expected) in [
            ("broadcast/compare compare=lamport", "messages", n * (n - 1)),
            ("broadcast/compare compare=isis", "messages", 3 * (n - 1)),
            ("clocks/sync algorithm=lundelius-lynch asymmetry=40ms", "error", 40 - 40 / n),
            ("byzantine/generals", "messages", (n - 1) * (n - 1)),
            ("byzantine/cost compare=pbft", "messages_per_request", 2 * n * (n - 1)),
            ("byzantine/cost compare=hotstuff", "messages_per_request", 8 * (n - 1)),
        ] {
            let line = format!("{words} nodes={n}");
            let words: Vec<&str> = line.split(' ').collect();
            let found = &run(&case(words[0], &words[1..])).stats[name];
            assert_eq!(found.value, expected * found.scale.cast_signed(), "{line}");
        }
    }
}
