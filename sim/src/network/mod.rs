//! The network: which links exist, and their properties.

mod geography;
pub(crate) mod link;
mod link_set;
mod topology;

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::support::id::NodeId;

pub use geography::Geography;
use link::Link;
pub use link_set::LinkSet;
pub use topology::Topology;

/// The properties of all links: a default, and exceptions for single links.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Links {
    /// The properties of every link that has no override.
    pub default: Link,
    /// Directed links with properties of their own.
    pub overrides: BTreeMap<(NodeId, NodeId), Link>,
    /// Which links exist.
    pub topology: Topology,
    /// The places of the nodes, which determine the latency of links without an override.
    pub geography: Option<Arc<Geography>>,
}

impl Links {
    /// The properties of the link from `from` to `to`.
    pub fn law(&self, from: NodeId, to: NodeId) -> Link {
        match (self.overrides.get(&(from, to)), &self.geography) {
            (Some(law), _) => law.clone(),
            (None, None) => self.default.clone(),
            (None, Some(geography)) => {
                Link { latency: geography.law(from, to).clone(), ..self.default.clone() }
            }
        }
    }

    /// Checks that all properties are valid and that every node has a place.
    ///
    /// # Errors
    /// If not: a message that says what is wrong and how to correct it.
    pub fn check(&self) -> Result<(), String> {
        self.topology.check()?;
        self.geography.as_ref().map_or(Ok(()), |geography| geography.check())?;
        self.all().try_for_each(Link::check)
    }

    /// All link properties in use.
    pub fn all(&self) -> impl Iterator<Item = &Link> {
        std::iter::once(&self.default).chain(self.overrides.values())
    }
}
