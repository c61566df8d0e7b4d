//! The variables that a process sees.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};

use super::folder::Folder;
use crate::Launch;

pub(crate) type Environment = BTreeMap<OsString, OsString>;

/// Interpreters need these to find themselves and their libraries. Others may hold secrets.
const INHERITED: &[&str] = &[
    "PATH",
    "HOME",
    "LANG",
    "LC_ALL",
    "LC_CTYPE",
    "LD_LIBRARY_PATH",
    "JAVA_HOME",
    "CLASSPATH",
    "PYTHONPATH",
    "PYTHONHOME",
    "PYTHONUSERBASE",
    "VIRTUAL_ENV",
    "CONDA_PREFIX",
    "PYENV_ROOT",
    "PYENV_VERSION",
    "ASDF_DIR",
    "ASDF_DATA_DIR",
    "NODE_PATH",
    "GEM_HOME",
    "GEM_PATH",
    "RBENV_ROOT",
    "RBENV_VERSION",
    "GOROOT",
    "GOPATH",
    "DOTNET_ROOT",
    "RUSTUP_HOME",
    "RUSTUP_TOOLCHAIN",
    "RUST_BACKTRACE",
];

/// Programs on Windows also need these.
const INHERITED_ON_WINDOWS: &[&str] = &[
    "APPDATA",
    "COMSPEC",
    "LOCALAPPDATA",
    "PATHEXT",
    "PROGRAMDATA",
    "PROGRAMFILES",
    "SYSTEMDRIVE",
    "SYSTEMROOT",
    "USERPROFILE",
    "WINDIR",
];

/// The variables that name the folder for temporary files.
pub(super) const TEMPORARY: &[&str] =
    if cfg!(windows) { &["TMP", "TEMP", "TMPDIR"] } else { &["TMPDIR"] };

/// The lists of paths in which interpreters look for libraries.
const SEARCH_PATHS: &[&str] = &["CLASSPATH", "NODE_PATH", "PYTHONPATH"];
const SEPARATOR: char = if cfg!(windows) { ';' } else { ':' };

const JAVA_OPTIONS: &str = "JAVA_TOOL_OPTIONS";

#[expect(clippy::disallowed_methods, reason = "interpreters find their libraries by these")]
pub(super) fn of(launch: &Launch, folder: &Folder) -> Environment {
    let names = INHERITED.iter().chain(INHERITED_ON_WINDOWS.iter().filter(|_| cfg!(windows)));
    let mut environment: Environment =
        names.filter_map(|name| Some((name.into(), std::env::var_os(name)?))).collect();
    // The process starts in another folder.
    for name in SEARCH_PATHS {
        if let Some(list) = environment.get_mut(OsStr::new(name)) {
            let paths =
                std::env::split_paths(list).filter_map(|path| std::path::absolute(path).ok());
            *list = std::env::join_paths(paths).unwrap_or_else(|_| list.clone());
        }
    }
    environment.extend(TEMPORARY.iter().map(|name| (name.into(), folder.work().into())));
    // A JVM ignores TMPDIR, and lets garbage grow with the memory of the whole machine. Beside its heap, it needs room for
    // stacks and compiled code.
    let heap_kib = (launch.limits.memory.min(1 << 35) >> 10) * 60 / 100;
    let mut java = format!(
        "-Xmx{heap_kib}k -XX:-UsePerfData \"-Djava.io.tmpdir={}\"",
        folder.work().display()
    );
    // Otherwise both languages write to pipes in the code page of the system.
    if cfg!(windows) {
        environment.insert("PYTHONUTF8".into(), "1".into());
        java.push_str(" -Dfile.encoding=UTF-8 -Dstdout.encoding=UTF-8 -Dstderr.encoding=UTF-8");
    }
    environment.insert(JAVA_OPTIONS.into(), java.into());
    for (name, value) in &launch.environment {
        let value = value.replace("{files}", &folder.files().to_string_lossy());
        let inherited =
            environment.get(OsStr::new(name)).map(|list| format!("{SEPARATOR}{}", list.display()));
        let value = value.replace("{inherited}", &inherited.unwrap_or_default());
        environment.insert(name.into(), value.into());
    }
    environment
}

/// The line with which a JVM confirms its options on standard error.
pub(super) fn java_notice(environment: &Environment) -> String {
    format!("Picked up {JAVA_OPTIONS}: {}\n", environment[OsStr::new(JAVA_OPTIONS)].display())
}
