//! Tells rare states from common ones. Each node has an abstract state: its role, and what it has missed. A global state is rare if two
//! of these, or one of them and a node's recent step, were seldom seen together (after Lipovetzky and Geffner, "Width and
//! Serialization of Classical Planning Problems", ECAI 2012).

use super::decision::Due;
use super::episode::Game;
use super::novelty::mix;

/// The number of counters. Properties or pairs that share one look more common than they are.
const COUNTERS: usize = 1 << 17;

/// The indices of the counters of a state's pairs.
pub(super) struct Pairs(Vec<u32>);

/// How often the states of one campaign have had each property and each pair.
pub(super) struct Rarity(Vec<u16>);

impl Rarity {
    pub(super) fn new() -> Self {
        Self(vec![0; COUNTERS])
    }

    /// A number that is high if the state is rare: the sum of the inverse counts of its pairs.
    pub(super) fn score(&self, Pairs(pairs): &Pairs) -> u64 {
        pairs
            .iter()
            .map(|pair| u64::from((1 << 20) / (1 + u32::from(self.0[*pair as usize]))))
            .sum()
    }

    /// Counts the state of `game`.
    pub(super) fn observe(&mut self, game: &Game<'_>) -> Pairs {
        let world = game.world();
        let summaries = &game.episode.summaries;
        let newest_epoch = game.nodes().map(|id| summaries.epoch(id)).max().unwrap_or(0);
        let nodes = game.arena.case.nodes as usize;
        let mut node_states = Vec::with_capacity(nodes);
        let mut details = Vec::with_capacity(nodes);
        for id in game.nodes() {
            let role = if world.node(id).is_some() { summaries.role(id) } else { 0 };
            let missed = game.episode.knowledge.class(id) << 1
                | u64::from(summaries.epoch(id) < newest_epoch);
            node_states.push(mix(role, missed));
            let has_restarted = world.incarnation(id) > 0;
            let disk = u64::from(has_restarted) | u64::from(game.is_pending(Due::Sync(id))) << 1;
            let [last, rarest] = summaries.steps(id);
            let features = [disk, last, mix(rarest, 1)].map(|detail| mix(mix(1, detail), role));
            // All three are counted, but only the rarest forms pairs, which keeps their number small.
            let counted = features.map(|detail| (self.increment(counter_index(detail)), detail));
            let least = counted.into_iter().min_by_key(|(count, _)| *count);
            details.extend(least.map(|(_, detail)| detail));
        }

        // A pair has no order and no node ids, so symmetric states count as the same.
        let mut pairs = Vec::with_capacity(3 * nodes * nodes / 2);
        for (index, node_state) in node_states.iter().enumerate() {
            for other in node_states[..index].iter().chain(&details) {
                pairs.push(counter_index(mix(
                    mix(1, *node_state.min(other)),
                    *node_state.max(other),
                )));
            }
        }
        pairs.sort_unstable();
        pairs.dedup();
        for pair in &pairs {
            self.increment(*pair);
        }
        Pairs(pairs)
    }

    fn increment(&mut self, index: u32) -> u16 {
        let count = &mut self.0[index as usize];
        *count = count.saturating_add(1);
        *count
    }
}

const fn counter_index(hash: u64) -> u32 {
    ((hash >> 40) as usize % COUNTERS) as u32
}
