//! No useless program passes a property that should notice it, in any command. A correct one passes all.
//! `harness/tests/all/useless_nodes.rs` does the same with the library.

use super::support::Folder;

/// A durable store on one node. `BEHAVIOUR` is replaced.
const NODE: &str = r#"
from orrery import Message, Node, run

behaviour = "BEHAVIOUR"

class Store(Node):
    def on_start(self, journal: list) -> None:
        assert behaviour != "never starting"
        self.value = journal[-1] if journal else None
        self.has_answered = self.has_restarted = bool(journal)
        self.log = list(journal)
        self.applied = len(self.log)
        self.is_late = self.has_restarted and behaviour == "late after a restart"
        if self.is_late:
            self.set_timer("recover", 0.3)

    def on_timer(self, name: str) -> None:
        self.is_late = False

    def on_request(self, request: Message) -> None:
        if behaviour == "silent":
            return
        refuses = {
            "refusing": True,
            "refusing reads": request.type == "get",
            "answering once": self.has_answered,
            "dead after a restart": self.has_restarted,
            "late after a restart": self.is_late,
        }
        if refuses.get(behaviour):
            return self.reply_error(request, 10, "not supported")
        self.role, self.epoch, self.has_answered = "leader", 1 + self.has_restarted, True
        if request.type == "put":
            self.value = request["value"]
        self.append(self.value)
        self.log.append(self.value)
        self.applied += 1
        self.sync()
        self.note("served")
        self.reply(request, {"type": request.type + "_ok", "value": self.value})

run(Store)
"#;

const SCENARIO: &str = r#"format = 1
title = "A store"
protocol = "process"
command = "python3 node.py"
nodes = 1
stop_at = "500ms"
clients = { count = 1, keys = 1, think = "20ms", timeout = "50ms", patience = "50ms", mix = { put = 1, get = 1 } }
"#;

const RESTART: &str = r#"plan = [{ at = "100ms", crash = "n1" }, { name = "restart", at = "101ms", restart = "n1" }]"#;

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
seeds = 2
hints = { symptom = "a", rule = "b", event = "c", source = "d" }
"#;

/// A kind of property.
struct Property {
    /// Its name in reports.
    name: &'static str,
    /// Its lines in the scenario.
    lines: [&'static str; 2],
    /// The useless nodes that it must notice, beside those that never serve.
    notices: &'static [&'static str],
    /// The further ways that can judge it.
    ways: &'static [&'static str],
}

const NEVER_SERVING: [&str; 3] = ["refusing", "silent", "never starting"];
const DYING: &[&str] = &["answering once", "dead after a restart"];

const PROPERTIES: [Property; 12] = [
    Property {
        name: "Election Safety",
        lines: [RESTART, r#"check.always = ["Election Safety"]"#],
        notices: &[],
        ways: &[HUNT],
    },
    Property {
        name: "linearizable (kv)",
        lines: ["", r#"check.history.linearizable = "kv""#],
        notices: &["refusing reads", "answering once"],
        ways: &[HUNT, CHECK, "orrery explore s.toml --operations 2"],
    },
    Property {
        name: "serves again",
        lines: [
            RESTART,
            r#"check.goals = [{ name = "serves again", when = "note served", after = "restart" }]"#,
        ],
        notices: DYING,
        ways: &[HUNT],
    },
    Property {
        name: "serves in time",
        lines: [
            RESTART,
            r#"check.goals = [{ name = "serves in time", when = "note served", after = "restart", within = "200ms" }]"#,
        ],
        notices: &["dead after a restart", "late after a restart"],
        ways: &[HUNT],
    },
    Property {
        name: "keeps serving",
        lines: [
            RESTART,
            r#"check.goals = [{ name = "keeps serving", when = "note served", within = "200ms", recurs = true }]"#,
        ],
        notices: DYING,
        ways: &[HUNT],
    },
    Property {
        name: "the new version runs",
        lines: [
            r#"plan = [{ at = "100ms", upgrade = "n1" }]"#,
            r#"new_version.command = "python3 new.py""#,
        ],
        notices: &[],
        ways: &[HUNT],
    },
    Property {
        name: "agreement (log)",
        lines: [RESTART, r#"check.agree = { log = "log" }"#],
        notices: &[],
        ways: &[HUNT, "orrery explore s.toml --operations 2"],
    },
    Property {
        name: "durable (log)",
        lines: [RESTART, r#"check.durable = ["log"]"#],
        notices: &[],
        ways: &[HUNT, "orrery explore s.toml --operations 2 --crashes 1"],
    },
    Property {
        name: "agreement (value at applied)",
        lines: [RESTART, r#"check.agree = { state = "value", applied = "applied" }"#],
        notices: &[],
        ways: &[HUNT],
    },
    Property {
        name: "one leader per epoch",
        lines: [RESTART, r#"check.one_per_epoch = "leader""#],
        notices: &[],
        ways: &[HUNT],
    },
    Property {
        name: "leader completeness (log)",
        lines: [RESTART, r#"check.leader_has_committed = { log = "log", committed = "applied" }"#],
        notices: &[],
        ways: &[HUNT],
    },
    Property {
        name: "never decreases (applied)",
        lines: [RESTART, r#"check.never_decreases = "applied""#],
        notices: &[],
        ways: &[HUNT],
    },
];

/// The ways to get a verdict. Each exits with 0 for a pass.
const WAYS: [&str; 6] = [
    "orrery run s.toml",
    "orrery sweep s.toml --seeds 0..2 --jobs 1",
    "rm -f all; orrery sweep s.toml --seeds 0..2 --jobs 1 --progress all; orrery merge all",
    "orrery compare s.toml --vary nodes=1 --seeds 0..2 --jobs 1",
    "orrery export screen s.toml --to end | grep -E '✓ (Safe|pass)'",
    "cp *.py work && cd work && orrery test",
];
const CHECK: &str = "orrery export edn s.toml >h.edn; orrery check h.edn --model kv";
/// A hunt never passes. The nearest is to find nothing, and not to name the property as unchecked.
const HUNT: &str = "orrery hunt s.toml --events 100 --jobs 1 --out found.toml >hunt; \
    grep '^nothing found' hunt && ! grep -F \"left out: $NAME\" hunt | grep -v 'whole runs checked it'";

/// Requires that each way passes a correct node, or that none passes a useless one.
fn cross(is_correct: bool) {
    let mut wrong = vec![];
    for (row, property) in PROPERTIES.iter().enumerate() {
        let folder = prepare(property, if is_correct { "correct-nodes" } else { "useless-nodes" });
        let nodes =
            if is_correct { vec!["correct"] } else { [&NEVER_SERVING, property.notices].concat() };
        let is_upgrade = property.lines[1].starts_with("new_version");
        for (column, node) in nodes.into_iter().enumerate() {
            folder.write(
                if is_upgrade { "new.py" } else { "node.py" },
                &NODE.replace("BEHAVIOUR", node),
            );
            let ways = [&WAYS, property.ways].concat();
            // The sample tries each node on each property in one way, and the ways take turns.
            let sample = [ways[(row + column) % ways.len()]];
            for way in crate::sample(&sample[..], &ways) {
                // A file does not say whether its writes were meant to succeed. Its one read shows that they had no effect.
                if *way == CHECK && node == "answering once" {
                    continue;
                }
                let line = format!("NAME='{}'; ({way}) 2>&1; echo exit $?", property.name);
                let text = folder.run(&line, 0, &[]);
                if text.ends_with("exit 0\n") != is_correct {
                    wrong.push(format!("{node}, {}: {way}\n{text}", property.name));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// A folder with a correct node, the scenario, and the working folder of an assignment that has this scenario.
fn prepare(property: &Property, name: &str) -> Folder {
    let folder = Folder::python(name);
    folder.write("node.py", NODE);
    folder.write("s.toml", &format!("{SCENARIO}{}\n", property.lines.join("\n")));
    folder.run("mkdir -p store/tests && grep -v ^command s.toml >store/tests/s.toml", 0, &[]);
    folder.write("store/assignment.toml", ASSIGNMENT);
    folder.write("store/handout.md", "# A store\n");
    folder.run("orrery assignment start ./store --in python --out work", 0, &[]);
    folder
}

#[test]
#[ignore = "needs an optimised build"]
fn no_useless_program_passes() {
    cross(false);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_correct_program_passes() {
    cross(true);
}

#[test]
fn a_run_is_unknown_if_it_ends_before_the_evidence() {
    let folder = Folder::python("ends-before-evidence");
    folder.write("node.py", &NODE.replace("BEHAVIOUR", "answering once"));
    let goal =
        r#"check.goals = [{ name = "g", when = "note served", within = "1s", recurs = true }]"#;
    folder.write("s.toml", &format!("{SCENARIO}{goal}"));
    folder.run("orrery run s.toml", 3, &["before it had to recur"]);

    let plan = r#"plan = [{ at = "100ms", crash = "n1" }, { at = "200ms", upgrade = "n1" }]"#;
    folder.write("s.toml", &format!("{SCENARIO}{plan}\nnew_version = {{}}\ncheck.history = {{}}"));
    folder.run("orrery run s.toml", 3, &["never started", "upgrades 1"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_program_that_forgets_its_log_fails() {
    let folder = Folder::python("forgets-its-log");
    folder.write("s.toml", &format!("{SCENARIO}{RESTART}"));
    folder.write("node.py", &NODE.replace("list(journal)", "[]"));
    folder.run("orrery run s.toml --set check.durable=log", 1, &["before its crash"]);
    folder.run("orrery run s.toml --set check.durable=epoch", 1, &["had `epoch` = 1"]);
    folder.run("orrery run s.toml --set check.agree.log=log", 1, &["earlier, n1 decided"]);
    folder.run("orrery run s.toml --set check.durable=lgo 2>&1", 2, &["no field `lgo`"]);
}

/// A node that does nothing keeps such a rule. But one that lacks its field must not.
#[test]
#[ignore = "needs an optimised build"]
fn no_way_passes_a_forbidden_state_or_a_missing_field() {
    let rules = [
        ("check.never = 'len(n1.log) > 1'", false),
        ("check.never = 'len(n1.lgo) > 1'", false),
        ("check.never = 'len(n1.log) > 999'", true),
    ];
    for (rule, passes) in &rules {
        let property = Property { name: "never", lines: ["", rule], notices: &[], ways: &[] };
        let folder = prepare(&property, "never-in-programs");
        for way in WAYS.iter().chain(&["orrery explore s.toml --operations 2"]) {
            let text = folder.run(&format!("({way}) 2>&1; echo exit $?"), 0, &[]);
            assert_eq!(text.ends_with("exit 0\n"), *passes, "{rule}: {way}\n{text}");
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn no_way_passes_a_violated_rule_that_is_ignored() {
    for (most, passes) in [(1, false), (999, true)] {
        let rule = format!("check.never = 'len(n1.log) > {most}'").leak();
        let name = format!("never len(n1.log) > {most}").leak();
        let ignore = format!("check.ignore = ['{name}']").leak();
        let property = Property { name, lines: [ignore, rule], notices: &[], ways: &[] };
        let folder = prepare(&property, "ignored-in-programs");
        for way in WAYS.iter().chain(&[HUNT, "orrery explore s.toml --operations 2"]) {
            let text = folder.run(&format!("NAME='{name}'; ({way}) 2>&1; echo exit $?"), 0, &[]);
            assert_eq!(text.ends_with("exit 0\n"), passes, "{name}: {way}\n{text}");
        }
    }
}

/// The nodes do not replicate. So their logs are equal at the start, and differ once only one of them has served.
#[test]
#[ignore = "needs an optimised build"]
fn no_way_passes_nodes_that_were_equal_only_at_the_start() {
    for (field, passes) in [("log", false), ("is_late", true)] {
        let goal = format!(
            "check.goals = [{{ name = 'equal', converge = ['{field}'] }}]\ncheck.history = {{}}"
        )
        .leak();
        let property = Property { name: "equal", lines: [RESTART, goal], notices: &[], ways: &[] };
        let folder = prepare(&property, "convergence-in-programs");
        folder.run("sed -i.old 's/^nodes = 1/nodes = 2/' s.toml store/tests/s.toml", 0, &[]);
        folder.write("node.py", &NODE.replace(r#""leader""#, r#""server""#));
        folder.run("rm -r work && orrery assignment start ./store --in python --out work", 0, &[]);
        for way in WAYS.iter().map(|way| way.replace("nodes=1", "nodes=2")) {
            let text = folder.run(&format!("({way}) 2>&1; echo exit $?"), 0, &[]);
            assert_eq!(text.ends_with("exit 0\n"), passes, "{field}: {way}\n{text}");
        }
    }
}
