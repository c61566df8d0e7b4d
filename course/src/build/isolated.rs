//! Runs a build without the network, and without access to other files than its own and installed software.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::time::Duration;

use orrery_sandbox::internal::Allowance;
use orrery_sandbox::{Launch, Limits, Process, Reads, Silence};

use super::{ENVIRONMENT, QUOTED, relative};
use crate::files::Files;
use crate::project::{self, Keep, PLACEHOLDER};
use crate::submission::BUILD;
use crate::time_limit::TimeLimit;
use crate::{Assignment, Built, Error, Submission};

/// The time for which a build may compute or sleep. A busy compiler reaches its limit of CPU time first.
const PATIENCE: Duration = Duration::from_mins(10);
/// The folder of a build has the name under which a simulated machine shows it.
const APP: &str = "app";
/// Waits for the sources, and then runs the command. A shared cache would let one submission affect the next.
///
/// An upload has no times, so `make` cannot know what is up to date, and `-B` lets it make everything. That includes folders,
/// whose rules expect that they are missing. So `mkdir` accepts one that exists.
/// Its script overwrites the copy of a program, because `chmod` has no effect here.
const SCRIPT: &str = r#"read -r _ && cd app && exec 2>&1 </dev/null &&
export GOCACHE="$TMPDIR/cache" GOPATH="$TMPDIR/go" GOENV=off GOFLAGS=-trimpath XDG_CONFIG_HOME="$TMPDIR" &&
export XDG_CACHE_HOME="$TMPDIR" CARGO_HOME="$TMPDIR/cargo" CARGO_NET_OFFLINE=true &&
export npm_config_cache="$TMPDIR/npm" npm_config_offline=true PIP_NO_INDEX=1 &&
mkdir "$TMPDIR/bin" && cp /bin/sh "$TMPDIR/bin/mkdir" &&
printf '#!/bin/sh\nexec %s -p "$@"\n' "$(command -v mkdir)" >"$TMPDIR/bin/mkdir" &&
export MAKEFLAGS=-B PATH="$TMPDIR/bin:$PATH" && eval "$1""#;
/// What build tools read besides that which the sandbox allows.
const TOOL_FILES: [&str; 5] = [
    "/etc/maven",
    "/etc/ssl/openssl.cnf",
    "/usr/local/bin",
    "/usr/local/include",
    "/usr/local/share",
];
/// The tools that a Makefile may call.
const TOOLS: [&str; 10] =
    ["c++", "cargo", "clang", "cmake", "go", "javac", "make", "mvn", "node", "python3"];

/// A tool has failed.
pub(crate) struct ToolFailure {
    /// What it printed, and how it ended.
    pub output: String,
    pub is_timeout: bool,
}

impl ToolFailure {
    /// The reason why the submission cannot be tested.
    pub(crate) fn refusal(&self) -> String {
        format!("the program does not compile:\n{}", self.output)
    }

    /// The program that a shell or `make` did not find on `PATH`.
    fn missing_tool(&self) -> Option<&str> {
        self.output.lines().find_map(|line| {
            let (before, error) = line.rsplit_once(": ")?;
            let (speaker, name) = before.rsplit_once(": ")?;
            // A shell names its line. The error is `Permission denied` if a folder on `PATH` is closed.
            let is_of_search = speaker.starts_with("make") || speaker.ends_with(char::is_numeric);
            let is_missing = error.ends_with("not found")
                || ["No such file or directory", "Permission denied"].contains(&error);
            let is_name = !name.contains(['/', '.', ' ']);
            (is_of_search && is_missing && is_name).then_some(name)
        })
    }
}

/// The restrictions of a build.
#[derive(Default)]
pub(crate) struct Builder<'a> {
    /// The lecturer's files. They stay unreadable even if they are in a folder of installed software.
    pub private: &'a [PathBuf],
    pub time_limit: Option<TimeLimit<'a>>,
}

impl Builder<'_> {
    /// Builds a copy of the submission. Even a source file can make a compiler read any path, as with `include_str!`.
    pub(crate) fn build(
        &self,
        submission: &Submission,
        assignment: &Assignment,
    ) -> Result<Result<Built, ToolFailure>, Error> {
        let command = submission.command(assignment)?;
        let files = match self.built_files(submission, assignment)? {
            Ok(files) => files,
            Err(failure) => return Ok(Err(failure)),
        };
        let mut built = Built::temporary(command, Files::new())?;
        project::write(built.folder(), &files)?;
        orrery_sandbox::share(built.folder());
        built.files.clone_from(&submission.files);
        Ok(Ok(built))
    }

    /// All files of the submission's folder after its build.
    pub(super) fn built_files(
        &self,
        submission: &Submission,
        assignment: &Assignment,
    ) -> Result<Result<Files, ToolFailure>, Error> {
        let mut files = submission.files.clone();
        if assignment.takes_projects() {
            project::prepare(&mut files, assignment);
        }
        if let Some(command) = submission.build_command(assignment) {
            submission.check_program(command, &files)?;
            if assignment.build.is_none() {
                files.insert(format!("{BUILD}{PLACEHOLDER}"), Vec::new());
            }
            let readable = self.software(assignment);
            let process = match self.run(command, &files, readable)? {
                Ok(process) => process,
                // A missing tool must not cost points.
                Err(ref failure)
                    if assignment.build.is_some()
                        && let Some(tool) = failure.missing_tool() =>
                {
                    let output = &failure.output;
                    return Err(Error::Other(format!(
                        "the build needs `{tool}`: install it, and add it to PATH\n{output}"
                    )));
                }
                Err(failure) => return Ok(Err(failure)),
            };
            files = products(&process, assignment)?;
        }
        submission.check_program(&submission.command(assignment)?, &files)?;
        Ok(Ok(files))
    }

    /// Runs a shell command in a folder with these files. The folder lasts as long as the result.
    pub(crate) fn run(
        &self,
        command: &str,
        files: &Files,
        readable: Vec<PathBuf>,
    ) -> Result<Result<Process, ToolFailure>, Error> {
        let launch = Launch {
            command: ["sh", "-c", SCRIPT, "sh", command].map(String::from).into(),
            environment: ENVIRONMENT.map(|(name, value)| (name.into(), value.into())).into(),
            limits: Limits { memory: 2 << 30, cpu_seconds: 300, line: 4096, ..Limits::default() },
            reads: Some(Reads { only: readable, never: self.private.into() }),
            ..Launch::default()
        };
        let mut process = Process::start(&launch).map_err(Error::Other)?;
        // The process cannot copy the files itself, because it cannot set their times.
        let folder = process.folder().join(APP);
        project::write_for_build(&folder, files)?;
        process.send("");

        let end = self.time_limit.map(|limit| limit.end);
        let own_time = self.time_limit.map(|limit| limit.own_time);
        let mut allowance = Allowance::new(PATIENCE, end, own_time);
        let mut printed = VecDeque::new();
        let ending = loop {
            match allowance.receive(&mut process) {
                Err(Silence::Ended { how, .. }) => break Some(how),
                Err(Silence::Timeout { .. }) => break None,
                Ok(line) if !line.starts_with("Picked up JAVA") => quote(&mut printed, line),
                _ => {}
            }
        };
        if ending.is_some() && process.has_succeeded() {
            return Ok(Ok(process));
        }
        let how = ending.as_deref().unwrap_or("did not finish within the time limit");
        printed.push_back(format!("`{command}` {how}"));
        let output = relative(&Vec::from(printed).join("\n"), &folder);
        let output = relative(&output, &process.folder());
        Ok(Err(ToolFailure { output, is_timeout: ending.is_none() }))
    }

    /// What the assignment's own build may also read: common tools, and the programs and absolute paths that it names.
    fn software(&self, assignment: &Assignment) -> Vec<PathBuf> {
        let Some(command) = &assignment.build else { return Vec::new() };
        let words = assignment.words_of(command);
        let names = words.iter().map(String::as_str).chain(TOOLS);
        let mut paths: Vec<_> = names.filter_map(locate).collect();
        paths.extend(paths.clone().iter().flat_map(|path| path.canonicalize()));
        #[cfg(unix)]
        {
            let mut programs = paths.clone();
            programs.retain(|path| path.parent().is_some_and(|folder| folder.ends_with("bin")));
            paths.extend(orrery_sandbox::software_with(&programs));
        }
        paths.extend(TOOL_FILES.map(PathBuf::from));

        let private: Vec<_> = self.private.iter().flat_map(|path| path.canonicalize()).collect();
        // The temporary folder has other submissions, and Orrery's program may embed solutions.
        let mut closed = private.clone();
        closed.extend(std::env::temp_dir().canonicalize());
        closed.extend(std::env::current_exe());
        let mut paths: Vec<_> = paths.iter().flat_map(|path| path.canonicalize()).collect();
        paths.retain(|path| {
            !closed.iter().any(|it| it.starts_with(path))
                && !private.iter().any(|it| path.starts_with(it))
        });
        paths
    }
}

/// The program on `PATH` with this name, or the file or folder with this absolute path.
#[expect(clippy::disallowed_methods, reason = "a build runs the tools that the user's shell finds")]
fn locate(word: &str) -> Option<PathBuf> {
    if word.contains('/') {
        let path = Path::new(word.trim_end_matches('*'));
        let is_installed = path.is_absolute() && !path.starts_with("/dev");
        return is_installed.then(|| path.into());
    }
    let folders = std::env::var_os("PATH")?;
    let mut paths = std::env::split_paths(&folders).map(|folder| folder.join(word));
    paths.find(|path| path.is_absolute() && path.is_file())
}

/// Keeps the lines from the first error on, or else the last ones.
fn quote(lines: &mut VecDeque<String>, line: String) {
    if lines.len() == QUOTED {
        if is_error(&lines[0]) {
            return;
        }
        lines.pop_front();
    }
    lines.push_back(line);
}

/// Whether a build tool reports an error in this line.
pub(crate) fn is_error(line: &str) -> bool {
    const SIGNS: [&str; 7] =
        ["error:", "error[", "[error]", "cmake error", ".go:", "undefined reference", "***"];
    let line = line.to_lowercase();
    SIGNS.iter().any(|sign| line.contains(sign))
}

/// The files that a build has left.
fn products(process: &Process, assignment: &Assignment) -> Result<Files, Error> {
    let unusable =
        |why| Error::Submission(format!("the result of the build cannot be read: {why}"));
    let folder = process.folder().join(APP);
    // It could lead to any folder of the lecturer.
    if folder.is_symlink() {
        return Err(unusable("its folder is a symbolic link".into()));
    }
    let mut files = project::read_folder(&folder, Keep::Products).map_err(unusable)?;
    if assignment.build.is_some() && assignment.is_for_servers() {
        let parent = process.folder().display().to_string();
        for content in files.values_mut() {
            relocate(content, &parent);
        }
    }
    Ok(files)
}

/// Makes the absolute paths that a build has written, as with `$(PWD)`, lead to a machine's `/app`.
fn relocate(content: &mut Vec<u8>, parent: &str) {
    let old = format!("{parent}/{APP}");
    if content.starts_with(project::ELF) {
        // The offsets in a program must stay, and repeated slashes count as one.
        for at in 0..content.len() {
            if content[at] == b'/' && content[at..].starts_with(old.as_bytes()) {
                content[at..at + parent.len()].fill(b'/');
            }
        }
    } else if let Ok(text) = str::from_utf8(content) {
        *content = text.replace(&old, &format!("/{APP}")).into();
    }
}
