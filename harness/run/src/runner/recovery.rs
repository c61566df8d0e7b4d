//! Measures how long the nodes have needed for a goal, without the time in which they only waited for a client.
//!
//! Let the goal be that a request succeeds. The clients' pauses grow with the outages, so they can be most of the time:
//!
//! ```text
//! 0 s      the faults end
//! 41 s     c1 asks n2, which redirects it
//! 43 s     c1 asks n1
//! 43.1 s   n1 answers: the nodes have needed 0.1 s
//! ```
//!
//! But clients also pause between attempts while the nodes refuse them. That time counts, up to the last refusal.

use orrery_sim::client::HistoryKind;
use orrery_sim::erased::AnyNode;
use orrery_sim::step::Event;
use orrery_sim::{Duration, SimTime, World};

/// Follows the clients from the event at which a goal begins to count.
#[derive(Clone)]
pub(super) struct Stopwatch {
    start: SimTime,
    first_event: u64,
    last_time: SimTime,
    /// Whether no node had a request to answer after the last event.
    is_idle: bool,
    /// The idle time since the nodes were last seen not to serve.
    pauses: Duration,
    /// The attempts since the last success.
    attempts_in_vain: u64,
    /// For each event since the start, whether it follows from a request.
    is_of_client: Vec<bool>,
}

impl Stopwatch {
    pub(super) fn start(world: &World<AnyNode>) -> Self {
        Self {
            start: world.now(),
            first_event: world.events() + 1,
            last_time: world.now(),
            is_idle: true,
            pauses: Duration::ZERO,
            attempts_in_vain: 0,
            is_of_client: vec![],
        }
    }

    /// Sees the last event of a run with so many clients.
    pub(super) fn observe(&mut self, world: &World<AnyNode>, clients: u32) {
        let step = world.last();
        if step.number < self.first_event {
            return;
        }
        if self.is_idle {
            self.pauses += step.time.since(self.last_time);
        }
        self.last_time = step.time;
        self.is_idle = !world.has_unanswered_attempt(self.start);

        let is_attempt = matches!(step.event, Event::Ask { .. });
        let follows_request = match step.event {
            Event::Timer { .. } => false,
            _ => step.cause.is_some_and(|cause| self.follows_request(cause)),
        };
        self.is_of_client.push(is_attempt || follows_request || !step.ended.is_empty());

        self.attempts_in_vain += u64::from(is_attempt);
        let mut ends = world.history().iter().rev().take_while(|it| it.event == step.number);
        if ends.any(|entry| matches!(entry.what, HistoryKind::Ok(_))) {
            self.attempts_in_vain = 0;
        }
        // Healthy nodes redirect too. But by now each client could have asked each node.
        if self.attempts_in_vain > u64::from(clients) * u64::from(world.node_count()) {
            self.pauses = Duration::ZERO;
        }
    }

    fn follows_request(&self, event: u64) -> bool {
        let index = event.checked_sub(self.first_event);
        index.and_then(|index| self.is_of_client.get(index as usize)) == Some(&true)
    }

    /// The time that the nodes have needed, if the last event has reached the goal. A goal that no request has reached, such as
    /// the election of a leader, has not waited for the clients.
    pub(super) fn read(&self) -> Duration {
        let elapsed = self.last_time.since(self.start);
        if self.is_of_client.last() == Some(&true) { elapsed - self.pauses } else { elapsed }
    }
}
