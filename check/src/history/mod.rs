//! The operations that the clients of a system invoked, and how each of them returned.
//!
//! There are four kinds of entry:
//!
//! - *invoke*: a process invokes an operation. A process has at most one operation open.
//! - *ok*: the operation took effect exactly once between its invocation and this entry.
//! - *fail*: the operation certainly did not happen and never will.
//! - *info*: the outcome is unknown. The operation may take effect at any time after its
//!   invocation, or never. The process ends here. Its client continues under a new process id.
//!
//! An operation that is still open at the end of the history is treated like one that ended in *info*.
//!
//! Intervals are closed: of two entries at the same time, an invocation counts as earlier than a
//! response. So operations of different processes that touch in one instant are concurrent.
//! Operations of the same process are never concurrent: they keep their order even at equal times.

mod builder;

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use thiserror::Error;

pub use builder::HistoryBuilder;

/// A sequential client thread: it has at most one operation open. Prints as `p3`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ProcessId(pub u64);

/// Links an invocation to its response. It is unique within a history. Prints as `o7`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct OperationId(pub u64);

impl fmt::Display for ProcessId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "p{}", self.0)
    }
}

impl fmt::Debug for ProcessId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

impl fmt::Display for OperationId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "o{}", self.0)
    }
}

impl fmt::Debug for OperationId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")
    }
}

impl From<u64> for ProcessId {
    fn from(id: u64) -> Self {
        Self(id)
    }
}

/// The unit of the times of a history.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Clock {
    /// Nanoseconds since the start of the run.
    #[default]
    Nanoseconds,
    /// There was no clock. The entries are counted, from 0.
    Entries,
}

impl Clock {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde asks so")]
    fn is_real(&self) -> bool {
        *self == Self::Nanoseconds
    }
}

/// The kind of an entry, with its input or output.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum EntryKind<I, O> {
    /// The process invokes this operation.
    Invoke(I),
    /// The operation took effect, with this result.
    Ok(O),
    /// The operation certainly did not take effect.
    Fail,
    /// The operation may take effect at any time after its invocation, or never.
    Info,
}

/// One entry of a history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry<I, O> {
    /// The process that invokes the operation or receives its response.
    pub process: ProcessId,
    /// The operation that is invoked or that returns.
    pub operation: OperationId,
    /// The time of the entry, in the unit of `clock`. It is never less than that of the entry before.
    pub time: u64,
    /// The unit of `time`.
    #[serde(default, skip_serializing_if = "Clock::is_real")]
    pub clock: Clock,
    /// The kind of the entry, with its input or output.
    pub kind: EntryKind<I, O>,
    /// The node that received the request or that answered, if known.
    pub node: Option<u32>,
    /// The number of the event in a recording that caused this entry, if there is one.
    pub event: Option<u64>,
    /// The operation's position in the commit order that the system reported, such as a revision
    /// or a log index. If several entries of an operation report one, the last counts.
    pub commit: Option<u64>,
}

impl<I, O> Entry<I, O> {
    /// Returns an entry without a link to a node or to a recording. `time` is in nanoseconds.
    pub fn new(
        process: impl Into<ProcessId>,
        operation: OperationId,
        time: u64,
        kind: EntryKind<I, O>,
    ) -> Self {
        Self {
            process: process.into(),
            operation,
            time,
            clock: Clock::Nanoseconds,
            kind,
            node: None,
            event: None,
            commit: None,
        }
    }

    /// Returns the same entry, at this node.
    pub fn on_node(self, node: u32) -> Self {
        Self { node: Some(node), ..self }
    }

    /// Returns the same entry, caused by this event of a recording.
    pub fn at_event(self, event: u64) -> Self {
        Self { event: Some(event), ..self }
    }

    /// Returns the same entry, with the operation's position in the commit order that the system reported.
    pub fn committed_at(self, commit: u64) -> Self {
        Self { commit: Some(commit), ..self }
    }
}

/// When an operation was invoked or returned: its place in the history and in the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Moment {
    /// The time, in the unit of `clock`.
    pub time: u64,
    /// The unit of `time`.
    #[serde(default, skip_serializing_if = "Clock::is_real")]
    pub clock: Clock,
    /// The index of the entry in the history, from 0.
    pub position: usize,
    /// The node that received the request or that answered, if known.
    pub node: Option<u32>,
    /// The number of the event in a recording, if there is one.
    pub event: Option<u64>,
}

/// How an operation ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Outcome<O> {
    /// It took effect, with this result.
    Ok(O),
    /// It certainly did not take effect.
    Fail,
    /// The client gave up. The operation may take effect at any time after its invocation, or never.
    Info,
    /// It was still open at the end of the history. It is judged like `Info`.
    Open,
}

/// An invocation together with its response.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Operation<I, O> {
    /// The id of the operation, unique within the history.
    pub id: OperationId,
    /// The process that invoked it.
    pub process: ProcessId,
    /// The arguments of the invocation.
    pub input: I,
    /// How it ended.
    pub outcome: Outcome<O>,
    /// When it was invoked.
    pub invoked: Moment,
    /// When it returned. For `Info`, this is when the client gave up. `None` only for `Open`.
    pub returned: Option<Moment>,
    /// Its position in the commit order that the system reported, if known.
    pub commit: Option<u64>,
}

impl<I, O> Operation<I, O> {
    /// Returns the result, if the operation is known to have taken effect.
    pub fn output(&self) -> Option<&O> {
        match &self.outcome {
            Outcome::Ok(output) => Some(output),
            Outcome::Fail | Outcome::Info | Outcome::Open => None,
        }
    }

    /// Returns the end of the interval in which the operation took effect, if it is known to have done so.
    pub fn completed(&self) -> Option<Moment> {
        self.output().and(self.returned)
    }

    /// Whether the operation certainly did not take effect.
    pub fn is_failed(&self) -> bool {
        matches!(self.outcome, Outcome::Fail)
    }
}

/// Why a sequence of entries cannot be a history.
///
/// `position` is the index of the refused entry, from 0.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum HistoryError {
    /// The times of the entries must not decrease.
    #[error("entry {position}: time {time} is before {previous}, the time of the entry before it")]
    TimeGoesBack {
        /// The refused entry.
        position: usize,
        /// Its time in nanoseconds.
        time: u64,
        /// The time of the entry before it, in nanoseconds.
        previous: u64,
    },
    /// A process has at most one operation open.
    #[error("entry {position}: {process} invokes {operation} while its {open} is still open")]
    InvokeWhileOpen {
        /// The refused entry.
        position: usize,
        /// The process that invokes.
        process: ProcessId,
        /// The operation that is invoked.
        operation: OperationId,
        /// The operation that has not returned yet.
        open: OperationId,
    },
    /// An operation id names a single operation.
    #[error("entry {position}: {operation} was invoked before; every invocation needs its own id")]
    OperationReused {
        /// The refused entry.
        position: usize,
        /// The id that was used before.
        operation: OperationId,
    },
    /// A response needs an open operation with the same process and id.
    #[error("entry {position}: {operation} returns to {process}, which has not invoked it")]
    ReturnWithoutInvoke {
        /// The refused entry.
        position: usize,
        /// The process that would receive the response.
        process: ProcessId,
        /// The operation that returns.
        operation: OperationId,
    },
    /// An operation returns only once.
    #[error("entry {position}: {operation} of {process} has already returned")]
    ReturnTwice {
        /// The refused entry.
        position: usize,
        /// The process of the operation.
        process: ProcessId,
        /// The operation that returns again.
        operation: OperationId,
    },
    /// A process ends with an unknown outcome. Its client continues under a new id.
    #[error(
        "entry {position}: {process} ended with the unknown outcome of {ended}; \
             what its client does next needs a new process id"
    )]
    ProcessAfterInfo {
        /// The refused entry.
        position: usize,
        /// The process that acts after its end.
        process: ProcessId,
        /// The operation whose outcome is unknown.
        ended: OperationId,
    },
}

/// A well-formed history. Its operations are in the order of their invocations.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct History<I, O> {
    operations: Vec<Operation<I, O>>,
    index: BTreeMap<OperationId, usize>,
}

impl<I, O> History<I, O> {
    /// Builds a history from entries in the order of their times. Without entries the history is
    /// [empty](Self::is_empty), which is not an error: checkers return *unknown* for it.
    /// [Readers of files](crate::formats::read) do refuse a file without an operation.
    ///
    /// # Errors
    /// Returns an error for the first entry that cannot follow those before it.
    pub fn from_entries(
        entries: impl IntoIterator<Item = Entry<I, O>>,
    ) -> Result<Self, HistoryError> {
        let entries = entries.into_iter();
        // Most operations have two entries.
        let mut builder = HistoryBuilder::with_room(entries.size_hint().0 / 2);
        for entry in entries {
            builder.push(entry)?;
        }
        Ok(builder.finish())
    }

    /// Returns all operations, in the order of their invocations.
    pub fn operations(&self) -> &[Operation<I, O>] {
        &self.operations
    }

    /// Returns the operation with this id.
    pub fn operation(&self, id: OperationId) -> Option<&Operation<I, O>> {
        self.index.get(&id).map(|&index| &self.operations[index])
    }

    /// Returns the entries from which this history was built, in order. They borrow the arguments and results.
    pub fn entries(&self) -> Vec<Entry<&I, &O>> {
        let mut entries = Vec::with_capacity(2 * self.operations.len());
        for operation in &self.operations {
            entries.push((operation.invoked, operation, EntryKind::Invoke(&operation.input)));
            let kind = match &operation.outcome {
                Outcome::Ok(output) => EntryKind::Ok(output),
                Outcome::Fail => EntryKind::Fail,
                Outcome::Info => EntryKind::Info,
                Outcome::Open => continue,
            };
            entries.extend(operation.returned.map(|moment| (moment, operation, kind)));
        }
        entries.sort_by_key(|(moment, ..)| moment.position);
        let entry = |(at, operation, kind): (Moment, &Operation<I, O>, _)| Entry {
            process: operation.process,
            operation: operation.id,
            time: at.time,
            clock: at.clock,
            kind,
            node: at.node,
            event: at.event,
            commit: operation.commit,
        };
        entries.into_iter().map(entry).collect()
    }

    /// Returns the number of operations.
    pub fn len(&self) -> usize {
        self.operations.len()
    }

    /// Whether the history has no operations. Such a history proves nothing: checkers return *unknown*.
    pub fn is_empty(&self) -> bool {
        self.operations.is_empty()
    }
}
