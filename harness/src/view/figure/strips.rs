//! The rows of boxes in a table.

use std::ops::Range;

use unicode_width::UnicodeWidthStr;

use orrery_sim::figure::{Slot, Stage, Strip, Tone};

use super::NodeFigure;
use super::folded::Logs;
use super::grid::{Grid, Shape, Span, clipped};
use super::table::{BOX, Table};

/// The number of boxes that the details of later ones may not push out of a strip.
const KEPT: usize = 8;
/// The fewest columns that are worth a clipped detail.
const CLIPPED: usize = 6;

/// The boxes of all nodes that have one number.
struct BoxColumn {
    number: u64,
    /// The width between their borders.
    inner: usize,
    has_details: bool,
}

impl Table<'_> {
    /// The last boxes of the strips with this name. Logs are folded instead, if that would hide where they differ.
    pub(super) fn strips(&self, name: &str, width: usize) -> Grid {
        let strips = || self.rows.iter().filter_map(|node| strip(node, name));
        let end = strips().map(end_of).max().unwrap_or(0);
        let start = strips().map(|strip| strip.first).min().unwrap_or(0);
        let heading = Span::heading(0, clipped(name, width / 2));
        let mut x = heading.end().max(end.to_string().len() + 2) + 1;
        let shown = self.boxes(name, start..end, width.saturating_sub(x));
        let first = end - shown.len() as u64;
        let logs = Logs::of(self, name);
        if let Some(logs) = &logs
            && logs.need_folding(first)
            && let Some(grid) = logs.folded(heading.clone(), width)
        {
            return grid;
        }
        let mut grid = Grid::default();
        grid.put(0, heading);
        for (node, y) in self.rows.iter().zip(1..) {
            // The last box that is compacted or has no room.
            let hidden =
                strip(node, name).map_or(0, |shown| shown.first.max(first.min(end_of(shown))));
            if 1 < hidden {
                grid.put(y, Span::new(0, Tone::Faint, format!("..{}", hidden - 1)));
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
            x += inner + 2;
        }
        grid
    }

    /// The boxes that fit into `width`, the last one first. The last ones get their details first.
    fn boxes(&self, name: &str, numbers: Range<u64>, width: usize) -> Vec<BoxColumn> {
        let sized = |number: u64, has_details| {
            let slots =
                self.rows.iter().filter_map(|node| shown_slot(node, name, number, has_details));
            let widest = slots.map(|slot| slot.cell.text.width()).max().unwrap_or(0);
            let most = if has_details { 2 * BOX } else { BOX };
            let inner = widest.clamp(1, most).max(number.to_string().len() - 1);
            BoxColumn { number, inner, has_details }
        };
        let mut boxes: Vec<_> =
            numbers.rev().take(width / 3).map(|number| sized(number, false)).collect();
        let needed: usize = boxes.iter().take(KEPT).map(|column| column.inner + 2).sum();
        // Even a narrow strip has room for the details of its last boxes.
        let mut spare = width.saturating_sub(needed).max(width / 3);
        for column in &mut boxes {
            let wanted = sized(column.number, true).inner - column.inner;
            let has_any = self.rows.iter().any(|node| detail(node, name, column.number).is_some());
            if !has_any {
                continue;
            }
            if spare < wanted.min(CLIPPED) {
                break;
            }
            column.has_details = true;
            column.inner += wanted.min(spare);
            spare = spare.saturating_sub(wanted);
        }
        let mut used = 0;
        boxes.retain(|column| {
            used += column.inner + 2;
            used <= width
        });
        boxes
    }
}

pub(super) const fn border(stage: Stage) -> (char, char, &'static str) {
    match stage {
        Stage::Accepted => ('(', ')', "accepted"),
        Stage::Committed => ('<', '>', "committed"),
        Stage::Applied => ('[', ']', "committed and applied"),
    }
}

pub(super) fn boxed(x: usize, slot: &Slot, inner: usize) -> Span {
    let (open, close, _) = border(slot.stage);
    let text = clipped(&slot.cell.text, inner);
    let text = format!("{open}{text}{}{close}", " ".repeat(inner.saturating_sub(text.width())));
    Span { shape: Shape::Slot(slot.stage), ..Span::new(x, slot.cell.tone, text) }
}

pub(super) fn strip<'a>(node: &'a NodeFigure, name: &str) -> Option<&'a Strip> {
    node.sketch.strips.iter().find(|strip| strip.name == name)
}

pub(super) fn end_of(strip: &Strip) -> u64 {
    strip.first.saturating_add(strip.slots.len() as u64)
}

pub(super) fn slot<'a>(node: &'a NodeFigure, name: &str, number: u64) -> Option<&'a Slot> {
    let strip = strip(node, name)?;
    strip.slots.get(number.checked_sub(strip.first)? as usize)?.as_ref()
}

pub(super) fn detail<'a>(node: &'a NodeFigure, name: &str, number: u64) -> Option<&'a String> {
    if node.sketch.strips.first()?.name == name { node.sketch.details.get(&number) } else { None }
}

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
