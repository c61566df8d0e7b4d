//! The events that a predicate can match, and the nodes and clients that take part in them.

use crate::faults::plan::ActionKind;
use crate::support::id::{ClientId, NodeId};

/// Defines [`EventKind`] with the word for each kind.
macro_rules! kinds {
    ($($(#[$doc:meta])* $kind:ident = $word:literal,)*) => {
        /// What kind of thing happened.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum EventKind {
            $($(#[$doc])* $kind,)*
            /// The plan, or a person, did something that has no kind of its own here.
            Action(ActionKind),
        }

        impl EventKind {
            /// All of them but actions.
            pub const ALL: &[Self] = &[$(Self::$kind),*];

            /// The word for it in a predicate.
            pub const fn word(self) -> &'static str {
                match self {
                    $(Self::$kind => $word,)*
                    Self::Action(kind) => kind.word(),
                }
            }
        }
    };
}

kinds! {
    /// A message reached its node.
    Deliver = "deliver",
    /// A message left its node.
    Send = "send",
    /// A message was lost, at any stage.
    Drop = "drop",
    /// A timer fired.
    Timer = "timer",
    /// A node reported a note.
    Note = "note",
    /// A node hit a probe.
    Probe = "probe",
    /// A node started for the first time.
    Start = "start",
    /// A node crashed.
    Crash = "crash",
    /// A node started again.
    Restart = "restart",
    /// A node was paused.
    Pause = "pause",
    /// A paused node was resumed.
    Resume = "resume",
    /// A node was stopped and lost its disk.
    Wipe = "wipe",
    /// A node became slow, or fast again.
    Slow = "slow",
    /// A node became dishonest, or honest again.
    Byzantine = "byzantine",
    /// Links were cut, either permanently or intermittently.
    Cut = "cut",
    /// Links began to keep messages.
    Clog = "clog",
    /// Links began to lose, delay, duplicate or damage messages.
    Disturb = "disturb",
    /// A node was told that a connection was established.
    Connected = "connected",
    /// A node was told that a connection broke.
    Disconnected = "disconnected",
    /// Links were healed.
    Heal = "heal",
    /// All continuous faults ended.
    Calm = "calm",
    /// Links began to hold messages.
    Hold = "hold",
    /// Held messages were released.
    Release = "release",
    /// Nodes began to take rare paths more often.
    Buggify = "buggify",
    /// The world was reseeded: later draws come from another seed.
    Reseed = "reseed",
    /// A client began an operation.
    Invoke = "invoke",
    /// An operation took effect and has its output.
    Complete = "complete",
    /// An operation ended without effect.
    Fail = "fail",
    /// An operation ended with an unknown outcome.
    Unknown = "unknown",
    /// The disk of a node finished a sync.
    Sync = "sync",
    /// A disk began or ended a fault, or failed a sync.
    Disk = "disk",
    /// A clock changed its rate or jumped.
    Clock = "clock",
    /// A node wrote to its journal. The event's name is one of [`EventKind::WRITES`].
    Write = "write",
    /// A handler changed the role of its node. The event's name is the new role, and its payload the former one.
    Become = "become",
}

impl EventKind {
    /// The names of writes: a node appends a record, truncates its journal, or replaces the journal as a whole.
    pub const WRITES: [&'static str; 3] = ["append", "truncate", "checkpoint"];

    /// All of them.
    pub fn all() -> impl Iterator<Item = Self> {
        let events = ActionKind::ALL.iter().filter_map(|kind| kind.traits().event);
        let actions = events.filter(|event| matches!(event, Self::Action(_)));
        Self::ALL.iter().copied().chain(actions)
    }

    /// The kind that `word` means.
    pub fn of_word(word: &str) -> Option<Self> {
        Self::all().find(|kind| kind.word() == word)
    }

    /// Whether events of this kind have a sender and a receiver.
    pub const fn has_link(self) -> bool {
        matches!(
            self,
            Self::Deliver
                | Self::Send
                | Self::Drop
                | Self::Cut
                | Self::Clog
                | Self::Disturb
                | Self::Heal
                | Self::Hold
                | Self::Action(_)
        )
    }

    /// Whether events of this kind have no name, so that a bare word after the kind is the node.
    pub const fn is_of_node(self) -> bool {
        matches!(
            self,
            Self::Start
                | Self::Crash
                | Self::Restart
                | Self::Pause
                | Self::Resume
                | Self::Wipe
                | Self::Slow
                | Self::Byzantine
                | Self::Sync
                | Self::Disk
                | Self::Clock
                | Self::Connected
                | Self::Disconnected
        )
    }

    /// Whether events of this kind belong to a client's operation.
    pub const fn is_of_client(self) -> bool {
        matches!(self, Self::Invoke | Self::Complete | Self::Fail | Self::Unknown)
    }
}

/// The events that a predicate matches. A part that is `None` matches everything.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EventPattern {
    /// What happened.
    pub kind: EventKind,
    /// The kind of message, note, timer or operation.
    pub name: Option<String>,
    /// The sender.
    pub from: Option<Who>,
    /// The receiver.
    pub to: Option<Who>,
    /// The node at which it happened, or the client that invoked the operation.
    pub on: Option<Who>,
}

/// A node or client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Who {
    /// This node.
    Node(NodeId),
    /// This client.
    Client(ClientId),
    /// A node with this role. For [`LEADER`](super::LEADER) it is the one with the highest term. For other roles, any
    /// node with the role matches an event, and [`Scope::node_with_role`](super::Scope) chooses the node whose state is
    /// read.
    Role(String),
    /// The node that the plan item of this name hit.
    ItemNode(String),
}

/// Whether two words name one role. The case of ASCII letters does not matter, because a program's roles are lowered.
#[inline]
pub const fn is_same_role(one: &str, other: &str) -> bool {
    one.eq_ignore_ascii_case(other)
}
