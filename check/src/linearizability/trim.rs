//! Removes the operations that a contradiction does not need from a small window, even if other
//! operations of the window may have observed them. Of two writes of one value, one is enough to
//! show where a response comes from. A value that no operation can have made needs no deletion
//! before it.

use crate::sorting;

use super::consistency::Consistency;
use super::erased::{Erased, Operation};
use super::inquiry::Inquiry;
use super::search::{Answer, Search};
use super::shrink::{Shrunk, seen_by};
use super::visibility::{Facts, Visibility};

/// Larger windows are not trimmed, since nobody reads them.
const MAX_OPERATIONS: usize = 100;

/// In windows with more operations than this, only those that have a twin are tried, many at once.
const FEW: usize = 24;

/// The most steps of a search that ignores all order. It would try every permutation of appends.
const UNORDERED: u64 = 2_000;

/// Continues to shrink the window: removes operations even if others that may have observed them
/// remain.
pub(super) fn trim(model: &dyn Erased, shrunk: &mut Shrunk<'_>, inquiry: &Inquiry<'_>) {
    let operations = shrunk.window.operations();
    if operations.len() > MAX_OPERATIONS {
        return;
    }
    let facts = Facts::of_order(model, &operations, inquiry.consistency);
    let (seen_by, twins) = (seen_by(model, &operations, &facts), twins(model, &operations));
    let (visibility, is_large) = (Visibility::new(model, &operations), operations.len() > FEW);
    // Acquisitions and releases may observe each other, and their number matters. So none of them
    // can stand for others, and none is removed.
    let counts = |place: usize| {
        let input = operations[place].input;
        let once = model.step(&model.initial(), input, None);
        let is_mutual = |&other: &usize| seen_by[other].contains(&place);
        once.as_ref().is_none_or(|state| model.step(state, input, None) != once)
            && seen_by[place].iter().any(is_mutual)
    };
    let may_go = |place: &usize| {
        let has_twin = !twins[*place].is_empty();
        (has_twin || !is_large) && !visibility.is_tied(operations[*place]) && !counts(*place)
    };
    let mut next: Vec<usize> = (0..operations.len()).filter(may_go).collect();
    // If the operation that they observed is missing, two equal operations may each seem necessary
    // only because of the other. So operations that many others may have observed are tried last.
    sorting::sort_by_key(&mut next, |&next| (twins[next].is_empty(), seen_by[next].len()));
    let trimmer = Trimmer { model, operations: &operations, seen_by, twins, inquiry };
    let mut kept: Vec<usize> = (0..operations.len()).collect();
    let mut gone: Vec<usize> = Vec::new();
    let mut size = if is_large { kept.len() / 2 } else { 1 };
    loop {
        let before = kept.len();
        next.retain(|place| kept.contains(place));
        for group in next.chunks(size).take_while(|_| !inquiry.is_spent()) {
            let left: Vec<usize> =
                kept.iter().copied().filter(|place| !group.contains(place)).collect();
            gone.extend(group);
            if trimmer.is_enough(&left, &kept, &gone) {
                kept = left;
            } else {
                gone.truncate(gone.len() - group.len());
            }
        }
        if size == 1 && kept.len() == before {
            break;
        }
        size = size.div_ceil(2);
    }
    shrunk.is_minimal &= !inquiry.is_spent();
    shrunk.window.retain(&kept);
}

/// Tries to remove operations of a window, which are identified by their indexes there.
struct Trimmer<'a> {
    model: &'a dyn Erased,
    operations: &'a [&'a Operation],
    seen_by: Vec<Vec<usize>>,
    twins: Vec<Vec<usize>>,
    inquiry: &'a Inquiry<'a>,
}

impl Trimmer<'_> {
    /// Returns whether `left`, a part of `kept`, shows the contradiction as well. `gone` are all
    /// operations removed so far, including those not in `left`.
    fn is_enough(&self, left: &[usize], kept: &[usize], gone: &[usize]) -> bool {
        let undecided = self.inquiry.undecided();
        self.inquiry.is_shown_by(&self.few(left))
            && self.has_sources(left, kept)
            && self.is_still_violated(left, gone)
            && self.is_true(left, gone)
            && self.inquiry.undecided() == undecided
    }

    fn few(&self, places: &[usize]) -> Vec<&Operation> {
        places.iter().map(|&place| self.operations[place]).collect()
    }

    fn is_violated(&self, places: &[usize]) -> bool {
        self.inquiry.is_violated(&self.few(places))
    }

    /// Returns whether responses that show effects of removed operations are still explained: if
    /// `kept` explains one, `left` must explain it too.
    fn has_sources(&self, left: &[usize], kept: &[usize]) -> bool {
        let is_lost = |place: &usize| !left.contains(place);
        let lost: Vec<usize> = kept.iter().copied().filter(is_lost).collect();
        let is_reader = |place: &&usize| lost.iter().any(|one| self.seen_by[*one].contains(place));
        let mut readers = left.iter().filter(is_reader);
        readers.all(|&one| {
            self.explain(one, kept) == Answer::None
                || matches!(self.explain(one, left), Answer::Order(_))
        })
    }

    /// Searches for an order of the operations that led to the response of `reader` in which it is
    /// right, whatever their order in real time.
    fn explain(&self, reader: usize, kept: &[usize]) -> Answer {
        let mut places = with_sources(reader, &self.seen_by);
        places.retain(|place| kept.contains(place));
        places.sort_unstable();
        let few = self.few(&places);
        let mut search = Search::new(self.model, &few, Consistency::Sequential).unordered();
        self.inquiry.run(&mut search, UNORDERED)
    }

    /// Returns whether these operations still contradict each other with removed ones added again.
    /// This must be so with all removed ones that these may have observed, and with each removed
    /// one together with what it may have observed.
    fn is_still_violated(&self, left: &[usize], gone: &[usize]) -> bool {
        let is_seen = |gone: &usize| self.seen_by[*gone].iter().any(|reader| left.contains(reader));
        let seen = gone.iter().copied().filter(is_seen).collect();
        let alone = gone.iter().map(|&one| with_sources(one, &self.seen_by));
        alone.chain([seen]).all(|mut back: Vec<usize>| {
            back.extend(left);
            back.sort_unstable();
            back.dedup();
            self.is_violated(&back)
        })
    }

    /// Returns whether each contradiction in a part of these operations persists with removed ones
    /// added again. Otherwise it would exist only because they are missing.
    fn is_true(&self, left: &[usize], gone: &[usize]) -> bool {
        left.iter().all(|&other| {
            let fewer = [all_but(left, other), without(left, other, &self.twins, &self.seen_by)];
            fewer.iter().all(|few| !self.is_violated(few) || self.is_still_violated(few, gone))
        })
    }
}

/// Returns for each operation the others with the same effect, if the effect is the same however
/// often it is repeated.
fn twins(model: &dyn Erased, operations: &[&Operation]) -> Vec<Vec<usize>> {
    let initial = model.initial();
    let effect = |operation: &Operation| {
        let is_pure = model.is_pure(operation.input, operation.output());
        let after = || model.step(&initial, operation.input, operation.output());
        if is_pure { None } else { after().filter(|after| *after != initial) }
    };
    let twins = |(place, operation): (usize, &&Operation)| {
        let once = effect(operation);
        let again = once.as_ref().and_then(|once| model.step(once, operation.input, None));
        if once.is_none() || once != again {
            return Vec::new();
        }
        let is_twin = |&other: &usize| {
            other != place
                && model.is_same_input(operations[other].input, operation.input)
                && effect(operations[other]) == once
        };
        (0..operations.len()).filter(is_twin).collect()
    };
    operations.iter().enumerate().map(twins).collect()
}

fn all_but(kept: &[usize], gone: usize) -> Vec<usize> {
    kept.iter().copied().filter(|&place| place != gone).collect()
}

/// Returns what is left without this operation and those that may have observed it. Those that may
/// have observed a remaining twin of it stay.
fn without(
    kept: &[usize],
    gone: usize,
    twins: &[Vec<usize>],
    seen_by: &[Vec<usize>],
) -> Vec<usize> {
    let mut left = kept.to_vec();
    let mut queue = vec![gone];
    while let Some(gone) = queue.pop() {
        left.retain(|&place| place != gone);
        let has_other = |reader: &usize| {
            twins[gone].iter().any(|twin| left.contains(twin) && seen_by[*twin].contains(reader))
        };
        let lost =
            seen_by[gone].iter().filter(|reader| left.contains(reader) && !has_other(reader));
        queue.extend(lost);
    }
    left
}

/// Returns this operation, all whose effect it may have observed, all whose effect those may have
/// observed, and so on.
fn with_sources(one: usize, seen_by: &[Vec<usize>]) -> Vec<usize> {
    let mut all = vec![one];
    let mut next = 0;
    while let Some(&reader) = all.get(next) {
        next += 1;
        let is_source =
            |writer: &usize| seen_by[*writer].contains(&reader) && !all.contains(writer);
        let sources: Vec<usize> = (0..seen_by.len()).filter(is_source).collect();
        all.extend(sources);
    }
    all
}
