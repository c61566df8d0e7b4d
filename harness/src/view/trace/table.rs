//! Lays out the rows of a story: a margin with the arrows between the nodes, the input, and what changed. All changes start in one column.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::groups::Groups;
use orrery_sim::text::in_seconds;
use orrery_sim::{NodeId, SimTime};
use unicode_width::UnicodeWidthStr;

use super::entry::{Entry, LOSS, NARRATION, Origin, names};
use crate::support::wrap::{clipped, hanging, indented, padded};

/// The spaces between two columns.
const GAP: usize = 2;
/// Lanes that take more columns are drawn only if they add no row.
const NARROW_LANES: usize = 15;
/// The columns from one lane to the next, if the names are short or stacked.
const PITCH: usize = 3;
/// An input reads well in more than two lines only if they have so many columns.
const WIDE_COLUMN: usize = 24;
/// The most columns of an input, and of a printed line.
const LONGEST_INPUT: usize = 320;
const LONGEST_PRINTED: usize = 150;

/// What a piece of a counterexample is, so that a terminal can colour it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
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

/// The input and the changes in each line of a row.
type Lines = Vec<[String; 2]>;

/// The lines of `entries`, below the headings of the columns.
pub(crate) fn rows(entries: &[Entry], format: Format<'_>) -> Vec<String> {
    let Some(last) = entries.last() else { return vec![] };
    // An adversary can make a whole run without letting time pass.
    let has_times =
        format.has_times && entries.iter().any(|it| time(it.time) != time(SimTime::ZERO));
    let format = Format { has_times, ..format };
    let nodes = entries.iter().flat_map(|entry| entry.nodes.iter().chain(entry.peers()));
    let nodes = Vec::from_iter(nodes.copied().collect::<BTreeSet<_>>());
    let widths = nodes.iter().map(|node| format.groups.name_of(*node).len().max(PITCH - 1) + 1);
    let plain = Table {
        format,
        lanes: &[],
        pitch: widths.max().unwrap_or(0),
        time_width: if format.has_times { time(last.time).len() + 1 } else { 0 },
        number_width: last.events[0].to_string().len() + 1,
        column: 0,
    };
    let lanes_width = nodes.len() * plain.pitch;
    let can_stack = format.has_lanes && format.stacks_names && nodes.len() * PITCH <= NARROW_LANES;
    if can_stack && lanes_width > NARROW_LANES {
        return Table { lanes: &nodes, pitch: PITCH, ..plain }.draw(entries);
    }
    if !format.has_lanes || lanes_width > format.width / 3 {
        return plain.draw(entries);
    }
    let with_lanes = Table { lanes: &nodes, ..plain }.draw(entries);
    if lanes_width <= NARROW_LANES {
        return with_lanes;
    }
    let without = plain.draw(entries);
    // The lanes have a row of headings.
    if with_lanes.len() <= without.len() + 1 { with_lanes } else { without }
}

#[derive(Clone, Copy)]
struct Table<'a> {
    format: Format<'a>,
    lanes: &'a [NodeId],
    /// The columns from one lane to the next.
    pitch: usize,
    time_width: usize,
    number_width: usize,
    /// Where the changes start, counted from the input.
    column: usize,
}

impl Table<'_> {
    /// The best column gives the fewest lines, and then has the most inputs beside their changes.
    fn draw(mut self, entries: &[Entry]) -> Vec<String> {
        let cost = |column: &usize| -> usize {
            let rows = Table { column: *column, ..self }.arranged(entries);
            let is_long = |entry: &Entry| self.input(entry).width() + GAP > *column;
            rows.iter().map(|(entry, lines)| 2 * lines.len() + usize::from(is_long(entry))).sum()
        };
        // Inputs that begin with the names of their nodes need more room.
        let longest = entries.iter().map(|entry| self.input(entry).width() + GAP).max();
        let wanted = if self.lanes.is_empty() && self.format.wraps_inputs { longest } else { None };
        let least = wanted.unwrap_or(0).clamp(self.room() / 4, self.room() / 2);
        self.column = (least..=self.room() * 3 / 5).min_by_key(cost).unwrap_or(0);

        let paint = self.format.paint;
        let indent = " ".repeat(self.stamp_width());
        let blank = format!("{indent}{}", self.arrows(None));
        let mut rows: Vec<_> = self.headings().iter().map(|text| paint(Ink::Faint, text)).collect();
        for (entry, lines) in self.arranged(entries) {
            let mark = self.format.marks.get(&entry.events[0]);
            let ink = if entry.origin == Origin::Fault { Ink::Fault } else { Ink::Input };
            let mut margin = self.stamp(&entry, mark) + &self.arrows(Some(&entry));
            for [input, change] in lines {
                let gap = " ".repeat(self.column.saturating_sub(input.width()));
                let change = if mark.is_some() { paint(Ink::Cited, &change) } else { change };
                rows.push(format!("{margin}{}{gap}{change}", paint(ink, &input)).trim_end().into());
                margin.clone_from(&blank);
            }
            for (sign, text) in &entry.below {
                let limit =
                    if matches!(*sign, NARRATION | LOSS) { usize::MAX } else { LONGEST_PRINTED };
                let lines = hanging(&format!("  {sign} "), &clipped(text, limit), self.room());
                rows.extend(lines.iter().map(|line| format!("{blank}{line}")));
            }
            rows.extend(entry.then.iter().flat_map(|text| hanging("", text, self.format.width)));
        }
        rows
    }

    /// The rows with their lines. Replies join their request, unless that takes more lines. A single one joins only to save a line.
    fn arranged(&self, entries: &[Entry]) -> Vec<(Entry, Lines)> {
        let mut rows: Vec<(Entry, Lines)> = vec![];
        for entry in entries {
            let lines = self.lines(entry);
            if let Some(row) = rows.iter_mut().rfind(|(it, _)| entry.request == Some(it.events[0]))
            {
                let round = row.0.with_replies(entry, self.format.groups);
                let joined = self.lines(&round);
                let apart = row.1.len() + lines.len();
                if joined.len() < apart || joined.len() == apart && round.nodes.len() > 1 {
                    *row = (round, joined);
                    continue;
                }
            }
            rows.push((entry.clone(), lines));
        }
        rows
    }

    /// The columns of the mark, the time and the number.
    const fn stamp_width(&self) -> usize {
        GAP + self.time_width + self.number_width + GAP
    }

    /// The columns that are left for text.
    const fn room(&self) -> usize {
        self.format.width.saturating_sub(self.stamp_width() + self.lanes.len() * self.pitch)
    }

    /// Names that are wider than their lanes stand above each other, like stairs.
    fn headings(&self) -> Vec<String> {
        if self.lanes.is_empty() {
            return vec![];
        }
        let names: Vec<_> = self.lanes.iter().map(|it| self.format.groups.name_of(*it)).collect();
        let is_stacked = names.iter().any(|name| name.len() >= self.pitch);
        let mut rows = vec![];
        let mut row = " ".repeat(self.stamp_width());
        for name in &names {
            if is_stacked {
                rows.push(format!("{row}{name}"));
            }
            row.push_str(&padded(if is_stacked { "│" } else { name }, self.pitch));
        }
        rows.push(row + &padded("input ", self.column) + "what changed");
        rows.iter().map(|row| clipped(row, self.format.width)).collect()
    }

    fn stamp(&self, entry: &Entry, mark: Option<&char>) -> String {
        let Self { time_width, number_width, .. } = *self;
        let time = if self.format.has_times { time(entry.time) + " " } else { String::new() };
        let number = format!("#{}", entry.events[0]);
        let text = format!("{} {time:>time_width$}{number:>number_width$}  ", mark.unwrap_or(&' '));
        (self.format.paint)(if mark.is_some() { Ink::Cited } else { Ink::Faint }, &text)
    }

    fn arrows(&self, entry: Option<&Entry>) -> String {
        let mut signs: Vec<char> =
            padded("│", self.pitch).repeat(self.lanes.len()).chars().collect();
        let Some(entry) = entry else { return String::from_iter(signs) };
        let place = |node| Some(self.lanes.binary_search(node).ok()? * self.pitch);
        let senders: Vec<_> = entry.peers().iter().filter_map(place).collect();
        let receivers: Vec<_> = entry.nodes.iter().filter_map(place).collect();
        let left = senders.iter().chain(&receivers).min().copied().unwrap_or(0);
        let right = senders.iter().chain(&receivers).max().copied().unwrap_or(0);
        if !senders.is_empty() {
            signs[left..right].fill('─');
        }
        let mut arrow = |from: usize, to: usize| match from.cmp(&to) {
            std::cmp::Ordering::Less => signs[to - 1] = '▶',
            std::cmp::Ordering::Greater => signs[to + 1] = '◀',
            std::cmp::Ordering::Equal => {}
        };
        for from in &senders {
            for to in &receivers {
                arrow(*from, *to);
            }
            entry.repliers.iter().filter_map(place).for_each(|replier| arrow(replier, *from));
        }
        for from in senders {
            signs[from] = match from {
                _ if from == left => '├',
                _ if from == right => '┤',
                _ => '┼',
            };
        }
        for to in receivers {
            signs[to] = match entry.origin {
                Origin::Peers(_) | Origin::Local => '●',
                Origin::Client(_) => '◇',
                Origin::Fault => '×',
            };
        }
        String::from_iter(signs)
    }

    fn input(&self, entry: &Entry) -> String {
        // No arrow shows that a node has sent a message to itself.
        let is_to_itself = entry.peers().iter().any(|peer| entry.nodes.contains(peer));
        if self.lanes.is_empty() || is_to_itself {
            clipped(&entry.addressed_input(self.format.groups), LONGEST_INPUT)
        } else {
            clipped(&entry.input, LONGEST_INPUT)
        }
    }

    fn lines(&self, entry: &Entry) -> Lines {
        let input = self.input(entry);
        let changes = self.changes(entry);
        let beside = |inputs: Vec<String>| -> Lines {
            let free = inputs.iter().rposition(|it| it.width() + GAP > self.column);
            let start = free.map_or(0, |line| line + 1);
            let mut lines: Lines = inputs.into_iter().map(|it| [it, String::new()]).collect();
            lines.resize(lines.len().max(start + changes.len()), Default::default());
            for (line, change) in lines[start..].iter_mut().zip(&changes) {
                line[1].clone_from(change);
            }
            lines
        };
        let wide = beside(indented(&input, self.room()));
        let narrow = self.column.saturating_sub(GAP);
        if !self.format.wraps_inputs || input.split(' ').any(|word| word.width() + GAP > narrow) {
            return wide;
        }
        let wrapped = beside(indented(&input, narrow));
        let is_calm =
            narrow >= WIDE_COLUMN || wrapped.iter().skip(2).all(|[input, _]| input.is_empty());
        if wrapped.len() < wide.len() || wrapped.len() == wide.len() && is_calm {
            wrapped
        } else {
            wide
        }
    }

    /// The lines of the second column. A node's name precedes its changes, unless the input has just named it.
    fn changes(&self, entry: &Entry) -> Vec<String> {
        // One column is kept for a comma.
        let width = self.room().saturating_sub(self.column + 1);
        let mut subject = if self.lanes.is_empty() { &entry.nodes[..] } else { &[] };
        let mut lines: Vec<String> = vec![];
        for part in &entry.parts {
            let mut text = match &part.with_old {
                Some(text) if self.format.has_old_values => text.clone(),
                _ => part.text.clone(),
            };
            let is_about_row = part.is_remark() && lines.is_empty() && part.nodes == entry.nodes;
            let mut separator = if part.is_remark() { "" } else { "," };
            if part.nodes != subject && !is_about_row {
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
            subject = &part.nodes;
        }
        lines
    }
}

pub(super) fn time(time: SimTime) -> String {
    in_seconds(time.as_nanos(), 3) + "s"
}
