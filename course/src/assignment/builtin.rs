//! The assignments that come with Orrery.
//!
//! After a change in `course/assignments`, run `course/tests/assignments PROGRAM NAME` with a release build. Only the nightly job does so for all.
//! It tries the reference, the skeleton and every wrong solution, also those in `solutions/second`, which have another design.
//! It also tries the stages in `stages.py`, which solve only the first requirements, and must earn all their points.
//! `orrery new assignment NAME --mutants` lists the mutants that keep all points.
//!
//! A change that can alter marks needs a step under "Upgrading" in the changelog.

use std::fs;
use std::sync::LazyLock;

use orrery_scenarios::installed_folder;

use crate::files::{self, Files};
use crate::zip;

/// The solutions of a packaged program, or why it has none.
static SOLUTIONS: LazyLock<Result<Files, String>> = LazyLock::new(|| {
    if embeds_solutions() {
        return Ok(Files::new());
    }
    let path = installed_folder()?.join("solutions.zip");
    if !path.exists() {
        return Err(String::from(
            "it is the wheel for students. Install the full one with `pip install --force-reinstall WHEEL`.",
        ));
    }
    let files = fs::read(&path).ok().and_then(|bytes| zip::unpack(&bytes, |_| true).ok());
    files.ok_or_else(|| format!("{} cannot be read. Install the package again.", path.display()))
});

/// All files below `assignments`, sorted by path. The build script lists them.
static FILES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/assignments.rs"));

/// Name prefixes, in teaching order. Names with the same prefix are in alphabetical order, and other names come
/// last.
const ORDER: [&str; 16] = [
    "echo",
    "delivery",
    "broadcast",
    "crdt",
    "gossip",
    "membership",
    "register",
    "primary-backup",
    "paxos",
    "multi-paxos",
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
    SOLUTIONS.is_ok()
}

pub(super) fn why_no_solutions() -> &'static str {
    match &*SOLUTIONS {
        Ok(_) => "its solutions are of another version. Install the package again.",
        Err(why) => why,
    }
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
        .chain(SOLUTIONS.iter().flat_map(|solutions| files::below(solutions, &prefix)))
        .collect()
}
