//! Chooses corners so that each pair of levels soon occurs together (Cohen et al., "The AETG System", 1997).

use std::collections::BTreeSet;

use orrery_harness::sim::random::Draw;

use super::limits::Level;

/// The best of so many random corners is taken.
const CANDIDATES: usize = 20;

/// A level, and the place of its limit.
type Choice = (usize, Level);

pub(super) struct Coverage {
    dimensions: Vec<Vec<Level>>,
    /// The pairs that the earlier corners have.
    covered: BTreeSet<[Choice; 2]>,
}

fn pairs(corner: &[Level]) -> Vec<[Choice; 2]> {
    let mut pairs = vec![];
    for (place, level) in corner.iter().enumerate() {
        for (earlier, other) in corner[..place].iter().enumerate() {
            pairs.push([(earlier, *other), (place, *level)]);
        }
    }
    pairs
}

impl Coverage {
    pub(super) const fn new(dimensions: Vec<Vec<Level>>) -> Self {
        Self { dimensions, covered: BTreeSet::new() }
    }

    /// A level of each limit. The first corner has the hardest of all.
    pub(super) fn next_corner(&mut self, draw: &mut Draw<'_>) -> Vec<Level> {
        let mut best: Vec<_> = self.dimensions.iter().map(|levels| levels[0]).collect();
        if !self.covered.is_empty() {
            let candidates: Vec<_> = (0..CANDIDATES).map(|_| self.candidate(draw)).collect();
            best = candidates.into_iter().max_by_key(|corner| self.gain(corner)).unwrap_or(best);
        }
        self.covered.extend(pairs(&best));
        best
    }

    fn candidate(&self, draw: &mut Draw<'_>) -> Vec<Level> {
        let any = |levels: &Vec<Level>| levels[draw.below(levels.len() as u64) as usize];
        self.dimensions.iter().map(any).collect()
    }

    /// The value of its new pairs. Two usual levels tell nothing that the other tests do not.
    fn gain(&self, corner: &[Level]) -> usize {
        let new = pairs(corner).into_iter().filter(|pair| !self.covered.contains(pair));
        new.flatten().filter(|(_, level)| *level != Level::Usual).count()
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Limits, stream};
    use super::*;

    #[test]
    fn a_few_corners_have_every_pair_with_a_limit() {
        let text = "nodes = [3, 5]\nclients = 9\nthink = '1ms'\nloss = '1s'\ndelay = '1s'\noutage = '1s'\nequal_values = true";
        let dimensions = toml::from_str::<Limits>(text).unwrap().dimensions(1);
        for seed in 0..20 {
            let mut coverage = Coverage::new(dimensions.clone());
            let draw = &mut stream(seed, 0);
            let first = coverage.next_corner(draw);
            assert!(first.contains(&Level::Nodes(5)) && !first.contains(&Level::Usual));
            for _ in 1..10 {
                coverage.next_corner(draw);
            }
            // Of all 128 corners, none has a new pair.
            for _ in 0..2_000 {
                assert_eq!(coverage.gain(&coverage.candidate(draw)), 0, "seed {seed}");
            }
        }
    }
}
