//! Scenarios can refer only to names that their protocol declares.

use std::collections::BTreeSet;

use orrery_harness::{Case, Session};
use orrery_scenarios::{Catalogue, Scenario, ScenarioErrors, registry};
use orrery_sim::vocabulary::meant;

/// The case of a small Raft with `rest`.
fn case(rest: &str) -> Result<Case, ScenarioErrors> {
    let head = "format = 1\ntitle = \"t\"\nprotocol = \"raft\"\nnodes = 3\nstop_at = \"1s\"\nclients = { count = 1 }\n";
    Scenario::from_text("a.toml", &format!("{head}{rest}"))?.case(&registry(), None, &[], &[])
}

#[test]
fn another_name_is_refused_at_its_place_with_what_there_is() {
    for (rest, expected) in [
        (
            "plan = [{ at = \"1s\", crash = \"leadr\" }]",
            "7:30: `leadr` is not a node\n  help: did you mean `leader`?",
        ),
        (
            "plan = [{ when = \"note Electd\", crash = \"n1\" }]",
            "7:24: this protocol has no note `Electd`\n  help: did you mean `Elected`?",
        ),
        (
            "plan = [{ when = \"send Vote to n1\", crash = \"n1\" }]",
            "7:24: this protocol has no message `Vote`\n  help: its messages are RequestVote, ",
        ),
        (
            "plan = [{ when = \"timer Beat\", crash = \"n1\" }]",
            "7:25: this protocol has no timer `Beat`",
        ),
        (
            "plan = [{ when = \"probe nowhere\", crash = \"n1\" }]",
            "7:25: this protocol has no probe `nowhere`",
        ),
        ("plan = [{ when = \"heal Wound\", crash = \"n1\" }]", "7:24: a `heal` has no name"),
        (
            "plan = [{ at = \"1s\", fire = { node = \"n1\", timer = \"Elections\" } }]",
            "this protocol has no timer `Elections`\n  help: did you mean `Election`?",
        ),
        (
            "plan = [{ at = \"1s\", hold = { kind = \"Vote\" } }]",
            "this protocol has no message `Vote`",
        ),
        (
            "plan = [{ at = \"1s\", disturb = { to_role = \"boss\", loss = \"1%\" } }]",
            "this protocol has no role `boss`",
        ),
        (
            "check = { goals = [{ name = \"g\", when = \"complete Putt\" }] }",
            "this protocol has no operation `Putt`\n  help: did you mean `Put`?",
        ),
        (
            "notes = [{ when = \"count(role = \\\"boss\\\") > 1\", say = \"x\" }]",
            "7:33: this protocol has no role `boss`",
        ),
        (
            "notes = [{ when = \"n1.role in [\\\"leader\\\", \\\"boss\\\"]\", say = \"x\" }]",
            "this protocol has no role `boss`",
        ),
    ] {
        let errors = case(rest).expect_err(rest).plain();
        assert!(errors.contains(expected), "{rest}\n{errors}");
    }
}

#[test]
fn letter_case_does_not_matter() {
    let written = case(
        "plan = [{ when = \"note elected on N1 where count(role = 'Leader') > 0\", crash = \"Leader\" }]",
    );
    let spelled = case(
        "plan = [{ when = \"note Elected on n1 where count(role = 'leader') > 0\", crash = \"leader\" }]",
    );
    assert_eq!(written.unwrap().plan, spelled.unwrap().plan);
    // A role of two words is valid, too.
    assert!(case("plan = [{ at = \"1s\", crash = \"pre-candidate\" }]").is_ok());
}

/// A protocol must declare every name that occurs in a run. Files could not use a missing one.
#[test]
#[ignore = "needs an optimised build"]
fn every_name_of_a_run_is_declared() {
    const EVENTS: u64 = 2_000;
    let registry = registry();
    let mut missing = BTreeSet::new();
    for scenario in Catalogue::builtin().list() {
        let case = scenario.case(&registry, None, &[], &[]).unwrap();
        let subject = registry.get(&case.protocol).unwrap();
        let declared = subject.vocabulary().unwrap();
        let session: Box<dyn Session> = subject.begin(&case).unwrap();
        let mut scanner = session.lookout(None).unwrap();
        scanner.look(u64::MAX, EVENTS, &mut vec![]);
        let words = scanner.words();
        for (kind, name) in words.events.keys() {
            let names = declared.of_event(*kind).map(|(_, names)| names).unwrap_or_default();
            if meant(name, &names).is_none() {
                missing.insert(format!("{}: {} {name}", case.protocol, kind.word()));
            }
        }
        let roles = words.roles.iter().filter(|role| !declared.roles.contains(role));
        missing.extend(roles.map(|role| format!("{}: role {role}", case.protocol)));
    }
    assert_eq!(missing, BTreeSet::new());
}
