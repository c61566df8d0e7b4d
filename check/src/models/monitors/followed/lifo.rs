//! An online checker for stacks.
//!
//! A value is certainly inside from the response of its push to the invocation of its pop. The
//! values that came out form runs during which some value is always inside.
//! [`lifo`](super::super::lifo) says when a run is possible: one value can lie below all others,
//! and the same is true for the values above it. The lowest value can only be one whose pop had not
//! returned when the run ended. So a value that came out before the first pending take was invoked
//! cannot lie below anything that is still to come. Of such values, it only matters when one of
//! them was inside.
//!
//! A value that has not come out was pushed at a moment at which no value was inside that came out
//! since. If there is no such moment, a pending take must have taken the value. All assignments of
//! takes to values are tried; there are few of both.
//!
//! This algorithm is this project's own. It builds on what Lee & Mathur, *Efficient
//! Decrease-and-Conquer Linearizability Monitoring* (2025), show for histories without pending
//! operations.

use std::mem;

use super::{Discipline, NEVER, Put, Reason};

/// The maximum number of assignments of takes to values that are tried for one entry.
const MAX_TRIES: u32 = 20_000;

/// The maximum number of stored values that may lie below others. Only takes of unknown outcome can
/// lead to so many.
const MAX_TAKEN: usize = 500;

/// A value that came out, or that a pending take is assumed to have taken.
#[derive(Clone, Copy)]
struct Inside {
    /// When its push was invoked.
    pushed: u64,
    /// The interval in which it is certainly inside.
    from: u64,
    to: u64,
    /// When its pop returned.
    popped: u64,
}

/// An interval during which some value is always inside.
#[derive(Clone, Copy)]
struct Run {
    from: u64,
    to: u64,
    /// How many values the run has.
    values: usize,
}

#[derive(Default)]
pub(super) struct Lifo {
    /// The periods during which a value was inside that came out before all pending takes were
    /// invoked. They do not touch and are sorted.
    past: Vec<(u64, u64)>,
    /// The values that came out since, sorted by `from`.
    taken: Vec<Inside>,
    /// The values that have not come out, sorted by the responses of their pushes.
    left: Vec<Put>,
    /// The invocations and responses of the takes that found nothing, as long as pending takes have
    /// to explain them.
    found_empty: Vec<(u64, u64)>,
    /// An assignment of pending takes to values that explains all responses.
    brought: Vec<(Put, u64)>,
}

/// The takes that may still return a value, and the number of attempts so far.
struct Takes<'a> {
    begun: &'a [u64],
    /// The first invocation, of these takes and of the one that has just returned.
    first: u64,
    tries: u32,
    /// Why no assignment explains all responses, if this is known.
    reason: Reason,
}

impl Discipline for Lifo {
    fn begin(&mut self, _now: u64) {}

    fn put(&mut self, put: Put) {
        self.left.push(put);
    }

    fn take(&mut self, put: Put, begun: u64, now: u64) -> Result<(), Reason> {
        if put.returned != NEVER {
            let place = self.left.partition_point(|other| other.returned < put.returned);
            self.left.remove(place);
        }
        // A value whose push and pop overlap can have been above any other value.
        if put.returned < begun {
            let (pushed, from) = (put.invoked, put.returned);
            let place = self.taken.partition_point(|other| other.from < from);
            self.taken.insert(place, Inside { pushed, from, to: begun, popped: now });
        }
        self.brought.retain(|(other, _)| other.value != put.value);
        Ok(())
    }

    fn find_nothing(&mut self, begun: u64, now: u64) {
        self.found_empty.push((begun, now));
    }

    fn judge(&mut self, takes: &[u64], begun: u64) -> Result<(), Reason> {
        if self.taken.len() > MAX_TAKEN {
            return Err(Reason::Unfollowed);
        }
        let first = takes.first().map_or(begun, |&take| take.min(begun));
        let mut takes = Takes { begun: takes, first, tries: 0, reason: Reason::Tangled };
        let mut brought = mem::take(&mut self.brought);
        brought.retain(|(_, take)| *take != begun);
        if !self.explain(&mut brought, &mut takes) {
            brought.clear();
            if !self.explain(&mut brought, &mut takes) {
                let is_spent = takes.tries > MAX_TRIES;
                return Err(if is_spent { Reason::Unfollowed } else { takes.reason });
            }
        }
        self.brought = brought;
        self.forget(takes.begun);
        Ok(())
    }
}

impl Lifo {
    /// Assigns takes to all values that must have come out, in addition to those that have one.
    /// Returns whether this explains all responses.
    fn explain(&self, brought: &mut Vec<(Put, u64)>, takes: &mut Takes<'_>) -> bool {
        let mut inside = self.taken.clone();
        for &(put, take) in &*brought {
            add(&mut inside, put, take);
        }
        if takes.tries > MAX_TRIES || !self.nest(&inside, takes) {
            return false;
        }
        let missing = match self.missing(&inside, brought) {
            Ok(missing) => missing,
            Err(reason) => return takes.fails(brought, reason),
        };
        if missing.is_empty() {
            return true;
        }
        let unused = |take: &&u64| brought.iter().all(|(_, used)| used != *take);
        let unused: Vec<u64> = takes.begun.iter().filter(unused).copied().collect();
        let mut fewest: Option<(Put, Vec<u64>)> = None;
        for put in missing {
            let can_bring = |take: &u64| {
                let mut inside = inside.clone();
                add(&mut inside, put, *take);
                self.nest(&inside, takes)
            };
            let able: Vec<u64> = unused.iter().copied().filter(can_bring).collect();
            if able.is_empty() {
                return takes.fails(brought, Reason::Above(put.value));
            }
            if fewest.as_ref().is_none_or(|(_, fewest)| able.len() < fewest.len()) {
                fewest = Some((put, able));
            }
        }
        let (put, able) = fewest.expect("something is missing");
        able.into_iter().any(|take| {
            brought.push((put, take));
            let is_explained = self.explain(brought, takes);
            if !is_explained {
                brought.pop();
            }
            is_explained
        })
    }

    /// Returns the values that must have come out in addition to those that did.
    fn missing(&self, inside: &[Inside], brought: &[(Put, u64)]) -> Result<Vec<Put>, Reason> {
        let is_left = |put: &&Put| brought.iter().all(|(other, _)| other.value != put.value);
        let runs = self.runs(inside);
        let mut missing = Vec::new();
        for run in &runs {
            let first = self.left.partition_point(|put| put.returned < run.from);
            let during = self.left[first..].iter().take_while(|put| put.returned < run.to);
            missing.extend(during.filter(|put| put.invoked > run.from).filter(is_left));
        }
        let lowest = self.left.iter().find(is_left);
        for &(begun, returned) in &self.found_empty {
            let moment = self.first_empty(begun, &runs);
            if moment >= returned {
                return Err(Reason::NeverEmpty);
            }
            if let Some(lowest) = lowest.filter(|lowest| lowest.returned < moment)
                && missing.iter().all(|put: &Put| put.value != lowest.value)
            {
                missing.push(*lowest);
            }
        }
        Ok(missing)
    }

    /// Returns the first moment from this one on at which no value was certainly inside that came
    /// out.
    fn first_empty(&self, mut moment: u64, runs: &[Run]) -> u64 {
        loop {
            let run = runs.iter().find(|run| run.from <= moment && moment < run.to);
            let end = run.map(|run| run.to).or_else(|| Some(self.past_around(moment)?.1));
            let Some(end) = end else { return moment };
            moment = end;
        }
    }

    /// Returns the period of the past that contains this moment.
    fn past_around(&self, moment: u64) -> Option<(u64, u64)> {
        let next = self.past.partition_point(|(from, _)| *from <= moment);
        self.past[..next].last().copied().filter(|(_, to)| *to > moment)
    }

    /// Returns the runs that these values form.
    fn runs(&self, inside: &[Inside]) -> Vec<Run> {
        let (mut runs, mut at) = (Vec::new(), 0);
        while let Some(value) = inside.get(at) {
            let (mut from, mut to, first) = (value.from, value.to, at);
            if let Some((before, after)) = self.past_around(from) {
                (from, to) = (before, to.max(after));
            }
            loop {
                while let Some(value) = inside.get(at).filter(|value| value.from < to) {
                    to = to.max(value.to);
                    at += 1;
                }
                match self.past_around(to) {
                    Some((_, after)) => to = after,
                    None => break,
                }
            }
            runs.push(Run { from, to, values: at - first });
        }
        runs
    }

    /// Returns whether these values can lie above each other such that they come out as they did.
    fn nest(&self, inside: &[Inside], takes: &mut Takes<'_>) -> bool {
        takes.tries += 1;
        let mut rest = inside;
        for run in self.runs(inside) {
            let (values, later) = rest.split_at(run.values);
            rest = later;
            // Runs that ended earlier were checked earlier.
            if run.to < takes.first {
                continue;
            }
            let is_lowest = |value: &Inside| value.pushed < run.from && value.popped > run.to;
            let above: Vec<Inside> = values.iter().copied().filter(|v| !is_lowest(v)).collect();
            if above.len() == values.len() || !above.is_empty() && !self.nest(&above, takes) {
                return false;
            }
        }
        true
    }

    /// Discards the data that can no longer affect a verdict.
    fn forget(&mut self, takes: &[u64]) {
        let mut found_empty = mem::take(&mut self.found_empty);
        if !found_empty.is_empty() {
            let runs = self.runs(&self.taken);
            let lowest = self.left.first().map_or(NEVER, |put| put.returned);
            found_empty.retain(|(begun, _)| self.first_empty(*begun, &runs) > lowest);
        }
        self.found_empty = found_empty;
        let first = takes.first().copied().unwrap_or(NEVER);
        let mut taken = mem::take(&mut self.taken);
        taken.retain(|value| {
            let may_be_below = value.popped > first;
            if !may_be_below {
                self.remember(value.from, value.to);
            }
            may_be_below
        });
        self.taken = taken;
    }

    /// Records that some value was inside in this interval.
    fn remember(&mut self, mut from: u64, mut to: u64) {
        let first = self.past.partition_point(|(_, end)| *end < from);
        let last = self.past.partition_point(|(begin, _)| *begin < to);
        if let Some(touched) = self.past.get(first..last).filter(|touched| !touched.is_empty()) {
            (from, to) = (from.min(touched[0].0), to.max(touched[touched.len() - 1].1));
        }
        self.past.splice(first..last, [(from, to)]);
    }
}

impl Takes<'_> {
    /// Records the reason if no take is assigned yet, since it then holds for every assignment.
    /// Returns false.
    fn fails(&mut self, brought: &[(Put, u64)], reason: Reason) -> bool {
        if brought.is_empty() {
            self.reason = reason;
        }
        false
    }
}

/// Adds a value that this take is assumed to have taken.
fn add(inside: &mut Vec<Inside>, put: Put, take: u64) {
    if put.returned < take {
        let (pushed, from) = (put.invoked, put.returned);
        let place = inside.partition_point(|other| other.from < from);
        inside.insert(place, Inside { pushed, from, to: take, popped: NEVER });
    }
}
