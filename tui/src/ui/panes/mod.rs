//! The parts of the screen. Each is a function from the model to lines of text, or into a buffer.

pub(super) mod about;
pub(super) mod cluster;
pub(super) mod details;
pub mod difference;
pub mod event;
pub mod explanation;
pub mod figure;
pub mod header;
pub mod help;
pub mod history;
pub mod menu;
mod message;
mod message_tone;
pub mod network;
mod node;
pub mod pending;
pub(crate) mod story;
pub mod tree;
mod verdict;
pub mod words;
