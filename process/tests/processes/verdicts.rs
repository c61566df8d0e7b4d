//! Explorations, hunts and progress files give a wrong program no pass.

use crate::processes::support::{Folder, token};

/// n1 sends `a` and `b`. `rules.py` says after which arrivals n2 has finished.
const NODE: &str = r#"
from orrery import Message, Node, run
import rules

class Pair(Node):
    def on_start(self, journal: list[object]) -> None:
        self.got = ""
        if self.id == "n1":
            self.send("n2", {"type": "a"})
            self.send("n2", {"type": "b"})

    def on_message(self, message: Message) -> None:
        self.got += message.type
        assert self.got.count("a") < 2, "booked twice"
        if self.got in rules.FINISHED:
            self.note("finished")

run(Pair)
"#;

const SCENARIO: &str = r#"
format = 1
title = "A job must finish"
protocol = "process"
command = "python3 pair.py"
nodes = 2
stop_at = "1s"
link = { latency = { uniform = "1ms..10ms" }, fifo = false }
check = { goals = [{ name = "the job", when = "note finished" }] }
"#;

fn folder(name: &str) -> Folder {
    let folder = Folder::python(name);
    folder.write("pair.py", NODE);
    folder.write("pair.toml", SCENARIO);
    folder.write("rules.py", "FINISHED = ['ab', 'ba']");
    folder
}

#[test]
#[ignore = "needs an optimised build"]
fn an_exploration_fails_if_an_order_with_the_scenarios_faults_misses_the_goal() {
    let folder = folder("explored-goal");
    folder.run("orrery explore pair.toml", 0, &["held", "the job"]);
    folder.run(
        "orrery explore pair.toml --depth 1 --json",
        0,
        &["not_checked", "no order reaches it"],
    );
    folder.run("orrery explore pair.toml --drops 1", 0, &["left to runs the job"]);
    folder.run("orrery explore pair.toml --drops 1 --set link.loss=1%", 1, &["drop n1>n2"]);
    for orders in ["[]", "['ab']", "['ba',]"] {
        folder.write("rules.py", &format!("FINISHED = {orders}"));
        let found =
            folder.run("orrery explore pair.toml", 1, &["goal not reached: the job", "n1 -> n2"]);
        folder.run(&format!("orrery run {}", token(&found)), 1, &["the job"]);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_finds_the_failure_of_its_own_file_also_after_an_unrelated_change() {
    let folder = folder("hunt-again");
    let hunt = |what: &str| {
        folder.run(&format!("orrery hunt {what} --jobs 1 --events 5000"), 1, &["booked twice"])
    };
    hunt("pair.toml --set link.duplicate=1% --out found.toml");
    hunt("found.toml");
    folder.write(
        "pair.py",
        &NODE.replacen("self.send(", "self.send('n2', {'type': 'hello'}); self.send(", 1),
    );
    hunt("found.toml");
}

#[test]
#[ignore = "needs an optimised build"]
fn progress_files_are_refused_after_an_imported_module_has_changed() {
    let folder = folder("changed-program");
    let hunt = "orrery hunt pair.toml --events 50 --progress hunt.json";
    let sweep = |part| {
        format!("orrery sweep pair.toml --seeds 0..4 --shard {part}/2 --progress {part}.sweep")
    };
    for _ in 0..2 {
        folder.run(hunt, 3, &[]);
        folder.run(
            &format!("{} && {} && orrery merge 1.sweep 2.sweep", sweep(1), sweep(2)),
            0,
            &[],
        );
    }
    folder.write("rules.py", "FINISHED = ['ab', 'ba', 'bb']");
    folder.run(hunt, 2, &["another version of the program"]);
    folder.run(&sweep(2), 2, &["another version of the program"]);
    folder.run(
        &format!("rm 2.sweep; {}; orrery merge 1.sweep 2.sweep", sweep(2)),
        2,
        &["different versions"],
    );
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_names_a_goal_that_its_episodes_leave_out() {
    let folder = folder("left-out-goal");
    let hunt = "orrery hunt pair.toml --events 200 --jobs 1";
    folder.run(hunt, 3, &["left out: the job", "add a `swarm`"]);
    let advised =
        folder.run(&format!("{hunt} --set swarm.until=500ms --set swarm.delay=1ms"), 3, &[]);
    assert!(!advised.contains("left out"), "{advised}");
}

#[test]
fn a_continued_hunt_makes_the_events_that_its_larger_limit_adds() {
    let folder = folder("longer-hunt");
    let events = |limit: u64| {
        let hunt = format!("orrery hunt ping/hello --events {limit} --progress hunt.json --json");
        let report: serde_json::Value = serde_json::from_str(&folder.run(&hunt, 3, &[])).unwrap();
        report["events"].as_u64().unwrap()
    };
    let first = events(500);
    assert_eq!(events(500), first);
    assert!(events(first + 500) >= first + 500);
}

#[test]
fn a_goal_can_ask_for_the_value_of_a_reply() {
    let folder = Folder::python("reply-value");
    folder.write("store.py", include_str!("store.py"));
    let scenario = r#"
format = 1
title = "A read returns the write"
protocol = "process"
command = "python3 store.py"
nodes = 1
stop_at = "1s"
clients = { count = 1 }
plan = [
  { at = "10ms", request = { client = "c1", operation = { type = "write", key = "k", value = STORED } } },
  { at = "200ms", request = { client = "c1", operation = { type = "read", key = "k" } } },
]
check = { goals = [{ name = "the read", when = 'complete read where CONDITION' }] }
"#;
    for (stored, condition, code) in [
        ("3", "value = 3", 0),
        ("3", "value = 4", 1),
        (r#"["a", "b"]"#, r#"value[1] = "b""#, 0),
        ("{ version = 2 }", "value.version = 2", 0),
    ] {
        let text = scenario.replace("STORED", stored).replace("CONDITION", condition);
        folder.write("read.toml", &text);
        folder.run("orrery run read.toml", code, &["the read"]);
    }
}

/// A store that keeps its values, and answers each read with `READ`.
const STORE: &str = "from orrery import Node, run
class Store(Node):
    def on_start(self, journal):
        self.values = {}
    def on_request(self, request):
        if request.type == 'put':
            self.values[request['key']] = request['value']
            return self.reply(request, {'type': 'put_ok'})
        self.reply(request, {'type': 'get_ok', 'value': READ})
run(Store)
";

#[test]
fn the_history_of_a_store_is_checked_without_a_line_for_it() {
    let folder = Folder::python("usual-history");
    folder.write("right.py", &STORE.replace("READ", "self.values.get(request['key'])"));
    folder.write("wrong.py", &STORE.replace("READ", "'garbage'"));
    let scenario = "protocol = 'process'\nnodes = 1\nstop_at = '500ms'
        clients = { count = 1, think = '50ms', mix = { put = 1, get = 1 } }";
    folder.write("s.toml", scenario);
    folder.run("orrery run s.toml --command 'python3 right.py'", 0, &["linearizable"]);
    let wrong = "orrery run s.toml --command 'python3 wrong.py'";
    folder.run(wrong, 3, &["may promise less", "check.history"]);
    folder.run(
        &format!("{wrong} --set check.history.linearizable=kv"),
        1,
        &["not linearizable (kv)"],
    );
    folder.run(&format!("{wrong} --set 'check.history={{}}'"), 0, &[]);
}
