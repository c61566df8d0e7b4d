//! Viewing: describes a run as text, figures and files, and moves through it.

pub mod describe;
pub mod fault;
pub mod figure;
pub mod live;
pub mod marks;
mod network;
pub mod play;
pub mod progress;
pub mod recording;
mod safety;
pub mod scan;
pub mod session;
pub mod standing;
pub mod story;
pub mod tell;
pub mod timeline;
pub mod why;
pub mod words;
