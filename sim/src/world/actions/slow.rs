//! Slow nodes. Each is a server with a queue. Events wait in the node's inbox. The first one is in service, and its
//! handler runs at the end of its service time, with all effects.
//!
//! With Poisson arrivals and exponential service times, this is an M/M/1 queue. It models gray failures (Huang et al., "Gray Failure", 2017).

use crate::faults::ledger::Family;
use crate::nodes::node::{Node, Protocol};
use crate::randomness::law::Law;
use crate::randomness::random::{Domain, Randomness, Stream, StreamId, join};
use crate::support::id::NodeId;
use crate::time::queue::QueueError;
use crate::time::{Duration, SimTime};
use crate::world::step::ActionOutcome;

use crate::world::actions::outcome;
use crate::world::plan_state::Urgent;
use crate::world::{NodeSlot, QueuedEvent, World};

/// The state of a slow node. It is kept when the node becomes fast again, so that random words are not used twice.
#[derive(Clone, Debug)]
pub(in crate::world) struct Service {
    /// The distribution of its service times; `None` while the node is not slow.
    distribution: Option<Law>,
    /// One group of random words for each event whose service has begun since the start of the run.
    stream: Stream,
    phase: Phase,
    /// How many queue entries were made. Only the last one is valid.
    entries: u64,
    /// Whether the ledger has counted that the current distribution caused a delay.
    was_effective: bool,
}

/// The state of the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// The inbox is empty, or events arrived while the node was paused.
    Idle,
    /// The first event in the inbox is in service until this time.
    Busy { until: SimTime },
    /// The node is paused. This much service time is left for the first event in the inbox.
    Interrupted { left: Duration },
}

impl Service {
    fn new(node: NodeId) -> Self {
        Self {
            distribution: None,
            stream: Stream::new(StreamId::new(Domain::Service, node.0, 0)),
            phase: Phase::Idle,
            entries: 0,
            was_effective: false,
        }
    }

    fn draw(&mut self, randomness: &mut Randomness) -> Duration {
        let words = self.stream.group(randomness);
        self.distribution
            .as_ref()
            .map_or(Duration::ZERO, |distribution| distribution.sample(join(words[0], words[1])))
    }
}

impl<N: Node> NodeSlot<N> {
    pub(in crate::world) fn is_slow(&self) -> bool {
        self.service.as_ref().is_some_and(|service| service.distribution.is_some())
    }

    /// Updates whether events for the node wait.
    pub(in crate::world) fn update_buffering(&mut self) {
        self.is_buffering = self.is_paused || self.is_slow();
    }

    /// Drops the event in service, because the node crashed. The node stays slow.
    pub(in crate::world) fn forget_service(&mut self) {
        if let Some(service) = &mut self.service {
            service.phase = Phase::Idle;
        }
        self.update_buffering();
    }

    /// Interrupts the event in service, because the node is paused.
    pub(in crate::world) fn interrupt_service(&mut self, now: SimTime) {
        if let Some(service) = &mut self.service
            && let Phase::Busy { until } = service.phase
        {
            service.phase = Phase::Interrupted { left: until.since(now) };
        }
        self.update_buffering();
    }

    /// Makes the node as fast as before. Returns whether it was slow.
    fn end_service(&mut self) -> bool {
        let was_slow = self.is_slow();
        if let Some(service) = &mut self.service {
            service.distribution = None;
            service.phase = Phase::Idle;
        }
        self.update_buffering();
        was_slow
    }

    /// Removes a timer from the inbox when it is set again or cancelled. It came due but was not handled yet, so it
    /// must not fire.
    #[cold]
    pub(in crate::world) fn unbuffer_timer(&mut self, timer: &<N::Protocol as Protocol>::Timer) {
        let is_wanted = |event: &QueuedEvent<N::Protocol>| matches!(event, QueuedEvent::Fire { timer: due, .. } if due == timer);
        self.inbox.retain(|pending| !is_wanted(&pending.event));
    }
}

impl<N: Node> World<N> {
    pub(in crate::world) fn do_slow(
        &mut self,
        id: NodeId,
        distribution: &Law,
    ) -> Result<ActionOutcome, QueueError> {
        if *distribution == Law::Constant(Duration::ZERO) {
            let waited = super::events_waited(self.nodes[id.index()].inbox.len());
            let changed = self.speed_up(id);
            let detail = format!("as fast as it was, {waited}");
            return Ok(ActionOutcome { detail, changed, ..outcome("slow", Some(id)) });
        }
        let slot = &mut self.nodes[id.index()];
        let service = slot.service.get_or_insert_with(|| Box::new(Service::new(id)));
        let changed = service.distribution.as_ref() != Some(distribution);
        service.distribution = Some(distribution.clone());
        service.was_effective = false;
        slot.update_buffering();
        // Events that waited for a resumed node are now served one by one.
        self.serve_next(id)?;
        let detail = format!("{distribution:?}");
        Ok(ActionOutcome { detail, changed, ..outcome("slow", Some(id)) })
    }

    /// Makes the node as fast as before. Unless it is paused, it handles the waiting events now, in order. Returns
    /// whether it was slow.
    pub(in crate::world) fn speed_up(&mut self, id: NodeId) -> bool {
        let slot = &mut self.nodes[id.index()];
        let was_slow = slot.end_service();
        if was_slow && !slot.is_buffering && !slot.inbox.is_empty() {
            self.urgent.push_back(Urgent::CatchUp(id));
        }
        was_slow
    }

    /// Starts the service of the first event in the inbox, if there is one and no other event is in service.
    pub(in crate::world) fn serve_next(&mut self, id: NodeId) -> Result<(), QueueError> {
        let slot = &mut self.nodes[id.index()];
        let Some(service) = &mut slot.service else { return Ok(()) };
        if service.distribution.is_none()
            || service.phase != Phase::Idle
            || slot.is_paused
            || slot.inbox.is_empty()
        {
            return Ok(());
        }
        let service_time = service.draw(&mut self.randomness);
        if service_time != Duration::ZERO && !service.was_effective {
            service.was_effective = true;
            self.ledger.tally_mut(Family::Slow).effective += 1;
        }
        self.serve_for(id, service_time)
    }

    /// Schedules the first event in the inbox after this much service time.
    fn serve_for(&mut self, id: NodeId, service_time: Duration) -> Result<(), QueueError> {
        let until = self.after(service_time);
        let Some(service) = &mut self.nodes[id.index()].service else { return Ok(()) };
        service.phase = Phase::Busy { until };
        service.entries += 1;
        let entry = service.entries;
        self.schedule(until, QueuedEvent::Served { node: id, entry })
    }

    /// Continues the interrupted service, or starts with the events that arrived during the pause.
    pub(in crate::world) fn resume_service(&mut self, id: NodeId) -> Result<(), QueueError> {
        let service = self.nodes[id.index()].service.as_ref();
        match service.map_or(Phase::Idle, |service| service.phase) {
            Phase::Interrupted { left } => self.serve_for(id, left),
            Phase::Idle | Phase::Busy { .. } => self.serve_next(id),
        }
    }

    /// Handles the first event in the inbox at the end of its service time. Returns whether this was an event.
    pub(in crate::world) fn finish_service(
        &mut self,
        id: NodeId,
        entry: u64,
    ) -> Result<bool, QueueError> {
        let slot = &mut self.nodes[id.index()];
        let Some(service) = &mut slot.service else { return Ok(false) };

        // A pause or a crash has interrupted the service that this entry would end.
        if service.entries != entry || !matches!(service.phase, Phase::Busy { .. }) {
            return Ok(false);
        }
        service.phase = Phase::Idle;
        let Some(pending) = slot.inbox.pop_front() else { return Ok(false) };
        let is_event = self.handle_buffered(pending)?;
        self.serve_next(id)?;
        Ok(is_event)
    }
}
