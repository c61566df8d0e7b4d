//! The parts of the screen. Each is a function from the model to lines of text, or into a buffer.

pub(super) mod about;
pub(super) mod cluster;
pub(super) mod details;
pub(crate) mod difference;
pub(crate) mod event;
pub(crate) mod explanation;
pub(crate) mod figure;
pub(crate) mod header;
pub(crate) mod help;
pub(crate) mod history;
pub(crate) mod menu;
mod message;
mod message_tone;
pub(crate) mod network;
mod node;
pub(crate) mod pending;
pub(crate) mod story;
pub(crate) mod tree;
mod verdict;
pub(crate) mod words;
