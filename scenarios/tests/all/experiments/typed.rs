//! What runs is what was typed: the faults among the events are those of the options, in any order, for every name.

use std::collections::BTreeSet;

use orrery_harness::{Case, RunOptions, Verdict};
use orrery_run::runner::Runner;
use orrery_scenarios::{Catalogue, Override, Token, registry};
use orrery_sim::step::Event;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::{Config, TestRunner};

use super::overrides;
use crate::support::{case, case_of, load, run};

/// An action that has changed something: its time in milliseconds, its word, and its node or 0.
type ActionRecord = (u64, &'static str, u32);

fn actions(case: &Case) -> (BTreeSet<ActionRecord>, Verdict) {
    let definition = registry().get(&case.protocol).unwrap().shared_definition();
    let mut runner = Runner::new(&*definition, case, &RunOptions::default()).unwrap();
    let mut actions = BTreeSet::new();
    while runner.step() {
        let world = runner.world();
        if let Event::Action(outcome) = &world.last().event
            && let Some(item) = outcome.item
            && outcome.changed
            && item < case.plan.items.len()
            && ["crash", "restart", "pause", "resume", "cut", "disturb", "heal"]
                .contains(&outcome.word)
        {
            let node = outcome.node.map_or(0, |id| id.0);
            actions.insert((world.now().as_nanos() / 1_000_000, outcome.word, node));
        }
    }
    (actions, runner.conclude().verdict)
}

fn refusal(name: &str, settings: &[&str]) -> String {
    load(name).case(&registry(), None, &overrides(settings), &[]).unwrap_err().plain()
}

/// A fault with a span in milliseconds.
#[derive(Clone, Debug)]
struct Typed {
    kind: &'static str,
    node: u32,
    from: u64,
    until: u64,
    /// Whether a crash ends by an option of its own.
    has_restart: bool,
}

impl Typed {
    fn options(&self) -> Vec<String> {
        let Self { kind, node, from, until, .. } = self;
        match *kind {
            "crash" if self.has_restart => vec![
                format!("faults.crash=n{node}@{from}ms"),
                format!("faults.restart=n{node}@{until}ms"),
            ],
            "loss" => vec![format!("loss=20%@{from}ms..{until}ms")],
            "latency" => vec![format!("latency=30ms@{from}ms..+{}ms", until - from)],
            _ => vec![format!("faults.{kind}=n{node}@{from}ms..{until}ms")],
        }
    }

    fn actions(&self) -> [ActionRecord; 2] {
        let (begin, end, node) = match self.kind {
            "crash" => ("crash", "restart", self.node),
            "pause" => ("pause", "resume", self.node),
            "partition" => ("cut", "heal", 0),
            _ => ("disturb", "heal", 0),
        };
        [(self.from, begin, node), (self.until, end, node)]
    }
}

/// Up to four faults. Those that stop a node hit different nodes.
fn faults(kinds: Vec<&'static str>, nodes: u32, end: u64) -> impl Strategy<Value = Vec<Typed>> {
    let fault = (select(kinds), 1..=nodes, 1..end / 3, 1..end / 3, any::<bool>()).prop_map(
        |(kind, node, from, length, has_restart)| Typed {
            kind,
            node,
            from,
            until: from + length,
            has_restart,
        },
    );
    prop::collection::vec(fault, 1..5).prop_map(|mut faults| {
        let mut stopped = BTreeSet::new();
        faults.retain(|it| !["crash", "pause"].contains(&it.kind) || stopped.insert(it.node));
        faults
    })
}

#[test]
#[ignore = "needs an optimised build"]
fn the_faults_of_a_run_are_those_that_were_typed() {
    let catalogue = Catalogue::builtin();
    let mut errors = vec![];
    for name in catalogue.base_names() {
        let plain = case(name, &[]);
        let (own, verdict) = actions(&plain);
        assert_eq!((own, verdict), (BTreeSet::new(), Verdict::Pass), "{name}");
        let mut kinds = vec!["crash", "pause", "loss", "latency"];
        kinds.extend((plain.nodes > 1).then_some("partition"));
        let drawn = faults(kinds, plain.nodes, plain.stop_at.as_nanos() / 1_000_000);
        let shuffled = drawn.prop_flat_map(|faults| {
            let options: Vec<String> = faults.iter().flat_map(Typed::options).collect();
            (Just(faults), Just(options).prop_shuffle(), 0..1_000_u64)
        });
        let config = Config {
            cases: 4,
            failure_persistence: None,
            max_shrink_iters: 20,
            ..Config::default()
        };
        let result = TestRunner::new(config).run(&shuffled, |(faults, options, seed)| {
            let set = overrides(&options.iter().map(String::as_str).collect::<Vec<_>>());
            let case = load(name).case(&registry(), Some(seed), &set, &[]);
            let (happened, verdict) = actions(&case.map_err(|it| TestCaseError::fail(it.plain()))?);
            let typed: BTreeSet<ActionRecord> = faults.iter().flat_map(Typed::actions).collect();
            if verdict == Verdict::Fail && !load(name).outside_fault_model(&set).is_empty() {
                prop_assert!(happened.is_subset(&typed), "{happened:?}");
            } else {
                prop_assert!(matches!(verdict, Verdict::Pass | Verdict::Unknown), "{verdict}");
                prop_assert_eq!(happened, typed);
            }
            Ok(())
        });
        errors.extend(result.err().map(|error| format!("{name}: {error}")));
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

/// The actions of a short run of Raft.
fn of_raft(faults: &[&str]) -> Vec<ActionRecord> {
    let quiet = ["clients=0", "duration=1s"];
    actions(&case("raft", &[&quiet, faults].concat())).0.into_iter().collect()
}

#[test]
fn an_overlap_ends_with_the_outer_fault() {
    let pauses = ["faults.pause=n2@200ms..300ms", "faults.pause=n2@100ms..500ms"];
    assert_eq!(of_raft(&pauses), [(100, "pause", 2), (500, "resume", 2)]);
    let chain = ["faults.crash=n2@100ms..300ms", "faults.crash=n2@200ms..400ms"];
    assert_eq!(of_raft(&chain), [(100, "crash", 2), (400, "restart", 2)]);
    assert_eq!(of_raft(&["faults.crash=n2@100ms", "faults.wipe=n2@200ms"]), [(100, "crash", 2)]);
    let of_role = of_raft(&["faults.pause=all@400ms..800ms", "faults.pause=leader@500ms..600ms"]);
    assert!(of_role.iter().all(|action| [400, 800].contains(&action.0)), "{of_role:?}");
    let apart = ["faults.pause=n2@100ms..200ms", "faults.pause=n2@200ms..300ms"];
    assert_eq!(of_raft(&apart).len(), 4);

    let clocks =
        ["duration=1s", "faults.clock=all:+10%@100ms", "faults.clock=leader:stop@500ms..600ms"];
    let clocks = case("raft", &clocks);
    let registry = registry();
    let definition = registry.get("raft").unwrap().definition();
    let options = RunOptions::default();
    let runner = Runner::at_end(definition, &clocks, &options).unwrap();
    for id in orrery_sim::NodeId::all(clocks.nodes) {
        assert_eq!(runner.world().clock_state(id).ppb(), 100_000_000, "{id}");
    }
}

#[test]
fn a_fault_of_a_role_overlaps_with_one_of_its_node() {
    let leader = of_raft(&["faults.crash=leader@400ms"])[0].2;
    for (begin, end) in [("crash", "restart"), ("pause", "resume")] {
        let of_role = format!("faults.{begin}=leader@400ms..600ms");
        let with = |when: &str| of_raft(&[&of_role, &format!("faults.{begin}=n{leader}@{when}")]);
        assert_eq!(with("500ms..800ms"), [(400, begin, leader), (800, end, leader)]);
        assert_eq!(with("450ms..500ms"), [(400, begin, leader), (600, end, leader)]);
        assert_eq!(with("500ms"), [(400, begin, leader)]);
        assert_eq!(with("700ms..800ms").len(), 4);
    }
}

#[test]
fn a_repeated_role_names_different_nodes() {
    for fault in ["faults.pause=follower,follower@500ms", "faults.crash=follower,follower@500ms"] {
        assert_eq!(of_raft(&[fault]).len(), 2, "{fault}");
    }
}

#[test]
fn a_restart_finds_the_crashes_of_the_options_and_of_the_file() {
    let crashes = ["faults.crash=n1@100ms", "faults.crash=n2@500ms"];
    let restarts = ["faults.restart=600ms", "faults.restart=300ms"];
    assert_eq!(
        of_raft(&[crashes, restarts].concat()),
        [(100, "crash", 1), (300, "restart", 1), (500, "crash", 2), (600, "restart", 2)]
    );
    // Without a crash, each restart reboots the usual victim.
    assert_eq!(of_raft(&["faults.restart=400ms", "faults.restart=900ms"]).len(), 4);
    let scripted = actions(&case("raft/leader-crash", &["faults.restart=3s", "clients=0"])).0;
    let words: Vec<_> = scripted.iter().map(|action| (action.0, action.1)).collect();
    assert_eq!(words, [(2000, "crash"), (3000, "restart")]);
}

#[test]
fn what_is_empty_or_contradictory_is_refused() {
    for (settings, why) in [
        (&["faults.wipe="][..], "is empty"),
        (&["faults.partition=n1..n5@1s"], "cuts nothing"),
        (&["faults.partition=ring", "nodes=3"], "cuts nothing"),
        (&["faults.partition=minority", "nodes=2"], "cuts nothing"),
        (&["faults.cut=n1>n1"], "cuts nothing"),
        (&["faults.crash=majority,n5"], "names n5 twice"),
        (&["faults.crash=n1@1s..5s", "faults.restart=3s"], "is down until 5s"),
        (&["faults.crash=n1@1s..2s", "faults.restart=3s"], "finds no node that is down"),
        (&["faults.crash=n1@voted"], "elected: "),
    ] {
        let refusal = refusal("raft", settings);
        assert!(refusal.contains(why), "{settings:?}: {refusal}");
    }
    assert!(refusal("chord", &["clients=3"]).contains("has no clients"));
}

#[test]
fn a_moment_that_never_comes_is_an_error() {
    let check = |fault: &str| {
        let settings = [fault, "duration=1s"];
        let subject = registry().get("commit").unwrap().clone();
        load("2pc").check_moments(&case("2pc", &settings), &overrides(&settings), &subject)
    };
    assert!(check("faults.crash=coordinator@voted").is_ok());
    let error = check("faults.crash=coordinator@precommit").unwrap_err().plain();
    assert!(error.contains("`precommit` never comes") && error.contains("voted: "), "{error}");
}

#[test]
fn a_participant_crashes_at_its_vote_and_not_after_the_decision() {
    let first = |who: &str| {
        let fault = format!("faults.crash={who}@voted");
        actions(&case("2pc", &[&fault, "duration=1s"])).0.first().unwrap().0
    };
    assert_eq!(first("participant"), first("coordinator"));
}

#[test]
fn links_and_kinds_of_message_can_be_hit_alone() {
    let links = of_raft(&["faults.cut=n4-n1,n5>n2@100ms..+100ms"]);
    assert_eq!(links, [(100, "cut", 0), (200, "heal", 0)]);
    let report = run(&case("two-phase-commit", &["loss=Decision"]));
    let delivered = |kind: &str| report.message_kinds[kind].delivered;
    assert!(delivered("Decision") == 0 && delivered("Vote") > 0);
    let listed = case_of("protocol = 'raft'\nloss = ['30%', '90%@6s..7s']").unwrap();
    assert_eq!((listed.links, listed.plan.items.len()), (case("raft", &["loss=30%"]).links, 2));
}

#[test]
fn an_override_changes_one_value_of_the_base() {
    let mix = case("raft", &["clients.mix.put=4"]).clients.workload.unwrap().mix;
    assert_eq!(mix.into_values().collect::<Vec<_>>(), [2, 4]);
    let swarm = case("paxos", &["random_faults=true", "swarm.until=3s"]).swarm.unwrap();
    assert_eq!(swarm.counts, case("paxos", &["random_faults=true"]).swarm.unwrap().counts);
    case("raft", &["link.latency.exponential=5ms"]);
}

#[test]
fn goals_of_random_faults_bind_only_in_their_setting() {
    for (change, stays) in [
        ("clients=5", true),
        ("duration=60s", true),
        ("clients=3", false),
        ("backoff=0s..0s", false),
    ] {
        let settings = ["random_faults=true", change];
        let case = case("paxos", &settings);
        assert!(!case.checks.goals.is_empty(), "{change}");
        assert_eq!(case.has_binding_goals(), stays, "{change}");
    }
}

#[test]
fn sorted_options_give_one_token() {
    let token = |settings: [&str; 2]| {
        let mut set = overrides(&settings);
        Override::sort_faults(&mut set);
        Token::of(&load("raft"), 1, &set, &[]).to_string()
    };
    let [early, late] = ["faults.partition=900ms..2s", "faults.partition=3s..4s"];
    assert_eq!(token([early, late]), token([late, early]));
    assert!(token([late, early]).starts_with("raft@1+faults.partition=900ms"));
}

#[test]
#[ignore = "needs an optimised build"]
fn the_sweep_of_every_name_passes() {
    let catalogue = Catalogue::builtin();
    for name in catalogue.base_names() {
        let (scenario, set) = (load(name), overrides(&["random_faults=true"]));
        // Three-phase commit once failed with these.
        for seed in [53, 72] {
            let case = scenario.case(&registry(), Some(seed), &set, &[]).unwrap();
            assert_eq!(run(&case).verdict, Verdict::Pass, "{name} {seed}");
        }
    }
}
