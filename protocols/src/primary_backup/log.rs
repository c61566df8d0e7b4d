//! The log: updates in the order that primaries gave them.

use serde::Serialize;

use orrery_sim::Sequence;

use crate::shared::kv::{Command, Request};
use crate::shared::number::number;

use super::view::Epoch;

number! {
    /// A place in the log, from `i1`. An index also counts the entries up to it: `i0` is before the first.
    Index, "i", "entry"
}

impl Index {
    /// The previous index; `i0` stays `i0`.
    #[must_use]
    pub const fn previous(self) -> Self {
        Self(self.0.saturating_sub(1))
    }
}

/// An entry of the log. Its index and epoch identify it, because a primary only appends.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Entry {
    /// The epoch of the primary that put it there.
    pub epoch: Epoch,
    /// The client's operation, with its number in the session.
    pub request: Request,
}

impl Entry {
    /// What it asks of the store.
    pub fn command(&self) -> Command {
        Command::Client(self.request.clone())
    }
}

/// All entries.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Log {
    entries: Sequence<Entry>,
}

impl Log {
    /// The index of the last entry; `i0` if there is none.
    pub fn last(&self) -> Index {
        Index(self.entries.len() as u64)
    }

    /// The entry at `index`.
    pub fn get(&self, index: Index) -> Option<&Entry> {
        self.entries.get(usize::try_from(index.0.checked_sub(1)?).ok()?)
    }

    /// The epoch of the entry at `index`; `e0` before the first entry.
    pub(crate) fn epoch_at(&self, index: Index) -> Option<Epoch> {
        if index == Index(0) {
            return Some(Epoch(0));
        }
        self.get(index).map(|entry| entry.epoch)
    }

    /// Whether the entry at `index` has `epoch`. Two logs with the same epoch at an index are equal up to there.
    pub fn holds(&self, index: Index, epoch: Epoch) -> bool {
        self.epoch_at(index) == Some(epoch)
    }

    /// The entries from `first` on.
    pub fn from(&self, first: Index) -> impl ExactSizeIterator<Item = &Entry> {
        let end = self.entries.len();
        let start = usize::try_from(first.previous().0).unwrap_or(end);
        self.entries.range(start.min(end)..end)
    }

    /// Adds an entry at the end and returns its place.
    pub fn push(&mut self, entry: Entry) -> Index {
        self.entries.push(entry);
        self.last()
    }

    /// Deletes the entry at `index` and all later ones. Returns their epochs.
    pub(crate) fn truncate_from(&mut self, index: Index) -> Vec<Epoch> {
        let gone = self.from(index).map(|entry| entry.epoch).collect();
        self.entries.truncate(usize::try_from(index.previous().0).unwrap_or(usize::MAX));
        gone
    }
}
