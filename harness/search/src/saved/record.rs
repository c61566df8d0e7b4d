//! The events and messages of a failing run, by name.

use std::collections::BTreeSet;

use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, Goal, PlanItem, RunOptions};
use orrery_run::verdict::{Failure, FailureKind, PropertyStatus, is_same_rule};
use orrery_sim::erased::{AnyMessage, AnyProtocol, AnyTimer};
use orrery_sim::plan::MessageAddress;
use orrery_sim::step::{Arrival, Event, Outcome, Passage};
use orrery_sim::{Digest, Duration, NodeId, Protocol, SimTime};
use serde::{Deserialize, Serialize};

use super::migrate;
use super::service::{self, Request};

/// Later events are saved only if the plan names them.
const EVENTS: usize = 2_000;
/// A longer content is cut after so many characters, and ends with its digest.
const CONTENT: usize = 100;

/// What happened in a failing run. It is the table `[saved]` of a scenario file.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SavedFailure {
    /// Absent in version 1, which also lacks the other optional keys except `test`.
    version: Option<u32>,
    #[serde(deserialize_with = "migrate::rule")]
    pub(super) found_by: String,
    /// The rule that was violated.
    #[serde(deserialize_with = "migrate::rule")]
    pub rule: String,
    /// The name of the check that has the rule. Absent for a panic, and for a rule of a checker program.
    #[serde(default, deserialize_with = "migrate::optional_rule")]
    pub(super) property: Option<String>,
    /// The kinds of operation that succeeded.
    pub(super) succeeded: Option<Vec<String>>,
    /// The number of operations that succeeded while the missed goal counted. Absent with a planted bug: shrinking then
    /// leaves only what correct code needs with this one seed, so other runs cannot be compared.
    pub(super) successes_for_goal: Option<usize>,
    /// The digest of the saved run.
    pub digest: String,
    /// The number of items in the plan.
    pub(super) items: usize,
    /// Whether `events` reaches the end of the run.
    pub(super) complete: bool,
    /// Present if a property test has saved it.
    pub test: Option<TestSettings>,
    pub(super) messages: Vec<Message>,
    pub(super) events: Vec<Entry>,
}

/// What a scenario cannot say about the run of a property test.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TestSettings {
    /// The digest of the conditions under which the test makes its claims.
    pub conditions: String,
    /// Whether clients draw operations.
    pub workload: bool,
    /// The time limit of the goal that was missed.
    pub within: Option<Duration>,
    /// The message with which the test failed.
    pub message: Option<String>,
    /// The command that the test gave for the same run.
    pub command: Option<String>,
    /// Files of earlier releases have it. There is one kernel, so it has no effect.
    #[serde(skip_serializing)]
    pub kernel_revision: Option<u32>,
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
            Event::Action(outcome) => {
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
pub(super) fn is_numbered(item: &PlanItem) -> bool {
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
    /// The version of the table that this release writes. It reads all earlier ones.
    pub const VERSION: u32 = 2;

    /// Runs `case`, which must have no swarm, and lists what happens. `None` if the run does not fail.
    pub(super) fn of_run(
        definition: &dyn Definition,
        case: &Case,
    ) -> Result<Option<Self>, CaseError> {
        let mut runner = Runner::new(definition, case, &RunOptions::default())?;
        runner.trace();
        let items = &case.plan.items;
        let last_named =
            items.iter().filter_map(PlanItem::behind).max().map_or(0, |event| event as usize + 1);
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
        let Some(failure) = report.failing() else {
            return Ok(None);
        };
        let violated = runner.properties().iter().find(|it| it.status == PropertyStatus::Violated);
        let mut served = service::requests(runner.world());
        served.retain(|request| request.has_succeeded);
        let succeeded: BTreeSet<&str> = served.iter().map(Request::kind).collect();
        let mut saved = Self {
            version: Some(Self::VERSION),
            property: match failure.kind {
                FailureKind::Panic | FailureKind::Purity => None,
                FailureKind::Goal => Some(failure.rule.clone()),
                _ => violated.map(|result| result.name.clone()),
            },
            found_by: failure.found_by.clone(),
            rule: failure.rule.clone(),
            succeeded: Some(succeeded.into_iter().map(String::from).collect()),
            successes_for_goal: None,
            digest: report.digest,
            items: items.len(),
            complete,
            test: None,
            messages,
            events,
        };
        if let Some(start) = saved.goal_start(case)
            && case.bugs.is_empty()
        {
            let start = SimTime::ZERO.saturating_add(start);
            saved.successes_for_goal = Some(service::successes_since(runner.world(), start));
        }
        Ok(Some(saved))
    }

    /// The rule that was violated, or the goal that was missed.
    pub fn rule(&self) -> &str {
        &self.rule
    }

    /// The kind of check that found the failure.
    pub fn kind(&self) -> FailureKind {
        FailureKind::of(&self.found_by, &self.rule)
    }

    /// Whether a property test has saved it. The properties of that test are code, so the file does not have them.
    pub fn is_of_property_test(&self) -> bool {
        self.test.is_some()
    }

    /// Whether `finding` violates the same rule as the saved failure.
    pub(super) fn has_rule_of(&self, finding: &Failure) -> bool {
        is_same_rule(&self.found_by, &finding.found_by) && is_same_rule(&self.rule, &finding.rule)
    }

    /// The goal of `case` that was missed.
    pub(super) fn goal<'a>(&self, case: &'a Case) -> Option<&'a Goal> {
        if self.kind() != FailureKind::Goal {
            return None;
        }
        case.checks.goals.iter().find(|goal| goal.name == self.rule)
    }

    /// The place in the plan of the item from which that goal counts.
    pub(super) fn awaited_item(&self, case: &Case) -> Option<usize> {
        let name = self.goal(case)?.after.as_ref()?;
        case.plan.items.iter().position(|item| item.name.as_ref() == Some(name))
    }

    /// The time from which that goal counted. `None` if the rule is no goal.
    pub(super) fn goal_start(&self, case: &Case) -> Option<Duration> {
        self.goal(case)?;
        let item = self.awaited_item(case).map(Name::Item);
        let entry = self.events.iter().find(|entry| Some(&entry.name) == item.as_ref());
        Some(entry.map_or(Duration::ZERO, |entry| entry.at))
    }
}
