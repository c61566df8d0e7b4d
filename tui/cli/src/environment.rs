//! Reads the environment of the program. No run depends on it.

use std::path::{Path, PathBuf};

use orrery_run::text::shell_path;

pub(super) use orrery_debugger::arguments::value;
pub(super) use orrery_debugger::terminal::state_folder;

/// What stands between two suggested commands. The PowerShell that comes with Windows has no `&&`.
pub(super) const THEN: &str = if cfg!(windows) { "; " } else { " && " };

/// The value of an environment variable, for commands that ask a batch system for their identity.
#[expect(clippy::disallowed_methods, reason = "which seeds a process runs is no part of a run")]
pub(super) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

/// The path of this program as a shell word, for jobs that run elsewhere. Only its name if the system does not report
/// the path.
pub(super) fn program() -> String {
    std::env::current_exe().map_or_else(|_| String::from("orrery"), shell_path)
}

/// The command with which the user started this program, quoted for a shell. Suggested commands begin with it.
#[expect(clippy::disallowed_methods, reason = "how the program was started is no part of a run")]
pub(super) fn command() -> String {
    if std::env::var_os("CARGO_MANIFEST_DIR").is_some() {
        let profile = if cfg!(debug_assertions) { "" } else { " --release" };
        return format!("cargo run{profile} --");
    }
    // As typed, because a shell will find the same name again.
    let program = std::env::args_os().next().filter(|word| !word.is_empty());
    let program = program.map_or_else(|| PathBuf::from("orrery"), PathBuf::from);
    if cfg!(windows) { for_powershell(&program) } else { shell_path(program) }
}

/// PowerShell passes the whole path instead of what was typed, and runs a quoted word only after `&`.
#[expect(clippy::disallowed_methods, reason = "how the program was started is no part of a run")]
fn for_powershell(program: &Path) -> String {
    let found = || {
        let (name, folders) = (program.file_name()?, std::env::var_os("PATH")?);
        std::env::split_paths(&folders).map(|folder| folder.join(name)).find(|path| path.is_file())
    };
    let is_on_path = found().is_some_and(|path| path == program);
    let word =
        program.file_stem().filter(|_| is_on_path).map_or_else(|| shell_path(program), shell_path);
    if word.starts_with('\'') { format!("& {word}") } else { word }
}
