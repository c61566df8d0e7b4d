//! Checks `txn-list-append` and `txn-rw-register`: isolation, and that replicas converge.

use std::collections::{BTreeMap, BTreeSet};

use orrery_check::record::{Place, Record, RecordKind, Value};
use orrery_check::subject::{Options, subject};
use orrery_check::transactions::{LIST_APPEND, RW_REGISTER};
use orrery_check::{Clock, Explanation};
use serde_json::json;

use crate::isolation::{READ_COMMITTED, READ_UNCOMMITTED, STRICT};
use crate::json::{Atom, brief, list, steps};
use crate::{Finding, Json, Operation, Outcome, Test, Workload};

use super::finals::is_update;
use super::{Checked, Finals, answered, bridge, origin, violated, worst, write_cycles};

/// The budget at levels that need no search. It cuts short the searches for stronger levels.
const WEAK_STEPS: u64 = 100_000;

/// The writes and final reads of one key.
#[derive(Default)]
pub(super) struct Key<'a> {
    /// The transaction that wrote each value.
    pub(super) writers: BTreeMap<Atom, &'a Operation>,
    /// The final reads, with what they returned.
    pub(super) finals: Vec<(&'a Operation, &'a Json)>,
}

pub(super) type Keys<'a> = BTreeMap<Atom, Key<'a>>;
/// Transactions by the generation of their keys.
type Parts = BTreeMap<u64, Vec<Operation>>;

pub(super) fn check(test: &Test, history: &[Operation], finals: &Finals) -> Checked {
    let mut keys = writes(history)?;
    let isolated =
        worst(test.models().iter().map(|(model, level)| check_model(test, history, model, level)));
    if test.as_maelstrom || matches!(isolated, Err(Finding::Violated(_))) {
        return isolated;
    }
    let transactions = answered(history, "txn");
    for &read in &transactions {
        let is_final = finals.includes(read);
        // Whether another read may see a write that is aborted depends on the level.
        let check_origin = if is_final { origin::committed } else { origin::written };
        for step in steps(read.reply()).filter(|step| step.is_read) {
            let name = Atom::of(step.key);
            let key = keys.entry(name.clone()).or_default();
            for value in values(test, step.value) {
                let writer = key.writers.get(&value).copied();
                check_origin(&format_args!("{value} in key {name}"), writer.as_slice(), read)?;
            }
            if is_final {
                key.finals.push((read, step.value));
            }
        }
    }
    if !test.has_final_transactions() {
        return isolated;
    }
    for (name, key) in &keys {
        key.check_nothing_lost(test, name)?;
        key.check_agreement(test, name)?;
    }
    if test.workload == Workload::TxnRwRegister {
        write_cycles::check(&transactions, &keys)?;
    }
    isolated?;
    finals.require(test, "read-only txn", &transactions)?;
    for (name, key) in
        keys.iter().filter(|(_, key)| key.writers.values().any(|writer| writer.is_ok()))
    {
        let reads: Vec<_> = key.finals.iter().map(|(read, _)| *read).collect();
        finals.require(test, &format!("read of key {name}"), &reads)?;
    }
    Ok(())
}

pub(super) fn writes(history: &[Operation]) -> Checked<Keys<'_>> {
    let mut keys = Keys::new();
    for operation in history {
        for step in steps(&operation.request).filter(|step| !step.is_read) {
            let key = keys.entry(Atom::of(step.key)).or_default();
            if key.writers.insert(Atom::of(step.value), operation).is_some() {
                return Err(Finding::Unknown(format!(
                    "{} is written to key {} twice: give each write to a key its own value",
                    brief(step.value),
                    brief(step.key)
                )));
            }
        }
    }
    Ok(keys)
}

/// Returns the written values that the result of a read shows.
fn values(test: &Test, result: &Json) -> Vec<Atom> {
    if test.workload == Workload::TxnListAppend || result.is_null() {
        list(result).iter().map(Atom::of).collect()
    } else {
        vec![Atom::of(result)]
    }
}

impl Key<'_> {
    fn check_nothing_lost(&self, test: &Test, name: &Atom) -> Checked {
        for &(read, result) in &self.finals {
            // Any value of a register may have replaced all others.
            if test.workload == Workload::TxnRwRegister && !result.is_null() {
                continue;
            }
            let shown = BTreeSet::from_iter(values(test, result));
            let mut due = self.writers.iter().filter(|(_, writer)| writer.precedes(read));
            if let Some((value, writer)) = due.find(|(value, _)| !shown.contains(value)) {
                let what = format!(
                    "the final read of key {name} on {} is {}, although {value} was written",
                    read.server(),
                    brief(result)
                );
                return Err(violated("no lost writes", what, read, &[writer]));
            }
        }
        Ok(())
    }

    /// Requires equal final reads. A write of unknown outcome may take effect between two of
    /// them, so reads that show one are left out.
    fn check_agreement(&self, test: &Test, name: &Atom) -> Checked {
        let reads = self.finals.iter().map(|(read, _)| read);
        let Some(earliest) = reads.min_by_key(|read| read.invoked.position) else { return Ok(()) };
        let is_settled =
            |value: &Atom| self.writers.get(value).is_some_and(|writer| writer.precedes(earliest));
        let mut settled =
            self.finals.iter().filter(|(_, result)| values(test, result).iter().all(is_settled));
        let Some(&(first, expected)) = settled.next() else { return Ok(()) };
        let Some(&(read, result)) =
            settled.find(|(_, result)| values(test, result) != values(test, expected))
        else {
            return Ok(());
        };
        let what = format!(
            "key {name} ends as {} on {}, but as {} on {}",
            brief(result),
            read.server(),
            brief(expected),
            first.server()
        );
        Err(violated("replicas converge", what, read, &[first]))
    }
}

fn check_model(test: &Test, history: &[Operation], model: &str, level: &str) -> Checked {
    // Strict serializability holds if it holds for parts that share no key. Their searches are short.
    if level == STRICT
        && let Some(parts) = generations(test, history)
    {
        return worst(parts.values().map(|part| check_level(test, part, model, level)));
    }
    // Strict serializability implies every other level. The search for the other levels cannot be split.
    if !matches!(level, STRICT | READ_UNCOMMITTED | READ_COMMITTED)
        && let Some(parts) = generations_with_finals(test, history)
        && 1 < parts.len()
        && parts.values().all(|part| check_level(test, part, STRICT, STRICT).is_ok())
    {
        return Ok(());
    }
    check_level(test, history, model, level)
}

/// Like [`generations`], for a history that ends with reads of many generations.
///
/// If these reads follow all other transactions and agree, they are one read at the end of any order. Each part then
/// gets its share of that read.
fn generations_with_finals(test: &Test, history: &[Operation]) -> Option<Parts> {
    let end = history.iter().take_while(|operation| generation(test, operation).is_some()).count();
    let (earlier, finals) = history.split_at(end);
    let mut parts = generations(test, earlier)?;
    if finals.iter().any(is_update) {
        return None;
    }
    let mut reads = finals.iter().filter(|read| read.is_ok());
    let Some(read) = reads.next() else { return Some(parts) };
    if reads.any(|other| other.reply() != read.reply())
        || earlier.iter().any(|operation| operation.is_ok() && !operation.precedes(read))
    {
        return None;
    }
    let mut shares: BTreeMap<_, (Vec<_>, Vec<_>)> = BTreeMap::new();
    for (asked, result) in list(&read.request["txn"]).iter().zip(list(&read.reply()["txn"])) {
        let share = shares.entry(asked[1].as_u64()? / test.active_keys()).or_default();
        share.extend([(asked, result)]);
    }
    for (generation, (asked, results)) in shares {
        parts.entry(generation).or_default().push(Operation {
            request: json!({"type": "txn", "txn": asked}).into(),
            outcome: Outcome::Ok(json!({"type": "txn_ok", "txn": results}).into()),
            ..read.clone()
        });
    }
    Some(parts)
}

/// Splits a history by the generation of its keys, if every transaction stays within one.
fn generations(test: &Test, history: &[Operation]) -> Option<Parts> {
    let mut parts = Parts::new();
    for operation in history {
        parts.entry(generation(test, operation)?).or_default().push(operation.clone());
    }
    Some(parts)
}

/// The generation of a transaction's keys, if all have the same.
fn generation(test: &Test, operation: &Operation) -> Option<u64> {
    let mut touched =
        steps(&operation.request).map(|step| Some(step.key.as_u64()? / test.active_keys()));
    let first = touched.next()??;
    touched.all(|other| other == Some(first)).then_some(first)
}

fn check_level(test: &Test, history: &[Operation], model: &str, level: &str) -> Checked {
    let has_lists = test.workload == Workload::TxnListAppend;
    let mut options = Options { consistency: Some(level.to_owned()), ..Options::default() };
    if matches!(level, READ_UNCOMMITTED | READ_COMMITTED) {
        options.budget.steps = WEAK_STEPS;
    }
    let mut records = bridge::entries(history)
        .into_iter()
        .map(|entry| Ok(record(has_lists, &history[entry.index], &entry)));
    let family =
        subject(if has_lists { LIST_APPEND } else { RW_REGISTER }).expect("both subjects exist");
    let report =
        (family.judge)(&mut records, &options).map_err(|error| Finding::Unknown(error.message))?;
    match report.finding {
        orrery_check::Finding::Holds(_) => Ok(()),
        // This may be a part of a history. `availability` asks the whole one for evidence.
        orrery_check::Finding::Unknown(why) if why.is_vacuous() => Ok(()),
        orrery_check::Finding::Unknown(_) => Err(Finding::Unknown(format!(
            "the search for an order that satisfies {model} was too long: run fewer transactions"
        ))),
        orrery_check::Finding::Violated(explanation) => {
            let what = anomaly(&explanation);
            Err(bridge::violation(&model.to_ascii_lowercase(), what, history, *explanation, &[]))
        }
    }
}

/// Describes an anomaly of transactions. It leaves out the level, which the rule names already, and each `at #17`, which
/// the reader would take for an event.
fn anomaly(explanation: &Explanation) -> String {
    let sentence = explanation.sentence.trim_end_matches('.');
    let mut parts = sentence.split_once(": ").map_or(sentence, |(_, why)| why).split(" at #");
    let first = parts.next().into_iter();
    first.chain(parts.map(|part| part.trim_start_matches(char::is_numeric))).collect()
}

fn record(has_lists: bool, operation: &Operation, entry: &bridge::Entry) -> Record {
    let scalar = |value: &Json| match Atom::of(value) {
        Atom::Int(number) => Value::Int(number),
        Atom::Other(text) => Value::Text(text),
    };
    let body = if entry.kind == RecordKind::Ok { operation.reply() } else { &operation.request };
    let steps = steps(body).map(|step| {
        let (name, value) = match (step.is_read, has_lists) {
            (true, _) if step.value.is_null() => ("r", Value::Nil),
            (true, true) => ("r", Value::List(list(step.value).iter().map(scalar).collect())),
            (true, false) => ("r", scalar(step.value)),
            (false, true) => ("append", scalar(step.value)),
            (false, false) => ("w", scalar(step.value)),
        };
        Value::List(vec![name.into(), scalar(step.key), value])
    });
    Record {
        place: Place { line: 1, column: 1 },
        process: entry.process,
        kind: entry.kind,
        function: "txn".to_owned(),
        key: None,
        value: Value::List(steps.collect()),
        time: entry.time,
        clock: Clock::Entries,
        node: None,
        event: None,
        commit: None,
        error: None,
    }
}
