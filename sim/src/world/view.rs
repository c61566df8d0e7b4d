//! What monitors, predicates and debuggers can read from a world between two events.

use std::collections::BTreeMap;

use crate::faults::bug::Bugs;
use crate::faults::ledger::{Counters, Ledger, Probes, WriteCount};
use crate::faults::plan::MessageAddress;
use crate::network::LinkSet;
use crate::network::Topology;
use crate::network::link::LinkUsage;
use crate::nodes::client::HistoryEntry;
use crate::nodes::context::Effect;
use crate::nodes::node::{Node, Protocol};
use crate::storage::Journal;
use crate::support::digest::Digest;
use crate::support::id::NodeId;
use crate::support::sequence::Sequence;
use crate::time::clock::{Clock, WallRun};
use crate::time::{Interval, LocalTime, SimTime, WallTime};
use crate::world::links::Barrier;
use crate::world::step::Step;

use super::plan_state::Urgent;
use super::{DiskCondition, NodeSlot, Pending, World};

impl<N: Node> World<N> {
    /// The current time of the run.
    pub const fn now(&self) -> SimTime {
        self.now
    }

    /// When the next entry of the queue is due. The entry may be stale, so that no event happens then.
    pub fn next_time(&self) -> Option<SimTime> {
        self.stage_access.note_unsupported("when something happens next");
        if self.urgent.is_empty() { self.queue.peek_time() } else { Some(self.now) }
    }

    /// The last event. Before the first event, this is a placeholder with the number 0.
    pub const fn last(&self) -> &Step<N::Protocol> {
        &self.step
    }

    /// How many events have happened.
    pub const fn events(&self) -> u64 {
        self.step.number
    }

    /// How many nodes there are, up or down.
    pub fn node_count(&self) -> u32 {
        self.nodes.len() as u32
    }

    /// The slot of a node, for reading what a [stage](super::Stage) shows of it.
    #[inline]
    fn read_slot(&self, id: NodeId) -> &NodeSlot<N> {
        self.stage_access.note_read(id);
        &self.nodes[id.index()]
    }

    /// The state of a node; `None` while it is down.
    pub fn node(&self, id: NodeId) -> Option<&N> {
        self.read_slot(id).node.as_ref()
    }

    /// The nodes that are up, in order.
    pub fn up(&self) -> impl Iterator<Item = (NodeId, &N)> {
        NodeId::all(self.node_count()).filter_map(|id| Some((id, self.node(id)?)))
    }

    /// Whether a node is paused.
    pub fn is_paused(&self, id: NodeId) -> bool {
        self.nodes[id.index()].is_paused
    }

    /// Whether a node takes time for each event.
    pub fn is_slow(&self, id: NodeId) -> bool {
        self.nodes[id.index()].is_slow()
    }

    /// How many events wait for a node, including the one that it is processing.
    pub fn inbox_len(&self, id: NodeId) -> usize {
        self.nodes[id.index()].inbox.len()
    }

    /// A node's restart count.
    pub fn incarnation(&self, id: NodeId) -> u32 {
        self.read_slot(id).incarnation
    }

    /// The restart count with which a node handled the last event, even if it crashed inside it.
    #[inline]
    pub(crate) fn incarnation_in_event(&self, id: NodeId) -> u32 {
        self.incarnation(id) - u32::from(self.has_crashed_inside(id))
    }

    /// Whether a node has crashed inside the last event.
    #[inline]
    pub(crate) fn has_crashed_inside(&self, id: NodeId) -> bool {
        let is_its_crash =
            |urgent: &Urgent| matches!(urgent, Urgent::CrashedInside { node, .. } if *node == id);
        // The crash comes before all notices about connections, of which there can be a million.
        let mut first =
            self.urgent.iter().take_while(|urgent| !matches!(urgent, Urgent::ConnectionNotice(_)));
        first.any(is_its_crash)
    }

    /// When a node last went down.
    pub fn last_crash(&self, id: NodeId) -> Option<SimTime> {
        self.stage_access.note_unsupported("when nodes crashed");
        self.nodes[id.index()].last_crash
    }

    /// A node's journal.
    pub fn journal(&self, id: NodeId) -> &Journal<<N::Protocol as Protocol>::Record> {
        &self.read_slot(id).journal
    }

    /// How much a node wrote to its journal, over all its restarts.
    pub fn writes(&self, id: NodeId) -> WriteCount {
        self.stage_access.note_unsupported("how much nodes wrote");
        self.nodes[id.index()].writes
    }

    /// The faults of a node's disk. Its [journal](Journal::damage) reports damaged records.
    pub fn disk(&self, id: NodeId) -> DiskCondition {
        self.nodes[id.index()].disk.condition
    }

    /// A node's configuration.
    pub fn config(&self, id: NodeId) -> &<N::Protocol as Protocol>::Config {
        &self.nodes[id.index()].config
    }

    /// What a node's clock shows.
    pub fn clock(&self, id: NodeId) -> LocalTime {
        self.nodes[id.index()].clock.read(self.now)
    }

    /// What a node's wall clock shows.
    pub fn wall_clock(&self, id: NodeId) -> WallTime {
        self.wall_clocks[id.index()].read(self.now, &self.randomness)
    }

    /// When a node's wall clock last jumped or was corrected.
    pub(crate) fn last_clock_step(&self, id: NodeId) -> Option<SimTime> {
        self.wall_clocks[id.index()].last_step(self.now)
    }

    /// The interval in which true time lies according to a node's wall clock, if its error bound holds.
    pub fn wall_interval(&self, id: NodeId) -> Interval {
        self.wall_clocks[id.index()].interval(self.now, &self.randomness)
    }

    /// How a node's clock runs until the plan changes it.
    pub fn clock_state(&self, id: NodeId) -> &Clock {
        &self.nodes[id.index()].clock
    }

    /// How a node's wall clock runs until it is set or the plan changes it.
    pub fn wall_run(&self, id: NodeId) -> WallRun {
        self.wall_clocks[id.index()].run(self.now, &self.randomness)
    }

    /// When a node's wall clock will be corrected next; `None` if it is never corrected.
    pub fn next_correction(&self, id: NodeId) -> Option<SimTime> {
        self.wall_clocks[id.index()].next_correction(self.now)
    }

    /// A node's armed timers, each with the true time at which it is due.
    pub fn timers(
        &self,
        id: NodeId,
    ) -> impl Iterator<Item = (<N::Protocol as Protocol>::Timer, Option<SimTime>)> {
        self.stage_access.note_unsupported("armed timers");
        self.nodes[id.index()].timers.armed().map(|(timer, _, due)| (timer, due))
    }

    /// The number of the event that has set each of a node's [timers](Self::timers).
    pub fn timer_causes(&self, id: NodeId) -> impl Iterator<Item = u64> {
        self.stage_access.note_unsupported("armed timers");
        self.nodes[id.index()].timers.causes()
    }

    /// Whether a sync in the foreground holds back what a node does next.
    pub(crate) fn is_blocked_by_sync(&self, id: NodeId) -> bool {
        self.read_slot(id).blocking_sync.is_some()
    }

    /// Whether a crash may take writes of a correct node: their sync is in progress, or may come later.
    pub(crate) fn may_lose_writes(&self, id: NodeId) -> bool {
        let slot = self.read_slot(id);
        slot.blocking_sync.is_some()
            || slot.disk.requested.max(slot.disk.deferrable) > slot.journal.synced()
    }

    /// Whether a node has asked for a sync that has not ended.
    pub(crate) fn is_syncing(&self, id: NodeId) -> bool {
        let slot = self.read_slot(id);
        slot.blocking_sync.is_some() || slot.disk.requested > slot.journal.synced()
    }

    /// The effects of a node that wait for its disk, in order.
    pub fn waiting_for_disk(&self, id: NodeId) -> impl Iterator<Item = &Effect<N::Protocol>> {
        self.read_slot(id).outbox.iter()
    }

    /// The messages in flight with their arrival times, earliest first. This sorts all of them.
    pub fn in_flight(&self) -> Vec<(SimTime, MessageAddress, &<N::Protocol as Protocol>::Message)> {
        self.stage_access.note_unsupported("the messages on the wire");
        let entries = self.queue.sorted(|pending| pending.message().is_some());
        let messages = entries.into_iter().filter_map(|(key, pending)| {
            let (address, message) = pending.message()?;
            Some((key.time(), address, message))
        });
        messages.collect()
    }

    /// The order of simultaneous events; `None` if the world replays a real run.
    #[doc(hidden)]
    pub fn tie_policy(&self) -> Option<crate::time::tie::TiePolicy> {
        self.replay_log.is_none().then_some(self.tie)
    }

    /// Those of [`kept_back`](Self::kept_back) after the first `count`; `None` if there are fewer.
    #[doc(hidden)]
    pub fn kept_back_after(
        &self,
        count: usize,
    ) -> Option<impl Iterator<Item = (MessageAddress, &<N::Protocol as Protocol>::Message)>> {
        Some(self.held_messages.get(count..)?.iter().filter_map(|held| held.pending.message()))
    }

    /// The messages that a hold or a clog delays, in the order in which it stopped them.
    pub fn kept_back(
        &self,
    ) -> impl Iterator<Item = (MessageAddress, &<N::Protocol as Protocol>::Message)> {
        self.stage_access.note_unsupported("the messages on the wire");
        self.held_messages.iter().filter_map(|held| held.pending.message())
    }

    /// The directed pairs that are cut, in order. Messages that arrive there are lost.
    pub fn closed_pairs(&self) -> LinkSet {
        self.network.barriers.pairs(Barrier::Cut).clone()
    }

    /// The directed pairs that are clogged, in order. Messages that arrive there wait.
    pub fn clogged_pairs(&self) -> LinkSet {
        self.network.barriers.pairs(Barrier::Clog).clone()
    }

    /// The usage of each link to which a bandwidth has applied, by sender and receiver.
    pub(crate) fn link_usage(&self) -> BTreeMap<(NodeId, NodeId), LinkUsage> {
        self.network.usage(self.now)
    }

    /// Which links the run has.
    pub(crate) const fn topology(&self) -> Topology {
        self.network.topology()
    }

    /// The nodes that a node has links with, in order.
    pub fn neighbours(&self, id: NodeId) -> impl Iterator<Item = NodeId> + use<N> {
        self.network.topology().neighbours(id, self.node_count())
    }

    /// The history of the clients' operations so far.
    pub const fn history(&self) -> &Sequence<HistoryEntry<N::Protocol>> {
        &self.history
    }

    /// How many messages, writes, timers and operations there were.
    pub fn counters(&self) -> &Counters {
        self.stage_access.note_unsupported("how much happened");
        &self.counters
    }

    /// How many faults were planned, applied and effective.
    pub fn ledger(&self) -> &Ledger {
        self.stage_access.note_unsupported("which faults struck");
        &self.ledger
    }

    /// The first node that has used a random value other than a duration.
    #[doc(hidden)]
    pub const fn first_to_draw(&self) -> Option<NodeId> {
        self.shared.first_to_draw
    }

    /// How often each probe was reached.
    pub const fn probes(&self) -> &Probes {
        &self.shared.probes
    }

    /// The items of the plan that were not carried out, because their time or trigger never came or they found no node
    /// to act on.
    pub fn undone_items(&self) -> Vec<usize> {
        self.plan.undone().collect()
    }

    /// The approximate size of a copy of this world in bytes, without the heap memory of its nodes. Use it to decide
    /// how many copies to keep.
    pub fn copy_bytes(&self) -> usize {
        self.nodes.len() * size_of::<NodeSlot<N>>()
            + self.queue.len() * 2 * size_of::<Pending<N::Protocol>>()
            + self.network.bytes()
            + size_of_val(self.digest_checkpoints.as_slice())
    }

    /// The planted bugs of this run.
    pub const fn bugs(&self) -> &Bugs {
        &self.bugs
    }

    /// The digest of the run so far, including its number of events.
    pub fn digest(&self) -> Digest {
        let mut digest = self.digest;
        digest.word(self.step.number);
        digest
    }

    /// The checkpoints of the digest, and how many events lie between two of them. The first difference between two
    /// runs lies between the last checkpoint on which they agree and the next.
    pub fn digest_chain(&self) -> (&[Digest], u64) {
        (&self.digest_checkpoints, self.checkpoint_interval)
    }
}
