//! Removes operations from a violated history as long as the rest is violated at the same response,
//! and holds before it.
//!
//! Invariant: an operation is kept only together with all operations whose effect it may have
//! observed ([`Model::may_see`](crate::Model::may_see), restricted by real time), or with a
//! response that lacks their effect ([`Model::remainder`](crate::Model::remainder)). If the whole
//! history had a linearization, removing the other operations from it would leave a linearization
//! of the kept ones. So a violation of the kept operations is a violation of the whole history, and
//! a stale read never shrinks to a read of a value that nobody wrote.

use super::consistency::Consistency;
use super::erased::{Erased, Operation, Remainder};
use super::inquiry::Inquiry;
use super::near;
use super::shorten::shorten;
use super::visibility::{self, Facts, Visibility};
use super::window::Window;

/// The operations that are left, and whether nothing more can be removed.
pub(super) struct Shrunk<'a> {
    pub(super) window: Window<'a>,
    /// Whether nothing more can be removed. False if the budget was exhausted before this was
    /// certain.
    pub(super) is_minimal: bool,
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
pub(super) fn shrink<'a>(
    model: &dyn Erased,
    operations: &[&'a Operation],
    last: &Operation,
    inquiry: &Inquiry<'_>,
) -> Shrunk<'a> {
    if operations.len() > LONG
        && let Some(remainder) = model.remainder(operations)
    {
        return shrink_apart(model, operations, last, &remainder, inquiry);
    }
    let facts = facts(model, operations, inquiry.consistency);
    let near = near::violated(model, operations, last, &facts, inquiry);
    if near.is_none()
        && operations.len() > CHAIN
        && inquiry.consistency == Consistency::Linearizable
        && shorten(model, (operations, &[]), last, inquiry).is_some_and(|short| short.is_good())
    {
        let window = Window::whole(operations, (0..operations.len()).collect());
        return Shrunk { window, is_minimal: false };
    }
    let whole = shrink_whole(model, near.as_deref().unwrap_or(operations), &facts, inquiry);
    if whole.window.kept.len() <= READABLE {
        return whole;
    }
    let Some(remainder) = model.remainder(operations) else { return whole };
    let apart = shrink_apart(model, operations, last, &remainder, inquiry);
    if apart.window.kept.len() < whole.window.kept.len() { apart } else { whole }
}

/// Returns the observations that real time excludes. If there are few operations, overwritten
/// effects are not excluded: a window with all effects that an operation may have observed is
/// easier to follow.
fn facts(model: &dyn Erased, operations: &[&Operation], consistency: Consistency) -> Facts {
    if operations.len() > LONG {
        Facts::new(model, operations, consistency)
    } else {
        Facts::of_order(model, operations, consistency)
    }
}

/// Shrinks to a window in which responses lack the effects of removed operations.
fn shrink_apart<'a>(
    model: &dyn Erased,
    operations: &[&'a Operation],
    last: &Operation,
    remainder: &Remainder<'_>,
    inquiry: &Inquiry<'_>,
) -> Shrunk<'a> {
    let mut shrinker = Shrinker::new(operations, Rule::Adjust(remainder), inquiry);
    // The last response usually contradicts the writes alone.
    let is_needed =
        |index: &usize| operations[*index].id == last.id || !is_pure(model, operations[*index]);
    let few = (0..operations.len()).filter(is_needed).collect();
    let few: Window<'_> = Window::part(operations, few, remainder);
    if inquiry.is_shown_by(&few.operations()) {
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
pub(super) fn shrink_known<'a>(
    model: &dyn Erased,
    operations: &[&'a Operation],
    few: &[usize],
    last: &Operation,
    inquiry: &Inquiry<'_>,
) -> Option<Shrunk<'a>> {
    let is_long = operations.len() > LONG;
    let (operations, few) = visibility::with_writers(model, operations, few);
    let operations = operations.as_slice();
    let Some(remainder) = model.remainder(operations) else {
        // The contradiction rests on the responses that were known at that time. Later responses,
        // and those that show effects of other operations, need the operations that they may show.
        let facts = facts(model, operations, inquiry.consistency);
        let visibility = Visibility::new(model, operations);
        let all = near::with_sources(&visibility, operations, few.clone(), &facts);
        let few = all.unwrap_or_else(|| few.into_iter().map(|index| operations[index]).collect());
        if !inquiry.is_shown_by(&few) {
            return None;
        }
        if few.len() > ENDLESS {
            let window = Window::whole(&few, (0..few.len()).collect());
            return Some(Shrunk { window, is_minimal: false });
        }
        return Some(shrink(model, &few, last, inquiry));
    };
    if !is_long {
        return None;
    }
    let few: Window<'_> = Window::part(operations, few, &remainder);
    let mut shrinker = Shrinker::new(operations, Rule::Adjust(&remainder), inquiry);
    if !inquiry.is_shown_by(&few.operations()) {
        return None;
    }
    shrinker.kept = few.kept;
    Some(shrinker.finish(&remainder))
}

/// Shrinks to a window with whole responses.
fn shrink_whole<'a>(
    model: &dyn Erased,
    operations: &[&'a Operation],
    facts: &Facts,
    inquiry: &Inquiry<'_>,
) -> Shrunk<'a> {
    let mut kept: Vec<usize> = (0..operations.len()).collect();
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
        let mut shrinker = Shrinker::new(&left, rule, inquiry);
        if is_pure_round {
            shrinker.may_go = left.iter().map(|operation| is_pure(model, operation)).collect();
        }
        shrinker.run();
        kept = shrinker.kept.iter().map(|&index| kept[index]).collect();
        if inquiry.is_spent() || (kept.len() == left.len() && !is_pure_round) {
            let is_minimal = shrinker.is_minimal;
            return Shrunk { window: Window::whole(operations, kept), is_minimal };
        }
        is_pure_round = false;
    }
}

/// Returns for each operation those that may have observed its effect.
pub(super) fn seen_by(
    model: &dyn Erased,
    operations: &[&Operation],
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
enum Rule<'a> {
    /// They are removed too. Contains for each operation those that may have observed it.
    Remove(Vec<Vec<usize>>),
    /// They stay, but their responses lack its effect.
    Adjust(&'a Remainder<'a>),
}

struct Shrinker<'a, 'h> {
    operations: &'a [&'h Operation],
    inquiry: &'a Inquiry<'a>,
    rule: Rule<'a>,
    /// Whether to try to remove each operation.
    may_go: Vec<bool>,
    kept: Vec<usize>,
    /// Whether the last pass decided every attempt.
    is_minimal: bool,
}

impl<'a, 'h> Shrinker<'a, 'h> {
    fn new(operations: &'a [&'h Operation], rule: Rule<'a>, inquiry: &'a Inquiry<'a>) -> Self {
        Self {
            operations,
            inquiry,
            rule,
            may_go: vec![true; operations.len()],
            kept: (0..operations.len()).collect(),
            is_minimal: true,
        }
    }

    /// Removes all that can be removed.
    fn finish(mut self, remainder: &Remainder<'_>) -> Shrunk<'h> {
        self.run();
        let window = Window::part(self.operations, self.kept, remainder);
        Shrunk { window, is_minimal: self.is_minimal }
    }

    /// Removes large groups first, then single operations until none can be removed.
    fn run(&mut self) {
        let mut size = self.kept.len().div_ceil(2).max(1);
        loop {
            let undecided = self.inquiry.undecided();
            let is_smaller = self.pass(size);
            self.is_minimal = self.inquiry.undecided() == undecided && !self.inquiry.is_spent();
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
            if self.inquiry.is_spent() {
                break;
            }
            self.inquiry.charge(self.kept.len() as u64 / 4);
            let candidate = self.without(group);
            if candidate.kept.len() < self.kept.len()
                && self.inquiry.is_shown_by(&candidate.operations())
            {
                self.kept = candidate.kept;
                is_smaller = true;
            }
        }
        is_smaller
    }

    /// Returns the window without these operations, without those that depend on them, and without
    /// those that no longer matter then.
    fn without(&self, removed: &[usize]) -> Window<'h> {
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
        let matter = self.inquiry.that_matter(&window.operations());
        window.retain(&matter);
        window
    }
}

fn is_pure(model: &dyn Erased, operation: &Operation) -> bool {
    model.is_pure(operation.input, operation.output())
}
