//! Coursework, as students, authors and lecturers meet it.
//!
//! These tests start the program `orrery`, so `tui/tests/main.rs` includes them, and `CARGO_MANIFEST_DIR` is the folder `tui`.
#![cfg(unix)]

mod lecturer;
mod rust_library;
mod student;
