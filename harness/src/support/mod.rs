//! Text and files. Nothing here knows a run.

pub(crate) mod atomic_file;
pub(crate) mod content;
pub(crate) mod counting_writer;
pub(crate) mod differing;
pub(crate) mod interrupt;
pub(crate) mod log;
pub(crate) mod memory;
pub(crate) mod names;
pub(crate) mod panics;
pub(crate) mod parallel;
pub mod text;
pub mod traceback;
pub(crate) mod wrap;
