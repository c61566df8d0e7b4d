//! A campaign: one thread's search in one world. It depends only on its world, its seed and its number of events.

use super::novelty::Novelty;

/// The progress of a campaign.
pub(in crate::find) struct Campaign<'a> {
    /// The number of episodes or runs.
    pub episodes: u64,
    pub events: u64,
    pub novelty: Novelty,
    /// The number of events at which the current method stops.
    pub budget: u64,
    is_cancelled: &'a dyn Fn() -> bool,
}

impl<'a> Campaign<'a> {
    pub(in crate::find) fn new(budget: u64, is_cancelled: &'a dyn Fn() -> bool) -> Self {
        Self { episodes: 0, events: 0, novelty: Novelty::new(), budget, is_cancelled }
    }

    pub(in crate::find) fn goes_on(&self) -> bool {
        self.events < self.budget && !(self.is_cancelled)()
    }
}
