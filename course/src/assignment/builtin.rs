//! The assignments that come with Orrery.

use std::sync::LazyLock;
use std::{env, fs};

use crate::files::{self, Files};
use crate::zip;

/// Where `.ci/package` puts the solutions: below an archive's folder, or below the prefix into which a wheel is installed.
pub(super) const SOLUTIONS_FILE: &str = "share/orrery/solutions.zip";

/// The solutions of a packaged program. The wheel for students has none.
static SOLUTIONS: LazyLock<Files> = LazyLock::new(|| {
    if embeds_solutions() {
        return Files::new();
    }
    let program = env::current_exe().and_then(fs::canonicalize).unwrap_or_default();
    // On Windows, `pip install --user` puts programs one folder deeper.
    let mut prefixes = program.ancestors().skip(1).take(if cfg!(windows) { 3 } else { 2 });
    let archive = prefixes.find_map(|prefix| fs::read(prefix.join(SOLUTIONS_FILE)).ok());
    archive.and_then(|bytes| zip::unpack(&bytes, |_| true).ok()).unwrap_or_default()
});

/// All files below `assignments`, sorted by path. The build script lists them.
static FILES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/assignments.rs"));

/// Name prefixes, in teaching order. Names with the same prefix are in alphabetical order, and other names come
/// last.
const ORDER: [&str; 14] = [
    "echo",
    "delivery",
    "broadcast",
    "crdt",
    "membership",
    "register",
    "primary-backup",
    "paxos",
    "raft",
    "sharded-kv",
    "commit",
    "glomers",
    "stale-read",
    "invariants",
];

fn embeds_solutions() -> bool {
    FILES.iter().any(|(path, _)| path.contains("/solutions/"))
}

pub(super) fn has_solutions() -> bool {
    embeds_solutions() || !SOLUTIONS.is_empty()
}

pub(super) fn names() -> Vec<&'static str> {
    let name =
        |path: &'static str| path.strip_prefix("assignments/")?.strip_suffix("/assignment.toml");
    let rank = |name: &str| ORDER.iter().take_while(|prefix| !name.starts_with(**prefix)).count();
    let mut names: Vec<&str> = FILES.iter().filter_map(|(path, _)| name(path)).collect();
    names.sort_by_key(|name| (rank(name), *name));
    names
}

pub(super) fn files(name: &str) -> Files {
    let prefix = format!("assignments/{name}/");
    let files = FILES.iter();
    files
        .filter_map(|(path, content)| Some((path.strip_prefix(&prefix)?.into(), content.to_vec())))
        .chain(files::below(&SOLUTIONS, &prefix))
        .collect()
}
