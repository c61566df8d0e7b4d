//! Finds places in a run: by name, by text, by landmark and by breakpoint.

pub(super) mod exchange;
pub mod find;
pub mod index;
pub mod landmarks;
pub mod place;
mod repeats;
pub(super) mod sentences;
pub mod watches;
