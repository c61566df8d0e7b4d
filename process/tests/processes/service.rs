//! Refusals, idle faults and Orrery's own limits give neither a pass nor a failure.

use super::support::Folder;

/// A store that refuses requests for `DELAY` seconds after each start.
const NODE: &str = r#"
from orrery import Message, Node, run

class Store(Node):
    def on_start(self, journal: list) -> None:
        self.value = journal[-1] if journal else None
        self.ready_at = self.now + DELAY

    def on_request(self, request: Message) -> None:
        if self.now < self.ready_at:
            return self.reply_error(request, 11, "starting")
        if request.type == "put":
            self.value = request["value"]
            STORE
        self.reply(request, {"type": request.type + "_ok", "value": self.value})

run(Store)
"#;

const DURABLY: &str = "self.append(self.value); self.sync()";

const SCENARIO: &str = r#"format = 1
title = "A store"
protocol = "process"
command = "python3 node.py"
nodes = 2
stop_at = "1s"
clients = { count = 1, patience = "100ms", entries = ["n1"] }
check.history = { linearizable = "kv" }
plan = [
  { at = "300ms", request = { client = "c1", operation = { put = { key = "k", value = "v" } }, to = "n1" } },
  { at = "400ms", crash = "n1" },
  { at = "500ms", restart = "n1" },
  { at = "600ms", request = { client = "c1", operation = { get = { key = "k" } }, to = "n1" } },
]
"#;

fn write_node(folder: &Folder, delay: &str, store: &str) {
    folder.write("node.py", &NODE.replace("DELAY", delay).replace("STORE", store));
}

fn store(name: &str, statement: &str) -> Folder {
    let folder = Folder::python(&format!("service-{name}"));
    folder.write("s.toml", SCENARIO);
    write_node(&folder, "0", statement);
    folder
}

#[test]
#[ignore = "needs an optimised build"]
fn a_saved_failure_waits_for_a_node_that_starts_later() {
    let folder = store("saved", "pass");
    folder.run("orrery shrink s.toml --out lost.toml; orrery run lost.toml", 1, &[]);
    // Both saved requests are refused, so the correct store has no verdict.
    for delay in ["0.2", "0.45", "1.5"] {
        for (statement, code) in [("pass", 1), (DURABLY, 3)] {
            write_node(&folder, delay, statement);
            folder.run("orrery run lost.toml", code, &[]);
        }
    }
    write_node(&folder, "0", DURABLY);
    folder.run("orrery run lost.toml", 0, &[]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_crash_does_not_speak_for_partitions_that_meet_no_message() {
    let folder = store("idle", DURABLY);
    let sweep = "orrery sweep s.toml --seeds 0..2";
    folder.run(sweep, 0, &[]);
    let scenario =
        format!("{SCENARIO}swarm = {{ from = '1ms', until = '200ms', partitions = 3 }}\n");
    folder.write("s.toml", &scenario);
    folder.run(sweep, 3, &["list `partition` in `check.harmless`"]);
    folder.write("s.toml", &format!("{scenario}check.harmless = ['partition']"));
    folder.run(sweep, 0, &[]);
    folder.write("s.toml", &scenario.replace("crash = ", "restart = "));
    folder.run(sweep, 3, &["`partition` changed nothing"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_limit_gives_no_verdict_and_names_its_key() {
    for (key, value, statement) in [
        ("turn_limit", "1s", "while True: pass"),
        ("memory_limit", "40", "big = b'x' * 2**26; __import__('time').sleep(9)"),
    ] {
        let folder = store("limit", statement);
        for command in ["run s.toml", "sweep s.toml --seeds 0..1", "explore s.toml"] {
            folder.run(&format!("orrery {command} --set {key}={value}"), 3, &[&format!("`{key}`")]);
        }
        folder.run(
            &format!("orrery run s.toml --set {key}={value}"),
            3,
            &["Unknown. The evidence"],
        );
    }
}
