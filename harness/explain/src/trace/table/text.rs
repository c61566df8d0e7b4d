//! Fits the input and the changes of each row into two columns.
//!
//! An input that is wider than its column either stands above its changes, or wraps beside them:
//!
//! ```text
//! Store key=2 parcel=(weight=70 length=90)              Store key=2              parcels[2] = input.parcel
//!                          parcels[2] = input.parcel      parcel=(weight=70 ..)
//! ```

use unicode_width::UnicodeWidthStr;

use orrery_run::text::{clipped, indented};

use super::{Format, GAP};
use crate::trace::entry::{Entry, names};

/// The most columns of an input.
const MAX_INPUT_WIDTH: usize = 320;
/// An input reads well in more than two lines only if they have at least this many columns.
const MIN_WIDE_COLUMN: usize = 24;

/// One line of a row, without its margin.
#[derive(Clone, Default)]
pub(super) struct Line {
    pub input: String,
    pub change: String,
}

/// An entry with its lines.
pub(super) struct Row {
    pub entry: Entry,
    pub lines: Vec<Line>,
}

/// The two columns of text.
#[derive(Clone, Copy)]
pub(super) struct TextColumns<'a> {
    format: Format<'a>,
    /// Whether lanes show the nodes of a row, so that its input does not name them.
    has_lanes: bool,
    /// The width of both columns together.
    room: usize,
    /// Where the changes start, counted from the start of the input.
    pub changes_start: usize,
}

impl<'a> TextColumns<'a> {
    /// The division of `room` with the lowest [cost](Self::cost). The inputs get between a quarter and three fifths.
    pub(super) fn best(
        entries: &[Entry],
        format: Format<'a>,
        has_lanes: bool,
        room: usize,
    ) -> Self {
        let starting_at = |changes_start| Self { format, has_lanes, room, changes_start };
        let mut earliest = room / 4;
        // Inputs that begin with the names of their nodes would be wrapped to shreds there.
        if !has_lanes && format.wraps_inputs {
            let widths = entries.iter().map(|entry| starting_at(0).input(entry).width() + GAP);
            earliest = widths.max().unwrap_or(0).clamp(room / 4, room / 2);
        }
        let candidates = (earliest..=room * 3 / 5).map(starting_at);
        candidates.min_by_key(|columns| columns.cost(entries)).unwrap_or_else(|| starting_at(0))
    }

    /// Each line costs 2, and each input that is wider than its column costs 1 more.
    fn cost(&self, entries: &[Entry]) -> usize {
        let mut cost = 0;
        for row in self.arrange(entries) {
            cost += 2 * row.lines.len() + usize::from(self.overflows(&self.input(&row.entry)));
        }
        cost
    }

    fn overflows(&self, input: &str) -> bool {
        input.width() + GAP > self.changes_start
    }

    /// The rows with their lines. Replies are merged into the row of their request, as in `Read: Found`, if that saves a line.
    /// The replies to a broadcast are merged also if it only takes no further line.
    pub(super) fn arrange(&self, entries: &[Entry]) -> Vec<Row> {
        let mut rows: Vec<Row> = vec![];
        for entry in entries {
            let row = self.row(entry.clone());
            if let Some(request) =
                rows.iter_mut().rfind(|row| entry.request == Some(row.entry.events[0]))
            {
                let merged = self.row(request.entry.with_replies(entry, self.format.groups));
                let lines_apart = request.lines.len() + row.lines.len();
                let is_broadcast = merged.entry.nodes.len() > 1;
                if merged.lines.len() < lines_apart
                    || merged.lines.len() == lines_apart && is_broadcast
                {
                    *request = merged;
                    continue;
                }
            }
            rows.push(row);
        }
        rows
    }

    fn row(&self, entry: Entry) -> Row {
        Row { lines: self.lines(&entry), entry }
    }

    fn input(&self, entry: &Entry) -> String {
        // No arrow shows that a node has sent a message to itself.
        let is_to_itself = entry.peers().iter().any(|peer| entry.nodes.contains(peer));
        if self.has_lanes && !is_to_itself {
            clipped(&entry.input, MAX_INPUT_WIDTH)
        } else {
            clipped(&entry.addressed_input(self.format.groups), MAX_INPUT_WIDTH)
        }
    }

    /// The lines of a row. Its input wraps beside the changes if that is shorter, or as short and still easy to read.
    fn lines(&self, entry: &Entry) -> Vec<Line> {
        let input = self.input(entry);
        let changes = self.changes(entry);
        let above = self.side_by_side(indented(&input, self.room), &changes);
        let input_width = self.changes_start.saturating_sub(GAP);
        let would_split_word = input.split(' ').any(|word| word.width() + GAP > input_width);
        if !self.format.wraps_inputs || would_split_word {
            return above;
        }
        let beside = self.side_by_side(indented(&input, input_width), &changes);
        let takes_two_lines = beside.iter().skip(2).all(|line| line.input.is_empty());
        let is_easy_to_read = takes_two_lines || input_width >= MIN_WIDE_COLUMN;
        if beside.len() < above.len() || beside.len() == above.len() && is_easy_to_read {
            beside
        } else {
            above
        }
    }

    /// Puts the changes beside the lines of an input. They begin below the last line that reaches into their column.
    fn side_by_side(&self, inputs: Vec<String>, changes: &[String]) -> Vec<Line> {
        let last_overflow = inputs.iter().rposition(|input| self.overflows(input));
        let start = last_overflow.map_or(0, |index| index + 1);
        let mut lines: Vec<Line> =
            inputs.into_iter().map(|input| Line { input, change: String::new() }).collect();
        lines.resize(lines.len().max(start + changes.len()), Line::default());
        for (line, change) in lines[start..].iter_mut().zip(changes) {
            line.change.clone_from(change);
        }
        lines
    }

    /// The lines of the second column: `n2 n3 promised 1.n1, voted; n1 is now leader [sent in #3]`.
    ///
    /// The names of nodes precede their parts, unless the text before has just named them. An optional part is left out if it does
    /// not fit into the current line.
    fn changes(&self, entry: &Entry) -> Vec<String> {
        // One column is kept for a comma.
        let width = self.room.saturating_sub(self.changes_start + 1);
        let mut last_named = if self.has_lanes { &[] } else { &entry.nodes[..] };
        let mut lines: Vec<String> = vec![];
        for part in &entry.parts {
            let mut text = match &part.with_old {
                Some(text) if self.format.has_old_values => text.clone(),
                _ => part.text.clone(),
            };
            let is_about_whole_row =
                part.is_remark() && lines.is_empty() && part.nodes == entry.nodes;
            let mut separator = if part.is_remark() { "" } else { "," };
            if part.nodes != last_named && !is_about_whole_row {
                text = format!("{} {text}", names(&part.nodes, self.format.groups));
                separator = ";";
            }
            let used = lines.last().map_or(0, |last| last.width() + separator.len() + 1);
            let fits = used + text.width() <= width;
            match lines.last_mut() {
                _ if part.is_optional && !fits => continue,
                Some(last) if fits => last.extend([separator, " ", &text]),
                Some(last) => {
                    last.push_str(separator);
                    lines.extend(indented(&text, width));
                }
                None => lines = indented(&text, width),
            }
            last_named = &part.nodes;
        }
        lines
    }
}
