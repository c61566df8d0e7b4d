//! The random choices of a search.

use orrery_sim::random::{Domain, Draw, Randomness, StreamId};

/// A stream of random choices.
pub(crate) struct Dice(pub Draw<'static>);

impl Dice {
    /// The stream with this number among those of `seed`.
    pub(crate) fn new(seed: u64, number: u64) -> Self {
        Self(Randomness::new(seed).at(StreamId::new(Domain::Config, 0, 0), number))
    }

    /// A number from zero up to, but not including, `bound`.
    pub(crate) fn below(&mut self, bound: usize) -> usize {
        self.0.below(bound as u64) as usize
    }

    /// True in so many of a hundred cases. A share of zero draws nothing.
    pub(crate) fn percent(&mut self, share: u32) -> bool {
        share > 0 && self.0.below(100) < u64::from(share)
    }

    /// One of `choices`, which must not be empty.
    pub(crate) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }

    /// One of `choices`, if there is any.
    pub(crate) fn any<T: Copy>(&mut self, choices: impl IntoIterator<Item = T>) -> Option<T> {
        // Most choices are among a few nodes or clients, and need no allocation.
        let mut choices = choices.into_iter();
        let mut few = [choices.next()?; 8];
        let mut more = vec![];
        let mut count = 1;
        for choice in choices {
            match few.get_mut(count) {
                Some(slot) => *slot = choice,
                None => more.push(choice),
            }
            count += 1;
        }
        let index = self.below(count);
        Some(if index < few.len() { few[index] } else { more[index - few.len()] })
    }

    /// A number from `least` to `least` times 2^`doublings`. Each doubling is equally likely.
    pub(crate) fn scaled(&mut self, least: usize, doublings: usize) -> usize {
        let floor = least << self.below(doublings);
        floor + self.below(floor + 1)
    }

    /// A number of `scale`.
    pub(super) fn on_scale(&mut self, scale: Scale) -> usize {
        self.scaled(scale.least, scale.doublings)
    }

    /// One of `choices`, each as often as its weight says. Some weight must be positive.
    pub(crate) fn weighted<T: Copy>(&mut self, choices: &[(T, usize)]) -> T {
        let mut left = self.below(choices.iter().map(|(_, weight)| weight).sum());
        for (choice, weight) in choices {
            match left.checked_sub(*weight) {
                Some(rest) => left = rest,
                None => return *choice,
            }
        }
        unreachable!("the number is below the sum of the weights")
    }

    /// The shuffle of Fisher and Yates.
    pub(crate) fn shuffle<T>(&mut self, items: &mut [T]) {
        for index in (1..items.len()).rev() {
            items.swap(index, self.below(index + 1));
        }
    }
}

/// A range of numbers in which each doubling is equally likely.
#[derive(Clone, Copy)]
pub(crate) struct Scale {
    least: usize,
    doublings: usize,
}

impl Scale {
    /// `most` is `least` times a power of two.
    pub(super) const fn new(least: usize, most: usize) -> Self {
        let doublings = (most / least).ilog2() as usize;
        assert!(doublings > 0 && most == (least << doublings), "a scale has whole doublings");
        Self { least, doublings }
    }

    pub(super) const fn times(self, factor: usize) -> Self {
        Self { least: self.least * factor, ..self }
    }
}
