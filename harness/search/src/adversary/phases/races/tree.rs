//! The states from which later races continue. A root is a state in which a hold has just begun,
//! and each move leads one level deeper. The shallow levels get most races, so nearly every kind of
//! message meets every short row of moves.
//!
//! A race draws a depth and up to four states there, and continues from the cheapest. The cost
//! prefers a state that was seldom used, whose last move had a rare step, and whose run is short:
//!
//! ```text
//! state   uses   frequency of the step   events   cost
//! a       0      5                       100      3 *  3 * 300 = 2,700
//! b       0      5                       400      3 *  3 * 600 = 5,400
//! c       0      96                      100      3 * 10 * 300 = 9,000
//! ```
//!
//! State `a` wins at first. After three uses it costs as much as `b`, and after seven as much as
//! `c`, so the others get their turn.

use orrery_sim::NodeId;

use super::moves::Outcome;
use crate::adversary::dice::Dice;
use crate::adversary::episode::Episode;
use crate::adversary::novelty::{Feature, Novelty, mix};
use crate::adversary::odds;
use crate::adversary::phases::holds::Hold;
use crate::adversary::phases::walk::Walk;

/// The most states of one depth. This limits the memory of a campaign.
const CAPACITY: usize = 300;
/// A tournament compares so many drawn states.
const TOURNAMENT_SIZE: usize = 4;
/// So many uses double the cost of a new state.
const BASE_USES: u64 = 3;
/// It is added to the frequency of a feature, so that the first few counts matter little.
const BASE_FREQUENCY: u64 = 4;
/// A state after so many events costs twice as much as one at the start.
const BASE_EVENTS: u64 = 200;

/// A place in the tree.
#[derive(Clone, Copy, Default)]
pub(super) struct Position {
    pub depth: usize,
    /// A hash of the root and of the moves since. It has no ids of nodes, so symmetric races share it.
    pub key: u64,
}

impl Position {
    pub(super) fn after(self, outcome: Outcome, holds: &[Hold]) -> Self {
        let key = mix(mix(self.key, outcome.class), outcome.is_progress.into());
        Self {
            depth: (self.depth + 1).min(odds::races::DEPTHS.len() - 1),
            key: holds.iter().map(|hold| hold.kind).fold(key, mix),
        }
    }
}

/// A race between two moves.
#[derive(Clone)]
pub(super) struct State {
    pub episode: Episode,
    pub holds: Vec<Hold>,
    pub group: Vec<NodeId>,
    pub position: Position,
}

struct Entry {
    key: u64,
    state: Box<State>,
    /// The rarest feature of its last move.
    feature: Option<Feature>,
    /// The number of races that have continued from its position.
    uses: u64,
}

impl Entry {
    fn events(&self) -> u64 {
        self.state.episode.runner.world().events()
    }

    /// The lowest cost wins a tournament. A state without a feature counts as the most common.
    fn cost(&self, novelty: &Novelty) -> u64 {
        let frequency = u64::from(self.feature.map_or(u16::MAX, |it| novelty.count(it)));
        let use_factor = BASE_USES + self.uses;
        let frequency_factor = (BASE_FREQUENCY + frequency).isqrt();
        let length_factor = BASE_EVENTS + self.events();
        use_factor * frequency_factor * length_factor
    }

    /// The chance in percent that `walk` takes its place. Simple runs are preferred, but a key hides much, so any run has a chance.
    fn chance_of_replacement(&self, walk: &Walk<'_>) -> u32 {
        let is_simpler = walk.game.world().events() <= self.events()
            && walk.holds.len() <= self.state.holds.len();
        if is_simpler { odds::races::SIMPLER_RUN_REPLACES } else { odds::races::OTHER_RUN_REPLACES }
    }
}

/// The kept states of a campaign, by their depth.
#[derive(Default)]
pub(super) struct Tree([Vec<Entry>; odds::races::DEPTHS.len()]);

impl Tree {
    /// Returns whether the state of `walk` was kept.
    pub(super) fn offer(
        &mut self,
        walk: &mut Walk<'_>,
        group: &[NodeId],
        position: Position,
    ) -> bool {
        let entries = &mut self.0[position.depth];
        assert!(entries.len() <= CAPACITY, "a full depth evicts a state for each new one");
        let mut uses = 0;
        if let Some(index) = entries.iter().position(|entry| entry.key == position.key) {
            let chance = entries[index].chance_of_replacement(walk);
            if !walk.dice().percent(chance) {
                return false;
            }
            uses = entries.swap_remove(index).uses;
        } else if entries.len() == CAPACITY {
            if !walk.dice().percent(odds::races::EVICTS) {
                return false;
            }
            entries.swap_remove(walk.dice().below(CAPACITY));
        }
        let state = Box::new(State {
            episode: walk.game.episode.clone(),
            holds: walk.holds.clone(),
            group: group.to_vec(),
            position,
        });
        entries.push(Entry { key: position.key, state, feature: walk.game.rarest, uses });
        true
    }

    /// The winner of a tournament. `None` if the drawn depth has no state.
    pub(super) fn take(&mut self, novelty: &Novelty, dice: &mut Dice) -> Option<&State> {
        let entries = &mut self.0[dice.weighted(odds::races::DEPTHS)];
        let count = entries.len();
        let drawn = (0..count.min(TOURNAMENT_SIZE)).map(|_| dice.below(count));
        let index = drawn.min_by_key(|index| entries[*index].cost(novelty))?;
        entries[index].uses += 1;
        Some(&entries[index].state)
    }
}
