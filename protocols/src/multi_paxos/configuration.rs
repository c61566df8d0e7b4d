//! The acceptors of each slot. A configuration is itself a command: if it is chosen in slot *s*, it takes effect at
//! slot *s* + α (Lamport, Malkhi & Zhou, "Reconfiguring a State Machine", §3, where this method is called `R_α`;
//! Lamport 1998, §3.3.4, with α = 3).
//!
//! Slots *s* + 1 to *s* + α − 1 still belong to the previous configuration, so a leader may have α slots in progress at
//! the same time. It knows the acceptors of a slot before it proposes anything there, because it has executed all slots
//! that could change them.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{ClientId, NodeId, OperationId};

use super::numbers::Slot;
use crate::shared::node_list::NodeList;

/// The configurations that are known, in the order of the slots from which on they govern.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Configurations {
    pub(crate) all: Vec<Configuration>,
    /// For each administrator, the number of its last operation that chose one.
    pub(crate) sessions: BTreeMap<ClientId, u64>,
}

/// The acceptors from some slot on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Configuration {
    /// The first slot that it governs.
    pub from: Slot,
    /// The acceptors.
    pub members: NodeList,
}

impl Configurations {
    /// The first configuration.
    pub fn new(members: impl Into<NodeList>) -> Self {
        let members = members.into();
        Self { all: vec![Configuration { from: Slot::FIRST, members }], sessions: BTreeMap::new() }
    }

    /// The members that decide `slot`.
    pub(crate) fn governing(&self, slot: Slot) -> &[NodeId] {
        let known = self.all.iter().rev().find(|known| known.from <= slot);
        known.map_or(&[], |known| &known.members)
    }

    /// The configurations of `slot` and of all later slots, as far as they are known.
    pub(crate) fn governing_from(
        &self,
        slot: Slot,
    ) -> impl Iterator<Item = &Configuration> + Clone {
        let first = self.all.partition_point(|known| known.from <= slot);
        self.all[first.saturating_sub(1)..].iter()
    }

    /// Whether `node` is an acceptor of `slot` or of any later slot, as far as is known.
    pub(crate) fn is_member_from(&self, slot: Slot, node: NodeId) -> bool {
        self.governing_from(slot).any(|known| known.members.contains(&node))
    }

    /// The members of the last one.
    pub fn last(&self) -> &[NodeId] {
        self.all.last().map_or(&[], |known| &known.members)
    }

    /// How many there have been.
    pub const fn count(&self) -> usize {
        self.all.len()
    }

    /// From `from` on, these are the members.
    pub fn add(&mut self, from: Slot, members: Vec<NodeId>) {
        self.all.push(Configuration { from, members: members.into() });
    }

    /// Records a chosen operation of an administrator, and returns whether it takes effect. It does not if it is a
    /// retry, or if a later operation of the same administrator has taken effect.
    pub(super) fn admit(&mut self, id: OperationId) -> bool {
        let is_new = self.sessions.get(&id.client).is_none_or(|last| *last < id.number);
        if is_new {
            self.sessions.insert(id.client, id.number);
        }
        is_new
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slot_belongs_to_the_last_configuration_that_began_before_it() {
        let mut all = Configurations::new(vec![NodeId(1), NodeId(2)]);
        all.add(Slot(8), vec![NodeId(2), NodeId(3)]);
        assert_eq!(all.governing(Slot(7)), [NodeId(1), NodeId(2)]);
        assert_eq!(all.governing(Slot(8)), [NodeId(2), NodeId(3)]);
        assert_eq!(all.governing_from(Slot(7)).count(), 2);
        assert_eq!(all.governing_from(Slot(8)).count(), 1);
        assert!(all.is_member_from(Slot(7), NodeId(1)) && !all.is_member_from(Slot(8), NodeId(1)));
    }
}
