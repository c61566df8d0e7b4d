#![doc = include_str!("../README.md")]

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
