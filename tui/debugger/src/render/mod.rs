//! Draws the screen around the panes, and has the text, symbols and colours that they use.

pub(crate) mod frame;
pub(crate) mod layout;
pub(crate) mod signs;
pub mod text;
pub mod theme;
pub(crate) mod view;
