//! The state in which a run misses its goal, part by part, with the events that changed each part.
//!
//! A goal is a function that no trace can look into, so any part can be the one that it waits for. All are printed whole:
//!
//! ```text
//! db  jobs[1]   (state=Running attempts=3)  #212
//!     jobs[..]  [2]=(state=Completed attempts=1), [3]=(state=Completed attempts=1)
//!     outbox    {}                          #340
//! ```
//!
//! A *part* is a field of a node, or one entry of a long map. Its *writers* are the events that changed it.
//! In an abridged trace, only the parts that have settled and whose last writer has a row get a line of their own.
//! A node that draws its own figure has no parts, because its author has said what a reader needs.

use orrery_run::text::{clipped, hanging, one_line, padded};
use orrery_sim::erased::AnyNode;
use orrery_sim::{NodeId, Value, World};
use unicode_width::UnicodeWidthStr;

use super::Notation;
use super::event::Event;
use super::path::{Piece, WHOLE_STATE, overlap, pieces};
use super::replay::{Trace, fields_of};
use crate::figure::{NodeFigure, declared};

/// The states of more nodes would take several screens, so a table stands for them.
const MAX_NODES: u32 = 12;
/// A value that changes at least this often after the run is stuck changes by routine, as a counter of retries does.
const MIN_ONGOING_CHANGES: usize = 3;
/// A line names the rows of at most this many of the last writers of its part.
const MAX_CITED_WRITERS: usize = 3;
/// A wider path or value does not push the next column of the other lines to the right.
const MAX_PATH_COLUMN: usize = 24;
const MAX_VALUE_COLUMN: usize = 40;
/// In an abridged trace, the most columns of a value, of one that shares its line, and of such a line.
const MAX_BRIEF_VALUE: usize = 120;
const MAX_SHARING_VALUE: usize = 32;
const MAX_SHARED_LINE: usize = 60;
/// The most columns of the values that stand before one list of rows.
const MAX_JOINED_VALUES: usize = 48;
/// The spaces between two columns.
const GAP: usize = 2;

const HEADING: &str = "The stuck state, with the rows that last changed it:";

/// A field of a node, or one entry of a long map, at the end of the run.
pub(super) struct StatePart {
    pub node: NodeId,
    pub piece: Piece,
    /// The events that changed it, the earliest first.
    pub writers: Vec<u64>,
    /// Whether it goes on changing until the end of the run, as a counter of retries does, or the log of a service that works.
    pub is_changing: bool,
}

impl StatePart {
    /// The parts of all nodes that have any. `world` is at the last event of `trace`.
    pub(super) fn all(world: &World<AnyNode>, trace: &Trace) -> Vec<Self> {
        let mut parts = vec![];
        if world.node_count() > MAX_NODES {
            return parts;
        }
        for id in NodeId::all(world.node_count()) {
            let Some(node) = world.last_state(id) else { continue };
            if declared(node).is_some() {
                continue;
            }
            for piece in fields_of(node).iter().flat_map(pieces) {
                let writers = writers(trace, id, &piece);
                let is_changing = is_changing(trace, id, &piece, &writers);
                parts.push(Self { node: id, piece, writers, is_changing });
            }
        }
        parts
    }

    /// The writers that explain the part. If it changes often after the event `stuck_after`, these are only the earlier ones:
    /// a queue that grows behind its blocked head says nothing new.
    pub(super) fn telling_writers(&self, stuck_after: u64) -> &[u64] {
        let earlier = self.writers.partition_point(|writer| *writer <= stuck_after);
        let goes_on_changing = self.writers.len() - earlier >= MIN_ONGOING_CHANGES;
        if goes_on_changing { &self.writers[..earlier] } else { &self.writers }
    }
}

/// The events that changed `piece` of a node. Those before a stretch of unknown changes are left out, since none may be the last.
fn writers(trace: &Trace, id: NodeId, piece: &Piece) -> Vec<u64> {
    let last_unknown = trace.uncompared.map_or(0, |(_, last)| last);
    let mut writers = vec![];
    for event in trace.handled_before(id, trace.last() + 1) {
        if event.number > last_unknown
            && event.changes.iter().any(|change| piece.is_changed_at(&change.path))
        {
            writers.push(event.number);
        }
    }
    writers.reverse();
    writers
}

/// Whether `piece` has changed in the second half of the events after the faults, and its field often since the faults.
///
/// Jobs 2 to 20 come and go after the faults, while job 1 stays as it is. Then `jobs[20]` is changing, and `jobs[1]` has settled.
fn is_changing(trace: &Trace, id: NodeId, piece: &Piece, writers: &[u64]) -> bool {
    let last_fault = trace.last_fault();
    if writers.last().is_none_or(|last| *last <= last_fault.midpoint(trace.last())) {
        return false;
    }
    let changes_field = |event: &&Event| {
        event.changes.iter().any(|change| match &piece.entry {
            Some(entry) => overlap(&entry.map, &change.path),
            None => piece.is_changed_at(&change.path),
        })
    };
    let handled = trace.handled_before(id, trace.last() + 1);
    let calm = handled.take_while(|event| event.number > last_fault);
    calm.filter(changes_field).nth(MIN_ONGOING_CHANGES - 1).is_some()
}

/// The stuck state as text, before it is laid out.
#[derive(Clone, Debug, Default)]
pub(crate) struct StuckState {
    nodes: Vec<StuckNode>,
}

#[derive(Clone, Debug)]
struct StuckNode {
    id: NodeId,
    name: String,
    lines: Vec<Line>,
}

#[derive(Clone, Debug)]
struct Line {
    path: String,
    value: String,
    /// The rows that last changed the value.
    rows: Vec<u64>,
    /// The words for these rows.
    history: String,
}

impl Line {
    fn new(path: &str, value: &str) -> Self {
        Self { path: one_line(path), value: one_line(value), rows: vec![], history: String::new() }
    }
}

/// Describes the nodes of a stuck world.
pub(super) struct StuckStateWriter<'a> {
    pub world: &'a World<AnyNode>,
    pub notation: Notation,
    pub is_abridged: bool,
    /// The event after which the run only repeats itself.
    pub stuck_after: u64,
    /// The number of the row that shows an event, if one does.
    pub row_of: &'a dyn Fn(u64) -> Option<u64>,
}

impl StuckStateWriter<'_> {
    pub(super) fn describe(&self, parts: &[StatePart]) -> StuckState {
        let nodes = parts.chunk_by(|one, next| one.node == next.node);
        StuckState { nodes: nodes.map(|parts| self.node(parts)).collect() }
    }

    fn node(&self, parts: &[StatePart]) -> StuckNode {
        let id = parts[0].node;
        let figure = NodeFigure::of(self.world, id, self.notation);
        let mut lines = vec![];
        if !figure.status.text.is_empty() {
            lines.push(Line::new("is", &figure.status.text));
        }
        if self.is_abridged {
            lines.extend(self.brief_lines(parts));
        } else {
            for siblings in by_field(&Vec::from_iter(parts)) {
                lines.extend(self.lines_of_siblings(siblings));
            }
        }
        for line in &mut lines {
            line.path = self.world.groups().with_names(&line.path).into();
            line.value = self.world.groups().with_names(&line.value).into();
        }
        StuckNode { id, name: figure.name(), lines }
    }

    /// The lines of a node in an abridged trace:
    ///
    /// ```text
    /// jobs[1]     Leased(worker2)  #17 #21
    /// (settled)   is_primary=true, boot=1
    /// (changing)  last_job=22, jobs[..]
    /// ```
    fn brief_lines(&self, parts: &[StatePart]) -> Vec<Line> {
        let (changing, settled): (Vec<_>, Vec<_>) = parts.iter().partition(|part| part.is_changing);
        let (explained, unexplained): (Vec<_>, Vec<_>) = settled.into_iter().partition(|part| {
            part.piece.entry.is_some() || !self.rows_of_last_writers(part).is_empty()
        });
        let mut lines: Vec<Line> =
            by_field(&explained).flat_map(|siblings| self.lines_of_siblings(siblings)).collect();
        for line in &mut lines {
            let width = if line.rows.is_empty() { MAX_SHARED_LINE } else { MAX_BRIEF_VALUE };
            line.value = clipped(&line.value, width);
        }
        let mut lines = with_shared_histories(lines);
        lines.extend(self.shared_line("(settled)", &unexplained));
        lines.extend(self.shared_line("(changing)", &changing));
        lines
    }

    /// One line for all these `parts`, in which those that are empty or 0 come last.
    fn shared_line(&self, title: &str, parts: &[&StatePart]) -> Option<Line> {
        let mut fields: Vec<&Piece> = by_field(parts).map(|siblings| &siblings[0].piece).collect();
        fields.retain(|piece| !piece.path.is_empty() || piece.value != Value::Null);
        fields.sort_by_key(|piece| piece.value.is_empty() || piece.value == Value::Int(0));
        let describe = |Piece { path, value, entry }: &Piece| {
            let value = self.notation.brief(value, MAX_SHARING_VALUE);
            match entry {
                Some(entry) => format!("{}[..]", entry.map),
                None if path.is_empty() => value,
                None => format!("{path}={value}"),
            }
        };
        let texts: Vec<String> = fields.into_iter().map(describe).collect();
        if texts.is_empty() {
            return None;
        }
        Some(Line::new(title, &clipped(&texts.join(", "), MAX_SHARED_LINE)))
    }

    /// The lines of one field, or of the entries of one map. The entries of which the trace shows nothing share the last line.
    fn lines_of_siblings(&self, siblings: &[&StatePart]) -> Vec<Line> {
        let mut lines = vec![];
        let mut other_entries = vec![];
        for part in siblings {
            let Piece { path, value, entry } = &part.piece;
            let rows = self.rows_of_last_writers(part);
            match entry {
                Some(entry) if rows.is_empty() => {
                    let key = path[entry.map.len()..].trim_start_matches('.');
                    other_entries.push(format!("{key}={}", self.whole(value)));
                }
                // A state of `()` has nothing to print.
                None if path.is_empty() && *value == Value::Null => {}
                _ => {
                    let path = if path.is_empty() { WHOLE_STATE } else { path };
                    let history = self.history(part, &rows);
                    lines.push(Line { rows, history, ..Line::new(path, &self.whole(value)) });
                }
            }
        }
        if let Some(entry) = &siblings[0].piece.entry
            && !other_entries.is_empty()
        {
            let path = format!("{}[..]", entry.map);
            lines.push(Line::new(&path, &other_entries.join(", ")));
        }
        lines
    }

    /// A value with all its items. A notation abridges a long list or map, so that is written in several portions.
    fn whole(&self, value: &Value) -> String {
        let portions: Vec<Value> = match value {
            Value::List(items) if !items.is_empty() => {
                items.chunks(Notation::MAX_ITEMS).map(|items| Value::List(items.into())).collect()
            }
            Value::Map(entries) if !entries.is_empty() => {
                entries.chunks(Notation::MAX_ITEMS).map(|some| Value::Map(some.into())).collect()
            }
            _ => vec![value.clone()],
        };
        let texts: Vec<String> = portions.iter().map(|some| self.notation.write(some)).collect();
        texts.join(" + ")
    }

    /// The rows that last changed the part, the earliest first. They end where a writer has no row, so that they have no hidden gap.
    fn rows_of_last_writers(&self, part: &StatePart) -> Vec<u64> {
        let latest_first = part.telling_writers(self.stuck_after).iter().rev();
        let mut rows: Vec<u64> = latest_first.map_while(|writer| (self.row_of)(*writer)).collect();
        rows.dedup();
        rows.truncate(MAX_CITED_WRITERS);
        rows.reverse();
        rows
    }

    /// The last column of a line, such as `#31 #57 (12 later changes)`.
    fn history(&self, part: &StatePart, rows: &[u64]) -> String {
        let mut history: Vec<String> = rows.iter().map(|row| format!("#{row}")).collect();
        let later_changes = part.writers.len() - part.telling_writers(self.stuck_after).len();
        if later_changes > 0 {
            history.push(format!("({later_changes} later changes)"));
        }
        history.join(" ")
    }
}

/// Joins the short lines that name the same rows: `meta.epoch  1, meta.boot=1  #18`.
fn with_shared_histories(lines: Vec<Line>) -> Vec<Line> {
    let mut joined: Vec<Line> = vec![];
    for line in lines {
        let addition = format!(", {}={}", line.path, line.value);
        let has_room = |other: &&mut Line| {
            let is_alike = !line.rows.is_empty() && other.history == line.history;
            is_alike && other.value.width() + addition.width() <= MAX_JOINED_VALUES
        };
        match joined.iter_mut().find(has_room) {
            Some(other) => other.value.push_str(&addition),
            None => joined.push(line),
        }
    }
    joined
}

/// The `parts` in groups: one field, or the entries of one map.
fn by_field<'a, 'p>(parts: &'a [&'p StatePart]) -> impl Iterator<Item = &'a [&'p StatePart]> {
    parts.chunk_by(|one, next| one.piece.is_sibling_of(&next.piece))
}

impl StuckState {
    /// Whether it has this node, which then needs no row in the table of nodes.
    pub(super) fn has(&self, id: NodeId) -> bool {
        self.nodes.iter().any(|node| node.id == id)
    }

    /// Whether a line names the row with this number.
    pub(super) fn cites(&self, row: u64) -> bool {
        self.nodes.iter().flat_map(|node| &node.lines).any(|line| line.rows.contains(&row))
    }

    pub(super) fn texts_mut(&mut self) -> impl Iterator<Item = &mut String> {
        self.nodes.iter_mut().flat_map(|node| &mut node.lines).map(|line| &mut line.value)
    }

    /// Its heading and its lines, in at most `width` columns. There are none if no node has parts.
    pub(crate) fn rows(&self, width: usize) -> Vec<String> {
        if self.nodes.is_empty() {
            return vec![];
        }
        let lines = || self.nodes.iter().flat_map(|node| &node.lines);
        let name_column = column(self.nodes.iter().map(|node| &node.name), width / 4);
        let path_column = column(lines().map(|line| &line.path), MAX_PATH_COLUMN.min(width / 4));
        let values = lines().filter(|line| !line.history.is_empty()).map(|line| &line.value);
        let value_column = column(values, MAX_VALUE_COLUMN.min(width / 4));

        let mut rows = hanging("", HEADING, width);
        for node in &self.nodes {
            let mut name = node.name.as_str();
            for line in &node.lines {
                let lead =
                    format!("  {}{}", cell(name, name_column), cell(&line.path, path_column));
                let text = cell(&line.value, value_column) + &line.history;
                if lead.width() <= width * 2 / 3 {
                    rows.extend(hanging(&lead, text.trim_end(), width));
                } else {
                    rows.extend(hanging("  ", lead[GAP..].trim_end(), width));
                    rows.extend(hanging(&" ".repeat(width / 4), text.trim_end(), width));
                }
                name = "";
            }
        }
        rows
    }
}

/// The width of the widest of `texts` that has at most `max` columns.
fn column<'a>(texts: impl Iterator<Item = &'a String>, max: usize) -> usize {
    texts.map(|text| text.width()).filter(|width| *width <= max).max().unwrap_or(0)
}

fn cell(text: &str, width: usize) -> String {
    padded(text, width) + &" ".repeat(GAP)
}
