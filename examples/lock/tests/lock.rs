//! The properties of the lock.

use lock::{Config, Lock, Op};
use orrery::harness::counterexample::Style;
use orrery::harness::{Case, Registry, RunOptions, Verdict};
use orrery::prelude::*;
use orrery::scenarios::{Catalogue, Scenario, write_case, write_test_scenario};

/// A test's size: `quick` for `cargo test`, and `full` for `cargo thorough`.
fn size<T>(quick: T, full: T) -> T {
    if cfg!(feature = "thorough") { full } else { quick }
}

/// Three nodes, two clients, and all faults except disk faults (no disk is used) and pauses (they break leases).
fn claims(waits: bool) -> PropertyTest<Lock> {
    orrery::sweep::<Lock>(Config { lease: ms(300), waits })
        .nodes(3)
        .clients(2, prop_oneof![Just(Op::Acquire), Just(Op::Release)])
        .faults(faults::all().except(Disk).except(Pause).down_at_most(1).drift(ppm(200)))
        .always("one holder", |w| w.up().filter(|n| n.holds()).count() <= 1)
        .sometimes("handed over", |w| w.history().ok(Op::Acquire) >= 2)
        .after_heal("acquired", secs(5), |w| w.history().ok_since_heal(Op::Acquire) > 0)
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn one_holder() {
    claims(true).run(0..size(3, 100));
}

#[test]
#[ignore = "needs an optimised build"]
fn the_lock_passes_a_whole_check() {
    claims(true).check();
}

#[test]
fn a_hunt_finds_the_forgotten_vote() {
    let found = claims(false).find_by_hunting(1_000_000).unwrap().expect("two nodes hold the lock");
    assert!(found.summary().starts_with("one holder"), "{}", found.summary());
}

/// What `Cli::with_test` makes of a test.
fn offered(test: PropertyTest<Lock>) -> (Registry, Scenario) {
    let (subject, case) = test.offered_as("lock");
    let scenario = Scenario::from_text("lock", &write_test_scenario(&case)).unwrap();
    (Registry::default().with(subject), scenario)
}

#[test]
fn a_seed_gives_the_same_run_on_the_command_line() {
    let tests: [fn() -> PropertyTest<Lock>; 4] = [
        || claims(true),
        || claims(true).connections().heals_only_a_core().outages(ms(100)..secs(1)),
        || claims(true).aim_at("send Vote").workload(2, ["acquire", "release"]),
        || claims(true).upgrade_to(Config { lease: ms(300), waits: true }).without_rollbacks(),
    ];
    for (seed, test) in (0..).zip(tests) {
        let (subject, case) = test().built();
        let of_test = subject.run(&Case { seed, ..case }, &RunOptions::default()).unwrap();
        let (registry, scenario) = offered(test());
        let case = scenario.case(&registry, Some(seed), &[], &[]).unwrap();
        let report = registry.get("lock").unwrap().run(&case, &RunOptions::default()).unwrap();
        assert_eq!((report.digest, report.goals), (of_test.digest, of_test.goals), "{seed}");
    }
}

#[test]
fn a_missed_goal_becomes_a_scenario_file() {
    let test = || claims(true).faults_for(ms(100)).after_heal("never", ms(100), |_| false);
    let case = Case { protocol: "lock".into(), ..test().find(0..1).unwrap().unwrap().case };
    let text = write_case(&case, "never.toml", "Never", &[], &offered(test()).0).unwrap();
    assert!(text.contains(r#"rule = "never""#), "{text}");
}

#[test]
fn a_failure_of_a_hunt_stays_a_test() {
    let failure =
        |test: fn()| *std::panic::catch_unwind(test).unwrap_err().downcast::<String>().unwrap();
    let _ = std::fs::remove_dir_all("tests/lock.failures");
    let found = failure(|| drop(claims(false).hunt(1_000_000)));
    assert!(
        found.contains("The hunt found it")
            && found.contains("restart n")
            && found.contains("is saved in"),
        "{found}"
    );
    let again = failure(|| drop(claims(false).run(0..0)));
    assert!(again.starts_with("one holder") && again.contains("still fails"), "{again}");
    assert!(found.lines().all(|line| again.contains(line)), "{found}\n{again}");
    // The command line opens the file.
    let mut files =
        std::fs::read_dir("tests/lock.failures/a_failure_of_a_hunt_stays_a_test").unwrap();
    let saved = Catalogue::empty().load(files.next().unwrap().unwrap().path().to_str().unwrap());
    let (registry, _) = offered(claims(false));
    let case = saved.unwrap().case(&registry, None, &[], &[]).unwrap();
    let report = registry.get("lock").unwrap().run(&case, &RunOptions::default()).unwrap();
    assert_eq!(report.violation.unwrap().rule, "one holder");
    // The saved run refutes neither the fix, nor a claim that excludes crashes.
    claims(true).hunt(1);
    claims(false).faults(faults::none()).hunt(1);
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn the_lock_is_acquired_again_and_again_but_nobody_holds_it_for_good() {
    let acquired = |w: &Seen<'_, Lock>| w.history().ok_since_heal(Op::Acquire) > 0;
    claims(true).recurs_after_heal("acquired again", secs(5), acquired).run(0..size(2, 20));
    let held = claims(true).stays_after_heal("held", secs(1), |w| w.up().any(Lock::holds));
    let failing = held.find(0..20).unwrap().expect("clients release the lock");
    assert!(failing.summary().contains("held"), "{failing}");
}

/// Fails on purpose, to show a failure report: `cargo test -p lock -- --ignored`.
#[test]
#[ignore = "fails on purpose"]
fn forgetful() {
    claims(false).check();
}

#[test]
fn a_node_that_forgot_its_vote_gives_it_twice() {
    let failing = claims(false).find(0..1_000).unwrap().expect("two nodes hold the lock");
    let story = failing.to_string();
    assert!(failing.summary().starts_with("one holder"), "{story}");
    assert_eq!(failing.report.verdict, Verdict::Fail);
    assert!(failing.size[1].total() <= 8, "{story}");
}

/// A paused process resumes and still trusts its lease (Kleppmann 2016, "How to do distributed locking").
#[test]
#[ignore = "needs an optimised build"]
fn no_lease_survives_a_pause() {
    let paused = claims(true).faults(faults::none().and(Pause).down_at_most(1));
    let failing = paused.find(0..1_000).unwrap().expect("two nodes hold the lock");
    assert!(failing.summary().starts_with("one holder"), "{failing}");
}

/// Clients see a mutex as long as no holder loses the lock.
#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn without_faults_it_is_a_mutex() {
    let long = orrery::sweep::<Lock>(Config { lease: secs(3_600), waits: true })
        .clients(3, prop_oneof![Just(Op::Acquire), Just(Op::Release)])
        .faults(faults::none())
        // Otherwise some runs would outlast the lease.
        .faults_for(secs(60))
        .linearizable(model::mutex())
        .sometimes("handed over", |w| w.history().ok(Op::Release) >= 2);
    long.run(0..size(5, 200));
    let short = orrery::sweep::<Lock>(Config { lease: ms(100), waits: true })
        .clients(3, prop_oneof![Just(Op::Acquire), Just(Op::Release)])
        .faults(faults::none())
        .linearizable(model::mutex());
    let failing = short.find(0..200).unwrap().expect("a lease ends, and its client is not told");
    assert!(failing.summary().starts_with("linearizability"), "{failing}");
}

/// `UPDATE_DOCS=1` rewrites the story in the page.
#[test]
fn the_page_tells_the_story_as_it_is() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/test/testing.md");
    let page = std::fs::read_to_string(path).unwrap();
    let (before, rest) = page.split_once("<!-- story of forgetful -->\n```text\n").unwrap();
    let (_, after) = rest.split_once("```\n").unwrap();
    let found = claims(false).find_by_checking(1).unwrap().expect("two nodes hold the lock");
    let story = found.counterexample().page(Style::TEST);
    let current = format!("{before}<!-- story of forgetful -->\n```text\n{story}\n```\n{after}");
    #[expect(clippy::disallowed_methods, reason = "a switch of the test, no input of a run")]
    if std::env::var_os("UPDATE_DOCS").is_some() {
        return std::fs::write(path, current).unwrap();
    }
    assert!(page == current, "docs/test/testing.md is stale: UPDATE_DOCS=1 cargo test -p lock");
}
