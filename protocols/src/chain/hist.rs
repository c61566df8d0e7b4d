//! `Hist`: the updates that a server has processed, in order.

use orrery_sim::Sequence;
use serde::Serialize;

use super::configuration::{Epoch, Place};
use super::message::Update;
use crate::shared::kv::{Execution, Reply};

/// The updates that a server has processed (§2, `Hist`). Older ones may be replaced by the resulting state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Hist {
    /// The link over which the state was transferred from a tail; `e0` for a server of the first chain.
    pub link: Epoch,
    /// Updates up to here are only known by the resulting state.
    pub base: Place,
    /// The updates after `base`, the oldest first.
    processed: Sequence<Processed>,
}

/// An update that was processed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Processed {
    /// The update and its client.
    pub update: Update,
    /// The result.
    pub reply: Option<Reply>,
    /// Whether it changed anything. A repeated update does not.
    pub took_effect: bool,
}

impl Hist {
    /// An empty history that starts after `base`.
    pub(crate) const fn behind(link: Epoch, base: Place) -> Self {
        Self { link, base, processed: Sequence::new() }
    }

    /// The place of the last update.
    pub(crate) fn last(&self) -> Place {
        Place(self.base.0 + self.processed.len() as u64)
    }

    /// The update at `place`; `None` after the end, or if only the resulting state is known.
    pub(crate) fn get(&self, place: Place) -> Option<&Processed> {
        let index = place.0.checked_sub(self.base.0 + 1)?;
        self.processed.get(usize::try_from(index).ok()?)
    }

    /// The updates after `place`, with their places.
    pub(crate) fn behind_place(&self, place: Place) -> impl Iterator<Item = (Place, &Processed)> {
        let first = place.max(self.base).next().0;
        (first..=self.last().0).filter_map(|number| Some((Place(number), self.get(Place(number))?)))
    }

    /// Adds an update at the end.
    pub(super) fn push(&mut self, update: Update, execution: Execution) {
        let Execution { reply, took_effect } = execution;
        self.processed.push(Processed { update, reply, took_effect });
    }
}
