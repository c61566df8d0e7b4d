//! What protocols calculate from their parameters.

use orrery_protocols::chain::{self, Chain};
use orrery_protocols::engine::Times;
use orrery_protocols::gossip::database::{self, Database, Distribution, Space};
use orrery_protocols::swim::{self, Swim, suspicion_timeout};
use orrery_sim::testing::ms;
use orrery_sim::{Law, NodeId, Registration};

use crate::scripts::{Run, case};
use crate::support;

#[test]
fn a_chain_tolerates_the_drift_that_fits_between_lease_and_suspicion() {
    let default = chain::Parameters::default();
    assert_eq!(Chain::fault_model(&default, 5).drift_ppb, 100_000_000);
    let close = chain::Parameters { suspicion: ms(202), ..default };
    assert_eq!(Chain::fault_model(&close, 5).drift_ppb, 4_975_124);
}

#[test]
fn times_are_words_durations_or_distributions() {
    let read = |json: &str| serde_json::from_str::<Times>(json).map(|times| times.law());
    assert_eq!(read("\"exponential\"").unwrap(), Law::Exponential(ms(1_000)));
    assert_eq!(read("\"uniform\"").unwrap().mean(), Some(ms(1_000)));
    assert_eq!(read("\"constant\"").unwrap(), Law::Constant(ms(1_000)));
    assert_eq!(read("\"20ms\"").unwrap(), Law::Constant(ms(20)));
    assert_eq!(read("{\"exponential\": \"1s\"}").unwrap(), Law::Exponential(ms(1_000)));
    let error = read("\"exponentail\"").unwrap_err().to_string();
    assert!(error.contains("write `exponential`, `constant` or `uniform`"), "{error}");
}

#[test]
fn the_distance_of_two_sites_depends_on_their_space() {
    let distance = |space: Space, a, b| space.distance(NodeId(a), NodeId(b), 9);
    assert_eq!(distance(Space::Line, 2, 9), 7);
    assert_eq!(distance(Space::Ring, 2, 9), 2);
    assert_eq!(distance(Space::Grid, 1, 9), 4);
    assert_eq!(distance(Space::Uniform, 1, 9), 1);
}

/// TOML has no null, so a script cannot switch anti-entropy off.
#[test]
fn a_database_without_anti_entropy_needs_mail_or_rumors() {
    let mut mail = case("epidemic_database/lost-mail", "");
    mail.parameters["anti_entropy"] = serde_json::Value::Null;
    let run = Run::new(&mail, &[]).unwrap();
    assert_eq!((run.verdict().as_str(), run.report.messages), ("pass", 8));
    let distribute = Distribution::None;
    let silent = database::Parameters { anti_entropy: None, distribute, ..Default::default() };
    assert!(Database::set_up(&silent, 2).unwrap_err().contains("distribute"));
}

#[test]
fn each_further_accuser_shortens_a_suspicion() {
    let parameters = swim::Parameters {
        period: ms(100),
        timeout: ms(20),
        suspicion: 2,
        dogpile: 6,
        accusers_wanted: 3,
        ..Default::default()
    };
    let settings = &Swim::set_up(&parameters, 8).unwrap()[0];
    let millis =
        |nodes, accusers| suspicion_timeout(settings, nodes, accusers).as_nanos() / 1_000_000;
    // From 6 times 2 · 4 periods down to once that, by log(c + 1) / log 4: 1/2 for one, 0.79248 for two.
    assert_eq!(
        [0, 1, 2, 3, 9].map(|accusers| millis(8, accusers)),
        [4_800, 2_800, 1_630, 800, 800]
    );
    // Among four members, three further accusers do not exist.
    assert_eq!(millis(4, 0), 600);
}

/// A short run of a protocol's base.
fn run_base(name: &str, settings: &[&str], events: &[&str]) -> Run {
    Run::new(&support::case(name, &[settings, &["stop_at=2s"]].concat()), events).unwrap()
}

#[test]
fn quorums_that_do_not_meet_choose_two_values() {
    let split = |quorum| {
        run_base(
            "paxos",
            &["nodes=4", "faults.partition=n1,n3/n2,n4@0s", quorum],
            &["note Accepted"],
        )
    };
    let small = split("parameters.quorum=2");
    assert_eq!(small.verdict(), "fail: Agreement");
    assert_eq!(small.facts().unwrap().matches("was chosen").count(), 2);
    let safe = split("parameters.quorum=3");
    assert_eq!(safe.verdict(), "pass");
    assert!(safe.matches("note Accepted").is_empty());
}

#[test]
fn a_quorum_outlasts_a_restart() {
    let run = run_base("paxos", &["parameters.quorum=3", "faults.crash=n3@100ms..200ms"], &[]);
    assert!(run.holds("count(quorum = 3) = 3").unwrap());
}

#[test]
fn a_participant_that_votes_no_aborts_its_transactions() {
    for name in ["2pc", "3pc", "two-phase-commit"] {
        let events =
            [r#"send Vote from n3 where vote = "No""#, r#"send Vote from n3 where vote = "Yes""#];
        let run = run_base(name, &["parameters.votes_no=['n3']"], &events);
        assert_eq!(run.verdict(), "pass");
        assert_eq!(events.map(|event| run.matches(event).is_empty()), [false, true], "{name}");
        assert!(!run_base(name, &[], &events).matches(events[1]).is_empty(), "{name}");
    }
}

#[test]
fn a_rumor_goes_to_as_many_different_sites_as_the_fanout_says() {
    const RUMORS: &str = "send Rumors from n1 where time <= 1300ms";
    const TO_N4: &str = "send Rumors from n1 to n4 where time <= 1300ms";
    for space in ["parameters.space=uniform", "parameters.space=line"] {
        let run = run_base("gossip", &["nodes=4", "parameters.fanout=3", space], &[RUMORS, TO_N4]);
        assert_eq!([RUMORS, TO_N4].map(|event| run.matches(event).len()), [3, 1]);
    }
    assert_eq!(run_base("gossip", &["nodes=4"], &[RUMORS]).matches(RUMORS).len(), 1);
}

#[test]
fn senseless_quorums_fanouts_and_votes_are_refused() {
    for (protocol, parameters, reason) in [
        ("paxos", "quorum = 0", "from 1 to the number of acceptors, which is 3"),
        ("paxos", "quorum = 3, acceptors = ['n1', 'n2']", "which is 2"),
        ("paxos", "quorum = -1", "a whole number"),
        ("dynamo", "n = 'three'", "a whole number"),
        ("epidemic-database", "fanout = 3", "from 1 to 2"),
        ("epidemic-database", "fanout = 2, distribute = 'mail'", "only to rumors"),
        ("commit", "votes_no = ['n1']", "has no vote"),
        ("commit", "votes_no = ['n4']", "does not exist"),
        ("two-phase-commit", "votes_no = ['n2', 'n2']", "twice"),
    ] {
        let text = format!("protocol = '{protocol}'\nnodes = 3\nparameters = {{ {parameters} }}");
        let error = support::case_of(&text).unwrap_err();
        assert!(error.contains(reason), "{error}");
    }
}
