//! One step of a run: an event, its cause and its consequences.

use serde::{Deserialize, Serialize};

use crate::faults::plan::{ActionKind, MessageAddress};
use crate::network::LinkSet;
use crate::nodes::context::{Effect, Ending};
use crate::nodes::node::Protocol;
use crate::storage::{DiskError, Position};
use crate::support::id::{ClientId, NodeId, OperationId};
use crate::support::measure::Kind;
use crate::time::{EventTime, SimTime};

/// One event of a run and its consequences. Payloads and outcomes are recorded only while the world
/// [traces](crate::World::set_tracing). Notes are always recorded.
#[derive(Debug, PartialEq, Eq)]
pub struct Step<P: Protocol> {
    /// The event's number, from 1.
    pub number: u64,
    /// When it happened.
    pub time: SimTime,
    /// The number of the event that caused it; `None` for the start and for actions of the plan at a fixed time.
    pub cause: Option<u64>,
    /// What happened.
    pub event: Event<P>,
    /// The node whose handler ran, if one did.
    pub handled_by: Option<NodeId>,
    /// What the handler did, and the effects that waited for this event, in order. Recorded while tracing.
    pub outcomes: Vec<Outcome<P>>,
    /// The notes that the node reported.
    pub notes: Vec<P::Note>,
    /// Operations that ended in this step, in order.
    pub ended: Vec<OperationId>,
}

crate::support::reuse::clone_by_fields! {
    Step<P: Protocol, Clone>: number time cause event handled_by outcomes notes ended
}

impl<P: Protocol> Step<P> {
    /// The event's time and number, by which a fact cites it.
    pub const fn when(&self) -> EventTime {
        EventTime::new(self.number, self.time)
    }
}

/// What happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event<P: Protocol> {
    /// A node started for the first time.
    Start {
        /// Which.
        node: NodeId,
    },
    /// A message arrived at the end of its link.
    Arrive {
        /// Its address.
        message: MessageAddress,
        /// Its kind.
        kind: Kind,
        /// Whether it is a copy that the link or the plan made.
        is_copy: bool,
        /// What happened to it.
        arrival: Arrival,
        /// Its payload. Recorded while tracing.
        payload: Option<P::Message>,
    },
    /// A timer came due.
    Timer {
        /// Which node.
        node: NodeId,
        /// Which timer.
        timer: P::Timer,
        /// Whether the node is paused or slow, so that the timer waits.
        is_waiting: bool,
    },
    /// The disk answered a sync.
    Synced {
        /// Which node.
        node: NodeId,
        /// Everything up to here is durable.
        through: Position,
        /// Whether the node is paused or slow, so that the response waits.
        is_waiting: bool,
    },
    /// A sync failed. Records that no other sync covers are not durable.
    SyncFailed {
        /// Which node.
        node: NodeId,
        /// The last position that it would have made durable.
        through: Position,
        /// Why.
        error: DiskError,
        /// Whether the node is paused or slow, so that the error waits.
        is_waiting: bool,
    },
    /// A client asked a node.
    Ask {
        /// Which operation.
        operation: OperationId,
        /// Which node.
        node: NodeId,
        /// 1 for the invocation, more for retries.
        attempt: u32,
        /// What happened to the operation.
        arrival: Arrival,
        /// The operation itself. Recorded while tracing.
        payload: Option<P::Operation>,
    },
    /// A client gave up an operation.
    GiveUp {
        /// Which operation.
        operation: OperationId,
    },
    /// The plan or an intervention did something.
    Action(ActionOutcome),
}

impl<P: Protocol> Event<P> {
    /// The node at which it happened, if any.
    pub fn node(&self) -> Option<NodeId> {
        match self {
            Self::Start { node }
            | Self::Timer { node, .. }
            | Self::Synced { node, .. }
            | Self::SyncFailed { node, .. }
            | Self::Ask { node, .. } => Some(*node),
            Self::Arrive { message, .. } => Some(message.to),
            Self::GiveUp { .. } => None,
            Self::Action(performed) => performed.node,
        }
    }
}

/// What happened to a message or operation that reached a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Arrival {
    /// The node handled it.
    Handled,
    /// The node is paused or slow, so it waits in the inbox.
    Waits,
    /// The node is down, so it is lost.
    Down,
    /// The link is cut, so it is lost.
    CutOff,
    /// The link is clogged. It waits there and arrives again when the clog is healed.
    Clogged,
    /// The link damaged it, so the receiver's checksum discards it.
    Damaged,
}

/// An action that was carried out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActionOutcome {
    /// The item's place in the plan; `None` for an intervention, and for a node that stopped itself.
    pub item: Option<usize>,
    /// The action's word.
    pub word: &'static str,
    /// The node that it affected, after roles were resolved.
    pub node: Option<NodeId>,
    /// The client that it affected.
    pub client: Option<ClientId>,
    /// The directed links that were closed or opened.
    pub pairs: LinkSet,
    /// The message that it affected.
    pub message: Option<MessageAddress>,
    /// Further details as text.
    pub detail: String,
    /// Whether it changed anything at once.
    pub changed: bool,
}

impl ActionOutcome {
    /// The kind of its action. `None` if it only tells a node that a connection was made or broken.
    pub fn kind(&self) -> Option<ActionKind> {
        ActionKind::of_word(self.word)
    }
}

/// What happened to an effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome<P: Protocol> {
    /// A message was sent.
    Sent {
        /// Its address.
        message: MessageAddress,
        /// Its kind.
        kind: Kind,
        /// Its payload.
        payload: P::Message,
        /// What happens to it on its link.
        passage: Passage,
    },
    /// A byzantine node forged a message. The next outcome shows what it sent.
    Forged {
        /// The address of the message.
        message: MessageAddress,
        /// What its protocol would have sent.
        truth: P::Message,
    },
    /// A byzantine node did not send a message.
    Withheld {
        /// The address that it would have had. No other message has this address.
        message: MessageAddress,
        /// Its kind.
        kind: Kind,
        /// Its payload.
        payload: P::Message,
    },
    /// A byzantine node sent an old message again. The next outcome shows the repetition.
    Replayed {
        /// The address of the repetition.
        message: MessageAddress,
        /// The original message.
        first: MessageAddress,
    },
    /// A timer was set or moved.
    TimerSet {
        /// Which.
        timer: P::Timer,
        /// When it is due; `None` if the node's clock is stopped.
        due: Option<SimTime>,
    },
    /// A write, a sync, a cancelled timer or another effect that needs no further description.
    Done(Effect<P>),
    /// An operation was answered.
    Completed {
        /// Which operation.
        operation: OperationId,
        /// Its result.
        ending: Ending<P::Output>,
        /// Whether the client got it.
        reception: Reception,
    },
    /// The effect waits until the disk answers an earlier sync.
    Waits(Effect<P>),
    /// The node crashed before this effect was carried out.
    LostInCrash(Effect<P>),
}

/// What happened to a response to a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reception {
    /// The client has it.
    Received,
    /// The client has given up, or has the response to another attempt.
    Unawaited,
    /// It is [lost](crate::plan::Action::LoseResponse), and the operation stays open.
    Lost,
}

/// What happens to a message on its link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Passage {
    /// It will arrive.
    Arrives {
        /// When.
        at: SimTime,
        /// When a second copy arrives, if the link duplicates it.
        copy: Option<SimTime>,
    },
    /// It will arrive damaged. The protocol may define what the damage does. Otherwise the receiver's checksum will
    /// discard it.
    Damaged {
        /// When.
        at: SimTime,
        /// When a second copy arrives, if the link duplicates it.
        copy: Option<SimTime>,
    },
    /// It is lost.
    Lost,
    /// It is lost, because the link's queue is full.
    QueueFull,
    /// It is lost, because the topology has no such link.
    NoLink,
    /// It is held back until the plan releases it.
    Held,
}

impl Passage {
    /// Whether it is lost on its link, so that nothing will arrive.
    pub const fn is_lost(&self) -> bool {
        match self {
            Self::Lost | Self::QueueFull | Self::NoLink => true,
            Self::Arrives { .. } | Self::Damaged { .. } | Self::Held => false,
        }
    }

    /// When it first arrives; `None` if it is lost or held back.
    pub const fn arrival(&self) -> Option<SimTime> {
        match self {
            Self::Arrives { at, .. } | Self::Damaged { at, .. } => Some(*at),
            Self::Lost | Self::QueueFull | Self::NoLink | Self::Held => None,
        }
    }
}
