//! The sentences are true, and the figure shows the mechanism, on the smallest screen.

use std::collections::BTreeSet;

use orrery_debugger::model::{Model, Settings};
use orrery_scenarios::{Catalogue, PlanFile, registry};

use super::free_play::{assert_shows, until};
use super::support::live::{choose, make_all, opened};
use super::support::screens::{keys, screen};

/// A scenario with more items in its plan.
fn planned(name: &str, items: &[&str]) -> Model {
    let text =
        format!("format = 1\nscenario = '{name}'\nreplaces = false\nplan = [{}]", items.join(","));
    let plan = PlanFile::from_text("x.plan.toml", &text).unwrap();
    let scenario = Catalogue::builtin().load(name).unwrap().with_plan(plan);
    let registry = registry();
    let case = scenario.case(&registry, None, &[], &[]).unwrap();
    let session = registry.get(&case.protocol).unwrap().begin(&case).unwrap();
    let mut model = Model::new(session, Settings::default());
    model.set_scenario(scenario, vec![], vec![], registry);
    model
}

fn put(time: &str, value: &str, node: &str) -> String {
    let operation = format!("{{ Put = {{ key = 'x', value = '{value}' }} }}");
    format!(
        "{{ at = '{time}', request = {{ client = 'c1', operation = {operation}, to = '{node}' }} }}"
    )
}

#[test]
fn a_write_takes_four_presses_and_shows_its_value() {
    let model = &mut opened("raft/play", &[], &[]);
    until(model, "the no-op of term 1");
    until(model, "n5 commits");
    keys(model, "]i5");
    choose(model, "write x=1");
    keys(model, "]]");
    let merged = "Each of n1, n2, n3 and n4 copies entry 2";
    assert_shows(model, &[merged, "[1 no-op](1 x=1)", "box: term, command"]);
    keys(model, "]]");
    assert_shows(model, &["All running servers have committed", "[1 x=1]"]);
    keys(model, "[[");
    assert_shows(model, &[merged]);
    keys(model, "[");
    assert_shows(model, &["to write x=1"]);
}

#[test]
fn a_partition_shows_while_it_lasts_and_a_retry_is_told() {
    let cut = "{ at = '300ms', cut = { groups = [['n4', 'n5'], ['n1', 'n2', 'n3']] } }";
    let model = &mut planned(
        "raft/play",
        &[cut, &put("310ms", "7", "n5"), "{ at = '600ms', heal = 'all' }"],
    );
    until(model, "leads term 2");
    assert_shows(model, &["separates n1, n2 and n3 from n4 and n5", "╳ partition ╳", "(1 x=7"]);
    until(model, "c1 retries Put x=7 at n3");
    let shown = screen(model, (80, 24));
    assert!(!shown.contains("separates") && !shown.contains("╳ partition"), "{shown}");
}

#[test]
fn the_words_for_the_network_come_from_its_links() {
    let items = [
        "{ at = '1ms', cut = { between = [['n1'], ['n2']] } }",
        "{ name = 'second', at = '2ms', cut = { isolate = 'n3' } }",
        "{ at = '3ms', heal = 'second' }",
        "{ at = '4ms', heal = 'all' }",
    ];
    let model = &mut planned("paxos/play", &items);
    for words in [
        ["The link between", "n1 and n2 is cut"],
        ["A partition", "into 3 groups"],
        ["Some links are repaired", "n1 and n2 is cut"],
        ["The partition", "heals"],
    ] {
        keys(model, "]");
        assert_shows(model, &words);
    }
}

#[test]
fn a_node_that_does_not_run_takes_no_request() {
    for (fault, words) in [("crash", "which is down"), ("pause", "waits in its inbox")] {
        let fault = format!("{{ at = '1ms', {fault} = 'n1' }}");
        until(&mut planned("raft/play", &[&fault, &put("2ms", "1", "n1")]), words);
    }
}

#[test]
fn no_progress_needs_a_missing_quorum_or_a_waiting_client() {
    let crashes = [
        "{ at = '1ms', crash = 'n1' }",
        "{ at = '1ms', crash = 'n2' }",
        "{ at = '1ms', crash = 'n3' }",
    ];
    for (mut model, word) in [
        (planned("raft/election", &crashes[..2]), "missed"),
        (planned("raft/election", &crashes), "stalled"),
        (opened("store/last-write", &["last_write_wins=false"], &[]), "missed"),
        (opened("dynamo/sloppy-quorum", &["sloppy=false"], &[]), "missed"),
        (
            opened("paxos/livelock", &["stop_at=500ms", "check.tentative_goals=false"], &[]),
            "stalled",
        ),
    ] {
        make_all(&mut model);
        let standing = model.standing();
        assert_eq!(standing.word(), word, "{standing:?}");
        assert_eq!(standing.headline().contains("no progress"), word == "stalled");
    }
}

#[test]
fn the_result_of_an_offered_value_is_not_unexpected() {
    for (set, is_unexpected) in [("algorithm=best-effort", false), ("expect.verdict=fail", true)] {
        let model = &mut opened("broadcast/reliable", &[set], &[]);
        make_all(model);
        assert_eq!(screen(model, (200, 40)).contains("unexpected"), is_unexpected, "{set}");
    }
}

#[test]
fn sites_with_different_values_of_one_key_have_different_colours() {
    let cut = "{ at = '1ms', cut = { groups = [['n1', 'n2'], ['n3', 'n4'], ['n5', 'n6', 'n7', 'n8', 'n9', 'n10', 'n11', 'n12', 'n13', 'n14', 'n15', 'n16']] } }";
    let model =
        &mut planned("gossip/play", &[cut, &put("10ms", "1", "n1"), &put("50ms", "2", "n5")]);
    keys(model, "g40s<Enter>");
    let figure = model.session().figure().annotated(model.session().view());
    let dots: BTreeSet<_> = figure.nodes.iter().map(|node| &node.sketch.dot).collect();
    assert_eq!(dots.len(), 3, "{dots:?}");
    assert_shows(model, &[" 2 with x", "12 with x", "side C"]);
}

#[test]
fn chord_opens_on_its_ring_and_follows_one_look_up() {
    let model = &mut opened("peers/chord", &[], &[]);
    assert_shows(model, &["id    12  32", "node  n8  n7"]);
    assert!(screen(model, (160, 45)).contains("n2:246"));
    model.make(50);
    for path in ["222: n2>n9", "222: n2>n9>n14", "222: n2>n9>n14, at n12"] {
        keys(model, "]");
        assert_shows(model, &[path, "208 222? 243", "hop 1"]);
    }
}

#[test]
fn regions_have_a_line_each() {
    let model = &mut opened("store/hospital", &["residency=false"], &[]);
    keys(model, "P");
    make_all(model);
    assert_shows(model, &["eu  ○ n1  ○ n3", "us  ○ n2  ○ n4", "data residency: off"]);
}

#[test]
fn a_seed_chokes_links_only_with_choking() {
    for is_on in [true, false] {
        let model = &mut opened("peers/swarm", &[&format!("choking={is_on}")], &[]);
        model.make(500);
        model.go(500);
        keys(model, "P");
        let shown = screen(model, (80, 24));
        let seed = shown.lines().find(|line| line.contains("#####")).unwrap();
        assert!(seed.contains('>') && seed.contains('x') == is_on, "{shown}");
    }
}

#[test]
fn the_sentence_beside_a_violation_is_whole() {
    let model = &mut opened("raft/figure-8", &[], &["R1"]);
    make_all(model);
    keys(model, "G");
    assert_shows(model, &["Violated: Leader Completeness", "earlier (5.4.1)", "n5  ★ LEADER"]);
}
