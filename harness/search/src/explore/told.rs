//! Presents an action of the explorer as an event, for monitors.

use orrery_sim::client::HistoryKind;
use orrery_sim::plan::MessageAddress;
use orrery_sim::step::{ActionOutcome, Arrival, Event, LinkSet, Step};
use orrery_sim::{Kind, NodeId, OperationId, Position, ProcessId, Protocol};

/// What happened to a node, and its consequences.
pub(super) struct ExploredEvent<P: Protocol> {
    pub node: NodeId,
    pub event: Event<P>,
    /// Whether a handler of the node ran.
    pub is_handled: bool,
    pub notes: Vec<P::Note>,
    /// What clients invoked at the node, and then its responses.
    pub asked_and_got: Vec<(OperationId, ProcessId, HistoryKind<P>)>,
}

impl<P: Protocol> ExploredEvent<P> {
    /// Makes it the last event of a world.
    pub(super) fn tell(self, step: &mut Step<P>) {
        let ended = self.asked_and_got.iter();
        let ended = ended.filter(|(_, _, what)| !matches!(what, HistoryKind::Invoke(_)));
        step.ended = ended.map(|(operation, _, _)| *operation).collect();
        step.cause = None;
        step.event = self.event;
        step.handled_by = self.is_handled.then_some(self.node);
        step.notes = self.notes;
        step.outcomes.clear();
    }
}

/// A message from `from` arrives at `to`. It has no number, because numbers would distinguish states.
pub(super) fn arrival<P: Protocol>(
    from: NodeId,
    to: NodeId,
    said: &P::Message,
    is_copy: bool,
    is_up: bool,
) -> Event<P> {
    Event::Arrive {
        message: MessageAddress { from, to, number: 0 },
        kind: Kind::of(said),
        is_copy,
        arrival: if is_up { Arrival::Handled } else { Arrival::Down },
        payload: Some(said.clone()),
    }
}

/// The disk answers a sync.
pub(super) const fn synced<P: Protocol>(node: NodeId, through: Position) -> Event<P> {
    Event::Synced { node, through, is_waiting: false }
}

/// A client invokes an operation.
pub(super) fn asked<P: Protocol>(
    node: NodeId,
    operation: OperationId,
    payload: &P::Operation,
) -> Event<P> {
    let payload = Some(payload.clone());
    Event::Ask { operation, node, attempt: 1, arrival: Arrival::Handled, payload }
}

/// The node crashes or restarts.
pub(super) const fn action_event<P: Protocol>(word: &'static str, node: NodeId) -> Event<P> {
    Event::Action(ActionOutcome {
        item: None,
        word,
        node: Some(node),
        client: None,
        pairs: LinkSet::new(),
        message: None,
        detail: String::new(),
        changed: true,
    })
}
