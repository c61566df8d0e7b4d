//! The parts of the screen. Each is a function from the model to lines of text, or into a buffer.

pub(super) mod about;
pub(super) mod cluster;
pub mod difference;
pub mod event;
pub mod explanation;
pub mod figure;
pub mod header;
pub mod help;
pub mod history;
pub mod lanes;
pub mod menu;
mod message_tone;
pub mod network;
pub mod nodes;
pub mod pending;
pub(super) mod reading;
pub(crate) mod scrubber;
pub(crate) mod space_time;
pub(crate) mod story;
pub mod tree;
mod verdict;
pub mod words;
