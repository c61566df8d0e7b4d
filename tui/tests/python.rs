//! The Python that tests start, a thousand times.

use std::fs::File;
use std::process::Command;
use std::sync::LazyLock;

/// A `PATH` that begins with Orrery and an empty virtual environment. Shims such as pyenv's, and the start-up hooks of
/// installed packages, take longer than the interpreter itself.
pub(crate) static PATH: LazyLock<String> = LazyLock::new(|| {
    // Each test can be a process of its own, and only the first one creates the environment.
    let lock = File::create(concat!(env!("CARGO_TARGET_TMPDIR"), "/python.lock")).unwrap();
    lock.lock().unwrap();
    let script = r#"[ -x "$1/bin/python3" ] || python3 -m venv --clear --without-pip "$1"
        printf %s "${2%/*}:$1/bin:$PATH""#;
    let folder = concat!(env!("CARGO_TARGET_TMPDIR"), "/python");
    let arguments = ["-c", script, "sh", folder, env!("CARGO_BIN_EXE_orrery")];
    String::from_utf8(Command::new("sh").args(arguments).output().unwrap().stdout).unwrap()
});
