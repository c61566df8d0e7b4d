//! The invariants that take one line, on the built-in protocols.

use orrery_harness::{RunOptions, Verdict};
use orrery_run::runner::Runner;
use orrery_scenarios::{registry, write_case};

use crate::support::{case, case_of, case_with, run, sweep};

const NO_OTHERS: &str = "check.always=[]";
const LOG: &str = r#"check.agree={log="log.entries",committed="commit_index",compacted="log.base_index",first_index=1}"#;
const DURABLE: &str = r#"check.durable=["current_term","voted_for","log"]"#;
const PAXOS: [&str; 3] =
    [NO_OTHERS, r#"check.agree={value="learner.learned.value"}"#, "check.durable=acceptor"];

const PAPER: [&str; 5] = [
    NO_OTHERS,
    r#"check.agree={state="state_machine",applied="last_applied"}"#,
    "check.one_per_epoch=leader",
    r#"check.leader_has_committed={log="log.entries",committed="commit_index",compacted="log.base_index"}"#,
    r#"check.never_decreases=["current_term","commit_index"]"#,
];

#[test]
fn correct_protocols_pass() {
    for case in [
        case("raft/figure-8-e", &[LOG, DURABLE]),
        case("raft/figure-8-e", &PAPER),
        case("raft/snapshot-conflict", &[LOG, DURABLE]),
        case("paxos/forgotten-promise", &PAXOS),
    ] {
        let report = run(&case);
        assert_eq!(report.verdict, Verdict::Pass, "{}: {:?}", case.scenario, report.violation);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn random_faults_give_no_false_alarm() {
    for case in [
        case("raft/snapshot-chaos", &[LOG, DURABLE]),
        case("raft/snapshot-chaos", &PAPER),
        case("paxos/synod-chaos", &PAXOS),
    ] {
        let report = sweep(&case, 0..10);
        assert_eq!(report.failed, 0, "{:?}", report.failures);
    }
}

#[test]
fn planted_bugs_fail_and_their_files_keep_the_checks() {
    let logs = &[NO_OTHERS, LOG, DURABLE][..];
    for (scenario, bug, checks, rule) in [
        ("raft/figure-8", "R1", &PAPER[..], "leader completeness (log.entries)"),
        ("raft/figure-8", "R1", logs, "agreement (log.entries up to commit_index)"),
        ("raft/election", "R2", logs, "durable (voted_for)"),
    ] {
        let case = case_with(scenario, None, checks, &[bug]);
        let file = write_case(&case, "x.toml", "A failure", &[], &registry()).unwrap();
        let read = case_of(&file).unwrap();
        assert_eq!(read.checks.state_checks.clone(), case.checks.state_checks.clone());
        assert_eq!(run(&read).violation.unwrap().rule, rule);
    }
}

#[test]
fn a_wrong_field_is_an_error() {
    for (setting, message) in [
        ("check.durable=votedfor", "did you mean `voted_for`?"),
        ("check.durable=log.entrys", "`log` has no field `entrys`"),
        (r#"check.agree={log="log"}"#, "a log is a list or a map"),
        (r#"check.agree={log="log.entries",committed="role"}"#, "`role` must be a number"),
        (
            r#"check.agree={log="log.entries",committed="commit_index",first_index=0}"#,
            "position 0 is committed at the start",
        ),
    ] {
        let case = case("raft/election", &[setting]);
        let error = registry().get("raft").unwrap().run(&case, &RunOptions::default()).unwrap_err();
        assert!(error.0.contains(message), "{error}");
    }
}

#[test]
fn a_field_that_never_shows_is_unknown() {
    for (scenario, setting, reason) in [
        (
            "paxos/first-decree",
            r#"check.agree={value="learner.learned.valeu"}"#,
            "did you mean `value`?",
        ),
        // Serialization leaves this one out while it is false.
        ("raft/election", "check.durable=is_needed", "no node changed"),
    ] {
        let report = run(&case(scenario, &[setting]));
        assert_eq!(report.verdict, Verdict::Unknown);
        assert!(report.violation.unwrap().facts[0].contains(reason), "{setting}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_run_is_the_same_whether_its_events_are_watched_or_not() {
    let case = case("raft/lease-chaos", &[NO_OTHERS, LOG, DURABLE, "event_budget=3000"]);
    let definition = registry().get("raft").unwrap().shared_definition();
    let mut watched = Runner::new(&*definition, &case, &RunOptions::default()).unwrap();
    while watched.step() {}
    let report = watched.conclude();
    assert_ne!(report.verdict, Verdict::Fail, "{:?}", report.violation);
    assert_eq!(report.digest, run(&case).digest);
}
