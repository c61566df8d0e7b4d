//! Free play, the lack of progress, settings and folding.

use orrery_debugger::model::{Model, Settings};
use orrery_explain::report::Stall;

use super::support::live::{choose, make_all, opened, status};
use super::support::screens::{keys, screen};

/// Chooses an intervention.
fn act(model: &mut Model, entry: &str) {
    keys(model, "i");
    choose(model, entry);
}

/// Goes from landmark to landmark until the narration has these words.
pub(super) fn until(model: &mut Model, words: &str) {
    for _ in 0..80 {
        let next = model.landmark(true).unwrap_or_else(|| panic!("nothing says `{words}`"));
        model.go(next);
        let told = model.here().unwrap().narration.concat();
        assert!(!told.contains('{'), "{told}");
        if told.contains(words) {
            return;
        }
    }
    panic!("nothing says `{words}` soon");
}

pub(super) fn assert_shows(model: &mut Model, texts: &[&str]) {
    let shown = screen(model, (80, 24));
    assert!(texts.iter().all(|text| shown.contains(text)), "{texts:?} in\n{shown}");
}

#[test]
#[ignore = "needs an optimised build"]
fn raft_narrates_each_election_and_stalls_without_a_majority() {
    let model = &mut opened("raft/play", &["servers=3"], &[]);
    for write in ["write x=1", "write x=2"] {
        until(model, "leads term");
        act(model, write);
        until(model, "has committed the write");
        assert_eq!(model.standing().word(), "safe");
        act(model, "crash");
    }
    assert_shows(
        model,
        &["servers=3", "~ Safe, but no progress", "are down. Raft needs a majority"],
    );
    act(model, "restart");
    until(model, "leads term");
    act(model, "cut n");
    assert!(model.standing().reason().contains("A partition separates"));
    keys(model, "k");
    assert_eq!(model.standing().word(), "safe");
}

#[test]
fn a_quiet_world_takes_requests_and_a_waiting_client_is_a_stall() {
    let model = &mut opened("paxos/play", &[], &[]);
    keys(model, "G]");
    assert!(status(model).starts_with("nothing new happens"));
    act(model, "propose red");
    until(model, "that red is chosen");
    keys(model, "Gijj3<Enter>");
    until(model, "n3 must propose red");
    for node in 1..=3 {
        keys(model, &format!("i{node}"));
        choose(model, "the network");
        choose(model, "messages from");
    }
    keys(model, "g3s<Enter>");
    assert!(model.standing().reason().contains("are held. c1 has waited"));
}

#[test]
fn commit_blocks_and_a_planted_bug_is_a_violation() {
    for (bugs, word) in [(&[][..], "stalled"), (&["T4"], "violated")] {
        let model = &mut opened("commit/play", &[], bugs);
        act(model, "transfer 500");
        until(model, "has voted yes");
        act(model, "crash n1");
        keys(model, "G");
        assert_eq!(model.standing().word(), word);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn gossip_reaches_all_running_sites() {
    let model = &mut opened("gossip/play", &[], &[]);
    for update in ["spread r1", "spread r2"] {
        act(model, "crash");
        act(model, update);
        until(model, "All running sites agree");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn free_play_forgets_old_events_and_runs() {
    let model = &mut opened("raft/play", &[], &[]);
    model.make(61_000);
    assert!(model.session().marks().len() < 60_000 && model.index().lines().len() < 60_000);
    keys(model, "gg");
    assert_eq!(model.cursor(), 10_000);
    assert_shows(model, &["has forgotten", "│  │  │"]);
    act(model, "crash");
    until(model, "leads term");
    model.predict();
    for _ in 0..40 {
        act(model, "read x");
    }
    assert_eq!(model.branches.all().len(), 32);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_missed_goal_is_a_stall_and_claims_only_what_was_checked() {
    for (bugs, headline) in
        [(&[][..], "Safe, but no progress"), (&["R18"], "No violation, but no progress")]
    {
        let settings = ["servers=2", "stop_at=3600ms", "check.tentative_goals=false"];
        let script = opened("raft/leader-crash", &settings, bugs);
        // Without its scenario, the run keeps its goals after an intervention.
        let session = script.session().reopen(script.session().case().unwrap()).unwrap();
        let model = &mut Model::new(session, Settings::default());
        make_all(model);
        keys(model, "g1s<Enter>i<Enter>");
        make_all(model);
        keys(model, "G");
        assert_shows(model, &[headline, "Goal not reached", "down"]);
        assert_eq!(Stall::of_run(model.session()), model.session().stall());
    }
}

#[test]
fn heartbeats_fold_and_unfold() {
    let model = &mut opened("raft/play", &[], &[]);
    keys(model, "Pg1s<Enter>jz");
    assert_shows(model, &["routine events"]);
    keys(model, "Xj");
    assert!(!screen(model, (80, 24)).contains("routine events"));
}

#[test]
fn a_setting_shows_its_effect_beside_the_previous_run() {
    let model = &mut opened("store/last-write", &[], &[]);
    keys(model, "a1");
    make_all(model);
    assert_shows(model, &["last_write_wins=false", "[off]", "before", "✓ pass"]);
    keys(model, "au");
    assert_eq!(model.overrides(), []);
}

#[test]
fn attempts_are_counted_without_gaps() {
    let model = &mut opened("raft/play", &["servers=1"], &[]);
    act(model, "crash");
    act(model, "read x");
    keys(model, "<Shift-Tab><Shift-Tab>jjjz");
    assert_shows(model, &["asks n1, try 3"]);
}

#[test]
fn a_small_ring_names_every_node() {
    let model = &mut opened("peers/chord", &[], &[]);
    model.make(131);
    model.go(131);
    let shown = screen(model, (80, 24));
    let ring = shown.lines().find(|line| line.starts_with(" node")).unwrap();
    for node in 1..=model.session().header().nodes {
        let name = format!("n{node}");
        assert!(
            ring.split(|sign: char| !sign.is_alphanumeric()).any(|word| word == name),
            "{name} in\n{shown}"
        );
    }
}

#[test]
fn a_stale_read_is_a_violation() {
    let model = &mut opened("raft/play", &[], &["R18"]);
    until(model, "n5 commits");
    act(model, "cut n5 off");
    until(model, "leads term 2");
    act(model, "write");
    until(model, "has committed the write");
    keys(model, "ijj5<Enter>]");
    assert_shows(model, &["✗ Violated: linearizability"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_cluster_that_is_down_waits_for_a_restart() {
    let model = &mut opened("raft/play", &["servers=3"], &[]);
    keys(model, "li1<Enter>i2<Enter>i3<Enter>G");
    assert!(model.standing().reason().starts_with("n1, n2 and n3 are down"));
    act(model, "restart");
    act(model, "restart");
    until(model, "leads term 1");
}

#[test]
fn a_node_is_upgraded_and_rolled_back_and_shows_its_version() {
    let model = &mut opened("raft/election", &["new_version.pre_vote=true"], &[]);
    let upgraded = |model: &mut Model| {
        let shown = screen(model, (160, 50));
        assert!(shown.contains(" version "), "{shown}");
        shown.matches(" new     ").count()
    };
    act(model, "upgrade");
    make_all(model);
    let event = model.cursor();
    model.go(event - 1);
    assert_eq!(upgraded(model), 0);
    model.go(event + 2);
    assert_eq!(upgraded(model), 1);
    act(model, "rollback");
    assert_eq!(upgraded(model), 0);
}
