//! Processes on Linux and other Unix systems.

mod census;
#[cfg(target_os = "linux")]
mod confine;
mod enclosure;
mod ending;
mod gaps;
mod meter;
pub(crate) mod pipes;
mod program;
mod readable;
mod spawn;

pub(crate) use census::activity;
#[cfg(target_os = "linux")]
pub use confine::dumpable::allow_tracing;
pub use enclosure::Cleanup;
pub(crate) use enclosure::Enclosure;
pub(crate) use ending::describe;
pub use gaps::{gaps, restricts_reads};
pub(crate) use program::find;
pub use readable::software_with;
pub use spawn::share;
pub(crate) use spawn::start;
