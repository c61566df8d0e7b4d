//! The assignments that come with Orrery.

use crate::files::Files;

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
        .collect()
}
