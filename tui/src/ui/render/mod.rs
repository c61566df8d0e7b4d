//! Draws the screen around the panes, and has the text, symbols and colours that they use.

pub mod frame;
pub mod layout;
pub mod signs;
pub mod text;
pub mod theme;
pub mod view;
