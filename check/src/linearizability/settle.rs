//! Runs a search. If many operations of unknown outcome make it slow, tries to decide without most
//! of them.
//!
//! Each of them may have taken effect or not, which doubles the configurations wherever the
//! responses leave this open. Usually, only those are needed whose effect a response clearly shows.
//! A valid order without the others is a valid order of the history. Conversely, remove the others
//! and all operations that may have observed them. If the rest has no valid order, the history has
//! none ([`Model::may_see`](crate::Model::may_see)).

use crate::finding::Budget;

use super::consistency::Consistency;
use super::erased::{Erased, Operation, Typed, numbered};
use super::reduced::Reduced;
use super::search::{Answer, Search};
use super::shortcut::explains;
use super::visibility::{Visibility, is_over};

/// The number of steps that the plain search may take before anything else is tried: a fixed
/// number, plus some for each operation.
const FIRST: u64 = 100_000;
const FIRST_EACH: u64 = 20;

/// The fixed number of steps after which the automaton takes over, if the model has one.
const UNREDUCED: u64 = 10_000;

/// How often operations are added that a response turned out to need, and the divisor of the budget
/// for each attempt.
const ROUNDS: usize = 16;
const SHARE: u64 = 32;

/// The result of a search.
pub(super) enum Found {
    /// A valid order, as indexes of operations.
    Order(Vec<usize>),
    /// There is no valid order from some response on. `Since` says whether that is exactly the
    /// response of this operation, possibly a later one, or possibly an earlier one.
    None(usize, Since),
    /// The budget was exhausted before the search ended.
    Spent,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Since {
    Exactly,
    NotBefore,
    NotAfter,
}

/// Searches for a valid order of these operations. Also returns how many steps this took.
pub(super) fn settle(
    model: &dyn Erased,
    operations: &[&Operation],
    consistency: Consistency,
    budget: Budget,
) -> (Found, u64) {
    let without_unseen = || {
        let visibility = Visibility::new(model, operations);
        let mut attempt = Attempt { model, operations, visibility, consistency, budget, steps: 0 };
        (attempt.without_unseen(), attempt.steps)
    };
    let limit = |fixed: u64| Budget {
        steps: budget.steps.min(fixed + FIRST_EACH * operations.len() as u64),
        ..budget
    };
    let mut search = Search::new(model, operations, consistency);
    let mut answer = search.run(limit(UNREDUCED));
    if answer == Answer::Spent
        && search.steps() < budget.steps
        && consistency == Consistency::Linearizable
        && let Some(reduced) = Reduced::new(model, operations)
    {
        let steps = search.steps();
        drop(search);
        let explains = |order: &[usize]| explains(model, operations, order);
        let (found, more) =
            settle_reduced(&reduced, (limit(FIRST), budget), &explains, &without_unseen);
        return (found, steps + more);
    }
    if answer == Answer::Spent {
        answer = search.run(limit(FIRST));
    }
    finish(search, answer, (consistency, budget), &without_unseen)
}

/// Like [`settle`], by the automaton. `explains` verifies an order against the model itself.
fn settle_reduced(
    reduced: &Reduced,
    (first, budget): (Budget, Budget),
    explains: &dyn Fn(&[usize]) -> bool,
    without_unseen: &dyn Fn() -> (Option<Found>, u64),
) -> (Found, u64) {
    let model = Typed::new(reduced, &reduced.operations);
    let operations = numbered(&reduced.operations);
    let operations: Vec<_> = operations.iter().collect();
    let steps = operations.len() as u64;
    match reduced.by_zones(&operations) {
        Answer::Order(order) if explains(&order) => return (Found::Order(order), steps),
        Answer::None => return (Found::None(last_response(&operations), Since::NotAfter), steps),
        Answer::Order(_) | Answer::Spent => {}
    }
    let mut search = Search::new(&model, &operations, Consistency::Linearizable);
    let answer = search.run(first);
    match finish(search, answer, (Consistency::Linearizable, budget), without_unseen) {
        // The automaton is derived from all responses.
        (Found::None(last, Since::Exactly), steps) => (Found::None(last, Since::NotBefore), steps),
        (Found::Order(order), steps) if !explains(&order) => (Found::Spent, steps),
        settled => settled,
    }
}

/// Continues a search whose first steps gave this answer.
fn finish(
    mut search: Search<'_, '_>,
    mut answer: Answer,
    (consistency, budget): (Consistency, Budget),
    without_unseen: &dyn Fn() -> (Option<Found>, u64),
) -> (Found, u64) {
    let mut steps = 0;
    if answer == Answer::Spent && search.steps() < budget.steps {
        match without_unseen() {
            (Some(found), more) => return (found, search.steps() + more),
            (None, more) => steps = more,
        }
        answer = search.run(budget);
    }
    let found = match answer {
        Answer::Order(order) => Found::Order(order),
        Answer::None => {
            let is_exact = consistency == Consistency::Sequential || !search.knows_later_answers();
            let since = if is_exact { Since::Exactly } else { Since::NotBefore };
            Found::None(search.furthest().expect("a failed search was blocked somewhere"), since)
        }
        Answer::Spent => Found::Spent,
    };
    (found, search.steps() + steps)
}

/// Returns the operation that returned last.
fn last_response(operations: &[&Operation]) -> usize {
    let returned = |index: &usize| operations[*index].completed().map(|at| (at.time, at.position));
    (0..operations.len()).max_by_key(returned).expect("a violation has a response")
}

struct Attempt<'a> {
    model: &'a dyn Erased,
    operations: &'a [&'a Operation],
    visibility: Visibility<'a>,
    consistency: Consistency,
    budget: Budget,
    steps: u64,
}

impl Attempt<'_> {
    /// Searches without the operations of unknown outcome whose effect no response clearly shows.
    /// Returns `None` if this decides nothing.
    fn without_unseen(&mut self) -> Option<Found> {
        let is_unknown = |index: &usize| self.operations[*index].output().is_none();
        let (unknown, known): (Vec<usize>, Vec<usize>) =
            (0..self.operations.len()).partition(is_unknown);
        let mut is_kept: Vec<bool> = self.operations.iter().map(|o| o.output().is_some()).collect();
        // A response that may show more than half of them is not clear evidence for any of them.
        for &reader in &known {
            let seen = self.seen(reader, &unknown);
            if 2 * seen.len() <= unknown.len() {
                self.keep(seen, &unknown, &mut is_kept);
            }
        }
        for _ in 0..ROUNDS {
            let kept = places(&is_kept);
            if kept.len() == self.operations.len() {
                return None;
            }
            match self.search(&kept) {
                (Answer::Order(order), _) => {
                    return Some(Found::Order(order.into_iter().map(|at| kept[at]).collect()));
                }
                (Answer::None, Some(stuck)) => {
                    let seen = self.seen(kept[stuck], &unknown);
                    if !self.keep(seen, &unknown, &mut is_kept) {
                        break;
                    }
                }
                _ => break,
            }
        }
        self.without_witnesses(is_kept)
    }

    /// Searches without the operations that are not kept and without all that may have observed
    /// them.
    fn without_witnesses(&mut self, mut is_kept: Vec<bool>) -> Option<Found> {
        let all: Vec<usize> = (0..self.operations.len()).collect();
        let mut gone: Vec<usize> = all.iter().copied().filter(|&index| !is_kept[index]).collect();
        while let Some(writer) = gone.pop().map(|index| self.operations[index]) {
            for reader in places(&is_kept) {
                let operation = self.operations[reader];
                if self.may_precede(writer, operation)
                    && self.visibility.promised(operation, writer)
                {
                    is_kept[reader] = false;
                    gone.push(reader);
                }
            }
        }
        let kept = places(&is_kept);
        match self.search(&kept) {
            (Answer::None, Some(stuck)) => {
                let has_guard = || self.model.state_table().guard(self.operations);
                Some(match self.consistency {
                    Consistency::Sequential => Found::None(kept[stuck], Since::Exactly),
                    // A guard can block the search before the response that is wrong.
                    Consistency::Linearizable if has_guard() => {
                        Found::None(last_response(self.operations), Since::NotAfter)
                    }
                    Consistency::Linearizable => Found::None(kept[stuck], Since::NotAfter),
                })
            }
            _ => None,
        }
    }

    /// Keeps these operations of unknown outcome, those whose effect they may have observed, and so
    /// on. Returns whether any of them was not kept before.
    fn keep(&self, mut seen: Vec<usize>, unknown: &[usize], is_kept: &mut [bool]) -> bool {
        let mut is_new = false;
        while let Some(index) = seen.pop() {
            if !std::mem::replace(&mut is_kept[index], true) {
                is_new = true;
                seen.extend(self.seen(index, unknown));
            }
        }
        is_new
    }

    /// Returns those of `writers` whose effect the operation may have observed.
    fn seen(&self, reader: usize, writers: &[usize]) -> Vec<usize> {
        let reader = self.operations[reader];
        let may_precede = |writer: &usize| self.may_precede(self.operations[*writer], reader);
        let writers: Vec<usize> = writers.iter().copied().filter(may_precede).collect();
        let candidates: Vec<_> = writers.iter().map(|&index| self.operations[index]).collect();
        let observed = self.visibility.promised_among(reader, &candidates);
        observed.into_iter().map(|place| writers[place]).collect()
    }

    fn may_precede(&self, writer: &Operation, reader: &Operation) -> bool {
        let is_late = self.consistency == Consistency::Linearizable && is_over(reader, writer);
        reader.id != writer.id && !is_late
    }

    fn search(&mut self, kept: &[usize]) -> (Answer, Option<usize>) {
        let operations: Vec<_> = kept.iter().map(|&index| self.operations[index]).collect();
        let mut search = Search::new(self.model, &operations, self.consistency);
        let answer = search.run(Budget { steps: self.budget.steps / SHARE, ..self.budget });
        self.steps += search.steps();
        (answer, search.furthest())
    }
}

/// Returns the indexes of the kept operations.
fn places(is_kept: &[bool]) -> Vec<usize> {
    (0..is_kept.len()).filter(|&index| is_kept[index]).collect()
}

/// Returns whether an order explains the operations, or `None` if the budget was exhausted.
pub(super) fn search(
    model: &dyn Erased,
    operations: &[&Operation],
    consistency: Consistency,
    budget: Budget,
) -> Option<bool> {
    match settle(model, operations, consistency, budget).0 {
        Found::Order(_) => Some(true),
        Found::None(..) => Some(false),
        Found::Spent => None,
    }
}
