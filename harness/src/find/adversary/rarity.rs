//! Tells rare states from common ones. Each node has a standing: its role, and what it has missed. A state is rare if two
//! standings, or a standing and a node's recent step, were seldom seen together (after Lipovetzky and Geffner, "Width and
//! Serialization of Classical Planning Problems", ECAI 2012).

use super::episode::{Due, Game};
use super::novelty::mix;

/// The number of counters. Properties or pairs that share one look more common than they are.
const COUNTERS: usize = 1 << 17;

/// The places of the counters of a state's pairs.
pub(super) struct Pairs(Vec<u32>);

/// How often the states of one campaign have had each property and each pair.
pub(super) struct Rarity(Vec<u16>);

impl Rarity {
    pub(super) fn new() -> Self {
        Self(vec![0; COUNTERS])
    }

    /// A number that is high if the state is rare.
    pub(super) fn of(&self, Pairs(pairs): &Pairs) -> u64 {
        pairs
            .iter()
            .map(|pair| u64::from((1 << 20) / (1 + u32::from(self.0[*pair as usize]))))
            .sum()
    }

    /// Counts the state of `game`.
    pub(super) fn observe(&mut self, game: &Game<'_>) -> Pairs {
        let (world, trail) = (game.world(), &game.episode.trail);
        let top = game.nodes().map(|id| trail.epoch(id)).max().unwrap_or(0);
        let nodes = game.arena.case.nodes as usize;
        let (mut standings, mut details) = (Vec::with_capacity(nodes), Vec::with_capacity(nodes));
        for id in game.nodes() {
            let role = world.node(id).map_or(0, |_| trail.role(id));
            let missed = game.episode.knowledge.class(id) << 1 | u64::from(trail.epoch(id) < top);
            standings.push(mix(role, missed));
            let has_restarted = 0 < world.incarnation(id);
            let disk = u64::from(has_restarted) | u64::from(game.is_pending(Due::Sync(id))) << 1;
            let [last, rarest] = trail.steps(id);
            let features = [disk, last, mix(rarest, 1)].map(|detail| mix(mix(1, detail), role));
            details.extend(features.into_iter().min_by_key(|detail| self.count(place(*detail))));
        }
        let mut pairs = Vec::with_capacity(3 * nodes * nodes / 2);
        for (index, standing) in standings.iter().enumerate() {
            for other in standings[..index].iter().chain(&details) {
                pairs.push(place(mix(mix(1, *standing.min(other)), *standing.max(other))));
            }
        }
        pairs.sort_unstable();
        pairs.dedup();
        for pair in &pairs {
            self.count(*pair);
        }
        Pairs(pairs)
    }

    fn count(&mut self, place: u32) -> u16 {
        let count = &mut self.0[place as usize];
        *count = count.saturating_add(1);
        *count
    }
}

const fn place(hash: u64) -> u32 {
    ((hash >> 40) as usize % COUNTERS) as u32
}
