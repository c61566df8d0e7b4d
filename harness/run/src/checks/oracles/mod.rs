//! Oracles that know no protocol. They notice a wrong step before it harms a client (docs/test/hunting.md).
//!
//! They are no monitors: they start copies of a node and compare whole states, which is too slow for every event. So a
//! hunt samples, and an ordinary run has them only on request. Correct protocols trip each of them, so only their
//! narrowest cases are verdicts.
//!
//! A reply is a message to the sender of the request that a node is handling, unless it is part of a broadcast. A new
//! reading of a clock is no change.

mod durability;
mod epochs;
mod messages;
mod state;

use orrery_sim::erased::AnyNode;
use orrery_sim::{NodeId, World};

use crate::verdict::report::{Failure, FailureKind};

use durability::Durability;
use epochs::Epochs;
use messages::Messages;

/// A kind of step that is often a mistake.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Oracle {
    /// A checkpoint lacks what the journal had before it.
    Checkpoint,
    /// A restart loses what an earlier one has kept.
    Restart,
    /// A node enters an epoch below one in which it has sent a message.
    Epoch,
    /// A reply changes a node that has restarted or entered a later epoch since its request.
    StaleReply,
    /// A copy of a message changes a node that has had a timeout or a restart since the first one.
    LateDuplicate,
}

impl Oracle {
    /// All oracles. The later ones doubt correct protocols more often.
    pub const ALL: &[Self] =
        &[Self::Checkpoint, Self::Restart, Self::Epoch, Self::StaleReply, Self::LateDuplicate];

    /// The name with which its kinds of suspects begin.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Checkpoint => "checkpoint",
            Self::Restart => "restart",
            Self::Epoch => "epoch",
            Self::StaleReply => "stale-reply",
            Self::LateDuplicate => "late-duplicate",
        }
    }

    /// The oracle of a kind of suspect, such as `stale-reply/Ack`.
    pub fn of_kind(kind: &str) -> Option<Self> {
        let name = kind.split('/').next()?;
        Self::ALL.iter().copied().find(|oracle| oracle.name().eq_ignore_ascii_case(name))
    }

    /// The rule that its verdicts cite, if it gives any.
    const fn rule(self) -> Option<&'static str> {
        match self {
            Self::Checkpoint => Some("Checkpoint Keeps State"),
            Self::Epoch => Some("Epoch Never Falls"),
            Self::Restart | Self::StaleReply | Self::LateDuplicate => None,
        }
    }

    /// The oracle whose verdict this is.
    #[doc(hidden)]
    pub fn of_failure(failure: &Failure) -> Option<Self> {
        Self::ALL.iter().copied().find(|oracle| oracle.rule() == Some(&failure.rule))
    }
}

/// How much an alarm says.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Weight {
    /// Many correct protocols do this. A search follows it up, and does not list it.
    Hint,
    /// It is often a mistake. A search lists it, unless harm follows.
    Suspect,
    /// It fails a run whose case asks for oracles.
    Verdict,
}

/// What an oracle says about an event.
#[derive(Clone, Debug)]
pub struct Alarm {
    /// The oracle that has raised it.
    pub oracle: Oracle,
    /// The field, or the kind of message.
    pub subject: Option<String>,
    /// How much it says.
    pub weight: Weight,
    /// The node that has taken the step.
    pub node: NodeId,
    /// The step, in a sentence.
    pub fact: String,
}

impl Alarm {
    /// The name under which it is listed, and declared harmless.
    pub fn kind(&self) -> String {
        let name = self.oracle.name();
        self.subject.as_ref().map_or_else(|| name.into(), |subject| format!("{name}/{subject}"))
    }

    /// The alarm as the failure of the last event. The rule of a suspect is its kind.
    pub fn failure(&self, world: &World<AnyNode>) -> Failure {
        let kind = self.kind();
        let rule = self.oracle.rule().filter(|_| self.weight == Weight::Verdict).unwrap_or(&kind);
        let facts = vec![
            format!("{}, at {}", self.fact, world.last().when()),
            format!(
                "if the protocol intends this, the test's author can declare `{kind}` harmless"
            ),
        ];
        let failure =
            Failure::new(FailureKind::Invariant, rule, "docs/test/hunting.md").with_facts(facts);
        failure.at(world.events(), world.now().as_nanos())
    }
}

/// Decides whether an oracle may compare states now, which costs as much as several events. It gets the node, and the kind of the
/// message if there is one.
pub(crate) type Sampler<'a> = dyn FnMut(Oracle, NodeId, &'static str) -> bool + 'a;

/// What the oracles remember of one run. They must see each event of a world that traces.
#[derive(Clone)]
pub struct Oracles {
    durability: Durability,
    epochs: Epochs,
    messages: Messages,
    /// The kinds and the oracles that raise no alarm.
    harmless: std::sync::Arc<[String]>,
}

impl Oracles {
    /// The oracles for a run with so many nodes. `harmless` has the kinds of suspect that the user intends.
    pub fn new(nodes: u32, harmless: Vec<String>) -> Self {
        Self {
            durability: Durability::new(nodes),
            epochs: Epochs::new(nodes),
            messages: Messages::new(nodes),
            harmless: harmless.into(),
        }
    }

    /// Whether a state is remembered as a copy of its node. That is cheaper, unless the node is a program.
    pub const fn sharing_nodes(mut self, shares: bool) -> Self {
        self.messages.shares_nodes = shares;
        self
    }

    /// The gravest alarm about the last event.
    pub fn observe(&mut self, world: &World<AnyNode>, samples: &mut Sampler<'_>) -> Option<Alarm> {
        let mut alarms = self.durability.observe(world, samples);
        if let Some(alarm) = self.epochs.observe(world) {
            alarms.push(alarm);
        }
        if let Some(alarm) = self.messages.observe(world, samples) {
            alarms.push(alarm);
        }
        if alarms.is_empty() { None } else { self.gravest(alarms) }
    }

    /// Like [`observe`](Self::observe), but looks only for verdicts. Its memory does not grow with the run.
    pub(crate) fn verdict(&mut self, world: &World<AnyNode>) -> Option<Failure> {
        let mut alarms =
            self.durability.observe(world, &mut |oracle, _, _| oracle == Oracle::Checkpoint);
        alarms.extend(self.epochs.observe(world));
        Some(self.gravest(alarms).filter(|alarm| alarm.weight == Weight::Verdict)?.failure(world))
    }

    /// Remembers the state of the last event's node. Without this, only a message that a plan delivers is judged.
    pub fn remember_state(&mut self, world: &World<AnyNode>) {
        if let Some(id) = world.last().handled_by {
            self.messages.remember_state(world, id);
        }
    }

    /// What was declared harmless is only a hint, so the declaration hides no harm.
    fn gravest(&self, mut alarms: Vec<Alarm>) -> Option<Alarm> {
        for alarm in &mut alarms {
            let covers = |name: &String| {
                name.eq_ignore_ascii_case(alarm.oracle.name())
                    || name.eq_ignore_ascii_case(&alarm.kind())
            };
            if self.harmless.iter().any(covers) {
                alarm.weight = Weight::Hint;
            }
        }
        alarms.into_iter().rev().max_by_key(|alarm| alarm.weight)
    }
}
