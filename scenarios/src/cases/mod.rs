//! How a name, a file, a token or a lesson becomes a case, with the options of a command.

pub(crate) mod adaptive;
pub(crate) mod assignment;
pub(crate) mod catalogue;
pub(crate) mod compare;
pub(crate) mod experiment;
pub(crate) mod groups;
mod history;
pub mod lesson;
mod machines;
mod notes;
pub(crate) mod overrides;
pub(crate) mod recording;
pub(crate) mod scenario;
pub(crate) mod settings;
pub(crate) mod token;
pub mod topics;
