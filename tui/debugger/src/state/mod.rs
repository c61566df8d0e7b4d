//! The model of the debugger with its runs, and how actions change it.

pub(super) mod animation;
pub(crate) mod branches;
mod by_hand;
mod drawing;
pub(super) mod free_play;
mod going_on;
pub(crate) mod keep;
pub(super) mod limited_session;
pub mod model;
pub(super) mod predict;
pub(super) mod reading;
#[cfg(target_family = "wasm")]
mod revision;
pub(super) mod selection;
mod share;
pub(super) mod shortcuts;
pub(super) mod source;
mod story;
pub mod update;
pub(super) mod verbs;
mod walkthrough;
