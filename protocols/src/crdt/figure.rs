//! The figure of a replicated data type: each replica's value, what decides it, and whose updates it has.

use std::collections::BTreeMap;

use orrery_sim::NodeId;
use orrery_sim::figure::{Combine, MOST, Sketch, Slot, Stage, Tone};

use crate::shared::figure::{Facts, author, few, joined, listed, or, vector};

use super::dot::{Dot, ReplicaId};
use super::message::{ElementId, Message, Note, Operation, Output, Timer, Update, Value};
use super::parameters::Exchange;
use super::replica::Replica;
use super::state::State;

pub(super) fn sketch(replica: &Replica) -> Sketch {
    let mut counts: BTreeMap<NodeId, u64> = BTreeMap::new();
    for (of, count) in replica.known.entries().take(MOST) {
        *counts.entry(of.node).or_default() += count;
    }
    let known: u64 = counts.values().sum();
    let value = Sketch::new().column("value", words(&replica.value()));
    let sketch = match &replica.state {
        _ if replica.settings.exchange == Exchange::Op => {
            value.column("held back", listed(Tone::Warning, replica.ops.waiting.keys().map(tag)))
        }
        State::Sequence { removed, .. } => {
            text(value, &replica.state.visible()).column("tombstones", removed.len())
        }
        state => value.column("state", content(state)),
    };
    sketch
        .beliefs("updates of", counts.into_iter().map(|(id, count)| (id, author(id).on(count))))
        .curve("updates behind", Combine::Spread, known)
        .curve("updates known", Combine::Highest, known)
}

/// Each letter has the colour of its author.
fn text(sketch: Sketch, letters: &[(ElementId, char)]) -> Sketch {
    sketch.strip("text", 1..letters.len() as u64 + 1, |place| {
        let (id, letter) = letters.get(place as usize - 1)?;
        Some(Slot::new(letter, author(id.replica.node), Stage::Accepted))
    })
}

/// What a merge compares.
pub(super) fn content(state: &State) -> String {
    let counts = |counts: &BTreeMap<ReplicaId, u64>| {
        vector(counts.iter().map(|(id, count)| (name(*id), *count)))
    };
    let less =
        |removed: Option<String>| or(removed.map(|elements| format!(", removed {elements}")), "");
    match state {
        State::Counter { up, down } if down.is_empty() => counts(up),
        State::Counter { up, down } => format!("{} - {}", counts(up), counts(down)),
        State::TwoPhase { added, removed } => few(added) + &less(joined(removed, " ")),
        State::Observed { added, removed } => {
            let tagged = added.iter().flat_map(|(element, dots)| {
                dots.iter().map(move |dot| format!("{element}@{}", tag(dot)))
            });
            few(tagged) + &less(joined(removed.iter().map(tag), " "))
        }
        State::Last(last) => few(last
            .iter()
            .map(|write| format!("{} at {} by {}", write.value, write.time, name(write.replica)))),
        State::Multi(values) => {
            few(values.iter().map(|(dot, (value, _))| format!("{value}@{}", tag(dot))))
        }
        State::Sequence { inserted, removed } => {
            let letters =
                inserted.iter().map(|(id, (_, letter))| format!("{letter}:{}", letter_id(*id)));
            few(letters) + &less(joined(removed.iter().copied().map(letter_id), " "))
        }
    }
}

fn words(value: &Value) -> String {
    match value {
        Value::Number(number) => number.to_string(),
        Value::Elements(elements) => or(joined(elements, " "), "empty"),
        Value::Text(text) => format!("{text:?}"),
    }
}

/// A replica has the name of its node until it restarts.
pub(super) fn name(id: ReplicaId) -> String {
    if id.incarnation == 0 { id.node.to_string() } else { format!("{id:?}") }
}

pub(super) fn tag(dot: &Dot) -> String {
    format!("{}.{}", name(dot.replica), dot.number)
}

fn letter_id(id: ElementId) -> String {
    format!("{}@{}", id.clock, name(id.replica))
}

impl Facts for Update {
    fn facts(&self) -> String {
        match self {
            Self::Count { by } => format!("{by:+}"),
            Self::Add { element } => element.clone(),
            Self::Remove { element, dots } if dots.is_empty() => element.clone(),
            Self::Remove { element, dots } => {
                format!("{element}, saw {}", few(dots.iter().map(tag)))
            }
            Self::Write { time, value } => format!("{value} at {time}"),
            Self::Insert { id, after, letter } => format!(
                "{letter:?} as {} after {}",
                letter_id(*id),
                or(after.map(letter_id), "the start")
            ),
            Self::Delete { id } => letter_id(*id),
        }
    }
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::State { state, through: 0, .. } => content(state),
            Self::State { state, sender, through, .. } => {
                format!("{}, up to delta {through} of {}", content(state), name(*sender))
            }
            Self::Ack { through, of, .. } => {
                or(through.map(|delta| format!("up to delta {delta} of {}", name(*of))), "no delta")
            }
            Self::Ops { ops } => match ops.as_slice() {
                [] => String::from("none"),
                [op] => format!("{}: {}", tag(&op.dot), op.update.label()),
                _ => few(ops.iter().map(|op| tag(&op.dot))),
            },
            Self::Known { known } => vector(known.entries().map(|(id, count)| (name(id), count))),
        }
    }
}

impl Facts for Timer {}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Updated { dot, update, .. } => format!("{}: {}", tag(dot), update.label()),
            Self::Merged { value } => format!("to {}", words(value)),
        }
    }
}

impl Facts for Operation {
    fn facts(&self) -> String {
        match self {
            Self::Increment { by } => format!("by {by}"),
            Self::Add { element } | Self::Remove { element } => element.clone(),
            Self::Write { value } => value.clone(),
            Self::Insert { at, letter } => format!("{letter:?} at {at}"),
            Self::Delete { at } => format!("at {at}"),
            Self::Read => String::new(),
        }
    }
}

impl Facts for Output {
    fn facts(&self) -> String {
        match self {
            Self::Done => String::new(),
            Self::Value(value) => words(value),
        }
    }
}
