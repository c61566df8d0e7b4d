//! Lays out the rows of a trace.
//!
//! ```text
//! stamp            lanes   input         changes
//!                  n1 n2   input         what changed       the headings
//! A 0.010s #10     ├─▶●    Prepare 1.n1  n2 promised 1.n1
//!                  │  │      | a printed line
//! ```
//!
//! All changes start in one column. The layout tries each column, and takes the one that needs the fewest lines. Without lanes, an input
//! begins with its nodes: `n1 -> n2 Prepare 1.n1`.

mod lanes;
mod text;

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::text::{clipped, hanging, padded};
use orrery_sim::groups::Groups;
use orrery_sim::text::in_seconds;
use orrery_sim::{NodeId, SimTime};
use unicode_width::UnicodeWidthStr;

use super::entry::{Entry, Origin, PRINTED};
use lanes::{Lanes, MIN_PITCH};
use text::{Line, TextColumns};

/// The spaces between two columns.
const GAP: usize = 2;
/// Lanes that take more columns than this are drawn only if they add no row.
const MAX_NARROW_LANES: usize = 15;
/// The most columns of a printed line.
const MAX_PRINTED_WIDTH: usize = 150;

/// What a piece of a counterexample is, so that a terminal can colour it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ink {
    /// A message, timer or request.
    Input,
    /// A crash, a partition or another fault.
    Fault,
    /// The letter and the changes of an event that a fact cites.
    Cited,
    /// A heading, or the number of an event.
    Faint,
}

/// How a table is drawn.
#[derive(Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "these choices are independent")]
pub(crate) struct Format<'a> {
    pub width: usize,
    /// Whether each node may have a lane. Otherwise an input begins with `n1 -> n2`.
    pub has_lanes: bool,
    /// Whether each long name may take a row of the headings, which keeps the lanes narrow.
    pub stacks_names: bool,
    pub has_times: bool,
    pub has_old_values: bool,
    /// Whether a long input wraps beside its changes. Otherwise it stands above them, where a search finds it whole.
    pub wraps_inputs: bool,
    /// The letters of the events that facts cite.
    pub marks: &'a BTreeMap<u64, char>,
    pub groups: &'a Groups,
    pub paint: &'a dyn Fn(Ink, &str) -> String,
}

/// The lines of `entries`, below the headings of the columns. They have lanes if the format allows that and there is room.
pub(crate) fn rows(entries: &[Entry], format: Format<'_>) -> Vec<String> {
    let Some(last) = entries.last() else { return vec![] };
    // An adversary can make a whole run without letting time pass.
    let time_passes = entries.iter().any(|entry| time(entry.time) != time(SimTime::ZERO));
    let format = Format { has_times: format.has_times && time_passes, ..format };
    let draw = |lanes| {
        let time_width = if format.has_times { time(last.time).len() + 1 } else { 0 };
        let number_width = format!("#{}", last.events[0]).len();
        Table { format, lanes, time_width, number_width }.draw(entries)
    };
    if !format.has_lanes {
        return draw(Lanes::NONE);
    }
    let nodes = entries.iter().flat_map(|entry| entry.nodes.iter().chain(entry.peers()));
    let nodes: Vec<NodeId> = Vec::from_iter(nodes.copied().collect::<BTreeSet<_>>());
    let lanes = Lanes::as_wide_as_names(&nodes, format.groups);
    let stacked = Lanes { nodes: &nodes, pitch: MIN_PITCH };
    let is_wide = lanes.width() > MAX_NARROW_LANES;
    if is_wide && format.stacks_names && stacked.width() <= MAX_NARROW_LANES {
        return draw(stacked);
    }
    if lanes.width() > format.width / 3 {
        return draw(Lanes::NONE);
    }
    let with_lanes = draw(lanes);
    if !is_wide {
        return with_lanes;
    }
    let without_lanes = draw(Lanes::NONE);
    // Only the table with lanes has a row of headings, which does not count.
    if with_lanes.len() <= without_lanes.len() + 1 { with_lanes } else { without_lanes }
}

/// A table whose margin is settled. The margin is the stamp and the lanes.
struct Table<'a> {
    format: Format<'a>,
    lanes: Lanes<'a>,
    time_width: usize,
    number_width: usize,
}

impl Table<'_> {
    fn draw(&self, entries: &[Entry]) -> Vec<String> {
        let room = self.format.width.saturating_sub(self.stamp_width() + self.lanes.width());
        let columns = TextColumns::best(entries, self.format, !self.lanes.nodes.is_empty(), room);
        let paint = self.format.paint;
        let blank_margin = " ".repeat(self.stamp_width()) + &self.lanes.idle();

        let headings = self.headings(columns.changes_start);
        let mut rows: Vec<String> = headings.iter().map(|text| paint(Ink::Faint, text)).collect();
        for row in columns.arrange(entries) {
            let entry = &row.entry;
            let mark = self.format.marks.get(&entry.events[0]).copied();
            let ink = if entry.origin == Origin::Fault { Ink::Fault } else { Ink::Input };
            let mut margin = self.stamp(entry, mark) + &self.lanes.arrows(entry);
            for Line { input, change } in row.lines {
                let gap = " ".repeat(columns.changes_start.saturating_sub(input.width()));
                let change = if mark.is_some() { paint(Ink::Cited, &change) } else { change };
                rows.push(format!("{margin}{}{gap}{change}", paint(ink, &input)).trim_end().into());
                margin.clone_from(&blank_margin);
            }
            rows.extend(
                lines_below(entry, room).iter().map(|line| format!("{blank_margin}{line}")),
            );
            if let Some(sentence) = &entry.then {
                rows.extend(hanging("", sentence, self.format.width));
            }
        }
        rows
    }

    /// The columns of the mark, the time and the number.
    const fn stamp_width(&self) -> usize {
        GAP + self.time_width + self.number_width + GAP
    }

    /// `A 0.010s #10`.
    fn stamp(&self, entry: &Entry, mark: Option<char>) -> String {
        let Self { time_width, number_width, .. } = *self;
        let time = if self.format.has_times { time(entry.time) + " " } else { String::new() };
        let number = format!("#{}", entry.events[0]);
        let text = format!("{} {time:>time_width$}{number:>number_width$}  ", mark.unwrap_or(' '));
        (self.format.paint)(if mark.is_some() { Ink::Cited } else { Ink::Faint }, &text)
    }

    /// The names of the lanes and of the columns. Names that are wider than their lanes stand above each other, like stairs.
    fn headings(&self, changes_start: usize) -> Vec<String> {
        let Lanes { nodes, pitch } = self.lanes;
        if nodes.is_empty() {
            return vec![];
        }
        let names: Vec<String> =
            nodes.iter().map(|node| self.format.groups.name_of(*node)).collect();
        let is_stacked = names.iter().any(|name| name.len() >= pitch);
        let mut rows = vec![];
        let mut row = " ".repeat(self.stamp_width());
        for name in &names {
            if is_stacked {
                rows.push(format!("{row}{name}"));
            }
            row.push_str(&padded(if is_stacked { "│" } else { name }, pitch));
        }
        rows.push(row + &padded("input ", changes_start) + "what changed");
        rows.iter().map(|row| clipped(row, self.format.width)).collect()
    }
}

/// The lines below a row, each after its sign. Only what a node has printed is cut.
fn lines_below(entry: &Entry, room: usize) -> Vec<String> {
    let mut lines = vec![];
    for (sign, text) in &entry.below {
        let max_width = if *sign == PRINTED { MAX_PRINTED_WIDTH } else { usize::MAX };
        lines.extend(hanging(&format!("  {sign} "), &clipped(text, max_width), room));
    }
    lines
}

/// A time with its milliseconds: `0.010s`.
pub(super) fn time(time: SimTime) -> String {
    in_seconds(time.as_nanos(), 3) + "s"
}
