//! Averaging without a master (Lundelius and Lynch, "An Upper and Lower Bound for Clock Synchronization", 1984).
//!
//! If delays are uncertain by ε, it brings n clocks within ε(1 − 1/n) of each other. No algorithm guarantees less. The
//! paper has one round and no drift. Here each round repeats it on the hardware clocks.

use orrery_sim::{NodeId, bug};

use super::Ctx;
use super::bugs::OMITS_OWN_CLOCK;
use super::clock::{Estimate, mean, nanos};
use super::host::{Host, Message};

impl Host {
    pub(super) fn announce(&mut self, ctx: &mut Ctx<'_>) {
        self.readings.clear();
        self.readings.insert(ctx.id(), Estimate::default());
        ctx.broadcast(&Message::Reading { round: self.round, clock: self.began });
    }

    /// Estimates the difference to a clock, assuming the middle of the possible delays. With all n differences, including
    /// its own of 0, the node moves by their mean.
    pub(super) fn compare(&mut self, from: NodeId, clock: i64, ctx: &mut Ctx<'_>) {
        let (least, most) = (nanos(self.parameters.min_delay), nanos(self.parameters.max_delay));
        let correction = clock + least.midpoint(most) - self.hardware(ctx.wall_clock());
        self.readings.entry(from).or_insert(Estimate { correction, ..Estimate::default() });
        if self.readings.len() < ctx.node_count() as usize {
            return;
        }
        bug!(ctx, OMITS_OWN_CLOCK, self.readings.remove(&ctx.id()));
        let differences: Vec<i64> =
            self.readings.values().map(|reading| reading.correction).collect();
        let uncertainty = most - least;
        let bound = (uncertainty - uncertainty / i64::from(ctx.node_count())) / 2;
        self.adjust(
            Estimate { correction: mean(&differences), bound, since: self.since - most },
            ctx,
        );
    }
}
