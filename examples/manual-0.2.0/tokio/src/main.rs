//! The Rust code for `orrery-tokio` in the manual of Orrery 0.2.0. It is only compiled, and never edited.

// The manual's code needs the seal.
#![cfg(all(target_os = "linux", target_env = "gnu"))]
// No later lint may force an edit.
#![allow(warnings, clippy::all)]

mod names;
mod readme;
mod seal;
mod services;
