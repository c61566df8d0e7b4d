//! The model of the picture: what it says about messages and nodes, before anything has a position on the screen.
//!
//! A *scene* is the exchange of messages at the cursor. An *arrow* is one of its messages. A *milestone* is something
//! else that happens at a node meanwhile: a timeout, a request, a crash, or the outcome of the unit (the transaction,
//! ballot or election that the headline is about). The picture is a diagram with a row for each of them, or slanted
//! wires if a short exchange has room for these. Both draw a scene, and decide nothing about the run themselves.

use orrery_explain::events::{Fate, MarkKind, Message as LoggedMessage};
use orrery_explain::story_view::{Traffic, UnitView};
use orrery_sim::plan::{ActionKind, NodeChange};
use orrery_sim::{NodeId, SimTime};

use crate::navigation::exchange::{Exchange, Message};
use crate::state::model::Model;

/// The most letters of a unit's name in a title.
const MAX_TITLE: usize = 24;
/// The most crashes that are milestones. Older ones show only as a gap in their node's lane.
const MAX_CRASHES: usize = 8;

/// What the picture says at the cursor.
#[derive(Debug)]
#[non_exhaustive]
pub struct Scene {
    /// The name of the unit, such as `tx1`.
    pub title: String,
    /// The event after which the scene is shown.
    pub cursor: u64,
    /// The messages in the order of sending. During an animation, some are not sent yet, but already have their room.
    pub(super) planned_arrows: Vec<Arrow>,
    /// The milestones in the order of their events, with those that an animation has not reached yet.
    pub(super) planned_milestones: Vec<Milestone>,
    /// The last event of the scene: the end of the animation, or else the cursor.
    pub(super) last_event: u64,
    /// The event that has led to the last one. That is the last one itself, unless it only ends a wait for the disk.
    pub(super) cause: u64,
    /// How many other messages the run has sent meanwhile. They have no arrow, however much room there is.
    pub other_messages: usize,
}

/// One message of a scene.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Arrow {
    /// The message, with its fate at the end of the animation.
    pub logged: LoggedMessage,
    /// Its fate at the cursor.
    pub fate: Fate,
    /// The protocol's label, such as `Vote no, tx1`. While the message is under way, this is only its kind.
    pub label: String,
    /// The label that it has at the end of the animation.
    pub(super) final_label: String,
    /// What it means to its receiver.
    pub meaning: Meaning,
    /// Whether its arrival has given the unit an outcome, as the last vote of a quorum does.
    pub is_deciding: bool,
}

/// What a message means, as its protocol declares it for the report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Meaning {
    /// It asks for something, or its meaning is not known.
    Request,
    /// It answers a request, and does not say no.
    Answer,
    /// It answers no.
    Refusal,
}

/// Something that happens at a node, other than a message.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Milestone {
    /// Its event.
    pub event: u64,
    /// The time of that event.
    pub time: SimTime,
    /// The node at which it happens.
    pub node: NodeId,
    /// What happens.
    pub kind: MilestoneKind,
}

/// What happens at a milestone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MilestoneKind {
    /// A timer fires, and sets messages off.
    Timeout,
    /// A client's request sets messages off.
    Request,
    /// The node goes down.
    Crash,
    /// The node loses its disk.
    Wipe,
    /// The unit succeeds, with a word such as `committed`.
    Success(&'static str),
    /// The unit fails, with a word such as `aborted`.
    Failure(&'static str),
}

impl Milestone {
    pub(super) const fn is_outcome(&self) -> bool {
        matches!(self.kind, MilestoneKind::Success(_) | MilestoneKind::Failure(_))
    }

    pub(super) const fn is_fault(&self) -> bool {
        matches!(self.kind, MilestoneKind::Crash | MilestoneKind::Wipe)
    }
}

impl Meaning {
    /// The meaning of a message whose topic has these fields.
    pub(crate) const fn new(is_answer: bool, refusal: Option<&str>) -> Self {
        if refusal.is_some() {
            Self::Refusal
        } else if is_answer {
            Self::Answer
        } else {
            Self::Request
        }
    }
}

impl Arrow {
    pub(super) fn new(message: &Message, cursor: u64, deciding_events: &[u64]) -> Self {
        let logged = message.logged.clone();
        let fate = logged.fate_at(cursor).unwrap_or(Fate::InFlight);
        let meaning = Meaning::new(message.is_answer, message.refusal);
        let has_ended = logged.ended <= cursor;
        let label = if has_ended { message.label.clone() } else { logged.kind.into() };
        let is_deciding = fate == Fate::Handled && deciding_events.contains(&logged.ended);
        Self { logged, fate, label, final_label: message.label.clone(), meaning, is_deciding }
    }

    pub(super) const fn sender(&self) -> NodeId {
        self.logged.address.from
    }

    pub(super) const fn receiver(&self) -> NodeId {
        self.logged.address.to
    }

    /// Whether it has told its receiver no. On its way, a refusal looks like any other message.
    pub(super) fn has_refused(&self) -> bool {
        self.meaning == Meaning::Refusal && self.fate == Fate::Handled
    }

    /// Whether it explains the outcome, so that a picture with little room keeps it.
    pub(super) fn matters(&self) -> bool {
        self.is_deciding || self.has_refused()
    }
}

impl Scene {
    /// The scene that the screen shows.
    pub fn shown(model: &Model) -> Self {
        let exchange = &model.shown_exchange();
        let cursor = model.cursor();
        let unit = exchange.unit.and_then(|index| model.walkthrough()?.units().get(index));
        let outcomes = unit.iter().flat_map(|unit| &unit.outcomes);
        let deciding_events: Vec<u64> =
            outcomes.map(|outcome| before_syncs(model, outcome.event)).collect();
        let arrow = |message| Arrow::new(message, cursor, &deciding_events);
        let mut scene = Self {
            title: title(unit),
            cursor,
            planned_arrows: exchange.messages.iter().map(arrow).collect(),
            planned_milestones: milestones(model, exchange, unit),
            last_event: last_event(model),
            cause: before_syncs(model, last_event(model)),
            other_messages: 0,
        };
        scene.other_messages = scene.count_other_messages(model);
        scene
    }

    /// The messages that have been sent by the cursor.
    pub fn arrows(&self) -> impl Iterator<Item = &Arrow> {
        self.planned_arrows.iter().filter(|arrow| arrow.logged.sent <= self.cursor)
    }

    /// The milestones that have been reached by the cursor.
    pub fn milestones(&self) -> impl Iterator<Item = &Milestone> {
        self.planned_milestones.iter().filter(|milestone| milestone.event <= self.cursor)
    }

    /// Whether `event` is a timeout or a request that has set messages off, and nothing more.
    pub(super) fn is_origin(&self, event: u64) -> bool {
        let mut own = self.planned_milestones.iter().filter(|it| it.event == event).peekable();
        own.peek().is_some() && own.all(|it| !it.is_outcome() && !it.is_fault())
    }

    /// Counts the messages that were sent since the first arrow, but belong to something else.
    ///
    /// Free play and recordings have no log of the whole run, so only the messages in flight are counted there.
    fn count_other_messages(&self, model: &Model) -> usize {
        let Some(first) = self.arrows().next() else { return 0 };
        if let Some(walkthrough) = model.walkthrough() {
            let traffic = Traffic::during(walkthrough, first.logged.sent..=self.cursor);
            return traffic.sent.saturating_sub(self.arrows().count());
        }
        let is_arrow = |address| self.arrows().any(|arrow| arrow.logged.address == address);
        let in_flight = &model.session().view().in_flight;
        in_flight.iter().filter(|flight| !is_arrow(flight.message)).count()
    }
}

fn title(unit: Option<&UnitView>) -> String {
    match unit {
        Some(unit) if unit.name.len() <= MAX_TITLE => unit.name.clone(),
        Some(unit) => format!("this {}", unit.noun),
        None => String::from("messages"),
    }
}

/// The last event of the scene: the end of the animation, or else the cursor.
fn last_event(model: &Model) -> u64 {
    model.animation.target().unwrap_or(model.cursor())
}

/// The event that has led to `event`, if that only ends a wait for the disk.
///
/// The last vote arrives in event 20, and the coordinator writes its decision. The disk answers in event 23, which is
/// the event of the outcome. So the deciding event is 20.
pub(super) fn before_syncs(model: &Model, mut event: u64) -> u64 {
    while let Some(mark) = model.mark(event)
        && mark.kind == MarkKind::Synced
        && let Some(cause) = mark.cause()
        && cause < event
    {
        event = cause;
    }
    event
}

fn milestones(model: &Model, exchange: &Exchange, unit: Option<&UnitView>) -> Vec<Milestone> {
    let mut milestones = crashes(model, exchange);
    for event in exchange.origins.iter().copied() {
        let kind = match model.mark(event).map(|mark| mark.kind) {
            Some(MarkKind::Timer) => MilestoneKind::Timeout,
            Some(MarkKind::Ask) => MilestoneKind::Request,
            _ => continue,
        };
        milestones.extend(milestone_at(model, event, kind));
    }
    for outcome in unit.iter().flat_map(|unit| &unit.outcomes) {
        let kind = if outcome.is_success {
            MilestoneKind::Success(outcome.name)
        } else {
            MilestoneKind::Failure(outcome.name)
        };
        if let Some(mark) = model.mark(outcome.event) {
            let node = outcome.node;
            milestones.push(Milestone { event: outcome.event, time: mark.time, node, kind });
        }
    }
    milestones.retain(|milestone| milestone.event <= last_event(model));
    milestones.sort_by_key(|milestone| milestone.event);
    milestones
}

fn milestone_at(model: &Model, event: u64, kind: MilestoneKind) -> Option<Milestone> {
    let mark = model.mark(event)?;
    Some(Milestone { event, time: mark.time, node: mark.node?, kind })
}

/// The last crashes and wipes since the first message. A wipe with its restart takes no time, so no lane would show it.
fn crashes(model: &Model, exchange: &Exchange) -> Vec<Milestone> {
    let Some(first) = exchange.messages.first() else { return vec![] };
    let landmarks = model.index().landmarks();
    let end = landmarks.partition_point(|event| *event <= last_event(model));
    let mut crashes = vec![];
    for event in landmarks[..end].iter().copied().rev() {
        if event < first.logged.sent || crashes.len() == MAX_CRASHES {
            break;
        }
        let Some(MarkKind::Fault(fault)) = model.mark(event).map(|mark| mark.kind) else {
            continue;
        };
        if fault.kind() == Some(ActionKind::Wipe) {
            crashes.extend(milestone_at(model, event, MilestoneKind::Wipe));
        } else if fault.change() == NodeChange::Down {
            crashes.extend(milestone_at(model, event, MilestoneKind::Crash));
        }
    }
    crashes
}
