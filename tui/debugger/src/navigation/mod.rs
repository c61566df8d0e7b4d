//! Finds places in a run: by name, by text, by landmark and by breakpoint.

pub(super) mod exchange;
pub(crate) mod find;
pub mod index;
pub(crate) mod landmarks;
pub(crate) mod place;
mod repeats;
pub(super) mod sentences;
pub(crate) mod watches;
