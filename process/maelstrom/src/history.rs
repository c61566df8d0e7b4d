//! The history that clients observed, and the finding of a checker.

use std::sync::Arc;

use crate::Json;

/// When an operation was invoked or ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Moment {
    /// The time in nanoseconds.
    pub time: u64,
    /// The number of the event.
    pub event: u64,
    /// The place in the history. Entries are ordered by it alone, since many share a time and an
    /// event.
    pub position: usize,
}

/// A request of a client, and its outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    /// The client that sent the request.
    pub client: u32,
    /// The node that received the request. `None` if that is not known, as in Maelstrom's files.
    pub node: Option<u32>,
    /// The request, after [`Test::complete`](crate::Test::complete).
    pub request: Arc<Json>,
    /// When the client sent the request.
    pub invoked: Moment,
    /// When the reply came or the client gave up. `None` if the operation is still open.
    pub ended: Option<Moment>,
    /// The outcome of the operation.
    pub outcome: Outcome,
}

impl Operation {
    /// Returns the node that received the request, as messages name it.
    pub(crate) fn server(&self) -> String {
        self.node.map_or_else(|| String::from("a node"), |node| format!("n{node}"))
    }

    /// Returns the reply, or null if the outcome is not ok.
    pub(crate) fn reply(&self) -> &Json {
        if let Outcome::Ok(reply) = &self.outcome { reply } else { &Json::Null }
    }

    pub(crate) fn is_ok(&self) -> bool {
        matches!(self.outcome, Outcome::Ok(_))
    }

    pub(crate) fn is_failed(&self) -> bool {
        matches!(self.outcome, Outcome::Fail)
    }

    /// Returns the last entry that the operation has in the history.
    pub(crate) fn end(&self) -> Moment {
        self.ended.unwrap_or(self.invoked)
    }

    /// Whether this operation was acknowledged before `other` was invoked.
    pub(crate) fn precedes(&self, other: &Self) -> bool {
        self.is_ok() && self.end().position < other.invoked.position
    }

    /// Whether this operation was invoked before `other` ended.
    pub(crate) fn may_reach(&self, other: &Self) -> bool {
        self.invoked.position < other.end().position
    }
}

/// How an operation ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The node gave this reply. It may be an error that [is a response](crate::Test::is_answer).
    Ok(Arc<Json>),
    /// The operation did not take effect and never will.
    Fail,
    /// The operation may take effect at any time after its invocation, or never.
    Unknown,
}

/// How much of a run a history covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extent {
    /// The run may continue. Only safety is judged.
    Prefix,
    /// The run has ended.
    Whole {
        /// The time of the last fault or heal, or 0 without faults. `None` if a fault is still
        /// active.
        healed_at: Option<u64>,
    },
}

/// Whether a history satisfies the rules of its workload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Finding {
    /// The history satisfies all rules.
    Holds,
    /// The history violates a rule.
    Violated(Violation),
    /// The history is inconclusive. The text says why, and what to change.
    Unknown(String),
}

/// A wrong reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The rule, such as `no lost messages`. It does not depend on the history.
    pub rule: String,
    /// A description of the violation, the wrong reply, and the operations that it contradicts.
    pub facts: Vec<String>,
    /// The moment of the wrong reply.
    pub at: Moment,
    /// The operations that contradict each other, drawn as lanes.
    pub picture: Option<String>,
}
