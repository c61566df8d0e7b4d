//! Saved failures of programs, as regression tests.

use super::support::Folder;

/// A store that loses its data in a crash, until `self.append` is added.
const STORE: &str = r#"from typing import Any
from orrery import Message, Node, run

class Store(Node):
    def on_start(self, journal: list[Any]) -> None:
        self.data = dict(journal)

    def on_request(self, request: Message) -> None:
        if request.type == "put":
            self.data[request["key"]] = request["value"]
            self.sync()
            self.reply(request, {"type": "put_ok"})
        else:
            self.reply(request, {"type": "get_ok", "value": self.data.get(request["key"])})

run(Store)
"#;

const SCENARIO: &str = r#"format = 1
knobs = false
title = "A store"
protocol = "process"
command = "python3 node.py"
nodes = 1
stop_at = "1s"
clients.count = 1
check.history.linearizable = "kv"
plan = [
  { at = "10ms", request = { client = "c1", operation = { type = "put", key = "$key", value = "$set" } } },
  { at = "100ms", crash = "n1" },
  { at = "200ms", restart = "n1" },
  { at = "300ms", request = { client = "c1", operation = { type = "get", key = "$key" } } },
]
"#;

fn fixed() -> String {
    STORE.replace("self.sync()", "self.append([request['key'], request['value']]); self.sync()")
}

fn store(name: &str) -> Folder {
    let folder = Folder::python(name);
    folder.write("node.py", STORE);
    folder.write("store.toml", SCENARIO);
    folder
}

#[test]
#[ignore = "needs an optimised build"]
fn a_saved_failure_has_literal_text_and_works_in_another_checkout() {
    let folder = store("saved-checkout");
    folder.run("mkdir -p one/tests; cp node.py orrery.py store.toml one", 0, &[]);
    folder.run(
        r#"orrery shrink "$PWD/one/store.toml" --max-runs 12 --out one/tests/f.toml"#,
        0,
        &[],
    );
    folder.run("cp -R one two; cd two/tests; orrery run f.toml", 1, &["linearizability", "$key"]);
    folder.write("two/node.py", &fixed());
    folder.run("cd one; orrery run ../two/tests/f.toml", 0, &["no longer fails"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_store_that_is_dead_after_a_restart_has_no_verdict_in_any_view() {
    let folder = store("saved-dead");
    folder.run("orrery shrink store.toml --max-runs 12 --out f.toml", 0, &[]);
    folder.write("node.py", &fixed().replace("else:", "elif self.restarts == 0:"));
    folder.run("orrery run f.toml --record f.orrery", 3, &["no `get` succeeds"]);
    folder.run("orrery replay f.orrery", 0, &["verdict unknown"]);
    folder.run("orrery export rust f.toml", 0, &["no `get` succeeds", "scenario.fit("]);
}

#[test]
fn only_the_saved_rule_still_fails() {
    let folder = store("saved-other-rule");
    folder.run("orrery shrink store.toml --max-runs 12 --out f.toml", 0, &[]);
    folder.write("node.py", &STORE.replace("dict(journal)", "journal[0]"));
    let text = folder.run("orrery run f.toml", 1, &["another rule", "IndexError"]);
    assert!(!text.contains("still fails"), "{text}");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_file_without_a_version_opens_and_one_of_a_later_version_says_so() {
    let folder = store("saved-versions");
    folder.write("f.toml", include_str!("../../../tui/tests/released/saved-failure.toml"));
    folder.run("mkdir other; cd other; orrery run ../f.toml", 1, &["linearizability (Herlihy"]);
    folder.write("node.py", &fixed());
    folder.run("orrery run f.toml", 0, &["no longer fails"]);
    let later = "(cat f.toml; echo 'version = 99'; echo 'more = 1') > g.toml; orrery run g.toml";
    folder.run(later, 2, &["a later release", "update Orrery"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_workload_gets_back_the_final_reads_that_shrinking_has_removed() {
    let folder = Folder::python("saved-final-reads");
    let node = r#"from typing import Any
from orrery import Message, Node, run

class Counter(Node):
    def on_start(self, journal: list[Any]) -> None:
        self.value = 0

    def on_request(self, request: Message) -> None:
        if request.type == "add":
            self.value += request["delta"]
            for peer in self.peers:
                self.send(peer, {"type": "added", "delta": request["delta"]})
        self.reply(request, {"type": "add_ok"} if request.type == "add" else {"type": "read_ok", "value": self.value})

    def on_message(self, message: Message) -> None:
        self.value += 0

run(Counter)
"#;
    let scenario = r#"format = 1
title = "A counter"
protocol = "process"
command = "python3 node.py"
parameters = { workload = "g-counter", settle = "3", services = false }
nodes = 2
stop_at = "5s"
clients = { count = 2, until = "1s" }
plan = [
  { at = "10ms", request = { client = "c1", to = "n1", operation = { type = "add", delta = 1 } } },
  { at = "4s", request = { client = "c2", to = "n2", operation = { type = "read" } } },
]
"#;
    folder.write("node.py", node);
    folder.write("counter.toml", scenario);
    folder.run("orrery shrink counter.toml --max-runs 12 --out f.toml", 0, &[]);
    folder.write("node.py", &node.replace("+= 0", "+= message['delta']"));
    folder.run("orrery run f.toml", 0, &["no longer fails"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn an_assignment_replays_its_saved_history_from_any_of_its_folders() {
    let folder = Folder::python("saved-assignment");
    folder.run("orrery assignment start register", 0, &[]);
    folder.write("register/node.py", &STORE.replace(r#"request["key"]"#, "0"));
    folder.run("cd register; orrery test single", 1, &["linearizability"]);
    folder.run("cd register/tests; orrery test single --json", 1, &["the run that failed before"]);
    folder.run("orrery run register/failures/single.toml", 1, &["linearizability (Herlihy"]);
}
