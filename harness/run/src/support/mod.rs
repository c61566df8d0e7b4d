//! Small tools that know nothing of a run.

pub(crate) mod content;
pub(crate) mod log;
pub(crate) mod memory;
pub(crate) mod names;
pub mod panics;

pub use content::digest_of_bytes;
pub use log::Log;
pub use memory::{MEGABYTE, address_limit, physical_limit, resident};
pub use names::constant;
