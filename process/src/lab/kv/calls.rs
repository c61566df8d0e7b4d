//! The history of calls into the solution.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Write};

use orrery_sim::{EventTime, SimTime};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::lab::server::Note;

/// A function of the lab's interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::lab) enum Method {
    MakeClerk,
    Get,
    Put,
    Append,
    Acquire,
    Release,
    InitConfig,
    InitController,
    Query,
    ChangeConfigTo,
}

/// The start of a call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::lab) struct Invocation {
    pub call: u64,
    pub client: u64,
    pub method: Method,
    pub key: Option<String>,
    pub shard: Option<u64>,
    /// No value contains another. Only [twins](Call::is_twin_of) have the same.
    pub value: Option<String>,
    pub version: Option<i64>,
    /// The number of the new configuration, and how it differs.
    pub configuration: Option<i64>,
    pub joining: Option<u64>,
    pub leaving: Option<u64>,
}

/// What a call returns.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::lab) struct Response {
    pub call: u64,
    pub value: Option<String>,
    pub version: Option<i64>,
    /// The `rpc.Err` of the labs since 2025.
    pub status: Option<String>,
    pub configuration: Option<i64>,
}

#[derive(Clone, Copy, Serialize)]
pub(super) struct Stamp {
    /// It orders invocations and responses, of which one event can have several.
    pub order: u64,
    pub time: SimTime,
    #[serde(skip)]
    event: u64,
}

impl Stamp {
    const fn when(self) -> EventTime {
        EventTime::new(self.event, self.time)
    }
}

#[derive(Clone, Serialize)]
pub(super) struct Call {
    pub invocation: Invocation,
    pub invoked: Stamp,
    pub returned: Option<(Response, Stamp)>,
    /// The indexes of the applied entries that have its value.
    pub indexes: BTreeSet<i64>,
}

#[derive(Clone, Default, Serialize)]
pub(super) struct Calls {
    all: BTreeMap<u64, Call>,
    /// The call that each client waits for.
    open: BTreeMap<u64, u64>,
    /// The call that writes each value.
    writers: BTreeMap<String, u64>,
    order: u64,
}

impl Calls {
    /// Returns the call that this note completes, if any.
    pub(super) fn observe(&mut self, note: &Note, when: EventTime) -> Option<Call> {
        self.order += 1;
        let stamp = Stamp { order: self.order, time: when.time(), event: when.number() };
        match note {
            Note::Invoked(invocation) => {
                let number = invocation.call;
                self.open.insert(invocation.client, number);
                self.writers.extend(invocation.value.clone().map(|value| (value, number)));
                let invocation = Invocation::clone(invocation);
                let call =
                    Call { invocation, invoked: stamp, returned: None, indexes: BTreeSet::new() };
                self.all.insert(number, call);
            }
            Note::Returned(response) => {
                let call = self.all.get_mut(&response.call)?;
                self.open.remove(&call.invocation.client);
                call.returned = Some((response.clone(), stamp));
                return Some(call.clone());
            }
            Note::Replaced { client } => _ = self.open.remove(client),
            Note::Applied { index, command } => {
                let writer = self.writer_of(command)?;
                // A slow server applies the first of two equal writes after the second has begun.
                let is_of_twin = |twin: &Call| {
                    twin.is_twin_of(&self.all[&writer]) && twin.indexes.contains(index)
                };
                if self.all.values().any(is_of_twin) {
                    return None;
                }
                self.all.get_mut(&writer)?.indexes.insert(*index);
            }
            _ => {}
        }
        None
    }

    /// The call whose value is in a command.
    pub(super) fn writer_of(&self, command: &Json) -> Option<u64> {
        match command {
            Json::String(text) => self.writers.get(text).copied(),
            Json::Array(items) => items.iter().find_map(|item| self.writer_of(item)),
            Json::Object(fields) => fields.values().find_map(|field| self.writer_of(field)),
            _ => None,
        }
    }

    pub(super) fn get(&self, number: u64) -> Option<&Call> {
        self.all.get(&number)
    }

    /// All calls, in the order of their invocations.
    pub(super) fn iter(&self) -> impl DoubleEndedIterator<Item = &Call> {
        self.all.values()
    }

    pub(super) fn open(&self) -> impl Iterator<Item = &Call> {
        self.open.values().map(|number| &self.all[number])
    }

    pub(super) fn with_key_of(&self, call: &Call) -> Vec<&Call> {
        self.iter().filter(|other| other.invocation.key == call.invocation.key).collect()
    }
}

impl Call {
    pub(super) fn is(&self, method: Method) -> bool {
        self.invocation.method == method
    }

    pub(super) fn response(&self) -> Option<&Response> {
        self.returned.as_ref().map(|(response, _)| response)
    }

    pub(super) fn status(&self) -> Option<&str> {
        self.response()?.status.as_deref()
    }

    /// The value that it has returned.
    pub(super) fn read(&self) -> Option<&str> {
        self.response()?.value.as_deref()
    }

    /// How often its result contains the value of `write`.
    pub(super) fn occurrences_of(&self, write: &Self) -> usize {
        let values = self.read().zip(write.invocation.value.as_deref());
        values.map_or(0, |(read, written)| read.matches(written).count())
    }

    /// Whether it is another write with the same value.
    pub(super) fn is_twin_of(&self, other: &Self) -> bool {
        self.invocation.call != other.invocation.call
            && self.invocation.value.is_some()
            && self.invocation.value == other.invocation.value
    }

    pub(super) fn is_successful_write(&self) -> bool {
        self.invocation.value.is_some()
            && self.returned.is_some()
            && matches!(self.status(), None | Some("OK"))
    }

    /// Whether it returned before `other` began.
    pub(super) fn precedes(&self, other: &Self) -> bool {
        self.returned.as_ref().is_some_and(|(_, stamp)| stamp.order < other.invoked.order)
    }

    /// The words with which its fact begins.
    pub(super) fn citation(&self) -> String {
        format!("{} at {}", self.invocation, self.invoked.time)
    }

    pub(super) fn fact(&self) -> String {
        let mut fact = format!("{} at {}", self.invocation, self.invoked.when());
        match &self.returned {
            Some((response, stamp)) => _ = write!(fact, "; it {response} at {}", stamp.when()),
            None => fact.push_str("; it has not returned"),
        }
        if self.indexes.len() > 1 {
            let indexes: Vec<_> = self.indexes.iter().map(i64::to_string).collect();
            let _ = write!(fact, "; the log has it at indexes {}", indexes.join(" and "));
        }
        fact
    }
}

impl fmt::Display for Invocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let arguments = [
            self.key.as_ref().map(|key| format!("{key:?}")),
            self.value.as_ref().map(|value| format!("{value:?}")),
            self.version.map(|version| format!("version {version}")),
            self.configuration.map(|number| format!("configuration {number}")),
            self.joining.map(|gid| format!("group {gid} joins")),
            self.leaving.map(|gid| format!("group {gid} leaves")),
        ];
        let arguments: Vec<_> = arguments.into_iter().flatten().collect();
        write!(f, "client {} calls {:?}({})", self.client, self.method, arguments.join(", "))
    }
}

impl fmt::Display for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let status = self.status.as_deref();
        let results = [
            self.value.as_ref().map(|value| format!(" {value:?}")),
            self.version.map(|version| format!(" version {version}")),
            self.configuration.map(|number| format!(" configuration {number}")),
            status.map(|it| format!(" {}", if it.is_empty() { "an empty Err" } else { it })),
        ];
        write!(f, "returns{}", results.into_iter().flatten().collect::<Vec<_>>().join(","))
    }
}
