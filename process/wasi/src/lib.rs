#![doc = include_str!("../README.md")]
//!
//! Only the paths that this page shows are stable. The other public items serve Orrery's other crates, and can change in any release.

mod clock;
#[cfg(feature = "wasmtime")]
mod compiled;
mod errno;
mod exports;
mod file_calls;
mod files;
mod go;
mod instance;
mod interpreted;
mod limits;
mod memory;
mod module;
mod poll;
mod system;

pub use instance::{Instance, Stop};
pub use module::Module;
