//! Read-only views of journals and histories, which restore the protocol's types if the world has erased them.

use std::fmt;
use std::ops::Range;

use crate::nodes::client::{HistoryEntry, HistoryKind};
use crate::nodes::erased::{AnyData, AnyProtocol};
use crate::nodes::node::Protocol;
use crate::storage::{Damage, Damaged, Journal, Position};
use crate::support::data::Data;
use crate::support::id::OperationId;
use crate::support::sequence::Sequence;

/// A reference with the protocol's types, or its counterpart without them.
#[derive(Clone, Copy)]
pub(crate) enum Form<K, E> {
    Known(K),
    Erased(E),
}

/// Evaluates the same expression on both forms.
macro_rules! either {
    ($form:expr, $it:ident => $answer:expr) => {
        match $form {
            Form::Known($it) => $answer,
            Form::Erased($it) => $answer,
        }
    };
}

pub(crate) use either;

/// A node's [`Journal`], as the node and its monitors see it.
pub struct JournalRef<'a, R>(pub(crate) Form<&'a Journal<R>, &'a Journal<AnyData>>);

impl<R> Clone for JournalRef<'_, R> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<R> Copy for JournalRef<'_, R> {}

/// A copy of a journal.
pub(crate) struct JournalCopy<R>(Form<Journal<R>, Journal<AnyData>>);

impl<R> JournalCopy<R> {
    pub(crate) const fn borrowed(&self) -> JournalRef<'_, R> {
        JournalRef(match &self.0 {
            Form::Known(journal) => Form::Known(journal),
            Form::Erased(journal) => Form::Erased(journal),
        })
    }
}

impl<R: Data> fmt::Debug for JournalRef<'_, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        either!(self.0, journal => journal.fmt(f))
    }
}

impl<'a, R> From<&'a Journal<R>> for JournalRef<'a, R> {
    fn from(journal: &'a Journal<R>) -> Self {
        Self(Form::Known(journal))
    }
}

impl<'a> JournalRef<'a, AnyData> {
    pub(crate) const fn known<R>(self) -> JournalRef<'a, R> {
        match self.0 {
            Form::Known(journal) | Form::Erased(journal) => JournalRef(Form::Erased(journal)),
        }
    }
}

impl<'a, R: Data> JournalRef<'a, R> {
    pub(crate) fn copied(self) -> JournalCopy<R> {
        JournalCopy(match self.0 {
            Form::Known(journal) => Form::Known(journal.clone()),
            Form::Erased(journal) => Form::Erased(journal.clone()),
        })
    }

    /// The journal of a starting node, with each record converted.
    #[doc(hidden)]
    pub fn converted<S: Data>(self, convert: impl FnMut(&R) -> S) -> Journal<S> {
        let records = self.as_written().map(convert).collect();
        either!(self.0, journal => journal.with_records(records))
    }

    /// As [`Journal::records`].
    pub fn records(self) -> Records<'a, R> {
        let readable = either!(self.0, journal => journal.records().len());
        self.as_written().range(0..readable)
    }

    /// As [`Journal::entries`].
    pub fn entries(self) -> impl ExactSizeIterator<Item = Result<&'a R, Damage>> {
        self.entries_from(0)
    }

    /// As [`Journal::entries_from`].
    pub fn entries_from(
        self,
        first: usize,
    ) -> impl ExactSizeIterator<Item = Result<&'a R, Damage>> {
        let records = self.as_written();
        let last = records.len();
        (first.min(last)..last).map(move |place| {
            match either!(self.0, journal => journal.damage_at(place)) {
                None => Ok(records.at(place)),
                Some(damage) => Err(damage),
            }
        })
    }

    /// As [`Journal::as_written`].
    pub fn as_written(self) -> Records<'a, R> {
        let all = match self.0 {
            Form::Known(journal) => Form::Known(journal.as_written()),
            Form::Erased(journal) => Form::Erased(journal.as_written()),
        };
        Records { all, range: 0..either!(all, records => records.len()) }
    }

    /// As [`Journal::damage`].
    pub fn damage(self) -> impl Iterator<Item = Damaged> {
        let damage: Vec<Damaged> = either!(self.0, journal => journal.damage().collect());
        damage.into_iter()
    }

    /// As [`Journal::is_damaged`].
    pub fn is_damaged(self) -> bool {
        either!(self.0, journal => journal.is_damaged())
    }

    /// What [`Node::keeps_unsynced_writes`](crate::Node::keeps_unsynced_writes) returned at the node's last crash.
    pub const fn kept_unsynced_writes(self) -> bool {
        either!(self.0, journal => journal.kept_unsynced)
    }

    /// As [`Journal::synced`].
    pub const fn synced(self) -> Position {
        either!(self.0, journal => journal.synced())
    }

    /// As [`Journal::durable`].
    pub const fn durable(self) -> Position {
        either!(self.0, journal => journal.durable())
    }

    /// As [`Journal::written`].
    pub fn written(self) -> Position {
        either!(self.0, journal => journal.written())
    }
}

/// The records of a journal, iterable from both ends.
pub struct Records<'a, R> {
    all: Form<&'a Sequence<R>, &'a Sequence<AnyData>>,
    range: Range<usize>,
}

impl<R> Clone for Records<'_, R> {
    fn clone(&self) -> Self {
        Self { all: self.all, range: self.range.clone() }
    }
}

impl<'a, R: Data> Records<'a, R> {
    /// Whether there are none.
    pub const fn is_empty(&self) -> bool {
        self.range.end <= self.range.start
    }

    /// The first record, without removing it.
    pub fn first(&self) -> Option<&'a R> {
        (!self.is_empty()).then(|| self.at(self.range.start))
    }

    /// The records in `range`, as far as they exist.
    #[must_use]
    pub fn range(&self, range: Range<usize>) -> Self {
        let place = |index: usize| self.range.end.min(self.range.start.saturating_add(index));
        Self { all: self.all, range: place(range.start)..place(range.end) }
    }

    fn at(&self, place: usize) -> &'a R {
        match self.all {
            Form::Known(records) => &records[place],
            Form::Erased(records) => records[place].get(),
        }
    }
}

impl<R: Data> fmt::Debug for Records<'_, R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.clone()).finish()
    }
}

impl<'a, R: Data> Iterator for Records<'a, R> {
    type Item = &'a R;

    fn next(&mut self) -> Option<&'a R> {
        self.range.next().map(|place| self.at(place))
    }

    fn nth(&mut self, count: usize) -> Option<&'a R> {
        self.range.nth(count).map(|place| self.at(place))
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.range.size_hint()
    }
}

impl<R: Data> DoubleEndedIterator for Records<'_, R> {
    fn next_back(&mut self) -> Option<Self::Item> {
        self.range.next_back().map(|place| self.at(place))
    }
}

impl<R: Data> ExactSizeIterator for Records<'_, R> {}

/// The history of the clients' operations so far, in order.
pub struct HistoryRef<'a, P: Protocol>(
    pub(crate) Form<&'a Sequence<HistoryEntry<P>>, &'a Sequence<HistoryEntry<AnyProtocol>>>,
);

#[expect(clippy::expl_impl_clone_on_copy, reason = "a derived one asks that protocols are copied")]
impl<P: Protocol> Clone for HistoryRef<'_, P> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<P: Protocol> Copy for HistoryRef<'_, P> {}

impl<'a, P: Protocol> From<&'a Sequence<HistoryEntry<P>>> for HistoryRef<'a, P> {
    fn from(history: &'a Sequence<HistoryEntry<P>>) -> Self {
        Self(Form::Known(history))
    }
}

impl<'a> HistoryRef<'a, AnyProtocol> {
    /// Restores the protocol's types. Accessing an entry panics if the protocol is another one.
    pub const fn known<P: Protocol>(self) -> HistoryRef<'a, P> {
        match self.0 {
            Form::Known(history) | Form::Erased(history) => HistoryRef(Form::Erased(history)),
        }
    }
}

impl<'a, P: Protocol> HistoryRef<'a, P> {
    /// Calls `read` with the same history without its types.
    #[doc(hidden)]
    pub fn with_erased<T>(self, read: impl FnOnce(HistoryRef<'_, AnyProtocol>) -> T) -> T {
        let known = match self.0 {
            Form::Erased(entries) => return read(HistoryRef(Form::Known(entries))),
            Form::Known(entries) => entries,
        };
        let mut erased = Sequence::new();
        for entry in known {
            let what = match entry.what.clone() {
                HistoryKind::Invoke(operation) => HistoryKind::Invoke(AnyData::new(operation)),
                HistoryKind::Ok(output) => HistoryKind::Ok(AnyData::new(output)),
                HistoryKind::Fail => HistoryKind::Fail,
                HistoryKind::Info => HistoryKind::Info,
            };
            let HistoryEntry { process, operation, time, event, node, .. } = *entry;
            erased.push(HistoryEntry { process, operation, time, event, node, what });
        }
        read(HistoryRef(Form::Known(&erased)))
    }

    /// The number of entries.
    pub fn len(self) -> usize {
        either!(self.0, history => history.len())
    }

    /// Whether the history is empty.
    pub fn is_empty(self) -> bool {
        self.len() == 0
    }

    /// The operation invoked in the entry at `place`; `None` if the entry is not an invocation.
    pub fn asked(self, place: usize) -> Option<(OperationId, &'a P::Operation)> {
        match self.0 {
            Form::Known(history) => {
                let entry = history.get(place)?;
                let HistoryKind::Invoke(asked) = &entry.what else { return None };
                Some((entry.operation, asked))
            }
            Form::Erased(history) => {
                let entry = history.get(place)?;
                let HistoryKind::Invoke(asked) = &entry.what else { return None };
                Some((entry.operation, asked.get()))
            }
        }
    }

    /// Copies of the entries.
    pub fn iter(self) -> impl DoubleEndedIterator<Item = HistoryEntry<P>> + ExactSizeIterator {
        self.range(0..self.len())
    }

    /// Copies of the entries in `range`, as far as they exist.
    pub fn range(
        self,
        range: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = HistoryEntry<P>> + ExactSizeIterator {
        let end = range.end.min(self.len());
        (range.start.min(end)..end).map(move |place| match self.0 {
            Form::Known(history) => history[place].clone(),
            Form::Erased(history) => known(&history[place]),
        })
    }
}

impl<'a, P: Protocol> IntoIterator for HistoryRef<'a, P> {
    type Item = HistoryEntry<P>;
    type IntoIter = Box<dyn Iterator<Item = HistoryEntry<P>> + 'a>;

    fn into_iter(self) -> Self::IntoIter {
        Box::new(self.iter())
    }
}

fn known<P: Protocol>(entry: &HistoryEntry<AnyProtocol>) -> HistoryEntry<P> {
    let HistoryEntry { process, operation, time, event, node, what } = entry;
    let what = match what {
        HistoryKind::Invoke(operation) => {
            HistoryKind::Invoke(operation.get::<P::Operation>().clone())
        }
        HistoryKind::Ok(output) => HistoryKind::Ok(output.get::<P::Output>().clone()),
        HistoryKind::Fail => HistoryKind::Fail,
        HistoryKind::Info => HistoryKind::Info,
    };
    HistoryEntry {
        process: *process,
        operation: *operation,
        time: *time,
        event: *event,
        node: *node,
        what,
    }
}
