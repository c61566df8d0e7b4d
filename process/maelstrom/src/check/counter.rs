//! Checks `g-counter` and `pn-counter`. A read may miss any of the adds, unless it is final.

use std::fmt;

use crate::json::int;
use crate::{Finding, Operation, Test};

use super::{Checked, Finals, answered, of_kind, violated};

/// The limit on the ranges in [`Sums`]. Unusual deltas can double their number with each add.
const RANGES: usize = 1_024;
/// How many ranges a message lists.
const LISTED: usize = 4;

/// The values that a counter can have.
struct Sums {
    /// Inclusive ranges, ascending, with gaps between them.
    ranges: Vec<(i128, i128)>,
    /// False if the ranges also cover impossible values.
    is_exact: bool,
}

impl Sums {
    fn new(sum: i128) -> Self {
        Self { ranges: vec![(sum, sum)], is_exact: true }
    }

    /// Includes an add that may or may not have taken effect.
    fn allow(&mut self, delta: i128) {
        let shifted: Vec<_> =
            self.ranges.iter().map(|(low, high)| (low + delta, high + delta)).collect();
        self.ranges.extend(shifted);
        self.ranges.sort_unstable();
        self.ranges.dedup_by(|next, range| {
            let touches = next.0 <= range.1 + 1;
            if touches {
                range.1 = range.1.max(next.1);
            }
            touches
        });
        if let [(low, _), .., (_, high)] = self.ranges[..]
            && self.ranges.len() > RANGES
        {
            *self = Self { ranges: vec![(low, high)], is_exact: false };
        }
    }

    fn contains(&self, value: i64) -> bool {
        self.ranges.iter().any(|&(low, high)| (low..=high).contains(&value.into()))
    }
}

impl fmt::Display for Sums {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ranges = self.ranges.iter().take(LISTED).map(|(low, high)| {
            if low == high { low.to_string() } else { format!("{low} to {high}") }
        });
        let more = if self.ranges.len() > LISTED { " or .." } else { "" };
        write!(f, "{}{more}", ranges.collect::<Vec<_>>().join(" or "))
    }
}

fn delta(add: &Operation) -> i128 {
    int(&add.request["delta"]).into()
}

pub(super) fn check(test: &Test, history: &[Operation], finals: &Finals) -> Checked {
    // Maelstrom treats every error of an add as an unknown outcome.
    let adds: Vec<_> =
        of_kind(history, "add").filter(|add| test.as_maelstrom || !add.is_failed()).collect();
    let mut reads = answered(history, "read");
    if !test.as_maelstrom {
        check_possible(&adds, &reads)?;
    }
    reads.retain(|read| finals.includes(read));
    reads.sort_by_key(|read| read.invoked.position);
    check_finals(&adds, &answered(history, "add"), &reads)?;
    if finals.satisfy_maelstrom(test, history) {
        return Ok(());
    }
    finals.require(test, "read", &reads)
}

/// Requires that each read is the sum of some adds that were invoked before it ended.
fn check_possible(adds: &[&Operation], reads: &[&Operation]) -> Checked {
    let mut sums = Sums::new(0);
    let mut adds = adds.iter().peekable();
    for read in reads {
        while let Some(add) = adds.next_if(|add| add.may_reach(read)) {
            sums.allow(delta(add));
        }
        let value = int(&read.reply()["value"]);
        if !sums.contains(value) {
            let what = format!(
                "{} returned {value}, but the adds so far can only give {sums}",
                read.server()
            );
            return Err(violated("reads are sums of adds", what, read, &[]));
        }
    }
    Ok(())
}

fn check_finals(adds: &[&Operation], acknowledged: &[&Operation], reads: &[&Operation]) -> Checked {
    let count_before = |read: &Operation| acknowledged.partition_point(|add| add.precedes(read));
    let mut is_exact = true;
    for group in reads.chunk_by(|one, next| count_before(one) == count_before(next)) {
        let certain = &acknowledged[..count_before(group[0])];
        let sum = certain.iter().map(|add| delta(add)).sum();
        let mut sums = Sums::new(sum);
        for add in adds.iter().filter(|add| !add.precedes(group[0])) {
            sums.allow(delta(add));
        }
        is_exact &= sums.is_exact;
        for read in group {
            let value = int(&read.reply()["value"]);
            if !sums.contains(value) {
                let what = format!(
                    "the final read of {} is {value}, but the adds give {sums}",
                    read.server()
                );
                let suspect =
                    certain.iter().copied().rfind(|add| delta(add) == sum - i128::from(value));
                return Err(violated(
                    "final reads count every add",
                    what,
                    read,
                    suspect.as_slice(),
                ));
            }
        }
    }
    if is_exact {
        return Ok(());
    }
    Err(Finding::Unknown(
        "the adds of unknown outcome have too many sums: use smaller deltas".to_owned(),
    ))
}
