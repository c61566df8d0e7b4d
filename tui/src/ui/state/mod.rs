//! The model of the debugger with its runs, and how actions change it.

pub(super) mod animation;
pub mod branches;
pub(super) mod by_hand;
mod drawing;
pub(super) mod free_play;
pub mod keep;
pub(super) mod limited_session;
pub mod model;
pub(super) mod predict;
#[cfg(target_family = "wasm")]
mod revision;
mod share;
pub(super) mod shortcuts;
pub(super) mod source;
mod story;
pub mod update;
mod walkthrough;
