//! Replicated logs that are too long for their table. The boxes where they differ or end stay, and the stretches between are folded.

use std::collections::BTreeSet;
use std::ops::Range;

use orrery_sim::figure::{Slot, Stage, Tone};
use unicode_width::UnicodeWidthStr;

use super::NodeFigure;
use super::grid::{Grid, Span};
use super::strips::{boxed, detail, end_of, shown_slot, slot, strip};
use super::table::{BOX, Table};

/// The most boxes at the end that stay, although they are equal.
const TAIL: usize = 4;
/// From this width on, boxes have their details, and a stretch both of its numbers.
const ROOMY: usize = 48;

/// The strips of one name, if they are copies of one log.
pub(super) struct Logs<'a> {
    table: &'a Table<'a>,
    name: &'a str,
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
        let mut starts: BTreeSet<u64> = strips().flat_map(|it| it.first..end_of(it)).collect();
        for node in table.rows {
            starts.extend(stretches(node, name).iter().map(|(numbers, _)| numbers.start));
        }
        let numbers = *starts.first()?.min(&1)..strips().map(end_of).max()?;
        let mut logs = Self { table, name, numbers, conflict: None };
        logs.conflict = starts.into_iter().find(|number| logs.has_conflict(*number));
        Some(logs)
    }

    fn has_conflict(&self, number: u64) -> bool {
        let name = self.name;
        let mut holders =
            self.table.rows.iter().filter_map(|it| Some((it, known(it, name, number)?)));
        let Some((first, one)) = holders.next() else { return false };
        holders.any(|(node, other)| {
            if one.cell.text == other.cell.text {
                let details = detail(first, name, number).zip(detail(node, name, number));
                return details.is_some_and(|(one, other)| one != other);
            }
            // The same entry may have other words in a stretch, or at another stage.
            let are_whole = slot(first, name, number).and(slot(node, name, number)).is_some();
            one.cell.tone != other.cell.tone || are_whole && one.stage == other.stage
        })
    }

    /// The first box that a node had in the other figure, and has replaced or deleted since.
    fn first_replaced(&self, node: &NodeFigure) -> Option<u64> {
        let before = self.table.layout.other(node)?;
        let old = strip(before, self.name)?;
        let end = end_of(strip(node, self.name)?);
        (old.first..end_of(old)).find(|number| {
            let both = slot(before, self.name, *number).zip(known(node, self.name, *number));
            *number >= end || both.is_some_and(|(was, is)| was.cell.tone != is.cell.tone)
        })
    }

    fn first_uncommitted(&self, node: &NodeFigure) -> Option<u64> {
        let strip = strip(node, self.name)?;
        (strip.first..end_of(strip)).find(|number| {
            slot(node, self.name, *number).is_some_and(|it| it.stage <= Stage::Accepted)
        })
    }

    /// The number after the last box of each log.
    fn ends(&self) -> BTreeSet<u64> {
        self.table.rows.iter().filter_map(|node| strip(node, self.name)).map(end_of).collect()
    }

    /// Whether the boxes from the number `first` on are not enough.
    pub(super) fn need_folding(&self, first: u64) -> bool {
        if self.table.emphasis.has_captions {
            return first > self.numbers.start;
        }
        self.conflict.is_some_and(|number| number < first)
    }

    /// The numbers that should keep their boxes, the most important first.
    fn wanted(&self) -> Vec<u64> {
        let ends = self.ends();
        let mut wanted = Vec::from_iter(self.conflict);
        wanted.extend(self.table.rows.iter().filter_map(|node| self.first_replaced(node)).min());
        wanted.extend(&self.table.emphasis.boxes);
        // A stretch has the lowest stage of its boxes, so it should end where the committed ones do.
        wanted.extend(self.table.rows.iter().filter_map(|node| self.first_uncommitted(node)));
        wanted.extend(ends.first().and_then(|end| end.checked_sub(1)));
        wanted.extend(ends.iter().rev().filter_map(|end| end.checked_sub(1)));
        wanted.extend(ends.first());
        wanted.extend(self.conflict.and_then(|number| number.checked_sub(1)));
        wanted.extend(self.numbers.clone().rev().take(TAIL));
        wanted.retain(|number| self.numbers.contains(number));
        wanted
    }

    /// `None` if not even one box fits.
    pub(super) fn folded(&self, heading: Span, width: usize) -> Option<Grid> {
        let mut x = heading.end() + 1;
        let mut borders = BTreeSet::from([self.numbers.start, self.numbers.end]);
        let mut fitting = None;
        for number in self.wanted() {
            let mut tried = borders.clone();
            tried.extend([number, number + 1]);
            if tried == borders {
                continue;
            }
            let ranges = tried.iter().zip(tried.iter().skip(1));
            let columns: Vec<_> =
                ranges.map(|(start, end)| self.column(*start..*end, width >= ROOMY)).collect();
            if x + columns.iter().map(|column| column.inner + 2).sum::<usize>() <= width {
                borders = tried;
                fitting = Some(columns);
            }
        }
        let mut grid = Grid::default();
        grid.put(0, heading);
        for Column { numbers, heading, slots, inner } in fitting? {
            grid.put(0, Span::new(x + 1, Tone::Faint, heading));
            let is_single = numbers.end - numbers.start == 1;
            for ((node, slot), y) in self.table.rows.iter().zip(slots).zip(1..) {
                let Some(mut slot) = slot else { continue };
                if !is_single {
                    slot.cell.text = format!("{:^inner$}", slot.cell.text);
                }
                let content = |node: &NodeFigure| {
                    if is_single { known(node, self.name, numbers.start).cloned() } else { None }
                };
                grid.put(y, self.table.placed(boxed(x, &slot, inner), node, self.name, content));
            }
            self.point_at_conflict(numbers.start, x + 1, width, &mut grid);
            x += inner + 2;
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
        // A detail that only some nodes still draw would look like a difference.
        let mut holders = self.table.rows.iter().filter(|it| known(it, self.name, last).is_some());
        let has_details = is_roomy && holders.all(|node| detail(node, self.name, last).is_some());
        let content = |node: &NodeFigure| {
            let whole =
                if is_single { shown_slot(node, self.name, last, has_details) } else { None };
            whole.or_else(|| summary(node, self.name, &numbers))
        };
        let slots: Vec<_> = self.table.rows.iter().map(|node| content(node)).collect();
        let widest = slots.iter().flatten().map(|slot| slot.cell.text.width()).max().unwrap_or(0);
        let inner = widest.clamp(1, if is_roomy { 2 * BOX } else { BOX }).max(heading.len() - 1);
        Column { numbers, heading, slots, inner }
    }

    /// Adds a line that points at the column `x`, if the logs first differ at `number`.
    pub(super) fn point_at_conflict(&self, number: u64, x: usize, width: usize, grid: &mut Grid) {
        if !self.table.emphasis.has_captions || self.conflict != Some(number) {
            return;
        }
        let arrow = if self.table.layout.is_ascii { '^' } else { '▲' };
        let placed = |words: &str| {
            if x + words.len() + 2 <= width {
                return Some((x, format!("{arrow} {words}")));
            }
            Some((x.checked_sub(words.len() + 1)?, format!("{words} {arrow}")))
        };
        if let Some((x, text)) =
            ["the logs differ here", "logs differ"].into_iter().find_map(placed)
        {
            grid.put(self.table.rows.len() + 1, Span::new(x, Tone::Warning, text));
        }
    }
}

fn stretches<'a>(node: &'a NodeFigure, name: &str) -> &'a [(Range<u64>, Slot)] {
    let is_first = node.sketch.strips.first().is_some_and(|strip| strip.name == name);
    if is_first { &node.sketch.stretches } else { &[] }
}

/// A box of the strip, or of the stretches before it.
fn known<'a>(node: &'a NodeFigure, name: &str, number: u64) -> Option<&'a Slot> {
    slot(node, name, number).or_else(|| {
        let mut all = stretches(node, name).iter();
        all.find(|(numbers, _)| numbers.contains(&number)).map(|(_, slot)| slot)
    })
}

/// One box for all that a node has at these numbers. It has their text if that is equal, and their lowest stage.
fn summary(node: &NodeFigure, name: &str, numbers: &Range<u64>) -> Option<Slot> {
    let strip = strip(node, name)?;
    let place = |number: u64| (number.clamp(strip.first, end_of(strip)) - strip.first) as usize;
    let mut slots: Vec<&Slot> =
        strip.slots[place(numbers.start)..place(numbers.end)].iter().flatten().collect();
    for (stretch, slot) in stretches(node, name) {
        if stretch.start < numbers.end && stretch.end > numbers.start {
            slots.push(slot);
        }
    }
    let Some(first) = slots.first() else {
        // These boxes are compacted or left out. They are at least as final as the next one.
        let stage = strip.slots.iter().flatten().next().map_or(Stage::Applied, |slot| slot.stage);
        return (numbers.start < strip.first).then(|| Slot::new("..", Tone::Faint, stage));
    };
    let stage = slots.iter().map(|slot| slot.stage).min()?;
    let is_whole =
        [numbers.start, numbers.end - 1].iter().all(|it| known(node, name, *it).is_some());
    if is_whole && slots.iter().all(|slot| slot.cell == first.cell) {
        return Some(Slot { cell: first.cell.clone(), stage });
    }
    Some(Slot::new("..", Tone::Faint, stage))
}
