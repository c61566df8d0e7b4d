//! The tests of the command line and the debugger, in one program: each program links everything.
//!
//! The tests of `course` and `process` lie beside those crates, and are modules of this program. They start the program
//! `orrery`, which cargo keeps current only for the tests of this package.

#![allow(clippy::disallowed_methods, reason = "tests prepare files directly")]

mod advice;
mod cli;
mod counterexamples;
#[path = "../../course/tests/coursework/mod.rs"]
mod coursework;
mod docs;
mod drawn_commands;
mod editor;
mod experiments;
mod export;
mod exported;
mod harms;
mod help;
mod honest;
mod manual_0_2_0;
mod names;
mod nodes;
mod outputs;
mod pasted;
#[path = "../../process/tests/processes/mod.rs"]
mod processes;
#[cfg(unix)]
mod python;
mod questions;
mod released;
mod sizes;
mod support;
mod sweeps;
mod ui;
mod web;

/// A test's size: `quick` for `cargo test`, and `full` for `cargo thorough`.
fn size<T>(quick: T, full: T) -> T {
    if cfg!(feature = "thorough") { full } else { quick }
}

/// Whether the long tests have their full sizes, as at night.
fn tests_all() -> bool {
    std::env::var_os("ORRERY_ALL").is_some()
}

/// The size of a long test: `few`, or `all` if `ORRERY_ALL` is set.
fn sample<T>(few: T, all: T) -> T {
    if tests_all() { all } else { few }
}

/// Whether a long test over all names takes this one: the four core protocols, and about one in `one_in` of the others.
/// The sum of a name's bytes decides, so a new name does not change the sample.
fn is_in_sample(name: &str, one_in: u32) -> bool {
    const CORE: [&str; 8] = [
        "raft",
        "paxos",
        "gossip",
        "2pc",
        "raft/election",
        "paxos/first-decree",
        "gossip/small",
        "commit/transfer",
    ];
    tests_all() || CORE.contains(&name) || name.bytes().map(u32::from).sum::<u32>() % one_in == 0
}
