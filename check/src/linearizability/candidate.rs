//! The data that a search precomputes for each operation.

use std::collections::BTreeMap;

use super::consistency::Consistency;
use super::erased::{Erased, Input, Operation};

/// Stands for no operation.
pub(super) const NONE: u32 = u32::MAX;

/// The precomputed data of an operation that completed or crashed.
#[derive(Clone, Copy)]
pub(super) struct Candidate {
    /// The index among the operations searched.
    pub(super) index: usize,
    pub(super) is_pure: bool,
    /// The rank of the invocation among all entries.
    pub(super) invoked: u32,
    /// For a completed operation: the rank of its response.
    pub(super) returned: u32,
    /// For a completed operation: how many completed operations were invoked before its response.
    pub(super) invoked_before_return: u32,
    /// The operation of the same process that returned at the time of this invocation. The order of
    /// entries does not show that it comes first, since invocations sort before responses. For
    /// sequential consistency, the operation of the same process before this one.
    pub(super) predecessor: u32,
    /// For a crashed operation: the last crashed one before it with an equal input. For a completed
    /// operation: the last one that returned before it, of those that overlap it and have an equal
    /// input and response.
    pub(super) twin: u32,
}

/// Returns the completed operations, the crashed ones that can matter, and the entries of the
/// completed ones in their order.
pub(super) fn prepare(
    model: &dyn Erased,
    operations: &[&Operation],
    consistency: Consistency,
) -> (Vec<Candidate>, Vec<Candidate>, Vec<u32>) {
    let (mut completed, mut crashed) = (Vec::new(), Vec::new());
    // For each process, the response time and the number of its last completed operation so far.
    let mut last_of = BTreeMap::new();
    let mut entries = Vec::with_capacity(2 * operations.len());
    for (index, operation) in operations.iter().enumerate() {
        let is_pure = model.is_pure(operation.input, operation.output());
        let mut candidate = Candidate {
            index,
            is_pure,
            invoked: 0,
            returned: 0,
            invoked_before_return: 0,
            predecessor: NONE,
            twin: NONE,
        };
        let invoked = operation.invoked;
        // The last operation of a process comes after its earlier ones, so this predecessor is
        // enough.
        if let Some(&(returned, number)) = last_of.get(&operation.process)
            && (returned == invoked.time || consistency == Consistency::Sequential)
        {
            candidate.predecessor = number;
        }
        if let Some(returned) = operation.completed() {
            let number = completed.len() as u32;
            last_of.insert(operation.process, (returned.time, number));
            entries.push((invoked.time, false, invoked.position, 2 * number));
            // If real time is ignored, all responses are at the end.
            let time = match consistency {
                Consistency::Linearizable => returned.time,
                Consistency::Sequential => u64::MAX,
            };
            entries.push((time, true, returned.position, 2 * number + 1));
            completed.push(candidate);
        } else if !is_pure {
            // A pure operation of unknown outcome shows nothing and changes nothing, so it is left
            // out.
            candidate.twin = twin(model, operations, &crashed, operation.input);
            entries.push((invoked.time, false, invoked.position, NONE));
            crashed.push(candidate);
        }
    }
    let entries = in_order(entries);
    let (mut invoked, mut crashed_invoked) = (0, 0);
    let mut order = Vec::with_capacity(2 * completed.len());
    for (rank, &(.., entry)) in (0u32..).zip(&entries) {
        if entry == NONE {
            crashed[crashed_invoked].invoked = rank;
            crashed_invoked += 1;
            continue;
        }
        let candidate = &mut completed[entry as usize / 2];
        if entry % 2 == 0 {
            candidate.invoked = rank;
            invoked += 1;
        } else {
            candidate.returned = rank;
            candidate.invoked_before_return = invoked;
        }
        order.push(entry);
    }
    if consistency == Consistency::Linearizable {
        find_twins(model, operations, &mut completed, &order);
    }
    (completed, crashed, order)
}

/// The time, whether the entry is a response, its position in the history, and the operation. At
/// equal times, invocations come first.
type Entry = (u64, bool, usize, u32);

/// Sorts the entries. No two have the same position in the history, and the order of the positions
/// is nearly the right one. So the entries are first put in the order of their positions, which
/// leaves little or nothing to sort.
fn in_order(mut entries: Vec<Entry>) -> Vec<Entry> {
    let end = entries.iter().map(|&(_, _, position, _)| position + 1).max().unwrap_or(0);
    // The positions of one key's entries among those of many keys are too far apart for this.
    if end <= 32 * entries.len() {
        let mut places = vec![NONE; end];
        for (number, &(_, _, position, _)) in (0u32..).zip(&entries) {
            places[position] = number;
        }
        places.retain(|number| *number != NONE);
        entries = places.iter().map(|&number| entries[number as usize]).collect();
    }
    entries.sort_unstable();
    entries
}

/// Determines the twin of each completed operation. An operation that is followed by another one of
/// its process in the same instant has none, since the twin could not take its place there.
fn find_twins(
    model: &dyn Erased,
    operations: &[&Operation],
    completed: &mut [Candidate],
    order: &[u32],
) {
    let mut is_followed = vec![false; completed.len()];
    for one in completed.iter().filter(|one| one.predecessor != NONE) {
        is_followed[one.predecessor as usize] = true;
    }
    let returns: Vec<u32> =
        order.iter().filter(|entry| *entry % 2 == 1).map(|entry| entry / 2).collect();
    for (place, &number) in returns.iter().enumerate() {
        let Candidate { index, invoked, is_pure, .. } = completed[number as usize];
        let this = operations[index];
        let is_twin = |other: &&u32| {
            let other = operations[completed[**other as usize].index];
            model.is_same_input(other.input, this.input)
                && model.is_same_output(other.output(), this.output())
        };
        let beside = returns[..place].iter().rev();
        let mut beside = beside.take_while(|other| completed[**other as usize].returned > invoked);
        // A pure operation needs no twin: it is linearized permanently as soon as its response is
        // right.
        if !is_pure
            && !is_followed[number as usize]
            && let Some(&twin) = beside.find(is_twin)
        {
            completed[number as usize].twin = twin;
        }
    }
}

fn twin(model: &dyn Erased, operations: &[&Operation], crashed: &[Candidate], input: Input) -> u32 {
    let is_twin = |other: &Candidate| model.is_same_input(operations[other.index].input, input);
    let last = crashed.iter().rposition(is_twin);
    last.map_or(NONE, |number| number as u32)
}

/// Returns the ranks of each operation's invocation and response, as a [`Call`](crate::model::Call)
/// has them.
pub(super) fn ranks(operations: &[&Operation]) -> Vec<(u32, u32)> {
    let mut entries = Vec::with_capacity(2 * operations.len());
    for (index, operation) in operations.iter().enumerate() {
        let index = index as u32;
        entries.push((operation.invoked.time, false, operation.invoked.position, index));
        if let Some(returned) = operation.completed() {
            entries.push((returned.time, true, returned.position, index));
        }
    }
    let mut ranks = vec![(0, u32::MAX); operations.len()];
    for (rank, (_, is_return, _, index)) in (0u32..).zip(in_order(entries)) {
        let (invoked, returned) = &mut ranks[index as usize];
        if is_return {
            *returned = rank;
        } else {
            *invoked = rank;
        }
    }
    ranks
}
