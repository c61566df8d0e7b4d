//! Actions on nodes: crash, restart, pause, resume, a new seed and buggified sites.

use std::collections::BTreeMap;

use crate::faults::buggify::SiteChoice;
use crate::faults::groups::Groups;
use crate::faults::ledger::Family;
use crate::faults::plan::{Action, CrashLimit, Item, Trigger};
use crate::nodes::node::Node;
use crate::randomness::probability::Probability;
use crate::support::id::NodeId;
use crate::time::queue::QueueError;
use crate::world::step::ActionOutcome;

use crate::world::actions::outcome;
use crate::world::plan_state::Urgent;
use crate::world::{DiskCondition, NodeSlot, Pending, QueuedEvent, World};

/// The state of the node that crashed last, before the crash.
#[derive(Clone, Debug)]
pub(in crate::world) struct LastCrashed<N> {
    pub node: NodeId,
    pub role: &'static str,
    /// Whether the role's name selected this node.
    pub had_role: bool,
    pub state: N,
}

impl<N: Node> World<N> {
    /// The state of a node, or its state before the crash if it is down. The world must be tracing.
    pub fn last_state(&self, id: NodeId) -> Option<&N> {
        let last_crashed =
            self.last_crashed.as_ref().filter(|last_crashed| last_crashed.node == id);
        self.node(id)
            .or(last_crashed.map(|last_crashed| &last_crashed.state))
            .or(self.crashed_earlier.get(&id))
    }

    /// Makes the plan's [`CrashLimit`] also count nodes that are paused or whose disk stalls, and spare nodes these faults.
    pub const fn limit_pauses(&mut self) {
        self.plan.limits_pauses = true;
    }

    /// Makes the items under the plan's [`CrashLimit`] keep to the faults of each group.
    #[doc(hidden)]
    pub fn set_groups(&mut self, groups: Groups) {
        self.shared.groups = groups;
    }

    /// The groups of its nodes.
    #[doc(hidden)]
    pub const fn groups(&self) -> &Groups {
        &self.shared.groups
    }

    /// The record of a drawn fault that the group of its node does not tolerate; `None` if the action may happen.
    pub(in crate::world) fn spared_by_group<O>(
        &self,
        item: Option<usize>,
        action: &Action<O>,
    ) -> Option<ActionOutcome> {
        if self.groups().is_empty() || self.limit_of(item).is_none() {
            return None;
        }
        // A group that never crashes is still upgraded.
        if action.kind().is_planned_restart() {
            return None;
        }
        let id = self.resolve(action.targets().next()?)?;
        if self.groups().tolerates(id, action.family()?) {
            return None;
        }
        let detail = String::from("spared: its group does not have this fault");
        Some(ActionOutcome { detail, ..spared(action.word(), id) })
    }

    pub(super) fn limit_of(&self, item: Option<usize>) -> Option<&CrashLimit> {
        let limit = self.plan.crash_limit.as_ref();
        limit.filter(|limit| item.is_some_and(|item| limit.items.contains(&item)))
    }

    /// Whether a node counts for the crash limit.
    pub(super) fn is_unavailable(&self, slot: &NodeSlot<N>) -> bool {
        let DiskCondition { is_stalled, room, is_failing, .. } = slot.disk.condition;
        // A paused or slow node learns late that its sync has failed, even after its disk is repaired.
        let is_failure =
            |pending: &Pending<_>| matches!(pending.event, QueuedEvent::SyncFailed { .. });
        let may_stop = is_failing || room.is_some() || slot.inbox.iter().any(is_failure);
        slot.node.as_ref().is_none_or(Node::is_recovering)
            || may_stop
            || (self.plan.limits_pauses && (slot.is_paused || is_stalled))
    }

    /// Whether the crash limit of the plan forbids this item to take `id` away.
    pub(in crate::world) fn exceeds_crash_limit(&self, item: Option<usize>, id: NodeId) -> bool {
        self.limit_of(item).is_some_and(|limit| {
            let away = self.nodes.iter().filter(|slot| self.is_unavailable(slot)).count();
            let is_away = |id: NodeId| self.is_unavailable(&self.nodes[id.index()]);
            (away >= limit.nodes as usize || !self.groups().can_spare(id, &is_away)) && !is_away(id)
        })
    }

    /// Whether the crash limit of the plan forbids this item to crash `id`.
    pub(in crate::world) fn must_spare(&self, item: Option<usize>, id: NodeId) -> bool {
        let recovers = |slot: &NodeSlot<N>| slot.node.as_ref().is_some_and(Node::is_recovering);
        let is_down = |slot: &&NodeSlot<N>| slot.node.is_none() || recovers(slot);
        let is_aimed = |item: &Item<_>| matches!(item.trigger, Trigger::When(_));
        let spares_all = |limit: &CrashLimit| {
            let items = self.plan.items();
            let drawn = items.get(limit.items.clone()).unwrap_or_default();
            limit.nodes as usize <= self.nodes.iter().filter(is_down).count()
                && (self.nodes.iter().any(recovers) || drawn.iter().any(is_aimed))
        };
        self.exceeds_crash_limit(item, id) || self.limit_of(item).is_some_and(spares_all)
    }

    pub(in crate::world) fn do_crash(
        &mut self,
        item: Option<usize>,
        id: NodeId,
    ) -> Result<ActionOutcome, QueueError> {
        if self.must_spare(item, id) {
            return Ok(spared("crash", id));
        }
        let keeps_writes = item.is_some_and(|item| self.plan.items()[item].crashes_after_write());
        let changed = self.crash_keeping(id, keeps_writes);
        if changed {
            self.announce_crash(id)?;
        }
        Ok(ActionOutcome { changed, ..outcome("crash", Some(id)) })
    }

    /// Crashes the node. Returns whether it was up.
    pub(in crate::world) fn crash(&mut self, id: NodeId) -> bool {
        self.crash_keeping(id, false)
    }

    /// The same. With `keeps_writes`, all unsynced writes have reached the disk.
    fn crash_keeping(&mut self, id: NodeId, keeps_writes: bool) -> bool {
        let Some(role) = self.nodes[id.index()].node.as_ref().map(Node::role) else { return false };

        // Predicates such as "the leader crashes" are evaluated afterwards, so they need what the node was.
        let had_role = self.with_role(role) == Some(id);
        let state = self.nodes[id.index()].node.take();
        let keeps_writes = keeps_writes || state.as_ref().is_some_and(Node::keeps_unsynced_writes);
        if let Some(probe) = state.as_ref().and_then(Node::crash_probe) {
            self.shared.probes.hit(probe);
        }
        if let Some(earlier) = self.last_crashed.take()
            && self.is_tracing
        {
            self.crashed_earlier.insert(earlier.node, earlier.state);
        }
        self.last_crashed = state.map(|state| LastCrashed { node: id, role, had_role, state });
        self.crash_disk(id, keeps_writes);
        let now = self.now();
        let slot = &mut self.nodes[id.index()];

        // All that was in the node's memory is lost. The messages that it has sent stay in flight.
        slot.timers.clear();
        slot.outbox.clear();
        slot.inbox.clear();
        slot.blocking_sync = None;
        slot.is_paused = false;
        slot.forget_service();
        // The new restart count makes disk answers and forced timers of the previous run of this node stale.
        slot.incarnation += 1;
        slot.last_crash = Some(now);
        self.schedule_connection_review();
        true
    }

    pub(in crate::world) fn do_restart(
        &mut self,
        item: Option<usize>,
        id: NodeId,
    ) -> Result<(), QueueError> {
        let reading = match self.nodes[id.index()].node {
            None => self.read_disk(id),
            Some(_) => Err(String::new()),
        };

        // A node that is up does not restart, nor does one whose protocol cannot handle the damage on its
        // disk.
        let changed = reading.is_ok();
        let detail = reading.unwrap_or_else(|why_not| why_not);
        let outcome = ActionOutcome { item, detail, changed, ..outcome("restart", Some(id)) };
        self.count_fault(Some(Family::Restart), &outcome);
        self.finish_action(item, outcome)?;
        if !changed {
            return Ok(());
        }
        // The connections are reviewed first, because messages that the node sends when it starts use them.
        self.review_connections(Some(id))?;
        self.shared.machines.killed.remove(&id);
        self.start(id)
    }

    pub(in crate::world) fn do_pause(&mut self, item: Option<usize>, id: NodeId) -> ActionOutcome {
        if self.plan.limits_pauses && self.exceeds_crash_limit(item, id) {
            return spared("pause", id);
        }
        let slot = &mut self.nodes[id.index()];
        let changed = slot.node.is_some() && !slot.is_paused;
        slot.is_paused |= changed;
        slot.pause_was_effective = false;
        slot.interrupt_service(self.now);
        ActionOutcome { changed, ..outcome("pause", Some(id)) }
    }

    pub(in crate::world) fn do_resume(&mut self, id: NodeId) -> Result<ActionOutcome, QueueError> {
        let slot = &mut self.nodes[id.index()];
        let changed = std::mem::take(&mut slot.is_paused);
        let detail = super::events_waited(slot.inbox.len());
        slot.update_buffering();

        // A node that is also slow takes its time for each buffered event. Any other handles them at once.
        if changed && slot.is_buffering {
            self.resume_service(id)?;
        } else if changed && !slot.inbox.is_empty() {
            self.urgent.push_back(Urgent::CatchUp(id));
        }
        Ok(ActionOutcome { detail, changed, ..outcome("resume", Some(id)) })
    }

    /// Draws everything from another seed from now on.
    pub(in crate::world) fn do_reseed(&mut self, seed: u64) -> ActionOutcome {
        self.anchor_wall_clocks();
        self.randomness.reseed(seed);
        ActionOutcome { detail: format!("seed {seed}"), ..outcome("reseed", None) }
    }

    pub(in crate::world) fn do_buggify(
        &mut self,
        item: Option<usize>,
        sites: &SiteChoice,
        share: Probability,
    ) -> ActionOutcome {
        self.shared.sites.switch_on(item, sites.clone(), share);
        let detail = format!("{}: {share} of the times", sites.word());
        ActionOutcome { detail, ..outcome("buggify", None) }
    }

    /// The sites whose rare path a node has taken, each with the last event in which one has.
    #[doc(hidden)]
    pub const fn rare_paths(&self) -> &BTreeMap<&'static str, u64> {
        self.shared.sites.taken()
    }
}

/// Why the crash limit suppressed a fault.
pub(super) const SPARED: &str = "spared: others have not recovered yet";

/// The record of a fault that was suppressed by the crash limit.
pub(in crate::world) fn spared(word: &'static str, id: NodeId) -> ActionOutcome {
    ActionOutcome { detail: SPARED.into(), changed: false, ..outcome(word, Some(id)) }
}
