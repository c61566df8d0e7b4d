//! Syncs: how they start, complete, stall and fail.
//!
//! A sync is an entry of the queue that is due after the disk's latency. Until then, a sync in the foreground keeps the node's
//! later effects in its outbox. So a vote that is sent after its sync cannot leave before it is durable.

use std::collections::VecDeque;

use crate::faults::ledger::Family;
use crate::nodes::call::Call;
use crate::nodes::context::Effect;
use crate::nodes::node::{Node, Protocol};
use crate::randomness::random::{Domain, Stream, StreamId, join};
use crate::storage::{DiskError, Journal, Position};
use crate::support::id::NodeId;
use crate::time::queue::QueueError;
use crate::time::tie::LastOrder;
use crate::time::{Duration, SimTime};
use crate::world::step::{Event, Outcome};

use super::plan_state::Urgent;
use super::{Pending, QueuedEvent, World, tag};

/// The faults of a disk, except for damaged records.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskCondition {
    /// It answers no sync.
    pub is_stalled: bool,
    /// It has room for only this many records: those that it had when it became full.
    pub room: Option<usize>,
    /// Every sync fails.
    pub is_failing: bool,
    /// It answers syncs without making anything durable.
    pub is_lying: bool,
}

/// The state of a node's disk, without its records.
#[derive(Clone, Debug)]
pub(super) struct DiskState {
    pub stream: Stream,
    pub condition: DiskCondition,
    /// How many syncs were requested.
    syncs: u64,
    /// The position that the last of them covers, since the node has started.
    pub requested: Position,
    /// The last write that [may wait](crate::nodes::context::may_defer_sync) for a later sync.
    pub deferrable: Position,
    /// The last sync that has succeeded or failed.
    decided: u64,
    last_sync_done: SimTime,
    /// The order of the last of its simultaneous answers, if ties are shuffled.
    pub last_tie: LastOrder,
    /// Syncs that were due while it stalled.
    stalled: VecDeque<OpenSync>,
    /// Whether the sync for which effects wait has failed.
    blocking_sync_failed: bool,
    /// Families whose faults are active but have had no effect yet.
    pub not_yet_effective: Vec<Family>,
}

/// A sync that was due, but that the disk has not completed.
#[derive(Clone, Copy, Debug)]
struct OpenSync {
    cause: u64,
    sync: u64,
    through: Position,
}

impl DiskState {
    pub(super) fn new(id: NodeId) -> Self {
        Self {
            stream: Stream::new(StreamId::new(Domain::Disk, id.0, 0)),
            condition: DiskCondition::default(),
            syncs: 0,
            requested: Position::default(),
            deferrable: Position::default(),
            decided: 0,
            last_sync_done: SimTime::ZERO,
            last_tie: LastOrder::default(),
            stalled: VecDeque::new(),
            blocking_sync_failed: false,
            not_yet_effective: Vec::new(),
        }
    }

    /// Drops all open syncs, because the node crashed.
    pub(super) fn forget_syncs(&mut self, now: SimTime) {
        self.decided = self.syncs;
        self.requested = Position::default();
        self.last_sync_done = now;
        self.stalled.clear();
        self.blocking_sync_failed = false;
    }

    /// Notes that a fault of `family` has an effect. Returns whether this is its first.
    pub(super) fn mark_effective(&mut self, family: Family) -> bool {
        let Some(index) = self
            .not_yet_effective
            .iter()
            .position(|not_yet_effective| *not_yet_effective == family)
        else {
            return false;
        };
        self.not_yet_effective.remove(index);
        true
    }
}

impl<N: Node> World<N> {
    /// Gives `id` a disk with these durable records. The run must not have begun.
    #[doc(hidden)]
    pub fn give_records(&mut self, id: NodeId, records: Vec<<N::Protocol as Protocol>::Record>) {
        let slot = &mut self.nodes[id.index()];
        slot.issued = Position(records.len() as u64);
        slot.journal = Journal::recovered(records, slot.issued);
    }

    /// Requests a sync of everything that `id` has written so far.
    pub(super) fn start_sync(&mut self, id: NodeId, in_background: bool) -> Result<(), QueueError> {
        let slot = &mut self.nodes[id.index()];
        let disk = &mut slot.disk;
        disk.syncs += 1;
        disk.requested = slot.journal.written();

        // A lying disk draws too, so that this fault does not change the latency of later syncs.
        let words = disk.stream.group(&mut self.randomness);
        let latency = if disk.condition.is_lying {
            Duration::ZERO
        } else {
            self.disk.sync.sample(join(words[0], words[1]))
        };
        // A disk answers its syncs in order.
        let at = self.now.saturating_add(latency).max(disk.last_sync_done);
        disk.last_sync_done = at;

        // A sync in the foreground blocks later effects. Effects that wait for a failed sync wait for this
        // one instead, even if it is in the background.
        if !in_background || disk.blocking_sync_failed {
            disk.blocking_sync_failed = false;
            slot.blocking_sync = Some(disk.syncs);
        }
        let event = QueuedEvent::Synced {
            node: id,
            incarnation: slot.incarnation,
            sync: slot.disk.syncs,
            // Writes that are made while the sync runs are not covered by it.
            through: slot.journal.written(),
        };
        self.schedule(at, event)
    }

    /// Whether effects of `id` wait for a failed sync. Another sync may then be tried before them.
    pub(super) fn has_failed_sync(&self, id: NodeId) -> bool {
        self.nodes[id.index()].disk.blocking_sync_failed
    }

    /// Requests another sync in place of the failed one. Returns whether it covers everything that was written. It does
    /// not cover writes that wait for the failed sync: they need the same sync again, after them.
    pub(super) fn retry_sync(
        &mut self,
        id: NodeId,
        sync: &Effect<N::Protocol>,
    ) -> Result<bool, QueueError> {
        self.apply_effect(id, sync.clone())?;
        let mut waiting = self.nodes[id.index()].outbox.iter();
        Ok(!waiting.any(|effect| matches!(effect, Effect::Write(_))))
    }

    /// Whether the disk answers the sync now. A stalled disk does not, and syncs are answered in order.
    pub(super) fn can_complete_sync(
        &mut self,
        id: NodeId,
        cause: u64,
        sync: u64,
        through: Position,
    ) -> Result<bool, QueueError> {
        let slot = &mut self.nodes[id.index()];
        let disk = &mut slot.disk;
        if sync <= disk.decided {
            return Ok(true);
        }

        // Nobody knows when the stall ends, so the sync leaves the queue until the disk is repaired.
        if disk.condition.is_stalled {
            disk.stalled.push_back(OpenSync { cause, sync, through });
            if disk.mark_effective(Family::DiskStall) {
                self.ledger.tally_mut(Family::DiskStall).effective += 1;
            }
            return Ok(false);
        }

        // An earlier sync is still open, as just after a stall. This one goes back into the queue behind it.
        if disk.decided + 1 < sync {
            let incarnation = slot.incarnation;
            self.requeue_sync(id, incarnation, OpenSync { cause, sync, through })?;
            return Ok(false);
        }
        Ok(true)
    }

    /// Answers the syncs that were due during a stall, in order.
    pub(super) fn resume_stalled_syncs(&mut self, id: NodeId) -> Result<(), QueueError> {
        let incarnation = self.nodes[id.index()].incarnation;
        for stalled in std::mem::take(&mut self.nodes[id.index()].disk.stalled) {
            self.requeue_sync(id, incarnation, stalled)?;
        }
        Ok(())
    }

    /// Answers the earliest open sync now. Returns whether there was one.
    pub(super) fn force_sync_completion(
        &mut self,
        item: Option<usize>,
        id: NodeId,
    ) -> Result<bool, QueueError> {
        let current = self.nodes[id.index()].incarnation;
        let taken = self.queue.take(|pending| {
            matches!(pending.event, QueuedEvent::Synced { node, incarnation, .. } if node == id && incarnation == current)
        });
        let Some(Pending { cause, event }) = taken else { return Ok(false) };
        let order = self.order_forced(item, &event);
        self.queue.push(self.now, order, Pending { cause, event })?;
        Ok(true)
    }

    /// Queues a response for the end of the current nanosecond.
    fn requeue_sync(
        &mut self,
        node: NodeId,
        incarnation: u32,
        OpenSync { cause, sync, through }: OpenSync,
    ) -> Result<(), QueueError> {
        let event = QueuedEvent::Synced { node, incarnation, sync, through };
        let order = self.tie_order(self.now, &event);
        self.queue.push(self.now, order, Pending { cause, event })
    }

    /// Handles the disk's response to a sync. Whether it succeeds is decided when it is due. The node learns of it when it
    /// is running.
    pub(super) fn complete_sync(
        &mut self,
        node: NodeId,
        sync: u64,
        through: Position,
    ) -> Result<(), QueueError> {
        if let Err(error) = self.decide_sync(node, sync, through) {
            return self.sync_failed(node, sync, through, error);
        }
        let is_waiting = self.nodes[node.index()].is_buffering;
        self.report_synced(is_waiting, node, sync, through)
    }

    /// Tells a node that its sync has succeeded, or buffers that while the node is paused or slow.
    pub(super) fn report_synced(
        &mut self,
        is_waiting: bool,
        node: NodeId,
        sync: u64,
        through: Position,
    ) -> Result<(), QueueError> {
        self.step.event = Event::Synced { node, through, is_waiting };
        self.digest_event(tag::SYNCED | u64::from(is_waiting) << 4, node, &through);
        if is_waiting {
            let incarnation = self.nodes[node.index()].incarnation;
            return self.buffer(node, QueuedEvent::Synced { node, incarnation, sync, through });
        }
        self.check_crash_triggers();

        // The deferred effects are older than those of `on_synced`, so they go first.
        self.flush_outbox(node, sync)?;
        self.call(node, Call::Synced(through))
    }

    /// Decides whether a sync succeeds. This does not depend on whether the node is running.
    fn decide_sync(&mut self, id: NodeId, sync: u64, through: Position) -> Result<(), DiskError> {
        let slot = &mut self.nodes[id.index()];
        if sync <= slot.disk.decided {
            return Ok(());
        }
        slot.disk.decided = sync;
        let DiskCondition { is_failing, is_lying, room, .. } = slot.disk.condition;
        let has_room = || room.is_none_or(|room| slot.journal.len_at(through) <= room);
        if is_failing || !has_room() {
            let (family, error) = if is_failing {
                (Family::DiskError, DiskError::Failed)
            } else {
                (Family::DiskFull, DiskError::Full)
            };
            if slot.disk.mark_effective(family) {
                self.ledger.tally_mut(family).effective += 1;
            }
            return Err(error);
        }

        // A lying disk reports success, but a crash can still lose these writes.
        let covered =
            if is_lying { slot.journal.promise(through) } else { slot.journal.sync(through) };
        slot.writes.forced += u64::from(covered > 0);
        self.counters.forced_writes += u64::from(covered > 0);
        Ok(())
    }

    /// Reports a failed sync to the node. Effects that wait for it continue to wait, for another sync or a crash.
    pub(super) fn sync_failed(
        &mut self,
        node: NodeId,
        sync: u64,
        through: Position,
        error: DiskError,
    ) -> Result<(), QueueError> {
        let is_waiting = self.nodes[node.index()].is_buffering;
        self.report_sync_failure(is_waiting, node, sync, through, error)
    }

    pub(super) fn report_sync_failure(
        &mut self,
        is_waiting: bool,
        node: NodeId,
        sync: u64,
        through: Position,
        error: DiskError,
    ) -> Result<(), QueueError> {
        let incarnation = self.nodes[node.index()].incarnation;
        self.step.event = Event::SyncFailed { node, through, error, is_waiting };
        let details = u64::from(is_waiting) << 4 | tag::FAILED;
        self.digest_event(tag::SYNCED | details, node, &(through, error));
        if is_waiting {
            return self
                .buffer(node, QueuedEvent::SyncFailed { node, incarnation, sync, through, error });
        }
        let slot = &mut self.nodes[node.index()];

        // This lets the node's next sync overtake the outbox.
        slot.disk.blocking_sync_failed |= slot.blocking_sync == Some(sync);
        self.check_crash_triggers();
        self.call(node, Call::SyncFailed(through, error))
    }

    /// Applies the effects that waited for `sync`.
    fn flush_outbox(&mut self, id: NodeId, sync: u64) -> Result<(), QueueError> {
        let slot = &mut self.nodes[id.index()];
        if slot.blocking_sync != Some(sync) {
            return Ok(());
        }
        slot.blocking_sync = None;

        // One of them may be another sync, which blocks the rest again.
        while self.nodes[id.index()].blocking_sync.is_none() {
            let Some(effect) = self.nodes[id.index()].outbox.pop_front() else { break };
            self.apply_effect(id, effect)?;
        }
        Ok(())
    }

    /// Stops a node that asked for it, in the middle of its effects.
    #[cold]
    pub(super) fn stop(&mut self, id: NodeId) {
        self.digest.pair(0, tag::STOPPED | tag::node_bits(id));
        // The remaining effects are stored in reverse order.
        let lost = std::mem::take(&mut self.effects).into_iter().rev();
        if self.records_outcomes {
            self.step.outcomes.push(Outcome::Done(Effect::Stop));
            self.step.outcomes.extend(lost.map(Outcome::LostInCrash));
        }
        let error = match self.step.event {
            Event::SyncFailed { error, .. } => Some(error),
            Event::Start { .. }
            | Event::Arrive { .. }
            | Event::Timer { .. }
            | Event::Synced { .. }
            | Event::Ask { .. }
            | Event::GiveUp { .. }
            | Event::Action(_) => None,
        };
        self.crash(id);

        // A step describes only one event, so the next step reports the stop.
        let event = self.step.number;
        self.urgent.push_front(Urgent::Stopped { node: id, event, error });
    }
}
