//! The event loop, and the terminal that it runs in. Only `app` also works without one.

pub mod app;
#[cfg(not(target_family = "wasm"))]
mod background;
#[cfg(not(target_family = "wasm"))]
mod environment;
#[cfg(not(target_family = "wasm"))]
mod events;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod in_terminal;
#[cfg(not(target_family = "wasm"))]
pub mod screen;
#[cfg(not(target_family = "wasm"))]
pub mod signals;
#[cfg(not(target_family = "wasm"))]
mod watchdog;

#[cfg(not(target_family = "wasm"))]
pub use environment::{can_draw, has_colour, has_screen, screen_size, state_folder, variable};
