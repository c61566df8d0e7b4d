//! The colours of cells, nodes and messages, as classes of the page's style. They depend on no earlier frame.

use orrery_explain::events::{Mark, MarkKind, leads};
use orrery_explain::figure::NodeFigure;
use orrery_sim::Vocabulary;
use orrery_sim::figure::{Cell, Tone};
use orrery_sim::plan::NodeChange;

const SERIES: [&str; 6] = ["s0", "s1", "s2", "s3", "s4", "s5"];

pub(crate) const fn class(tone: Tone) -> &'static str {
    match tone {
        Tone::Faint => "faint",
        Tone::Plain => "plain",
        Tone::Warning => "warning",
        Tone::Good => "good",
        Tone::Bad => "bad",
        // A series begins with blue, as in a terminal.
        Tone::Series(number) => SERIES[[1, 0, 4, 3, 2, 5][(number % 6) as usize]],
    }
}

pub(crate) fn cell(cell: &Cell) -> [&str; 2] {
    [&cell.text, class(cell.tone)]
}

/// The place of a name among those that the protocol declares, or else a number made of its letters.
fn number(name: &str, declared: Option<&[&str]>) -> u64 {
    let place = declared.and_then(|names| names.iter().position(|other| *other == name));
    place.map_or_else(|| name.bytes().map(u64::from).sum(), |place| place as u64)
}

pub(crate) fn of_message(kind: &str, words: Option<&Vocabulary>) -> &'static str {
    // Neighbours, which are mostly a request and its response, get related colours.
    let place = number(kind, words.map(|words| words.messages));
    SERIES[[0, 2, 1, 3, 4, 5][(place % 6) as usize]]
}

pub(crate) fn of_node(node: &NodeFigure, role: &str, words: Option<&Vocabulary>) -> &'static str {
    let sketch = &node.sketch;
    let dot = sketch.dot.as_ref().map(|dot| dot.tone).filter(|tone| *tone != Tone::Plain);
    let first = sketch.columns.first().map(|(_, cell)| cell.tone);
    let decided = first.filter(|tone| matches!(tone, Tone::Good | Tone::Warning | Tone::Bad));
    class(match (dot, &sketch.tier) {
        _ if node.is_down => Tone::Bad,
        (Some(tone), _) => tone,
        (_, Some((rank, _))) => Tone::Series(*rank as u64),
        _ if sketch.votes.is_some() => Tone::Warning,
        _ if leads(role) => return "leader",
        _ => {
            let place = number(role, words.map(|words| words.roles));
            decided.unwrap_or(Tone::Series([0, 1, 3, 4, 2, 5][(place % 6) as usize]))
        }
    })
}

pub(crate) fn of_event(mark: &Mark) -> &'static str {
    match mark.kind {
        _ if mark.is_violation() => "bad",
        MarkKind::Fault(word) if word.change() == NodeChange::Down => "bad",
        MarkKind::Fault(word) if word.traits().closes_links => "bad",
        MarkKind::Fault(_) | MarkKind::Ask => "s1",
        _ if mark.has_begun_to_lead() => "good",
        _ => "faint",
    }
}
