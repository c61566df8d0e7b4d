//! What the labels and sketches of all protocols share.

use std::fmt::Display;

use serde::Serialize;

use orrery_sim::figure::{Cell, Stage, Tone};
use orrery_sim::{Kind, Labelled, NodeId, Protocol};

/// The most items that a label or a cell lists.
const FEW: usize = 5;

/// The most nodes about which a row of a matrix says nothing unusual.
pub(crate) const ROW: usize = 16;

/// Data with a label: the name of its kind, and then its facts.
pub trait Facts: Serialize {
    /// What decides the outcome, the most important first. Empty if the kind says all.
    fn facts(&self) -> String {
        String::new()
    }

    /// The kind and the facts.
    fn label(&self) -> String {
        let (kind, facts) = (Kind::of(self).name, self.facts());
        if facts.is_empty() { kind.to_string() } else { format!("{kind} {facts}") }
    }
}

impl Facts for () {
    fn label(&self) -> String {
        String::new()
    }
}

/// [`Node::label`](orrery_sim::Node::label) for a protocol whose types all implement [`Facts`].
pub fn label<P>(data: Labelled<'_, P>) -> Option<String>
where
    P: Protocol<
            Message: Facts,
            Timer: Facts,
            Record: Facts,
            Note: Facts,
            Operation: Facts,
            Output: Facts,
        >,
{
    let label = match data {
        Labelled::Message(message) => message.label(),
        Labelled::Timer(timer) => timer.label(),
        Labelled::Record(record) => record.label(),
        Labelled::Note(note) => note.label(),
        Labelled::Operation(operation) => operation.label(),
        Labelled::Output(output) => output.label(),
    };
    (!label.is_empty()).then_some(label)
}

/// The first items with `separator` between them, and `..` if there are more. `None` if there are none.
pub fn joined(items: impl IntoIterator<Item: Display>, separator: &str) -> Option<String> {
    let mut items = items.into_iter().fuse();
    let mut words: Vec<String> = items.by_ref().take(FEW).map(|item| item.to_string()).collect();
    words.extend(items.next().map(|_| String::from("..")));
    (!words.is_empty()).then(|| words.join(separator))
}

/// The first items for a label, or `none`.
pub fn few(items: impl IntoIterator<Item: Display>) -> String {
    or(joined(items, " "), "none")
}

/// The first items for a cell, or a dash.
pub fn listed(tone: Tone, items: impl IntoIterator<Item: Display>) -> Cell {
    Cell::or_dash(joined(items, " ").map(|text| tone.on(text)))
}

/// The value, or the word for its absence.
pub fn or(value: Option<impl Display>, absent: &str) -> String {
    value.map_or_else(|| absent.to_string(), |value| value.to_string())
}

/// `words` if the condition holds, and nothing otherwise.
pub const fn when(holds: bool, words: &str) -> &str {
    if holds { words } else { "" }
}

/// `yes` or `no`.
pub const fn yes_no(is_yes: bool) -> &'static str {
    if is_yes { "yes" } else { "no" }
}

/// `count` positions of a log from `first` on: `3..5`, `3` or `none`.
pub fn positions(first: u64, count: usize) -> String {
    match count as u64 {
        0 => String::from("none"),
        1 => first.to_string(),
        count => format!("{first}..{}", first.saturating_add(count - 1)),
    }
}

/// A ballot of any form of Paxos: `2.n1`.
pub(crate) fn ballot_of(round: impl Display, owner: NodeId) -> String {
    format!("{round}.{owner}")
}

/// A vector clock by its entries: `[n1:2 n3:1]`.
pub fn vector(entries: impl Iterator<Item = (impl Display, u64)>) -> String {
    format!("[{}]", or(joined(entries.map(|(id, count)| format!("{id}:{count}")), " "), ""))
}

/// The colour of what a node has written or proposed.
pub fn author(node: NodeId) -> Tone {
    Tone::Series(node.0.into())
}

/// The colour that a value names, or else `other`. "red" in blue letters would mislead.
pub(crate) fn colour_of(value: &str, other: Tone) -> Tone {
    match value {
        "red" => Tone::Bad,
        "green" => Tone::Good,
        "blue" => Tone::Series(0),
        _ => other,
    }
}

/// The value that a node has learned, or a dash.
pub(crate) fn learned(value: Option<&String>) -> Cell {
    Cell::or_dash(value.map(|value| colour_of(value, Tone::Good).on(value)))
}

/// The stage of a position in a log that is committed and applied up to these positions.
pub const fn stage(position: u64, committed: u64, applied: u64) -> Stage {
    if position <= applied {
        Stage::Applied
    } else if position <= committed {
        Stage::Committed
    } else {
        Stage::Accepted
    }
}
