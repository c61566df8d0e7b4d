//! Simplifies distributions and rounds numbers, so that the remaining ones are easy to understand.

use orrery_run::spec::Case;
use orrery_sim::plan::{Action, Flapping, LinkFault, PartMut, Trigger};
use orrery_sim::{
    Clock, Duration, DurationRange, Law, Link, Order, Probability, SimTime, TiePolicy, WallClock,
};

use super::edit::until;
use super::explicit::constant;
use super::search::Search;

/// Units to which times are rounded, largest first.
const GRAINS: [Duration; 7] = [
    Duration::from_secs(1),
    Duration::from_millis(100),
    Duration::from_millis(10),
    Duration::from_millis(1),
    Duration::from_micros(100),
    Duration::from_micros(10),
    Duration::from_micros(1),
];
/// How often a number is halved at most.
const HALVINGS: usize = 4;

impl Search<'_> {
    /// Removes the faults of links, disks and clocks, and makes distributions constant.
    pub(super) fn plainer_world(&mut self) {
        if !self.is_stall() || self.stall.needs_faults || self.counts_from_quiet() {
            self.reliable_world();
        }
        if !self.is_stall() {
            self.constant_delays();
        }
    }

    fn reliable_world(&mut self) {
        self.try_change(|case| {
            case.links.overrides.values_mut().for_each(reliable);
            reliable(&mut case.links.default);
            case.disk.torn = Probability::NEVER;
            case.disk.reordered = Probability::NEVER;
            case.clocks.fill(Clock::default());
            Some(())
        });
        self.try_change(|case| {
            reliable(&mut case.links.default);
            Some(())
        });
        for way in self.best.links.overrides.keys().copied().collect::<Vec<_>>() {
            self.try_change(|case| {
                let link = case.links.overrides.remove(&way)?;
                (link.order == case.links.default.order).then_some(())
            });
        }
        self.try_change(|case| {
            case.disk.torn = Probability::NEVER;
            Some(())
        });
        self.try_change(|case| {
            case.disk.reordered = Probability::NEVER;
            Some(())
        });
        self.try_change(|case| {
            case.tie = TiePolicy::Fifo;
            Some(())
        });
        for place in 0..self.best.clocks.len() {
            self.try_change(|case| {
                *case.clocks.get_mut(place)? = Clock::default();
                Some(())
            });
        }
        for place in 0..self.best.wall_clocks.len() {
            self.try_change(|case| {
                *case.wall_clocks.get_mut(place)? = WallClock::default();
                Some(())
            });
        }
    }

    fn constant_delays(&mut self) {
        self.try_change(|case| {
            let constant = constant(&case.links.default.latency).map(rounded_law)?;
            case.links.default.latency = constant;
            Some(())
        });
        self.try_change(|case| {
            let constant = constant(&case.disk.sync).map(rounded_law)?;
            case.disk.sync = constant;
            Some(())
        });
        self.try_change(|case| {
            case.disk.sync = Law::default();
            Some(())
        });
    }

    /// Rounds times and durations, and reduces magnitudes.
    pub(super) fn rounder_values(&mut self) {
        let plan = &self.best.plan;
        let places: Vec<usize> =
            (0..plan.items.len()).filter(|place| !self.is_fixed(plan.address(*place))).collect();
        for place in &places {
            self.plainer_item(*place);
        }
        // Only a heal keeps a fault from moving into the time that the goal needs.
        if self.is_stall() && self.heal.is_none() {
            return;
        }
        for grain in GRAINS {
            let all = |case: &mut Case| {
                places.iter().try_for_each(|place| round_item(case, *place, grain))
            };
            if self.try_change(all) {
                break;
            }
        }
        for place in places {
            for grain in GRAINS {
                if self.try_change(|case| round_item(case, place, grain)) {
                    break;
                }
            }
        }
        self.shorten();
        if self.is_stall() {
            return;
        }
        // The end is rounded up, by at most a tenth of its value.
        let fitting = GRAINS
            .into_iter()
            .filter(|grain| 10 * grain.as_nanos() <= self.best.stop_at.as_nanos());
        for grain in fitting.collect::<Vec<_>>() {
            let end = ceil(self.best.stop_at, grain);
            let mut candidate = until(&self.best, end);
            candidate.stop_at = end;
            // If the end is already round, there is nothing to try.
            if end == self.best.stop_at
                || self.has_fair_lengths(&candidate, end) && self.attempt(candidate)
            {
                break;
            }
        }
    }

    fn plainer_item(&mut self, place: usize) {
        for _ in 0..HALVINGS {
            if !self.try_change(|case| halve(&mut case.plan.items.get_mut(place)?.action)) {
                break;
            }
        }
        self.try_change(|case| plain(&mut case.plan.items.get_mut(place)?.action));
    }
}

/// Removes the faults of a link. Its order stays, because nodes rely on it.
fn reliable(link: &mut Link) {
    link.loss = Probability::NEVER;
    link.burst = None;
    link.corruption = Probability::NEVER;
    link.duplicate = Probability::NEVER;
    link.bandwidth = None;
}

/// Turns rare or bursty loss on connections into frequent loss. Loss hits a message by its number, so a run with rare loss needs all operations before
/// that message.
pub(super) fn raise_loss(case: &mut Case) {
    if !matches!(case.links.default.order, Order::Connection(_)) {
        return;
    }
    for part in case.plan.items.iter_mut().flat_map(|item| item.action.parts_mut()) {
        let PartMut::Disturbance(disturbance) = part else { continue };
        if let LinkFault::Burst(_) = disturbance.fault {
            disturbance.fault = LinkFault::Loss(Probability::NEVER);
        }
        if let LinkFault::Loss(rate) | LinkFault::Corruption(rate) = &mut disturbance.fault {
            *rate = Probability::from_ppb(rate.as_ppb().max(200_000_000));
        }
    }
}

/// Rounds all times of the item at `place`.
fn round_item(case: &mut Case, place: usize, grain: Duration) -> Option<()> {
    let stop_at = case.stop_at;
    let item = case.plan.items.get_mut(place)?;
    if let Trigger::At(time) = &mut item.trigger {
        let near = SimTime::from_nanos(nearest(time.as_nanos(), grain));
        *time = if near <= stop_at { near } else { *time };
    }
    for part in item.action.parts_mut() {
        let PartMut::Flapping(Flapping { on, off, .. }) = part else { continue };
        for range in [on, off] {
            let round = |bound: Duration| Duration::from_nanos(nearest(bound.as_nanos(), grain));
            let (min, max) = (round(range.min), round(range.max));
            if min != Duration::ZERO {
                *range = DurationRange::new(min, max);
            }
        }
    }
    Some(())
}

/// The nearest multiple of `grain`.
const fn nearest(nanos: u64, grain: Duration) -> u64 {
    let grain = grain.as_nanos();
    nanos.saturating_add(grain / 2) / grain * grain
}

const fn ceil(time: SimTime, grain: Duration) -> SimTime {
    let grain = grain.as_nanos();
    SimTime::from_nanos(time.as_nanos().div_ceil(grain).saturating_mul(grain))
}

/// Rounds a constant distribution to two digits.
fn rounded_law(law: Law) -> Law {
    let Law::Constant(duration) = law else { return law };
    Law::Constant(rounded(duration))
}

/// Rounds to two digits.
fn rounded(duration: Duration) -> Duration {
    let nanos = duration.as_nanos();
    let unit = 10_u64.pow(nanos.checked_ilog10().unwrap_or(0).saturating_sub(1));
    Duration::from_nanos(nearest(nanos, Duration::from_nanos(unit)))
}

/// Halves the magnitude of an action; `None` if it has none.
fn halve<O>(action: &mut Action<O>) -> Option<()> {
    let share = |share: &mut Probability| {
        let half = share.as_ppb() / 2;
        *share = Probability::from_ppb(half);
        (0 < half).then_some(())
    };
    action.parts_mut().into_iter().find_map(|part| match part {
        PartMut::Disturbance(disturbance) => match &mut disturbance.fault {
            LinkFault::Loss(rate) | LinkFault::Corruption(rate) | LinkFault::Duplication(rate) => {
                share(rate)
            }
            LinkFault::Burst(burst) => share(&mut burst.loss),
            LinkFault::Delay(law) => halve_law(law),
            // Half of the bandwidth would be a more severe fault.
            LinkFault::Bandwidth(_) => None,
        },
        PartMut::Service(law) => halve_law(law),
        PartMut::Rate(ppb) if -1_000_000_000 < *ppb => {
            *ppb /= 2;
            (*ppb != 0).then_some(())
        }
        PartMut::Jump(by) => {
            *by /= 2;
            (*by != 0).then_some(())
        }
        PartMut::Later(by) | PartMut::Absence(Some(by)) => {
            *by = Duration::from_nanos(by.as_nanos() / 2);
            (*by != Duration::ZERO).then_some(())
        }
        _ => None,
    })
}

fn halve_law(law: &mut Law) -> Option<()> {
    let (Law::Constant(mean) | Law::Exponential(mean)) = law else { return None };
    *mean = Duration::from_nanos(mean.as_nanos() / 2);
    (*mean != Duration::ZERO).then_some(())
}

/// Replaces a drawn number by a round one.
fn plain<O>(action: &mut Action<O>) -> Option<()> {
    let percent = |share: &mut Probability| {
        let percent = share.as_ppb().div_ceil(10_000_000);
        *share = Probability::from_ppb(percent * 10_000_000);
        Some(())
    };
    action.parts_mut().into_iter().find_map(|part| match part {
        PartMut::Disturbance(disturbance) => match &mut disturbance.fault {
            LinkFault::Loss(rate) | LinkFault::Corruption(rate) | LinkFault::Duplication(rate) => {
                percent(rate)
            }
            LinkFault::Burst(burst) => percent(&mut burst.loss),
            LinkFault::Delay(law) => plain_law(law),
            LinkFault::Bandwidth(_) => None,
        },
        PartMut::Service(law) => plain_law(law),
        PartMut::Absence(Some(away)) => {
            *away = rounded(*away);
            Some(())
        }
        PartMut::Rate(ppb) => {
            *ppb = *ppb / 1_000_000 * 1_000_000;
            (*ppb != 0).then_some(())
        }
        PartMut::Jump(by) => {
            *by = *by / 1_000_000_000 * 1_000_000_000;
            (*by != 0).then_some(())
        }
        _ => None,
    })
}

fn plain_law(law: &mut Law) -> Option<()> {
    match law {
        Law::Exponential(mean) => {
            *law = rounded_law(Law::Constant(*mean));
            Some(())
        }
        Law::Constant(_) => {
            *law = rounded_law(law.clone());
            Some(())
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_rounded_to_the_nearest_and_ends_up() {
        assert_eq!(nearest(1_499, Duration::from_micros(1)), 1_000);
        assert_eq!(nearest(1_500, Duration::from_micros(1)), 2_000);
        assert_eq!(ceil(SimTime::from_nanos(1_001), Duration::from_micros(1)).as_nanos(), 2_000);
        let law = rounded_law(Law::Constant(Duration::from_nanos(12_345)));
        assert_eq!(law, Law::Constant(Duration::from_nanos(12_000)));
    }
}
