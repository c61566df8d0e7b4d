#![doc = include_str!("../README.md")]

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
