//! Builds the sources of a Go program as a module. It writes nothing into their folder.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::{Map, json};

use super::loops::Program;
use super::{has_extension, overlay};
use crate::parameters::is_go_folder;

/// Without paths and commits in it, a module is the same in every checkout. Packages that are older than WASI, such as
/// logrus, have their portable code behind the tag `appengine`.
const FLAGS: [&str; 3] = ["-trimpath", "-buildvcs=false", "-tags=appengine"];
/// The template with which `go list` prints the user's own packages: name, folder and files, between tabs.
const PACKAGES: &str = "{{if and (not .Standard) (or (not .Module) .Module.Main)}}\
                        {{.Name}}\t{{.Dir}}\t{{join .GoFiles \"\\t\"}}{{end}}";
/// The most lines of the compiler's errors that are quoted.
pub(super) const ERRORS: usize = 20;

pub(super) struct Sources<'a> {
    folder: &'a Path,
    /// The names of files in the folder; all of them if empty.
    files: Vec<&'a str>,
}

impl<'a> Sources<'a> {
    /// The folder or the files that a command begins with, and the arguments after them.
    pub(super) fn of(words: &'a [String]) -> Option<(Self, &'a [String])> {
        let first = Path::new(words.first()?);
        if first.is_absolute() && is_go_folder(first) {
            return Some((Self { folder: first, files: vec![] }, &words[1..]));
        }
        let paths = words
            .iter()
            .map(Path::new)
            .take_while(|path| has_extension(path, "go") && path.is_file());
        let files: Vec<&str> = paths.filter_map(|path| path.file_name()?.to_str()).collect();
        let arguments = &words[files.len()..];
        (!files.is_empty()).then_some((Self { folder: first.parent()?, files }, arguments))
    }

    pub(super) fn build(&self) -> Result<Vec<u8>, String> {
        let failed = |error| format!("cannot build `{}`: {error}", self.folder.display());
        let packages = self.go(&["list", "-deps", "-f", PACKAGES])?;
        if !packages.lines().any(|package| package.starts_with("main\t")) {
            let folder = self.folder.display();
            return Err(format!("`{folder}` is not a program: name the folder of `package main`"));
        }
        let scratch = tempfile::tempdir().map_err(failed)?;
        let (overlay, module) =
            (scratch.path().join("overlay.json"), scratch.path().join("node.wasm"));
        write_overlay(&packages, &overlay).map_err(failed)?;
        let build = [
            "build",
            &format!("-o={}", module.display()),
            &format!("-overlay={}", overlay.display()),
        ];
        // Errors must be about the user's own text. A program that only the overlay breaks runs without it.
        self.go(&build).or_else(|_| self.go(&build[..2]))?;
        fs::read(module).map_err(failed)
    }

    /// Runs `go` on the sources, and returns its output.
    fn go(&self, arguments: &[&str]) -> Result<String, String> {
        let mut go = command(self.folder, arguments);
        output(go.args(self.files.iter().map(|name| format!("./{name}"))), |errors| {
            let errors = errors.lines().take(ERRORS).collect::<Vec<_>>().join("\n  ");
            let folder = self.folder.display();
            format!("`GOOS=wasip1 GOARCH=wasm go build` fails in `{folder}`:\n  {errors}")
        })
    }
}

/// A call of `go` for WASI.
pub(super) fn command(folder: &Path, arguments: &[&str]) -> Command {
    let mut go = Command::new("go");
    go.args(arguments).args(FLAGS).current_dir(folder).stdin(Stdio::null());
    go.envs([("GOOS", "wasip1"), ("GOARCH", "wasm"), ("CGO_ENABLED", "0")]);
    go
}

/// The output of a call. If it fails, `explain` gets its errors.
pub(super) fn output(go: &mut Command, explain: impl Fn(&str) -> String) -> Result<String, String> {
    let output = go.output().map_err(|error| match error.kind() {
        ErrorKind::NotFound => String::from("`go` was not found on PATH: install Go 1.21 or later"),
        _ => format!("`go` could not be started: {error}"),
    })?;
    let errors = String::from_utf8_lossy(&output.stderr);
    if errors.contains("unsupported GOOS/GOARCH") || errors.contains("not defined: -buildvcs") {
        return Err(String::from("this Go cannot build for WASI: install Go 1.21 or later"));
    }
    if !output.status.success() {
        return Err(explain(&errors));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Writes the `index` for `go build -overlay`, and beside it the changed copies of the files of these `packages`.
#[expect(clippy::disallowed_methods, reason = "the files of a build are temporary")]
fn write_overlay(packages: &str, index: &Path) -> io::Result<()> {
    let (mut files, mut copies) = (Vec::new(), Map::new());
    for package in packages.lines() {
        let mut fields = package.split('\t').skip(1);
        let folder = Path::new(fields.next().unwrap_or_default());
        for original in fields.map(|name| folder.join(name)) {
            let text = String::from_utf8_lossy(&fs::read(&original)?).into_owned();
            files.push((original, text));
        }
    }
    // A program with Orrery's library must not pause within a turn.
    let may_pause = !files.iter().any(|(_, text)| text.contains("\"turn_ok\""));
    let program = may_pause.then(|| Program::new(files.iter().map(|(_, text)| &**text)));
    for (original, text) in files {
        let name = original.file_name().unwrap_or_default().to_string_lossy();
        if let Some(changed) = overlay::rewrite(&name, &text, copies.len(), program.as_ref()) {
            let copy = index.with_file_name(format!("{}.go", copies.len()));
            fs::write(&copy, changed)?;
            copies.insert(original.display().to_string(), copy.display().to_string().into());
        }
    }
    fs::write(index, json!({"Replace": copies}).to_string())
}
