//! Processes on Linux and other Unix systems.

mod census;
#[cfg(target_os = "linux")]
mod confine;
mod enclosure;
mod ending;
mod environment;
mod gaps;
mod lines;
mod meter;
mod pipes;
mod process;
mod program;
mod readable;
mod spawn;

pub use enclosure::Cleanup;
pub use gaps::{gaps, restricts_reads};
pub use process::{Process, wait_for_any};
pub use spawn::share;
