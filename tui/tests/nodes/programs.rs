//! The rows of programs, on the command line.
#![cfg(unix)]

use super::table::{Cell, check_cells, check_row};
use crate::processes::support::Folder;

const WORLD: &str = "stop_at = '1s'\nlink.latency = { uniform = '1ms..50ms' }";
const NEVER: &str = "check.never = 'any(latest < count)'";
const PROCESS: &str = "protocol = 'process'";

struct Row {
    folder: Folder,
    /// The first lines of its scenarios.
    head: &'static str,
    /// It takes the argument `right` or `wrong`.
    command: &'static str,
}

impl Row {
    fn new(name: &str, head: &'static str, command: &'static str) -> Self {
        let folder = Folder::new(&format!("nodes-{name}"), "tui/tests/nodes/fixtures");
        folder.run("cp \"$ROOT\"/process/libraries/python/orrery.py .", 0, &[]);
        Self { folder, head, command }
    }

    /// Writes `right.toml` and `wrong.toml`, with these words in place of `TWIN`.
    fn write(&self, lines: &str) {
        for twin in ["right", "wrong"] {
            let lines = lines.replace("COMMAND", self.command).replace("TWIN", twin);
            let text = format!("{}\n{WORLD}\nnodes = 2\n{lines}", self.head);
            self.folder.write(&format!("{twin}.toml"), &text);
        }
    }

    /// Runs a tool on both twins. The right one must give this exit code.
    fn twins(&self, tool: &str, code: i32) -> Cell {
        let text = self.folder.run(&format!("orrery {tool} wrong.toml; echo code $?"), 0, &[]);
        if text.contains("code 2") {
            assert!(crate::support::has(&text, "cannot be copied"), "{text}");
            return Err(text);
        }
        assert!(text.contains("code 1") && text.contains("never "), "{text}");
        self.folder.run(&format!("orrery {tool} right.toml"), code, &[]);
        Ok(())
    }

    fn try_tool(&self, tool: &str) -> Cell {
        let Self { folder, command, .. } = self;
        self.write(&format!("command = 'COMMAND TWIN'\n{NEVER}"));
        match tool {
            "sweep" => self.twins("sweep --seeds 0..2", 0)?,
            "shrink" => {
                folder.run("orrery shrink wrong.toml --max-runs 5 --out saved.toml", 0, &[]);
                folder.run("orrery run saved.toml", 1, &["latest < count"]);
                // With its saved events, a pass would take a search of a hundred runs near them.
                folder.run(r"sed '/^\[saved\]/,$d' saved.toml > plain.toml", 0, &[]);
                folder.run(&format!("orrery run plain.toml --command '{command} right'"), 0, &[]);
            }
            "debugger" => {
                let screen =
                    |twin| format!("orrery export screen {twin}.toml --keys '<Left><Right>'");
                folder.run(&screen("wrong"), 0, &["latest", "violat"]);
                assert!(!folder.run(&screen("right"), 0, &["latest"]).contains("violat"));
            }
            // With `--vary`, the scenario's own run does not come first.
            "hunt" => self.twins("hunt --events 60 --vary stop_at=1s,2s", 3)?,
            "explore" => {
                // Otherwise many ordinary runs would follow the search.
                self.write(&format!("one_seed = true\ncommand = 'COMMAND TWIN'\n{NEVER}"));
                // The adapter for Maelstrom's nodes does not say whether they draw random numbers.
                let code = if self.head == PROCESS { 0 } else { 3 };
                self.twins("explore --timers 0", code)?;
            }
            "invariants" => {
                self.write("command = 'COMMAND TWIN'\ncheck.never_decreases = 'latest'");
                self.twins("run", 0)?;
            }
            "groups" => {
                self.write(
                    "groups = { right.command = 'COMMAND right', wrong.command = 'COMMAND wrong' }
                    check.groups.TWIN.never_decreases = 'latest'",
                );
                self.twins("run", 0)?;
            }
            "upgrades" => {
                self.write(&format!(
                    "command = 'COMMAND right'\nnew_version.command = 'COMMAND TWIN'\n{NEVER}
                    plan = [{{ at = '200ms', upgrade = 'n1' }}, {{ at = '400ms', upgrade = 'n2' }}]"
                ));
                self.twins("sweep --seeds 0..2", 0)?;
            }
            "assignments" => self.assignment(),
            _ => panic!("`{tool}` has no test"),
        }
        Ok(())
    }

    /// The lecturer's program is one group, and the solution the other.
    fn assignment(&self) {
        let file = self.command.rsplit(' ').next().unwrap();
        self.write(
            "groups = { given.command = 'COMMAND right', own = {} }
            check.groups.own.never_decreases = 'latest'
            check.goals = [{ name = 'heard', when = 'all(count == 3)' }]",
        );
        let line = format!(
            "mkdir -p task/tests task/solutions && cp assignment.toml task && echo Task > task/handout.md &&
            cp right.toml task/tests/s.toml && cp {file} orrery.py task/tests &&
            cp {file} task/solutions/reference.py && cp {file} task/solutions/wrong.py &&
            orrery new assignment task --check"
        );
        self.folder.run(&line, 0, &[]);
    }
}

/// Like [`check_row`], for a node whose runs are slow. It tries only the tools of `sample`, unless the tests have their full sizes.
pub(super) fn check_long_row(node: &str, sample: &[&str], try_tool: impl Fn(&str) -> Cell) {
    check_cells(node, &|tool| crate::tests_all() || sample.contains(&tool), try_tool);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_process() {
    let row = Row::new("process", PROCESS, "python3 node.py");
    check_row("`process`", |tool| row.try_tool(tool));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_node_for_maelstrom() {
    let row =
        Row::new("turns", "protocol = 'process'\nparameters.turns = true", "python3 plain.py");
    check_long_row("Maelstrom, with `--turns`", &["sweep", "debugger", "explore"], |tool| {
        row.try_tool(tool)
    });
}

#[test]
#[ignore = "needs an optimised build"]
fn a_group_runs_the_students_file_of_its_name() {
    let row = Row::new("student", PROCESS, "python3 node.py");
    row.assignment();
    let start = "orrery assignment start ./task --in python --out work";
    let wrong = r#"sed 's/"wrong" in sys.argv/True/' node.py > work/own.py"#;
    row.folder.run(&format!("{start} && {wrong}"), 0, &[]);
    row.folder.run("cd work; orrery test", 1, &["own has lowered"]);
    row.folder.run("cd work; orrery test", 1, &["the run that failed before"]);
    row.folder.run("cp node.py work/own.py; cd work; orrery test", 0, &["1 of 1 points"]);
}

#[test]
#[ignore = "needs Go"]
fn a_module() {
    let row = Row::new("wasm", PROCESS, "node.wasm");
    let build = "cp -R \"$ROOT\"/process/libraries/go/. . && \
        GOOS=wasip1 GOARCH=wasm go build -trimpath -buildvcs=false -o node.wasm .";
    row.folder.run(build, 0, &[]);
    check_row("WebAssembly", |tool| match tool {
        "assignments" => {
            let line = "orrery assignment start echo --in wasm";
            Err(row.folder.run(line, 2, &["write python, java, go or rust"]))
        }
        _ => row.try_tool(tool),
    });
}

#[test]
#[ignore = "needs tracing"]
fn a_machine() {
    let head = r"protocol = 'linux'
        parameters.fields = { latest = 'version (\d+)', count = '(\d+) updates' }";
    let row = Row::new("linux", head, "python3 -S server.py");
    check_row("`linux`", |tool| row.try_tool(tool));
}
