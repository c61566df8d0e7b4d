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
mod editor;
mod experiments;
mod export;
mod exported;
mod harms;
mod help;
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
