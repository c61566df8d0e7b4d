//! The rare states from which later episodes continue, after Ecoffet et al., "First return, then explore", Nature 2021.

use super::arena::Arena;
use super::dice::Dice;
use super::episode::{Episode, Game};
use super::habits::Habits;
use super::rarity::{Pairs, Rarity};

/// The most states that a campaign keeps.
const KEPT_AT_MOST: usize = 400;
/// A state is compared with so many others.
const RIVALS: usize = 7;
/// A state is worth half as much after so many episodes have continued from it.
const USES: u64 = 4;

struct Kept {
    state: Box<(Episode, Habits)>,
    /// The number of its last event.
    events: u64,
    pairs: Pairs,
    /// How many episodes have continued from it.
    uses: u64,
}

/// The rare states of a campaign. A state becomes common by the episodes that continue from it, and then gives way.
pub(super) struct Archive {
    states: Vec<Kept>,
    rarity: Rarity,
    /// A state after so many events is worth half as much as an early one. None after four times as many is kept.
    depth: u64,
}

impl Archive {
    pub(super) fn new(arena: &Arena) -> Self {
        // A program returns to a state by repeating its turns, so its states are early ones.
        let depth = if arena.runs_programs { 200 } else { 1_000 };
        Self { states: vec![], rarity: Rarity::new(), depth }
    }

    fn worth(&self, pairs: &Pairs, events: u64, uses: u64) -> u64 {
        self.rarity.of(pairs) * self.depth / (self.depth + events) * USES / (USES + uses)
    }

    /// The worth and the place of a drawn state.
    fn draw(&self, dice: &mut Dice) -> (u64, usize) {
        let place = dice.below(self.states.len());
        let Kept { events, pairs, uses, .. } = &self.states[place];
        (self.worth(pairs, *events, *uses), place)
    }

    /// A copy of the best of a few states.
    pub(super) fn take(&mut self, dice: &mut Dice) -> Option<(Episode, Habits)> {
        let draws = self.states.len().min(RIVALS);
        let (_, place) = (0..draws).map(|_| self.draw(dice)).max()?;
        let kept = &mut self.states[place];
        kept.uses += 1;
        Some((*kept.state).clone())
    }

    /// Keeps the state of `game` if it is worth more than each of a few others.
    pub(super) fn consider(&mut self, game: &Game<'_>, habits: &Habits, dice: &mut Dice) {
        let events = game.world().events();
        if game.has_ended() || game.is_over() || 4 * self.depth < events {
            return;
        }
        let pairs = self.rarity.observe(game);
        let worth = self.worth(&pairs, events, 0);
        let mut worst = None;
        for _ in 0..self.states.len().min(RIVALS) {
            let other = self.draw(dice);
            if worth <= other.0 {
                return;
            }
            worst = Some(worst.map_or(other, |worst| other.min(worst)));
        }
        let state = Box::new((game.episode.clone(), habits.clone()));
        let kept = Kept { state, events, pairs, uses: 0 };
        match worst.filter(|_| KEPT_AT_MOST <= self.states.len()) {
            Some((_, place)) => self.states[place] = kept,
            None => self.states.push(kept),
        }
    }
}
