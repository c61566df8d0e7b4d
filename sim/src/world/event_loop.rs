//! The event loop. Each step handles one event: an urgent one, or else the earliest entry of the queue.

use crate::nodes::node::Node;
use crate::support::id::NodeId;
use crate::time::SimTime;
use crate::time::queue::QueueError;
use crate::world::step::{Event, Step};

use super::plan_state::Urgent;
use super::{MAX_CHECKPOINTS, Pending, QueuedEvent, World, tag, unreachable_variant};

impl<N: Node> World<N> {
    /// Handles the next event, if it is due by `until`. Returns it, or `None` if there is none.
    ///
    /// # Errors
    /// If the queue overflows, because a node sends without bound.
    #[inline]
    pub fn step(&mut self, until: SimTime) -> Result<Option<&Step<N::Protocol>>, QueueError> {
        // The consequences of the last event come first, so that nothing falls between a trigger and its
        // action.
        let happened =
            (!self.urgent.is_empty() && self.next_urgent()?) || self.next_event(until)?;
        if !happened {
            return Ok(None);
        }

        // Triggers look at the finished event. The actions that they start become the next steps.
        if self.plan.has_open_triggers() {
            self.check_triggers();
        }

        // All rare work shares one threshold, so that most events need only this comparison.
        if self.step.number >= self.deferred_work_at {
            self.run_deferred_work()?;
        }
        Ok(Some(&self.step))
    }

    /// Takes urgent entries until one is an event. Returns whether there was one.
    #[cold]
    fn next_urgent(&mut self) -> Result<bool, QueueError> {
        while let Some(urgent) = self.urgent.pop_front() {
            match urgent {
                Urgent::CatchUp(node) => {
                    if self.catch_up(node)? {
                        return Ok(true);
                    }
                }
                Urgent::ConnectionNotice(notice) => {
                    if self.notify_connection(notice, false)? {
                        return Ok(true);
                    }
                }
                Urgent::Replay => {
                    if self.replay_next()? {
                        return Ok(true);
                    }
                }
                // These cannot become stale, so each is an event.
                Urgent::Item(_)
                | Urgent::CrashedInside { .. }
                | Urgent::Stopped { .. }
                | Urgent::Upgrading(_)
                | Urgent::LostResponse(_) => {
                    self.begin_event(None);
                    self.run_urgent(urgent)?;
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Takes entries from the queue until one is an event. Messages are the most frequent entries in most runs, so they
    /// have a separate path.
    #[inline]
    fn next_event(&mut self, until: SimTime) -> Result<bool, QueueError> {
        loop {
            let Some(key) = self.queue.pop_key(until) else { return Ok(false) };
            // Nothing happens between two entries, so the time jumps.
            self.now = key.time();
            // The entry is inspected in its slot, so that a message is moved only once. The slot is empty if
            // an action has removed the entry, as the plan's `drop` action does.
            let Some(slot) = self.queue.release(key) else { continue };
            match slot {
                Some(Pending { event: QueuedEvent::Arrive { .. }, .. }) => {
                    let (cause, address, is_copy, message) = match slot.take() {
                        Some(Pending {
                            cause,
                            event: QueuedEvent::Arrive { address, is_copy, message },
                        }) => (cause, address, is_copy, message),
                        other => unreachable_variant(other),
                    };
                    self.begin_event(Some(cause));
                    self.arrive(address, is_copy, message)?;
                    return Ok(true);
                }
                // Timers are the second most frequent entries.
                Some(Pending { event: QueuedEvent::Timer { node, entry }, cause }) => {
                    let node = *node;
                    let entry = *entry;
                    let cause = *cause;
                    *slot = None;
                    if self.pop_timer(node, entry, key.order(), cause)? {
                        return Ok(true);
                    }
                }
                // All other entries are handled out of line, which keeps this loop small.
                Some(_) | None => {
                    if let Some(pending) = slot.take()
                        && self.dispatch(key.order(), pending)?
                    {
                        return Ok(true);
                    }
                }
            }
        }
    }

    /// Handles an entry of the queue. Returns whether it was an event rather than a stale entry.
    #[inline(never)]
    pub(super) fn dispatch(
        &mut self,
        order: u64,
        pending: Pending<N::Protocol>,
    ) -> Result<bool, QueueError> {
        let cause = pending.cause;
        match pending.event {
            QueuedEvent::Arrive { address, is_copy, message } => {
                self.begin_event(Some(cause));
                self.arrive(address, is_copy, message)?;
            }
            QueuedEvent::Damaged { address, is_copy, message } => {
                self.begin_event(Some(cause));
                self.arrive_damaged(address, is_copy, message)?;
            }
            QueuedEvent::Flap(number) => return self.flap(number, cause),
            QueuedEvent::ConnectionTimeout { connection, since } => {
                return self.time_out(connection, since);
            }
            QueuedEvent::Restart { node, incarnation } => {
                return self.restart_by_itself(node, incarnation, cause);
            }
            QueuedEvent::ConnectionNotice(notice) => return self.notify_connection(notice, true),
            QueuedEvent::Timer { node, entry } => return self.pop_timer(node, entry, order, cause),
            QueuedEvent::Fire { node, incarnation, timer } => {
                // A crash leaves the node's entries in the queue. They are skipped here, which is cheaper
                // than a search at the crash.
                if !self.is_current(node, incarnation) {
                    return Ok(false);
                }
                self.begin_event(Some(cause));
                self.fire_timer(node, timer)?;
            }
            QueuedEvent::Synced { node, incarnation, sync, through } => {
                if !self.is_current(node, incarnation)
                    || !self.can_complete_sync(node, cause, sync, through)?
                {
                    return Ok(false);
                }
                self.begin_event(Some(cause));
                self.complete_sync(node, sync, through)?;
            }
            QueuedEvent::SyncFailed { node, incarnation, sync, through, error } => {
                if !self.is_current(node, incarnation) {
                    return Ok(false);
                }
                self.begin_event(Some(cause));
                self.sync_failed(node, sync, through, error)?;
            }
            QueuedEvent::Served { node, entry } => return self.finish_service(node, entry),
            QueuedEvent::WakeClient { client, invocations, attempt } => {
                return self.wake_client(client, invocations, attempt, cause);
            }
            QueuedEvent::Request { operation, node, attempt, payload, .. } => {
                return self.deliver_released_request(cause, *operation, attempt, node, payload);
            }
            QueuedEvent::Item(item) => {
                self.begin_event(None);
                self.run_urgent(Urgent::Item(item))?;
            }
            QueuedEvent::Start(node) => {
                self.begin_event(None);
                self.step.event = Event::Start { node };
                self.digest_event(tag::START, node, &());
                self.start(node)?;
            }
        }
        Ok(true)
    }

    /// Resets the step for the next event.
    #[inline]
    pub(super) fn begin_event(&mut self, cause: Option<u64>) {
        self.step.number = self.step.number.wrapping_add(1);
        self.step.time = self.now;
        self.step.cause = cause;
        self.step.handled_by = None;

        // Most events leave these lists empty, so the code that clears them stays out of line.
        let Step { outcomes, notes, ended, .. } = &self.step;
        if !(outcomes.is_empty() && notes.is_empty() && ended.is_empty()) {
            self.clear_step();
        }
    }

    /// Builds the event in place, as `Queue::push_with` does. Most events replace an arrival, which has nothing to drop.
    #[inline(always)]
    pub(super) fn set_event(&mut self, event: impl FnOnce() -> Event<N::Protocol>) {
        if !matches!(self.step.event, Event::Arrive { payload: None, .. }) {
            self.step.event = Event::Start { node: NodeId(0) };
        }

        // The old event owns no memory now, so forgetting it leaks nothing and saves the call of its
        // destructor.
        std::mem::forget(std::mem::replace(&mut self.step.event, event()));
    }

    #[inline(never)]
    fn clear_step(&mut self) {
        self.step.outcomes.clear();
        self.step.notes.clear();
        self.step.ended.clear();
    }

    /// Does the rare work between two events: reviews connections, checkpoints the digest, and schedules the
    /// items that follow the last event.
    #[cold]
    pub(super) fn run_deferred_work(&mut self) -> Result<(), QueueError> {
        self.review_due_connections()?;
        if self.next_checkpoint <= self.step.number {
            self.checkpoint_digest();
        }
        self.schedule_after_event();

        // A review of connections cannot be foreseen. An event that needs one resets this number to 0.
        self.deferred_work_at = self
            .plan
            .next_trigger_event()
            .map_or(self.next_checkpoint, |event| event.min(self.next_checkpoint));
        Ok(())
    }

    fn checkpoint_digest(&mut self) {
        self.digest_checkpoints.push(self.digest());

        // A run of any length needs bounded memory, so every second checkpoint is dropped when the list is
        // full.
        if self.digest_checkpoints.len() == MAX_CHECKPOINTS {
            let mut index = 0;
            self.digest_checkpoints.retain(|_| {
                index += 1;
                index % 2 == 0
            });
            self.checkpoint_interval *= 2;
        }
        self.next_checkpoint += self.checkpoint_interval;
    }
}
