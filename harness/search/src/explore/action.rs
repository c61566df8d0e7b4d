//! The actions that are possible in a state of the explorer.

use std::fmt;
use std::hash::{Hash, Hasher};

use orrery_explore::Fingerprint;
use orrery_sim::{NodeId, Protocol};

use super::state::digest_of_data;

/// One possible action.
#[derive(Clone)]
pub struct Action<P: Protocol> {
    /// The node that it affects.
    pub node: NodeId,
    /// What happens.
    pub event: Event<P>,
    /// The values that its handler draws, in order.
    pub drawn: Vec<u64>,
    /// Identifies the node and what happens to it, without the draws.
    pub(super) key: Fingerprint,
    /// The operation of a request, if it depends on earlier responses.
    pub(super) completed: Option<Box<P::Operation>>,
}

/// What can happen to a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event<P: Protocol> {
    /// A message arrives. If the node is down, the message is lost.
    Deliver {
        /// The sender.
        from: NodeId,
        /// The content.
        message: P::Message,
    },
    /// A message arrives, and a duplicate of it stays in flight: a fault.
    Duplicate {
        /// The sender.
        from: NodeId,
        /// The content.
        message: P::Message,
    },
    /// A message to it is lost: a fault.
    Drop {
        /// The sender.
        from: NodeId,
        /// The content.
        message: P::Message,
    },
    /// A timer fires.
    Timer(P::Timer),
    /// Its disk answers a sync.
    Synced,
    /// A client invokes the operation with this index, from 0.
    Ask(usize),
    /// It crashes: a fault.
    Crash,
    /// It restarts.
    Start {
        /// How many of the unsynced changes survived.
        survivors: usize,
    },
}

/// The budget that an action uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Budget {
    Drops,
    Duplicates,
    Crashes,
    Timers,
}

impl<P: Protocol> Event<P> {
    /// The name of the handler that it calls, if any.
    pub(super) const fn handler(&self) -> Option<&'static str> {
        match self {
            Self::Deliver { .. } | Self::Duplicate { .. } => Some("on_message"),
            Self::Timer(_) => Some("on_timer"),
            Self::Synced => Some("on_synced"),
            Self::Ask(_) => Some("on_operation"),
            Self::Start { .. } => Some("on_start"),
            Self::Drop { .. } | Self::Crash => None,
        }
    }

    pub(super) const fn budget(&self) -> Option<Budget> {
        match self {
            Self::Drop { .. } => Some(Budget::Drops),
            Self::Duplicate { .. } => Some(Budget::Duplicates),
            Self::Crash => Some(Budget::Crashes),
            Self::Timer(_) => Some(Budget::Timers),
            Self::Deliver { .. } | Self::Synced | Self::Ask(_) | Self::Start { .. } => None,
        }
    }
}

impl<P: Protocol> Action<P> {
    pub(super) fn new(node: NodeId, event: Event<P>) -> Self {
        let content = match &event {
            Event::Deliver { message, .. }
            | Event::Duplicate { message, .. }
            | Event::Drop { message, .. } => digest_of_data::<P>(0, message),
            Event::Timer(timer) => digest_of_data::<P>(0, timer),
            Event::Ask(number) | Event::Start { survivors: number } => *number as u128,
            Event::Synced | Event::Crash => 0,
        };
        Self::with_content(node, event, content)
    }

    /// The request of the operation with this index, which its client has completed to `operation`.
    pub(super) fn ask_completed(node: NodeId, number: usize, operation: P::Operation) -> Self {
        let content = digest_of_data::<P>(number as u64, &operation);
        let action = Self::with_content(node, Event::Ask(number), content);
        Self { completed: Some(Box::new(operation)), ..action }
    }

    /// Like [`Action::new`], if the digest of the message in `event` is known.
    pub(super) fn with_content(node: NodeId, event: Event<P>, content: u128) -> Self {
        let (kind, from) = match &event {
            Event::Deliver { from, .. } => (0_u8, from.0),
            Event::Duplicate { from, .. } => (1, from.0),
            Event::Drop { from, .. } => (2, from.0),
            Event::Timer(_) => (3, 0),
            Event::Synced => (4, 0),
            Event::Ask(_) => (5, 0),
            Event::Crash => (6, 0),
            Event::Start { .. } => (7, 0),
        };
        let key = Fingerprint::of(&(content, node.0, from, kind));
        Self { node, event, drawn: Vec::new(), key, completed: None }
    }
}

impl<P: Protocol> PartialEq for Action<P> {
    fn eq(&self, other: &Self) -> bool {
        self.node == other.node
            && self.event == other.event
            && self.drawn == other.drawn
            && self.completed == other.completed
    }
}

impl<P: Protocol> Eq for Action<P> {}

impl<P: Protocol> fmt::Debug for Action<P> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let node = self.node;
        match &self.event {
            Event::Deliver { from, message } => write!(f, "{from}>{node} {message:?}")?,
            Event::Duplicate { from, message } => {
                write!(f, "{from}>{node} {message:?}, and once more")?;
            }
            Event::Drop { from, message } => write!(f, "{from}>{node} {message:?} is lost")?,
            Event::Timer(timer) => write!(f, "{node} {timer:?}")?,
            Event::Synced => write!(f, "{node} is synced")?,
            Event::Ask(number) => write!(f, "{node} is asked operation {number}")?,
            Event::Crash => write!(f, "{node} crashes")?,
            Event::Start { survivors } => {
                write!(f, "{node} restarts, {survivors} unsynced survive")?;
            }
        }
        if self.drawn.is_empty() { Ok(()) } else { write!(f, ", draws {:?}", self.drawn) }
    }
}

impl<P: Protocol> Hash for Action<P> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.key.hash(hasher);
        self.drawn.hash(hasher);
    }
}
