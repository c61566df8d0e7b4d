//! Converts records to Jepsen's form, which has the argument and the result of an operation in one value.
//!
//! The value of a completed operation describes its effect. Knossos uses this as the value of the
//! invocation, too. A failed operation has the value of its invocation, and so does one of unknown
//! outcome. A comparison that did not swap has failed.

use std::borrow::Cow;
use std::collections::BTreeMap;

use crate::record::{Record, RecordKind, Value};

/// The field that stores a result which this value cannot express.
pub(super) const ANSWER: &str = "orrery/answer";

/// An entry in Jepsen's form.
pub(super) struct Entry<'r> {
    pub(super) record: &'r Record,
    pub(super) kind: RecordKind,
    pub(super) function: &'r str,
    pub(super) value: Cow<'r, Value>,
    /// The result, if the other fields do not show it.
    pub(super) answer: Option<&'r Value>,
}

/// The functions of a key-value store. The second name is that of the same function on a register
/// of Knossos, if it has one.
const STORE: [(&str, &str); 5] =
    [("put", "write"), ("get", "read"), ("cas", "cas"), ("append", "append"), ("delete", "delete")];
/// Functions that change nothing. Their value needs only the result.
const QUESTIONS: [&str; 6] = ["get", "read", "r", "contains", "final-read", TRANSACTION];
const COMPARISONS: [&str; 3] = ["cas", "compare-and-set", "compare-and-swap"];
const TRANSACTION: &str = "txn";

/// Converts records to Jepsen's form.
pub(super) fn entries<'r>(
    records: impl IntoIterator<Item = &'r Record>,
) -> impl Iterator<Item = Entry<'r>> {
    let records: Vec<&Record> = records.into_iter().collect();
    let called = |function: &str| STORE.iter().find(|(name, _)| *name == function);
    let is_store = records.iter().all(|one| one.key.is_some() && called(&one.function).is_some());
    let mut open = BTreeMap::new();
    records.into_iter().map(move |record| {
        let asked = match record.kind {
            RecordKind::Invoke => {
                open.insert(record.process, record);
                None
            }
            RecordKind::Ok | RecordKind::Fail | RecordKind::Info => open.remove(&record.process),
        };
        let (kind, value, answer) = match asked {
            Some(asked) => completed(record, asked),
            None => (record.kind, &record.value, None),
        };
        let function = called(&record.function).filter(|_| is_store);
        let function = function.map_or(&*record.function, |(_, called)| called);
        let value = if function == TRANSACTION { steps(value) } else { Cow::Borrowed(value) };
        Entry { record, kind, function, value, answer }
    })
}

/// Returns the kind and the value of a response, and its result if these do not show it.
fn completed<'r>(
    record: &'r Record,
    asked: &'r Record,
) -> (RecordKind, &'r Value, Option<&'r Value>) {
    let argument = &asked.value;
    let is_comparison = COMPARISONS.contains(&&*asked.function);
    let answer = if is_comparison { record.value.outcome() } else { &record.value };
    match (record.kind, answer) {
        (RecordKind::Fail, _) | (RecordKind::Info, Value::Nil) => (record.kind, argument, None),
        (RecordKind::Ok, _) if argument.is_nil() || QUESTIONS.contains(&&*asked.function) => {
            (record.kind, answer, None)
        }
        (RecordKind::Ok, Value::Bool(true)) if is_comparison => (record.kind, argument, None),
        (RecordKind::Ok, Value::Bool(false)) if is_comparison => {
            (RecordKind::Fail, argument, Some(answer))
        }
        (RecordKind::Ok, Value::Bool(_)) => (record.kind, argument, Some(answer)),
        (RecordKind::Ok, Value::Nil) => {
            // An argument that is true or false would be mistaken for a result.
            let is_told = !matches!(argument, Value::Bool(_));
            (record.kind, argument, (!is_told).then_some(answer))
        }
        _ => (record.kind, answer, None),
    }
}

/// Returns a transaction whose steps are named by keywords, as Elle requires.
fn steps(value: &Value) -> Cow<'_, Value> {
    let step = |step: &Value| match step.list() {
        Some([Value::Text(name), rest @ ..]) => {
            let name = std::iter::once(Value::Keyword(name.clone()));
            Value::List(name.chain(rest.iter().cloned()).collect())
        }
        _ => step.clone(),
    };
    match value.list() {
        Some(list) => Cow::Owned(Value::List(list.iter().map(step).collect())),
        None => Cow::Borrowed(value),
    }
}
