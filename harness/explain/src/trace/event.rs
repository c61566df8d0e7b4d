//! What a trace knows about one event. A row has only the text of an event, as recordings store it.

use std::collections::BTreeSet;

use orrery_sim::context::{Effect, Ending};
use orrery_sim::erased::AnyProtocol;
use orrery_sim::journal::Change as Write;
use orrery_sim::plan::{ActionKind, MessageAddress};
use orrery_sim::predicate::EventKind;
use orrery_sim::step::{self, ActionOutcome, Step};
use orrery_sim::{Digest, NodeId, OperationId, Protocol, SimTime, Value};

use super::changes::{Change, Transition};
use super::contents;
use super::scalars::{Labels, Scalars, add_labels, add_scalars};
use crate::events::messages::Message;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Input {
    Start,
    Message {
        from: NodeId,
    },
    Timer,
    Sync,
    /// A connection was made or broken.
    Connection,
    Request {
        operation: OperationId,
        attempt: u32,
    },
    GiveUp(OperationId),
    Fault(Option<ActionKind>),
    /// An action that changed nothing, or that only brings about the next event.
    #[default]
    Implied,
}

/// A message that an event has made.
pub(super) struct Sent {
    pub message: Message,
    pub payload: <AnyProtocol as Protocol>::Message,
}

/// How an event made its writes durable.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Durability {
    #[default]
    NoSync,
    Background,
    /// A message or an answer left before the sync.
    SyncAfterSend,
    Sync,
}

#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "these facts are independent")]
pub(super) struct Event {
    pub number: u64,
    pub time: SimTime,
    pub node: Option<NodeId>,
    pub input: Input,
    /// The kind of its message, timer or request, or the word of its action.
    pub kind: &'static str,
    /// Whether a handler ran.
    pub is_handled: bool,
    /// The event that set its timer, asked for its sync, or triggered its fault.
    pub cause: Option<u64>,
    /// The event that made its message, its delayed request, or the answer that its sync releases.
    pub sender: Option<u64>,
    /// Whether a later message of its link, or a later attempt, came first.
    pub is_overtaken: bool,
    /// Whether a clog or a hold has kept its message in the network.
    pub was_held: bool,
    /// Whether its message answers a request of its node.
    pub is_reply: bool,
    pub duplicate_of: Option<u64>,
    /// The message that a fault has hit.
    pub target: Option<MessageAddress>,
    /// The key of its request.
    pub key: Option<String>,
    /// The scalars of its input, its changes and its output.
    pub scalars: Scalars,
    /// For a traced program: the words with a digit in its request, and in what it has received, written and printed.
    pub arguments: Scalars,
    pub contents: Scalars,
    /// The [shapes](super::contents::shape_of_line) of the lines that it has printed.
    pub lines: Vec<String>,

    /// The digests of its input and of the messages that it sent.
    pub exchange: Vec<u128>,
    /// The number of its [`Shape`].
    pub shape: usize,
    /// The number of its [`Pattern`].
    pub pattern: usize,
    /// The labels of its input.
    pub labels: Labels,
    pub changes: Vec<Change>,
    pub has_new_role: bool,
    /// Whether its node leads afterwards.
    pub is_of_leader: bool,
    /// The old and the new epoch, if they differ.
    pub epochs: Option<(u64, u64)>,
    pub writes: Vec<Write<<AnyProtocol as Protocol>::Record>>,
    pub durability: Durability,
    pub sent: Vec<Sent>,
    /// How many of its datagrams a link lost. No crash or partition explains these, and the kernel does not repeat them.
    pub lost_datagrams: usize,
    /// The kinds of the timers that it has set, and of those that it has cancelled.
    pub timers: Vec<&'static str>,
    pub cancelled_timers: Vec<&'static str>,
    /// The operations that it has ended.
    pub answers: Vec<OperationId>,
    /// Those of them that have succeeded.
    pub results: Vec<OperationId>,
    pub has_redirected: bool,
    pub has_notes: bool,
    pub has_printed: bool,
    /// The sites at which its handler has taken the rare path.
    pub rare_paths: Vec<&'static str>,
    /// Whether the scenario has a sentence about it.
    pub is_narrated: bool,

    pub has_crash_inside: bool,
    /// Whether the peers of a crashed node are told, as when only its processes have died.
    pub is_announced: bool,
    /// The effects that a crash has destroyed, each with its event.
    pub losses: Vec<(u64, Effect<AnyProtocol>)>,
    /// The event that wrote the checkpoint from which a restart begins.
    pub checkpoint: Option<u64>,
}

/// An event without its nodes and values. The events of repeated rounds have equal shapes.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Shape<'a> {
    kind: &'a str,
    fields: BTreeSet<&'a str>,
    sent: BTreeSet<&'a str>,
    flags: [bool; 6],
}

/// A shape with the variants of its input and of its changes. `Settle(Confirmed)` and `Settle(Cancelled)` differ only in their patterns.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Pattern<'a> {
    shape: usize,
    input: &'a Labels,
    transitions: BTreeSet<Transition<'a>>,
    timers: BTreeSet<&'a str>,
    loses_message: bool,
}

impl Event {
    /// The event with its input alone.
    pub(super) fn of(step: &Step<AnyProtocol>) -> Self {
        let mut target = None;
        let (input, kind, data) = match &step.event {
            step::Event::Start { .. } => (Input::Start, "start", Value::Null),
            step::Event::Arrive { message, kind, payload, .. } => {
                (Input::Message { from: message.from }, kind.name, Value::of(payload))
            }
            step::Event::Timer { timer, .. } => {
                (Input::Timer, AnyProtocol::kind(timer).name, Value::of(timer))
            }
            step::Event::Synced { .. } => (Input::Sync, "synced", Value::Null),
            step::Event::SyncFailed { .. } => (Input::Fault(None), "sync failed", Value::Null),
            step::Event::Ask { operation, attempt, payload, .. } => {
                let kind = payload.as_ref().map_or("", |payload| AnyProtocol::kind(payload).name);
                let input = Input::Request { operation: *operation, attempt: *attempt };
                (input, kind, Value::of(payload))
            }
            step::Event::GiveUp { operation } => (Input::GiveUp(*operation), "", Value::Null),
            step::Event::Action(action) => {
                target = action.message;
                (input_of(action), action.word, Value::Null)
            }
        };
        let mut event = Self {
            number: step.number,
            time: step.time,
            node: step.event.node(),
            input,
            kind,
            is_handled: step.handled_by.is_some(),
            cause: step.cause.filter(|cause| (1..step.number).contains(cause)),
            target,
            has_notes: !step.notes.is_empty(),
            ..Self::default()
        };
        event
            .exchange
            .extend(Digest::of(&(&data, kind, event.request())).map(|digest| digest.bits()));
        add_scalars(&data, &mut event.scalars);
        add_labels(&data, &mut event.labels);
        if let Some(operation) = event.request() {
            event.scalars.insert(operation.to_string());
            event.key = data.field("key").map(Value::to_string);
        }
        event
    }

    /// Adds what is known only of traced programs.
    pub(super) fn add_contents(&mut self, step: &Step<AnyProtocol>) {
        match &step.event {
            step::Event::Arrive { payload, .. } => {
                contents::add_words(&Value::of(payload), &mut self.contents);
            }
            step::Event::Ask { payload, .. } => {
                add_scalars(&Value::of(payload), &mut self.arguments);
                self.arguments.retain(|word| word.contains(char::is_numeric));
            }
            _ => {}
        }
        for write in &self.writes {
            if let Write::Append(record) = write {
                contents::add_words(&Value::of(record), &mut self.contents);
            }
        }
        for note in &step.notes {
            if let Some(Value::Text(line)) = Value::of(note).field("text") {
                contents::add_words_of_text(line, &mut self.contents);
                self.lines.push(contents::shape_of_line(line));
            }
        }
    }

    /// Whether its program has changed the disk.
    pub(super) fn has_own_writes(&self) -> bool {
        self.writes.iter().any(|write| match write {
            Write::Append(record) => !contents::is_writeback(&Value::of(record)),
            _ => true,
        })
    }

    /// Whether the kernel only writes back its cache in it, as it does every few seconds.
    pub(super) fn is_bare_writeback(&self) -> bool {
        let only_writes = !self.has_output() && self.sent.is_empty() && self.changes.is_empty();
        self.input == Input::Timer
            && only_writes
            && !self.writes.is_empty()
            && !self.has_own_writes()
    }

    pub(super) fn add_answer<O>(&mut self, operation: OperationId, ending: &Ending<O>) {
        self.scalars.insert(operation.to_string());
        if matches!(ending, Ending::Ok(_)) {
            self.results.push(operation);
        }
        match ending {
            Ending::Elsewhere(_) | Ending::HandedOver(_) => self.has_redirected = true,
            Ending::Ok(_) | Ending::Fail | Ending::Unknown => self.answers.push(operation),
        }
    }

    pub(super) fn add_sync(&mut self, in_background: bool) {
        let durability = if in_background {
            Durability::Background
        } else if self.sent.is_empty() && self.answers.is_empty() {
            Durability::Sync
        } else {
            Durability::SyncAfterSend
        };
        self.durability = self.durability.max(durability);
    }

    pub(super) const fn request(&self) -> Option<OperationId> {
        if let Input::Request { operation, .. } = self.input { Some(operation) } else { None }
    }

    /// The operations that it has begun or ended.
    pub(super) fn operations(&self) -> impl Iterator<Item = OperationId> {
        self.answers.iter().copied().chain(self.request())
    }

    /// Whether the node has taken the event's request: it was up, and did not send the client elsewhere.
    pub(super) const fn is_accepted(&self) -> bool {
        self.is_handled && !self.has_redirected
    }

    pub(super) const fn is_late_request(&self) -> bool {
        self.request().is_some() && self.is_overtaken
    }

    /// The event that has done what this sync only lets out. `None` if the sync has an effect of its own, or ends several operations.
    pub(super) fn origin(&self) -> Option<u64> {
        let has_own_effect = !self.changes.is_empty() || self.has_new_role || self.has_printed;
        if self.input != Input::Sync || has_own_effect || self.is_fault() || self.answers.len() > 1
        {
            return None;
        }
        self.sender.or(self.cause)
    }

    /// Whether it is a packet with bytes of a program.
    pub(super) fn has_payload(&self) -> bool {
        self.peer().is_some() && self.is_handled && super::traced::has_payload(self.kind)
    }

    /// Whether a row for it would say anything.
    pub(super) const fn is_telling(&self) -> bool {
        match self.input {
            Input::Implied => false,
            _ if self.has_printed || self.has_crash_inside => true,
            Input::Start => !self.sent.is_empty(),
            Input::Sync | Input::Connection => !self.is_silent() || !self.sent.is_empty(),
            Input::Message { .. } | Input::Timer => self.is_handled,
            Input::Fault(_) | Input::Request { .. } | Input::GiveUp(_) => true,
        }
    }

    /// The sender of its message.
    pub(super) const fn peer(&self) -> Option<NodeId> {
        if let Input::Message { from } = self.input { Some(from) } else { None }
    }

    pub(super) const fn is_fault(&self) -> bool {
        matches!(self.input, Input::Fault(_)) || self.has_crash_inside
    }

    /// Whether the event is a fault of this kind.
    pub(super) fn is_action(&self, kind: ActionKind) -> bool {
        self.input == Input::Fault(Some(kind))
    }

    /// Whether the event is a crash or a restart, or its node has crashed during its handler.
    pub(super) const fn is_crash(&self) -> bool {
        use ActionKind::{Crash, Restart};
        matches!(self.input, Input::Fault(Some(Crash | Restart))) || self.has_crash_inside
    }

    /// Whether it has changed its node, or ended an operation.
    pub(super) const fn has_effect(&self) -> bool {
        !self.changes.is_empty() || self.is_milestone() || !self.writes.is_empty()
    }

    /// Whether the event has no effect, and says nothing. It may still send messages.
    pub(super) const fn is_silent(&self) -> bool {
        !self.has_effect() && !self.has_notes && !self.has_printed
    }

    /// Whether it changes nothing but times, such as that of the last heartbeat.
    pub(super) fn is_routine(&self) -> bool {
        !self.has_output() && self.writes.is_empty() && self.changes.iter().all(Change::is_time)
    }

    /// Whether the event is a milestone, or has noted or printed something.
    pub(super) const fn has_output(&self) -> bool {
        self.is_milestone() || self.has_notes || self.has_printed || !self.rare_paths.is_empty()
    }

    /// Whether it gave a client a result, or its node a new role or epoch.
    pub(super) const fn is_milestone(&self) -> bool {
        self.has_new_role || self.epochs.is_some() || !self.answers.is_empty()
    }

    pub(super) fn has_checkpoint(&self) -> bool {
        self.writes.iter().any(|write| matches!(write, Write::Checkpoint(_)))
    }

    /// The events in which its messages were handled.
    pub(super) fn arrivals(&self) -> impl Iterator<Item = u64> {
        self.sent.iter().flat_map(|sent| sent.message.deliveries())
    }

    pub(super) fn pattern(&self) -> Pattern<'_> {
        Pattern {
            shape: self.shape,
            input: &self.labels,
            transitions: self.changes.iter().map(Change::transition).collect(),
            timers: self.timers.iter().copied().collect(),
            loses_message: self.sent.iter().any(|sent| sent.message.fate.is_loss()),
        }
    }

    pub(super) fn shape(&self) -> Shape<'_> {
        Shape {
            kind: self.kind,
            fields: self.changes.iter().map(|change| change.field.as_str()).collect(),
            sent: self.sent.iter().map(|sent| sent.message.kind).collect(),
            flags: [
                self.is_handled,
                self.has_new_role,
                self.writes.is_empty(),
                self.answers.is_empty(),
                self.has_redirected,
                self.duplicate_of.is_some(),
            ],
        }
    }
}

fn input_of(action: &ActionOutcome) -> Input {
    use ActionKind::{
        Buggify, Deliver, Duplicate, Fire, LoseResponse, Moment, Release, Request, Reseed, Resume,
    };
    match (action.kind(), EventKind::of_word(action.word)) {
        // The row of each event says which rare paths it has taken.
        (Some(Buggify | Deliver | Duplicate | Fire | Moment | Request | Reseed), _) => {
            Input::Implied
        }
        (_, Some(EventKind::Connected | EventKind::Disconnected)) => Input::Connection,
        (Some(Resume | Release | LoseResponse), _) if !action.changed => Input::Implied,
        _ if !action.changed && action.detail.is_empty() => Input::Implied,
        (kind, _) => Input::Fault(kind),
    }
}
