//! Checks `lin-kv`. It needs its own model, since a `cas` can fail in two ways. The model `kv` of `orrery-check`
//! cannot say that a key exists and has another value.

use std::borrow::Cow;

use orrery_check::linearizability::Detail;
use orrery_check::record::RecordKind;
use orrery_check::{
    Budget, Entry, EntryKind, HistoryBuilder, Model, OperationId, ProcessId, linearizability,
};

use crate::json::{Atom, brief, canonical, kind};
use crate::schema::KEY_DOES_NOT_EXIST;
use crate::{Finding, Json, Operation, Test};

use super::{Checked, bridge};

struct Store;

#[derive(Clone, Debug, PartialEq)]
struct Input {
    key: String,
    action: Action,
}

#[derive(Clone, Debug, PartialEq)]
enum Action {
    Read,
    Write(Atom),
    Cas { from: Atom, to: Atom },
}

#[derive(Clone, Debug, PartialEq)]
enum Output {
    Value(Atom),
    Written,
    Missing,
    Mismatch,
}

impl Model for Store {
    type State = Option<Atom>;
    type Input = Input;
    type Output = Output;

    fn initial(&self) -> Option<Atom> {
        None
    }

    fn step(
        &self,
        state: &Option<Atom>,
        input: &Input,
        output: Option<&Output>,
    ) -> Option<Option<Atom>> {
        let (right, next) = match (&input.action, state) {
            (Action::Write(value), _) => (Output::Written, Some(value)),
            (_, None) => (Output::Missing, None),
            (Action::Read, Some(value)) => (Output::Value(value.clone()), Some(value)),
            (Action::Cas { from, to }, Some(value)) if from == value => (Output::Written, Some(to)),
            (Action::Cas { .. }, Some(value)) => (Output::Mismatch, Some(value)),
        };
        output.is_none_or(|output| *output == right).then(|| next.cloned())
    }

    fn key<'a>(&self, input: &'a Input) -> Option<Cow<'a, str>> {
        Some(Cow::Borrowed(&input.key))
    }

    fn is_pure(&self, input: &Input, output: Option<&Output>) -> bool {
        match &input.action {
            Action::Read => true,
            Action::Write(_) => false,
            Action::Cas { from, to } => {
                from == to || matches!(output, Some(Output::Missing | Output::Mismatch))
            }
        }
    }

    fn may_see(
        &self,
        reader: &Input,
        reply: Option<&Output>,
        writer: &Input,
        _: Option<&Output>,
        _: bool,
    ) -> Option<bool> {
        let (Action::Write(left) | Action::Cas { to: left, .. }) = &writer.action else {
            return Some(false);
        };
        Some(match (&reader.action, reply) {
            (Action::Read, Some(Output::Value(found))) => found == left,
            (Action::Cas { from, .. }, Some(Output::Mismatch)) => from != left,
            (Action::Cas { from, .. }, Some(Output::Written) | None) => from == left,
            _ => false,
        })
    }

    fn describe_action(&self, input: &Input, output: Option<&Output>) -> Option<String> {
        let key = brief(&input.key);
        Some(match (&input.action, output) {
            (Action::Write(value), Some(Output::Written)) => format!("wrote key {key} = {value}"),
            (Action::Write(value), None) => format!("tried to write key {key} = {value}"),
            (Action::Read, Some(Output::Value(value))) => format!("read key {key} = {value}"),
            (_, Some(Output::Missing)) => format!("was told that key {key} does not exist"),
            (Action::Cas { from, to }, _) => {
                let verb = match output {
                    Some(Output::Written) => "changed",
                    Some(_) => "could not change",
                    None => "tried to change",
                };
                format!("{verb} key {key} from {from} to {to}")
            }
            _ => return None,
        })
    }

    fn describe_expected(&self, state: &Option<Atom>, input: &Input) -> Option<String> {
        Some(match (&input.action, state) {
            (Action::Write(_), _) => "write_ok".to_owned(),
            (_, None) => format!("error {KEY_DOES_NOT_EXIST} (the key does not exist)"),
            (Action::Read, Some(value)) => value.to_string(),
            (Action::Cas { from, .. }, Some(value)) => {
                let result = if from == value { "a change" } else { "no change" };
                format!("{result} (the value was {value})")
            }
        })
    }

    fn replaces(&self, input: &Input, output: Option<&Output>) -> bool {
        matches!(input.action, Action::Write(_)) || output == Some(&Output::Written)
    }
}

fn input(request: &Json) -> Input {
    let field = |name| Atom::of(&request[name]);
    let action = match kind(request) {
        "write" => Action::Write(field("value")),
        "cas" => Action::Cas { from: field("from"), to: field("to") },
        _ => Action::Read,
    };
    Input { key: canonical(&request["key"]), action }
}

/// Returns the output that a reply stands for. Under Maelstrom's rules, null carries no information
/// about the key.
fn output(test: &Test, reply: &Json) -> Option<Output> {
    match kind(reply) {
        "error" if reply["code"] == KEY_DOES_NOT_EXIST => Some(Output::Missing),
        "error" => Some(Output::Mismatch),
        "read_ok" if test.as_maelstrom && reply["value"].is_null() => None,
        "read_ok" => Some(Output::Value(Atom::of(&reply["value"]))),
        _ => Some(Output::Written),
    }
}

pub(super) fn check(test: &Test, history: &[Operation]) -> Checked {
    let mut builder = HistoryBuilder::new();
    for bridge::Entry { index, process, time, kind } in bridge::entries(history) {
        let kind = match kind {
            RecordKind::Invoke => EntryKind::Invoke(input(&history[index].request)),
            RecordKind::Ok => {
                output(test, history[index].reply()).map_or(EntryKind::Fail, EntryKind::Ok)
            }
            RecordKind::Fail => EntryKind::Fail,
            RecordKind::Info => EntryKind::Info,
        };
        let entry = Entry::new(ProcessId(process), OperationId(index as u64), time, kind);
        builder.push(entry).map_err(|error| Finding::Unknown(error.to_string()))?;
    }
    let examined =
        linearizability::examine(&builder.finish(), &Store, Budget::default(), Detail::Explanation);
    match examined.report.finding {
        orrery_check::Finding::Holds(_) => Ok(()),
        // This may be a part of a history. `availability` asks the whole one for evidence.
        orrery_check::Finding::Unknown(why) if why.is_vacuous() => Ok(()),
        orrery_check::Finding::Unknown(why) => {
            Err(Finding::Unknown(format!("{why}: use fewer clients or more keys")))
        }
        orrery_check::Finding::Violated(explanation) => {
            let key = brief(&explanation.key.as_deref().unwrap_or_default());
            let what = match &explanation.stuck {
                Some(stuck) => format!(
                    "no order of the operations on key {key} explains the reply to {}",
                    stuck.operation
                ),
                None => format!("no order of the operations on key {key} explains their replies"),
            };
            Err(bridge::violation("linearizability", what, history, *explanation, &examined.facts))
        }
    }
}
