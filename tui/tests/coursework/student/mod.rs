//! The commands for students and authors, each test in an empty folder.

mod authoring;
mod beginners;
mod debugging;
mod files;
mod kinds;
mod pages;
mod replies;
mod working;

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use orrery_course::files::{Files, Scratch};
use serde_json::Value as Json;

/// A temporary folder, and the current folder within it.
struct Desk {
    current: PathBuf,
    _root: Scratch,
}

impl Desk {
    fn new() -> Self {
        let root = Scratch::with(&Files::new()).unwrap();
        Self { current: root.path().into(), _root: root }
    }

    /// Starts an assignment, and changes to its working folder.
    fn start(mut self, arguments: &str) -> Self {
        self.run(&format!("assignment start {arguments} --out work"), 0);
        self.current.push("work");
        self
    }

    /// A desk with the author's template in the folder `mine`.
    fn with_template() -> Self {
        let desk = Self::new();
        desk.run("new assignment mine", 0);
        desk
    }

    fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_orrery"));
        command.args(arguments.split_whitespace()).current_dir(&self.current);
        command.env("PATH", &*crate::python::PATH);
        command
    }

    /// Runs Orrery, checks its exit code, and returns both of its outputs.
    #[track_caller]
    fn run(&self, arguments: &str, code: i32) -> String {
        let output = self.command(arguments).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(output.status.code(), Some(code), "orrery {arguments}\n{text}");
        text
    }

    #[track_caller]
    fn says(&self, arguments: &str, code: i32, expected: &str) {
        let text = self.run(arguments, code);
        assert!(text.contains(expected), "orrery {arguments} lacks `{expected}`:\n{text}");
    }

    /// The outcome of one requirement that loses points.
    #[track_caller]
    fn failing(&self, arguments: &str) -> Json {
        let text = self.run(&format!("test {arguments} --json"), 1);
        serde_json::from_str::<Json>(&text).expect(&text)["requirements"][0].take()
    }

    #[track_caller]
    fn replays(&self, token: &Json, expected: &str) {
        self.says(&format!("replay {}", token.as_str().unwrap()), 1, expected);
    }

    fn read(&self, path: &str) -> String {
        fs::read_to_string(self.current.join(path)).unwrap()
    }

    fn write(&self, path: &str, text: &str) {
        orrery_course::files::write(&self.current, &[(path.into(), text.into())].into()).unwrap();
    }

    /// Replaces the first occurrence of `old`.
    #[track_caller]
    fn edit(&self, path: &str, old: &str, new: &str) {
        let text = self.read(path);
        assert!(text.contains(old), "{path} lacks `{old}`");
        self.write(path, &text.replacen(old, new, 1));
    }
}
