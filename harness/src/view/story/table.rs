//! Lays out the events of a story: a margin with the arrow between the nodes, the input, and what changed.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::NodeId;
use orrery_sim::groups::Groups;
use unicode_width::UnicodeWidthStr;

use super::entry::{Entry, NARRATION, Need, Origin};
use crate::support::wrap::{ELLIPSIS, clipped, hanging, padded, split};

/// The spaces between two columns.
const GAP: usize = 2;
/// The lanes may take this part of the width. With more nodes, rows name them.
const LANES_SHARE: usize = 3;
/// The further rows of an event are indented by so much if they do not fit below their column.
const INDENT: usize = 4;

/// How a table is drawn.
#[derive(Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "these choices are independent")]
pub(crate) struct Format<'a> {
    pub width: usize,
    /// Whether each node has a lane. Otherwise an input begins with `n1 -> n2`.
    pub has_lanes: bool,
    pub has_times: bool,
    pub has_old_values: bool,
    /// Whether only the central events get further rows for their useful parts.
    pub is_terse: bool,
    /// The letters of the events that facts cite.
    pub marks: &'a BTreeMap<u64, char>,
    pub groups: &'a Groups,
}

/// The rows of `entries`, below the headings of the columns.
pub(crate) fn rows(entries: &[Entry], format: Format<'_>) -> Vec<String> {
    let Some(last) = entries.last() else { return vec![] };
    let table = Table::new(entries, last, format);
    let room = table.room();
    // The best column gives the fewest rows, and then leaves out and misaligns the least.
    let layouts = (room / 5..=room * 3 / 5).map(|column| {
        let texts: Vec<_> = entries.iter().map(|entry| table.text(entry, column)).collect();
        (column, texts)
    });
    let best = layouts.min_by_key(|(_, texts)| {
        let rows: usize = texts.iter().map(|text| text.rows.len()).sum();
        3 * rows + texts.iter().map(|text| text.flaws).sum::<usize>()
    });
    let (column, texts) = best.unwrap_or_default();

    let mut rows = Vec::from_iter(table.headings(column));
    for (entry, text) in entries.iter().zip(texts) {
        let mut margin = table.margin(entry);
        for row in text.rows.into_iter().chain(table.below(entry)) {
            rows.push(format!("{margin}{row}").trim_end().into());
            margin = " ".repeat(table.stamp_width()) + &table.lanes(None);
        }
    }
    rows
}

struct Table<'a> {
    format: Format<'a>,
    /// The nodes with a lane; none if the table has no lanes.
    nodes: Vec<NodeId>,
    /// The columns from one lane to the next.
    pitch: usize,
    time_width: usize,
    number_width: usize,
}

/// The input and the changes of one event.
#[derive(Default)]
struct Text {
    rows: Vec<String>,
    /// The useful parts that are left out, and the rows that do not keep the column.
    flaws: usize,
}

impl<'a> Table<'a> {
    fn new(entries: &[Entry], last: &Entry, format: Format<'a>) -> Self {
        let mut nodes: BTreeSet<_> =
            entries.iter().flat_map(|entry| [entry.node, entry.peer()]).flatten().collect();
        let pitch = nodes
            .iter()
            .map(|node| format.groups.name_of(*node).len().max(2) + 1)
            .max()
            .unwrap_or(0);
        if !format.has_lanes || nodes.len() * pitch > format.width / LANES_SHARE {
            nodes.clear();
        }
        Self {
            format,
            nodes: Vec::from_iter(nodes),
            pitch,
            time_width: if format.has_times { time(last).len() + 1 } else { 0 },
            number_width: last.event.to_string().len() + 1,
        }
    }

    /// The columns of the mark, the time and the number.
    const fn stamp_width(&self) -> usize {
        GAP + self.time_width + self.number_width + GAP
    }

    /// The columns that are left for text.
    const fn room(&self) -> usize {
        self.format.width.saturating_sub(self.stamp_width() + self.nodes.len() * self.pitch)
    }

    fn headings(&self, column: usize) -> Option<String> {
        if self.nodes.is_empty() {
            return None;
        }
        let mut row = " ".repeat(self.stamp_width());
        row.extend(
            self.nodes.iter().map(|node| padded(&self.format.groups.name_of(*node), self.pitch)),
        );
        Some(clipped(&(row + &padded("input ", column) + "what changed"), self.format.width))
    }

    fn margin(&self, entry: &Entry) -> String {
        let Self { time_width, number_width, .. } = *self;
        let mark = self.format.marks.get(&entry.event).unwrap_or(&' ');
        let time = if self.format.has_times { time(entry) + " " } else { String::new() };
        let number = format!("#{}", entry.event);
        format!("{mark} {time:>time_width$}{number:>number_width$}  {}", self.lanes(Some(entry)))
    }

    fn lanes(&self, entry: Option<&Entry>) -> String {
        let mut signs = vec![' '; self.nodes.len() * self.pitch];
        for lane in 0..self.nodes.len() {
            signs[lane * self.pitch] = '│';
        }
        let place =
            |node: Option<NodeId>| Some(self.nodes.binary_search(&node?).ok()? * self.pitch);
        if let Some(entry) = entry
            && let Some(to) = place(entry.node)
        {
            let from = place(entry.peer()).unwrap_or(to);
            signs[from.min(to)..from.max(to)].fill('─');
            if from < to {
                signs[from] = '├';
                signs[to - 1] = '▶';
            } else if from > to {
                signs[from] = '┤';
                signs[to + 1] = '◀';
            }
            signs[to] = match entry.origin {
                Origin::Peer(_) | Origin::Local => '●',
                Origin::Client(_) => '◇',
                Origin::Fault => '×',
            };
        }
        String::from_iter(signs)
    }

    fn text(&self, entry: &Entry, column: usize) -> Text {
        let room = self.room();
        let is_generous = entry.is_central || !self.format.is_terse;
        let input = self.input(entry, if is_generous { 3 } else { 1 });

        let mut chosen: Vec<bool> =
            entry.parts.iter().map(|part| part.need == Need::Essential).collect();
        let mut best = place(&input, &self.changes(entry, &chosen), column, room);
        for need in [Need::Useful, Need::Optional] {
            let limit = best.rows.len() + usize::from(is_generous && need == Need::Useful);
            for index in (0..chosen.len()).filter(|index| entry.parts[*index].need == need) {
                chosen[index] = true;
                let text = place(&input, &self.changes(entry, &chosen), column, room);
                if text.rows.len() <= limit && (need == Need::Useful || text.flaws <= best.flaws) {
                    best = text;
                } else {
                    chosen[index] = false;
                }
            }
        }
        let parts = entry.parts.iter().zip(chosen);
        let missing =
            parts.filter(|(part, is_chosen)| part.need == Need::Useful && !is_chosen).count();
        if let Some(row) = best.rows.last_mut()
            && missing > 0
            && row.width() + ELLIPSIS.len() <= room
            && !row.ends_with(ELLIPSIS)
        {
            row.push_str(ELLIPSIS);
        }
        best.flaws += missing.min(1);
        best
    }

    /// The input in at most `limit` rows.
    fn input(&self, entry: &Entry, limit: usize) -> Vec<String> {
        let room = self.room();
        // No arrow shows that a node has sent a message to itself.
        let is_drawn = !self.nodes.is_empty() && entry.peer() != entry.node;
        let text =
            if is_drawn { entry.input.clone() } else { entry.addressed_input(self.format.groups) };
        let mut rest = text;
        let mut rows = vec![];
        while rows.len() + 1 < limit && rest.width() > room {
            let (row, after) = split(&rest, room);
            rows.push(row.into());
            rest = " ".repeat(GAP) + after;
        }
        rows.push(clipped(&rest, room));
        rows
    }

    /// The chosen parts, each with the comma that follows it.
    fn changes(&self, entry: &Entry, chosen: &[bool]) -> Vec<String> {
        let mut texts: Vec<String> = vec![];
        for (part, _) in entry.parts.iter().zip(chosen).filter(|(_, is_chosen)| **is_chosen) {
            let text = match &part.with_old {
                Some(text) if self.format.has_old_values => text,
                _ => &part.text,
            };
            let is_remark = part.is_remark();
            match (texts.last_mut(), entry.node) {
                (Some(last), _) if !is_remark => last.push(','),
                (None, Some(node)) if !is_remark && !self.nodes.is_empty() => {
                    texts.push(format!("{} {text}", self.format.groups.name_of(node)));
                    continue;
                }
                _ => {}
            }
            texts.push(text.clone());
        }
        texts
    }

    fn below(&self, entry: &Entry) -> Vec<String> {
        let room = self.room();
        let rows = entry.below.iter().flat_map(|(sign, text)| {
            let limit =
                if *sign == NARRATION { usize::MAX } else { 2 * room.saturating_sub(2 * INDENT) };
            hanging(&format!("  {sign} "), &clipped(text, limit), room)
        });
        rows.collect()
    }
}

fn time(entry: &Entry) -> String {
    let millis = entry.time.as_nanos() / 1_000_000;
    format!("{}.{:03}s", millis / 1_000, millis % 1_000)
}

/// Puts the changes at `column`, beside or below the input. They leave that column only if that saves a row.
fn place(input: &[String], changes: &[String], column: usize, room: usize) -> Text {
    let aligned = flow(input, changes, column, room);
    let packed = flow(input, changes, INDENT, room);
    if packed.len() < aligned.len() {
        return Text { rows: packed, flaws: 1 };
    }
    let is_pushed =
        !changes.is_empty() && input.last().is_some_and(|row| row.width() + GAP > column);
    Text { flaws: usize::from(is_pushed && aligned.len() == input.len()), rows: aligned }
}

fn flow(input: &[String], changes: &[String], column: usize, room: usize) -> Vec<String> {
    let mut rows = input.to_vec();
    for (index, change) in changes.iter().enumerate() {
        let last = rows.pop().unwrap_or_default();
        let start = column.max(last.width() + if index == 0 { GAP } else { 1 });
        if start + change.width() <= room || start == column {
            rows.extend(hanging(&padded(&last, start), change, room));
        } else {
            rows.push(last);
            rows.extend(hanging(&" ".repeat(column), change, room));
        }
    }
    rows
}
