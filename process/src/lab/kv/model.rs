//! The sequential specification of one key, for the labs with and without versions.

use orrery_harness::check::history::{Entry, EntryKind, History, OperationId, ProcessId};
use orrery_harness::check::{Budget, Model, linearizability};

use super::calls::{Call, Invocation, Method, Response};

struct Key;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct State {
    value: String,
    /// It is 0 for a missing key, and stays 0 in the labs without versions.
    version: i64,
}

impl State {
    /// The `rpc.Err` that this call must return.
    fn status(&self, input: &Invocation) -> &'static str {
        match input.version {
            Some(version) if version == self.version => "OK",
            _ if self.version == 0 => "ErrNoKey",
            Some(_) => "ErrVersion",
            None => "OK",
        }
    }
}

impl Model for Key {
    type State = State;
    type Input = Invocation;
    type Output = Response;

    fn initial(&self) -> State {
        State::default()
    }

    fn step(&self, state: &State, input: &Invocation, output: Option<&Response>) -> Option<State> {
        if let Some(Response { value, version, status, .. }) = output {
            let is_right = value.as_ref().is_none_or(|value| *value == state.value)
                && version.is_none_or(|version| version == state.version)
                && status.as_ref().is_none_or(|status| status == state.status(input));
            if !is_right {
                return None;
            }
        }
        let value = input.value.clone().unwrap_or_default();
        Some(match (input.method, input.version) {
            (Method::Append, _) => State { value: state.value.clone() + &value, version: 0 },
            (Method::Put, None) => State { value, version: 0 },
            (Method::Put, Some(version)) if version == state.version => {
                State { value, version: version + 1 }
            }
            _ => state.clone(),
        })
    }

    fn is_pure(&self, input: &Invocation, _: Option<&Response>) -> bool {
        input.method == Method::Get
    }
}

/// Whether these calls of one key are linearizable; `None` if the search gave up.
pub(super) fn is_linearizable(calls: &[&Call]) -> Option<bool> {
    let mut entries = vec![];
    for call in calls {
        let number = call.invocation.call;
        let entry = |order, kind| Entry::new(ProcessId(number), OperationId(number), order, kind);
        entries.push(entry(call.invoked.order, EntryKind::Invoke(call.invocation.clone())));
        // Such a Put stays open, so it may take effect at any later time, or never.
        let is_unknown = call.is(Method::Put) && call.status() == Some("ErrMaybe");
        if let Some((response, stamp)) = &call.returned
            && !is_unknown
        {
            entries.push(entry(stamp.order, EntryKind::Ok(response.clone())));
        }
    }
    entries.sort_by_key(|entry| entry.time);
    let history = History::from_entries(entries).expect("each call is a process of its own");
    linearizability::decide(&history, &Key, Budget::default())
}
