//! No command destroys a file: what outputs replace, and what remains when they cannot be written.
#![cfg(unix)]

mod coursework;
mod failures;
mod options;
mod progress;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Output;

use crate::support::{Folder, assert_code};

/// A scenario whose run fails at once.
const FAILING: &str = "protocol = 'ping'\ncheck.never = ['send Pong']\n";

/// Runs a script in which `orrery` is the program.
fn shell(folder: &Folder, script: &str) -> Output {
    let script = format!("orrery() {{ \"$0\" \"$@\"; }}; {script}");
    let mut shell = folder.sh();
    shell.args(["-c", &script, env!("CARGO_BIN_EXE_orrery")]).env("PATH", &*crate::python::PATH);
    shell.output().unwrap()
}

#[track_caller]
fn run(folder: &Folder, script: &str, code: i32) -> Output {
    let output = shell(folder, script);
    assert_code(&output, code, script);
    output
}

/// The script on a full disk. A limit on the size of files, in blocks of 512 bytes, stands for that.
fn on_full_disk(blocks: u32, script: &str) -> String {
    // The shell of macOS counts in 1,024 bytes.
    let blocks = if cfg!(target_os = "macos") { blocks / 2 } else { blocks };
    format!("trap '' XFSZ; ulimit -f {blocks}; {script}")
}

/// The content of every file below `folder`.
fn contents(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = BTreeMap::new();
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            files.extend(contents(&path));
        } else {
            files.insert(path.clone(), std::fs::read(path).unwrap());
        }
    }
    files
}

/// The names in a folder, in order.
fn names(folder: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(folder).unwrap();
    let mut names: Vec<String> =
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}
