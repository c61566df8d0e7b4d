//! What the harness knows about a protocol and its nodes.

pub(crate) mod codec;
pub(crate) mod definition;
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

pub use codec::{Codec, Transferable};
pub use definition::{
    ConfigOf, Definition, OperationOf, Testable, Watch, definition, definition_with, erased,
    read_operation,
};
pub use node_kind::NodeKind;
pub use roles::is_leading;
pub use test_settings::{TestSettings, WatchCall};
pub use versioned::Versioned;
