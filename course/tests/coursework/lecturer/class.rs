//! A temporary folder with a course whose assignment takes one process and one request.

use orrery_course::files;

use crate::support::{Folder, assert_code, both};

pub(super) const SECRET: &str = "0123456789abcdef0123456789abcdef";

const ASSIGNMENT: &str = r#"
format = 1
title = "Echo"
idea = "A node replies."
hours = 1
requests = [{ example = { type = "echo" }, reply = { type = "echo_ok" }, about = "Reply." }]

[[requirements]]
name = "says-it"
title = "The node echoes"
kind = "liveness"
points = 10
scenarios = ["tests/echo.toml"]
seeds = 1
hints = { symptom = "a", rule = "b", event = "c", source = "d" }
"#;

const SCENARIO: &str = r#"
format = 1
title = "One request"
protocol = "process"
nodes = 1
stop_at = "2s"
clients = { count = 1, timeout = "1s", patience = "1s" }
plan = [{ at = "1ms", request = { client = "c1", operation = { type = "echo", echo = 1 } } }]

[parameters]
workload = "echo"
services = false
availability = "total"
"#;

const FIXED_REQUEST: &str =
    "[[harmless]]\nwhy = 'One request is enough here.'\ncheats = ['public replies']\n";

const NODE: &str = r#"
import os, random
from orrery import Node, run

class Mine(Node):
    def on_request(self, request):
        STATEMENT
        self.reply(request, {"type": "echo_ok", "echo": request["echo"]})

run(Mine)
"#;

/// Allows grading, so that the tests also run on a system with gaps.
const WITH_GAPS: &str = r#"orrery() {
    if [ "$1" = grade ]; then set -- "$@" --allow-unisolated; fi; command orrery "$@"
}"#;

/// A node that executes `statement` before its correct reply.
pub(super) fn node(statement: &str) -> String {
    NODE.replace("STATEMENT", statement)
}

pub(super) struct Class(Folder);

impl Class {
    pub(super) fn empty() -> Self {
        Self(Folder::private())
    }

    /// A course with these settings, and the assignment `mini`.
    pub(super) fn new(settings: &str) -> Self {
        let class = Self::empty();
        class.write(
            "course.toml",
            format!(
                "format = 1\nsecret = \"{SECRET}\"\n{settings}\n[[assignments]]\nname = \"mini\"\n"
            ),
        );
        class.write("mini/assignment.toml", ASSIGNMENT);
        class.write("mini/handout.md", "Reply.");
        class.write("mini/tests/echo.toml", SCENARIO);
        class.write("mini/solutions/reference.py", node("pass"));
        class.write("mini/solutions/mutants.toml", FIXED_REQUEST);
        class
    }

    /// A course without hidden seeds, in which each day after 1 March 2027 costs 10 %. Whoever has no time is punctual.
    pub(super) fn with_due_date() -> Self {
        let class = Self::new("hidden_factor = 0\nlate_cost = 10");
        class.append("course.toml", "due = 2027-03-01T23:59:00+01:00");
        class.write("in/mini/times.csv", "student,time\n");
        class
    }

    /// Writes a correct node among the submissions.
    pub(super) fn upload(&self, path: &str) {
        self.write(&format!("in/mini/{path}"), node("pass"));
    }

    /// Writes a gradebook of Canvas as the roster.
    pub(super) fn write_gradebook(&self, heading: &str, [ann, bo, cy]: [&str; 3]) {
        let text = format!(
            "Student,ID,SIS User ID,SIS Login ID,Section,{heading}\nPoints Possible,,,,,10.00\n\
             \"Ash, Ann\",11,,ann,A,{ann}\n\"Birch, Bo\",12,,bo,A,{bo}\n\"Cedar, Cy\",13,,cy,A,{cy}\n"
        );
        self.write("roster.csv", text);
    }

    pub(super) fn canvas_marks(&self) -> Vec<String> {
        let text = self.read("marks/canvas.csv");
        text.lines().skip(2).map(|line| line.rsplit(',').next().unwrap().into()).collect()
    }

    /// Grades, asserts the exit code and the rows of `marks.csv` with `|` between them, and returns the output.
    #[track_caller]
    pub(super) fn assert_marks(&self, code: u8, rows: &str) -> String {
        let (printed, marks) = (self.exits(code, "orrery grade in"), self.read("marks/marks.csv"));
        assert_eq!(marks.lines().skip(1).collect::<Vec<_>>().join("|"), rows, "{printed}");
        printed
    }

    pub(super) fn submit(&self, student: &str, statement: &str) {
        self.write(&format!("in/mini/{student}/node.py"), node(statement));
        self.write(&format!("in/mini/{student}/orrery.py"), orrery_process::libraries::PYTHON);
    }

    pub(super) fn path(&self, name: &str) -> String {
        self.0.join(name).display().to_string()
    }

    pub(super) fn write(&self, path: &str, content: impl Into<Vec<u8>>) {
        files::write(&self.0.current, &[(path.into(), content.into())].into()).unwrap();
    }

    /// Writes a wheel for `platform`, with a short script as the program.
    pub(super) fn write_wheel(&self, path: &str, platform: &str) {
        let wheel =
            format!("Wheel-Version: 1.0\nRoot-Is-Purelib: false\nTag: py3-none-{platform}\n");
        let files = [
            ("data/scripts/orrery", "#!/bin/sh\nexec orrery \"$@\"\n"),
            ("dist-info/METADATA", "Metadata-Version: 2.1\nName: orrery-lab\nVersion: 1.0\n"),
            ("dist-info/RECORD", ""),
            ("dist-info/WHEEL", &wheel),
        ];
        let files = files.map(|(path, text)| (format!("orrery_lab-1.0.{path}"), text.into()));
        self.write(path, orrery_course::zip::pack(&files.into()));
    }

    pub(super) fn read(&self, path: &str) -> String {
        self.0.read(path)
    }

    pub(super) fn append(&self, path: &str, text: &str) {
        self.write(path, self.read(path) + text + "\n");
    }

    /// Runs a script that must succeed, and returns both of its streams.
    #[track_caller]
    pub(super) fn shell(&self, script: &str) -> String {
        let start = if orrery_course::grading::gaps().is_empty() { "" } else { WITH_GAPS };
        let mut shell = self.0.sh();
        shell.args(["-ec", &format!("exec 2>&1\n{start}\n{script}")]);
        let output = shell.env("PATH", &*crate::python::PATH).output().unwrap();
        assert_code(&output, 0, script);
        both(&output)
    }

    #[track_caller]
    pub(super) fn exits(&self, code: u8, command: &str) -> String {
        self.shell(&format!("set +e; {command}; [ $? = {code} ]"))
    }

    #[track_caller]
    pub(super) fn grade(&self) -> String {
        self.shell("orrery grade in")
    }

    /// Asserts that a student has no points, and that both the page and the notes give the reason.
    #[track_caller]
    pub(super) fn assert_nothing_for(&self, student: &str, reason: &str) {
        assert_has(&self.read("marks/marks.csv"), &format!("\n{student},0,0\r"));
        assert_has(&self.read(&format!("marks/students/{student}/marks.md")), reason);
        assert_has(&self.shell(&format!("grep '/{student}: ' marks/notes.txt")), reason);
    }
}

#[track_caller]
pub(super) fn assert_has(text: &str, part: &str) {
    assert!(crate::support::has(text, part), "`{part}` is not in:\n{text}");
}
