//! No default gives a false pass, a false alarm or a wrong figure. Most tests have a correct twin, which must keep its verdict.

use serde_json::Value as Json;

use crate::support::{assert_code, err, has, orrery, out, scratch};

fn typed(line: &str) -> std::process::Output {
    orrery(&line.split(' ').collect::<Vec<_>>())
}

#[track_caller]
fn assert_exits(line: &str, code: i32) {
    assert_code(&typed(line), code, line);
}

fn json(line: &str) -> Json {
    serde_json::from_str(&out(&typed(&format!("{line} --json")))).expect(line)
}

#[test]
fn an_option_turns_no_missed_goal_into_a_pass() {
    for option in ["--loss 0.001%", "--set link.loss=0.001%", "--latency 11ms", "--pause n3@800ms"]
    {
        assert_exits(&format!("run clocks/berkeley --bug C44 {option} -q"), 3);
        assert_exits(&format!("run clocks/berkeley {option} -q"), 0);
    }
    // These leave the run as it is written.
    for option in ["--loss 0%", "--latency 10ms", "--set event_budget=9999"] {
        assert_exits(&format!("run clocks/berkeley --bug C44 {option} -q"), 1);
    }
}

#[test]
fn one_missed_goal_makes_a_changed_sweep_unknown() {
    let sweep = json("sweep paxos/first-decree --loss 10% --seeds 0..10");
    assert!(sweep["counts"]["pass"].is_u64() && sweep["counts"]["unknown"].is_u64(), "{sweep}");
    assert_eq!(sweep["verdict"], "unknown");
}

#[test]
fn a_run_in_which_nothing_happens_is_unknown() {
    for run in [
        "2pc --crash all@0s",
        "gossip --pause all@0s",
        "bully --crash all@0s",
        "2pc --duration 1ms",
    ] {
        assert_exits(&format!("run {run} -q"), 3);
    }
    assert_exits("sweep gossip --crash all@0s --seeds 0..2 -q", 3);
    assert_exits("run 2pc --crash all@1s -q", 0);
}

#[test]
#[ignore = "needs an optimised build"]
fn other_seeds_of_a_scenario_for_one_seed_fail_only_if_they_are_unsafe() {
    assert_exits("sweep swim/crash --seeds 0..20 -q", 0);
    assert_exits("sweep raft/lying-disk --seeds 0..30 -q", 0);
    assert_exits("sweep swim/crash --bug G2 --seeds 0..3 -q", 1);
    assert_exits("run swim/tree-repair --bug G17 --seed 2 -q", 3);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_monitor_sees_a_replica_that_answers_and_crashes() {
    for seed in [900_074, 910_016] {
        assert_exits(&format!("hunt quorum-wait --seed {seed} --events 200000 --jobs 1 -q"), 3);
    }
}

#[test]
fn searches_say_that_a_fault_is_outside_the_model() {
    let folder = scratch("outside-the-model");
    for command in ["sweep isis --seeds 0..5", "compare isis", "hunt isis --events 5000"] {
        let notes = err(&folder.typed(&format!("{command} --loss 10%")));
        assert!(has(&notes, "`--loss 10%` is outside the fault model"), "{command}: {notes}");
    }
}

#[test]
fn a_swarm_of_fewer_nodes_gets_its_verdict() {
    assert_exits("run ring-election --seed 900001 --random-faults --crash -q", 1);
}

#[test]
fn drawn_crashes_hit_a_node_where_none_leads() {
    let folder = scratch("no-leader");
    folder
        .write("s.toml", "protocol = 'gossip'\nnodes = 3\nstop_at = '3s'\nswarm = { crashes = 1 }");
    let sweep = out(&folder.typed("sweep s.toml --seeds 0..30 --json"));
    let crashes = &serde_json::from_str::<Json>(&sweep).unwrap()["ledger"]["crash"];
    assert!(crashes["planned"].as_u64() > Some(4), "{crashes}");
    assert_eq!(crashes["applied"], crashes["planned"]);
}

#[test]
fn duplicates_do_not_multiply_the_requests_of_miners() {
    let run = "run bitcoin --duration 60s --crash n2@1s..45s --set link.duplicate=10%";
    assert_exits(&format!("{run} --set event_budget=20000 -q"), 0);
}

#[test]
fn the_invariants_name_the_violated_rule() {
    let run = json("run raft --crash leader@2s --wipe n2@3s");
    let invariants = run["invariants"].as_object().unwrap();
    let violated: Vec<_> = invariants.iter().filter(|(_, has_held)| **has_held == false).collect();
    assert_eq!(violated.len(), 1, "{run}");
    assert_eq!(run["violation"]["rule"], **violated[0].0);
}

#[test]
fn written_sentences_and_titles_need_the_written_run() {
    let is_written = |setting: &str| {
        let text = out(&typed(&format!("run paxos/first-decree --set {setting}")));
        let has_title = has(&text, "Three processes choose one value");
        assert_eq!(has(&text, "and nobody knows it yet"), has_title, "{text}");
        has_title
    };
    for setting in ["link.loss=40%", "disk.sync=30ms", "quorum=3", "plan.red.at=600ms"] {
        assert!(!is_written(setting), "{setting}");
    }
    for setting in ["loss=0%", "link.latency=10ms", "timeout=1s..2s"] {
        assert!(is_written(setting), "{setting}");
    }
}

#[test]
fn idle_time_is_no_outage() {
    let gossip = json("run gossip --nodes 4");
    assert_eq!(gossip["stats"]["served"], 100.0);
    assert_eq!(gossip["stats"]["longest_gap"], 1.0);
    let stopped = json("run raft --nodes 3 --duration 4s --crash all@1s..3s");
    assert!(stopped["stats"]["served"].as_f64() < Some(60.0), "{stopped}");
    assert!(stopped["stats"]["longest_gap"].as_f64() > Some(1_500.0), "{stopped}");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_comparison_has_several_seeds_and_clients_with_the_same_hops() {
    let command =
        "compare raft primary-backup --latency 10ms --duration 2s --set clients.mix.get=0";
    let comparison = json(command);
    assert_eq!(comparison["seeds"], serde_json::json!([1, 6]));
    for row in comparison["compared"].as_array().unwrap() {
        let median = row["stats"]["latency_p50"]["mean"].as_f64().unwrap();
        assert!((20.0..25.0).contains(&median), "{row}");
        assert_exits(&format!("run {} -q", row["token"].as_str().unwrap()), 0);
    }
    assert!(
        out(&typed(command))
            .lines()
            .any(|line| line.starts_with("operations") && line.contains('±'))
    );
}

#[cfg(unix)]
#[test]
#[ignore = "needs an optimised build"]
fn an_exploration_passes_only_a_program_that_draws_nothing() {
    let folder = scratch("explored-draws");
    folder.write("orrery.py", include_str!("../../process/libraries/python/orrery.py"));
    let scenario = "protocol = 'process'\ncommand = 'python3 coin.py'\nnodes = 2\nstop_at = '1s'\n\
        one_seed = true\ncheck.never = 'any(at_start = 0 or later = 0)'";
    folder.write("coin.toml", scenario);
    let random = "self.random.randrange(10**9)";
    for (at_start, later, code) in
        [("1", "1", 0), (random, "1", 3), ("1", random, 3), ("1", "0", 1)]
    {
        let node = format!(
            "from orrery import Node, run
class Coin(Node):
    def on_start(self, journal):
        self.at_start, self.later = {at_start}, 1
        if self.id == 'n1':
            self.send('n2', {{'type': 'hi'}})
    def on_message(self, message):
        self.later = {later}
run(Coin)
"
        );
        folder.write("coin.py", &node);
        assert_code(&folder.typed("explore coin.toml"), code, &node);
    }
}

#[test]
fn the_debugger_calls_no_missing_verdict_a_violation() {
    let screen = out(&typed("export screen raft/leader-crash --crash all@1s --to end"));
    assert!(screen.contains("The run has no verdict") && !screen.contains("violated"), "{screen}");
}
