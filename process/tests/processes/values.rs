//! The verdicts on the values, names and roles of programs.

use super::support::Folder;

const SCENARIO: &str = "format = 1\ntitle = 'T'\nnodes = 2\nstop_at = '1s'\nknobs = false";

const PROGRAM: &str = r#"
import random
from decimal import Decimal
from orrery import Node, run

class Mine(Node):
    def on_start(self, journal: list) -> None:
        START
        self.set_timer("later", 0.1 if self.id == "n1" else 0.3)

    def on_timer(self, name: str) -> None:
        LATER

run(Mine)
"#;

/// A line of `[check]`, the exit code, and a part of the output.
type Row<'a> = (&'a str, i32, &'a str);

/// Runs two Python nodes that execute `start`, and `later` at a timer.
#[track_caller]
fn python(name: &str, start: &str, later: &str, rows: &[Row<'_>]) -> Folder {
    let folder = Folder::python(&format!("values-{name}"));
    folder.write("node.py", &PROGRAM.replace("START", start).replace("LATER", later));
    check(&folder, "protocol = 'process'\ncommand = 'python3 node.py'", rows);
    folder
}

#[track_caller]
fn check(folder: &Folder, keys: &str, rows: &[Row<'_>]) {
    for (line, code, part) in rows {
        folder.write("s.toml", &format!("{SCENARIO}\n{keys}\n[check]\n{line}"));
        folder.run("orrery run s.toml", *code, &[part]);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_leader_has_won_its_epoch_even_if_its_sync_never_ends() {
    for (epoch, code) in [("1", 1), ("int(self.id[1])", 0)] {
        let later =
            format!("self.role = 'leader'; self.epoch = {epoch}; self.append(0); self.sync()");
        let folder = python("syncing-leader", "pass", &later, &[]);
        let rows = [
            ("", code, "Election Safety"),
            ("always = []\none_per_epoch = 'leader'", code, "one leader per epoch"),
        ];
        for interruption in [
            "disk.sync = '50ms'\nplan = [{ at = '110ms', crash = 'n1' }]",
            "disk.sync = '50ms'\nplan = [{ at = '310ms', crash = 'n2' }]",
            "disk.sync = '5s'",
        ] {
            let keys = format!("protocol = 'process'\ncommand = 'python3 node.py'\n{interruption}");
            check(&folder, &keys, &rows);
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn fractions_and_long_integers_are_numbers() {
    let rows = [
        ("never = 'any(x < -2.25)'", 1, "n1 has x = -2.5"),
        ("never = 'any(x < -2.5 or x + 0.1 > 10.1 or large < 99.5 or large > endless)'", 0, "pass"),
        ("never_decreases = 'x'", 1, "lowered `x` to -2.5"),
    ];
    let start = "self.x = 10; self.large = 10**60; self.endless = float('inf')";
    python("fractions", start, "self.x -= 12.5", &rows);
}

#[test]
fn a_comparison_that_cannot_be_made_decides_no_rule() {
    let rows = [
        ("never = 'any(not x > 0)'", 3, "`x > 0` cannot compare [1] with 0"),
        ("never = 'any(y < 0.5)'", 3, "<Decimal>"),
        ("never = 'any(y < 0.5 or x = 1)'", 1, "fail"),
    ];
    python("undecided-rules", "self.x = 1; self.y = Decimal(1)", "self.x = [1]", &rows);
}

#[test]
fn a_comparison_that_cannot_be_made_decides_no_goal() {
    let rows = [
        ("goals = [{ name = 'g', when = 'n1.up and not n1.x > 0' }]", 3, r#""one" with 0"#),
        ("goals = [{ name = 'g', when = 'n1.x > 0', within = '1ms', stays = true }]", 3, "one"),
        ("goals = [{ name = 'g', when = 'n1.x = 2' }]", 1, "did not happen"),
    ];
    python("undecided-goals", "self.x = 1", "self.x = 'one'", &rows);
}

#[test]
#[ignore = "needs an optimised build"]
fn other_runs_do_not_make_up_for_an_undecided_one() {
    let later = "self.x = 'low' if random.random() < 0.1 else 2";
    for line in ["never = 'any(x < 0)'", "never_decreases = 'x'"] {
        let folder = python("undecided-sweep", "self.x = 1", later, &[(line, 0, "pass")]);
        folder.run("orrery sweep s.toml --seeds 0..30", 3, &["cannot"]);
        folder.run("orrery hunt s.toml --events 1000 --jobs 1; true", 0, &["cannot"]);
        let folder =
            python("undecided-search", "self.x = 1", "self.x = [2]", &[(line, 3, "cannot")]);
        folder.run("orrery explore s.toml --timers 2", 3, &["cannot"]);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn no_element_of_a_vector_clock_may_fall() {
    let rows = [
        ("never_decreases = ['x', 'z.elementwise']", 0, "pass"),
        ("never_decreases = 'x.elementwise'", 1, "lowered `x` to [1, 0]"),
        ("never_decreases = 'y'", 1, "lowered `y`"),
    ];
    let start = "self.x = [0, 5]; self.y = {'n1': 0, 'n2': 5}; self.z = []";
    python("clocks", start, "self.x = [1, 0]; self.y = {'n1': 1}; self.z = [0, 1]", &rows);
}

#[test]
fn a_name_that_never_occurred_gets_those_that_did() {
    let rows = [
        ("never = 'note comitted'", 3, "did you mean `committed`?"),
        ("never = 'note uncommitted'", 0, "never occurred, only committed"),
        ("never = 'become leader'", 3, "no node ever had a `role`"),
    ];
    python("names", "pass", "self.note('committed')", &rows);
}

#[test]
#[ignore = "needs an optimised build"]
fn the_letter_case_of_a_role_does_not_matter() {
    let rows = [
        ("never = 'timer later on n2 then become Primary on n2 then Primary.up'", 1, "fail"),
        ("one_per_epoch = 'Primary'", 1, "n1 was Primary in epoch 0"),
        (r#"never = 'count(role = "primery") > 1'"#, 3, "did you mean `primary`?"),
    ];
    python("roles", "pass", "self.role = 'Primary'", &rows);
}

#[test]
fn a_role_may_be_handed_on_without_epochs() {
    let later = "self.role = 'leader' if name == 'later' else 'idle'; self.set_timer('end', 0.1)";
    let line = "one_per_epoch = 'leader'";
    python("no-epochs", "pass", later, &[(line, 3, "reported no epoch")]);
    python("one-epoch", "self.epoch = 1", later, &[(line, 1, "Election Safety, one leader")]);
}

/// Runs a shell on two machines.
#[track_caller]
fn linux(name: &str, command: &str, plan: &str, rows: &[Row<'_>]) {
    let roles = r"{ leader = 'leads ?(\d+)?', follower = 'follows ?(\d+)?' }";
    let keys = format!(
        "protocol = 'linux'\ncommand = '''{command}; sleep 9'''\nparameters.roles = {roles}\nplan = [{plan}]"
    );
    check(&Folder::python(&format!("values-{name}")), &keys, rows);
}

#[test]
#[ignore = "needs tracing"]
fn each_printed_role_counts() {
    let line = "one_per_epoch = 'leader'";
    let brief = r"printf 'leads 0\nleads {n}\nfollows 3\n'";
    linux("brief", brief, "", &[(line, 1, "Election Safety, one leader")]);
    let goal = "goals = [{ name = 'g', when = 'become leader #2' }]";
    let correct = r"printf 'leads {n}\nfollows 3\n'";
    linux("brief-twin", correct, "", &[(line, 0, "pass"), (goal, 0, "pass")]);
    linux("unnumbered", "echo follows 1; echo leads", "", &[(line, 3, "reported no epoch")]);
}

#[test]
#[ignore = "needs tracing"]
fn an_epoch_that_is_not_printed_is_not_zero() {
    let line = "never_decreases = 'epoch'";
    let rows = [(line, 0, "pass"), ("never = 'any(epoch = 0)'", 0, "pass")];
    let begin = "sleep 0.1; echo follows 3; sleep 0.1; echo follows; sleep 0.1";
    linux("rising", &format!("{begin}; echo follows 4"), "", &rows);
    linux("falling", &format!("{begin}; echo follows 2"), "", &[(line, 1, "to 2")]);
    let brief = format!(r"{begin}; printf 'follows 2\nfollows 4\n'");
    linux("falling-briefly", &brief, "", &[(line, 1, "to 2")]);

    let plan = "{ at = '400ms', crash = 'n1' }, { at = '500ms', restart = 'n1' }";
    for (restored, code) in [(3, 0), (4, 0), (0, 1)] {
        let command = format!(
            "sleep 0.1; if [ -f term ]; then cat term; else echo follows {restored} >term; sync; echo follows 3; fi"
        );
        linux("durable", &command, plan, &[("durable = 'epoch'", code, "durable (epoch)")]);
    }
}

#[test]
fn a_python_node_can_import_an_extension_that_makes_its_functions_late() {
    let node = "import sys
from orrery import Node, run

class Extension:
    __dict__ = property(lambda self: {f'f{n}': [].append for n in range(1000)})

    def __setattr__(self, name, value):
        raise AttributeError(name)

sys.modules['extension'] = Extension()
run(type('Quiet', (Node,), {}))
";
    let folder = Folder::python("extension");
    folder.write("node.py", node);
    let scenario =
        "format = 1\ntitle = 'An import'\nprotocol = 'process'\nnodes = 1\nstop_at = '1s'";
    folder.write("import.toml", &format!("{scenario}\ncommand = ['python3', 'node.py']"));
    folder.run("orrery run import.toml", 0, &[]);
}

#[test]
fn a_text_may_be_a_version_but_a_float_may_not() {
    let rows = [
        ("never_decreases = 'text'", 3, "cannot be compared"),
        ("never_decreases = 'rises'", 0, "pass"),
        ("never_decreases = 'falls'", 1, "lowered"),
    ];
    let start = "self.text = '3.11'; self.rises = 4.11; self.falls = 2.5";
    python("versions", start, "self.text = '3.9'; self.rises = 4.9; self.falls = 2.25", &rows);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_field_that_never_appears_decides_nothing() {
    let rows = [
        ("never = 'any(not tpyo > 0)'", 3, "no field `tpyo`"),
        ("never = 'count(tpyo > 0) = 0'", 3, "no field `tpyo`"),
        ("never = 'any(not late > 0)'", 1, "fail"),
        ("never = 'any(tpyo > 0 or x = 1)'", 1, "fail"),
        ("goals = [{ name = 'g', when = 'not n1.tpyo > 0' }]", 3, "no field `tpyo`"),
        ("goals = [{ name = 'g', when = 'n1.tpyo > 0' }]", 3, "no field `tpyo`"),
        ("goals = [{ name = 'g', when = 'n1.late > 0' }]", 0, "pass"),
    ];
    python("absent-fields", "self.x = 1", "self.late = 1", &rows);
}
