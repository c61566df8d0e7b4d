//! Leads from a test, which cannot stop, to the command that can.

use std::io;
use std::path::Path;

use orrery_course::assignment::Answer;
use orrery_course::{Language, Outcome, Results, Submission, WorkingFolder};
use orrery_scenarios::{Override, Token};

use crate::environment;
use crate::output::{Output, Tone};

const LIBRARIES: [&str; 4] = ["orrery.py", "Node.java", "orrery/orrery.go", "src/orrery.rs"];

/// What a test says about debuggers.
#[derive(Default)]
pub(super) struct Advice {
    /// A sentence on the breakpoints in the code.
    pub note: Option<String>,
    /// The command that replays a node of the run that is shown, or of the first run if there is only a note.
    command: Option<String>,
}

impl Advice {
    pub(super) fn of(folder: &WorkingFolder, results: &Results) -> Self {
        let has_library = LIBRARIES.iter().any(|file| folder.path.join(file).is_file());
        if folder.assignment.answer != Answer::Node || !has_library {
            return Self::default();
        }
        let note = note(folder);
        let failure = results.first_failing().and_then(|outcome| outcome.failure.as_ref());
        let mut token = failure
            .and_then(|it| it.saved.as_ref().map(|run| &run.token).or(it.token.as_ref()).cloned());
        if token.is_none() && note.is_some() {
            let outcome = results.first_failing().or(results.requirements.last());
            token = outcome.and_then(|outcome| first_run(folder, outcome));
        }
        let command = token.map(|it| format!("{} replay {it} --debug", environment::command()));
        Self { note, command }
    }

    pub(super) fn rows(&self) -> usize {
        self.note.iter().chain(&self.command).count()
    }

    /// Prints it among commands whose labels have this width.
    pub(super) fn print(&self, width: usize, output: &mut Output) -> io::Result<()> {
        if let Some(command) = &self.command {
            output.line(format!("  {:width$} {command}", "replay:"))?;
        }
        if let Some(note) = &self.note {
            output.line(format!("  {:width$} {}", "", output.paint(Tone::Doubtful, note)))?;
        }
        Ok(())
    }
}

/// The token of a requirement's first run in Python.
fn first_run(folder: &WorkingFolder, outcome: &Outcome) -> Option<String> {
    let requirement = folder.assignment.requirement(&outcome.name).ok()?;
    let scenario = folder.assignment.scenario(requirement.scenarios.first()?).ok()?;
    // Each of these groups may run another file.
    if !scenario.groups_without_command().is_empty() {
        return None;
    }
    let mut overrides = requirement.set.clone();
    overrides.push(Override { key: "command".into(), value: Language::Python.command().into() });
    Some(Token::of(&scenario, 0, &overrides, &[]).to_string())
}

fn note(folder: &WorkingFolder) -> Option<String> {
    let mut places = vec![];
    for (path, content) in Submission::open(&folder.path).ok()?.files {
        if Path::new(&path).extension().is_none_or(|extension| extension != "py") {
            continue;
        }
        for (number, line) in (1..).zip(String::from_utf8_lossy(&content).lines()) {
            if calls(line, "pdb.set_trace(") || calls(line, "ipdb.set_trace(") {
                return Some(format!(
                    "set_trace() at {path}:{number} blocks a test: write breakpoint()."
                ));
            }
            if calls(line, "breakpoint(") {
                places.push(format!("{path}:{number}"));
            }
        }
    }
    if places.is_empty() {
        return None;
    }
    Some(format!("Tests skip breakpoint() at {}. A replay stops there.", places.join(", ")))
}

/// Whether a statement of the line begins with `call`.
fn calls(line: &str, call: &str) -> bool {
    let code = line.split('#').next().unwrap_or_default();
    code.split([';', ':']).any(|statement| statement.trim_start().starts_with(call))
}
