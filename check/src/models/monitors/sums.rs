//! Counters that only grow. A read is at least the sum of the adds that had returned before its
//! invocation, and at most the sum of the adds invoked before its response. This finds only
//! contradictions: even if every read is within its bounds, there may be no valid order.

use crate::sorting;

/// An add, or a read with its result.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Term {
    pub(crate) index: usize,
    /// The amount that was added, or the sum that was read.
    pub(crate) amount: i64,
    pub(crate) is_read: bool,
    pub(crate) invoked: u32,
    pub(crate) returned: u32,
}

/// A read that is out of its bounds, with adds that show this, as indexes.
pub(crate) enum OutOfBounds {
    /// The sum of these adds alone is greater than the sum that was read.
    Below(Vec<usize>),
    /// If all other adds are subtracted from the sum that was read, more is left than the sum of
    /// these.
    Above(Vec<usize>),
}

/// Returns the first read that is out of its bounds. Returns `None` if there is none or if some
/// amount is negative.
pub(crate) fn out_of_bounds(initial: i64, terms: &[Term]) -> Option<OutOfBounds> {
    if terms.iter().any(|term| !term.is_read && term.amount < 0) {
        return None;
    }
    let adds = |is_in: &dyn Fn(&Term) -> bool| -> Vec<Term> {
        terms.iter().filter(|term| !term.is_read && is_in(term)).copied().collect()
    };
    let (lows, highs) = (
        sums(adds(&|add| add.returned != u32::MAX), |add| add.returned),
        sums(adds(&|_| true), |add| add.invoked),
    );
    let below = |sums: &[(u32, i128)], end: u32| {
        let count = sums.partition_point(|&(at, _)| at < end);
        i128::from(initial) + count.checked_sub(1).map_or(0, |last| sums[last].1)
    };
    let mut reads: Vec<Term> = terms.iter().filter(|term| term.is_read).copied().collect();
    sorting::sort_by_number(&mut reads, |read| read.returned);
    for read in reads {
        let sum = i128::from(read.amount);
        if sum < below(&lows, read.invoked) {
            return Some(OutOfBounds::Below(too_low(i128::from(initial), &read, terms)));
        }
        if sum > below(&highs, read.returned) {
            let is_beside = |term: &&Term| {
                !term.is_read && term.invoked < read.returned && read.invoked < term.returned
            };
            let calls = terms.iter().filter(is_beside).chain([&read]).map(|term| term.index);
            return Some(OutOfBounds::Above(sorted(calls.collect())));
        }
    }
    None
}

/// Returns the running sums of the adds in the order of `moment`.
fn sums(mut adds: Vec<Term>, moment: impl Fn(&Term) -> u32) -> Vec<(u32, i128)> {
    sorting::sort_by_number(&mut adds, &moment);
    let mut sum = 0;
    let mut add = |term: &Term| {
        sum += i128::from(term.amount);
        (moment(term), sum)
    };
    adds.iter().map(&mut add).collect()
}

/// Returns the read and a few adds before it, the largest first, whose sum is greater than the sum
/// that was read.
fn too_low(initial: i128, read: &Term, terms: &[Term]) -> Vec<usize> {
    let is_before = |term: &&Term| !term.is_read && term.returned < read.invoked;
    let mut before: Vec<&Term> = terms.iter().filter(is_before).collect();
    sorting::sort_by_key(&mut before, |term| std::cmp::Reverse(term.amount));
    let (mut sum, mut calls) = (initial, vec![read.index]);
    for add in before {
        if sum > i128::from(read.amount) {
            break;
        }
        sum += i128::from(add.amount);
        calls.push(add.index);
    }
    sorted(calls)
}

fn sorted(mut calls: Vec<usize>) -> Vec<usize> {
    calls.sort_unstable();
    calls
}
