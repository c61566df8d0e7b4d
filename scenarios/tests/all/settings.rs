//! The settings that scenarios offer, and the search among scenarios.

use orrery_scenarios::topics::{Index, Kind};
use orrery_scenarios::{Catalogue, Override, Scenario, Token, registry};

use crate::support::{case, case_of, case_with, load, run};

const RAFT: &str = "format = 1\ntitle = \"t\"\nprotocol = \"raft\"\nnodes = 3\nstop_at = \"1s\"\n";

fn overrides(words: &str) -> Vec<Override> {
    words.split_whitespace().map(|word| word.parse().unwrap()).collect()
}

#[test]
#[ignore = "needs an optimised build"]
fn scenarios_that_mention_a_setting_offer_valid_ones() {
    let mut errors = Vec::new();
    for scenario in Catalogue::builtin().list() {
        let (name, settings) = (scenario.name(), scenario.settings(&[]));
        assert!(settings.iter().all(|setting| setting.current == 0), "{name}");
        if settings.is_empty() {
            assert!(!scenario.about().contains("--set"), "{name} needs `settings`");
        } else if let Err(error) = case_of(scenario.text()) {
            errors.push(format!("{name}: {error}"));
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

#[test]
fn a_choice_replaces_each_spelling_of_its_key_and_keeps_other_overrides() {
    for (name, set, label, next) in [
        ("service/rollout", "devices=9", "on", "devices=9 buffer=false"),
        ("service/rollout", "buffer=true knobs.buffer=false devices=9", "off", "devices=9"),
        ("raft/rejoin", "pre-vote=false", "off", ""),
        ("gossip/simple", "mode=\"pull\"", "pull", "mode=push-pull"),
        ("service/edge", "keep=7", "7", ""),
        ("service/edge", "compare=edge", "unlimited", "compare=edge keep=3"),
        ("byzantine/cost", "", "pbft", "compare=hotstuff"),
    ] {
        let setting = &load(name).settings(&overrides(set))[0];
        assert_eq!(setting.chosen().label, label, "{name} {set}");
        assert_eq!(setting.next().overrides, overrides(next), "{name} {set}");
    }
}

#[test]
fn numbers_show_the_effect_of_a_setting() {
    let (name, registry) = ("service/payment", registry());
    let numbers = |set| {
        let outcome = load(name).measure(registry.get("service").unwrap(), &case(name, set));
        let numbers = outcome.unwrap().numbers.into_iter();
        numbers.map(|it| format!("{} {}", it.label, it.text)).collect::<Vec<_>>()
    };
    assert_eq!(numbers(&[]), ["charges 3", "duplicates 0"]);
    assert_eq!(numbers(&["idempotent=false"]), ["charges 4", "duplicates 1"]);
}

#[test]
fn a_setting_that_counts_the_nodes_shows_and_replaces_their_number() {
    for given in ["nodes=3", "servers=3", "nodes=3 servers=7", "servers=7 nodes=3"] {
        let words: Vec<&str> = given.split(' ').collect();
        assert_eq!(case("raft/election", &words).nodes, 3);
        let settings = load("raft/election").settings(&overrides(given));
        assert_eq!(settings[1].chosen().value, "3", "{given}");
        assert_eq!(settings[1].next().overrides, overrides("servers=7"));
        assert_eq!(settings[0].chosen().overrides, overrides(given));
    }
}

#[test]
fn wrong_settings_are_refused_in_their_line() {
    for (line, expected) in [
        ("settings = [{ key = 'pre_vot', values = [false, true] }]", "did you mean `pre_vote`"),
        ("settings = [{ key = 'pre_vote', values = [true, false] }]", "is not `true`"),
        ("settings = [{ key = 'nodes', values = [3, 0] }]", "`nodes=0` cannot be set"),
        ("settings = [{ key = 'nodes', values = [3, 3] }]", "offered twice"),
        ("settings = [{ key = 'nodes', values = [] }]", "at least two"),
        ("settings = [{ values = [3, 5] }]", "`key` is missing"),
        ("numbers = ['term']", "did you mean `terms`"),
        ("numbers = ['terms', 'terms', 'terms', 'terms']", "at most 3"),
    ] {
        let error = case_of(&format!("{RAFT}{line}")).unwrap_err();
        assert!(error.contains(expected) && error.contains("x.toml:6:"), "{error}");
    }
}

#[test]
fn settings_and_numbers_change_no_token_but_a_knob_of_that_name_does() {
    let token = |more: &str| {
        Token::of(&Scenario::from_text("x", &format!("{RAFT}{more}")).unwrap(), 1, &[], &[])
    };
    let both = "settings = [\n  { key = 'nodes', values = [3, 5] },\n]\nnumbers = ['terms']\n";
    assert_eq!(token(both), token(""));
    assert_ne!(token("[knobs]\nnumbers = 1\n"), token("[knobs]\nnumbers = 2\n"));
}

#[test]
fn a_token_from_before_a_change_of_defaults_repeats_its_run() {
    for (token, digest) in [
        ("peers/swarm@5~83d9d2e6", "95910fb37b52e5f15d8322333b9f211c"),
        ("service/edge@1+compare=upload~592ed2e8", "bd8d8a1f39050b988b003d0e734cfb1a"),
    ] {
        let resolved = token.parse::<Token>().unwrap().resolve(&Catalogue::builtin());
        let (scenario, seed, set, bugs) = resolved.unwrap();
        let case = scenario.case(&registry(), Some(seed), &set, &bugs).unwrap();
        assert_eq!(run(&case).digest, digest, "{token}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn choking_offloading_and_fingers_change_a_number_twofold_in_most_seeds() {
    for (name, low, high, stat) in [
        ("peers/swarm", "choking=false", "choking=true", "rider_delay"),
        ("service/edge", "keep=3", "keep=unlimited", "latency"),
        ("peers/chord", "fingers=true", "fingers=false", "hops"),
    ] {
        let of = |seed, set| run(&case_with(name, Some(seed), &[set], &[])).stats[stat].value;
        let count = (0..5).filter(|seed| 2 * of(*seed, low).abs() <= of(*seed, high)).count();
        assert!(3 <= count, "{name}: {count} of 5");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn the_search_knows_the_usual_names() {
    let index = Index::of(&Catalogue::builtin());
    for (query, first) in [
        ("2PC", "two-phase-commit/commit"),
        ("two phase", "two-phase-commit/commit"),
        ("3pc", "commit/three-phase-split"),
        ("vector clocks", "broadcast/causal"),
        ("the CAP theorem", "store/partition"),
        ("Ricart–Agrawala algorithm", "mutex/ricart-agrawala"),
        ("clock synchronisation", "clocks/sync"),
        ("raft/figure-8", "raft/figure-8"),
        ("BOINC", "compute/vote"),
    ] {
        let found = index.search(query).into_iter().find(|entry| entry.kind == Kind::Story);
        assert_eq!(found.map(|entry| entry.name.as_str()), Some(first), "{query}");
    }
    assert!(index.search("raft/").is_sorted_by_key(|entry| entry.kind));
    assert!(index.search("raft zebra").is_empty());
}

#[test]
fn the_name_of_a_lesson_is_not_taken_for_a_misspelt_scenario() {
    let error = Catalogue::builtin().load("paxos/duel").unwrap_err().plain();
    assert!(error.contains("orrery lesson paxos/duel"), "{error}");
}
