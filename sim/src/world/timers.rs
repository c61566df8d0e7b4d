//! Sets timers, and fires them when their entries leave the queue.

use crate::faults::ledger::Family;
use crate::nodes::call::Call;
use crate::nodes::node::{Node, Protocol};
use crate::support::id::NodeId;
use crate::time::queue::QueueError;
use crate::time::timers::PoppedTimer;
use crate::time::{Duration, LocalTime, SimTime};
use crate::world::step::{Event, Outcome};

use super::{Pending, QueuedEvent, World, tag};

impl<N: Node> World<N> {
    /// The longest time for which a node has set a timer so far. The timers of a simulated kernel do not count.
    #[doc(hidden)]
    pub const fn longest_timer(&self) -> Duration {
        match self.shared.machines.longest_program_timer {
            Some(length) => length,
            None => self.longest_timer,
        }
    }

    /// The timer that a program on a simulated kernel has set in the latest turn.
    #[doc(hidden)]
    pub const fn last_program_timer(&self) -> Option<Duration> {
        self.shared.machines.last_program_timer
    }

    /// [`World::set_timer_inline`], out of line.
    #[inline(never)]
    pub(super) fn set_timer(
        &mut self,
        id: NodeId,
        timer: <N::Protocol as Protocol>::Timer,
        deadline: LocalTime,
    ) -> Result<(), QueueError> {
        self.set_timer_inline(id, timer, deadline)
    }

    /// Sets or moves a timer.
    #[inline(always)]
    pub(super) fn set_timer_inline(
        &mut self,
        id: NodeId,
        timer: <N::Protocol as Protocol>::Timer,
        deadline: LocalTime,
    ) -> Result<(), QueueError> {
        self.digest.pair(deadline.as_nanos().cast_unsigned(), tag::TIMER_SET);
        self.digest_data(&timer);
        let slot = &mut self.nodes[id.index()];

        // The deadline is by the node's own clock, which may drift or stand still. The queue needs true time.
        let due = slot.clock.when(deadline, self.now);
        if let Some(due) = due {
            self.longest_timer = self.longest_timer.max(due.since(self.now));
        }
        if slot.clock.ppb() != 0 && !slot.drift_was_effective {
            slot.drift_was_effective = true;
            self.ledger.tally_mut(Family::Clock).effective += 1;
        }

        // The new deadline also replaces an expiry that the node has not handled yet.
        if !slot.inbox.is_empty() {
            slot.unbuffer_timer(&timer);
        }
        let order = self.timer_order(id, &timer, due);
        let slot = &mut self.nodes[id.index()];
        let entry = slot.timers.set(&timer, deadline, due, order, self.step.number);
        if self.records_outcomes {
            self.step.outcomes.push(Outcome::TimerSet { timer, due });
        }

        // A postponed timer keeps its old entry, and `pop_timer` moves that when it is due.
        match entry {
            Some(entry) => self.queue_timer(id, entry),
            None => Ok(()),
        }
    }

    #[inline(never)]
    fn queue_timer(
        &mut self,
        id: NodeId,
        (time, order, entry): (SimTime, u64, u64),
    ) -> Result<(), QueueError> {
        let cause = self.step.number;
        self.queue.push_with(time, order, move || Pending {
            cause,
            event: QueuedEvent::Timer { node: id, entry },
        })
    }

    /// Handles the entry of a timer. Returns whether the timer was due.
    #[inline(never)]
    pub(super) fn pop_timer(
        &mut self,
        node: NodeId,
        entry: u64,
        order: u64,
        cause: u64,
    ) -> Result<bool, QueueError> {
        match self.nodes[node.index()].timers.popped(entry, order, self.now) {
            PoppedTimer::Due(timer, set_by) => {
                // The entry may be older than the deadline, so the cause is the event that set the timer
                // last.
                self.begin_event(Some(set_by));
                self.fire_timer_inline(node, timer)?;
                Ok(true)
            }
            // The timer was postponed after this entry was queued. The entry follows it.
            PoppedTimer::Later(due, order) => {
                self.queue.push_with(due, order, move || Pending {
                    cause,
                    event: QueuedEvent::Timer { node, entry },
                })?;
                Ok(false)
            }
            PoppedTimer::Stale => Ok(false),
        }
    }

    /// [`World::fire_timer_inline`], out of line.
    #[inline(never)]
    pub(super) fn fire_timer(
        &mut self,
        node: NodeId,
        timer: <N::Protocol as Protocol>::Timer,
    ) -> Result<(), QueueError> {
        self.fire_timer_inline(node, timer)
    }

    /// Handles a timer that has expired.
    #[inline(always)]
    pub(super) fn fire_timer_inline(
        &mut self,
        node: NodeId,
        timer: <N::Protocol as Protocol>::Timer,
    ) -> Result<(), QueueError> {
        let is_waiting = self.nodes[node.index()].is_buffering;
        self.fire_or_buffer_timer(is_waiting, node, timer)
    }

    #[inline(always)]
    pub(super) fn fire_or_buffer_timer(
        &mut self,
        is_waiting: bool,
        node: NodeId,
        timer: <N::Protocol as Protocol>::Timer,
    ) -> Result<(), QueueError> {
        self.set_event(|| Event::Timer { node, timer: timer.clone(), is_waiting });
        let tag = tag::TIMER | u64::from(is_waiting) << 4 | tag::node_bits(node);
        self.digest.pair(self.now.as_nanos(), tag);
        self.digest_data(&timer);

        // The clock of a paused or slow node runs on, so its timers expire. It handles them in turn with its
        // messages.
        if is_waiting {
            let incarnation = self.nodes[node.index()].incarnation;
            return self.buffer(node, QueuedEvent::Fire { node, incarnation, timer });
        }
        self.counters.timers += 1;
        self.check_crash_triggers();
        self.call_inline(node, false, timer, Call::Timer, N::on_timer)
    }
}
