//! Words, numbers and files. Nothing here knows a scenario.

pub(crate) mod algorithms;
pub(crate) mod digits;
pub(crate) mod installed;
pub(crate) mod quantity;
pub(crate) mod sources;
pub(crate) mod text;
pub mod usual;
