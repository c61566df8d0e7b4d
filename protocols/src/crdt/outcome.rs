//! The main result of a run: whether the replicas converge, on what, and how concurrent updates are settled.

use orrery_sim::internal::{counted, of_count, of_nodes, seconds};
use orrery_sim::registration::NoteEntry;
use orrery_sim::text::{and_more, beginning, joined};
use orrery_sim::{NodeId, WorldRef};

use super::{Crdt, Kind, Note, Replica, Value};

/// The most different values, and the most elements of one value, that are named.
const MAX_NAMED: usize = 4;
/// The most letters of a text that are quoted.
const MAX_LETTERS: usize = 30;

pub(super) fn describe(world: WorldRef<'_, Replica>, notes: &[NoteEntry<Crdt>]) -> Vec<String> {
    let mut sentences = describe_values(world, notes);
    let mut updates = 0_u64;
    let mut concurrent = 0;
    for entry in notes {
        if let Note::Updated { known, .. } = &entry.note {
            let known_updates: u64 = known.entries().map(|(_, count)| count).sum();
            concurrent += usize::from(known_updates < updates);
            updates += 1;
        }
    }
    let concurrent_words = of_count(concurrent, "[is|are] concurrent with an earlier one");
    let rule = match world.config(NodeId(1)).kind {
        _ if concurrent == 0 => "",
        Kind::GCounter | Kind::PnCounter | Kind::GSet => "; a merge keeps both",
        Kind::TwoPhaseSet => "; a removal wins over every addition",
        Kind::OrSet => "; an addition wins over a concurrent removal",
        Kind::Lww => "; the higher timestamp wins, and the other write is lost",
        Kind::Mv => "; concurrent writes are kept side by side",
        Kind::Rga => "; concurrent insertions are ordered by their identifiers",
    };
    sentences.push(format!("of {}, {concurrent_words}{rule}", counted(updates, "update")));
    sentences
}

/// The values of the running replicas at the end.
fn describe_values(world: WorldRef<'_, Replica>, notes: &[NoteEntry<Crdt>]) -> Vec<String> {
    let mut groups: Vec<(Value, Vec<NodeId>)> = vec![];
    for (id, replica) in world.up() {
        let value = replica.value();
        match groups.iter_mut().find(|(other, _)| *other == value) {
            Some((_, nodes)) => nodes.push(id),
            None => groups.push((value, vec![id])),
        }
    }
    let ends_with = |(value, nodes): &(Value, Vec<NodeId>)| {
        format!("{} {}", of_nodes(nodes, "[ends|end] with"), describe_value(value))
    };
    match groups.as_slice() {
        [] => vec!["no replica is running".into()],
        [only] => {
            let last_change = notes
                .last()
                .map(|entry| format!("the last update or merge is at {}", seconds(entry.time)));
            let mut sentences = vec![format!("the running replicas converge: {}", ends_with(only))];
            sentences.extend(last_change);
            sentences
        }
        _ => {
            let mut sentences = vec![format!(
                "the running replicas have not converged, and have {} different values",
                groups.len()
            )];
            sentences.extend(groups.iter().take(MAX_NAMED).map(ends_with));
            sentences
        }
    }
}

fn describe_value(value: &Value) -> String {
    match value {
        Value::Number(number) => number.to_string(),
        Value::Elements(elements) if elements.is_empty() => "no element".into(),
        Value::Elements(elements) if elements.len() <= MAX_NAMED => joined(
            &elements.iter().map(|element| format!("`{element}`")).collect::<Vec<_>>(),
            "and",
        ),
        Value::Elements(elements) => {
            and_more(elements.iter().map(|element| format!("`{element}`")), MAX_NAMED)
        }
        Value::Text(text) if text.is_empty() => "an empty text".into(),
        Value::Text(text) => format!("`{}`", beginning(text, MAX_LETTERS, "..")),
    }
}
