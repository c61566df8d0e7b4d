//! What the harness knows about a protocol and its nodes.

pub(crate) mod codec;
pub mod definition;
pub mod host;
pub(crate) mod info;
pub mod kernel;
pub(crate) mod node_kind;
mod optional;
pub(crate) mod pilot;
pub(crate) mod roles;
pub(crate) mod test_settings;
pub mod upgrade;
pub(crate) mod versioned;
