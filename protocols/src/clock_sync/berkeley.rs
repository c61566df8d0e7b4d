//! The Berkeley algorithm (Gusella and Zatti 1989). A master reads all clocks, averages those that agree, and tells each
//! node how far to move. The election of a new master is left out.

use std::mem::take;

use orrery_sim::{Duration, NodeId, bug};

use super::bugs::AVERAGES_FAULTY_CLOCK;
use super::clock::{Estimate, mean, nanos};
use super::host::{Host, Message, Note, Timer};
use super::{Ctx, FIRST};

impl Host {
    pub(super) fn poll(&mut self, ctx: &mut Ctx<'_>) {
        self.readings.clear();
        self.readings.insert(FIRST, Estimate { bound: 0, ..self.clock.estimate });
        ctx.broadcast(&Message::Request { round: self.round });
        ctx.set_timer(Timer::Average, Duration::from_nanos(self.parameters.period.as_nanos() / 2));
    }

    pub(super) fn collect(&mut self, from: NodeId, mut reading: Estimate, ctx: &mut Ctx<'_>) {
        reading.bound += self.parameters.drift_during(ctx.now().as_nanos() - self.since);
        self.readings.entry(from).or_insert(reading);
        if self.readings.len() == ctx.node_count() as usize {
            ctx.cancel_timer(Timer::Average);
            self.average(ctx);
        }
    }

    /// The fault-tolerant average uses the largest set of clocks that lie within `tolerance` of each other.
    pub(super) fn average(&mut self, ctx: &mut Ctx<'_>) {
        let readings = take(&mut self.readings);
        let mut offsets: Vec<i64> = readings.values().map(|reading| reading.correction).collect();
        offsets.sort_unstable();
        let mut tolerance = nanos(self.parameters.tolerance);
        bug!(ctx, AVERAGES_FAULTY_CLOCK, tolerance = i64::MAX);
        let sets = offsets.iter().enumerate().map(|(first, lowest)| {
            &offsets[first..offsets.partition_point(|offset| offset - lowest <= tolerance)]
        });
        let Some(agreeing) = sets.max_by_key(|set| set.len()) else { return };
        let correction = mean(agreeing);
        ctx.note(Note::Averaged { used: agreeing.len(), read: offsets.len() });
        // The master sends a difference, so the delay of this message adds no error.
        for (node, reading) in readings.into_iter().filter(|(node, _)| *node != FIRST) {
            let by = correction - reading.correction;
            ctx.send(node, Message::Adjust { round: self.round, by, bound: reading.bound });
        }
        self.adjust(Estimate { correction, bound: 0, since: self.since }, ctx);
    }
}
