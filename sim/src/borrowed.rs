//! Read-only views of a world, for monitors.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;

use crate::client::{HistoryEntry, HistoryKind};
use crate::data::Data;
use crate::erased::{AnyData, AnyNode, AnyProtocol};
use crate::id::{NodeId, OperationId};
use crate::journal::{Damage, Damaged, Journal, Position};
use crate::ledger::{Counters, Ledger, WriteCount};
use crate::link::LinkUsage;
use crate::node::{Node, Protocol};
use crate::sequence::Sequence;
use crate::time::{LocalTime, SimTime};
use crate::world::World;

/// A world between two events, as the monitors of nodes of type `N` see it. The world itself need not know this type:
/// see [`erased`](crate::erased).
pub struct WorldRef<'a, N: Node> {
    world: Form<&'a World<N>, &'a World<AnyNode>>,
    /// The node that handled the last event. Most monitors ask for it, so it is looked up only once.
    near: Option<(NodeId, &'a N)>,
}

/// A reference with the protocol's types, or its counterpart without them.
#[derive(Clone, Copy)]
enum Form<K, E> {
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

impl<N: Node> Clone for WorldRef<'_, N> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<N: Node> Copy for WorldRef<'_, N> {}

impl<'a, N: Node> From<&'a World<N>> for WorldRef<'a, N> {
    fn from(world: &'a World<N>) -> Self {
        Self { world: Form::Known(world), near: None }
    }
}

impl<'a> WorldRef<'a, AnyNode> {
    /// Restores the type `N` of the nodes. Accessing a node panics if it has another type.
    pub const fn known<N: Node>(self) -> WorldRef<'a, N> {
        match self.world {
            Form::Known(world) | Form::Erased(world) => {
                WorldRef { world: Form::Erased(world), near: None }
            }
        }
    }
}

impl<'a, N: Node> WorldRef<'a, N> {
    /// The current time of the run.
    pub const fn now(self) -> SimTime {
        either!(self.world, world => world.now())
    }

    /// The number of events so far.
    pub const fn events(self) -> u64 {
        either!(self.world, world => world.events())
    }

    /// The number of nodes, up or down.
    pub fn node_count(self) -> u32 {
        either!(self.world, world => world.node_count())
    }

    /// Looks up the node that most monitors will ask for in advance.
    pub(crate) fn near(self, id: Option<NodeId>) -> Self {
        Self { near: id.and_then(|id| Some((id, self.node(id)?))), ..self }
    }

    /// The state of a node; `None` while it is down.
    #[inline]
    pub fn node(self, id: NodeId) -> Option<&'a N> {
        if let Some((near, node)) = self.near
            && near == id
        {
            return Some(node);
        }
        match self.world {
            Form::Known(world) => world.node(id),
            Form::Erased(world) => world.node(id).map(AnyNode::get),
        }
    }

    /// The nodes that are up, in order.
    pub fn up(self) -> impl Iterator<Item = (NodeId, &'a N)> {
        NodeId::all(self.node_count()).filter_map(move |id| Some((id, self.node(id)?)))
    }

    /// Whether a node is paused.
    pub fn is_paused(self, id: NodeId) -> bool {
        either!(self.world, world => world.is_paused(id))
    }

    /// Whether a node is slow, so that it needs time for each event.
    pub fn is_slow(self, id: NodeId) -> bool {
        either!(self.world, world => world.is_slow(id))
    }

    /// How often a node has started before. If it crashed inside the last event, that event and its
    /// notes still belong to the incarnation that has just ended.
    pub fn incarnation(self, id: NodeId) -> u32 {
        either!(self.world, world => world.incarnation_in_event(id))
    }

    /// When a node last went down; `None` if it never did.
    pub fn last_crash(self, id: NodeId) -> Option<SimTime> {
        either!(self.world, world => world.last_crash(id))
    }

    /// A node's journal.
    pub fn journal(self, id: NodeId) -> JournalRef<'a, <N::Protocol as Protocol>::Record> {
        match self.world {
            Form::Known(world) => JournalRef(Form::Known(world.journal(id))),
            Form::Erased(world) => JournalRef(Form::Erased(world.journal(id))),
        }
    }

    /// The counts of a node's writes to its journal, over all its restarts.
    pub fn writes(self, id: NodeId) -> WriteCount {
        either!(self.world, world => world.writes(id))
    }

    /// Whether effects of a node wait for its disk.
    pub fn waits_for_disk(self, id: NodeId) -> bool {
        either!(self.world, world => world.waiting_for_disk(id).next().is_some())
    }

    /// A node's configuration.
    pub fn config(self, id: NodeId) -> &'a <N::Protocol as Protocol>::Config {
        match self.world {
            Form::Known(world) => world.config(id),
            Form::Erased(world) => world.config(id).get::<N>(),
        }
    }

    /// The reading of a node's clock.
    pub fn clock(self, id: NodeId) -> LocalTime {
        either!(self.world, world => world.clock(id))
    }

    /// The time of the next event, if there is one.
    pub fn next_time(self) -> Option<SimTime> {
        either!(self.world, world => world.next_time())
    }

    /// The number of messages in flight.
    pub fn in_flight(self) -> usize {
        either!(self.world, world => world.in_flight().len())
    }

    /// As [`World::has_lasting_fault`].
    pub fn has_lasting_fault(self) -> bool {
        either!(self.world, world => world.has_lasting_fault())
    }

    /// The number of messages that a hold or a clog delays.
    pub fn kept_back(self) -> usize {
        either!(self.world, world => world.kept_back().count())
    }

    /// The directed pairs that are cut, in order. Messages that reach the end of such a link are lost.
    pub fn closed_pairs(self) -> Vec<(NodeId, NodeId)> {
        either!(self.world, world => world.closed_pairs())
    }

    /// The directed pairs that are clogged, in order. Messages that reach the end of such a link wait.
    pub fn clogged_pairs(self) -> Vec<(NodeId, NodeId)> {
        either!(self.world, world => world.clogged_pairs())
    }

    /// The usage of each link to which a bandwidth has applied, by sender and receiver.
    pub fn link_usage(self) -> BTreeMap<(NodeId, NodeId), LinkUsage> {
        either!(self.world, world => world.link_usage())
    }

    /// The history of the clients' operations so far.
    pub const fn history(self) -> HistoryRef<'a, N::Protocol> {
        match self.world {
            Form::Known(world) => HistoryRef(Form::Known(world.history())),
            Form::Erased(world) => HistoryRef(Form::Erased(world.history())),
        }
    }

    /// The counts of messages, writes, timers and operations.
    pub fn counters(self) -> &'a Counters {
        either!(self.world, world => world.counters())
    }

    /// The counts of faults.
    pub fn ledger(self) -> &'a Ledger {
        either!(self.world, world => world.ledger())
    }
}

/// A node's [`Journal`], as the node and its monitors see it.
pub struct JournalRef<'a, R>(Form<&'a Journal<R>, &'a Journal<AnyData>>);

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

    /// What [`Node::keeps_unsynced_writes`] returned at the node's last crash.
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
    Form<&'a Sequence<HistoryEntry<P>>, &'a Sequence<HistoryEntry<AnyProtocol>>>,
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
