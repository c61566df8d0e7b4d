//! Checks the clients' history.

use std::collections::{BTreeMap, BTreeSet};

use orrery_check::linearizability::{Detail, Examined};
pub(crate) use orrery_check::record::Record;
use orrery_check::record::{self, Place, RecordKind};
use orrery_check::subject::{Options, subject, subjects};
use std::sync::Arc;

use orrery_check::{
    Budget, ClientNames, Clock, Entry, EntryKind, Explanation, Finding, History, Model, ProcessId,
    kv, linearizability,
};
use orrery_sim::client::{HistoryEntry, HistoryKind};
use orrery_sim::{OperationId, Protocol, Sequence, Value};

use super::consistency::HistoryCheck;
use crate::histories::replies::{answer, asked, lacks_value};
use crate::verdict::report::{Failure, FailureKind, LINEARIZABILITY};

/// The models for which the linearizability of a history can be checked.
pub const MODELS: [&str; 10] = [
    "kv",
    "register",
    "cas-register",
    "multi-register",
    "set",
    "counter",
    "mutex",
    "queue",
    "bag",
    "stack",
];

/// The result of a checker.
pub enum Judgement {
    /// The history is correct.
    Holds,
    /// The history is incorrect.
    Violated(Box<Failure>),
    /// The checker cannot decide, for this reason.
    Unknown(String),
}

/// Checks whether `history` is linearizable for `model`, one of [`MODELS`]. Operations whose kinds are in
/// `administrative` are ignored.
///
/// # Errors
/// If there is no such model, or if it does not know an operation or output.
pub fn linearizable<P: Protocol>(
    model: &str,
    history: &Sequence<HistoryEntry<P>>,
    administrative: &[&str],
) -> Result<Judgement, String> {
    let examined = examine(model, history, administrative, Detail::Explanation)?;
    Ok(judgement_of(examined, history))
}

pub(crate) fn examine<P: Protocol>(
    model: &str,
    history: &Sequence<HistoryEntry<P>>,
    administrative: &[&str],
    detail: Detail,
) -> Result<Examined, String> {
    if !MODELS.contains(&model) {
        return Err(format!("there is no model `{model}`: there are {}", MODELS.join(", ")));
    }
    if model == "kv" {
        let converted = convert(history, administrative)?;
        return Ok(linearizability::examine(&converted, &kv::Model, Budget::default(), detail));
    }
    examine_records(model, None, records(history, administrative), detail)
}

/// Checks whether `history` has the consistency that `check` requires. Operations whose kinds are in `administrative`
/// are ignored.
///
/// # Errors
/// If there is no such model or consistency, or if the model does not know an operation or output.
pub fn judge_consistency<P: Protocol>(
    check: &HistoryCheck,
    history: &Sequence<HistoryEntry<P>>,
    administrative: &[&str],
) -> Result<Judgement, String> {
    Ok(judgement_of(examine_consistency(check, records(history, administrative))?, history))
}

pub(crate) fn examine_consistency(
    check: &HistoryCheck,
    records: Vec<Record>,
) -> Result<Examined, String> {
    examine_records(&check.model, check.consistency.clone(), records, Detail::Explanation)
}

/// The consistencies that can be checked for this model, the default first; `None` if there is no such model.
pub fn consistencies(model: &str) -> Option<&'static [&'static str]> {
    subject(model).map(|subject| subject.consistencies)
}

/// All models for which a history can be checked.
pub fn all_models() -> impl Iterator<Item = &'static str> {
    subjects().map(|subject| subject.name)
}

pub(crate) fn examine_records(
    model: &str,
    consistency: Option<String>,
    records: Vec<Record>,
    detail: Detail,
) -> Result<Examined, String> {
    let subject = subject(model).ok_or_else(|| format!("there is no model `{model}`"))?;
    if records.is_empty() {
        let finding = Finding::Unknown(orrery_check::Unknown::NoOperations);
        return Ok(orrery_check::finding::Report::new(finding, 0, 0, 0).into());
    }
    let options = Options { consistency, ..Options::default() };
    linearizability::examine_records(subject, &mut records.into_iter().map(Ok), &options, detail)
        .map_err(|error| error.message)
}

/// Whether a history is linearizable for `model`.
pub(crate) fn judged<M: Model>(
    history: &History<M::Input, M::Output>,
    model: &M,
    detail: Detail,
    names: &dyn Fn() -> ClientNames,
) -> Judgement {
    judgement(linearizability::examine(history, model, Budget::default(), detail), names)
}

/// The client behind each process of a history.
pub(crate) fn client_names<P: Protocol>(history: &Sequence<HistoryEntry<P>>) -> ClientNames {
    history.iter().map(|entry| client_name(entry.process, entry.operation)).collect()
}

pub(crate) fn client_name(
    process: orrery_sim::ProcessId,
    operation: OperationId,
) -> (ProcessId, String) {
    (ProcessId(process.0.into()), operation.client.to_string())
}

/// The number of an operation, unique within the run, as histories require it.
pub(crate) const fn number(operation: OperationId) -> u64 {
    (operation.client.0 as u64) << 40 | operation.number
}

/// Converts the report of a checker about `history`. It says if the wrong reply lacks the field that the model reads.
pub(crate) fn judgement_of<P: Protocol>(
    examined: Examined,
    history: &Sequence<HistoryEntry<P>>,
) -> Judgement {
    let mut judgement = judgement(examined, &|| client_names(history));
    let Judgement::Violated(failure) = &mut judgement else { return judgement };
    for entry in history.iter().filter(|entry| entry.event == failure.event) {
        let HistoryKind::Ok(output) = &entry.what else { continue };
        let reply = Value::of(output);
        if lacks_value(&reply) {
            failure.facts.push("The reply has no field `value`, which counts as null.".into());
            failure.facts.push(format!("reply: {reply}"));
        }
    }
    judgement
}

/// Converts the report of a checker.
fn judgement(examined: Examined, names: &dyn Fn() -> ClientNames) -> Judgement {
    match examined.report.finding {
        Finding::Holds(_) => Judgement::Holds,
        // The runner decides what a history without evidence means for the verdict.
        Finding::Unknown(unknown) if unknown.is_vacuous() => Judgement::Holds,
        Finding::Unknown(unknown) => Judgement::Unknown(unknown.to_string()),
        Finding::Violated(explanation) => {
            let stuck = explanation.conflict.as_ref().map(|(stuck, _)| stuck);
            let names = names();
            let mut facts = vec![names.sentence(&explanation)];
            if examined.facts.is_empty() {
                facts.extend(names.operations(&explanation));
            } else {
                facts.extend(examined.facts.iter().map(|fact| names.fact(fact)));
            }
            let is_linearizability = explanation.rule == LINEARIZABILITY;
            // A violation that is a cycle has no single answer to blame. But the cycle was complete when its last
            // answer came.
            let last = explanation.window.iter().filter_map(|operation| operation.returned);
            let last = last.max_by_key(|moment| moment.position);
            let marked = explanation.window.iter().find(|it| Some(it.id) == explanation.marked());
            let blamed = if is_linearizability { marked } else { stuck };
            let moment = blamed.and_then(|operation| operation.returned).or(last);
            let (kind, source) = if is_linearizability {
                (FailureKind::Linearizability, "Herlihy and Wing 1990, section 2")
            } else {
                (FailureKind::History, "docs/learn/consistency.md")
            };
            Judgement::Violated(Box::new(Failure {
                facts,
                event: moment.and_then(|moment| moment.event).unwrap_or(0),
                time_ns: moment.map_or(0, |moment| moment.time),
                picture: Some(names.diagram(&explanation, &[])),
                explanation: Some(Arc::new((Explanation::clone(&explanation), names))),
                ..Failure::new(kind, explanation.rule, source)
            }))
        }
    }
}

/// The history in the file format that `orrery check` reads, without operations whose kinds are in `administrative`.
///
/// An operation such as `Put { key, value }` becomes the function `put` with that key and value. An operation with more
/// fields has them in a map, except for a comparison, which has `[expected new]`. A response such as `Value(v)` becomes
/// `v`, and one without content becomes nothing.
pub(crate) fn records<P: Protocol>(
    history: &Sequence<HistoryEntry<P>>,
    administrative: &[&str],
) -> Vec<Record> {
    let mut writer = RecordWriter::default();
    history.iter().filter_map(|entry| writer.record(entry, administrative)).collect()
}

/// Converts entries to records one by one.
#[derive(Default)]
pub(crate) struct RecordWriter {
    passed_over: BTreeSet<OperationId>,
    /// The function and key of each open operation.
    asked: BTreeMap<OperationId, (String, Option<record::Value>)>,
    order: InOrder,
    written: u32,
}

impl RecordWriter {
    /// The entry as a record; `None` if it belongs to an administrative operation.
    pub(crate) fn record<P: Protocol>(
        &mut self,
        entry: &HistoryEntry<P>,
        administrative: &[&str],
    ) -> Option<Record> {
        if self.passed_over.contains(&entry.operation) {
            return None;
        }
        let (kind, value) = match &entry.what {
            HistoryKind::Invoke(operation) => {
                let operation = Value::of(operation);
                if operation.kind().is_some_and(|kind| administrative.contains(&kind)) {
                    self.passed_over.insert(entry.operation);
                    return None;
                }
                let (function, key, value) = asked(&operation);
                self.asked.insert(entry.operation, (function, key));
                (RecordKind::Invoke, value)
            }
            HistoryKind::Ok(output) => (RecordKind::Ok, answer(&Value::of(output))),
            HistoryKind::Fail => (RecordKind::Fail, record::Value::Nil),
            HistoryKind::Info => (RecordKind::Info, record::Value::Nil),
        };
        let (function, key) = self.asked.get(&entry.operation).cloned().unwrap_or_default();
        self.written += 1;
        Some(Record {
            place: Place { line: self.written, column: 1 },
            process: u64::from(entry.process.0),
            kind,
            function,
            key,
            value,
            time: self.order.time(entry),
            clock: Clock::Nanoseconds,
            node: entry.node.map(|node| node.0),
            event: Some(entry.event),
            commit: None,
            error: None,
        })
    }
}

/// Converts the history to the checker's format.
fn convert<P: Protocol>(
    history: &Sequence<HistoryEntry<P>>,
    administrative: &[&str],
) -> Result<History<kv::Input, kv::Output>, String> {
    let mut entries = Vec::with_capacity(history.len());
    let (mut passed_over, mut order) = (BTreeSet::new(), InOrder::default());
    for entry in history {
        entries.extend(converted(entry, administrative, &mut passed_over, &mut order)?);
    }
    History::from_entries(entries).map_err(|error| error.to_string())
}

/// Assigns times to the entries of a history. An operation that was invoked after the response to another one gets a
/// later time, even if no time passed in between. Otherwise the checker would consider the two concurrent.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct InOrder {
    /// The time of the last entry.
    last: u64,
    /// The time of the last response.
    answered: Option<u64>,
}

impl InOrder {
    fn time<P: Protocol>(&mut self, entry: &HistoryEntry<P>) -> u64 {
        let is_asked = matches!(entry.what, HistoryKind::Invoke(_));
        let after = self.answered.filter(|_| is_asked).map_or(0, |answered| answered + 1);
        self.last = self.last.max(after).max(entry.time.as_nanos());
        if !is_asked {
            self.answered = Some(self.last);
        }
        self.last
    }
}

/// Converts an entry to the checker's format. Returns `None` if its operation is ignored, and records that in
/// `passed_over`.
fn converted<P: Protocol>(
    entry: &HistoryEntry<P>,
    administrative: &[&str],
    passed_over: &mut BTreeSet<OperationId>,
    order: &mut InOrder,
) -> Result<Option<Entry<kv::Input, kv::Output>>, String> {
    if passed_over.contains(&entry.operation) {
        return Ok(None);
    }
    let kind = match &entry.what {
        HistoryKind::Invoke(operation) => {
            let operation = Value::of(operation);
            if operation.kind().is_some_and(|kind| administrative.contains(&kind)) {
                passed_over.insert(entry.operation);
                return Ok(None);
            }
            EntryKind::Invoke(input(operation)?)
        }
        HistoryKind::Ok(output) => EntryKind::Ok(self::output(Value::of(output))?),
        HistoryKind::Fail => EntryKind::Fail,
        HistoryKind::Info => EntryKind::Info,
    };
    let process = ProcessId(u64::from(entry.process.0));
    let operation = orrery_check::OperationId(number(entry.operation));
    let time = order.time(entry);
    let made = Entry::new(process, operation, time, kind).at_event(entry.event);
    Ok(Some(match entry.node {
        Some(node) => made.on_node(node.0),
        None => made,
    }))
}

fn text(operation: &mut Value, field: &str) -> Result<String, String> {
    operation.take_field(field).map(Value::into_text).ok_or_else(|| {
        let kind = operation.kind().unwrap_or("operation");
        format!("`{kind}` has no `{field}`, as an operation of a key-value store has")
    })
}

fn input(mut operation: Value) -> Result<kv::Input, String> {
    let asked = &mut operation;
    Ok(match asked.kind() {
        Some("Get") => kv::Input::Get { key: text(asked, "key")? },
        Some("Put") => kv::Input::Put { key: text(asked, "key")?, value: text(asked, "value")? },
        Some("Append") => {
            kv::Input::Append { key: text(asked, "key")?, value: text(asked, "value")? }
        }
        Some("Delete") => kv::Input::Delete { key: text(asked, "key")? },
        Some("Cas") => {
            let expected = asked.take_field("expected").filter(|value| *value != Value::Null);
            let expected = expected.map(Value::into_text);
            kv::Input::Cas { key: text(asked, "key")?, expected, new: text(asked, "new")? }
        }
        _ => {
            return Err(format!(
                "`{operation}` is not an operation of a key-value store: use Get, Put, Append, Cas or Delete"
            ));
        }
    })
}

fn output(output: Value) -> Result<kv::Output, String> {
    let (kind, inner) = match output {
        Value::Variant(kind, inner) => (Some(kind), *inner),
        other => (None, other),
    };
    Ok(match (kind, inner) {
        (Some("Written"), _) => kv::Output::Written,
        (Some("Value"), Value::Null) => kv::Output::Value(None),
        (Some("Value"), value) => kv::Output::Value(Some(value.into_text())),
        (Some("Swapped"), Value::Bool(truth)) => kv::Output::Swapped(truth),
        (Some("Deleted"), Value::Bool(truth)) => kv::Output::Deleted(truth),
        (kind, inner) => {
            let output = match kind {
                Some(kind) => Value::Variant(kind, Box::new(inner)),
                None => inner,
            };
            return Err(format!(
                "`{output}` is not an output of a key-value store: use Written, Value, Swapped or Deleted"
            ));
        }
    })
}
