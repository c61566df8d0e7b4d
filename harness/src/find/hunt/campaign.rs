//! A campaign: one thread's search in one world. It depends only on its world, its seed and its number of events.

use super::adversary::{self, Arena, Script};
use super::dice::Dice;
use super::novelty::Novelty;
use super::swarmed;
use crate::run::case::{Case, CaseError};
use crate::run::definition::Definition;
use crate::run::report::Report;

/// The share of the campaigns that make whole runs although the adversary could play, in percent.
const SWARMED: u32 = 12;

/// The progress of a campaign.
pub(super) struct Campaign<'a> {
    /// The number of episodes or runs.
    pub episodes: u64,
    pub events: u64,
    pub novelty: Novelty,
    budget: u64,
    is_cancelled: &'a dyn Fn() -> bool,
}

/// A failure before it is shrunk.
pub(super) enum Find {
    Script(Box<Script>),
    Run(Box<(Case, Report)>),
}

impl<'a> Campaign<'a> {
    pub(super) fn new(budget: u64, is_cancelled: &'a dyn Fn() -> bool) -> Self {
        Self { episodes: 0, events: 0, novelty: Novelty::new(), budget, is_cancelled }
    }

    pub(super) fn goes_on(&self) -> bool {
        self.events < self.budget && !(self.is_cancelled)()
    }

    /// Searches the world of `case`, with draws from its seed.
    pub(super) fn run(
        &mut self,
        definition: &dyn Definition,
        case: &Case,
    ) -> Result<Option<Find>, CaseError> {
        let mut dice = Dice::new(case.seed, 0);
        let arena =
            if dice.percent(SWARMED) { None } else { Arena::new(definition, case, &mut dice)? };
        match arena {
            Some(arena) => adversary::play(arena, self),
            None => swarmed::run(definition, case, self),
        }
    }
}
