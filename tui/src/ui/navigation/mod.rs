//! Finds places in a run: by name, by text, by landmark and by breakpoint.

pub mod find;
pub mod index;
pub mod landmarks;
pub(super) mod passage;
pub mod place;
mod repeats;
mod sentences;
pub mod watches;
