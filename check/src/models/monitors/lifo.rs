//! Stacks onto which no value is pushed twice.
//!
//! A value is certainly inside from the response of its push to the invocation of its pop. At a
//! moment at which no value is certainly inside, the stack can be empty: all that may be popped
//! before is popped, and all that may be pushed after is not pushed yet. So the history splits into
//! runs during which some value is always inside, and each run can be checked alone. In a run, one
//! value must lie below all others: its push can come before everything else, and its pop after.
//! Any such value may be chosen as the lowest. Without it, the run splits into smaller ones. If no
//! value can be the lowest, there is no valid order.
//!
//! **Source:** Lee & Mathur, *Efficient Decrease-and-Conquer Linearizability Monitoring* (2025),
//! show that removing such a value changes nothing. Abdulla et al., *Efficient Linearizability
//! Monitoring* (2025), decide stacks in quadratic time too. The construction of the order and of a
//! small contradiction is this project's own.

use std::hash::Hash;

use crate::model::Shortcut;
use crate::sorting;

use super::fifo::{Action, Element, Step, covered, elements, sorted, take};

/// A value that is certainly inside for some time.
#[derive(Clone, Copy)]
pub(super) struct Inside {
    element: Element,
    /// When its push was invoked, and when its pop returned.
    pushed: u32,
    popped: u32,
    /// The interval in which it is certainly inside.
    pub(super) from: u32,
    pub(super) to: u32,
}

/// A place in the order: a moment, in quarters of entries, and the rank among all that happens
/// then.
pub(super) type Place = (u64, i64);

impl Inside {
    /// Places the push directly before one response and the pop directly after one invocation.
    /// Values with a greater `depth` are pushed after it and popped before it.
    pub(super) fn place(
        &self,
        (from, to): (u32, u32),
        depth: i64,
        placed: &mut Vec<(Place, usize)>,
    ) {
        placed.push(((4 * u64::from(from) - 1, depth), self.element.put));
        placed.extend(self.element.take.map(|pop| ((4 * u64::from(to) + 1, -depth), pop)));
    }
}

/// Returns a verdict, or `None` if a value is pushed twice.
pub(crate) fn decide<V: Copy + Eq + Hash>(steps: &[Step<V>]) -> Option<Shortcut> {
    decide_by(steps, nest)
}

/// Like [`decide`], but `arrange` places the values that are certainly inside for some time. If
/// this is impossible, it returns calls that contradict each other.
pub(super) fn decide_by<V: Copy + Eq + Hash>(
    steps: &[Step<V>],
    arrange: impl Fn(Vec<Inside>, &mut Vec<(Place, usize)>) -> Result<(), Vec<usize>>,
) -> Option<Shortcut> {
    let elements = match elements(steps)? {
        Ok(elements) => elements,
        Err(contradiction) => return Some(sorted(steps, contradiction)),
    };
    let mut placed: Vec<(Place, usize)> = Vec::with_capacity(steps.len());
    let mut all = Vec::new();
    for &element in &elements {
        let (push, (begin, popped)) = (&steps[element.put], take(steps, &element));
        let (pushed, from) = (push.invoked, push.returned);
        if from < begin {
            all.push(Inside { element, pushed, popped, from, to: begin });
        } else {
            // The value can be pushed and popped at the same moment, whatever is below it.
            let moment = 4 * u64::from(pushed.max(begin)) + 2;
            placed.push(((moment, 0), element.put));
            placed.extend(element.take.map(|pop| ((moment, 1), pop)));
        }
    }
    sorting::sort_by_number(&mut all, |value| value.from);
    let runs = runs(&all);
    for (number, step) in steps.iter().enumerate() {
        if matches!(step.action, Action::Empty) {
            // The stack can be empty at the invocation, or at the end of the run that contains the
            // invocation.
            let run = runs[..runs.partition_point(|run| run.0 < step.invoked)].last();
            let moment = run.map_or(step.invoked, |&(_, to)| to.max(step.invoked));
            if moment > step.returned {
                return covered(steps, &elements, number).map(|calls| sorted(steps, calls));
            }
            placed.push(((4 * u64::from(moment) + 2, 0), number));
        }
    }
    if let Err(contradiction) = arrange(all, &mut placed) {
        return Some(sorted(steps, contradiction));
    }
    placed.sort_unstable();
    Some(Shortcut::Order(placed.into_iter().map(|(_, number)| steps[number].index).collect()))
}

/// Returns the intervals during which some value is always inside.
fn runs(values: &[Inside]) -> Vec<(u32, u32)> {
    let mut runs: Vec<(u32, u32)> = Vec::new();
    for value in values {
        match runs.last_mut() {
            Some((_, to)) if value.from < *to => *to = value.to.max(*to),
            Some(_) | None => runs.push((value.from, value.to)),
        }
    }
    runs
}

/// Places the values, which are sorted by `from`. If they cannot be nested, returns calls that
/// contradict each other.
fn nest(values: Vec<Inside>, placed: &mut Vec<(Place, usize)>) -> Result<(), Vec<usize>> {
    let mut left = vec![values];
    let mut depth = 0;
    while let Some(values) = left.pop() {
        let mut rest = values.as_slice();
        for (from, to) in runs(&values) {
            let (run, later) = rest.split_at(rest.partition_point(|value| value.from < to));
            rest = later;
            let is_lowest = |value: &Inside| value.pushed < from && value.popped >= to;
            let (lowest, above): (Vec<Inside>, Vec<Inside>) =
                run.iter().copied().partition(is_lowest);
            if lowest.is_empty() {
                return Err(chain(run, to));
            }
            for value in lowest {
                depth += 1;
                value.place((from, to), depth, placed);
            }
            left.push(above);
        }
    }
    Ok(())
}

/// Returns the calls on a few values of a run of which one is inside at every moment of the run. If
/// no value of the run can be the lowest, none of these can.
fn chain(run: &[Inside], end: u32) -> Vec<usize> {
    let (mut reached, mut at) = (run[0].from, 0);
    let mut calls = Vec::new();
    while reached < end {
        let mut furthest = run[at];
        while let Some(value) = run.get(at).filter(|value| value.from <= reached) {
            if value.to > furthest.to {
                furthest = *value;
            }
            at += 1;
        }
        reached = furthest.to;
        calls.push(furthest.element.put);
        calls.extend(furthest.element.take);
    }
    calls
}
