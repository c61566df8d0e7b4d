//! The commands and an assignment, on a program.

use super::{MISTAKES, Mistake, check, events};
use crate::processes::support::Folder;

const NODE: &str = r#"
from orrery import Node, run

mistake = "MISTAKE"

class Store(Node):
    def on_start(self, journal):
        self.value = journal[-1] if journal and mistake != "Forgets" else None
        # EDIT

    def on_request(self, request):
        if request.type == "get":
            print("reading")
            return self.reply(request, {"type": "get_ok", "value": self.value})
        self.last = request["value"]
        self.value = (self.value or "") + self.last
        self.append(self.value)
        self.sync()
        self.reply(request, {"type": "append_ok"})
        self.set_timer("tidy", 0.01)

    def on_timer(self, name):
        if name == "tidy" and mistake == "Doubles":
            self.value += self.last
        elif name == "tidy" and mistake == "Expires":
            self.value = None

run(Store)
"#;

/// It shifts the numbers of all events.
const EDIT: &str = r#"self.send(self.id, {"type": "hello"}); self.set_timer("greet", 0.001)"#;

const SCENARIO: &str = r#"format = 1
title = "A store"
protocol = "process"
command = "python3 node.py"
nodes = 1
stop_at = "500ms"
clients = { count = 1, timeout = "1s", patience = "1s" }
check.history.linearizable = "kv"
plan = [
  { at = "100ms", request = { client = "c1", to = "n1", operation = { type = "append", key = "x", value = "red" } } },
  { at = "200ms", crash = "n1" },
  { at = "210ms", restart = "n1" },
  { at = "300ms", request = { client = "c1", to = "n1", operation = { type = "get", key = "x" } } },
]
"#;

const ASSIGNMENT: &str = r#"format = 1
title = "A store"
idea = "It serves."
hours = 1

[[requirements]]
name = "store"
title = "The store works"
kind = "safety"
points = 1
scenarios = ["tests/s.toml"]
seeds = 1
hints = { symptom = "a", rule = "b", event = "c", source = "d" }
"#;

/// Each command, its exit code, and the file that it saves.
const WAYS: [(&str, i32, Option<&str>); 7] = [
    ("orrery run s.toml", 1, None),
    ("orrery replay $(orrery run s.toml | sed -n 's/.* replay //p')", 1, None),
    ("orrery sweep s.toml --seeds 0..2 --jobs 1", 1, None),
    ("orrery shrink s.toml --out shrunk.toml", 0, Some("shrunk.toml")),
    ("orrery hunt s.toml --events 2000 --jobs 1 --out hunted.toml", 1, Some("hunted.toml")),
    (
        "orrery explore s.toml --freeze-time --timers 1 --crashes 1 --operations 2 --jobs 1 --out explored.toml",
        1,
        Some("explored.toml"),
    ),
    ("cd work && orrery test", 1, Some("work/failures/store.toml")),
];

/// A folder with the scenario, and the working folder of an assignment that has it.
fn prepare(mistake: Mistake) -> Folder {
    let folder = Folder::python("counterexamples");
    // A restart would repair the other mistakes.
    let is_needed = |line: &&str| mistake == Mistake::Forgets || !line.contains(r#"at = "2"#);
    folder.write("s.toml", &SCENARIO.lines().filter(is_needed).collect::<Vec<_>>().join("\n"));
    folder.run("mkdir -p store/tests && grep -v ^command s.toml >store/tests/s.toml", 0, &[]);
    folder.write("store/assignment.toml", ASSIGNMENT);
    folder.write("store/handout.md", "# A store\n");
    folder.run("orrery assignment start ./store --in python --out work", 0, &[]);
    folder
}

#[test]
#[ignore = "needs an optimised build"]
fn each_command_tells_and_saves_each_mistake() {
    for (row, mistake) in MISTAKES.into_iter().enumerate() {
        let folder = prepare(mistake);
        let install = |code: &str| {
            folder.write("node.py", code);
            folder.write("work/node.py", code);
        };
        let wrong = NODE.replace("MISTAKE", &format!("{mistake:?}"));
        for (column, (way, code, file)) in WAYS.into_iter().enumerate() {
            // The sample gives each way one of the mistakes.
            if !crate::tests_all() && column % MISTAKES.len() != row {
                continue;
            }
            install(&wrong);
            let text = folder.run(way, code, &["| reading"]);
            check(way, mistake, &text);
            let Some(file) = file else { continue };

            let again = format!("cd store && orrery run ../{file}");
            let mut stories = [&folder.run(&again, 1, &[]), &text].map(|text| events(text));
            if way.ends_with("orrery test") {
                // An assignment writes values as Python does, so only the times and numbers are equal.
                for event in stories.iter_mut().flatten() {
                    event.truncate(event.find(" n1").unwrap_or(event.len()));
                }
            }
            assert_eq!(stories[0], stories[1], "{way}");
            install(&wrong.replace("# EDIT", EDIT));
            check(&again, mistake, &folder.run(&again, 1, &["has changed"]));
            install(&NODE.replace("# EDIT", EDIT));
            folder.run(&again, 0, &[]);
        }
    }
}
