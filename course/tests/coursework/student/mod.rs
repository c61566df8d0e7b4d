//! The commands for students and authors, each test in an empty folder.

mod authoring;
mod beginners;
mod debugging;
mod fairness;
mod files;
mod kinds;
mod pages;
mod replies;
mod working;

use std::ops::Deref;
use std::process::Command;

use serde_json::Value as Json;

use crate::support::{Folder, assert_code, err, out};

/// A folder with the commands of a student.
struct Desk(Folder);

impl Deref for Desk {
    type Target = Folder;

    fn deref(&self) -> &Folder {
        &self.0
    }
}

impl Desk {
    fn new() -> Self {
        Self(Folder::private())
    }

    /// Starts an assignment, and changes to its working folder.
    fn start(mut self, arguments: &str) -> Self {
        self.run(&format!("assignment start {arguments} --out work"), 0);
        self.0.current.push("work");
        self
    }

    /// A desk with the author's template in the folder `mine`.
    fn with_template() -> Self {
        let desk = Self::new();
        desk.run("new assignment mine", 0);
        desk
    }

    /// Gives the copy of the author's template in `folder` fewer runs, unless the tests have their full sizes.
    /// A check makes each run for the reference, and for each wrong solution, cheat and mutant.
    fn shorten_template(&self, folder: &str) {
        if !crate::tests_all() {
            let manifest = format!("{folder}/assignment.toml");
            self.edit(&manifest, "seeds = 3", "seeds = 1");
            self.edit(&manifest, "seeds = 10", "seeds = 4");
            self.edit(&manifest, "count = 4, short = 12", "count = 1, short = 1");
        }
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
        assert_code(&output, code, arguments);
        out(&output) + &err(&output)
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

    /// Replaces the first occurrence of `old`.
    #[track_caller]
    fn edit(&self, path: &str, old: &str, new: &str) {
        let text = self.read(path);
        assert!(text.contains(old), "{path} lacks `{old}`");
        self.write(path, &text.replacen(old, new, 1));
    }
}
