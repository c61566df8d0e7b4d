//! A swarm means the same in every format.

use orrery_harness::{Case, Report, Verdict};
use orrery_scenarios::internal::for_assignment;
use orrery_scenarios::{Scenario, registry};

use crate::support::{case_of, run};

const FORMATS: [&str; 3] = ["", "format = 1\n", "format = 2\n"];

fn reports(case: &Case, seeds: u64) -> impl Iterator<Item = Report> {
    (0..seeds).map(|seed| run(&Case { seed, ..case.clone() }))
}

fn planned(case: &Case, family: &str) -> u64 {
    reports(case, 8).filter_map(|report| Some(report.ledger.get(family)?.planned)).sum()
}

#[test]
#[ignore = "needs an optimised build"]
fn a_swarm_that_names_no_fault_draws_those_of_the_model() {
    for format in FORMATS {
        let case =
            case_of(&format!("{format}protocol = 'ping'\nnodes = 3\nstop_at = '1s'\nswarm = {{}}"))
                .unwrap();
        assert!(planned(&case, "crash") > 0 && planned(&case, "partition") > 0, "{format}");
        assert_eq!(planned(&case, "byzantine"), 0, "{format}");
    }
    let generals = case_of("protocol = 'generals'\nswarm = {}").unwrap();
    assert!(planned(&generals, "duplication") > 0 && planned(&generals, "crash") == 0);
}

#[test]
#[ignore = "needs an optimised build"]
fn an_empty_swarm_finds_a_planted_bug_and_passes_its_twin() {
    let correct = case_of("protocol = 'raft'\nswarm = {}").unwrap();
    assert!(
        reports(&correct, crate::sample(10, 100)).all(|report| report.verdict != Verdict::Fail)
    );
    let wrong = Case { bugs: vec!["R8".into()], ..correct };
    assert!(reports(&wrong, 100).any(|report| report.verdict == Verdict::Fail));
}

#[test]
fn crashed_nodes_stay_down_if_the_model_has_no_restarts() {
    let case = case_of("protocol = 'reliable-broadcast'\nduration = '1s'\nswarm = { crashes = 6 }")
        .unwrap();
    assert!(planned(&case, "crash") > 0);
    assert_eq!(planned(&case, "restart"), 0);
}

/// Paxos with retries after so long, under pauses.
fn paxos(format: &str, backoff: &str) -> Scenario {
    let text = format!(
        "{format}protocol = 'paxos'\nnodes = 3\nparameters.timeout = '{backoff}..{backoff}'\nswarm = {{ pauses = 4 }}\n\
        clients = {{ count = 1, mix = {{ propose = 1 }} }}"
    );
    Scenario::from_text("x.toml", &text).unwrap()
}

#[test]
#[ignore = "needs an optimised build"]
fn what_a_file_leaves_out_follows_the_timers_but_never_in_an_assignment() {
    for format in FORMATS {
        let longest_run = |scenario: &Scenario, overrides| {
            let case = scenario.case(&registry(), None, overrides, &[]).unwrap();
            reports(&case, 6).map(|report| report.sim_ns).max().unwrap()
        };
        let slow = paxos(format, "20s");
        assert!(longest_run(&slow, &[]) > 60_000_000_000, "{format}");
        let as_stated = for_assignment(&slow, &[]);
        assert!(longest_run(&slow, &as_stated) <= 10_000_000_000, "{format}");
    }
}

#[test]
fn a_run_in_which_nothing_happens_is_no_pass() {
    let verdict = |protocol: &str, lines: &str| {
        let text =
            format!("format = 2\nprotocol = '{protocol}'\nnodes = 3\nstop_at = '1s'\n{lines}");
        run(&case_of(&text).unwrap()).verdict
    };
    for protocol in ["abd", "paxos", "commit"] {
        assert_eq!(verdict(protocol, "swarm = {}"), Verdict::Unknown, "{protocol}");
    }
    assert_eq!(
        verdict("abd", "clients = { count = 1, keys = 1, mix = { put = 1, get = 1 } }"),
        Verdict::Pass
    );
    // An election needs no client.
    assert_eq!(verdict("raft", ""), Verdict::Pass);
}
