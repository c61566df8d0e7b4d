//! One call of a handler, as rules see it: the input, the state before and after, and the effects.

use std::collections::BTreeSet;

use orrery_sim::journal::Change;
use orrery_sim::{Duration, Ending, LocalTime, NodeId, OperationId, Position, Protocol};

use super::{Conforming, MessageOf, Of, OutputOf, RecordOf, TimerOf};

/// What a handler was called with.
#[derive(Debug)]
pub(crate) enum Input<'a, P: Protocol> {
    /// The node started.
    Start,
    /// A message arrived from this node.
    Message(NodeId, &'a P::Message),
    /// A timer fired.
    Timer(&'a P::Timer),
    /// A client asked.
    Operation(OperationId, &'a P::Operation),
    /// The journal is durable up to here.
    Synced(Position),
    /// A sync failed, or a connection was made or broken.
    Other,
}

/// A message that a handler sent.
#[derive(Debug)]
pub(crate) struct Sent<'a, M> {
    /// The receiver.
    pub to: NodeId,
    /// The message.
    pub message: &'a M,
    /// Whether all earlier writes that [bind](Conforming::binds) the node are durable when it leaves.
    pub is_backed: bool,
}

/// A change that a handler made to its journal.
#[derive(Debug)]
pub(crate) struct Written<R> {
    /// The change.
    pub change: Change<R>,
    /// Its position.
    pub position: Position,
    /// Whether the handler waits for the disk before its next message or answer.
    pub is_forced: bool,
}

/// One call of a handler. Its effects count when the handler makes them, even if they wait for the disk.
pub(crate) struct Turn<'a, N: Conforming> {
    /// The node.
    pub id: NodeId,
    /// The number of nodes in the run.
    pub nodes: u32,
    /// How often the node has started before.
    pub incarnation: u32,
    /// Its configuration.
    pub config: &'a <Of<N> as Protocol>::Config,
    /// The reading of its clock.
    pub now: LocalTime,
    /// The input.
    pub input: Input<'a, Of<N>>,
    /// The state before the call. At a start, it is the same as `after`.
    pub before: &'a N,
    /// The state after the call.
    pub after: &'a N,
    /// What the rules remember of earlier turns.
    pub memory: N::Memory,
    /// Whether the handler took a rare path at some site.
    pub is_buggified: bool,
    /// Its notes.
    pub notes: Vec<&'a <Of<N> as Protocol>::Note>,
    /// Its messages.
    pub sent: Vec<Sent<'a, MessageOf<N>>>,
    /// Its writes.
    pub written: Vec<Written<RecordOf<N>>>,
    /// Its responses to clients.
    pub answers: Vec<(OperationId, Ending<&'a OutputOf<N>>)>,
    /// The timers that it set, each with its delay. The delay is absent if the node's clock drifts.
    pub timers_set: Vec<(&'a TimerOf<N>, Option<Duration>)>,
    /// For each sync for which it waits, whether a binding write needed it.
    pub forced_syncs: Vec<bool>,
    /// Whether it began a sync in the background.
    pub syncs_in_background: bool,
    /// The journal after the call, with the writes that are not durable yet.
    pub journal: &'a [RecordOf<N>],
    /// The timers that are armed after the call.
    pub timers: &'a BTreeSet<TimerOf<N>>,
    /// The operations whose last request at this node has no response yet.
    pub unanswered: &'a BTreeSet<OperationId>,
    /// Whether it answered an operation more often than it was asked.
    pub answers_unasked: bool,
}

impl<'a, N: Conforming> Turn<'a, N> {
    /// Whether the node has just started.
    pub(crate) const fn is_start(&self) -> bool {
        matches!(self.input, Input::Start)
    }

    /// The message that arrived, with its sender.
    pub(crate) const fn received(&self) -> Option<(NodeId, &'a MessageOf<N>)> {
        if let Input::Message(from, message) = self.input { Some((from, message)) } else { None }
    }

    /// Whether this timer fired.
    pub(crate) fn fired(&self, timer: &TimerOf<N>) -> bool {
        matches!(self.input, Input::Timer(fired) if fired == timer)
    }

    /// Whether the handler set this timer.
    pub(crate) fn sets(&self, timer: &TimerOf<N>) -> bool {
        self.timers_set.iter().any(|(set, _)| *set == timer)
    }

    /// The delay to which the handler last set this timer, if it is known.
    pub(crate) fn delay(&self, timer: &TimerOf<N>) -> Option<Duration> {
        self.timers_set.iter().rfind(|(set, _)| *set == timer)?.1
    }

    /// The messages to one node.
    pub(crate) fn sent_to(&self, to: NodeId) -> impl Iterator<Item = &'a MessageOf<N>> {
        self.sent.iter().filter(move |sent| sent.to == to).map(|sent| sent.message)
    }

    /// The receivers of the messages that match, in ascending order, once for each message.
    pub(crate) fn receivers(&self, matches: impl Fn(&MessageOf<N>) -> bool) -> Vec<NodeId> {
        let sent = self.sent.iter().filter(|sent| matches(sent.message));
        let mut receivers: Vec<NodeId> = sent.map(|sent| sent.to).collect();
        receivers.sort_unstable();
        receivers
    }

    /// Whether the handler sent a message that matches.
    pub(crate) fn sends(&self, matches: impl Fn(&MessageOf<N>) -> bool) -> bool {
        self.sent.iter().any(|sent| matches(sent.message))
    }

    /// Whether the handler reported a note that matches.
    pub(crate) fn noted(&self, matches: impl Fn(&<Of<N> as Protocol>::Note) -> bool) -> bool {
        self.notes.iter().any(|note| matches(note))
    }

    /// The records that the handler appended.
    pub(crate) fn appended(&self) -> impl Iterator<Item = (&RecordOf<N>, &Written<RecordOf<N>>)> {
        self.written.iter().filter_map(|written| match &written.change {
            Change::Append(record) => Some((record, written)),
            Change::Truncate(_) | Change::Checkpoint(_) => None,
        })
    }

    /// Whether the handler replaced the whole journal.
    pub(crate) fn checkpoints(&self) -> bool {
        self.written.iter().any(|written| matches!(written.change, Change::Checkpoint(_)))
    }

    /// The handler's response to an operation.
    pub(crate) fn answer(&self, id: OperationId) -> Option<&Ending<&'a OutputOf<N>>> {
        self.answers.iter().find(|(answered, _)| *answered == id).map(|(_, ending)| ending)
    }

    /// These nodes without the node itself, in ascending order and each once.
    pub(crate) fn others(&self, nodes: impl IntoIterator<Item = NodeId>) -> Vec<NodeId> {
        let others: BTreeSet<NodeId> = nodes.into_iter().filter(|id| *id != self.id).collect();
        others.into_iter().collect()
    }

    /// Tells what was required and what the node did.
    pub(super) fn facts(&self, requirement: &str) -> Vec<String> {
        let id = self.id;
        let sent = self.sent.iter().map(|it| format!("{id} sent {:?} to {}", it.message, it.to));
        let written = self.written.iter().map(|it| format!("{id} wrote {:?}", it.change));
        let answers = self.answers.iter().map(|(op, it)| format!("{id} answered {op}: {it:?}"));
        let input = match &self.input {
            Input::Start => format!("{id} started"),
            Input::Message(from, message) => format!("{id} received {message:?} from {from}"),
            Input::Timer(timer) => format!("the timer {timer:?} of {id} fired"),
            Input::Operation(op, operation) => format!("{id} was asked {op}: {operation:?}"),
            Input::Synced(_) => format!("the disk of {id} completed a sync"),
            Input::Other => format!("{id} heard from its disk or about a connection"),
        };
        let head = [format!("required: {requirement}"), input];
        head.into_iter().chain(written).chain(sent).chain(answers).collect()
    }
}
