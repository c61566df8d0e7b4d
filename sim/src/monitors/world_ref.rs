//! The read-only view of a world that monitors get.

use std::collections::BTreeMap;

use crate::faults::groups::Groups;
use crate::faults::ledger::{Counters, Ledger, WriteCount};
use crate::network::LinkSet;
use crate::network::Topology;
use crate::network::link::LinkUsage;
use crate::nodes::borrowed::{Form, HistoryRef, JournalRef, either};
use crate::nodes::erased::AnyNode;
use crate::nodes::node::{Node, Protocol};
use crate::support::id::NodeId;
use crate::time::{EventTime, LocalTime, SimTime, WallTime};
use crate::world::World;

/// A world between two events, as the monitors of nodes of type `N` see it. The world itself need not know this type:
/// see [`erased`](crate::erased).
pub struct WorldRef<'a, N: Node> {
    world: Form<&'a World<N>, &'a World<AnyNode>>,
    /// The node that handled the last event. Most monitors ask for it, so it is looked up only once.
    near: Option<&'a N>,
    near_id: NodeId,
    /// The index of the group to which [`up`](Self::up) keeps. It is small, because each monitor gets a copy at each event.
    group: Option<u16>,
}

impl<N: Node> Clone for WorldRef<'_, N> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<N: Node> Copy for WorldRef<'_, N> {}

impl<'a, N: Node> From<&'a World<N>> for WorldRef<'a, N> {
    fn from(world: &'a World<N>) -> Self {
        Self { world: Form::Known(world), near: None, near_id: NodeId(0), group: None }
    }
}

impl<'a> WorldRef<'a, AnyNode> {
    /// The state that a node would have if it restarted now from its durable records. The run does not change.
    #[doc(hidden)]
    pub fn restarted_copy(self, id: NodeId) -> AnyNode {
        let (Form::Known(world) | Form::Erased(world)) = self.world;
        world.restarted_copy(id, world.journal(id).records().cloned().collect())
    }

    /// The world itself, which predicates need.
    #[doc(hidden)]
    pub const fn whole(self) -> &'a World<AnyNode> {
        let (Form::Known(world) | Form::Erased(world)) = self.world;
        world
    }

    /// Restores the type `N` of the nodes. Accessing a node panics if it has another type.
    pub const fn known<N: Node>(self) -> WorldRef<'a, N> {
        match self.world {
            Form::Known(world) | Form::Erased(world) => WorldRef {
                world: Form::Erased(world),
                near: None,
                near_id: NodeId(0),
                group: self.group,
            },
        }
    }
}

impl<'a, N: Node> WorldRef<'a, N> {
    /// The world without its types, if it runs without them.
    #[doc(hidden)]
    pub const fn erased(self) -> Option<&'a World<AnyNode>> {
        match self.world {
            Form::Erased(world) => Some(world),
            Form::Known(_) => None,
        }
    }

    /// The current time of the run.
    pub const fn now(self) -> SimTime {
        either!(self.world, world => world.now())
    }

    /// The time and number of the last event, by which a fact cites it.
    pub const fn when(self) -> EventTime {
        either!(self.world, world => world.last().when())
    }

    /// The number of events so far.
    pub const fn events(self) -> u64 {
        either!(self.world, world => world.events())
    }

    /// The number of nodes, up or down.
    pub fn node_count(self) -> u32 {
        either!(self.world, world => world.node_count())
    }

    /// The groups of the nodes.
    #[doc(hidden)]
    pub const fn groups(self) -> &'a Groups {
        either!(self.world, world => world.groups())
    }

    /// Looks up the node that most monitors will ask for in advance.
    pub(crate) fn near(self, id: Option<NodeId>) -> Self {
        let Some(id) = id else { return self };
        Self { near: self.node(id), near_id: id, ..self }
    }

    /// The same world with the state in which the handler of `id` has left its node. `None` unless that node has crashed inside the
    /// last event.
    #[inline]
    pub(crate) fn before_crash_of(self, id: NodeId) -> Option<Self> {
        if self.node(id).is_some() || !either!(self.world, world => world.has_crashed_inside(id)) {
            return None;
        }
        Some(self.with_state(id, self.last_state(id)?))
    }

    /// The same world, in which a node has another state.
    #[doc(hidden)]
    #[must_use]
    pub const fn with_state(self, id: NodeId, state: &'a N) -> Self {
        Self { near: Some(state), near_id: id, ..self }
    }

    /// The same world, in which [`up`](Self::up) gives only the nodes of this group.
    #[doc(hidden)]
    #[must_use]
    pub fn within_group(self, name: &str) -> Self {
        let index = self.groups().all().iter().position(|group| group.name == name);
        Self { group: index.and_then(|index| index.try_into().ok()), ..self }
    }

    /// Whether a node belongs to the group of this view, if it has one.
    #[doc(hidden)]
    #[inline]
    pub fn includes(self, id: NodeId) -> bool {
        self.group.is_none_or(|index| self.groups().all()[usize::from(index)].contains(id))
    }

    /// The state of a node; `None` while it is down.
    #[inline]
    pub fn node(self, id: NodeId) -> Option<&'a N> {
        if let Some(node) = self.near
            && self.near_id == id
        {
            return Some(node);
        }
        match self.world {
            Form::Known(world) => world.node(id),
            Form::Erased(world) => world.node(id).map(AnyNode::get),
        }
    }

    /// As [`World::last_state`].
    #[doc(hidden)]
    pub fn last_state(self, id: NodeId) -> Option<&'a N> {
        match self.world {
            Form::Known(world) => world.last_state(id),
            Form::Erased(world) => world.last_state(id).map(AnyNode::get),
        }
    }

    /// The nodes that are up, in order. The invariant of a group gets only those of its group.
    pub fn up(self) -> impl Iterator<Item = (NodeId, &'a N)> {
        let ids = NodeId::all(self.node_count()).filter(move |id| self.includes(*id));
        ids.filter_map(move |id| Some((id, self.node(id)?)))
    }

    /// Whether a node is paused.
    pub fn is_paused(self, id: NodeId) -> bool {
        either!(self.world, world => world.is_paused(id))
    }

    /// Whether a node is slow, so that it needs time for each event.
    pub fn is_slow(self, id: NodeId) -> bool {
        either!(self.world, world => world.is_slow(id))
    }

    /// How often a node has started before. If it crashed inside the last event, that event and its
    /// notes still belong to the incarnation that has just ended.
    pub fn incarnation(self, id: NodeId) -> u32 {
        either!(self.world, world => world.incarnation_in_event(id))
    }

    /// When a node last went down; `None` if it never did.
    pub fn last_crash(self, id: NodeId) -> Option<SimTime> {
        either!(self.world, world => world.last_crash(id))
    }

    /// A node's journal.
    pub fn journal(self, id: NodeId) -> JournalRef<'a, <N::Protocol as Protocol>::Record> {
        match self.world {
            Form::Known(world) => JournalRef(Form::Known(world.journal(id))),
            Form::Erased(world) => JournalRef(Form::Erased(world.journal(id))),
        }
    }

    /// The counts of a node's writes to its journal, over all its restarts.
    pub fn writes(self, id: NodeId) -> WriteCount {
        either!(self.world, world => world.writes(id))
    }

    /// Whether effects of a node wait for its disk. That is also so if it has crashed inside the last event, because its last state
    /// may never have become durable.
    pub fn waits_for_disk(self, id: NodeId) -> bool {
        either!(self.world, world => world.waiting_for_disk(id).next().is_some() || world.has_crashed_inside(id))
    }

    /// Whether a sync in the foreground holds back what a node does next.
    #[doc(hidden)]
    pub fn is_blocked_by_sync(self, id: NodeId) -> bool {
        either!(self.world, world => world.is_blocked_by_sync(id))
    }

    /// Whether a crash may take writes of a correct node: their sync is in progress, or may come later.
    #[doc(hidden)]
    pub fn may_lose_writes(self, id: NodeId) -> bool {
        either!(self.world, world => world.may_lose_writes(id))
    }

    /// Whether a node has asked for a sync that has not ended.
    #[doc(hidden)]
    pub fn is_syncing(self, id: NodeId) -> bool {
        either!(self.world, world => world.is_syncing(id))
    }

    /// A node's configuration.
    pub fn config(self, id: NodeId) -> &'a <N::Protocol as Protocol>::Config {
        match self.world {
            Form::Known(world) => world.config(id),
            Form::Erased(world) => world.config(id).get::<N>(),
        }
    }

    /// The reading of a node's clock.
    pub fn clock(self, id: NodeId) -> LocalTime {
        either!(self.world, world => world.clock(id))
    }

    /// The reading of a node's wall clock.
    pub fn wall_clock(self, id: NodeId) -> WallTime {
        either!(self.world, world => world.wall_clock(id))
    }

    /// When a node's wall clock last jumped or was corrected.
    #[doc(hidden)]
    pub fn last_clock_step(self, id: NodeId) -> Option<SimTime> {
        either!(self.world, world => world.last_clock_step(id))
    }

    /// Which links the run has.
    #[doc(hidden)]
    pub const fn topology(self) -> Topology {
        either!(self.world, world => world.topology())
    }

    /// The time of the next event, if there is one.
    pub fn next_time(self) -> Option<SimTime> {
        either!(self.world, world => world.next_time())
    }

    /// The number of messages in flight.
    pub fn in_flight(self) -> usize {
        either!(self.world, world => world.in_flight().len())
    }

    /// As [`World::has_lasting_fault`].
    pub fn has_lasting_fault(self) -> bool {
        either!(self.world, world => world.has_lasting_fault())
    }

    /// The number of messages that a hold or a clog delays.
    pub fn kept_back(self) -> usize {
        either!(self.world, world => world.kept_back().count())
    }

    /// The directed pairs that are cut, in order. Messages that reach the end of such a link are lost.
    pub fn closed_pairs(self) -> LinkSet {
        either!(self.world, world => world.closed_pairs())
    }

    /// The directed pairs that are clogged, in order. Messages that reach the end of such a link wait.
    pub fn clogged_pairs(self) -> LinkSet {
        either!(self.world, world => world.clogged_pairs())
    }

    /// The usage of each link to which a bandwidth has applied, by sender and receiver.
    pub fn link_usage(self) -> BTreeMap<(NodeId, NodeId), LinkUsage> {
        either!(self.world, world => world.link_usage())
    }

    /// The history of the clients' operations so far.
    pub const fn history(self) -> HistoryRef<'a, N::Protocol> {
        match self.world {
            Form::Known(world) => HistoryRef(Form::Known(world.history())),
            Form::Erased(world) => HistoryRef(Form::Erased(world.history())),
        }
    }

    /// The counts of messages, writes, timers and operations.
    pub fn counters(self) -> &'a Counters {
        either!(self.world, world => world.counters())
    }

    /// The counts of faults.
    pub fn ledger(self) -> &'a Ledger {
        either!(self.world, world => world.ledger())
    }
}
