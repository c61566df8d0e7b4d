//! A run, its exported history and its picture read a reply alike. What a program prints is not read at all.

use super::support::Folder;

const NODE: &str = r#"
from orrery import Message, Node, run

class Store(Node):
    def on_start(self, journal: list) -> None:
        self.value = None

    def on_request(self, request: Message) -> None:
        if request.type == "put":
            self.value = request["value"]
        self.reply(request, {"type": request.type + "_ok", FIELDS})

run(Store)
"#;

const SCENARIO: &str = r#"format = 1
title = "A store"
protocol = "process"
command = "python3 node.py"
nodes = 1
stop_at = "200ms"
clients = { count = 1, keys = 1, think = "20ms", mix = { put = 1, get = 1 } }
"#;

fn store(name: &str, model: &str, fields: &str) -> Folder {
    let folder = Folder::python(&format!("replies-{name}"));
    folder.write("node.py", &NODE.replace("FIELDS", fields));
    folder.write("s.toml", &format!("{SCENARIO}check.history = {{ linearizable = '{model}' }}"));
    folder
}

#[test]
fn further_fields_change_no_verdict() {
    for model in ["kv", "register"] {
        for (value, code) in [("self.value", 0), ("None", 1)] {
            let folder = store("further", model, &format!("'server': 'n1', 'value': {value}"));
            folder.run("orrery run s.toml -q --history h.jsonl", code, &[]);
            folder.run(&format!("orrery check h.jsonl --model {model}"), code, &[]);
        }
    }
}

#[test]
fn a_missing_value_is_named_and_drawn_as_the_verdict_reads_it() {
    let parts = ["has no field `value`", "get(k0) -> absent"];
    store("missing", "kv", "'val': self.value").run("orrery run s.toml", 1, &parts);
}

#[test]
#[ignore = "needs an optimised build"]
fn the_message_of_an_exception_cites_no_event() {
    for message in ["order (#1) is lost", "event 1 is lost", "lost at 0.000000s (#1)"] {
        let folder = store("raises", "kv", &format!("'value': {{}}['{message}']"));
        folder.run("orrery run s.toml", 1, &[message]);
        assert!(!folder.run("orrery why s.toml", 0, &[]).contains("rests on"), "{message}");
    }
}
