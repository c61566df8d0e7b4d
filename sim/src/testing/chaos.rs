//! Draws the faults of a plan from a seed.

use std::ops::Range;

use crate::faults::plan::{Action, Item};
use crate::randomness::random::splitmix64;

use super::item;

/// A small random number generator for plans (`SplitMix64`; Steele, Lea and Flood 2014). It does not affect the draws
/// of a world.
#[derive(Clone, Debug)]
pub struct Dice(pub u64);

impl Dice {
    /// A number below `bound`, which must not be 0.
    pub const fn below(&mut self, bound: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        splitmix64(self.0) % bound
    }

    /// A number in `range`, which must not be empty.
    const fn within(&mut self, range: &Range<u64>) -> u64 {
        range.start + self.below(range.end - range.start)
    }
}

/// Describes faults that hit one random node after another. All times are in milliseconds.
#[derive(Clone, Debug)]
pub struct Chaos {
    /// From when until when faults begin.
    pub begin: Range<u64>,
    /// How long a fault lasts.
    pub last: Range<u64>,
    /// The time between the beginnings of two faults.
    pub apart: Range<u64>,
    /// The time by which all faults have ended; `None` if there is no such limit.
    pub over: Option<u64>,
}

impl Chaos {
    /// Draws the faults for `seed`. For each one, `fault` gets a number below `sides`, the node and the time span, and
    /// returns the items that begin and end the fault.
    ///
    /// # Panics
    /// If a range is empty, or if `nodes` or `sides` is 0.
    pub fn items<O>(
        &self,
        seed: u64,
        nodes: u32,
        sides: u64,
        fault: impl Fn(u64, u32, Range<u64>) -> [Item<O>; 2],
    ) -> Vec<Item<O>> {
        let mut dice = Dice(seed);
        let (mut items, mut now) = (vec![], self.begin.start);
        while now < self.begin.end {
            let victim = dice.below(u64::from(nodes)) as u32 + 1;
            let end = now + dice.within(&self.last);
            let end = self.over.map_or(end, |over| end.min(over));
            items.extend(fault(dice.below(sides), victim, now..end));
            now += dice.within(&self.apart);
        }
        items
    }
}

/// The two items that begin and end a fault.
pub fn spell<O>(when: Range<u64>, begin: Action<O>, end: Action<O>) -> [Item<O>; 2] {
    [item(when.start, begin), item(when.end, end)]
}
