//! A campaign: one thread's search in one world. It depends only on its world, its seed and its number of events.

use super::evidence::Evidence;
use super::novelty::Novelty;
use super::suspicion::Suspicion;

/// The progress of a campaign.
pub(crate) struct Campaign<'a> {
    /// The number of episodes or runs.
    pub episodes: u64,
    pub events: u64,
    pub novelty: Novelty,
    pub suspicion: Suspicion,
    pub evidence: Evidence,
    /// Whether the verdict of an oracle fails an episode, even if the case does not ask for that.
    pub has_strict_oracles: bool,
    /// The number of events at which the current method stops.
    pub budget: u64,
    is_cancelled: &'a dyn Fn() -> bool,
}

/// The parts of a campaign that see each event.
pub(super) struct Observer<'a> {
    pub novelty: &'a mut Novelty,
    pub suspicion: Option<&'a mut Suspicion>,
}

impl<'a> Campaign<'a> {
    pub(crate) fn new(budget: u64, is_cancelled: &'a dyn Fn() -> bool) -> Self {
        Self {
            episodes: 0,
            events: 0,
            novelty: Novelty::new(),
            suspicion: Suspicion::default(),
            evidence: Evidence::default(),
            has_strict_oracles: false,
            budget,
            is_cancelled,
        }
    }

    pub(super) const fn observer(&mut self) -> Observer<'_> {
        Observer { novelty: &mut self.novelty, suspicion: Some(&mut self.suspicion) }
    }

    /// An observer that records no suspects. Only the first method of a campaign can repeat one.
    pub(super) const fn observer_of_steps(&mut self) -> Observer<'_> {
        Observer { novelty: &mut self.novelty, suspicion: None }
    }

    pub(crate) fn goes_on(&self) -> bool {
        self.events < self.budget && !self.evidence.is_at_limit() && !(self.is_cancelled)()
    }
}
