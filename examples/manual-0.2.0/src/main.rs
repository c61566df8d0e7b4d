//! The Rust code of the manual of Orrery 0.2.0. It is only compiled, and never edited.

// No later lint may force an edit.
#![allow(warnings, clippy::all)]

mod consensus;
mod exported;
mod lock;
mod names;
mod pages;
mod ping;
#[path = "starter/main.rs"]
mod starter;
mod store;
