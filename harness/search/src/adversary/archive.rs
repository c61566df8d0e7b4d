//! The rare states from which later episodes continue, after Ecoffet et al., "First return, then explore", Nature 2021.

use super::arena::Arena;
use super::dice::Dice;
use super::episode::{Episode, Game};
use super::rarity::{Pairs, Rarity};
use super::spares::Spares;
use super::strategy::Strategy;

/// The most states that a campaign keeps.
const CAPACITY: usize = 400;
/// A tournament compares so many drawn states. Scores change with every observed state, so no sorted order would last.
const TOURNAMENT_SIZE: usize = 7;
/// A state is worth half as much after so many episodes have continued from it.
const HALF_LIFE_USES: u64 = 4;

/// A state in the archive.
struct Entry {
    state: Box<(Episode, Strategy)>,
    /// The number of its last event.
    events: u64,
    pairs: Pairs,
    /// How many episodes have continued from it.
    uses: u64,
}

/// The rare states of a campaign. A state becomes common by the episodes that continue from it, and then gives way.
pub(super) struct Archive {
    states: Vec<Entry>,
    rarity: Rarity,
    /// A state after so many events is worth half as much as an early one. None after four times as many is kept.
    depth: u64,
}

impl Archive {
    pub(super) fn new(arena: &Arena) -> Self {
        // A program returns to a state by repeating its turns, so its states are early ones.
        let depth = if arena.kind.is_cloned() { 1_000 } else { 200 };
        Self { states: vec![], rarity: Rarity::new(), depth }
    }

    /// Rare states score high. Late states and often used ones score less.
    fn score(&self, pairs: &Pairs, events: u64, uses: u64) -> u64 {
        self.rarity.score(pairs) * self.depth / (self.depth + events) * HALF_LIFE_USES
            / (HALF_LIFE_USES + uses)
    }

    /// The score and the index of a drawn state.
    fn draw(&self, dice: &mut Dice) -> (u64, usize) {
        let index = dice.below(self.states.len());
        let Entry { events, pairs, uses, .. } = &self.states[index];
        (self.score(pairs, *events, *uses), index)
    }

    /// A copy of the winner of a tournament. `None` while the archive is empty.
    pub(super) fn take(
        &mut self,
        dice: &mut Dice,
        spares: &mut Spares,
    ) -> Option<(Episode, Strategy)> {
        let draws = self.states.len().min(TOURNAMENT_SIZE);
        let (_, index) = (0..draws).map(|_| self.draw(dice)).max()?;
        let entry = &mut self.states[index];
        entry.uses += 1;
        let (episode, strategy) = &*entry.state;
        Some((spares.copy(episode), strategy.clone()))
    }

    /// Keeps the state of `game` if it is worth more than each of a few others.
    pub(super) fn consider(&mut self, game: &Game<'_>, strategy: &Strategy, dice: &mut Dice) {
        let events = game.world().events();
        // No move can follow such a state, or its failure would be too long.
        if game.has_ended() || game.is_past_horizon() || events > 4 * self.depth {
            return;
        }
        let pairs = self.rarity.observe(game);
        let score = self.score(&pairs, events, 0);
        let mut worst = None;
        for _ in 0..self.states.len().min(TOURNAMENT_SIZE) {
            let other = self.draw(dice);
            if score <= other.0 {
                return;
            }
            worst = Some(worst.map_or(other, |worst| other.min(worst)));
        }
        let state = Box::new((game.episode.clone(), strategy.clone()));
        let entry = Entry { state, events, pairs, uses: 0 };
        // A full archive evicts the loser of the tournament.
        match worst {
            Some((_, index)) if self.states.len() >= CAPACITY => self.states[index] = entry,
            _ => self.states.push(entry),
        }
    }
}
