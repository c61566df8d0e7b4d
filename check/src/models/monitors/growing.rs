//! Sets that only grow and are read as a whole. The reads are in the order of their sizes, and each
//! element is added directly before the first read that contains it. Every place is forced. So
//! there is no valid order if a read lacks an element of a smaller one, or if an operation returned
//! before another one was invoked that comes earlier in this order.

use std::collections::BTreeSet;
use std::hash::Hash;

use crate::model::Shortcut;
use crate::sorting;
use crate::table::States;

/// The kind of a call.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Action<'a, V> {
    Add(&'a V),
    Read(&'a BTreeSet<V>),
}

/// A call.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Step<'a, V> {
    pub(crate) index: usize,
    pub(crate) action: Action<'a, V>,
    pub(crate) invoked: u32,
    pub(crate) returned: u32,
}

/// Returns a verdict, or `None` if an element is added twice.
pub(crate) fn decide<V: Ord + Hash>(steps: &[Step<'_, V>]) -> Option<Shortcut> {
    let mut elements = States::new();
    let mut adds = Vec::new();
    for step in steps {
        if let Action::Add(element) = step.action {
            if elements.number(element) as usize != adds.len() {
                return None;
            }
            adds.push(step);
        }
    }
    let mut reads: Vec<(usize, u32, &Step<'_, V>, &BTreeSet<V>)> = steps
        .iter()
        .filter_map(|step| match step.action {
            Action::Read(all) => Some((all.len(), step.invoked, step, all)),
            Action::Add(_) => None,
        })
        .collect();
    sorting::sort_by_key(&mut reads, |&(size, invoked, ..)| (size, invoked));
    // For each element, the first read that contains it.
    let mut first = vec![usize::MAX; adds.len()];
    for (place, &(size, _, read, all)) in reads.iter().enumerate() {
        if let Some(&(size_before, _, other, before)) = place.checked_sub(1).map(|at| &reads[at]) {
            if let Some(lacking) = before.difference(all).next() {
                // `all` is at least as large as `before`, so it contains an element that `before`
                // lacks.
                let new = all.difference(before).next()?;
                let added = |element| adds.get(elements.number(element) as usize).copied();
                let adds = [lacking, new].map(added).into_iter().flatten();
                return Some(sorted([other, read].into_iter().chain(adds)));
            }
            if size == size_before {
                continue;
            }
        }
        for element in all {
            match first.get_mut(elements.number(element) as usize) {
                Some(first) => *first = (*first).min(place),
                None => return Some(sorted([read])),
            }
        }
    }
    let mut order: Vec<(usize, bool, u32, &Step<'_, V>)> = reads
        .iter()
        .enumerate()
        .map(|(place, &(_, invoked, read, _))| (place, true, invoked, read))
        .collect();
    for (&add, &place) in adds.iter().zip(&first) {
        // An add of unknown outcome whose element was never read need not have taken effect.
        if place != usize::MAX || add.returned != u32::MAX {
            order.push((place, false, add.invoked, add));
        }
    }
    order.sort_unstable_by_key(|&(place, is_read, invoked, _)| (place, is_read, invoked));
    if let Some((place, one, other)) = turned(&order) {
        // Two adds are in this order because of a read that contains only the first element. Two
        // reads are in this order because of an element that only the second contains.
        let third = match (&one.action, &other.action) {
            (Action::Add(_), Action::Add(_)) => Some(reads[place].2),
            (Action::Read(fewer), Action::Read(more)) => {
                more.difference(fewer).next().map(|new| adds[elements.number(new) as usize])
            }
            (Action::Add(_), Action::Read(_)) | (Action::Read(_), Action::Add(_)) => None,
        };
        return Some(sorted([one, other].into_iter().chain(third)));
    }
    Some(Shortcut::Order(order.into_iter().map(|(.., step)| step.index).collect()))
}

/// Returns two steps of which the later one in the order had returned before the earlier one was
/// invoked, and the place of the earlier one. Of several such pairs, returns the one that becomes
/// visible first.
fn turned<'a, 's, V>(
    order: &[(usize, bool, u32, &'a Step<'s, V>)],
) -> Option<(usize, &'a Step<'s, V>, &'a Step<'s, V>)> {
    let mut found: Option<(usize, &Step<'s, V>, &Step<'s, V>)> = None;
    let mut first: Option<&Step<'s, V>> = None;
    for &(place, _, invoked, step) in order.iter().rev() {
        if let Some(later) = first
            && later.returned < invoked
            && found.is_none_or(|(_, other, _)| invoked < other.invoked)
        {
            found = Some((place, step, later));
        }
        if first.is_none_or(|first| step.returned < first.returned) {
            first = Some(step);
        }
    }
    found
}

fn sorted<'a, 's: 'a, V: 's>(steps: impl IntoIterator<Item = &'a Step<'s, V>>) -> Shortcut {
    let mut calls: Vec<usize> = steps.into_iter().map(|step| step.index).collect();
    calls.sort_unstable();
    Shortcut::Contradiction(calls)
}
