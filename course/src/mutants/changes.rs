//! Lists the changes of a reference. Python parses it.

use std::io::Write;
use std::process::{Command, Stdio};

use serde::Deserialize;

use crate::files::{self, Files};
use crate::{Built, Error};

const REFERENCE: &str = "reference.py";

/// A changed condition, or a deleted line.
#[derive(Deserialize)]
pub(super) struct Change {
    #[serde(skip)]
    pub file: String,
    pub name: String,
    pub line: u32,
    start: usize,
    end: usize,
    text: String,
}

#[derive(Deserialize)]
struct Module {
    changes: Vec<Change>,
    imports: Vec<String>,
}

impl Change {
    pub(super) fn apply(&self, reference: &Built) -> Result<Built, Error> {
        let mut files = reference.files.clone();
        let mut source = files::text(&files, &self.file).unwrap_or_default().into_bytes();
        source.splice(self.start..self.end, self.text.bytes());
        files.insert(self.file.clone(), source);
        Built::temporary(reference.command.clone(), files)
    }
}

/// The changes of the reference. If it has no code of its own, they are those of the modules that it imports.
pub(super) fn of(reference: &Built) -> Result<Vec<Change>, Error> {
    if !reference.files.contains_key(REFERENCE) {
        return Err(Error::Other(format!(
            "mutants are made of solutions/{REFERENCE}: for a reference in a folder, write wrong solutions and use `--check`"
        )));
    }
    let Module { mut changes, imports } = parse(&reference.files, REFERENCE)?;
    if changes.is_empty() {
        for name in imports.iter().filter(|name| !name.starts_with("orrery")) {
            changes.extend(parse(&reference.files, &format!("{name}.py"))?.changes);
        }
    }
    Ok(changes)
}

/// A module that is not among the files is empty.
fn parse(files: &Files, file: &str) -> Result<Module, Error> {
    let source = files::text(files, file).unwrap_or_default();
    let run = || {
        let mut python = Command::new(orrery_sandbox::python())
            .args(["-I", "-c", include_str!("changes.py")])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()?;
        python.stdin.take().map(|mut input| input.write_all(source.as_bytes())).transpose()?;
        python.wait_with_output()
    };
    let output = run().map_err(|error| {
        Error::Other(format!("cannot start `python3`: {error}. Install it, and add it to PATH"))
    })?;
    let mut module: Module = serde_json::from_slice(&output.stdout).map_err(|_| {
        let printed = String::from_utf8_lossy(&output.stderr);
        let why = printed.lines().next_back().unwrap_or_default();
        Error::Other(format!("cannot read solutions/{file}: {why}"))
    })?;
    for change in &mut module.changes {
        change.file = file.into();
    }
    Ok(module)
}
