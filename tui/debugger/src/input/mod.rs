//! What the user presses, clicks and types, and the actions that result.

pub mod action;
pub(crate) mod completion;
pub mod key;
pub mod keys;
pub mod mouse;
pub(super) mod phrase;
pub(crate) mod prompt;
pub(super) mod selection_keys;
