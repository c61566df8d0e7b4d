//! A shrunk run is a readable scenario that fails in the same way.

use orrery_harness::counterexample::Counterexample;
use orrery_harness::{Case, Verdict};
use orrery_scenarios::{Scenario, registry, write_case};
use orrery_search::shrink::{Fingerprint, Knowledge, ShrinkOptions, Shrunk, shrink, shrink_with};

use crate::support::{PLANTED_RUNS, PlantedRun, case, case_of, case_with, run};

/// Shrinks a run, writes the result and reads it back. The failure must be the same.
fn shrunk(name: &str, seed: u64, bug: &str) -> Shrunk {
    let (registry, case) = (registry(), case_with(name, Some(seed), &[], &[bug]));
    let subject = registry.get(&case.protocol).unwrap();
    let shrunk = shrink(subject, &case, &ShrinkOptions::default()).unwrap();
    let about = Counterexample::of(subject, &shrunk.case, &shrunk.report).unwrap().story();
    assert!(!about.is_empty());
    let text = write_case(&shrunk.case, "small.toml", "small", &about, &registry).unwrap();
    let scenario = Scenario::from_text("small.toml", &text).unwrap();
    assert!(scenario.about().contains(about.last().unwrap().trim()), "{}", scenario.about());
    // The file alone is enough, because it contains the bugs and the seed.
    let back = scenario.case(&registry, None, &[], &[]).unwrap();
    let report = run(&back);
    assert_eq!(report.digest, shrunk.report.digest);
    assert_eq!(Fingerprint::of(&report.violation.unwrap()), shrunk.fingerprint);
    assert!(shrunk.is_explicit && shrunk.has_control, "{name}");
    shrunk
}

#[test]
#[ignore = "needs an optimised build"]
fn a_raft_that_counts_old_entries_is_shrunk() {
    let shrunk = shrunk("raft/figure-8", 8, "R1");
    assert!(shrunk.after.total() <= 20, "{:?}", shrunk.after);
    assert!(shrunk.after.events < shrunk.before.events);
}

#[test]
fn a_drawn_swarm_becomes_a_short_plan() {
    let shrunk = shrunk("paxos/synod-chaos", 0, "P8");
    assert!(shrunk.after.total() <= 20, "{:?}", shrunk.after);
    assert!(shrunk.after.total() < shrunk.before.total());
}

#[test]
#[ignore = "needs an optimised build"]
fn a_shrunk_failure_needs_its_planted_bug() {
    expect_fair_runs(Knowledge::default());
}

#[test]
#[ignore = "needs an optimised build"]
fn a_failure_that_is_shrunk_without_a_control_needs_its_planted_bug() {
    let mut knowledge = Knowledge::default();
    knowledge.lacks_control = true;
    expect_fair_runs(knowledge);
}

/// Shrinks the runs of planted bugs. Each result must fail with its bug, and only with it.
fn expect_fair_runs(knowledge: Knowledge) {
    let registry = registry();
    let (mut protocols, mut wrong) = (std::collections::BTreeSet::new(), vec![]);
    for PlantedRun { bug, case, report } in &*PLANTED_RUNS {
        let line = format!("{bug} {}", report.token);
        // The sample has one bug of each protocol.
        if !protocols.insert(case.protocol.clone()) && !crate::tests_all() {
            continue;
        }
        let subject = registry.get(&case.protocol).unwrap();
        let events = crate::sample(100_000, 2_000_000);
        let runs = (events / report.events).clamp(12, orrery_search::shrink::RUNS);
        let options = ShrinkOptions { runs, ..ShrinkOptions::default() };
        let small = shrink_with(subject, case, &options, knowledge, &|| false)
            .unwrap_or_else(|e| panic!("{line}: {e}"));
        // People run the file.
        let text = write_case(&small.case, "small.toml", "small", &[], &registry);
        let Ok(text) = text.map_err(|error| wrong.push(format!("{line}: {error}"))) else {
            continue;
        };
        let small = case_of(&text).unwrap();
        let (with, without) = (run(&small), run(&Case { bugs: vec![], ..small }));
        if with.verdict != Verdict::Fail || without.verdict == Verdict::Fail {
            wrong
                .push(format!("{line}: {} with it, {:?} without", with.verdict, without.violation));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    let planted = registry.all().filter(|subject| !subject.bugs().is_empty());
    assert_eq!(protocols.len(), planted.count());
}

#[test]
fn the_story_in_a_written_file_keeps_its_quotes_and_backslashes() {
    let lines = [r#"booked "twice""#, r#""first" \"#, r#"a """ b """"" c \""#, r#""""#, "end"];
    let (about, case) = (lines.map(String::from), case("ping/hello", &[]));
    let text = write_case(&case, "a.toml", "a", &about, &registry()).unwrap();
    let table: toml::Table = text.parse().unwrap();
    assert_eq!(table["about"].as_str().unwrap().lines().collect::<Vec<_>>(), lines);
}
