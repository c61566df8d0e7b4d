//! With any options, a correct protocol does not fail, and its story agrees with the state of its nodes.

use std::collections::BTreeSet;

use orrery_harness::{Case, RunOptions, Verdict};
use orrery_run::runner::Runner;
use orrery_scenarios::registry;
use orrery_sim::{NodeId, Predicate};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::{Config, TestRunner};

use super::{bases, overrides, story};
use crate::support::{case, load, seed_count};

/// The reasons for which drawn faults are rightly refused.
const CONTRADICTIONS: [&str; 5] = [
    "no node has crashed yet",
    "cuts nothing",
    "finds no node that is down",
    "so it cannot restart",
    // As in `--crash n4@0ms..915ms --restart n4@914ms`, which gives one crash two ends.
    "and this restart is at",
];

/// What a sentence says about the nodes, as a condition.
enum Claim {
    /// It holds after the sentence's event.
    Now(String),
    /// By then, it has held for a majority of the nodes in place of `$`.
    Majority(String),
}

fn claims(sentence: &str) -> Vec<Claim> {
    use Claim::{Majority, Now};

    let words: Vec<&str> = sentence.split(' ').map(|it| it.trim_end_matches([',', '.'])).collect();
    let has_role = |node: &str, role: &str| Now(format!("{node}.role = \"{role}\""));
    match words[..] {
        [node, "wins", "a", "majority", .., term] => vec![
            has_role(node, "leader"),
            Majority(format!("$.current_term = {term} and $.voted_for = {node}")),
        ],
        [node, "has", "the", "promises", .., ballot] => {
            vec![has_role(node, "leader"), Majority(format!("$.promised = \"{ballot}\""))]
        }
        ["Phase", "2:", node, "has", "the", "promises", ..] => {
            vec![Majority(format!("$.promised ~ \".{node}\""))]
        }
        [.., value, "is", "chosen"] if !sentence.contains("slot") => {
            vec![Majority(format!("$.accepted ~ \"{value}\""))]
        }
        [node, .., "steps", "down"] | [_, "asks", node, "which", "does", "not", "lead"] => {
            vec![Now(format!("{node}.role != \"leader\""))]
        }
        [_, "asks", "the", "leader", node, ..] => vec![has_role(node, "leader")],
        [node, "commits", "its", "log", .., index] => {
            vec![
                Now(format!("{node}.commit_index >= {index}")),
                Majority(format!("len($.log.entries) >= {index}")),
            ]
        }
        [node, "crashes", ..] | ["The", _, node, "crashes", ..] => {
            vec![Now(format!("not {node}.up"))]
        }
        [node, "is", "blocked" | "uncertain", ..] | [node, "has", "voted", "yes", ..] => {
            vec![has_role(node, "uncertain")]
        }
        [node, "commits"] => {
            vec![has_role(node, "committed"), Now("not any(role = \"aborted\")".into())]
        }
        [node, "aborts"] => {
            vec![has_role(node, "aborted"), Now("not any(role = \"committed\")".into())]
        }
        [.., "decides", "Commit"] => vec![has_role("n1", "committed")],
        [.., "decides", "Abort"] => vec![has_role("n1", "aborted")],
        ["Phase", "2:", node, "decides", ..] => vec![has_role(node, "coordinator")],
        [node, .., "sites", "agree"] => vec![Now(format!("all(entries = {node}.entries)"))],
        [node, "hears", "the", "rumor", key, ..] => {
            vec![Now(format!("\"{key}\" in {node}.entries"))]
        }
        ["All", "running", "members", .., member, "failed"] => {
            vec![Now(format!("all({member} in faulty)"))]
        }
        [node, "declares", member, "failed"] => vec![Now(format!("{member} in {node}.faulty"))],
        _ => vec![],
    }
}

/// Makes the run, and returns the number of claims in `told`, or the first that is false.
fn check(case: &Case, told: &[(u64, String)]) -> Result<usize, String> {
    let mut open = vec![];
    for (event, sentence) in told {
        if sentence.contains('{') {
            return Err(format!("a field is missing: {sentence}"));
        }
        for claim in claims(sentence) {
            let (Claim::Now(text) | Claim::Majority(text)) = &claim;
            let of_node =
                |id: NodeId| Predicate::parse(&text.replace('$', &id.to_string())).unwrap();
            let conditions: Vec<Predicate> = NodeId::all(case.nodes).map(of_node).collect();
            open.push((*event, sentence, claim, conditions, BTreeSet::new()));
        }
    }
    let count = open.len();
    let definition = registry().get(&case.protocol).unwrap().shared_definition();
    let mut runner = Runner::new(&*definition, case, &RunOptions::default()).unwrap();
    while runner.step() {
        let world = runner.world();
        for (event, sentence, claim, conditions, witnesses) in &mut open {
            if let (Claim::Majority(_), Some(node)) = (&claim, world.last().handled_by)
                && !witnesses.contains(&node)
                && conditions[node.index()].holds(world)
            {
                witnesses.insert(node);
            }
            let is_true = || match claim {
                Claim::Now(_) => conditions[0].holds(world),
                Claim::Majority(_) => witnesses.len() * 2 > conditions.len(),
            };
            if *event == world.events() && !is_true() {
                return Err(format!("false at event {event}: {sentence}"));
            }
        }
        open.retain(|claim| claim.0 > world.events());
    }
    let report = runner.conclude();
    match report.verdict {
        Verdict::Pass | Verdict::Unknown => Ok(count),
        Verdict::Fail | Verdict::Error => Err(format!("{:?}", report.violation)),
    }
}

fn fault(nodes: u32) -> impl Strategy<Value = String> {
    let who = prop_oneof![
        select(&["", "", "majority", "all", "30%"][..]).prop_map(String::from),
        (1..=nodes).prop_map(|node| format!("n{node}")),
        (1..=nodes).prop_map(|last| format!("n1..n{last}")),
    ];
    let time = || prop_oneof![0..40_u32, 0..2_000_u32];
    let when = prop_oneof![
        Just(String::new()),
        time().prop_map(|at| format!("@{at}ms")),
        (time(), time()).prop_map(|(at, span)| format!("@{at}ms..{}ms", at + span + 1)),
    ];
    let change = select(&[":+500ms", ":-3s", ":+10%", ":-50%", ":3x", ":stop"][..]);
    (select(&["partition", "crash", "restart", "pause", "clock"][..]), who, change, when).prop_map(
        |(kind, who, change, when)| {
            let value = format!("{who}{}{when}", if kind == "clock" { change } else { "" });
            format!("faults.{kind}={}", if value.is_empty() { "true" } else { &value })
        },
    )
}

pub(super) fn options() -> impl Strategy<Value = Vec<String>> {
    let maybe = |values: &'static [&str]| prop::option::of(select(values).prop_map(String::from));
    (1..=9_u32).prop_flat_map(move |nodes| {
        let conditions = [
            maybe(&["clients=0", "clients=1", "clients=5"]),
            maybe(&["duration=4s", "duration=6s"]),
            maybe(&["latency=0ms", "latency=1ms..80ms", "latency=200ms", "latency=10ms..3s"]),
            maybe(&["loss=1%", "loss=10%", "loss=30%", "loss=80%", "loss=100%", "loss=90%@1s..2s"]),
        ];
        (conditions, prop::collection::vec(fault(nodes), 0..4)).prop_map(
            move |(conditions, faults)| {
                conditions
                    .into_iter()
                    .flatten()
                    .chain(faults)
                    .chain([format!("nodes={nodes}")])
                    .collect()
            },
        )
    })
}

#[test]
#[ignore = "needs an optimised build"]
fn a_correct_protocol_never_fails_and_its_story_is_true() {
    let cases = 25 * seed_count() as u32;
    for (name, _) in bases() {
        let config =
            Config { cases, failure_persistence: None, max_shrink_iters: 50, ..Config::default() };
        let result = TestRunner::new(config).run(&(options(), 0..1_000_u64), |(options, seed)| {
            let set = overrides(&options.iter().map(String::as_str).collect::<Vec<_>>());
            match load(&name).case(&registry(), Some(seed), &set, &[]) {
                Ok(case) => drop(check(&case, &story(&case)).map_err(TestCaseError::fail)?),
                Err(errors) if CONTRADICTIONS.iter().any(|it| errors.plain().contains(it)) => {}
                Err(errors) => {
                    let needs_two = ["gossip", "2pc", "two-phase-commit"].contains(&name.as_str());
                    prop_assert!(
                        needs_two && options.contains(&"nodes=1".into()),
                        "{}",
                        errors.plain()
                    );
                }
            }
            Ok(())
        });
        result.unwrap_or_else(|error| panic!("{name}: {error}"));
    }
}

#[test]
fn the_same_sentences_are_false_at_the_start() {
    for (name, _) in bases() {
        let case = case(&name, &["nodes=3", "duration=4s", "faults.crash=true"]);
        let mut told = story(&case);
        told.retain(|(_, sentence)| !sentence.contains("crashes"));
        assert!(check(&case, &told).expect(&name) > 0, "{name}");
        let early: Vec<_> = told.into_iter().map(|(_, sentence)| (3, sentence)).collect();
        assert!(check(&case, &early).is_err(), "{name}");
    }
}
