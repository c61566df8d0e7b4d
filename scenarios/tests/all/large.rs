//! Runs with many nodes. Each would take gigabytes if it kept something for each pair of nodes.

use orrery_harness::subject::Conclusion;
use orrery_harness::{RunOptions, Verdict};
use orrery_scenarios::registry;

use crate::support::{case, run};

#[test]
#[cfg_attr(not(feature = "thorough"), ignore = "slow")]
fn each_shape_of_partition_stops_messages_among_many_nodes() {
    for shape in ["100ms..400ms", "ring@100ms", "minority@100ms", "n1@100ms"] {
        let partition = format!("faults.partition={shape}");
        let case = case("push-sum", &["nodes=20000", "duration=500ms", &partition]);
        let subject = registry().get(&case.protocol).unwrap().clone();
        let Conclusion { report, .. } = subject.conclude(&case, &RunOptions::default()).unwrap();
        assert_ne!(report.verdict, Verdict::Fail, "{shape}");
        assert_eq!(report.ledger["partition"].effective, 1, "{shape}");
    }
}

#[test]
#[cfg_attr(not(feature = "thorough"), ignore = "slow")]
fn nodes_share_their_lists_of_peers() {
    for name in ["paxos", "multi-paxos", "2pc", "saga"] {
        let report = run(&case(name, &["nodes=40000", "duration=1ms"]));
        assert!(report.events >= 40_000, "{name} has started {} nodes", report.events);
    }
}
