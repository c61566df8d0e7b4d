//! Describes typed steps as text: the rows that users and files see.

mod general;
mod narrator;
mod sentence;

use std::sync::Arc;

use orrery_run::notation::EffectKind;
use orrery_run::notation::words::{self, Words};
use orrery_run::runner::Runner;
use orrery_run::spec::Narration;
use orrery_sim::context::Effect;
use orrery_sim::journal::{Change, Journal};
use orrery_sim::plan::{Action, Item, Part, Target};
use orrery_sim::predicate::{EventFacts, LEADER, Occurrences};
use orrery_sim::step::{ActionOutcome, Event, Outcome};
use orrery_sim::world::{DiskCondition, facts};
use orrery_sim::{Kind, Node, Protocol, Value, World};

use crate::events::fault::Fault;
use crate::events::marks::{FaultWord, Mark, MarkKind};
use crate::events::recorded_text;
use crate::events::row::{Row, RowKind, SentRow};

use narrator::Narrator;
use sentence::{fill, in_context, plain};

pub use general::is_general;
pub(crate) use narrator::Pace;

/// Turns the events of one run into rows and marks. [`Describer::look`] must see each event once, in order.
#[derive(Clone)]
pub(crate) struct Describer {
    /// The last known role of each node.
    roles: Vec<&'static str>,
    narration: Arc<[Narration]>,
    /// How often the predicate of each narrated sentence has matched.
    occurrences: Vec<Occurrences>,
    /// The place in the plan from which on the items are interventions.
    first_intervention: usize,
    /// Whether the run has left the scenario's plan, which can make its notes false.
    has_left_plan: bool,
    /// Tells the run if the scenario has no notes, and after it has left its plan.
    narrator: Option<Narrator>,
    pub(crate) pace: Pace,
}

/// Additional information about an event.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Annotations {
    /// The node's role after the event, if it changed.
    pub new_role: Option<&'static str>,
    /// The scenario's narration of the event.
    pub narration: Vec<String>,
}

impl Describer {
    /// For a run of `nodes` nodes with this narration.
    pub(crate) fn new(nodes: u32, narration: &[Narration]) -> Self {
        Self {
            roles: vec![""; nodes as usize],
            occurrences: vec![Occurrences::default(); narration.len()],
            narration: narration.into(),
            first_intervention: usize::MAX,
            has_left_plan: false,
            narrator: None,
            pace: Pace::Steps,
        }
    }

    /// For a run that has not begun.
    pub(crate) fn of(runner: &Runner) -> Self {
        Self { narrator: Some(Narrator::of(runner)), ..Self::of_notes(runner) }
    }

    /// The same, but it tells only the scenario's own notes.
    pub(crate) fn of_notes(runner: &Runner) -> Self {
        let case = runner.case();
        Self {
            first_intervention: case.plan.items.len().saturating_sub(case.interventions.len()),
            has_left_plan: case.only_interventions,
            // The swarm may have changed the number of nodes.
            ..Self::new(runner.world().node_count(), &case.narration)
        }
    }

    /// Processes the last event of `world`. Returns additional information about it.
    pub(crate) fn look<N: Node>(&mut self, world: &World<N>) -> Annotations {
        Annotations { new_role: self.role_change(world), narration: self.narrate(world) }
    }

    /// Describes the last event of `world`, which must be tracing.
    pub(crate) fn row<N: Node>(&mut self, world: &World<N>) -> Row {
        let told = self.look(world);
        row(world, told)
    }

    fn role_change<N: Node>(&mut self, world: &World<N>) -> Option<&'static str> {
        let node = world.last().handled_by?;
        let role = world.node(node).map_or("", Node::role);
        let before = std::mem::replace(&mut self.roles[node.index()], role);
        (before != role && !role.is_empty()).then_some(role)
    }

    fn narrate<N: Node>(&mut self, world: &World<N>) -> Vec<String> {
        // Free play has no plan to leave. Each event gets the first note that matches it.
        if self.pace == Pace::FreePlay {
            let note = self.narrate_again(world);
            let note = note.or_else(|| self.narrator.as_mut()?.tell(world, Pace::FreePlay));
            return sentence::with_request(world, note).into_iter().collect();
        }
        if let Event::Action(ActionOutcome { item: Some(place), .. }) = world.last().event {
            self.has_left_plan |= self.first_intervention <= place;
        }
        if let Some(narrator) = &mut self.narrator
            && (self.has_left_plan || self.narration.is_empty())
        {
            let told = narrator.tell(world, self.pace);
            if told.is_some() || narrator.has_sentences() {
                return told.into_iter().collect();
            }
        }
        let applies = |narration| !self.has_left_plan || is_general(narration);
        let mut told = Vec::new();
        for (narration, occurrences) in self.narration.iter().zip(&mut self.occurrences) {
            // A note matches once, and its condition may read a large state.
            if narration.when.occurrence <= occurrences.seen() {
                continue;
            }
            if narration.when.event.is_none() {
                if occurrences.after_event(&narration.when, world) && applies(narration) {
                    told.push(fill(&narration.say, None, world, in_context));
                }
                continue;
            }
            facts(world, &mut |fact: &EventFacts<'_>| {
                if occurrences.after_fact(&narration.when, fact, world) && applies(narration) {
                    told.push(fill(&narration.say, Some(fact), world, in_context));
                }
            });
        }
        told
    }

    fn narrate_again<N: Node>(&mut self, world: &World<N>) -> Option<String> {
        let mut told = None;
        for (Narration { when, say }, matches) in self.narration.iter().zip(&mut self.occurrences) {
            // A later match such as `#2` is still told once.
            let seen = matches.seen();
            let is_again = |matches: &Occurrences| when.occurrence == 1 && seen < matches.seen();
            if when.event.is_some() {
                facts(world, &mut |fact: &EventFacts<'_>| {
                    if matches.after_fact(when, fact, world) || is_again(matches) {
                        told.get_or_insert_with(|| {
                            fill(say, Some(fact), world, |value, _| plain(value))
                        });
                    }
                });
            } else if matches.after_event(when, world) || is_again(matches) {
                told.get_or_insert_with(|| fill(say, None, world, |value, _| plain(value)));
            }
        }
        told
    }
}

/// Describes the last event of `world`, which must be tracing, with this additional information.
pub fn row<N: Node>(world: &World<N>, told: Annotations) -> Row {
    row_in(world, told, &Words::VALUES)
}

/// Like [`row`], with these words for the protocol's data.
pub(crate) fn row_in<N: Node>(
    world: &World<N>,
    told: Annotations,
    words: &Words<'_, N::Protocol>,
) -> Row {
    let step = world.last();
    let mut row = Row {
        number: step.number,
        time: step.time,
        cause: step.cause.filter(|cause| 0 < *cause),
        node: step.event.node(),
        kind: RowKind::Start,
        title: String::new(),
        timer: None,
        payload: None,
        effects: words.outcomes(&step.outcomes),
        sent: step.outcomes.iter().filter_map(sent).collect(),
        notes: step.notes.iter().map(|note| words.note(note)).collect(),
        new_role: told.new_role.map(String::from),
        narration: told.narration,
        violation: None,
    };
    recorded_text::event(&step.event, step.cause, words, &mut row);
    // Whole values go with the text of recordings, and labels with today's words.
    if words.has_labels()
        && let Some(title) = Fault::of_last(world, LEADER).and_then(|fault| fault.title())
    {
        row.title = title;
    }
    let printed = step.handled_by.and_then(|id| world.node(id)).map_or("", Node::printed);
    row.effects.extend(printed.lines().map(|line| EffectKind::Print.with(line)));
    row
}

/// The mark of the last event of `world`, which must be tracing, with this additional information.
pub fn mark<N: Node>(world: &World<N>, told: &Annotations) -> Mark {
    let step = world.last();
    let kind = match &step.event {
        Event::Start { .. } => MarkKind::Start,
        Event::Arrive { arrival, .. } => MarkKind::Arrive(*arrival),
        Event::Timer { .. } => MarkKind::Timer,
        Event::Synced { .. } => MarkKind::Synced,
        Event::SyncFailed { .. } => MarkKind::Fault(FaultWord::of("sync")),
        Event::Ask { .. } => MarkKind::Ask,
        Event::GiveUp { .. } => MarkKind::GiveUp,
        Event::Action(performed) => MarkKind::Fault(FaultWord::of(recorded_text::word(performed))),
    };
    let is_lost = |outcome: &Outcome<N::Protocol>| matches!(outcome, Outcome::Sent { passage, .. } if passage.is_lost());
    Mark::new(step.time, step.cause, step.event.node(), kind)
        .with_new_role(told.new_role)
        .with_narration(!told.narration.is_empty())
        .with_loss(step.outcomes.iter().any(is_lost))
}

/// An intervention in a few words: `crash n2 (after event 17)`.
pub fn intervention<O>(item: &Item<O>) -> String {
    let after = item.behind().map(|event| format!(" (after event {event})"));
    action(&item.action) + &after.unwrap_or_default()
}

/// An action in a few words: `crash n2`.
pub fn action<O>(action: &Action<O>) -> String {
    let mut parts = vec![action.word().to_string()];
    parts.extend(action.message().map(|message| message.to_string()));
    parts.extend(action.targets().map(target));
    parts.extend(action.ended_item().map(String::from));
    parts.extend(action.parts().into_iter().filter_map(|part| match part {
        Part::Later(by) => Some(format!("by {by}")),
        Part::Timer(timer) => Some(timer.clone()),
        Part::Client(client) => Some(client.to_string()),
        Part::Absence(away) => away.map(|away| format!("away for {away}")),
        Part::Seed(seed) => Some(seed.to_string()),
        _ => None,
    }));
    parts.join(" ")
}

fn target(target: &Target) -> String {
    match target {
        Target::Node(node) => node.to_string(),
        Target::Role(role) => role.clone(),
        Target::Item(name) => format!("the node of {name}"),
    }
}

fn sent<P: Protocol>(outcome: &Outcome<P>) -> Option<SentRow> {
    let Outcome::Sent { message, kind, passage, .. } = outcome else { return None };
    let (arrives, is_lost) = (passage.arrival(), passage.is_lost());
    Some(SentRow { message: *message, kind: kind.name.to_string(), arrives, is_lost })
}

/// An effect in one line.
pub fn effect<P: Protocol>(effect: &Effect<P>) -> String {
    Words::VALUES.effect(effect).to_string()
}

/// A change to a journal in one line.
pub fn change<R: orrery_sim::Data>(change: &Change<R>) -> String {
    words::change(change, |record| Value::of(record).to_string())
}

/// The durable records of a journal from the place `first` on, one in a line, each with its damage.
pub fn journal<R: orrery_sim::Data>(journal: &Journal<R>, first: usize) -> Vec<String> {
    let written = journal.as_written();
    let places = written.range(first..written.len()).zip(journal.entries_from(first));
    let lines = places.map(|(record, entry)| match entry {
        Ok(record) => Value::of(record).to_string(),
        Err(damage) => format!("{} ({damage})", Value::of(record)),
    });
    lines.collect()
}

/// The faults of a disk, each in a few words.
pub fn disk(condition: DiskCondition) -> Vec<String> {
    let DiskCondition { is_stalled, room, is_failing, is_lying } = condition;
    let flags = [
        (is_stalled, "answers no sync"),
        (is_failing, "fails every sync"),
        (is_lying, "lies about syncs"),
    ];
    let told = flags.into_iter().filter(|(is_on, _)| *is_on).map(|(_, what)| what.to_string());
    let full = room.map(|room| format!("is full with {room} records"));
    told.chain(full).collect()
}

/// The kind of `data`, in a word.
pub fn kind<T: serde::Serialize>(data: &T) -> String {
    Kind::of(data).name.to_string()
}
