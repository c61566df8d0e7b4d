//! The Rust code of the manual of Orrery 0.1.8. It is only compiled, and never edited.

// No later lint may force an edit.
#![allow(warnings, clippy::all)]

// The tests of the lock import it as the crate `lock`.
extern crate self as lock;
use lock_library::{Config, Lock, Op};

mod exported;
#[path = "lock/lib.rs"]
mod lock_library;
#[path = "lock/tests.rs"]
mod lock_tests;
mod names;
mod pages;
mod ping;
#[path = "starter/main.rs"]
mod starter;
