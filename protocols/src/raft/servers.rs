//! A set of servers.

use std::borrow::Cow;
use std::fmt;
use std::ops::Deref;
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

use orrery_sim::NodeId;

/// Some servers, each once, in order. A cluster has few, so that a row of them is looked through faster than a tree;
/// leaders do it at every response.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Servers(Cow<'static, [NodeId]>);

/// The first ids, as many as a scenario can have.
static IDS: LazyLock<Vec<NodeId>> = LazyLock::new(|| NodeId::all(30_000).collect());

impl Servers {
    /// The first `count` servers. All servers share this list: for 20,000 of them, a list each would take 1.6 GB.
    pub(super) fn up_to(count: u32) -> Self {
        let shared = IDS.get(..count as usize);
        shared.map_or_else(|| NodeId::all(count).collect(), |ids| Self(Cow::Borrowed(ids)))
    }

    /// Like `contains`, but it need not search the shared list.
    pub(super) fn has(&self, server: NodeId) -> bool {
        match &self.0 {
            Cow::Borrowed(first) => server.index() < first.len(),
            Cow::Owned(servers) => servers.contains(&server),
        }
    }

    /// With one more, unless it is there.
    pub(super) fn insert(&mut self, server: NodeId) {
        if let Err(place) = self.0.binary_search(&server) {
            self.0.to_mut().insert(place, server);
        }
    }

    /// Without that one.
    pub(super) fn remove(&mut self, server: NodeId) {
        self.0.to_mut().retain(|known| *known != server);
    }

    /// Those that are not in `others`.
    pub(super) fn without(&self, others: &Self) -> impl Iterator<Item = NodeId> {
        self.0.iter().copied().filter(|server| !others.contains(server))
    }
}

impl Deref for Servers {
    type Target = [NodeId];

    fn deref(&self) -> &[NodeId] {
        &self.0
    }
}

impl FromIterator<NodeId> for Servers {
    fn from_iter<I: IntoIterator<Item = NodeId>>(all: I) -> Self {
        let mut servers: Vec<NodeId> = all.into_iter().collect();
        servers.sort_unstable();
        servers.dedup();
        Self(Cow::Owned(servers))
    }
}

impl<'a> IntoIterator for &'a Servers {
    type Item = &'a NodeId;
    type IntoIter = std::slice::Iter<'a, NodeId>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl fmt::Debug for Servers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_is_there_once_and_in_its_place() {
        let mut servers: Servers = [3, 1, 3, 5].map(NodeId).into_iter().collect();
        servers.insert(NodeId(2));
        servers.insert(NodeId(5));
        servers.remove(NodeId(3));
        assert_eq!(format!("{servers:?}"), "{n1, n2, n5}");
        let mut first = Servers::up_to(3);
        assert_eq!([0, 1, 3, 4].map(|id| first.has(NodeId(id))), [false, true, true, false]);
        first.remove(NodeId(1));
        assert_eq!([1, 3].map(|id| first.has(NodeId(id))), [false, true]);
        let others = [NodeId(2), NodeId(4)].into_iter().collect();
        assert_eq!(servers.without(&others).collect::<Vec<_>>(), [NodeId(1), NodeId(5)]);
    }
}
