//! Runs WebAssembly programs for WASI (preview 1) in simulated time.
//!
//! An [`Instance`] gets its clock, its random bytes and its input from the caller, and can reach nothing else. It runs until
//! it waits. So its output is a function of its [`Module`], its seed and the calls of its methods.

mod clock;
mod go;
mod instance;
mod limits;
mod memory;
mod module;
mod poll;
mod system;

pub use instance::{Instance, Stop};
pub use module::Module;
