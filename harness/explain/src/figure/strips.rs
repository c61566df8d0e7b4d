//! The rows of boxes in a table, such as logs and queues.
//!
//! The strips of one name are aligned by the numbers of their boxes. The last boxes are shown, and `..7` stands for those up to 7. A
//! box's *detail* is further text that is shown where there is room: `[2 x=1]` in place of `[2]`.
//!
//! ```text
//! log  8  9  10
//! ..7 [1][2](2 x=1)
//! ..7 [1][2]
//! ```

use std::ops::Range;

use unicode_width::UnicodeWidthStr;

use orrery_sim::figure::{Slot, Stage, Strip, Tone};

use super::NodeFigure;
use super::folded::{Logs, known};
use super::grid::{Grid, Shape, Span, clipped};
use super::table::{MAX_BOX_WIDTH, Table};

/// The number of boxes that the details of later ones may not push out of a strip.
const KEPT_BOXES: usize = 8;
/// The least width that is worth a clipped detail.
const MIN_DETAIL_WIDTH: usize = 6;
/// The width of the two borders of a box.
pub(super) const BORDERS: usize = 2;

/// The boxes of all nodes that have one number.
struct BoxColumn {
    number: u64,
    /// The width between their borders.
    inner: usize,
    has_details: bool,
}

impl Table<'_> {
    /// The last boxes of the strips with this name. Logs are folded instead, if their last boxes do not show enough.
    pub(super) fn strips(&self, name: &str, width: usize) -> Grid {
        let strips = || self.rows.iter().filter_map(|node| strip(node, name));
        let end = strips().map(end_of).max().unwrap_or(0);
        let start = strips().map(|strip| strip.first).min().unwrap_or(0);
        let heading = Span::heading(0, clipped(name, width / 2));
        // The boxes begin after the heading, and after the longest mark such as `..17`.
        let mut x = heading.end().max("..".len() + end.to_string().len()) + 1;
        let shown = self.last_boxes(name, start..end, width.saturating_sub(x));
        let first_shown = end - shown.len() as u64;

        let logs = Logs::of(self, name);
        if let Some(logs) = &logs
            && logs.need_folding(first_shown)
            && let Some(grid) = logs.folded(heading.clone(), width)
        {
            return grid;
        }
        let mut grid = Grid::default();
        grid.put(0, heading);
        for (node, y) in self.rows.iter().zip(1..) {
            let Some(own) = strip(node, name) else { continue };
            // The boxes before this number are compacted, or have no room.
            let end_of_hidden = own.first.max(first_shown.min(end_of(own)));
            if end_of_hidden > 1 {
                grid.put(y, Span::new(0, Tone::Faint, format!("..{}", end_of_hidden - 1)));
            }
        }
        for BoxColumn { number, inner, has_details } in shown.into_iter().rev() {
            grid.put(0, Span::new(x + 1, Tone::Faint, number.to_string()));
            for (node, y) in self.rows.iter().zip(1..) {
                let Some(filled) = shown_slot(node, name, number, has_details) else { continue };
                let content = |node: &NodeFigure| slot(node, name, number).cloned();
                grid.put(y, self.placed(boxed(x, &filled, inner), node, name, content));
            }
            if let Some(logs) = &logs {
                logs.point_at_conflict(number, x + 1, width, &mut grid);
            }
            x += inner + BORDERS;
        }
        grid
    }

    /// The boxes that fit into `width`, the last one first.
    ///
    /// The details take the room that [`KEPT_BOXES`] plain boxes leave, and those of the last boxes come first. Older boxes get the rest.
    fn last_boxes(&self, name: &str, numbers: Range<u64>, width: usize) -> Vec<BoxColumn> {
        let max_boxes = width / (BORDERS + 1);
        let last_first = numbers.rev().take(max_boxes);
        let mut boxes: Vec<_> =
            last_first.map(|number| self.box_column(name, number, false)).collect();
        let kept_width: usize =
            boxes.iter().take(KEPT_BOXES).map(|column| column.inner + BORDERS).sum();
        // Even a narrow strip gives a third of its width to the details of its last boxes.
        let mut spare = width.saturating_sub(kept_width).max(width / 3);
        for column in &mut boxes {
            if !self.has_details(name, column.number) {
                continue;
            }
            let growth = self.box_column(name, column.number, true).inner - column.inner;
            if spare < growth.min(MIN_DETAIL_WIDTH) {
                break;
            }
            column.has_details = true;
            column.inner += growth.min(spare);
            spare = spare.saturating_sub(growth);
        }
        let mut used = 0;
        boxes.retain(|column| {
            used += column.inner + BORDERS;
            used <= width
        });
        boxes
    }

    /// Whether the boxes with this number have details to show. A command that only some nodes still draw would look like a difference.
    pub(super) fn has_details(&self, name: &str, number: u64) -> bool {
        let has_detail = |node: &NodeFigure| detail(node, name, number).is_some();
        let mut holders = self.rows.iter().filter(|node| known(node, name, number).is_some());
        self.rows.iter().any(|node| has_detail(node))
            && holders.all(|node| has_detail(node) || node.sketch.are_details_local)
    }

    /// The boxes with this number, as wide as the widest of them.
    fn box_column(&self, name: &str, number: u64, has_details: bool) -> BoxColumn {
        let slots = self.rows.iter().filter_map(|node| shown_slot(node, name, number, has_details));
        let widest = slots.map(|slot| slot.cell.text.width()).max().unwrap_or(0);
        let max_width = if has_details { 2 * MAX_BOX_WIDTH } else { MAX_BOX_WIDTH };
        // The last digit of the number may stand above the right border.
        let inner = widest.clamp(1, max_width).max(number.to_string().len() - 1);
        BoxColumn { number, inner, has_details }
    }
}

/// How a box shows its stage.
pub(super) struct Border {
    left: char,
    right: char,
    /// The words of the legend for a log.
    pub meaning: &'static str,
}

pub(super) const fn border(stage: Stage) -> Border {
    match stage {
        Stage::Accepted => Border { left: '(', right: ')', meaning: "accepted" },
        Stage::Committed => Border { left: '<', right: '>', meaning: "committed" },
        Stage::Applied => Border { left: '[', right: ']', meaning: "committed and applied" },
    }
}

/// A box at the column `x`, with the width `inner` between its borders.
pub(super) fn boxed(x: usize, slot: &Slot, inner: usize) -> Span {
    let Border { left, right, .. } = border(slot.stage);
    let text = clipped(&slot.cell.text, inner);
    let text = format!("{left}{text}{}{right}", " ".repeat(inner.saturating_sub(text.width())));
    Span { shape: Shape::Slot(slot.stage), ..Span::new(x, slot.cell.tone, text) }
}

pub(super) fn strip<'a>(node: &'a NodeFigure, name: &str) -> Option<&'a Strip> {
    node.sketch.strips.iter().find(|strip| strip.name == name)
}

/// The number after the last box.
pub(super) fn end_of(strip: &Strip) -> u64 {
    strip.first.saturating_add(strip.slots.len() as u64)
}

pub(super) fn slot<'a>(node: &'a NodeFigure, name: &str, number: u64) -> Option<&'a Slot> {
    let strip = strip(node, name)?;
    strip.slots.get(number.checked_sub(strip.first)? as usize)?.as_ref()
}

/// The detail of a box. Only the first strip of a node has details.
pub(super) fn detail<'a>(node: &'a NodeFigure, name: &str, number: u64) -> Option<&'a String> {
    if node.sketch.strips.first()?.name == name { node.sketch.details.get(&number) } else { None }
}

/// A box as it is drawn, with its detail or without.
pub(super) fn shown_slot(
    node: &NodeFigure,
    name: &str,
    number: u64,
    has_details: bool,
) -> Option<Slot> {
    let mut slot = slot(node, name, number)?.clone();
    if has_details && let Some(detail) = detail(node, name, number) {
        slot.cell.text = format!("{} {detail}", slot.cell.text);
    }
    Some(slot)
}
