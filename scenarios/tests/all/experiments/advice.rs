//! The notes about options are true, and errors offer the names of the algorithm that runs.

use orrery_harness::{Report, Verdict};
use orrery_scenarios::internal::{Algorithm, Trial};
use orrery_scenarios::{Catalogue, registry};

use super::overrides;
use crate::support::{case, case_with, load, run};

/// What `note` says about the run of `name` with these settings, which must have the `verdict`.
fn note_on<T>(
    name: &str,
    settings: &[&str],
    verdict: Verdict,
    note: fn(Trial<'_>, &Report) -> T,
) -> T {
    let report = run(&case(name, settings));
    assert_eq!(report.verdict, verdict, "{name} {settings:?}");
    let scenario = load(name);
    let registry = registry();
    let set = overrides(settings);
    note(Trial::new(&scenario, &registry, report.seed, &set, &[]), &report)
}

fn blame(name: &str, settings: &[&str]) -> Option<String> {
    note_on(name, settings, Verdict::Fail, |trial, report| trial.blame(report))
}

fn without_effect(name: &str, settings: &[&str]) -> Vec<String> {
    note_on(name, settings, Verdict::Pass, |trial, report| trial.options_without_effect(report))
}

#[test]
fn a_note_blames_only_the_options_that_the_failure_needs() {
    let too_many = ["faults.crash=n5@1s", "faults.pause=n4@1s..2s", "faults.wipe=n3@1s"];
    for (name, settings, culprit) in [
        ("raft", &too_many[..], "`--wipe n3@1s`"),
        // The second wipe would break the rule too, but the run ends before it.
        ("raft", &["faults.wipe=n1@1s", "faults.wipe=n2@2s"], "`--wipe n1@1s`"),
        ("cristian", &["faults.clock=n2:+10%", "faults.clock=n3:+1ppm"], "`--clock n2:+10%`"),
        ("averaging", &["loss=0%", "faults.restart=n1@2s"], "`--restart n1@2s`"),
        ("raft/election", &["faults.wipe=n1@1s"], "`--wipe n1@1s`"),
    ] {
        let note = blame(name, settings).expect(name);
        assert!(note.starts_with(&format!("{culprit} is outside the fault model")), "{note}");
    }
}

#[test]
fn a_failure_that_needs_no_fault_outside_the_model_blames_none() {
    let two_quorums = ["nodes=4", "quorum=2", "faults.partition=n1,n3@0s", "faults.wipe=n2@5s"];
    assert_eq!(blame("paxos", &two_quorums), None);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_setting_without_effect_says_what_it_needs() {
    for (name, settings, reason) in [
        ("consistent-hashing", &["bound=2"][..], "another setting, such as `--set scheme=bounded`"),
        ("raft", &["duration=3s", "check_quorum=true"], "it needs a fault, such as `--"),
        ("ring-election", &["timeout=1s"], "such as `--set algorithm=bully`"),
        ("2pc", &["duration=1s", "faults=2"], "only another variant of the protocol uses it"),
        ("rumor", &["disk.sync=5ms"], "no node syncs its disk"),
        ("raft", &["duration=2s", "loss=InstallSnapshot"], "they send `AppendEntries`"),
        ("raft", &["duration=1s", "snapshot_after=100000"], "`snapshot_after`: "),
    ] {
        let notes = without_effect(name, settings);
        assert!(notes.len() == 1 && notes[0].contains(reason), "{name}: {notes:?}");
    }
}

#[test]
fn a_setting_with_an_effect_or_with_its_usual_value_gets_no_note() {
    for (name, settings) in [
        ("consistent-hashing", &["scheme=bounded", "bound=1.05"][..]),
        ("raft", &["duration=1s", "pre_vote=false", "heartbeat=20ms", "loss=AppendEntries:5%"]),
        // It changes no event, but a statistic.
        ("queue", &["threshold=50ms"]),
    ] {
        assert_eq!(without_effect(name, settings), [""; 0], "{name}");
    }
}

/// The help of the error that these arguments cause.
fn help(name: &str, settings: &[&str], bugs: &[String]) -> String {
    let errors = load(name).case(&registry(), None, &overrides(settings), bugs).unwrap_err();
    errors.errors()[0].help().unwrap().into()
}

#[test]
fn an_error_offers_all_names_of_its_algorithm_and_no_others() {
    for (name, setting, own, foreign) in [
        ("2pc", "faults.crash=n1@never-ever", "blocked:", "precommit"),
        ("3pc", "faults.crash=n1@never-ever", "takeover:", "ballot"),
        ("2pc", "faults.crash=nobody", "`uncertain`", "`acceptor`"),
        ("cristian", "faults.crash=nobody", "`client`", "`master`"),
        ("lamport-mutex", "loss=Unknown", "`Release`", "`Inquire`"),
        ("kademlia", "loss=Unknown", "`Handover`", "`Stabilise`"),
        ("chord", "colour=red", "`downtime`", "`bucket`"),
    ] {
        let help = help(name, &[setting], &[]);
        assert!(help.contains(own) && !help.contains(foreign), "{name} {setting}: {help}");
    }
    let bugs = help("suzuki-kasami", &[], &["C99".into()]);
    assert!(bugs.starts_with("the bugs of this protocol are `C4`, `C22`\n"), "{bugs}");
}

/// A message, role or bug is hidden only from algorithms that never use it.
#[test]
#[ignore = "needs an optimised build"]
fn no_run_uses_a_name_that_its_errors_hide() {
    let catalogue = Catalogue::builtin();
    let registry = registry();
    let mut mistakes = vec![];
    for name in catalogue.base_names() {
        let settings = ["duration=3s", "faults.crash=n1@500ms..1500ms", "loss=10%"];
        let case = case(name, &settings);
        let subject = registry.get(&case.protocol).unwrap();
        let algorithm = Algorithm::of(Some(subject), &case.parameters);
        let hidden_bugs = subject.bugs().iter().filter(|bug| !algorithm.has(bug.id));
        let hidden_bugs: Vec<&str> = hidden_bugs.map(|bug| bug.id).collect();
        let vocabulary = subject.vocabulary().unwrap();
        if hidden_bugs.is_empty() && vocabulary.messages.iter().all(|it| algorithm.has(it)) {
            continue;
        }
        let report = run(&case);
        let hidden = report.message_kinds.keys().filter(|kind| !algorithm.has(kind));
        mistakes.extend(hidden.map(|kind| format!("{name} sends {kind}")));
        if run(&case_with(name, None, &settings, &hidden_bugs)).digest != report.digest {
            mistakes.push(format!("one of {hidden_bugs:?} changes {name}"));
        }
    }
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_bug_is_offered_for_the_algorithm_in_which_it_is_found() {
    for subject in registry().all() {
        let is_shared =
            |id| Algorithm::of(Some(subject), &serde_json::json!({ "algorithm": "" })).has(id);
        for bug in subject.bugs().iter().filter(|bug| !is_shared(bug.id)) {
            let offers = |name: &&str| {
                let (name, settings) = name.split_once(' ').unwrap_or((name, ""));
                let settings: Vec<&str> =
                    settings.split(' ').filter(|it| it.contains('=')).collect();
                Algorithm::of(Some(subject), &case(name, &settings).parameters).has(bug.id)
            };
            assert!(bug.found_by.iter().any(offers), "{}: {:?}", bug.id, bug.found_by);
        }
    }
}

#[test]
fn a_list_needs_no_quotes() {
    for (typed, quoted) in [
        ("initiators=n1", r#"initiators=["n1"]"#),
        ("initiators=n1,n3", r#"initiators=["n1", "n3"]"#),
        ("initiators=[n1, n3]", r#"initiators=["n1", "n3"]"#),
        ("ids=5,4,3,2,1", "ids=[5, 4, 3, 2, 1]"),
    ] {
        let parameters = |setting| case("ring-election", &["nodes=5", setting]).parameters;
        assert_eq!(parameters(typed), parameters(quoted));
    }
}
