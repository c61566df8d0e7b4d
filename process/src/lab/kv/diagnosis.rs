//! Names the mistake in a history that is not linearizable. The verdict does not depend on this.
//!
//! Each function gets the calls of one key, and the `last` one, before whose response they were still linearizable.

use orrery_sim::Violation;

use super::calls::{Call, Method};
use super::model::is_linearizable;
use crate::lab::rules::{self, Rule};

/// The most writers of quoted values that are named.
const WRITERS: usize = 8;

pub(super) fn diagnose(calls: &[&Call], last: &Call) -> Violation {
    // A value does not say which of two equal writes it is from.
    let has_twin = |call: &Call| calls.iter().any(|other| other.is_twin_of(call));
    let mut distinct = calls.to_vec();
    distinct.retain(|call| !has_twin(call));
    let reads_twin = calls.iter().any(|write| has_twin(write) && last.occurrences_of(write) > 0);
    unknown_status(last)
        .or_else(|| missed_twin(calls, last))
        .or_else(|| applied_twice(&distinct, last))
        .or_else(|| reappeared(&distinct, last))
        .or_else(|| if reads_twin { None } else { wrong_rejection(&distinct, last) })
        .or_else(|| shared_version(&distinct, last))
        .or_else(|| if reads_twin { None } else { missed_write(&distinct, last) })
        .unwrap_or_else(|| without_order(calls, last))
}

/// Cites the results that contradict each other, and the writers of their values.
fn without_order(calls: &[&Call], last: &Call) -> Violation {
    let is_last = |call: &Call| call.invocation == last.invocation;
    let mut needed = calls.to_vec();
    for read in calls.iter().filter(|call| call.is(Method::Get) && !is_last(call)) {
        let mut fewer = needed.clone();
        fewer.retain(|call| call.invocation != read.invocation);
        if is_linearizable(&fewer) == Some(false) {
            needed = fewer;
        }
    }
    let mut cited = needed.clone();
    cited.retain(|call| call.is(Method::Get) && !is_last(call));
    let is_quoted = |write: &Call| {
        cited.iter().chain([&last]).any(|read| read.occurrences_of(write) > 0) && !is_last(write)
    };
    let mut writers: Vec<_> =
        needed.iter().rev().filter(|it| is_quoted(it)).take(WRITERS).collect();
    // The result may also lack what the latest write has done.
    writers.extend(needed.iter().rfind(|it| it.is_successful_write() && it.precedes(last)));
    cited.extend(writers);
    cited.sort_by_key(|call| call.invoked.order);
    cited.dedup_by_key(|call| call.invoked.order);
    cited.push(last);
    violation(
        rules::LINEARIZABLE,
        "no order of the calls on this key explains the last result",
        &cited,
    )
}

/// Finds two equal writes of which a read shows only the first.
fn missed_twin(calls: &[&Call], last: &Call) -> Option<Violation> {
    let problem = "a write is missing that equals the one before it: only the number of a request shows a retry";
    let due = || calls.iter().filter(|call| call.is_successful_write() && call.precedes(last));
    for first in due() {
        let Some(second) = due().find(|call| call.is_twin_of(first) && first.precedes(call)) else {
            continue;
        };
        if second.is(Method::Append) {
            if last.occurrences_of(first) == 1 {
                return Some(violation(rules::LINEARIZABLE, problem, &[first, second, last]));
            }
            continue;
        }
        // The second Put should have replaced the write between the two.
        let is_between = |call: &Call| first.precedes(call) && call.precedes(second);
        if let Some(between) = due().find(|call| is_between(call) && last.occurrences_of(call) > 0)
        {
            return Some(violation(rules::LINEARIZABLE, problem, &[first, between, second, last]));
        }
    }
    None
}

pub(super) fn violation(rule: &Rule, problem: &str, cited: &[&Call]) -> Violation {
    let mut facts = vec![problem.to_string()];
    facts.extend(cited.iter().map(|call| call.fact()));
    rule.violated(facts, vec![])
}

fn unknown_status(last: &Call) -> Option<Violation> {
    match last.status()? {
        "OK" | "ErrNoKey" => None,
        "ErrVersion" if last.is(Method::Put) => None,
        _ => {
            let problem = "a clerk returns an error that its caller does not expect";
            Some(violation(rules::CLERKS_RETRY, problem, &[last]))
        }
    }
}

fn applied_twice(calls: &[&Call], last: &Call) -> Option<Violation> {
    let version = last.response()?.version;
    calls.iter().find_map(|write| {
        let versions = write.invocation.version.zip(version);
        let problem = match last.occurrences_of(write) {
            1 if write.invocation == last.invocation => {
                "an Append returns its own value as a part of the old one"
            }
            1 if versions.is_some_and(|(given, read)| read > given + 1) => {
                if write.indexes.len() > 1 {
                    "a write was applied twice: its value has a later version than its Put could give it"
                } else {
                    "a Put was applied twice or despite a wrong version: its value has a later version than it could get"
                }
            }
            0 | 1 => return None,
            _ => "a write was applied twice",
        };
        if write.invocation == last.invocation {
            return Some(violation(rules::AT_MOST_ONCE, problem, &[last]));
        }
        Some(violation(rules::AT_MOST_ONCE, problem, &[write, last]))
    })
}

/// Finds an Append that stands behind the value of a Put, although it had returned before that Put began.
fn reappeared(calls: &[&Call], last: &Call) -> Option<Violation> {
    let seen = || calls.iter().filter(|write| last.occurrences_of(write) > 0);
    let put = seen().find(|write| write.is(Method::Put))?;
    let append = seen().find(|write| write.precedes(put) && write.indexes.len() > 1)?;
    let problem = "a write was applied twice: it is back after a Put has replaced it";
    Some(violation(rules::AT_MOST_ONCE, problem, &[append, put, last]))
}

/// Finds a Put that returned `ErrVersion`, although only it can have changed that version.
fn wrong_rejection(calls: &[&Call], last: &Call) -> Option<Violation> {
    let is_rejected = |call: &Call| call.status() == Some("ErrVersion");
    let rejected = || calls.iter().rev().filter(|call| is_rejected(call));
    let shown = rejected().find_map(|put| {
        let reader = calls.iter().find(|call| call.occurrences_of(put) > 0)?;
        Some(vec![*put, *reader])
    });
    let cited = shown.or_else(|| {
        let rivals = || calls.iter().filter(|it| it.invocation.version == last.invocation.version);
        if !is_rejected(last) || !rivals().all(|put| is_rejected(put)) {
            return None;
        }
        // Of several rejected Puts with this version, the first in the log has taken effect.
        let first = rivals().min_by_key(|put| put.indexes.first().unwrap_or(&i64::MAX))?;
        Some(vec![*first])
    })?;
    let problem = if cited[0].indexes.len() > 1 {
        "a write was applied twice: the first copy took effect, and the clerk returned the ErrVersion of a later copy"
    } else {
        "a Put with the right version returned ErrVersion"
    };
    Some(violation(rules::DEFINITE_REJECTION, problem, &cited))
}

fn shared_version(calls: &[&Call], last: &Call) -> Option<Violation> {
    let version = last.invocation.version.or_else(|| Some(last.response()?.version? - 1))?;
    let mut winners = 0;
    let mut cited = vec![];
    for put in calls.iter().filter(|put| put.invocation.version == Some(version)) {
        if put.is_successful_write() {
            cited.push(*put);
        } else if let Some(reader) = calls.iter().find(|call| call.occurrences_of(put) > 0) {
            cited.extend([*put, *reader]);
        } else {
            continue;
        }
        winners += 1;
    }
    let problem = "two Puts with the same version have taken effect";
    (winners > 1).then(|| violation(rules::LINEARIZABLE, problem, &cited))
}

fn missed_write(calls: &[&Call], last: &Call) -> Option<Violation> {
    last.read()?;
    let base = calls.iter().find(|put| put.is(Method::Put) && last.occurrences_of(put) > 0);
    let read_version = last.response()?.version;
    let is_newer = |write: &Call| match write.invocation.version.zip(read_version) {
        Some((given, read)) => given >= read,
        None => base.is_none_or(|put| put.precedes(write)),
    };
    let missed = calls.iter().find(|write| {
        write.is_successful_write()
            && write.precedes(last)
            && last.occurrences_of(write) == 0
            && is_newer(write)
    })?;
    let problem = "a read misses a write that had returned before it began";
    // A later copy of the older Put may have overwritten it.
    if let Some(put) = base.filter(|put| put.indexes.last() > missed.indexes.first()) {
        return Some(violation(rules::LINEARIZABLE, problem, &[put, missed, last]));
    }
    Some(violation(rules::LINEARIZABLE, problem, &[missed, last]))
}
