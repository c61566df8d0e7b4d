//! The happened-before relation as a graph, with one node per event, one column per place, and edges from causes to
//! effects.
//!
//! The file contains the positions of the events, so that Graphviz only has to draw lines. Its own layout takes a
//! minute for 500 events.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::ops::RangeInclusive;

use orrery_explain::events::{Row, RowKind};
use orrery_explain::session::Session;
use unicode_width::UnicodeWidthStr as _;

/// In points: the distance between two events, and the width of a character.
const ROW: u64 = 40;
const LETTER: u64 = 6;

const HEAD: &str = "\
digraph run {
  layout=nop;
  splines=line;
  outputorder=edgesfirst;
  node [shape=box, style=filled, fillcolor=white, fontname=\"sans-serif\", fontsize=10];
";

pub(super) fn export(session: &dyn Session, range: RangeInclusive<u64>) -> String {
    let first = *range.start();
    let rows: Vec<_> = super::rows(session, range).collect();
    let titles: Vec<String> = rows.iter().map(|row| super::line(&row.title, 60)).collect();
    let widest = titles.iter().map(|title| title.width()).max().unwrap_or(0).max(20);
    let column =
        |row: &Row| row.node.map_or(0, |node| u64::from(node.0)) * (widest as u64 + 6) * LETTER;
    let (mut text, mut edges) = (String::from(HEAD), String::new());
    let mut last = BTreeMap::new();
    for ((row, title), place) in rows.iter().zip(&titles).zip(1..) {
        let (number, x, y) = (row.number, column(row), place * ROW);
        let label = format!("{number} {}\\n{}", row.time, quoted(title));
        writeln!(text, "  e{number} [label=\"{label}\", pos=\"{x},-{y}\"{}];", look(row))
            .expect("strings grow");
        let written = if let Some(before) = last.insert(row.node, number) {
            writeln!(edges, "  e{before} -> e{number} [style=dotted, arrowhead=none];")
        } else {
            let name = row.node.map_or_else(|| String::from("world"), |node| node.to_string());
            writeln!(text, "  {name} [shape=plaintext, pos=\"{x},0\"];")
        };
        written.expect("strings grow");
        let cause = match &row.kind {
            RowKind::Arrive { sent_at, .. } => Some(*sent_at),
            _ => row.cause,
        };
        if let Some(cause) = cause.filter(|cause| first <= *cause) {
            writeln!(edges, "  e{cause} -> e{number};").expect("strings grow");
        }
    }
    text + &edges + "}\n"
}

fn look(row: &Row) -> &'static str {
    match (&row.violation, &row.kind) {
        (Some(_), _) | (None, RowKind::Panic) => ", fillcolor=\"#f4b6b0\"",
        (None, RowKind::Fault { .. }) => ", fillcolor=\"#f6e3b0\"",
        (None, _) if row.new_role.is_some() => ", fillcolor=\"#cfe3f7\"",
        (None, _) => "",
    }
}

/// A text inside of a label, where a backslash begins a line's end or a name, and `&` a character by its name.
fn quoted(text: &str) -> String {
    text.replace('\\', "\\\\").replace('"', "\\\"").replace('&', "&amp;")
}
