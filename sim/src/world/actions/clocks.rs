//! Actions on clocks: a new rate, and a jump of the wall clock.

use crate::nodes::node::Node;
use crate::support::id::NodeId;
use crate::time::queue::QueueError;
use crate::time::{Duration, LocalTime, SimTime};
use crate::world::actions::outcome;
use crate::world::step::ActionOutcome;
use crate::world::{Pending, QueuedEvent, World};

impl<N: Node> World<N> {
    pub(in crate::world) fn do_clock_rate(
        &mut self,
        id: NodeId,
        ppb: i64,
    ) -> Result<ActionOutcome, QueueError> {
        let now = self.now;
        let slot = &mut self.nodes[id.index()];

        // A monotonic clock may stand still, but never runs backwards.
        let ppb = ppb.max(-1_000_000_000);
        self.wall_clocks[id.index()].set_rate(ppb, now, &self.randomness);
        slot.clock.set_rate(ppb, now);

        // Deadlines are by the node's clock, so their true times change with its rate.
        let clock = slot.clock;
        let moved = self.move_timers(id, |deadline| clock.when(deadline, now))?;
        // If the new rate moved no timer yet, it may still affect timers that are set later.
        self.nodes[id.index()].drift_was_effective = moved > 0;
        let detail = format!("{ppb} ppb, {moved} timers moved");
        Ok(ActionOutcome { detail, changed: moved > 0, ..outcome("clock", Some(id)) })
    }

    /// Gives each timer of a node the true time for its deadline. Returns how many have moved.
    fn move_timers(
        &mut self,
        id: NodeId,
        when: impl Fn(LocalTime) -> Option<SimTime>,
    ) -> Result<u64, QueueError> {
        let (entries, moved) = self.nodes[id.index()].timers.remap(when);
        for (time, order, entry) in entries {
            let event = QueuedEvent::Timer { node: id, entry };
            self.queue.push(time, order, Pending { cause: self.step.number, event })?;
        }
        Ok(moved)
    }

    /// Lets the timers of a node fire when its wall clock jumps. A simulated kernel then computes its deadlines again.
    #[doc(hidden)]
    pub const fn wake_kernels_at_jumps(&mut self) {
        self.shared.machines.notices_jumps = true;
    }

    pub(in crate::world) fn do_clock_jump(
        &mut self,
        id: NodeId,
        by: i64,
    ) -> Result<ActionOutcome, QueueError> {
        let now = self.now;
        self.wall_clocks[id.index()].jump(by, now, &self.randomness);
        if self.shared.machines.notices_jumps {
            self.move_timers(id, |_| Some(now))?;
        }
        let sign = if by < 0 { "-" } else { "+" };
        let detail = format!("{sign}{}", Duration::from_nanos(by.unsigned_abs()));
        Ok(ActionOutcome { detail, changed: by != 0, ..outcome("jump", Some(id)) })
    }

    /// Fixes the current reading of all wall clocks, because past corrections were drawn from the old seed.
    pub(in crate::world) fn anchor_wall_clocks(&mut self) {
        for wall in &mut self.wall_clocks {
            wall.anchor(self.now, &self.randomness);
        }
    }
}
