//! Partitions that are made and healed repeatedly.
//!
//! No partition and no pause is shorter than the start of its range. A partition that is too short to lose a message tests nothing, and
//! neither does a pause that is too short to let one through.

use crate::faults::ledger::Family;
use crate::faults::plan::Flapping;
use crate::network::LinkSet;
use crate::nodes::node::Node;
use crate::time::queue::QueueError;
use crate::time::{Duration, SimTime};
use crate::world::links::Barrier;
use crate::world::step::ActionOutcome;

use crate::world::actions::outcome;
use crate::world::{QueuedEvent, World};

/// An active flapping.
#[derive(Clone, Debug)]
pub(in crate::world) struct Flap {
    number: u64,
    pub item: Option<usize>,
    /// The address of its random draws.
    address: u32,
    flapping: Flapping,
    /// How many cuts it has made, including those that found no node for their role.
    round: u64,
    /// Its current barrier, while the links are cut.
    barrier: Option<u64>,
}

/// The next phase of a flapping.
enum Phase {
    /// It cuts these links for this duration.
    Cut(LinkSet, Duration),
    /// It cuts nothing for this duration, because no node has the role that it would cut off.
    Skip(Duration),
    /// It ends.
    End,
}

/// A minimum, so that a flapping with zero durations does not stop simulated time.
const SHORTEST: Duration = Duration::from_nanos(1);

impl<N: Node> World<N> {
    pub(in crate::world) fn do_flap(
        &mut self,
        item: Option<usize>,
        flapping: &Flapping,
    ) -> Result<Option<ActionOutcome>, QueueError> {
        let address = self.fault_address(item);
        let flapping = flapping.clone();
        let number = self.flaps_made + 1;
        let flap = Flap { number, item, address, flapping, round: 0, barrier: None };
        match self.next_phase(&flap) {
            Phase::Skip(_) => Ok(None),
            Phase::End => Ok(Some(ActionOutcome { changed: false, ..outcome("flap", None) })),
            Phase::Cut(pairs, on) => {
                self.flaps_made = number;
                self.flaps.push(flap);
                self.start_cut(self.flaps.len() - 1, pairs, on).map(Some)
            }
        }
    }

    /// Whether nothing can happen before `end` but the partitions of flappings that last as long. None of them is cutting now.
    #[doc(hidden)]
    #[inline]
    pub fn only_flaps_until(&self, end: SimTime) -> bool {
        // Each flapping has one entry in the queue.
        !self.flaps.is_empty()
            && self.queue.len() == self.flaps.len()
            && self.urgent.is_empty()
            && !self.plan.has_open_triggers()
            && self.flaps.iter().all(|flap| flap.barrier.is_none() && flap.flapping.until >= end)
    }

    /// Starts or ends a partition of a flapping. Returns whether this was an event.
    pub(in crate::world) fn flap(&mut self, number: u64, cause: u64) -> Result<bool, QueueError> {
        // A heal removes the flapping, but leaves its entry in the queue.
        let Some(index) = self.flaps.iter().position(|flap| flap.number == number) else {
            return Ok(false);
        };
        if self.flaps[index].barrier.is_some() {
            self.begin_event(Some(cause));
            let outcome = self.end_cut(index)?;
            self.record_action(outcome);
            return Ok(true);
        }
        match self.next_phase(&self.flaps[index]) {
            Phase::End => {
                self.flaps.remove(index);
                Ok(false)
            }
            Phase::Skip(on) => {
                self.flaps[index].round += 1;
                self.schedule_next_cut(index, on)?;
                Ok(false)
            }
            Phase::Cut(pairs, on) => {
                self.begin_event(Some(cause));
                self.ledger.tally_mut(Family::Partition).applied += 1;
                let outcome = self.start_cut(index, pairs, on)?;
                self.record_action(outcome);
                Ok(true)
            }
        }
    }

    /// The next phase of a flapping that is not cutting now. It makes no partition that would be shorter than the minimum.
    fn next_phase(&self, flap: &Flap) -> Phase {
        let Flapping { cut, on, until, .. } = &flap.flapping;
        let left = until.since(self.now);
        if left < on.min.max(SHORTEST) {
            return Phase::End;
        }

        // Each round has two positions in the stream: the even one for the shape, and the odd one for the
        // durations.
        let duration = self.fault_draw(flap.address, 2 * flap.round + 1).between(*on);
        let duration = duration.max(SHORTEST).min(left);
        match self.cut_pairs(cut, &mut self.fault_draw(flap.address, 2 * flap.round)) {
            Some(pairs) => Phase::Cut(pairs, duration),
            None => Phase::Skip(duration),
        }
    }

    fn start_cut(
        &mut self,
        index: usize,
        pairs: LinkSet,
        on: Duration,
    ) -> Result<ActionOutcome, QueueError> {
        let barrier =
            self.network.barriers.close(self.flaps[index].item, Barrier::Cut, pairs.clone());
        self.schedule_connection_review();
        let at = self.after(on);
        let flap = &mut self.flaps[index];
        flap.round += 1;
        flap.barrier = Some(barrier);
        let number = flap.number;
        let item = flap.item;
        let cut = flap.flapping.cut.clone();
        self.schedule(at, QueuedEvent::Flap(number))?;
        let detail = format!("for {on}");
        Ok(ActionOutcome { item, pairs, detail, ..outcome("flap", self.cut_node(&cut)) })
    }

    /// Ends the current partition and schedules the next one.
    fn end_cut(&mut self, index: usize) -> Result<ActionOutcome, QueueError> {
        let before = self.network.barriers.pairs(Barrier::Cut).clone();
        let flap = &mut self.flaps[index];
        let address = flap.address;
        let round = flap.round;
        let off = flap.flapping.off;
        let item = flap.item;
        if let Some(barrier) = flap.barrier.take() {
            self.network.barriers.open(barrier);
        }
        self.schedule_connection_review();
        let pairs = before.without(self.network.barriers.pairs(Barrier::Cut));
        // `round` was already incremented when the cut was made. The time until the next cut is the second draw after
        // the duration of this one.
        let mut draw = self.fault_draw(address, 2 * round - 1);
        draw.bits();
        let off = draw.between(off).max(SHORTEST);
        self.schedule_next_cut(index, off)?;
        Ok(ActionOutcome { item, pairs, ..outcome("heal", None) })
    }

    fn schedule_next_cut(&mut self, index: usize, off: Duration) -> Result<(), QueueError> {
        let at = self.after(off);
        if self.flaps[index].flapping.until <= at {
            self.flaps.remove(index);
            return Ok(());
        }
        self.schedule(at, QueuedEvent::Flap(self.flaps[index].number))
    }
}
