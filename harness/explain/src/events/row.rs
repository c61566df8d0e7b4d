//! One event as text.

use orrery_run::verdict::FailureTitle;

pub(crate) use orrery_run::notation::NoteRow;
pub(crate) use orrery_run::notation::{EffectKind, EffectRow};
use orrery_sim::plan::MessageAddress;
use orrery_sim::step::{Arrival, LinkSet};
use orrery_sim::{ClientId, NodeId, SimTime};

/// A description of one event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// Its number, from 1.
    pub number: u64,
    /// The time.
    pub time: SimTime,
    /// The number of the event that caused it.
    pub cause: Option<u64>,
    /// The node where it happened.
    pub node: Option<NodeId>,
    /// What happened.
    pub kind: RowKind,
    /// The event in a few words: `AppendEntries`, `timer Election`, `crash`.
    pub title: String,
    /// The timer that fires in it, as its title names it.
    pub timer: Option<String>,
    /// The payload in one line, if there is one.
    pub payload: Option<String>,
    /// The effects of the node's handler, in order.
    pub effects: Vec<EffectRow>,
    /// The messages sent.
    pub sent: Vec<SentRow>,
    /// The notes reported.
    pub notes: Vec<NoteRow>,
    /// The node's role after the event, if it changed.
    pub new_role: Option<String>,
    /// The scenario's narration of it.
    pub narration: Vec<String>,
    /// The rule whose violation was found at this event.
    pub violation: Option<FailureTitle>,
}

impl Row {
    /// The details of its effects of one kind.
    pub fn effects_of(&self, kind: EffectKind) -> impl Iterator<Item = &str> {
        let effects = self.effects.iter().filter(move |effect| effect.kind == kind);
        effects.map(|effect| effect.detail.as_str())
    }

    /// Its effects, each as one line.
    pub fn effect_lines(&self) -> Vec<String> {
        self.effects.iter().map(ToString::to_string).collect()
    }

    /// Its notes, each as one line.
    pub fn note_lines(&self) -> Vec<String> {
        self.notes.iter().map(ToString::to_string).collect()
    }

    /// Whether it is the output of a program in real time, which reaches the engine as a timer.
    pub fn is_program_output(&self) -> bool {
        self.kind == RowKind::Timer && self.timer.is_none()
    }
}

/// The kind of an event, for drawing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RowKind {
    /// A node started for the first time.
    Start,
    /// A message arrived.
    Arrive {
        /// Its address. The sender is `message.from`.
        message: MessageAddress,
        /// The number of the event that sent it.
        sent_at: u64,
        /// What happened to it.
        fate: Arrival,
        /// Whether it is a duplicate.
        is_copy: bool,
    },
    /// A timer fired.
    Timer,
    /// The disk answered a sync.
    Synced,
    /// A client invoked an operation at a node.
    Ask {
        /// The client.
        client: ClientId,
        /// 1 for the first attempt, more for retries.
        attempt: u32,
    },
    /// A client gave up an operation.
    GiveUp {
        /// The client.
        client: ClientId,
    },
    /// The plan or an intervention did something.
    Fault {
        /// The name of the action, such as `crash`.
        word: &'static str,
        /// The directed links that were closed or opened.
        pairs: LinkSet,
    },
    /// A node's code panicked, which ends the run.
    Panic,
}

/// A sent message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SentRow {
    /// Its address.
    pub message: MessageAddress,
    /// Its kind.
    pub kind: String,
    /// When it arrives; `None` if it is lost or held.
    pub arrives: Option<SimTime>,
    /// Whether the link lost it immediately.
    pub is_lost: bool,
}
