//! Actions on messages and timers: hold, release, drop, duplicate, deliver, delay and fire.

use std::sync::Arc;

use crate::faults::plan::{MessageAddress, MessageFilter};
use crate::nodes::node::{Node, Protocol};
use crate::support::id::NodeId;
use crate::time::Duration;
use crate::time::queue::QueueError;
use crate::world::step::ActionOutcome;

use crate::world::actions::links::Filter;
use crate::world::actions::outcome;
use crate::world::{Pending, QueuedEvent, World};

/// An active hold.
#[derive(Clone, Debug)]
pub(in crate::world) struct Hold {
    pub item: Option<usize>,
    pub filter: Filter,
    pub was_effective: bool,
}

/// What keeps a message back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::world) enum HeldBy {
    /// A hold of this plan item, before the message was sent over its link.
    Hold(Option<usize>),
    /// A clog, at the end of the message's link.
    Clog,
}

/// A message that is held back. Copies of a world share it, because a hunt keeps hundreds.
#[derive(Debug)]
pub(in crate::world) struct HeldMessage<P: Protocol> {
    pub held_by: HeldBy,
    pub address: MessageAddress,
    pub pending: Arc<Pending<P>>,
}

impl<P: Protocol> Clone for HeldMessage<P> {
    fn clone(&self) -> Self {
        Self { pending: Arc::clone(&self.pending), ..*self }
    }

    /// Related worlds mostly hold the same messages, whose reference counts then need no atomic writes.
    fn clone_from(&mut self, source: &Self) {
        self.held_by = source.held_by;
        self.address = source.address;
        if !Arc::ptr_eq(&self.pending, &source.pending) {
            self.pending = Arc::clone(&source.pending);
        }
    }
}

impl<N: Node> World<N> {
    /// Removes the messages that are held back and `are_free`, and returns them in order.
    pub(in crate::world) fn take_held(
        kept: &mut Vec<HeldMessage<N::Protocol>>,
        are_free: impl Fn(HeldBy, MessageAddress) -> bool,
    ) -> Vec<Pending<N::Protocol>> {
        let free = kept.extract_if(.., |held| are_free(held.held_by, held.address));
        free.map(|held| Arc::unwrap_or_clone(held.pending)).collect()
    }

    pub(in crate::world) fn do_hold(
        &mut self,
        item: Option<usize>,
        filter: &MessageFilter,
    ) -> Option<ActionOutcome> {
        let detail = match (&filter.kind, filter.selects_requests()) {
            (Some(kind), false) => kind.clone(),
            (Some(kind), true) => format!("requests of the kind {kind}"),
            (None, false) => String::from("all messages"),
            (None, true) => String::from("all requests"),
        };
        let filter = self.filter(filter)?;
        let node = filter.from.or(filter.to);
        let pairs = filter.pairs();
        self.holds.push(Hold { item, filter, was_effective: false });
        self.update_send_path();
        Some(ActionOutcome { pairs, changed: true, detail, ..outcome("hold", node) })
    }

    /// The index of the named item; `None` if no name is given, and an error if the item does not exist.
    pub(in crate::world) fn find_item(&self, name: Option<&str>) -> Result<Option<usize>, ()> {
        name.map(|name| self.plan.index_of(name).ok_or(())).transpose()
    }

    pub(in crate::world) fn do_release(
        &mut self,
        name: Option<&str>,
    ) -> Result<ActionOutcome, QueueError> {
        let Ok(item) = self.find_item(name) else {
            return Ok(ActionOutcome { changed: false, ..outcome("release", None) });
        };
        let released = self.release(item)?;
        let detail = format!("{released} messages");
        Ok(ActionOutcome { detail, changed: released > 0, ..outcome("release", None) })
    }

    /// Ends the holds of `item`, or all holds, and delivers their messages now. Returns how many messages.
    pub(in crate::world) fn release(&mut self, item: Option<usize>) -> Result<usize, QueueError> {
        self.holds.retain(|hold| item.is_some() && hold.item != item);
        self.update_send_path();
        let mut released = Self::take_held(&mut self.held_messages, |held_by, _| match held_by {
            HeldBy::Hold(holder) => item.is_none() || holder == item,
            HeldBy::Clog => false,
        });
        let requests =
            self.held_requests.extract_if(.., |(holder, _)| item.is_none() || *holder == item);
        released.extend(requests.map(|(_, pending)| pending));
        let count = released.len();
        for pending in released {
            let order = self.tie_order(self.now, &pending.event);
            self.queue.push(self.now, order, pending)?;
        }
        Ok(count)
    }

    /// The first index of a message among those held back. A hold has it only once and before any clog, and mostly near the end.
    fn index_of_held(&self, address: MessageAddress) -> Option<usize> {
        let last = self.held_messages.iter().rposition(|held| held.address == address)?;
        match self.held_messages[last].held_by {
            HeldBy::Hold(_) => Some(last),
            HeldBy::Clog => self.held_messages.iter().position(|held| held.address == address),
        }
    }

    /// Removes a message from the queue or from those held back.
    fn take_message(&mut self, address: MessageAddress) -> Option<Pending<N::Protocol>> {
        let is_wanted = |pending: &Pending<N::Protocol>| {
            pending.message().is_some_and(|(other, _)| other == address)
        };
        if let Some(index) = self.index_of_held(address) {
            return Some(Arc::unwrap_or_clone(self.held_messages.remove(index).pending));
        }
        self.queue.take(is_wanted)
    }

    pub(in crate::world) fn do_drop(&mut self, address: MessageAddress) -> ActionOutcome {
        let changed = self.take_message(address).is_some();
        self.counters.lost += u64::from(changed);
        ActionOutcome { changed, message: Some(address), ..outcome("drop", Some(address.to)) }
    }

    /// Queues `event` for now. An item of the plan or an intervention forces it.
    pub(in crate::world) fn schedule_forced(
        &mut self,
        item: Option<usize>,
        event: QueuedEvent<N::Protocol>,
    ) -> Result<(), QueueError> {
        let order = self.order_forced(item, &event);
        self.queue.push(self.now, order, Pending { cause: self.step.number, event })
    }

    pub(in crate::world) fn do_deliver(
        &mut self,
        item: Option<usize>,
        address: MessageAddress,
    ) -> Result<ActionOutcome, QueueError> {
        let taken = self.take_message(address);
        let changed = taken.is_some();
        if let Some(pending) = taken {
            // The arrival is an event of its own, so partitions and monitors treat it like any other.
            let order = self.order_forced(item, &pending.event);
            self.queue.push(self.now, order, pending)?;
        }
        Ok(ActionOutcome {
            changed,
            message: Some(address),
            ..outcome("deliver", Some(address.to))
        })
    }

    /// Delays the arrival of a message by `by`. This does not affect messages that are held back.
    pub(in crate::world) fn do_delay(
        &mut self,
        address: MessageAddress,
        by: Duration,
    ) -> Result<ActionOutcome, QueueError> {
        let entries = self.queue.entries();
        let is_wanted = |pending: &Pending<N::Protocol>| {
            pending.message().is_some_and(|(other, _)| other == address)
        };
        let due = entries.into_iter().find(|(_, pending)| is_wanted(pending)).map(|(due, _)| due);
        let taken = due.and_then(|due| Some((due, self.queue.take(is_wanted)?)));
        let changed = taken.is_some();
        if let Some((due, pending)) = taken {
            let due = due.saturating_add(by);
            let order = self.tie_order(due, &pending.event);
            self.queue.push(due, order, pending)?;
        }
        let detail = format!("by {by}");
        Ok(ActionOutcome {
            detail,
            changed,
            message: Some(address),
            ..outcome("delay", Some(address.to))
        })
    }

    pub(in crate::world) fn do_duplicate(
        &mut self,
        item: Option<usize>,
        address: MessageAddress,
    ) -> Result<ActionOutcome, QueueError> {
        let kept = self.index_of_held(address).map(|index| &self.held_messages[index]);
        let found = kept.and_then(|held| held.pending.message()).or_else(|| {
            let queued = self.queue.entries().into_iter();
            queued.filter_map(|(_, pending)| pending.message()).find(|(other, _)| *other == address)
        });
        let message = found.map(|(_, message)| message.clone());
        let changed = message.is_some();
        if let Some(message) = message {
            self.schedule_forced(item, QueuedEvent::Arrive { address, is_copy: true, message })?;
        }
        Ok(ActionOutcome {
            changed,
            message: Some(address),
            ..outcome("duplicate", Some(address.to))
        })
    }

    pub(in crate::world) fn do_fire(
        &mut self,
        item: Option<usize>,
        id: NodeId,
        name: &str,
    ) -> Result<ActionOutcome, QueueError> {
        let slot = &mut self.nodes[id.index()];
        let armed = slot.timers.armed().find(|(timer, _, _)| N::Protocol::kind(timer).name == name);
        let timer = armed.map(|(timer, _, _)| timer);

        // The timer is disarmed, so that it does not fire again at its deadline.
        let changed = timer.as_ref().is_some_and(|timer| slot.timers.fire(timer));
        let incarnation = slot.incarnation;
        if let Some(timer) = timer {
            self.schedule_forced(item, QueuedEvent::Fire { node: id, incarnation, timer })?;
        }
        let detail = String::from(name);
        Ok(ActionOutcome { detail, changed, ..outcome("fire", Some(id)) })
    }
}
