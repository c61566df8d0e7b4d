//! Correct work keeps its points at each stage, and a mistake loses some in any design.

use std::process::Command;

use orrery_course::Assignment;
use orrery_course::assignment::Answer;

use super::Desk;
use crate::support::assert_code;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

#[test]
fn each_built_in_assignment_with_several_requirements_has_stages() {
    for name in Assignment::builtin_names() {
        let assignment = Assignment::load(name).unwrap();
        if assignment.answer == Answer::Node && assignment.requirements.len() > 1 {
            assert!(assignment.files.keys().any(|path| path.ends_with("/stages.py")), "{name}");
        }
    }
}

/// The nightly job takes the stages of all assignments.
#[cfg(unix)]
#[test]
#[ignore = "needs an optimised build"]
fn stages_earn_their_points() {
    let mut script = Command::new(format!("{ROOT}/course/tests/assignments"));
    script.args(["--stages", env!("CARGO_BIN_EXE_orrery")]);
    script.args(crate::sample(vec!["echo"], vec!["echo", "commit", "paxos", "raft"]));
    let output = script.env("PATH", &*crate::python::PATH).output().unwrap();
    assert_code(&output, 0, "course/tests/assignments --stages");
}

/// A working folder of `raft` with the second reference and its mistakes.
fn second_raft() -> Desk {
    let desk = Desk::new().start("raft");
    for file in ["reference.py", "wrong.py"] {
        let path = format!("{ROOT}/course/assignments/raft/solutions/second/{file}");
        desk.write(file, &std::fs::read_to_string(path).unwrap());
    }
    desk
}

fn plant(desk: &Desk, mistake: &str) {
    let imports = "from orrery import run\nfrom wrong import MISTAKES";
    desk.write("node.py", &format!("{imports}\nrun(MISTAKES['{mistake}'])\n"));
}

#[test]
#[ignore = "needs an optimised build"]
fn mistakes_that_need_another_script_in_the_second_raft_lose_points() {
    let desk = second_raft();
    let mistakes = [
        ("commits-unchecked-entries", "conflicts"),
        ("saves-vote-only-with-term", "durable-votes"),
        ("checks-term-of-one-follower", "figure-8"),
        ("keeps-match-index", "figure-8"),
    ];
    for (mistake, requirement) in crate::sample(&mistakes[..1], &mistakes) {
        plant(&desk, mistake);
        assert_eq!(desk.failing(requirement)["points"], 0, "{mistake}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_limit_on_a_size_shows_the_size_and_no_trace() {
    let desk = second_raft();
    plant(&desk, "compacts-only-memory");
    let failure = &desk.failing("small-journal")["failure"];
    assert!(failure["sentence"].to_string().contains("bytes: the limit is 3000"), "{failure}");
    assert_eq!(failure["story"], serde_json::json!([]));
    desk.replays(&failure["token"], "Small Journal");
}

const STORE: &str = r#"
format = 1
title = "A store"
idea = "One node keeps the data."
hours = 1
limits = { nodes = [1, 3], loss = "200ms" }

[[requirements]]
name = "store"
title = "The store is linearizable"
kind = "safety"
points = 10
scenarios = ["tests/three.toml"]
seeds = 2
corners = { scenarios = ["tests/three.toml"], count = 2, until = "600ms" }
"#;

const THREE_NODES: &str = r#"
format = 1
title = "Clients use three nodes"
protocol = "process"
nodes = 3
stop_at = "1500ms"
link = { latency = "2ms" }
clients = { count = 2, keys = 1, think = "100ms", mix = { put = 1, get = 1 }, patience = "200ms" }
check = { history = { linearizable = "kv" } }
parameters = { bound_clients = true }
"#;

/// `n1` keeps the data. It executes `STATEMENT` before it serves a request.
const NODE: &str = r#"
from orrery import Node, run

class Store(Node):
    def on_start(self, journal):
        self.data, self.seen = {}, set()
    def on_message(self, message):
        self.on_request(message)
    def on_request(self, request):
        if self.id != "n1":
            return self.rpc("n1", request.body, lambda reply: self.reply(request, reply.body))
        STATEMENT
        self.seen.add((request.src, request["msg_id"]))
        if request.type == "put":
            self.data[request["key"]] = request["value"]
            return self.reply(request, {"type": "put_ok"})
        self.reply(request, {"type": "get_ok", "value": self.data.get(request["key"])})

run(Store)
"#;

/// A desk with the assignment `store`, whose manifest ends with this `table`.
fn store(table: &str) -> Desk {
    let desk = Desk::new();
    std::fs::create_dir_all(desk.join("store/tests")).unwrap();
    desk.write("store/assignment.toml", &format!("{STORE}{table}"));
    desk.write("store/handout.md", "Store.");
    desk.write("store/tests/three.toml", THREE_NODES);
    desk
}

#[test]
#[ignore = "needs an optimised build"]
fn a_node_that_never_answers_at_a_declared_size_loses_points() {
    let desk = store("").start("./store");
    desk.write("node.py", &NODE.replace("STATEMENT", "pass"));
    desk.says("test", 0, "10 of 10 points");
    desk.write("node.py", &NODE.replace("STATEMENT", "if not self.peers: return"));
    let text = desk.run("test", 3);
    for part in ["0 of 10 points", "no corner with this number of nodes", "corner-store-calm-1"] {
        assert!(crate::support::has(&text, part), "{text}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_rerun_finds_what_the_written_scenario_does_not() {
    let reruns =
        "[reruns]\nscenarios = ['tests/three.toml']\nset = ['link.duplicate=50%']\nseeds = 1";
    let node =
        NODE.replace("STATEMENT", "assert (request.src, request['msg_id']) not in self.seen");
    let desk = store("").start("./store");
    desk.write("node.py", &node);
    desk.run("test", 0);

    let desk = store(reruns).start("./store");
    desk.write("node.py", &node);
    let failure = &desk.failing("store")["failure"];
    assert!(failure["token"].to_string().contains("link.duplicate"), "{failure}");
    desk.replays(&failure["token"], "AssertionError");

    let desk = store(&reruns.replace("three", "four"));
    desk.says("assignment start ./store --out work", 2, "name a scenario of a requirement");
}
