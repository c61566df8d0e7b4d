//! Counts what nodes send and write while they have no work, so that the cost of an operation can leave it out.
//!
//! A run is *idle* if no operation is open, and for a second no operation has ended and no node has made a note. For example, gossip
//! spreads its last update by second 7, and compares databases until second 30. What it sends after second 8 is idle. The second
//! in between is for the messages that belong to an operation but follow its response, such as acknowledgements.

use std::ops::{AddAssign, Sub};

use orrery_sim::erased::AnyNode;
use orrery_sim::{Duration, SimTime, World};

/// How long the work of an operation can go on without a sign.
const AFTERMATH: Duration = Duration::from_secs(1);

/// What nodes have sent and written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cost {
    /// The number of messages.
    pub messages: u64,
    /// Their size.
    pub bytes: u64,
    /// The syncs that made a record durable.
    pub forced_writes: u64,
}

impl Cost {
    /// Nothing was sent or written.
    pub const ZERO: Self = Self { messages: 0, bytes: 0, forced_writes: 0 };

    fn so_far(world: &World<AnyNode>) -> Self {
        let counters = world.counters();
        let total = counters.total();
        Self { messages: total.sent, bytes: total.bytes, forced_writes: counters.forced_writes }
    }
}

impl AddAssign for Cost {
    fn add_assign(&mut self, other: Self) {
        self.messages += other.messages;
        self.bytes = self.bytes.wrapping_add(other.bytes);
        self.forced_writes += other.forced_writes;
    }
}

impl Sub for Cost {
    type Output = Self;

    fn sub(self, earlier: Self) -> Self {
        Self {
            messages: self.messages - earlier.messages,
            bytes: self.bytes.wrapping_sub(earlier.bytes),
            forced_writes: self.forced_writes - earlier.forced_writes,
        }
    }
}

/// Adds up the cost of the idle events of a run.
#[derive(Clone, Debug)]
pub(super) struct IdleMeter {
    /// The run is not idle until this time, so most events need only a comparison.
    busy_until: SimTime,
    /// The cost of the whole run after the last event, if that event was idle.
    after_idle_event: Option<Cost>,
    pub(super) cost: Cost,
}

impl IdleMeter {
    pub(super) const NEW: Self =
        Self { busy_until: SimTime::ZERO, after_idle_event: None, cost: Cost::ZERO };

    /// Looks at the last event of `world`. `last_note` is the time of the last note so far.
    #[inline]
    pub(super) fn observe(&mut self, world: &World<AnyNode>, last_note: Option<SimTime>) {
        if world.now() > self.busy_until {
            self.review(world, last_note);
        }
    }

    #[inline(never)]
    fn review(&mut self, world: &World<AnyNode>, last_note: Option<SimTime>) {
        let history = world.history();
        // An operation has one entry when it begins, and one when it ends.
        let has_open_operation = (history.len() as u64) < 2 * world.counters().invoked;
        let last_work = match history.last() {
            Some(entry) if !has_open_operation => entry.time.max(last_note.unwrap_or(entry.time)),
            // Before the first operation, nodes prepare for it, as by an election.
            _ => world.now(),
        };
        self.busy_until = last_work.saturating_add(AFTERMATH);
        if world.now() <= self.busy_until {
            self.after_idle_event = None;
            return;
        }
        let now = Cost::so_far(world);
        if let Some(before) = self.after_idle_event.replace(now) {
            self.cost += now - before;
        }
    }
}
