//! The one rule for elections: at most one node ever has a role in an epoch (Raft, figure 3).
//!
//! Raft, programs, the Go lab and `one_per_epoch` all use this monitor, and only supply their own words. So they cannot disagree on
//! what a violation is.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Serialize, Serializer};

use super::world_ref::WorldRef;
use crate::faults::predicate::is_same_role;
use crate::nodes::node::Node;
pub use crate::nodes::roles::{ReportedRoles, RoleChange, without_unreported_epoch};
use crate::support::id::NodeId;
use crate::support::value::Value;
use crate::time::EventTime;

/// The first winner of each epoch. Copies of a run share them.
#[derive(Clone, Debug, Default)]
pub struct Winners<E>(Arc<BTreeMap<E, (NodeId, EventTime)>>);

impl<E: Ord + Copy> Winners<E> {
    /// Records that `node` wins `epoch`. If that was won before, returns by whom and when.
    pub fn elect(&mut self, epoch: E, node: NodeId, now: EventTime) -> Option<(NodeId, EventTime)> {
        let earlier = self.0.get(&epoch).copied();
        if earlier.is_none() {
            Arc::make_mut(&mut self.0).insert(epoch, (node, now));
        }
        earlier
    }

    /// Records that `node` has the role in `epoch`, which it may have had before.
    ///
    /// # Errors
    /// If another node has had it.
    pub fn claim(&mut self, epoch: E, node: NodeId, now: EventTime) -> Result<(), Rival<E>> {
        match self.elect(epoch, node, now) {
            Some((first, since)) if first != node => Err(Rival { epoch, first, since }),
            _ => Ok(()),
        }
    }
}

impl<E: Serialize> Serialize for Winners<E> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.as_ref().serialize(serializer)
    }
}

/// The node that has had a role before another one, in the same epoch.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Rival<E = u64> {
    /// The epoch.
    pub epoch: E,
    /// The node.
    pub first: NodeId,
    /// When it took the role.
    pub since: EventTime,
}

/// Applies the rule to the roles of any kind of node.
///
/// Only [reported roles](Node::reported_roles) tell epoch 0 from none. For other nodes, 0 is also the default of those without
/// epochs, which may hand a role on.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Elections {
    #[serde(skip)]
    role: &'static str,
    #[serde(skip)]
    exempts_default: bool,
    #[serde(skip)]
    counts_during_sync: bool,
    winners: Winners<u64>,
    /// A node whose role could not be judged, for want of an epoch.
    without_epoch: Option<NodeId>,
    /// A node that will have a rival when its sync ends.
    #[serde(skip)]
    syncing: Option<NodeId>,
}

impl Elections {
    /// For this role, in any letter case.
    pub fn of(role: &'static str) -> Self {
        Self { role, ..Self::default() }
    }

    /// The same for programs. A program that reports the role `leader` has won its epoch, even if it crashes in the sync of that turn.
    pub fn of_programs(role: &'static str) -> Self {
        Self { counts_during_sync: is_same_role(role, "leader"), ..Self::of(role) }
    }

    /// Never blames a node for the default epoch. A rule that the user has not asked for must not.
    #[must_use]
    pub fn exempting_default(self) -> Self {
        Self { exempts_default: true, ..self }
    }

    /// Must see each event that a node handles.
    ///
    /// # Errors
    /// If another node has had the role of this one in its epoch.
    pub fn observe<N: Node>(&mut self, id: NodeId, world: WorldRef<'_, N>) -> Result<(), Rival> {
        let Some(node) = world.node(id) else { return Ok(()) };
        if let Some(reported) = node.reported_roles() {
            let mut changes = reported.changes().iter();
            return changes.try_for_each(|change| self.observe_change(id, *change, world.when()));
        }
        self.syncing.take_if(|syncing| *syncing == id);
        if !is_same_role(node.role(), self.role) {
            return Ok(());
        }
        let epoch = node.epoch();
        if epoch == 0 && self.exempts_default {
            return Ok(());
        }
        // A real node would still be inside its call of `sync`, and a crash undoes what the handler did after it.
        if world.is_blocked_by_sync(id) && !self.counts_during_sync {
            if self.winners.0.get(&epoch).is_some_and(|(first, _)| *first != id) {
                self.syncing = Some(id);
            }
            return Ok(());
        }
        match self.winners.claim(epoch, id, world.when()) {
            Err(rival) if epoch == 0 && !self.is_zero_an_epoch(rival.first, world) => {
                self.without_epoch.get_or_insert(id);
                Ok(())
            }
            result => result,
        }
    }

    fn observe_change(
        &mut self,
        id: NodeId,
        change: RoleChange,
        now: EventTime,
    ) -> Result<(), Rival> {
        if !is_same_role(change.role, self.role) {
            return Ok(());
        }
        if let Some(epoch) = change.epoch {
            return self.winners.claim(epoch, id, now);
        }
        // The latest winner may repeat its role without the epoch.
        if self.winners.0.last_key_value().is_none_or(|(_, (latest, _))| *latest != id) {
            self.without_epoch.get_or_insert(id);
        }
        Ok(())
    }

    /// It is if the nodes count epochs, or if the `first` one has not handed its role on.
    fn is_zero_an_epoch<N: Node>(&self, first: NodeId, world: WorldRef<'_, N>) -> bool {
        self.winners.0.len() > 1
            || world.up().any(|(_, node)| node.epoch() > 0)
            || world.node(first).is_some_and(|node| is_same_role(node.role(), self.role))
    }

    /// Whether some node has had the role in an epoch.
    pub fn has_judged(&self) -> bool {
        !self.winners.0.is_empty()
    }

    /// Why a violation may have gone unnoticed.
    pub fn why_undecided(&self) -> Option<String> {
        let id = self.without_epoch?;
        Some(format!("{id} was {}, but reported no epoch", self.role))
    }

    /// Why the rule has not held, although a role was judged.
    pub fn why_not_held(&self) -> Option<String> {
        let Some(id) = self.syncing else { return self.why_undecided() };
        Some(format!("{id} was about to be a second {}, but its sync has not ended", self.role))
    }

    /// All that later verdicts depend on.
    pub fn memory(&self) -> Value {
        let winners =
            self.winners.0.iter().map(|(epoch, (id, _))| (Value::of(epoch), Value::of(id)));
        let unjudged = self.without_epoch.map(|id| (Value::Null, Value::of(&id)));
        Value::Map(winners.chain(unjudged).collect())
    }
}
