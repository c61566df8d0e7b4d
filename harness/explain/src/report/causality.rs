//! Which event has caused which. With that, a report follows a request to its reply, and a timeout back to the start of its wait.
//!
//! For example, n1's election timer fires in event 5. Its vote requests wait for the disk, and leave in event 6. One arrives at n2 in
//! event 8. The *trigger* of event 8 is that message, and its *cause* is event 6. The *origin* of event 6 is event 5, because a sync
//! only lets out what an earlier handler has made.

use orrery_sim::erased::AnyNode;
use orrery_sim::step::{Arrival, Event};
use orrery_sim::units::Topic;
use orrery_sim::{NodeId, SimTime, World};

use crate::events::messages::{Message, MessageLog, Payload};

/// The most events that are kept. Units that come later are still counted, but get no causes.
const MAX_EVENTS: usize = 1_000_000;

/// What has started an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Trigger {
    /// The arrival of the message with this index.
    Message(u32),
    Timer,
    Sync,
    Request(Arrival),
    /// A request that its node has sent elsewhere.
    Redirected,
    Fault,
    Other,
}

/// What is kept of one event.
struct KnownEvent {
    time: SimTime,
    /// The event that has sent its message, set its timer or requested its sync; 0 if none.
    cause: u32,
    trigger: Trigger,
    /// Whether it has only entered the inbox of a paused or slow node.
    is_buffered: bool,
    /// The index of the last message that its handler has sent, at once or after a sync.
    last_sent: Option<u32>,
}

/// The events of a run with their causes, and its messages.
#[derive(Default)]
pub(crate) struct Causality {
    events: Vec<KnownEvent>,
    messages: MessageLog,
    /// For each message, the index of the previous one with the same origin.
    previous_of_origin: Vec<Option<u32>>,
    /// Whether the run has more than `MAX_EVENTS` events.
    is_truncated: bool,
}

impl Causality {
    /// Adds the last event of `world`. Returns the index of the message that has arrived in it, if one has.
    pub(super) fn add(
        &mut self,
        world: &World<AnyNode>,
        topic_of: &dyn Fn(&Payload, NodeId) -> Option<Topic>,
    ) -> Option<usize> {
        if self.events.len() == MAX_EVENTS {
            self.is_truncated = true;
            return None;
        }
        let step = world.last();
        let arrived = self.messages.add_step(world, topic_of);
        let (trigger, is_buffered) = match &step.event {
            Event::Arrive { arrival, .. } => {
                let trigger =
                    arrived.map_or(Trigger::Other, |index| Trigger::Message(index as u32));
                (trigger, *arrival == Arrival::Waits)
            }
            Event::Timer { is_waiting, .. } => (Trigger::Timer, *is_waiting),
            Event::Synced { is_waiting, .. } | Event::SyncFailed { is_waiting, .. } => {
                (Trigger::Sync, *is_waiting)
            }
            Event::Ask { arrival, .. } => (Trigger::Request(*arrival), false),
            Event::Action(_) => (Trigger::Fault, false),
            Event::Start { .. } | Event::GiveUp { .. } => (Trigger::Other, false),
        };
        let direct_cause = step.cause.unwrap_or(0);
        let cause = match self.event(direct_cause) {
            // An event that leaves an inbox has the cause of the event in which it entered.
            Some(entered) if entered.is_buffered => entered.cause,
            _ => direct_cause as u32,
        };
        self.events.push(KnownEvent {
            time: step.time,
            cause,
            trigger,
            is_buffered,
            last_sent: None,
        });

        for index in self.previous_of_origin.len()..self.messages.all().len() {
            let origin = self.origin_of(&self.messages.all()[index]);
            let previous = self.events[origin as usize - 1].last_sent.replace(index as u32);
            self.previous_of_origin.push(previous);
        }
        arrived
    }

    /// Notes that the node of the last event has sent its client elsewhere.
    pub(super) fn add_redirection(&mut self) {
        let origin = self.origin(self.events.len() as u64);
        if !self.is_truncated && matches!(self.trigger(origin), Trigger::Request(_)) {
            self.events[origin as usize - 1].trigger = Trigger::Redirected;
        }
    }

    /// The messages of the events that are kept.
    pub(crate) const fn messages(&self) -> &MessageLog {
        &self.messages
    }

    /// The last event that is kept, with its time. `None` if all events of the run are kept.
    pub(super) fn limit(&self) -> Option<(u64, SimTime)> {
        if !self.is_truncated {
            return None;
        }
        let last = self.events.last()?;
        Some((self.events.len() as u64, last.time))
    }

    /// Whether all events up to this one are kept.
    pub(crate) const fn covers(&self, event: u64) -> bool {
        !self.is_truncated || event <= self.events.len() as u64
    }

    fn event(&self, number: u64) -> Option<&KnownEvent> {
        self.events.get((number as usize).checked_sub(1)?)
    }

    pub(super) fn trigger(&self, event: u64) -> Trigger {
        self.event(event).map_or(Trigger::Other, |known| known.trigger)
    }

    pub(crate) fn time(&self, event: u64) -> Option<SimTime> {
        self.event(event).map(|known| known.time)
    }

    /// The last event that is not later than `time`.
    pub(crate) fn last_by(&self, time: SimTime) -> u64 {
        self.events.partition_point(|known| known.time <= time) as u64
    }

    /// The event that has set the timer, or sent the message, of `event`.
    pub(super) fn cause(&self, event: u64) -> Option<u64> {
        self.event(event).map(|known| u64::from(known.cause)).filter(|cause| *cause > 0)
    }

    /// `event`, or the event whose sync it completes.
    pub(crate) fn origin(&self, mut event: u64) -> u64 {
        while self.trigger(event) == Trigger::Sync
            && let Some(cause) = self.cause(event)
        {
            event = cause;
        }
        event
    }

    /// The event to which `message` reacts: a timeout, a request, or the arrival of another message.
    pub(crate) fn origin_of(&self, message: &Message) -> u64 {
        self.origin(message.made)
    }

    /// The message that has led to `event`.
    pub(crate) fn received(&self, event: u64) -> Option<&Message> {
        let Trigger::Message(index) = self.trigger(self.origin(event)) else { return None };
        self.messages.all().get(index as usize)
    }

    /// The messages whose origin is `event`, the last one first.
    pub(crate) fn sent_by(&self, event: u64) -> impl Iterator<Item = &Message> {
        let last = self.event(event).and_then(|known| known.last_sent);
        let indexes = std::iter::successors(last, |index| self.previous_of_origin[*index as usize]);
        indexes.map(|index| &self.messages.all()[index as usize])
    }
}
