//! All commands work on nodes that take turns.

use crate::processes::support::{Folder, blocks, token};

const ELECTION: &str = "process/election --command 'python3 election.py'";

#[test]
#[ignore = "needs an optimised build"]
fn the_starter_passes_and_fails_without_its_sync() {
    let folder = Folder::python("starter");
    let commands = blocks("test/processes.md", "sh")[0].replace("0..100", "0..20");
    folder.run(&format!("set -e\n{commands}"), 0, &["20 pass"]);
    folder.run("grep -v 'self.sync()' broadcast.py > mine/node.py", 0, &[]);
    let sweep = "orrery sweep mine/scenario.toml --seeds 0..100 --stop-at-failure";
    let failed = folder.run(sweep, 1, &["no lost messages: ", "the final read of"]);
    let shrink = format!("orrery shrink {} --max-runs 40 --out small.toml", token(&failed));
    folder.run(&shrink, 0, &["crash n"]);
    folder.run("orrery run small.toml -q", 1, &["fail"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_run_repeats_in_another_process_and_from_its_recording() {
    let folder = Folder::python("repeats");
    let text = folder.run(
        &format!("orrery run {ELECTION} --record run.orrery"),
        0,
        &["n2 becomes leader", "Election Safety"],
    );
    folder.run("orrery replay run.orrery", 0, &["the same"]);
    folder.run(&format!("orrery verify-determinism {}", token(&text)), 0, &["second process"]);
    folder.run(&format!("orrery why {ELECTION} --event 9"), 0, &["request_vote"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn the_debugger_steps_back_and_branches() {
    let folder = Folder::python("debugger");
    let screen = |options: &str| {
        folder.run(&format!("orrery export screen {ELECTION} {options}"), 0, &["voted_for"])
    };
    assert_eq!(screen("--to 450 --keys 'g9<Enter>k'"), screen("--to 9 --keys k"));
    let branch = screen("--to 450 --keys 'i<Enter>jjjjjjjj'");
    assert!(
        branch.contains("crash n1")
            && branch.contains("request_vote term=7")
            && !branch.contains("deterministic"),
        "{branch}"
    );
}

#[test]
#[ignore = "needs an optimised build"]
fn an_exploration_finds_a_run_that_fails() {
    let folder = Folder::python("explore");
    folder.run(
        "mkdir raft; cp orrery.py \"$ROOT\"/course/assignments/raft/solutions/*.py raft",
        0,
        &[],
    );
    // No run repeats a random number in a saved state.
    let drawing = r#"sed 's/return {"voted_for"/return {"x": self.random.random(), "voted_for"/'"#;
    folder.run(
        &format!("mkdir draws; cp *.py draws; {drawing} election.py | tee draws/election.py"),
        0,
        &["\"x\""],
    );
    for (options, rule) in [
        (
            "process/election --command 'python3 raft/wrong.py votes-twice' --timers 2",
            "Election Safety",
        ),
        (
            "process/election --command 'python3 draws/wrong.py election' --timers 2",
            "Election Safety",
        ),
        ("process/election --command 'python3 wrong.py election' --timers 2", "Election Safety"),
        (
            "maelstrom/unique-ids --command 'python3 wrong.py unique-ids' --operations 2",
            "returned twice",
        ),
    ] {
        let found = folder.run(&format!("orrery explore {options} --node-count 2"), 1, &[rule]);
        folder.run(&format!("orrery replay {}", token(&found)), 1, &[rule]);
    }
    folder.run(
        &format!("orrery explore {ELECTION} --node-count 2 --timers 2"),
        3,
        &["random values", "Election Safety", "one leader: it counts from `quiet`"],
    );
}

#[test]
#[ignore = "needs an optimised build"]
fn a_store_gets_the_clients_and_checks_of_built_in_protocols() {
    let folder = Folder::python("store");
    let scenario = &blocks("test/processes.md", "toml")[0];
    folder.write("kv.toml", &scenario.replace("5s", "1s").replace("2s", "500ms"));
    folder.run("orrery run kv.toml --set nodes=1", 0, &["linearizable (kv)"]);
    folder.run("orrery export jsonl kv.toml --to 9", 0, &["print asked to"]);
    folder.run("orrery compare kv.toml --protocols raft,process", 1, &["raft", "linearizability"]);
    let register = "orrery run kv.toml --set 'clients.mix={read=1,write=1}' --set check.history.linearizable=register";
    folder.run(&format!("{register} --set nodes=1"), 0, &[]);
    folder.run(register, 1, &["linearizability"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_checker_program_passes_fails_or_leaves_the_verdict_unknown() {
    let folder = Folder::python("checker");
    folder.write("check.py", &blocks("test/checker-programs.md", "python")[0]);
    let keys = blocks("test/checker-programs.md", "toml")[0].replace("node.py", "store.py");
    let rest = "format = 1\ntitle = 'x'\nnodes = 1\nstop_at = '1s'\nclients = { count = 1, mix = { put = 1 } }";
    folder.write("own.toml", &format!("{keys}{rest}"));
    folder.run("orrery run own.toml", 1, &["fail  Agreement", "B  n1 noted decided"]);
    folder.run("orrery run own.toml --set stop_at=15ms", 0, &[]);
    folder.run("orrery run own.toml --set stop_at=5ms", 3, &["no node decided"]);
    let programs = "parameters = { command = 'python3 store.py', checker = 'python3 check.py' }";
    folder.write("inner.toml", &format!("protocol = 'process'\n{programs}\n{rest}"));
    folder.run("mkdir away; cd away; orrery run ../inner.toml", 1, &["fail  Agreement"]);
    folder.run("orrery shrink own.toml --max-runs 5 --out away/small.toml", 0, &[]);
    folder.run("orrery run away/small.toml", 1, &["fail  Agreement"]);
    folder.write("outer.toml", &format!("rules = []\n{keys}{rest}"));
    folder.run("orrery run outer.toml", 2, &["`parameters.rules`"]);
    folder.write("check.py", "1 / 0");
    folder.run("orrery run own.toml", 3, &["the checker exited", "ZeroDivisionError"]);
}

/// A node that never answers, and has one more event after a request.
const UNANSWERING: &str = r#"
from orrery import Node, run

class Silent(Node):
    def on_request(self, request):
        NOTE
        self.set_timer("later", 0.1)

    def on_timer(self, name):
        pass

run(Silent)
"#;

const CITING: &str = r#"
from orrery_checker import Violation, rule, serve

@rule("Rule")
def check(run):
    raise Violation("wrong", run.select("invoke")[0], *run.select("KIND"))

serve()
"#;

const WITHOUT_LIBRARY: &str = r#"
import json, sys

for line in sys.stdin:
    request = next(fact for fact in json.loads(line)["facts"] if fact["kind"] == "invoke")
    verdict = {"verdict": "fail", "rule": "Rule", "source": "a test", "facts": ["wrong"], "event": request["event"]}
    print(json.dumps(verdict), flush=True)
"#;

#[test]
fn a_violation_moves_to_the_end_only_if_it_is_about_an_unanswered_request() {
    let folder = Folder::python("unanswered-request");
    folder.write(
        "s.toml",
        "format = 1\ntitle = 'x'\nprotocol = 'process'\ncommand = 'python3 node.py'\nchecker = 'python3 check.py'\n\
         nodes = 1\nstop_at = '200ms'\nclients = { count = 1, timeout = '1s', mix = { put = 1 } }",
    );
    let note = "self.note('seen')";
    for (statement, checker, is_moved) in [
        (note, CITING.replace("KIND", "fault"), true),
        (note, CITING.replace("KIND", "note"), false),
        ("pass", WITHOUT_LIBRARY.into(), true),
        (note, WITHOUT_LIBRARY.into(), false),
    ] {
        folder.write("node.py", &UNANSWERING.replace("NOTE", statement));
        folder.write("check.py", &checker);
        let text = folder.run("orrery run s.toml --json 2>/dev/null", 1, &["wrong"]);
        let report: serde_json::Value = serde_json::from_str(&text).unwrap();
        let failure = &report["violation"];
        assert_eq!(failure["event"] == report["events"], is_moved, "{text}");
        assert!(!is_moved || failure["facts"][1].as_str().unwrap().contains("(#"), "{text}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_finds_a_stale_promise_in_a_program_and_nothing_in_the_reference() {
    let folder = Folder::python("hunt");
    let paxos = "\"$ROOT\"/course/assignments/paxos";
    folder.run(
        &format!(
            "cp {paxos}/tests/chaos.toml {paxos}/tests/check.py {paxos}/solutions/reference.py ."
        ),
        0,
        &[],
    );
    let hunt = |node, events| {
        format!("orrery hunt chaos.toml --bin 'python3 {node}' --events {events} --out found.toml")
    };
    folder.run(&hunt("reference.py", crate::sample(2_000, 8_000)), 3, &["nothing found"]);
    let any_ballot =
        r#"s/answer\["ballot"\] != question\["ballot"\]/(& and answer["type"] != "prepare_ok")/"#;
    folder.run(&format!("sed '{any_ballot}' reference.py > wrong.py"), 0, &[]);
    let story = ["Agreement", "Other messages are lost or late", "prepare_ok"];
    folder.run(&(hunt("wrong.py", 40_000) + " --method rounds"), 1, &story);
    folder.run("orrery run found.toml -q", 1, &["fail"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_saved_failure_follows_the_changes_of_a_program() {
    let folder = Folder::python("saved");
    let write = |kinds: &str, most: u32| {
        let source = format!(
            "from orrery import Message, Node, run
class Shop(Node):
    def on_start(self, journal: list[int]) -> None:
        self.orders = 0
        for kind in {kinds} * (self.id == 'n1'):
            self.send('n2', {{'type': kind}})
    def on_message(self, message: Message) -> None:
        self.orders += message.type == 'order'
        assert self.orders <= {most}
run(Shop)"
        );
        folder.write("shop.py", &source);
    };
    folder.write(
        "shop.toml",
        "format = 1\ntitle = 'Shop'\nprotocol = 'process'\ncommand = 'python3 shop.py'\nnodes = 2\nstop_at = '1s'\nlink.duplicate = '1%'",
    );
    write("['order']", 1);
    folder.run("orrery hunt shop.toml --events 5000 --out found.toml", 1, &[]);
    write("['hello', 'order']", 1);
    folder.run("orrery run found.toml", 1, &["it still fails", "AssertionError"]);
    folder.run("orrery hunt found.toml --events 1 --out again.toml", 1, &["AssertionError"]);
    write("['hello', 'order']", 9);
    folder.run("orrery run found.toml", 0, &["no longer fail"]);
    write("['hello', 'order']", 1);
    folder.run("sed s/order/purchase/g shop.py > new.py; mv new.py shop.py", 0, &[]);
    folder.run("orrery run found.toml", 1, &["it still fails", "AssertionError"]);
    folder.run("sed s/label/lable/ found.toml > bad.toml; orrery run bad.toml", 2, &["`label`"]);
}

#[test]
fn a_story_shows_the_config_epochs_entries_and_ids_of_a_program() {
    let folder = Folder::python("story");
    folder.write(
        "usurper.py",
        r#"from typing import Any
from orrery import Message, Node, run

class Usurper(Node):
    def on_start(self, journal: list[Any]) -> None:
        if self.id == "n1":
            self.set_timer("wake", 0.1)

    def on_timer(self, name: str) -> None:
        self.epoch += 1
        if self.epoch < 3:
            return self.set_timer("wake", 0.1)
        self.role = "leader"
        entries = [{"term": 3, "op": {"add": [number]}} for number in range(8)]
        self.send("n2", {"type": "append", "entries": entries, **dict.fromkeys("abcdefg", 0), "msg_id": 9})

    def on_message(self, message: Message) -> None:
        self.role, self.epoch = "leader", 3

    def show(self) -> Any:
        disk = {"vote": 1, "log": {"base": 0, "entries": [{"add": 52 + self.epoch}]}}
        return {"next": [1], "match": [0], "disk": disk, "wide": str(self.epoch) * 30, "wider": str(self.epoch) * 40}

run(Usurper)
"#,
    );
    folder.write(
        "usurper.toml",
        r#"format = 1
title = "Two leaders"
protocol = "process"
command = "python3 usurper.py"
nodes = 2
stop_at = "1s"
parameters = { config = { batch = { most = 8 } }, verify = false }
"#,
    );
    let story = [
        "With config.batch.most = 8.",
        "  epoch 2,",
        r#"g=0 msg_id=9 entries=[{"term": 3, "op": "#,
        "..2",
        "is now leader in epoch 3",
        "(55)",
        "no room for wider",
    ];
    folder.run("orrery hunt usurper.toml --events 500 --jobs 1 --out found.toml", 1, &story);
}
