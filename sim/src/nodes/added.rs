//! Parameters that came after the release of their protocol's `Parameters` and `Config`, which cannot gain a field.

use std::collections::BTreeMap;

use crate::support::id::NodeId;

/// Those that a scenario sets, by their names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Added {
    /// The numbers.
    pub counts: BTreeMap<&'static str, u32>,
    /// The lists of nodes.
    pub nodes: BTreeMap<&'static str, Vec<NodeId>>,
}
