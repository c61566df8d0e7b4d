//! The two views (HyParView, §4.1): the peers, and the nodes that could become peers.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::NodeId;

/// The nodes that a node knows. Both views have a maximum size. No node is in both views, and the node itself is in
/// none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Views {
    /// The active view. For each peer, the last of this node's periods in which it gave a sign of life.
    pub active: BTreeMap<NodeId, u64>,
    /// The passive view, in the order in which names came.
    pub passive: Vec<NodeId>,
    /// Lost peers, which are asked again later.
    pub lost: Vec<NodeId>,
}

impl Views {
    /// Adds a name to the passive view. If there is no room, it replaces one of `first_out`, or the one at `place`.
    pub(super) fn remember(
        &mut self,
        me: NodeId,
        name: NodeId,
        size: u32,
        first_out: &[NodeId],
        place: u64,
    ) {
        let is_known = name == me
            || self.active.contains_key(&name)
            || self.passive.contains(&name)
            || self.lost.contains(&name);
        if is_known || size == 0 {
            return;
        }
        if size as usize <= self.passive.len() {
            let sent = self.passive.iter().position(|known| first_out.contains(known));
            let out = sent.unwrap_or(place as usize % self.passive.len());
            self.passive.remove(out);
        }
        self.passive.push(name);
    }

    /// Puts a peer into the active view.
    pub(super) fn activate(&mut self, peer: NodeId, round: u64) {
        self.forget(peer);
        self.active.insert(peer, round);
    }

    /// Remembers a lost peer. If there is no room, it replaces the one that was lost first.
    pub(super) fn lose(&mut self, name: NodeId, size: u32) {
        self.forget(name);
        self.lost.push(name);
        if (size as usize) < self.lost.len() {
            self.lost.remove(0);
        }
    }

    /// Takes a name out of whichever view it is in.
    fn forget(&mut self, name: NodeId) {
        self.active.remove(&name);
        self.passive.retain(|known| *known != name);
        self.lost.retain(|known| *known != name);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ids(numbers: &[u32]) -> Vec<NodeId> {
        numbers.iter().copied().map(NodeId).collect()
    }

    #[test]
    fn who_is_full_forgets_first_what_it_just_gave_away() {
        let mut views = Views { passive: ids(&[2, 3, 4]), ..Views::default() };
        views.remember(NodeId(1), NodeId(5), 3, &ids(&[3]), 0);
        assert_eq!(views.passive, ids(&[2, 4, 5]));
        views.remember(NodeId(1), NodeId(6), 3, &ids(&[3]), 4);
        assert_eq!(views.passive, ids(&[2, 5, 6]));
        views.remember(NodeId(1), NodeId(1), 3, &[], 0);
        views.remember(NodeId(1), NodeId(2), 3, &[], 0);
        assert_eq!(views.passive, ids(&[2, 5, 6]), "oneself and who is known stay out");
    }

    #[test]
    fn a_name_is_in_one_view() {
        let mut views = Views { passive: ids(&[2, 3]), ..Views::default() };
        views.activate(NodeId(2), 0);
        assert_eq!((views.active.len(), views.passive.clone()), (1, ids(&[3])));
        views.lose(NodeId(2), 1);
        views.lose(NodeId(3), 1);
        assert_eq!((views.active.len(), views.passive.len(), views.lost), (0, 0, ids(&[3])));
    }
}
