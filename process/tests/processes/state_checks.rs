//! `check.agree` and `check.durable` on the state that programs show.

use super::support::Folder;

const SCENARIO: &str = r#"format = 1
title = "A case"
protocol = "process"
command = "python3 node.py"
stop_at = "300ms"
disk = { sync = "1ms" }
"#;

const DECIDER: &str = r#"
from decimal import Decimal
from orrery import Node, run

class Decider(Node):
    def on_start(self, journal):
        self.log, self.commit = START
        self.set_timer("decide", 0.1)

    def on_timer(self, name):
        self.log += ENTRIES
        self.commit += 2

run(Decider)
"#;

const STORE: &str = r#"
from orrery import Node, run

class Store(Node):
    def on_start(self, journal):
        self.data = dict(journal)

    def on_request(self, request):
        if request.type == "get":
            return self.reply(request, {"type": "get_ok", "value": self.data.get(request["key"])})
        self.data[request["key"]] = request["value"]
        write = lambda: self.append([request["key"], request["value"]])
        reply = lambda: self.reply(request, {"type": "put_ok"})
        STEPS

run(Store)
"#;

const CORRECT: &str = "write(); self.sync(); reply()";
const LATE_SYNC: &str = "write(); reply(); self.sync()";
const LATE_WRITE: &str = "reply(); write(); self.sync()";

/// Each row has the first log with its commit index, the entries, further keys of `agree`, and the exit code.
fn decide(name: &str, rows: &[(&str, &str, &str, i32)]) {
    let folder = Folder::python(name);
    for (start, entries, keys, code) in rows {
        let agree = format!(r#"check.agree = {{ log = "log", committed = "commit"{keys} }}"#);
        folder.write("s.toml", &format!("{SCENARIO}nodes = 2\n{agree}"));
        folder.write("node.py", &DECIDER.replace("START", start).replace("ENTRIES", entries));
        folder.run("orrery run s.toml -q", *code, &[]);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn the_last_committed_entry_is_compared_and_no_later_one() {
    decide(
        "first-index",
        &[
            ("[None], 0", "[1, self.id]", "", 1),
            ("[], -1", "[1, self.id]", "", 1),
            ("['start'], 0", "[1, self.id]", ", first_index = 0", 1),
            ("[{'term': 0}], 0", "[1, 2, self.id]", "", 0),
            ("['a', 'b'], 0", "[self.id]", "", 3),
        ],
    );
}

#[test]
fn maps_have_no_order_and_placeholders_no_value() {
    decide(
        "shown-values",
        &[
            ("[], 0", "[1, [dict.fromkeys([self.id, *self.peers], 1)]]", "", 0),
            ("[], 0", "[1, [self.id, *self.peers]]", "", 1),
            ("[], 0", "[1, {'price': Decimal(self.id[1])}]", "", 3),
            ("[], 0", "[1, {Decimal(self.id[1]): 1}]", "", 3),
            ("[], 0", "[1, [object(), self.id]]", "", 1),
        ],
    );
}

#[test]
#[ignore = "needs an optimised build"]
fn a_crash_must_not_lose_an_acknowledged_change() {
    let folder = Folder::python("late-sync");
    let lines = "nodes = 1\nclients = { count = 1, mix = { put = 1 } }\ncheck.durable = 'data'";
    folder.write("s.toml", &format!("{SCENARIO}{lines}"));
    for (steps, code) in [(CORRECT, 0), (LATE_SYNC, 1), (LATE_WRITE, 1)] {
        folder.write("node.py", &STORE.replace("STEPS", steps));
        folder.run("orrery explore s.toml --crashes 1 --operations 1 -q", code, &[]);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_saved_loss_fails_until_the_sync_precedes_the_reply() {
    let folder = Folder::python("half-fix");
    let lines = "nodes = 1\nclients = { count = 1, keys = 1, mix = { put = 1, get = 1 } }\nswarm.crashes = 3\ncheck.history.linearizable = 'kv'";
    folder.write("s.toml", &format!("{SCENARIO}{lines}"));
    folder.write("node.py", &STORE.replace("STEPS", "write(); reply()"));
    folder.run("orrery hunt s.toml --events 20000 --jobs 1 --out saved.toml -q", 1, &[]);
    for (steps, code) in [(LATE_SYNC, 1), (LATE_WRITE, 1), (CORRECT, 0)] {
        folder.write("node.py", &STORE.replace("STEPS", steps));
        folder.run("orrery run saved.toml -q", code, &[]);
    }
}
