//! Removes operations from a violated history as long as the rest is still violated.
//!
//! Invariant: an operation is kept only together with all operations whose effect it may have
//! observed ([`Model::may_see`], restricted by real time), or with a response that lacks their
//! effect ([`Model::remainder`]). If the whole history had a linearization, removing the other
//! operations from it would leave a linearization of the kept ones. So a violation of the kept
//! operations is a violation of the whole history, and a stale read never shrinks to a read of a
//! value that nobody wrote.

use crate::finding::Budget;
use crate::history::OperationId;
use crate::model::{Model, Remainder};

use super::candidate;
use super::consistency::Consistency;
use super::near;
use super::search::OperationOf;
use super::settle::{Found, search, settle};
use super::shorten::shorten;
use super::visibility::{self, Facts, Visibility};
use super::window::Window;

/// The operations that are left, and whether nothing more can be removed.
pub(crate) struct Shrunk<'a, M: Model> {
    pub(super) window: Window<'a, M>,
    /// Whether nothing more can be removed. False if the budget was exhausted before this was
    /// certain.
    pub(crate) is_minimal: bool,
}

/// A window with more operations than this is hard to read.
pub(super) const READABLE: usize = 12;

/// For histories with more operations than this, responses are shown without the effects of removed
/// operations, if the model supports this. To look for a small window with whole responses first
/// would take longer than everything else.
const LONG: usize = 2 * READABLE;

/// A contradiction of more operations than this, such as a long chain of compare-and-swaps, is not
/// shrunk: each attempt to remove an operation takes as long as checking all of them.
const ENDLESS: usize = 1_000;

/// If no small part of more operations than this is violated, they probably form a chain. Shrinking
/// it would take cubic time, and [`shorten`] would then replace the result.
const CHAIN: usize = 200;

/// Shrinks `operations`, which contradict each other from the response of `last` on.
pub(super) fn shrink<'a, M: Model>(
    model: &M,
    operations: &[&'a OperationOf<M>],
    last: &OperationOf<M>,
    question: (Consistency, Budget),
) -> Shrunk<'a, M> {
    if operations.len() > LONG
        && let Some(remainder) = model.remainder(&candidate::calls::<M>(operations))
    {
        return shrink_apart(model, operations, last, &remainder, question);
    }
    let facts = facts(model, operations, question.0);
    let near = near::violated(model, operations, last, &facts, question);
    if near.is_none()
        && operations.len() > CHAIN
        && question.0 == Consistency::Linearizable
        && shorten(model, (operations, &[]), last, question.1).is_some_and(|short| short.is_good())
    {
        let window = Window::whole(operations, (0..operations.len()).collect());
        return Shrunk { window, is_minimal: false };
    }
    let whole = shrink_whole(model, near.as_deref().unwrap_or(operations), last, &facts, question);
    if whole.window.kept.len() <= READABLE {
        return whole;
    }
    let Some(remainder) = model.remainder(&candidate::calls::<M>(operations)) else { return whole };
    let apart = shrink_apart(model, operations, last, &remainder, question);
    if apart.window.kept.len() < whole.window.kept.len() { apart } else { whole }
}

/// Returns the observations that real time excludes. If there are few operations, overwritten
/// effects are not excluded: a window with all effects that an operation may have observed is
/// easier to follow.
fn facts<M: Model>(model: &M, operations: &[&OperationOf<M>], consistency: Consistency) -> Facts {
    if operations.len() > LONG {
        Facts::new(model, operations, consistency)
    } else {
        Facts::of_order(model, operations, consistency)
    }
}

/// Shrinks to a window in which responses lack the effects of removed operations.
fn shrink_apart<'a, M: Model>(
    model: &M,
    operations: &[&'a OperationOf<M>],
    last: &OperationOf<M>,
    remainder: &Remainder<M::Output>,
    question: (Consistency, Budget),
) -> Shrunk<'a, M> {
    let mut shrinker = Shrinker::new(model, operations, Rule::Adjust(remainder), question);
    shrinker.keep(last.id);
    // The last response usually contradicts the writes alone.
    let is_needed =
        |index: &usize| operations[*index].id == last.id || !is_pure(model, operations[*index]);
    let few = (0..operations.len()).filter(is_needed).collect();
    let few = Window::part(operations, few, remainder);
    if shrinker.is_violated(&few) {
        shrinker.kept = few.kept;
    }
    shrinker.may_go = operations.iter().map(|operation| is_pure(model, operation)).collect();
    shrinker.run();
    shrinker.may_go.fill(true);
    shrinker.finish(remainder)
}

/// Shrinks a few operations that contradict each other whatever the others did. Returns `None` if
/// they do not contradict each other.
///
/// If the model has a remainder, responses lack the effects of the other operations. But if there
/// are few operations in total, whole responses are easier to read, so `None` is returned.
pub(super) fn shrink_known<'a, M: Model>(
    model: &M,
    operations: &[&'a OperationOf<M>],
    few: &[usize],
    last: &OperationOf<M>,
    question: (Consistency, Budget),
) -> Option<Shrunk<'a, M>> {
    let is_long = operations.len() > LONG;
    let (operations, few) = visibility::with_writers(model, operations, few);
    let operations = operations.as_slice();
    let Some(remainder) = model.remainder(&candidate::calls::<M>(operations)) else {
        // The contradiction rests on the responses that were known at that time. Later responses,
        // and those that show effects of other operations, need the operations that they may show.
        let facts = facts(model, operations, question.0);
        let visibility = Visibility::new(model, operations);
        let all = near::with_sources(&visibility, operations, few.clone(), &facts);
        let few = all.unwrap_or_else(|| few.into_iter().map(|index| operations[index]).collect());
        if search(model, &few, question.0, question.1) != Some(false) {
            return None;
        }
        if few.len() > ENDLESS {
            let window = Window::whole(&few, (0..few.len()).collect());
            return Some(Shrunk { window, is_minimal: false });
        }
        return Some(shrink(model, &few, last, question));
    };
    if !is_long {
        return None;
    }
    let few = Window::part(operations, few, &remainder);
    let mut shrinker = Shrinker::new(model, operations, Rule::Adjust(&remainder), question);
    if !shrinker.is_violated(&few) {
        return None;
    }
    shrinker.kept = few.kept;
    shrinker.keep(last.id);
    Some(shrinker.finish(&remainder))
}

/// Shrinks to a window with whole responses.
fn shrink_whole<'a, M: Model>(
    model: &M,
    operations: &[&'a OperationOf<M>],
    last: &OperationOf<M>,
    facts: &Facts,
    (consistency, mut budget): (Consistency, Budget),
) -> Shrunk<'a, M> {
    let mut kept: Vec<usize> = (0..operations.len()).collect();
    // For sequential consistency, no operation is the last.
    let mut last = (consistency == Consistency::Linearizable).then_some(last.id);
    // Pure operations are removed first: nothing can observe them, so the observation relation is
    // not needed.
    let mut is_pure_round = true;
    loop {
        // The observation relation is recomputed for the operations that are left. For example, if
        // no appends are left, a value was written by one operation, so more can be removed.
        let left: Vec<_> = kept.iter().map(|&index| operations[index]).collect();
        let seen_by =
            if is_pure_round { vec![Vec::new(); left.len()] } else { seen_by(model, &left, facts) };
        let rule = Rule::Remove(seen_by);
        let mut shrinker = Shrinker::new(model, &left, rule, (consistency, budget));
        if let Some(last) = last {
            shrinker.keep(last);
        }
        if is_pure_round {
            shrinker.may_go = left.iter().map(|operation| is_pure(model, operation)).collect();
        }
        shrinker.run();
        budget = shrinker.budget;
        if shrinker.kept.len() == left.len() && !is_pure_round && last.take().is_none() {
            let is_minimal = shrinker.is_minimal;
            return Shrunk { window: Window::whole(operations, kept), is_minimal };
        }
        is_pure_round = false;
        kept = shrinker.kept.iter().map(|&index| kept[index]).collect();
    }
}

/// Returns for each operation those that may have observed its effect.
pub(super) fn seen_by<M: Model>(
    model: &M,
    operations: &[&OperationOf<M>],
    facts: &Facts,
) -> Vec<Vec<usize>> {
    let visibility = Visibility::new(model, operations);
    let mut seen_by = vec![Vec::new(); operations.len()];
    for (reader, operation) in operations.iter().enumerate() {
        for writer in visibility.sources(operation, operations, facts) {
            seen_by[writer].push(reader);
        }
    }
    seen_by
}

/// What happens to operations that may have observed a removed one.
enum Rule<'a, M: Model> {
    /// They are removed too. Contains for each operation those that may have observed it.
    Remove(Vec<Vec<usize>>),
    /// They stay, but their responses lack its effect.
    Adjust(&'a Remainder<M::Output>),
}

struct Shrinker<'a, 'h, M: Model> {
    model: &'a M,
    operations: &'a [&'h OperationOf<M>],
    consistency: Consistency,
    rule: Rule<'a, M>,
    /// Whether to try to remove each operation.
    may_go: Vec<bool>,
    /// The operation whose response is to be explained. It is not removed.
    last: Option<usize>,
    kept: Vec<usize>,
    budget: Budget,
    /// The most steps for one attempt, so that a hard attempt does not spend the budget of all
    /// others.
    most: u64,
    /// Whether the last pass decided every attempt.
    is_minimal: bool,
}

impl<'a, 'h, M: Model> Shrinker<'a, 'h, M> {
    fn new(
        model: &'a M,
        operations: &'a [&'h OperationOf<M>],
        rule: Rule<'a, M>,
        (consistency, budget): (Consistency, Budget),
    ) -> Self {
        Self {
            model,
            operations,
            consistency,
            rule,
            may_go: vec![true; operations.len()],
            last: None,
            kept: (0..operations.len()).collect(),
            budget,
            most: budget.steps / 16,
            is_minimal: true,
        }
    }

    /// Keeps this operation for now, so that the window explains its response and not a later one.
    fn keep(&mut self, last: OperationId) {
        self.last = self.operations.iter().position(|operation| operation.id == last);
    }

    /// Removes all that can be removed. At the end, this includes the operation kept so far if the
    /// others contradict each other without it.
    fn finish(mut self, remainder: &Remainder<M::Output>) -> Shrunk<'h, M> {
        self.run();
        if self.last.take().is_some() {
            self.run();
        }
        let window = Window::part(self.operations, self.kept, remainder);
        Shrunk { window, is_minimal: self.is_minimal }
    }

    /// Removes large groups first, then single operations until none can be removed.
    fn run(&mut self) {
        let mut size = self.kept.len().div_ceil(2).max(1);
        loop {
            self.is_minimal = true;
            let is_smaller = self.pass(size);
            if size <= 1 && !is_smaller {
                return;
            }
            size = size.div_ceil(2).min(self.kept.len()).max(1);
        }
    }

    /// Tries to remove each group of `size` operations, from the last to the first, since an early
    /// operation is more often the cause than a late one. Returns whether any was removed.
    fn pass(&mut self, size: usize) -> bool {
        let mut is_smaller = false;
        let targets: Vec<usize> =
            self.kept.iter().copied().filter(|&index| self.may_go[index]).collect();
        for group in targets.rchunks(size) {
            let candidate = self.without(group);
            if candidate.kept.len() < self.kept.len()
                && self.last.is_none_or(|last| candidate.kept.binary_search(&last).is_ok())
                && self.is_violated(&candidate)
            {
                self.kept = candidate.kept;
                is_smaller = true;
            }
        }
        is_smaller
    }

    /// Returns the window without these operations, without those that depend on them, and without
    /// those that no longer matter then.
    fn without(&self, removed: &[usize]) -> Window<'h, M> {
        let mut is_removed = vec![false; self.operations.len()];
        let mut queue = removed.to_vec();
        while let Some(index) = queue.pop() {
            if !std::mem::replace(&mut is_removed[index], true)
                && let Rule::Remove(seen_by) = &self.rule
            {
                queue.extend(&seen_by[index]);
            }
        }
        let left = self.kept.iter().copied().filter(|&index| !is_removed[index]).collect();
        let mut window = match &self.rule {
            Rule::Remove(_) => Window::whole(self.operations, left),
            Rule::Adjust(remainder) => Window::part(self.operations, left, remainder),
        };
        let matter = visibility::that_matter(self.model, &window.operations(), self.consistency);
        window.retain(&matter);
        window
    }

    fn is_violated(&mut self, candidate: &Window<'h, M>) -> bool {
        let operations = candidate.operations();
        let budget = Budget { steps: self.budget.steps.min(self.most), ..self.budget };
        let (found, steps) = settle(self.model, &operations, self.consistency, budget);
        // Large states exhaust a budget in few steps.
        let steps = if matches!(found, Found::Spent) { steps.max(budget.steps) } else { steps };
        // Building a search takes about as long as one step for each operation.
        self.budget.steps = self.budget.steps.saturating_sub(steps + operations.len() as u64);
        self.is_minimal &= !matches!(found, Found::Spent);
        matches!(found, Found::None(..))
    }
}

fn is_pure<M: Model>(model: &M, operation: &OperationOf<M>) -> bool {
    model.is_pure(&operation.input, operation.output())
}
