//! Finds the files and folders in which the program of a command has its code and its data.

use std::path::{Path, PathBuf};

use orrery_run::protocol::host::Sources;

/// The lists of paths in which interpreters look for modules.
const SEARCH_PATHS: [&str; 3] = ["CLASSPATH", "NODE_PATH", "PYTHONPATH"];

/// Adds what the `words` of a command name, with the folder of each file. Their paths must be absolute.
pub(crate) fn add_command(sources: &mut Sources, words: &[String]) {
    let Some((first, arguments)) = words.split_first() else { return };
    let mut named: Vec<PathBuf> = arguments.iter().filter_map(|word| existing(word)).collect();
    if Path::new(first).is_absolute() || named.is_empty() {
        sources.files.extend(executable(first));
    }
    // With a script after it, the first word is an interpreter, whose folder has only installed software.
    if named.is_empty() {
        named.extend(existing(first));
    }
    for path in named {
        if path.is_file() {
            sources.folders.extend(path.parent().map(PathBuf::from));
        }
        add_path(sources, path);
    }
    for path in SEARCH_PATHS.into_iter().flat_map(paths_in) {
        add_path(sources, path);
    }
}

/// Adds a file without its folder, or a folder.
pub(crate) fn add_path(sources: &mut Sources, path: PathBuf) {
    let path = std::path::absolute(&path).unwrap_or(path);
    if path.is_dir() {
        sources.folders.insert(path);
    } else if path.is_file() {
        sources.files.insert(path);
    }
}

/// The installation of the program that a command starts, such as Node.js in the user's home.
#[cfg(unix)]
pub(crate) fn installation(words: &[String]) -> Vec<PathBuf> {
    let mut programs = Vec::from_iter(words.first().and_then(|first| executable(first)));
    programs.extend(programs.first().and_then(|program| program.canonicalize().ok()));
    orrery_sandbox::software_with(&programs)
}

/// Only Linux restricts what a program reads.
#[cfg(not(unix))]
pub(crate) fn installation(_words: &[String]) -> Vec<PathBuf> {
    vec![]
}

fn existing(word: &str) -> Option<PathBuf> {
    let path = Path::new(word);
    if path.is_absolute() && path.exists() { Some(path.into()) } else { None }
}

/// The file that the first word of a command starts.
fn executable(word: &str) -> Option<PathBuf> {
    let names = [word.to_owned(), format!("{word}{}", std::env::consts::EXE_SUFFIX)];
    // An absolute name replaces the folder that it is joined to.
    let mut paths = paths_in("PATH")
        .into_iter()
        .flat_map(|folder| names.each_ref().map(|name| folder.join(name)));
    paths.find(|path| path.is_file())
}

#[expect(clippy::disallowed_methods, reason = "programs inherit these search paths")]
fn paths_in(variable: &str) -> Vec<PathBuf> {
    let list = std::env::var_os(variable);
    list.iter().flat_map(std::env::split_paths).collect()
}
