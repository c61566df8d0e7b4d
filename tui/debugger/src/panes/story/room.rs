//! Shares the room between the table of nodes, the picture of their messages, and the details.
//!
//! The table takes its width first, so that a larger terminal never shows less of it. The messages take the first form that fits:
//!
//! 1. *Wires* are slanted lines between the rows of the nodes. They need a short exchange, a wide terminal, and two lines for each node.
//! 2. The *diagram* stands beside the table, if its labels have room there.
//! 3. The diagram stands below the table. The details are then beside the diagram, or beside both on a low screen.
//!
//! For example, the table of `paxos/play` is 66 wide. At a width of 120 the messages get the other 50, and at 80 they are below it.
//! The *pitch* is the number of lines that each node has.

use orrery_explain::figure::Grid;
use ratatui::layout::Rect;

use super::scene::Scene;
use super::table::{self, Table};
use super::{diagram, wires};
use crate::render::layout::{take_right, take_top};
use crate::state::model::Model;

/// The least width of a picture with wires.
const MIN_WIDTH_FOR_WIRES: usize = 110;
/// The width in which messages have room for all their labels. Logs fold to leave it to them, but no cell does.
const GOOD_WIDTH: usize = 60;
/// The least width of wires.
const MIN_WIRES_WIDTH: usize = 38;
/// The columns that the labels of a diagram need beside the table, if the diagram would have enough lines below the table too.
const ROOMY_LABEL: usize = 40;
/// The lines that a diagram below the table should have, and those that it has even if the table loses rows for them.
pub(super) const DIAGRAM_HEIGHT: usize = 6;
const MIN_DIAGRAM_HEIGHT: usize = 2;
/// The same lower limit for the details, with their frame.
pub(super) const MIN_DETAILS_HEIGHT: usize = 7;
/// The width of the details on a narrow screen, and the width in which they have all their tabs.
const DETAILS_WIDTH: usize = 40;
const DETAILS_WIDTH_WITH_TABS: usize = 50;
/// The least width of a diagram beside the details. On a narrower screen, the details take its place.
const MIN_DIAGRAM_WIDTH: usize = 30;
/// The space between the table and the messages.
const GAP: usize = 2;
const MAX_WIRES_PITCH: usize = 6;
/// The width of the picture in a terminal of 80 columns. Scripts are written for it, and may speak of any box that it shows.
const SCRIPT_WIDTH: usize = 78;
/// The width that the table of an experiment keeps beside the messages, so that its logs show a few boxes during an election.
const EXPERIMENT_WIDTH: usize = 64;
/// Beside logs, the messages begin at a multiple of this, so that they do not move with each new entry.
const TAB_STOP: usize = 8;

/// The place of each part. A part that is not shown has an empty area.
pub(super) struct Arrangement {
    /// The layout of the table.
    pub grid: Grid,
    pub table: Rect,
    pub form: Form,
    pub details: Rect,
}

/// The form of the messages.
#[derive(Clone, Copy)]
pub(super) enum Form {
    /// They reach from the column `left` of the table's area to its right edge.
    Wires {
        left: usize,
        pitch: usize,
    },
    Diagram(Rect),
}

/// Arranges `area`.
pub(super) fn arrange(table: &Table<'_>, scene: &Scene, area: Rect) -> Arrangement {
    let model = table.model;
    let width = usize::from(area.width);
    let height = usize::from(area.height);
    if model.drawing.is_hidden || model.is_zoomed {
        return below(table, Grid::default(), area);
    }
    let room = Room { table, whole: table.grid(width, height), area };
    if !model.shows_details()
        && table.has_row_for_each(&room.whole)
        && let Some(beside) = room.with_wires(scene).or_else(|| room.with_diagram_beside())
    {
        return beside;
    }
    // The table gives up its legend for a diagram of the usual height, and its rows only for the least one.
    let spare = height.saturating_sub(table::height_of_rows(&room.whole));
    let least = if model.shows_details() { MIN_DETAILS_HEIGHT } else { MIN_DIAGRAM_HEIGHT };
    let is_crowded = !table.has_row_for_each(&room.whole);
    if model.shows_details() && spare < least && !is_crowded && details_width(model, width) < width
    {
        return left_of_details(table, area);
    }
    let wanted = if is_crowded { DIAGRAM_HEIGHT } else { spare.min(DIAGRAM_HEIGHT) };
    let table_height = height.saturating_sub(wanted.max(least)).max(height.div_ceil(2).min(3));
    below(table, table.grid(width, table_height), area)
}

/// The table at the top, and below it the diagram with the details on its right.
fn below(table: &Table<'_>, grid: Grid, mut area: Rect) -> Arrangement {
    let has_blank_line =
        grid.height() > 0 && usize::from(area.height) > grid.height() + 2 * DIAGRAM_HEIGHT;
    let table_area = take_top(&mut area, grid.height() + usize::from(has_blank_line));
    let width = details_width(table.model, area.width.into());
    let details = take_right(&mut area, width);
    Arrangement { grid, table: table_area, form: Form::Diagram(area), details }
}

/// The details in the whole height, and on their left the table above the diagram. The table loses columns, and keeps its rows.
fn left_of_details(table: &Table<'_>, mut area: Rect) -> Arrangement {
    let width = details_width(table.model, area.width.into());
    let details = take_right(&mut area, width);
    let grid = table.grid(usize::from(area.width).saturating_sub(1), area.height.into());
    let table_area = take_top(&mut area, grid.height());
    Arrangement { grid, table: table_area, form: Form::Diagram(area), details }
}

/// The columns that the details take of `width`.
fn details_width(model: &Model, width: usize) -> usize {
    if !model.shows_details() {
        0
    } else if model.is_zoomed || width < DETAILS_WIDTH + MIN_DIAGRAM_WIDTH {
        width
    } else if width < MIN_WIDTH_FOR_WIRES {
        DETAILS_WIDTH
    } else {
        DETAILS_WIDTH_WITH_TABS.max(width * 2 / 5)
    }
}

struct Room<'a> {
    table: &'a Table<'a>,
    /// The layout of the table in the whole area.
    whole: Grid,
    area: Rect,
}

impl Room<'_> {
    fn with_wires(&self, scene: &Scene) -> Option<Arrangement> {
        let width = usize::from(self.area.width);
        let height = usize::from(self.area.height);
        if width < MIN_WIDTH_FOR_WIRES || !self.table.model.shows_exchange() {
            return None;
        }
        let (grid, left) = self.table_beside(MIN_WIRES_WIDTH)?;
        let free = height.saturating_sub(table::height_of_rows(&grid) + wires::BELOW);
        let spaces_between_rows = table::row_count(&grid).saturating_sub(1).max(1);
        let pitch = (1 + free / spaces_between_rows).min(MAX_WIRES_PITCH);
        if pitch == 1 || !wires::are_legible(scene, left..width) {
            return None;
        }
        let form = Form::Wires { left, pitch };
        Some(Arrangement { grid, table: self.area, form, details: Rect::default() })
    }

    fn with_diagram_beside(&self) -> Option<Arrangement> {
        let is_cramped = usize::from(self.area.height) < self.whole.height() + DIAGRAM_HEIGHT;
        let labels = if is_cramped { diagram::USUAL_LABEL } else { ROOMY_LABEL };
        let (grid, left) =
            self.table_beside(diagram::width_without_labels(self.table.model) + labels)?;
        let mut table = self.area;
        let diagram = take_right(&mut table, usize::from(self.area.width) - left);
        take_right(&mut table, GAP);
        Some(Arrangement { grid, table, form: Form::Diagram(diagram), details: Rect::default() })
    }

    /// The layout of the table that leaves at least `needed` columns to the messages, and the first of those columns.
    /// `None` if the table would lose a cell.
    fn table_beside(&self, needed: usize) -> Option<(Grid, usize)> {
        let width = usize::from(self.area.width);
        let kept = if self.can_fold_logs() { EXPERIMENT_WIDTH } else { SCRIPT_WIDTH };
        let least =
            width.saturating_sub(GOOD_WIDTH.max(needed) + GAP).max(kept.min(self.whole.width()));
        let widths: Vec<usize> = (least..=width.checked_sub(needed + GAP)?).collect();
        let is_too_narrow = |width: &usize| !self.loses_nothing(&self.grid(*width));
        let table_width = *widths.get(widths.partition_point(is_too_narrow))?;
        let grid = self.grid(table_width);
        let end_of_table = if self.table.has_strips() {
            grid.width().next_multiple_of(TAB_STOP)
        } else {
            grid.width()
        };
        Some((grid, end_of_table.min(table_width) + GAP))
    }

    fn grid(&self, width: usize) -> Grid {
        self.table.grid(width, usize::from(self.area.height))
    }

    /// Whether the table has logs of which no script speaks. Folding them hides nothing that a headline names.
    fn can_fold_logs(&self) -> bool {
        self.table.is_brief && self.table.has_strips()
    }

    /// Whether a narrower layout has one row for each node, and all cells of the whole layout without a further cut.
    fn loses_nothing(&self, narrower: &Grid) -> bool {
        self.table.has_row_for_each(narrower)
            && table::cells(narrower).eq(table::cells(&self.whole))
    }
}
