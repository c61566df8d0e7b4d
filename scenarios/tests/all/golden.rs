//! The committed digests of every scenario's default run. They change only on purpose, with a reason in the file's header.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::{Path, PathBuf};

use orrery_scenarios::{Catalogue, Golden, Override, Scenario, registry};
use orrery_sim::Digest;

use crate::conformance::run_as_expected;

/// How to accept a change of the file.
const HOW: &str = "if that is on purpose: UPDATE_GOLDEN=1 cargo thorough golden, \
    and say why in the header of golden-digests.txt";

fn file() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("golden-digests.txt")
}

/// The comments at the top of the file, and its other lines.
fn committed() -> (String, String) {
    let text = std::fs::read_to_string(file()).expect("the file can be read");
    text.split_inclusive('\n').partition(|line| line.starts_with('#'))
}

/// One line per scenario, or per part of one that compares: name, seed, digest, events, verdict, and the
/// fingerprint of its token.
fn current() -> String {
    let catalogue = Catalogue::builtin();
    let mut lines = String::new();
    for name in catalogue.names() {
        let scenario = catalogue.load(name).unwrap_or_else(|errors| panic!("{}", errors.plain()));
        let compared = scenario.compared();
        if compared.is_empty() {
            writeln!(lines, "{name} {}", line(&scenario, &[])).expect("a string takes everything");
        }
        for part in compared {
            let choice = Override { key: String::from("compare"), value: part.clone() };
            let line = line(&scenario, &[choice]);
            writeln!(lines, "{name}+{part} {line}").expect("a string takes everything");
        }
    }
    lines
}

/// Runs the scenario with its own seed, which must give the expected verdict. Conformance rules change no digest.
fn line(scenario: &Scenario, overrides: &[Override]) -> String {
    let case = scenario.case(&registry(), None, overrides, &[]);
    let case = case.unwrap_or_else(|errors| panic!("{}", errors.plain()));
    Golden::result_of(&run_as_expected(&case))
}

pub(crate) fn events_of(golden: &Golden) -> u64 {
    golden.result.split(' ').nth(2).unwrap().parse().unwrap()
}

/// The lines of `current` whose scenario has another line in `committed`.
fn changed_runs<'a>(current: &'a str, committed: &str) -> Vec<&'a str> {
    let name = |line: &str| line.rsplitn(6, ' ').last().map(String::from);
    let known: BTreeMap<_, _> = committed.lines().map(|line| (name(line), line)).collect();
    current.lines().filter(|line| known.get(&name(line)).is_some_and(|old| old != line)).collect()
}

/// Whether the tokens of the previous release get a note in this one.
pub(crate) fn tokens_name_this_release() -> bool {
    let releases = include_str!("../../src/cases/token/releases.rs");
    releases.contains(concat!("(\"", env!("CARGO_PKG_VERSION"), "\","))
}

#[test]
fn a_changed_line_is_a_changed_run_and_a_new_scenario_is_none() {
    let committed = "a 1 d1 10 pass 11111300\nb 1 d2 10 pass 22222300";
    let current = "a 1 d1 10 pass 11111300\nb 1 d4 10 pass 22222300\nc 1 d5 10 pass 33333300";
    assert_eq!(changed_runs(current, committed), ["b 1 d4 10 pass 22222300"]);
}

#[test]
fn every_golden_line_names_a_scenario_or_its_part() {
    let catalogue = Catalogue::builtin();
    for golden in Golden::all() {
        let parts = catalogue.get(golden.scenario()).expect(golden.name).compared();
        let is_known = golden.part().map_or(parts.is_empty(), |part| parts.contains(&part.value));
        assert!(is_known, "{}", golden.name);
    }
    assert_eq!(Golden::all().count(), committed().1.lines().count());
}

/// The quick part of the next test. It never writes the file.
#[test]
fn the_shortest_run_of_each_protocol_comes_to_its_golden_digest() {
    let mut all: Vec<Golden> = Golden::all().collect();
    all.sort_by_key(events_of);
    let registry = registry();
    let built_in = registry.all().filter(|subject| !subject.runs_programs());
    let mut missing: Vec<&str> = built_in.map(|subject| subject.name()).collect();
    for golden in all {
        let scenario = crate::support::load(golden.scenario());
        let part = golden.part();
        let case = scenario.case(&registry, None, part.as_slice(), &[]).unwrap();
        if missing.contains(&case.protocol.as_str()) {
            assert_eq!(line(&scenario, part.as_slice()), golden.result, "{}; {HOW}", golden.name);
            missing.retain(|protocol| *protocol != case.protocol);
        }
    }
    assert!(missing.is_empty(), "these protocols have no golden digest: {missing:?}");
}

#[test]
#[ignore = "needs an optimised build"]
fn every_scenario_comes_to_its_golden_digest() {
    let current = current();
    let (header, before) = committed();
    let changed = changed_runs(&current, &before);
    assert!(
        changed.is_empty() || tokens_name_this_release(),
        "older tokens would give another run without a note. If the change is on purpose, add this release to \
         scenarios/src/cases/token/releases.rs: {changed:#?}"
    );
    #[expect(clippy::disallowed_methods, reason = "a switch of the test, no input of a run")]
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(file(), header + &current).expect("the file can be written");
    }
    let (_, committed) = committed();
    for (now, then) in current.lines().zip(committed.lines()) {
        assert_eq!(now, then, "the run of a scenario changed; {HOW}");
    }
    assert_eq!(current.lines().count(), committed.lines().count(), "{HOW}");
}

#[test]
fn the_header_of_the_golden_digests_gives_the_reason_for_their_last_change() {
    let (header, digests) = committed();
    let fingerprint = Digest::of(&digests).expect("a text has a digest").to_string();
    let entry = format!("# Last change `{fingerprint:.8}`: ");
    assert!(header.starts_with(&entry), "begin golden-digests.txt with \"{entry}\" and the reason");
}
