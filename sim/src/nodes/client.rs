//! The engine's clients, and the history of their operations.

use std::collections::VecDeque;
use std::fmt;
use std::sync::Arc;

use crate::nodes::borrowed::HistoryRef;
use crate::nodes::node::Protocol;
use crate::randomness::law::Law;
use crate::randomness::random::Draw;
use crate::support::id::{ClientId, NodeId, OperationId, ProcessId};
use crate::time::{Duration, SimTime};

/// Returns the `number`-th operation of a client (from 1). It must be a pure function of its draws. `None` means that
/// the client is done.
pub type Generator<O> = Arc<dyn Fn(ClientId, u64, &mut Draw<'_>) -> Option<O> + Send + Sync>;

/// Completes an operation just before a client invokes it, by what the clients were answered so far. A lock is released
/// with the token that its client received, for example. It must be a pure function.
pub struct Completion<P: Protocol>(Arc<CompletionFn<P>>);

type CompletionFn<P> = dyn Fn(ClientId, <P as Protocol>::Operation, HistoryRef<'_, P>) -> <P as Protocol>::Operation
    + Send
    + Sync;

impl<P: Protocol> Completion<P> {
    /// Completes operations with `complete`.
    pub fn new(
        complete: impl Fn(ClientId, P::Operation, HistoryRef<'_, P>) -> P::Operation
        + Send
        + Sync
        + 'static,
    ) -> Self {
        Self(Arc::new(complete))
    }

    /// The operation that `client` invokes in place of `operation`.
    pub fn complete(
        &self,
        client: ClientId,
        operation: P::Operation,
        history: HistoryRef<'_, P>,
    ) -> P::Operation {
        (self.0)(client, operation, history)
    }
}

impl<P: Protocol> Clone for Completion<P> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<P: Protocol> fmt::Debug for Completion<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Completion")
    }
}

/// The behaviour that all clients of a run share. A client has one open operation at a time. Calls and responses travel
/// between a client and its node without delay, because client latency would hide anomalies.
#[derive(Clone)]
pub struct ClientSetup<P: Protocol> {
    /// The number of clients, `c1` to `cN`.
    pub count: u32,
    /// Generates the operations that clients invoke on their own. Without it, they invoke only what the plan requests.
    pub generator: Option<Generator<P::Operation>>,
    /// How long a client waits before its first operation, and between a response and the next operation.
    pub think: Law,
    /// How long a client waits for a response before it sends the same operation to the next entry node.
    pub timeout: Duration,
    /// How long after its invocation a client gives up an operation, whose outcome is then unknown.
    pub patience: Duration,
    /// How long a client waits before it follows a redirect, or before it turns to another node because the node is
    /// down.
    pub retry: Duration,
    /// The nodes that clients contact, in order. The i-th client starts with the i-th node.
    pub entries: Vec<NodeId>,
    /// From this time on, clients invoke nothing new on their own.
    pub until: SimTime,
}

impl<P: Protocol> Default for ClientSetup<P> {
    fn default() -> Self {
        Self {
            count: 0,
            generator: None,
            think: Law::default(),
            timeout: Duration::from_millis(500),
            patience: Duration::from_secs(2),
            retry: Duration::from_millis(10),
            entries: vec![],
            until: SimTime::MAX,
        }
    }
}

impl<P: Protocol> fmt::Debug for ClientSetup<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClientSetup")
            .field("count", &self.count)
            .field("think", &self.think)
            .field("timeout", &self.timeout)
            .field("entries", &self.entries)
            .finish_non_exhaustive()
    }
}

/// An operation that is waiting for its response.
#[derive(Clone, Debug)]
pub(crate) struct OpenOperation<P: Protocol> {
    pub id: OperationId,
    pub operation: P::Operation,
    /// The client's patience counts from here: from the invocation, or from the end of an absence.
    pub patient_since: SimTime,
    /// When the last attempt was sent.
    pub asked: SimTime,
    /// Whether that attempt is over, and the client waits before the next one.
    pub is_pausing: bool,
    /// Whether the client hears no response, because it has lost one.
    pub is_away: bool,
    /// How often it was sent to a node or redirected.
    pub attempt: u32,
    /// How many of the nodes that received it may have accepted it: they have not reported that they did nothing.
    pub maybe_accepted: u32,
    /// How many redirects the client has followed in a row. After as many as there are entry nodes, it ignores the next
    /// redirect and returns to its own rotation. So nodes that redirect to each other, or to themselves, cannot trap
    /// it.
    pub hints: usize,
    pub node: NodeId,
}

/// An operation that the plan requests from a client.
#[derive(Clone, Debug)]
pub(crate) struct Request<P: Protocol> {
    pub operation: P::Operation,
    pub to: Option<NodeId>,
    /// The number of the event that requested it.
    pub cause: u64,
}

/// One client.
#[derive(Clone, Debug)]
pub(crate) struct Client<P: Protocol> {
    pub id: ClientId,
    /// The number of operations invoked so far.
    pub invocations: u64,
    /// The number of operations drawn from the generator so far.
    pub drawn: u64,
    /// The number of operations given up. Each one makes the client continue as a new process.
    pub given_up: u32,
    pub open: Option<OpenOperation<P>>,
    pub requests: VecDeque<Request<P>>,
    /// The position in the entry list of the node to contact next: the target of a redirect, or `choice`.
    pub entry: usize,
    /// The position in the client's own rotation. It advances whenever a node does not answer, regardless of redirects,
    /// so that partitioned nodes that redirect clients to each other cannot keep a client forever.
    pub choice: usize,
}

impl<P: Protocol> Client<P> {
    pub(crate) const fn new(id: ClientId) -> Self {
        Self {
            id,
            invocations: 0,
            drawn: 0,
            given_up: 0,
            open: None,
            requests: VecDeque::new(),
            entry: id.index(),
            choice: id.index(),
        }
    }

    pub(crate) fn is_away(&self) -> bool {
        self.open.as_ref().is_some_and(|open| open.is_away)
    }

    /// Contacts the node at `position` from now on.
    pub(crate) const fn choose(&mut self, position: usize) {
        self.choice = position;
        self.entry = position;
    }

    /// Records that the client contacts `node`. If that fails, the next attempt follows the client's own rotation.
    pub(crate) fn note_attempt(&mut self, node: NodeId, entries: &[NodeId]) {
        if entries[self.choice % entries.len()] == node {
            self.choice += 1;
        }
        self.entry = self.choice;
    }

    /// The current process of this client, unique among `count` clients.
    pub(crate) const fn process(&self, count: u32) -> ProcessId {
        ProcessId(self.id.0 + self.given_up * count)
    }
}

/// One entry of the history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HistoryEntry<P: Protocol> {
    /// The process that invoked the operation.
    pub process: ProcessId,
    /// The operation.
    pub operation: OperationId,
    /// The time of the event.
    pub time: SimTime,
    /// The number of the event.
    pub event: u64,
    /// The node that was contacted first, or that answered.
    pub node: Option<NodeId>,
    /// What happened.
    pub what: HistoryKind<P>,
}

/// What happened to an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HistoryKind<P: Protocol> {
    /// The client invoked this operation.
    Invoke(P::Operation),
    /// It took effect, with this output.
    Ok(P::Output),
    /// It did not take effect and never will.
    Fail,
    /// Its outcome is unknown: it may take effect later, or never.
    Info,
}
