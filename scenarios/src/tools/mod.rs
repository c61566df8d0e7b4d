//! What commands make of whole scenarios: worlds, known answers, new files and the schema.

pub(crate) mod answers;
pub(crate) mod fitted;
pub(crate) mod golden;
pub(crate) mod schema;
pub(crate) mod starter;
pub(crate) mod worlds;
pub(crate) mod written;
