//! Runs with many nodes. Each would take gigabytes if it kept something for each pair of nodes.

use orrery_harness::{RunOptions, Verdict};
use orrery_run::Conclusion;
use orrery_scenarios::registry;

use crate::support::{case, run};

#[test]
#[ignore = "needs an optimised build"]
fn each_shape_of_partition_stops_messages_among_many_nodes() {
    for shape in ["1ms..190ms", "ring@1ms", "minority@1ms", "n2@1ms"] {
        let partition = format!("faults.partition={shape}");
        let case = case("ping", &["nodes=20000", "duration=200ms", &partition]);
        let subject = registry().get(&case.protocol).unwrap().clone();
        let Conclusion { report, .. } = subject.conclude(&case, &RunOptions::default()).unwrap();
        assert_eq!(report.verdict, Verdict::Pass, "{shape}");
        assert_eq!(report.ledger["partition"].effective, 1, "{shape}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn nodes_share_their_lists_of_peers() {
    for name in ["paxos", "multi-paxos", "2pc", "saga"] {
        let report = run(&case(name, &["nodes=40000", "duration=1ms"]));
        assert!(report.events >= 40_000, "{name} has started {} nodes", report.events);
    }
}
