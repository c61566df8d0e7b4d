//! Finds the independent keys of a history, for every checker.
//!
//! A test often runs one workload on many objects. A file names the object of an operation in the field `key`, or in
//! a value `[key value]`, as Jepsen's `independent` does. The checkers see only the first form.

use std::collections::BTreeMap;

use crate::finding::{Finding, Report, Witness};
use crate::history::History;
use crate::record::{ReadError, Record, RecordKind, Records, Value};
use crate::vocabulary::{Vocabulary, read_history};

/// The message about a history in which only some operations have a key.
pub(crate) const MIXED: &str =
    "some operations have a key and some have none: give all of them a key, or none";

/// Functions that store whatever value they get. `write [7 1]` may write a list, or write 1 to the key 7.
const STORING: [&str; 6] = ["write", "w", "put", "add", "update", "deliver"];

/// Whether a checker can read an invocation.
pub(crate) type Accepts<'a> = &'a dyn Fn(&Record) -> bool;

/// Reads a history for a checker whose vocabulary has keys.
pub(crate) fn read_keyed<V: Vocabulary<Input: Clone>>(
    records: &mut Records<'_>,
    words: &V,
) -> Result<History<V::Input, V::Output>, ReadError> {
    let mut records = with_keys(records, &|record| words.input(record).is_ok());
    read_history(&mut *records, words)
}

/// Judges each key alone, with a checker of one object. A history without keys is judged as a whole.
pub(crate) fn judge_each(
    records: &mut Records<'_>,
    accepts: Accepts<'_>,
    judge: &mut dyn FnMut(&mut Records<'_>) -> Result<Report, ReadError>,
) -> Result<Report, ReadError> {
    let mut records = with_keys(records, accepts).peekable();
    let has_keys = matches!(records.peek(), Some(Ok(first)) if first.key.is_some());
    if !has_keys {
        return judge(&mut records.map(refuse_key));
    }
    let mut reports = Vec::new();
    for (key, part) in split(&mut records)? {
        reports.push((key, judge(&mut part.into_iter().map(Ok))?));
    }
    Ok(joined(reports))
}

fn refuse_key(record: Result<Record, ReadError>) -> Result<Record, ReadError> {
    let record = record?;
    if record.kind == RecordKind::Invoke && record.key.is_some() {
        return Err(ReadError::new(record.place, MIXED));
    }
    Ok(record)
}

/// Returns the records of each key, without that key. A response belongs to the key of its invocation.
fn split(records: &mut Records<'_>) -> Result<BTreeMap<Value, Vec<Record>>, ReadError> {
    let mut parts: BTreeMap<Value, Vec<Record>> = BTreeMap::new();
    let mut open: BTreeMap<u64, Value> = BTreeMap::new();
    for record in records {
        let mut record = record?;
        let invoked = open.remove(&record.process);
        let is_invocation = record.kind == RecordKind::Invoke;
        if is_invocation && invoked.is_some() {
            let message = format!(
                "process {} is still busy: it may have only one open operation",
                record.process
            );
            return Err(ReadError::new(record.place, message));
        }
        let Some(key) = invoked.or(record.key.take()) else {
            return Err(ReadError::new(record.place, MIXED));
        };
        if is_invocation {
            open.insert(record.process, key.clone());
        }
        parts.entry(key).or_default().push(record);
    }
    Ok(parts)
}

/// Returns the report of the key with the worst finding, with the counts of all keys.
fn joined(reports: Vec<(Value, Report)>) -> Report {
    let keys = reports.len();
    let operations = reports.iter().map(|(_, report)| report.operations).sum();
    let steps = reports.iter().map(|(_, report)| report.steps).sum();
    // A level that one key keeps may be violated by another.
    let have_same_levels =
        reports.windows(2).all(|pair| pair[0].1.strongest_kept == pair[1].1.strongest_kept);
    let (key, mut worst) = reports
        .into_iter()
        .min_by_key(|(_, report)| rank(&report.finding))
        .expect("the first record has a key");
    if !have_same_levels {
        worst.strongest_kept.clear();
    }
    match &mut worst.finding {
        Finding::Violated(explanation) => {
            let sentence = explanation.sentence.trim_end_matches('.');
            explanation.sentence = format!("{sentence}, on the independent key {key}.");
            explanation.key = Some(key.to_string());
        }
        Finding::Holds(witness) if keys > 1 => *witness = Witness::EachKey(keys),
        Finding::Holds(_) | Finding::Unknown(_) => {}
    }
    Report { operations, keys, steps, ..worst }
}

/// Orders findings from the worst. A key on which no response could have been wrong, such as one that was never read,
/// counts only if all keys are like that.
fn rank(finding: &Finding) -> u8 {
    match finding {
        Finding::Violated(_) => 0,
        Finding::Unknown(reason) if reason.is_vacuous() => 3,
        Finding::Unknown(_) => 1,
        Finding::Holds(_) => 2,
    }
}

/// Returns the records with their keys in the field `key`.
pub(crate) fn with_keys<'a>(
    records: &'a mut Records<'_>,
    accepts: Accepts<'_>,
) -> Box<Records<'a>> {
    let mut first = Vec::new();
    let mut are_paired = None;
    while are_paired.is_none()
        && let Some(record) = records.next()
    {
        are_paired = match &record {
            Ok(record) if record.kind == RecordKind::Invoke => is_paired(record, accepts),
            // Only an invocation must have the key, so a response to an earlier one says nothing.
            Ok(_) if !first.is_empty() => None,
            Ok(_) | Err(_) => Some(false),
        };
        first.push(record);
    }
    let all = first.into_iter().chain(records);
    if are_paired != Some(true) {
        return Box::new(all);
    }
    let mut open = BTreeMap::new();
    Box::new(all.map(move |record| unpair(record?, &mut open)))
}

/// Whether the value of an invocation is `[key value]`. Returns `None` if it can be read either way.
///
/// `add [7 2]` of a counter has a key, because a list is no amount. `read [7 nil]` has one, because a read needs no
/// value. `cas [1 2]` has none, because 2 alone is no comparison.
fn is_paired(invocation: &Record, accepts: Accepts<'_>) -> Option<bool> {
    let (None, Some([key, value])) = (&invocation.key, invocation.value.list()) else {
        return Some(false);
    };
    let keyed = Record { key: Some(key.clone()), value: value.clone(), ..invocation.clone() };
    if !accepts(&keyed) {
        return Some(false);
    }
    if !accepts(invocation) {
        return Some(true);
    }
    let is_storing = STORING.contains(&invocation.function.as_str());
    let needs_value = is_storing || !accepts(&Record { value: Value::Nil, ..keyed });
    if needs_value { None } else { Some(true) }
}

/// Moves the key out of the record's value. `open` has the key of each process's open operation.
fn unpair(mut record: Record, open: &mut BTreeMap<u64, Value>) -> Result<Record, ReadError> {
    if record.kind == RecordKind::Invoke {
        let Some([key, _]) = record.value.list() else {
            let message = format!(
                "the operations before have a value of key and value, not `{}`",
                record.value
            );
            return Err(ReadError::new(record.place, message));
        };
        open.insert(record.process, key.clone());
    }
    record.key = open.get(&record.process).cloned();
    if record.kind != RecordKind::Invoke {
        open.remove(&record.process);
    }
    // A response may leave the key out.
    if let Value::List(pair) = &mut record.value
        && let [key, value] = pair.as_mut_slice()
        && record.key.as_ref() == Some(&*key)
    {
        record.value = std::mem::take(value);
    }
    Ok(record)
}
