//! The events and messages of a failing run, by name.

use orrery_sim::erased::{AnyMessage, AnyProtocol, AnyTimer};
use orrery_sim::plan::{Item, MessageAddress};
use orrery_sim::step::{Arrival, Event, Outcome, Passage};
use orrery_sim::{Digest, Duration, NodeId, Protocol, SimTime};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::find::subject::Subject;
use crate::run::case::{Case, CaseError, RunOptions};
use crate::run::report::Verdict;
use crate::run::runner::Runner;

/// Later events are saved only if the plan names them.
const EVENTS: usize = 2_000;
/// A longer content is cut after so many characters, and ends with its digest.
const CONTENT: usize = 100;

/// What happened in a failing run. It is the table `[saved]` of a scenario file.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SavedFailure {
    pub(super) found_by: String,
    pub(crate) rule: String,
    pub(crate) digest: String,
    /// The number of items in the plan.
    pub(super) items: usize,
    /// Whether `events` reaches the end of the run.
    pub(super) complete: bool,
    pub(crate) test: Option<TestSettings>,
    pub(super) messages: Vec<Message>,
    pub(super) events: Vec<Entry>,
}

/// What a scenario cannot say about the run of a property test.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct TestSettings {
    /// The digest of the conditions under which the test makes its claims.
    pub conditions: String,
    /// Whether clients draw operations.
    pub workload: bool,
    /// The time limit of the goal that was missed.
    pub within: Option<Duration>,
}

/// The link of a message, and the number by which the saved plan and events refer to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub(super) struct Label(pub MessageAddress);

impl TryFrom<String> for Label {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse().map(Self)
    }
}

impl From<Label> for String {
    fn from(label: Label) -> Self {
        label.0.to_string()
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Message {
    pub label: Label,
    pub kind: String,
    pub content: String,
    pub sent: Duration,
    /// The delay of each copy, so empty if it was lost. `None` if the plan kept it back.
    pub delays: Option<Vec<Duration>>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Entry {
    pub at: Duration,
    #[serde(flatten)]
    pub name: Name,
}

/// An event, without any number that other events shift. Texts are only compared.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Name {
    /// The item at this place of the saved plan.
    Item(usize),
    Arrival(Label),
    Timer(String),
    Sync(String),
    Event(String),
}

impl Name {
    pub(super) fn of(event: &Event<AnyProtocol>) -> Self {
        match event {
            Event::Arrive { message, .. } => Self::Arrival(Label(*message)),
            Event::Timer { node, timer, .. } => Self::of_timer(*node, timer),
            Event::Synced { node, .. } | Event::SyncFailed { node, .. } => {
                Self::Sync(node.to_string())
            }
            Event::Start { node } => Self::Event(format!("start {node}")),
            Event::Ask { operation, node, .. } => Self::Event(format!("{operation} to {node}")),
            Event::GiveUp { operation } => Self::Event(format!("give up {operation}")),
            Event::Deed(outcome) => {
                let node = outcome.node.map(|node| format!(" {node}")).unwrap_or_default();
                outcome
                    .item
                    .map_or_else(|| Self::Event(format!("{}{node}", outcome.word)), Self::Item)
            }
        }
    }

    pub(super) fn of_timer(node: NodeId, timer: &AnyTimer) -> Self {
        Self::Timer(format!("{} on {node}", AnyProtocol::kind(timer).name).trim().into())
    }
}

/// Whether an item names an event or a message by its number.
pub(super) const fn is_numbered(item: &Item<Json>) -> bool {
    item.behind().is_some() || item.action.message().is_some()
}

pub(super) fn content(payload: &AnyMessage) -> String {
    let text = serde_json::to_string(payload).unwrap_or_else(|_| format!("{payload:?}"));
    let Some((end, _)) = text.char_indices().nth(CONTENT) else { return text };
    format!("{}.. {:.8}", &text[..end], Digest::of(&text).unwrap_or_default().to_string())
}

/// The delays of the copies that arrive intact, the shortest first. `None` if the message is held back.
pub(super) fn delays(passage: Passage, now: SimTime) -> Option<Vec<Duration>> {
    let times = match passage {
        Passage::Held => return None,
        Passage::Arrives { at, copy: Some(copy) } => vec![at.min(copy), at.max(copy)],
        Passage::Arrives { at, copy: None } => vec![at],
        Passage::Damaged { .. } | Passage::Lost | Passage::QueueFull | Passage::NoLink => vec![],
    };
    Some(times.into_iter().map(|time| time.since(now)).collect())
}

impl SavedFailure {
    /// Runs `case`, which must have no swarm, and lists what happens. `None` if the run does not fail.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn of(subject: &dyn Subject, case: &Case) -> Result<Option<Self>, CaseError> {
        let Some(definition) = subject.definition() else { return Ok(None) };
        let mut runner = Runner::new(&*definition, case, &RunOptions::default())?;
        runner.trace();
        let items = &case.plan.items;
        let last_named =
            items.iter().filter_map(Item::behind).max().map_or(0, |event| event as usize + 1);
        let (mut messages, mut events, mut complete) = (vec![], vec![], true);
        while runner.step() {
            let step = runner.world().last();
            let (at, name) = (step.time.since(SimTime::ZERO), Name::of(&step.event));
            complete &= events.len() < EVENTS.max(last_named);
            let is_discarded =
                matches!(step.event, Event::Arrive { arrival: Arrival::Damaged, .. });
            if complete && !is_discarded || matches!(name, Name::Item(_)) {
                events.push(Entry { at, name });
            }
            for outcome in step.outcomes.iter().filter(|_| complete) {
                let Outcome::Sent { message, kind, payload, passage } = outcome else { continue };
                let (label, delays) = (Label(*message), delays(*passage, step.time));
                messages.push(Message {
                    label,
                    kind: kind.name.into(),
                    content: content(payload),
                    sent: at,
                    delays,
                });
            }
        }
        let report = runner.conclude();
        Ok(report.violation.filter(|_| report.verdict == Verdict::Fail).map(|failure| Self {
            found_by: failure.found_by,
            rule: failure.rule,
            digest: report.digest,
            items: items.len(),
            complete,
            test: None,
            messages,
            events,
        }))
    }

    /// An event in words.
    pub(super) fn told(&self, name: &Name) -> String {
        match name {
            Name::Item(place) => format!("item {} of the plan", place.saturating_add(1)),
            Name::Arrival(label) => {
                let message = self.messages.iter().find(|message| message.label == *label);
                let content = message.map_or("a message", |message| &message.content);
                format!("the arrival of {content} from {} at {}", label.0.from, label.0.to)
            }
            Name::Timer(timer) => format!("the timer {timer}"),
            Name::Sync(node) => format!("a sync of {node}"),
            Name::Event(event) => format!("`{event}`"),
        }
    }
}
