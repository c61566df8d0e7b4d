//! Broadcast, clock synchronisation and Byzantine faults: formulas, chaos, planted bugs and impossibility.

use orrery_harness::explore::{ExploreOptions, Finding};
use orrery_harness::{Case, Report, RunOptions, Verdict};
use orrery_scenarios::{Catalogue, Override, registry};

/// The case for a scenario's name that is followed by settings.
fn case(words: &str) -> Case {
    let mut words = words.split(' ');
    let scenario = Catalogue::builtin().load(words.next().unwrap()).unwrap();
    let set: Vec<Override> = words.map(|word| word.parse().unwrap()).collect();
    scenario.case(&registry(), None, &set, &[]).unwrap()
}

fn run(case: &Case) -> Report {
    registry().get(&case.protocol).unwrap().run(case, &RunOptions::default()).unwrap()
}

#[test]
fn formulas_hold_at_several_sizes() {
    for n in [4, 5, 8] {
        for (words, name, expected) in [
            ("broadcast/compare compare=lamport", "messages", n * (n - 1)),
            ("broadcast/compare compare=isis", "messages", 3 * (n - 1)),
            ("clocks/sync algorithm=lundelius-lynch asymmetry=40ms", "error", 40 - 40 / n),
            ("byzantine/generals", "messages", (n - 1) * (n - 1)),
            ("byzantine/cost compare=pbft", "messages_per_request", 2 * n * (n - 1)),
            ("byzantine/cost compare=hotstuff", "messages_per_request", 8 * (n - 1)),
        ] {
            let found = &run(&case(&format!("{words} nodes={n}"))).stats[name];
            assert_eq!(found.value, expected * found.scale.cast_signed(), "{words}, {n} nodes");
        }
    }
}

#[test]
fn the_error_of_clocks_includes_those_that_never_adjust() {
    for settings in [
        "algorithm=lundelius-lynch asymmetry=9s",
        "algorithm=cristian link.loss=100%",
        "algorithm=berkeley link.loss=100%",
    ] {
        let stats = run(&case(&format!("clocks/sync {settings}"))).stats;
        assert!(10 * stats["error"].scale.cast_signed() < stats["error"].value, "{settings}");
        assert!(!stats.contains_key("bound"), "{settings}");
    }
}

#[test]
fn chaos_raises_no_false_alarm() {
    for (words, values) in [
        ("broadcast/chaos algorithm", "best-effort reliable uniform fifo sequencer lamport isis"),
        ("clocks/sync-chaos algorithm", "ntp berkeley lundelius-lynch"),
        ("byzantine/generals-chaos nodes=4 algorithm", "signed dolev-strong"),
        ("byzantine/ben-or-chaos nodes=6 traitors", "0 1"),
        ("byzantine/pbft-chaos first_traitor=n1 traitors", "0 1"),
        ("byzantine/hotstuff-chaos first_traitor=n1 traitors", "0 1"),
    ] {
        for value in values.split(' ') {
            let case = case(&format!("{words}={value}"));
            let fails = |&seed: &u64| run(&Case { seed, ..case.clone() }).verdict != Verdict::Pass;
            assert_eq!((0..10).find(fails), None, "{words}={value}");
        }
    }
}

#[test]
fn each_bug_breaks_its_rule_in_a_run_that_passes_without_it() {
    for protocol in ["broadcast", "clock-sync", "generals", "ben-or", "bft"] {
        for bug in registry().get(protocol).unwrap().bugs() {
            let case = Case { bugs: vec![bug.id.into()], ..case(bug.found_by[0]) };
            let fails = |seed| Some((seed, run(&Case { seed, ..case.clone() }).violation?));
            let (seed, failure) = (0..400).find_map(fails).expect(bug.id);
            assert!(bug.breaks.contains(&&*failure.found_by), "{}: {failure:?}", bug.id);
            assert_eq!(run(&Case { seed, bugs: vec![], ..case }).verdict, Verdict::Pass);
        }
    }
}

#[test]
fn weaker_settings_fail_as_the_scenarios_say() {
    for (words, rule) in [
        ("broadcast/reliable algorithm=best-effort", "Agreement"),
        ("broadcast/causal algorithm=fifo require=causal-order", "Causal Order"),
        ("byzantine/dolev-strong rounds=2", "IC1"),
        ("byzantine/pbft nodes=3", "Unique Prepare"),
    ] {
        assert_eq!(run(&case(words)).violation.expect(words).found_by, rule);
    }
}

#[test]
fn no_rule_saves_three_generals_but_a_fourth_general_does() {
    let (registry, options) = (registry(), ExploreOptions::default());
    let explore = |case: &Case| registry.get("generals").unwrap().explore(case, &options).unwrap();
    let with = |name, traitor| case(&format!("byzantine/{name} lies=any first_traitor={traitor}"));
    let mut cases = ["n3", "n2", "n1"].map(|traitor| with("three-generals", traitor));
    for rule in 0..256 {
        let first_failure = cases.iter_mut().position(|case| {
            case.parameters["rule"] = rule.into();
            explore(case).verdict == Verdict::Fail
        });
        // Only the rule to obey the commander survives both lieutenants, and it fails if the commander lies.
        assert_eq!(first_failure.map(|place| place == 2), Some(rule == 0b1100_1100), "{rule}");
    }
    assert_eq!(explore(&with("generals", "n4")).verdict, Verdict::Pass);
    // IC2 is about a loyal commander.
    let rules = explore(&with("generals", "n1")).rules;
    let open = rules.iter().filter(|rule| rule.finding != Finding::Holds);
    assert!(open.map(|rule| (&*rule.name, rule.finding)).eq([("IC2", Finding::Unknown)]));
}
