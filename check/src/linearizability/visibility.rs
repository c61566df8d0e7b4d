//! The observation relation: which operation may have observed the effect of which other one
//! ([`Model::may_see`](crate::Model::may_see)).

use super::consistency::Consistency;
use super::erased::{Doubt, Erased, Operation};

/// Decides for pairs of operations of a window or key whether one may have observed the other.
pub(super) struct Visibility<'a> {
    model: &'a dyn Erased,
    /// The time of the first invocation of an operation that builds on the state; `None` if there
    /// is none.
    first_part: Option<u64>,
}

/// Which observations real time excludes in every order of some operations.
pub(super) struct Facts {
    /// Whether orders must respect real time.
    is_timed: bool,
    /// For each completed operation that replaces the state: the time of its invocation, and the
    /// earliest response among it and the operations after it. Ascending.
    replaced: Vec<(u64, u64)>,
}

impl Facts {
    pub(super) fn new(
        model: &dyn Erased,
        operations: &[&Operation],
        consistency: Consistency,
    ) -> Self {
        let is_replacing = |o: &&&Operation| {
            model.replaces(o.input, o.output()) && !model.is_pure(o.input, o.output())
        };
        let interval = |o: &&Operation| Some((o.invoked.time, o.completed()?.time));
        let mut replaced: Vec<(u64, u64)> =
            operations.iter().filter(is_replacing).filter_map(interval).collect();
        replaced.sort_unstable();
        let mut first = u64::MAX;
        for (_, returned) in replaced.iter_mut().rev() {
            first = first.min(*returned);
            *returned = first;
        }
        Self { is_timed: consistency == Consistency::Linearizable, replaced }
    }

    /// Like [`new`](Self::new), but does not exclude effects that were overwritten.
    pub(super) fn of_order(
        model: &dyn Erased,
        operations: &[&Operation],
        consistency: Consistency,
    ) -> Self {
        Self { replaced: Vec::new(), ..Self::new(model, operations, consistency) }
    }

    /// Returns whether an operation that replaces the state certainly comes between the writer and
    /// the reader.
    fn separate(&self, reader: &Operation, writer: &Operation) -> bool {
        if !self.is_timed {
            return false;
        }
        let Some(returned) = writer.completed() else { return false };
        let after = self.replaced.partition_point(|&(invoked, _)| invoked <= returned.time);
        self.replaced.get(after).is_some_and(|&(_, first)| first < reader.invoked.time)
    }
}

impl<'a> Visibility<'a> {
    /// Creates a relation for pairs of `operations`.
    pub(super) fn new(model: &'a dyn Erased, operations: &[&Operation]) -> Self {
        let parts = operations.iter().filter(|o| model.builds_on_state(o.input));
        Self { model, first_part: parts.map(|o| o.invoked.time).min() }
    }

    /// Returns the indexes of the writers whose effect `reader` may have observed. If the model
    /// makes no promise, these are all that have an effect.
    pub(super) fn promised_among(&self, reader: &Operation, writers: &[&Operation]) -> Vec<usize> {
        self.model.observed(reader, writers, self.first_part.is_some(), Doubt::Assume)
    }

    /// Like [`promised_among`](Self::promised_among), for one writer.
    pub(super) fn promised(&self, reader: &Operation, writer: &Operation) -> bool {
        !self.promised_among(reader, &[writer]).is_empty()
    }

    /// Like [`promised`](Self::promised), but [guesses](Doubt::Guess) if the model makes no
    /// promise.
    pub(super) fn guessed(&self, reader: &Operation, writer: &Operation) -> bool {
        !self.model.observed(reader, &[writer], self.first_part.is_some(), Doubt::Guess).is_empty()
    }

    /// Returns whether the operation belongs together with those that it may have observed,
    /// whichever came first, as an enqueue and the dequeue of its element do. Such an operation may
    /// have observed one equal to itself.
    pub(super) fn is_tied(&self, operation: &Operation) -> bool {
        self.guessed(operation, operation)
    }

    /// Returns those of `operations` whose effect `reader` may have observed, as far as real time
    /// allows. If it allows none, returns the last one that was overwritten: it shows where the
    /// response comes from.
    pub(super) fn sources(
        &self,
        reader: &Operation,
        operations: &[&Operation],
        facts: &Facts,
    ) -> Vec<usize> {
        let (mut sources, mut overwritten) = (Vec::new(), None);
        // What was appended after the response of the reader is not part of that response.
        let end = reader.completed().filter(|_| facts.is_timed).map_or(u64::MAX, |at| at.time);
        let in_parts = self.first_part.is_some_and(|first| first <= end);
        for index in self.model.observed(reader, operations, in_parts, Doubt::Guess) {
            let writer = operations[index];
            if writer.id == reader.id {
                continue;
            }
            if facts.is_timed && is_over(reader, writer) {
                if self.is_tied(reader) {
                    sources.push(index);
                }
            } else if facts.separate(reader, writer) {
                overwritten = Some(index);
            } else {
                sources.push(index);
            }
        }
        if sources.is_empty() {
            sources.extend(overwritten);
        }
        sources
    }
}

/// Returns whether the model says what this operation may have observed.
pub(super) fn is_promised(model: &dyn Erased, reader: &Operation) -> bool {
    model.may_see(reader.input, reader.output(), reader.input, reader.output(), true).is_some()
}

/// Returns whether the reader had returned before the writer was invoked.
pub(super) fn is_over(reader: &Operation, writer: &Operation) -> bool {
    reader.completed().is_some_and(|returned| returned.time < writer.invoked.time)
}

/// Returns these few operations with all others that are not pure, and the places of the few among
/// them.
pub(super) fn with_writers<'a>(
    model: &dyn Erased,
    operations: &[&'a Operation],
    few: &[usize],
) -> (Vec<&'a Operation>, Vec<usize>) {
    let (mut kept, mut places) = (Vec::new(), Vec::with_capacity(few.len()));
    let mut is_few = vec![false; operations.len()];
    for &index in few {
        is_few[index] = true;
    }
    for (&operation, is_few) in operations.iter().zip(is_few) {
        if is_few {
            places.push(kept.len());
        }
        if is_few || !model.is_pure(operation.input, operation.output()) {
            kept.push(operation);
        }
    }
    (kept, places)
}

/// Drops the operations of unknown outcome that no operation can have observed. Whether they took
/// effect makes no difference, and each would double the configurations of a search.
///
/// If there is a valid order with such an operation, there is one without it, by the promise of
/// [`Model::may_see`](crate::Model::may_see). Conversely, an order without it is one in which it
/// never took effect.
///
/// Returns the indexes of the other operations, ascending.
pub(super) fn that_matter(
    model: &dyn Erased,
    operations: &[&Operation],
    consistency: Consistency,
) -> Vec<usize> {
    let (mut seen, mut unseen): (Vec<_>, Vec<_>) =
        (0..operations.len()).partition(|&index| operations[index].output().is_some());
    if unseen.is_empty() {
        return seen;
    }
    let visibility = Visibility::new(model, operations);
    let certain = model.certain(operations);
    // If real time must be respected, an operation that returned before another was invoked cannot
    // have observed it.
    let is_timed = consistency == Consistency::Linearizable;
    let mut writers: Vec<_> = unseen.iter().map(|&index| operations[index]).collect();
    let mut next = 0;
    while next < seen.len() && !unseen.is_empty() {
        let index = seen[next];
        next += 1;
        if certain.binary_search(&index).is_ok() {
            continue;
        }
        let reader = operations[index];
        // Operations are in the order of their invocations, so those that came too late are last.
        let early = writers.partition_point(|writer| !(is_timed && is_over(reader, writer)));
        for place in visibility.promised_among(reader, &writers[..early]).into_iter().rev() {
            writers.remove(place);
            seen.push(unseen.remove(place));
        }
    }
    seen.sort_unstable();
    seen
}
