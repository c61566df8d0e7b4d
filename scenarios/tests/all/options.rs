//! An option of a built-in protocol does what it says, or is refused.

use orrery_harness::{Case, Report, RunOptions, Verdict};
use orrery_run::runner::Runner;
use orrery_scenarios::{Catalogue, registry, write_case};
use orrery_sim::Topology;

use crate::support::{case_of, run};

/// The case of a short file with this name and these further lines.
fn short(name: &str, lines: &str) -> Case {
    case_of(&format!("protocol = '{name}'\n{lines}")).unwrap()
}

fn statistic(report: &Report, name: &str) -> i64 {
    report.stats.get(name).unwrap_or_else(|| panic!("no `{name}` in {:?}", report.stats)).value
}

/// The number of messages without a link in the first events of `case`, or why it is refused.
fn unlinked_messages(case: &Case) -> Result<u64, String> {
    let definition = registry().get(&case.protocol).unwrap().shared_definition();
    let runner = Runner::new(&*definition, case, &RunOptions::default());
    let mut runner = runner.map_err(|error| error.to_string())?;
    while runner.world().events() < 300 && runner.step() {}
    Ok(runner.world().counters().unlinked)
}

#[test]
#[ignore = "needs an optimised build"]
fn a_protocol_keeps_to_its_topology_or_refuses_it() {
    for name in Catalogue::builtin().names() {
        let mut case = crate::support::case(name, &[]);
        if case.nodes > 50 || registry().get(&case.protocol).unwrap().runs_programs() {
            continue;
        }
        for topology in [Topology::Ring, Topology::Star, Topology::Tree { arity: 2 }] {
            case.links.topology = topology;
            match unlinked_messages(&case) {
                Ok(count) => assert_eq!(count, 0, "{name} on {topology:?}"),
                Err(error) => assert!(error.contains("link"), "{name}: {error}"),
            }
        }
    }
}

#[test]
fn gossip_runs_on_a_ring_and_raft_does_not() {
    for name in ["gossip", "rumor", "push-sum", "crdt"] {
        let case = short(name, "nodes = 6\ntopology = 'ring'");
        assert_eq!(unlinked_messages(&case), Ok(0), "{name}");
    }
    let error = unlinked_messages(&short("raft", "nodes = 5\ntopology = 'ring'")).unwrap_err();
    assert!(error.contains("no link between n1 and n3"), "{error}");
    // A ring of three nodes has all links.
    assert_eq!(unlinked_messages(&short("raft", "nodes = 3\ntopology = 'ring'")), Ok(0));
}

#[test]
fn clock_synchronisation_corrects_a_jump() {
    for name in ["cristian", "berkeley", "ntp"] {
        let error_at = |end: &str| {
            let report =
                run(&short(name, &format!("duration = '{end}'\nclock = 'n2:+500ms@2200ms'")));
            assert_eq!(report.verdict, Verdict::Pass, "{name}: {report:#?}");
            statistic(&report, "error")
        };
        assert!(error_at("2300ms") > 450_000_000, "{name}");
        assert!(error_at("12s") < 50_000_000, "{name}");
    }
}

#[test]
fn the_coordinator_crashes_in_every_variant_of_commit() {
    for variant in ["two-phase", "linear", "decentralised", "paxos-commit", "faster-paxos-commit"] {
        let lines = format!(
            "nodes = 6\nduration = '2s'\ncrash = 'coordinator'\nparameters.variant = '{variant}'"
        );
        let report = run(&short("2pc", &lines));
        assert_eq!(report.ledger["crash"].applied, 1, "{variant}");
    }
}

#[test]
fn a_parameter_that_is_switched_off_stays_off_in_a_written_scenario() {
    let with = |value: &str| {
        short("gossip", &format!("duration = '2s'\nparameters.anti_entropy = {value}"))
    };
    let off = with("'none'");
    assert_eq!(with("false").parameters, off.parameters);
    let written = write_case(&off, "off", "Off", &[], &registry()).unwrap();
    let report = run(&case_of(&written).unwrap());
    assert_eq!(statistic(&report, "comparisons"), 0);
    assert!(statistic(&run(&with("'1s'")), "comparisons") > 0);
}

#[test]
fn a_node_that_loses_its_state_causes_no_panic() {
    for (name, fault) in
        [("flp", "wipe = 'n3@1s'"), ("flp", "restart = 'n2@1s'"), ("kademlia", "wipe = 'n1@191ms'")]
    {
        let report = run(&short(name, &format!("duration = '1500ms'\n{fault}")));
        let json = serde_json::to_string(&report).unwrap();
        assert!(!json.contains("panicked"), "{name}: {json}");
    }
}
