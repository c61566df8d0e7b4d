//! Folds replicated logs that are too long for their table.
//!
//! The boxes at which the logs differ or end stay. Each *stretch* of boxes between them becomes one box, which has their text if they
//! are all equal, and `..` otherwise. For example, n1 was cut off after entry 30, and has appended one more entry of term 1:
//!
//! ```text
//! log  1..30 31 32..199 200
//!     [  1  ](1)
//!     [  1  ][2][   2   ](2 )
//!             ^ the logs differ here
//! ```
//!
//! A sketch has only the last boxes of a log one by one. It describes the older ones by stretches of its own.

use std::collections::BTreeSet;
use std::ops::Range;

use orrery_sim::figure::{Slot, Stage, Tone};
use unicode_width::UnicodeWidthStr;

use super::NodeFigure;
use super::grid::{Grid, Span};
use super::strips::{BORDERS, boxed, detail, end_of, shown_slot, slot, strip};
use super::table::{MAX_BOX_WIDTH, Table};

/// The most boxes at the end that stay, although they are equal.
const MAX_TAIL: usize = 4;
/// From this width on, boxes have their details, and a stretch both of its numbers.
const ROOMY: usize = 48;

/// The strips of one name, if they are copies of one log.
pub(super) struct Logs<'a> {
    table: &'a Table<'a>,
    name: &'a str,
    /// The numbers from the first box of any log to the last.
    numbers: Range<u64>,
    /// The first number at which two nodes have different boxes.
    conflict: Option<u64>,
}

/// One box or one stretch, for each row.
struct Column {
    numbers: Range<u64>,
    heading: String,
    slots: Vec<Option<Slot>>,
    /// The width between the borders.
    inner: usize,
}

impl<'a> Logs<'a> {
    /// `None` for strips such as queues, which have no commit rule and need not agree.
    pub(super) fn of(table: &'a Table<'a>, name: &'a str) -> Option<Self> {
        let strips = || table.rows.iter().filter_map(|node| strip(node, name));
        let mut slots = strips().flat_map(|strip| strip.slots.iter().flatten());
        let is_log = name.split('.').any(|word| word == "log")
            || slots.any(|slot| slot.stage > Stage::Accepted);
        if !is_log || table.rows.iter().any(|node| !node.sketch.legend.is_empty()) {
            return None;
        }
        // A difference can begin only where a box or a stretch does.
        let mut starts: BTreeSet<u64> =
            strips().flat_map(|strip| strip.first..end_of(strip)).collect();
        for node in table.rows {
            starts.extend(stretches(node, name).iter().map(|(numbers, _)| numbers.start));
        }
        // A log begins at 1 even if all nodes have compacted its first boxes, or at 0 if it has such a box.
        let numbers = *starts.first()?.min(&1)..strips().map(end_of).max()?;
        let mut logs = Self { table, name, numbers, conflict: None };
        logs.conflict = starts.into_iter().find(|number| logs.has_conflict(*number));
        Some(logs)
    }

    /// Whether two nodes have different entries at `number`. A node that has no box there differs from no one.
    fn has_conflict(&self, number: u64) -> bool {
        let name = self.name;
        let rows = self.table.rows.iter();
        let mut holders = rows.filter_map(|node| Some((node, known(node, name, number)?)));
        let Some((first, first_box)) = holders.next() else { return false };
        holders.any(|(other, other_box)| {
            if first_box.cell.text == other_box.cell.text {
                // Two entries of one term differ if their commands do.
                let details = detail(first, name, number).zip(detail(other, name, number));
                return !first.sketch.are_details_local
                    && details.is_some_and(|(one, another)| one != another);
            }
            // One entry can have two texts: `2c` in its own box, and `2` in a stretch. It keeps its tone.
            let are_own_boxes =
                slot(first, name, number).is_some() && slot(other, name, number).is_some();
            are_own_boxes || first_box.cell.tone != other_box.cell.tone
        })
    }

    /// The first box that a node had in the other figure, and has replaced or deleted since.
    fn first_replaced(&self, node: &NodeFigure) -> Option<u64> {
        let before = self.table.layout.other(node)?;
        let old = strip(before, self.name)?;
        let end = end_of(strip(node, self.name)?);
        (old.first..end_of(old)).find(|number| {
            let is_deleted = *number >= end;
            let both = slot(before, self.name, *number).zip(known(node, self.name, *number));
            is_deleted
                || both.is_some_and(|(was, is)| {
                    let is_own_box = slot(node, self.name, *number).is_some();
                    was.cell.tone != is.cell.tone || (is_own_box && was.cell != is.cell)
                })
        })
    }

    fn first_uncommitted(&self, node: &NodeFigure) -> Option<u64> {
        let strip = strip(node, self.name)?;
        (strip.first..end_of(strip)).find(|number| {
            slot(node, self.name, *number).is_some_and(|slot| slot.stage == Stage::Accepted)
        })
    }

    /// The number after the last box of each log.
    fn ends(&self) -> BTreeSet<u64> {
        self.table.rows.iter().filter_map(|node| strip(node, self.name)).map(end_of).collect()
    }

    /// Whether the boxes from the number `first_shown` on are not enough.
    ///
    /// The story view shows each log from its beginning. The other views fold only to show a conflict.
    pub(super) fn need_folding(&self, first_shown: u64) -> bool {
        if self.table.emphasis.has_captions {
            return first_shown > self.numbers.start;
        }
        self.conflict.is_some_and(|number| number < first_shown)
    }

    /// The ranges that should begin and end a column, the most important first. An empty range only divides a stretch.
    fn wanted(&self) -> Vec<Range<u64>> {
        let ends = self.ends();
        // First come the boxes that the story is about: where the logs differ, what was just replaced, and what the headline names.
        let mut told = Vec::from_iter(self.conflict);
        told.extend(self.table.rows.iter().filter_map(|node| self.first_replaced(node)).min());
        told.extend(&self.table.emphasis.boxes);
        // A stretch has the lowest stage of its boxes, so it should end where the committed ones do.
        let mut context: Vec<u64> =
            self.table.rows.iter().filter_map(|node| self.first_uncommitted(node)).collect();
        // Then the last box of each log: first of the shortest log, and then from the longest down.
        context.extend(ends.first().and_then(|end| end.checked_sub(1)));
        context.extend(ends.iter().rev().filter_map(|end| end.checked_sub(1)));
        // Then the first box that a log lacks, the last one on which all agree, and the newest ones.
        context.extend(ends.first());
        context.extend(self.conflict.and_then(|number| number.checked_sub(1)));
        context.extend(self.numbers.clone().rev().take(MAX_TAIL));

        let own_box = |number: u64| number..number + 1;
        let mut wanted: Vec<Range<u64>> = told.into_iter().map(own_box).collect();
        // A log that ends within a stretch would look as long as the others.
        wanted.extend(ends.iter().map(|end| *end..*end));
        wanted.extend(context.into_iter().map(own_box));
        wanted.retain(|range| self.numbers.start <= range.start && range.end <= self.numbers.end);
        wanted
    }

    /// The columns that fit into `width`. Each wanted range in turn is cut out of its stretch, unless the columns then get too wide.
    fn fitting_columns(&self, width: usize, is_roomy: bool) -> Option<Vec<Column>> {
        let mut cuts = BTreeSet::from([self.numbers.start, self.numbers.end]);
        let mut fitting = None;
        for range in self.wanted() {
            let mut tried = cuts.clone();
            tried.extend([range.start, range.end]);
            if tried == cuts {
                continue;
            }
            let ranges = tried.iter().zip(tried.iter().skip(1));
            let columns: Vec<_> =
                ranges.map(|(start, end)| self.column(*start..*end, is_roomy)).collect();
            if columns.iter().map(|column| column.inner + BORDERS).sum::<usize>() <= width {
                cuts = tried;
                fitting = Some(columns);
            }
        }
        fitting
    }

    /// The heading and the folded logs. `None` if not even one box fits.
    pub(super) fn folded(&self, heading: Span, width: usize) -> Option<Grid> {
        let mut x = heading.end() + 1;
        let columns = self.fitting_columns(width.saturating_sub(x), width >= ROOMY)?;
        let mut grid = Grid::default();
        grid.put(0, heading);
        for Column { numbers, heading, slots, inner } in columns {
            grid.put(0, Span::new(x + 1, Tone::Faint, heading));
            let is_single = numbers.end - numbers.start == 1;
            for ((node, slot), y) in self.table.rows.iter().zip(slots).zip(1..) {
                let Some(mut slot) = slot else { continue };
                if !is_single {
                    slot.cell.text = format!("{:^inner$}", slot.cell.text);
                }
                // Only a single box is marked as changed. A stretch changes whenever the log grows.
                let content = |node: &NodeFigure| {
                    if is_single { known(node, self.name, numbers.start).cloned() } else { None }
                };
                grid.put(y, self.table.placed(boxed(x, &slot, inner), node, self.name, content));
            }
            self.point_at_conflict(numbers.start, x + 1, width, &mut grid);
            x += inner + BORDERS;
        }
        Some(grid)
    }

    fn column(&self, numbers: Range<u64>, is_roomy: bool) -> Column {
        let last = numbers.end - 1;
        let is_single = numbers.start == last;
        let heading = if is_single {
            last.to_string()
        } else if is_roomy {
            format!("{}..{last}", numbers.start)
        } else {
            format!("..{last}")
        };
        let has_details = is_roomy && self.table.has_details(self.name, last);
        let content = |node: &NodeFigure| {
            let whole =
                if is_single { shown_slot(node, self.name, last, has_details) } else { None };
            let mut slot = whole.or_else(|| summary(node, self.name, &numbers))?;
            // If there was no room to end the stretch with this log, its box says how far the log reaches.
            let end = end_of(strip(node, self.name)?);
            if end < numbers.end {
                slot.cell = Tone::Faint.on(format!("..{}", end.saturating_sub(1)));
            }
            Some(slot)
        };
        let slots: Vec<_> = self.table.rows.iter().map(|node| content(node)).collect();
        let widest = slots.iter().flatten().map(|slot| slot.cell.text.width()).max().unwrap_or(0);
        let max_width = if is_roomy { 2 * MAX_BOX_WIDTH } else { MAX_BOX_WIDTH };
        let inner = widest.clamp(1, max_width).max(heading.len() - 1);
        Column { numbers, heading, slots, inner }
    }

    /// Adds a line that points at the column `x`, if the logs first differ at `number`.
    pub(super) fn point_at_conflict(&self, number: u64, x: usize, width: usize, grid: &mut Grid) {
        if !self.table.emphasis.has_captions || self.conflict != Some(number) {
            return;
        }
        let arrow = if self.table.layout.is_ascii { '^' } else { '▲' };
        let y = self.table.rows.len() + 1;
        // The words follow the arrow if they have room there, and precede it otherwise.
        for words in ["the logs differ here", "logs differ"] {
            if x + words.len() + 2 <= width {
                return grid.put(y, Span::new(x, Tone::Warning, format!("{arrow} {words}")));
            }
            if let Some(left) = x.checked_sub(words.len() + 1) {
                return grid.put(y, Span::new(left, Tone::Warning, format!("{words} {arrow}")));
            }
        }
    }
}

/// The stretches by which a sketch describes the boxes before its strip. Only its first strip has them.
fn stretches<'a>(node: &'a NodeFigure, name: &str) -> &'a [(Range<u64>, Slot)] {
    let is_first = node.sketch.strips.first().is_some_and(|strip| strip.name == name);
    if is_first { &node.sketch.stretches } else { &[] }
}

/// A box of the strip, or of the stretches before it.
pub(super) fn known<'a>(node: &'a NodeFigure, name: &str, number: u64) -> Option<&'a Slot> {
    slot(node, name, number).or_else(|| {
        let mut all = stretches(node, name).iter();
        all.find(|(numbers, _)| numbers.contains(&number)).map(|(_, slot)| slot)
    })
}

/// One box for all that a node has at these numbers. It has their text if that is equal, and their lowest stage.
fn summary(node: &NodeFigure, name: &str, numbers: &Range<u64>) -> Option<Slot> {
    let strip = strip(node, name)?;
    let index = |number: u64| (number.clamp(strip.first, end_of(strip)) - strip.first) as usize;
    let mut slots: Vec<&Slot> =
        strip.slots[index(numbers.start)..index(numbers.end)].iter().flatten().collect();
    for (stretch, slot) in stretches(node, name) {
        if stretch.start < numbers.end && stretch.end > numbers.start {
            slots.push(slot);
        }
    }
    let Some(first) = slots.first() else {
        // These boxes are compacted or left out. They are at least as final as the next one.
        let stage = strip.slots.iter().flatten().next().map_or(Stage::Applied, |slot| slot.stage);
        let is_before_strip = numbers.start < strip.first;
        return if is_before_strip { Some(Slot::new("..", Tone::Faint, stage)) } else { None };
    };
    let stage = slots.iter().map(|slot| slot.stage).min()?;
    let is_whole =
        known(node, name, numbers.start).is_some() && known(node, name, numbers.end - 1).is_some();
    if is_whole && slots.iter().all(|slot| slot.cell == first.cell) {
        return Some(Slot { cell: first.cell.clone(), stage });
    }
    Some(Slot::new("..", Tone::Faint, stage))
}
