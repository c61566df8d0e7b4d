//! Every invariant of every protocol holds in a run that checks it, and fails in another. `witnesses.txt` lists the runs,
//! unless they are the protocol's introductory scenario and the tokens of its planted bugs.

mod run;

use std::collections::BTreeSet;
use std::path::Path;

use orrery_harness::{Case, Verdict};
use orrery_scenarios::{Catalogue, Override, registry};
use orrery_sim::Changes;
use serde_json::{Value as Json, json};

use crate::support::{PLANTED_RUNS, PlantedRun, bug_tokens, case_of_token};

const KINDS: [&str; 7] = ["holds", "fails", "forged", "skipped", "never", "test", "program"];

/// A line of the file.
struct Witness {
    protocol: String,
    invariant: String,
    /// One of [`KINDS`].
    kind: String,
    run: String,
    /// What follows ` | `.
    detail: String,
}

impl Witness {
    fn name(&self) -> String {
        format!("{}: {}", self.protocol, self.invariant)
    }

    fn case(&self) -> Case {
        let case = run::case(&self.run).unwrap_or_else(|error| panic!("{}: {error}", self.run));
        assert_eq!(case.protocol, self.protocol, "{}", self.run);
        case
    }

    fn result(&self) -> (Verdict, Option<bool>, Option<String>) {
        result(self.case(), &self.invariant)
    }

    fn detects_forgery(&self) -> bool {
        let mut runner = run::start(&self.case()).unwrap();
        let other = self.detail.strip_prefix("monitor-of ");
        let other = other.map(|text| run::start(&run::case(text).unwrap()).unwrap());
        let mut monitor =
            other.as_ref().unwrap_or(&runner).definition().monitors(runner.case().nodes);
        monitor.retain(&|name| name == self.invariant);
        let mut holds = true;
        run::forge(&mut runner, &self.detail, &mut |step, world| {
            holds = monitor.after_changes(Changes::ALL, step, world.into()).is_empty();
            holds
        })
        .unwrap();
        !holds || !monitor.finish(runner.world().into()).is_empty()
    }
}

/// Makes the run with the invariant as its only check. Returns the verdict, whether the report lists the invariant
/// as held, and why it was not checked.
fn result(case: Case, invariant: &str) -> (Verdict, Option<bool>, Option<String>) {
    let mut runner = run::start(&run::checking(case, &[invariant])).unwrap();
    while runner.step() {}
    let report = runner.conclude();
    let reason = runner.monitors().not_checked(runner.world().into()).pop();
    // A violation has the name of its rule, which can differ from that of the only check.
    let is_violated = report.invariants.values().any(|has_held| !has_held);
    let has_held =
        if is_violated { Some(false) } else { report.invariants.get(invariant).copied() };
    (report.verdict, has_held, reason.map(|it| it.1))
}

/// Whether an invariant, named with its protocol, fails in the run of a planted bug that lists it.
fn fails_with_a_planted_bug(name: &str) -> bool {
    let (protocol, invariant) = name.split_once(": ").unwrap();
    let registry = registry();
    let bugs = registry.get(protocol).unwrap().bugs();
    let lists_it = |id: &str| bugs.iter().any(|it| it.id == id && it.breaks.contains(&invariant));
    bug_tokens().filter(|(id, _)| lists_it(id)).any(|(_, token)| {
        matches!(result(case_of_token(token), invariant), (Verdict::Fail, Some(false), _))
    })
}

/// The runs of the lines `holds`, and the introductory scenario of each protocol that has none.
fn holding_cases() -> Vec<Case> {
    let mut cases: Vec<Case> = of_kinds(&["holds"]).map(|it| it.case()).collect();
    let catalogue = Catalogue::builtin();
    for subject in registry().all().filter(|subject| !subject.runs_programs()) {
        let name = subject.name();
        if cases.iter().all(|case| case.protocol != name) {
            cases.push(run::case(catalogue.introduction(name).expect(name)).unwrap());
        }
    }
    cases
}

fn read(path: &str) -> String {
    std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path)).unwrap()
}

fn witnesses() -> Vec<Witness> {
    let text = read("scenarios/tests/all/invariants/witnesses.txt");
    let (mut all, mut protocol) = (vec![], "");
    for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if line.starts_with('[') {
            protocol = line.trim_matches(['[', ']']);
            continue;
        }
        let (invariant, rest) = line.split_once(": ").unwrap_or(("", line));
        let (kind, rest) = rest.split_once(' ').filter(|it| KINDS.contains(&it.0)).expect(line);
        let (run, detail) = rest.split_once(" | ").unwrap_or((rest, ""));
        let [protocol, invariant, kind, run, detail] =
            [protocol, invariant, kind, run, detail].map(String::from);
        all.push(Witness { protocol, invariant, kind, run, detail });
    }
    all
}

fn of_kinds(kinds: &[&str]) -> impl Iterator<Item = Witness> {
    witnesses().into_iter().filter(|it| kinds.contains(&&*it.kind))
}

fn assert_all(kinds: &[&str], is_right: fn(&Witness) -> bool) {
    let wrong = of_kinds(kinds).filter(|it| !is_right(it));
    let wrong: Vec<_> = wrong.map(|it| format!("{}: {}", it.name(), it.run)).collect();
    assert!(wrong.is_empty(), "these lines of witnesses.txt are untrue: {wrong:#?}");
}

/// The values of all enumerations in a schema.
fn variants(schema: &Json) -> Vec<&Json> {
    match schema {
        Json::Array(items) => items.iter().flat_map(variants).collect(),
        Json::Object(keys) => {
            let listed = schema["enum"].as_array().into_iter().flatten().chain(keys.get("const"));
            listed.chain(keys.values().flat_map(variants)).collect()
        }
        _ => vec![],
    }
}

/// The invariants that each protocol has by default, with one parameter changed, or in a scenario of the catalogue.
fn invariants() -> BTreeSet<String> {
    let (registry, mut all) = (registry(), BTreeSet::new());
    let mut add = |protocol: &str, parameters: &Json, nodes| {
        let names = registry.get(protocol).unwrap().invariants_with(parameters, nodes);
        all.extend(names.iter().map(|name| format!("{protocol}: {name}")));
    };
    let common = [json!(false), json!(true), json!(1)];
    for subject in registry.all() {
        let schema = subject.definition().parameters_schema();
        add(subject.name(), &json!({}), 4);
        for (key, _) in schema["properties"].as_object().into_iter().flatten() {
            for value in variants(&schema).into_iter().chain(&common) {
                add(subject.name(), &json!({ key: value }), 4);
            }
        }
    }
    for scenario in Catalogue::builtin().list().filter(|it| it.protocol() != "process") {
        let parts = scenario.compared().into_iter();
        let parts = parts.map(|value| vec![Override { key: "compare".into(), value }]);
        for set in parts.chain([vec![]]) {
            let case = scenario.case(&registry, None, &set, &[]).unwrap();
            add(&case.protocol, &case.parameters, case.nodes);
        }
    }
    all
}

#[test]
#[ignore = "needs an optimised build"]
fn every_invariant_holds_in_some_run_and_has_a_way_to_fail() {
    let names = |kinds: &[&str]| of_kinds(kinds).map(|it| it.name()).collect::<BTreeSet<_>>();
    let mut held = names(&["never", "program"]);
    for mut case in holding_cases() {
        case.checks.invariants = None;
        let report = run::start(&case).unwrap().finish();
        assert_eq!(report.verdict, Verdict::Pass, "{}", report.token);
        held.extend(report.invariants.keys().map(|name| format!("{}: {name}", case.protocol)));
    }
    let all = &invariants() | &held;
    let missing = &all - &held;
    assert!(missing.is_empty(), "no line `holds` of witnesses.txt checks {missing:#?}");
    let mut missing = &all - &names(&["fails", "forged", "never", "test", "program"]);
    missing.retain(|name| !fails_with_a_planted_bug(name));
    assert!(missing.is_empty(), "no planted bug or line of witnesses.txt violates {missing:#?}");
    assert_all(&["test", "program"], |it| read(&it.run).contains(&format!("fn {}()", it.detail)));
}

#[test]
#[ignore = "needs an optimised build"]
fn invariants_fail_in_wrong_runs() {
    assert_all(&["fails"], |it| matches!(it.result(), (Verdict::Fail, Some(false), _)));
}

/// So an invariant without a line in the file cannot leave its protocol unnoticed.
#[test]
#[ignore = "needs an optimised build"]
fn the_token_of_a_planted_bug_fails_by_a_check_that_it_lists() {
    let registry = registry();
    for PlantedRun { bug, case, report } in &*PLANTED_RUNS {
        let bugs = registry.get(&case.protocol).unwrap().bugs();
        let listed = bugs.iter().find(|it| it.id == *bug).expect(bug).breaks;
        let failure = report.violation.as_ref().expect(bug);
        let is_listed = listed.contains(&failure.found_by.as_str())
            || (failure.is_goal() && listed.contains(&"liveness"));
        assert!(is_listed, "{bug} does not list {}", failure.found_by);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn invariants_fail_in_forged_runs() {
    assert_all(&["forged"], Witness::detects_forgery);
}

#[test]
#[ignore = "needs an optimised build"]
fn invariants_that_are_skipped_say_why_and_give_no_pass() {
    assert_all(
        &["skipped", "never"],
        |it| matches!(it.result(), (Verdict::Unknown, None, Some(reason)) if reason.contains(&it.detail)),
    );
}

#[test]
fn assertions_let_a_run_that_teaches_a_harm_go_on() {
    for (text, reason) in
        [("raft/unsynced-leader R6", "planted bug"), ("raft/lying-disk", "lying-sync")]
    {
        let mut case = run::case(text).unwrap();
        case.checks.invariants = None;
        let mut runner = run::start(&case).unwrap();
        while runner.step() {}
        let report = runner.conclude();
        assert_eq!(
            (report.verdict, report.invariants.get("Peer Assertions")),
            (Verdict::Fail, None)
        );
        let result = runner.properties().iter().find(|it| it.name == "Assertions").unwrap();
        assert!(result.reason.as_ref().unwrap().contains(reason), "{result:?}");
    }
}

#[test]
fn assertions_alone_give_no_pass_to_a_run_that_skips_its_invariants() {
    for text in ["compute/mapreduce stop_at=1ms", "learning/all-reduce stop_at=1ms"] {
        let mut case = run::case(text).unwrap();
        case.checks.invariants = None;
        case.plan.items.clear();
        assert_eq!(run::start(&case).unwrap().finish().verdict, Verdict::Unknown, "{text}");
    }
}
