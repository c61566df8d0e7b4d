//! The middle of the story view. It chooses how the nodes and their messages share the room.

use orrery_harness::figure::Grid;

use super::drawn::DrawnMessage;
use super::table::{self, Rows, Table};
use super::{epidemic, fates, message_list, wires};
use crate::ui::navigation::exchange::Exchange;
use crate::ui::render::text::Pen;
use crate::ui::render::theme::Theme;
use crate::ui::state::model::Model;

/// The columns that the slanted lines need, and those of a view that has room for them.
const WIRES: usize = 62;
const WIDE: usize = 110;
/// The columns for the fates beside the table.
const COLUMN: usize = 28;
/// The most lines for a node with slanted lines, and with a column.
const WIRE_PITCH: usize = 6;
const COLUMN_PITCH: usize = 3;
/// The lines that a list of messages below the figure needs.
const LIST: usize = 3;
/// The columns between the table and the messages.
const GAP: usize = 2;

/// Draws the picture. Returns the messages that it shows.
pub(super) fn draw(model: &Model, theme: &Theme, pen: &mut Pen<'_>) -> Vec<DrawnMessage> {
    let exchange = model.shown_exchange();
    if epidemic::draw(model, theme, &exchange, pen) {
        return vec![];
    }
    let table = Table::new(model, theme);
    let width = pen.width();
    let height = pen.height();
    let whole = table.grid(width, height);
    if !table.has_row_for_each(&whole) {
        return draw_with_list(&table, &exchange, whole, pen);
    }
    if width >= WIDE {
        let grid = table.grid(width - WIRES, height);
        let lines = table::height_of_rows(&grid);
        let nodes = table::row_count(&grid);
        let free = height.saturating_sub(lines + wires::BELOW);
        let pitch = (1 + free / nodes.saturating_sub(1).max(1)).min(WIRE_PITCH);
        if pitch > 1 && table.has_row_for_each(&grid) {
            let rows = table.draw(&grid, pitch, pen);
            let left = if table.has_strips() { width - WIRES } else { grid.width() };
            return wires::draw(model, theme, &exchange, (&rows, left + GAP), pen);
        }
    }
    let beside = width.saturating_sub(COLUMN + GAP);
    let has_room_below = whole.height() + LIST < height;
    // Logs can fold, but a script may speak of any column. Its table keeps the whole width if the messages fit below, and always in a lesson.
    let can_shrink = table.is_brief && table.has_strips();
    let needs_width =
        whole.width() > beside && (model.drawing.is_lesson || (has_room_below && !can_shrink));
    if needs_width || width < 2 * COLUMN || (exchange.messages.is_empty() && !table.is_brief) {
        return draw_with_list(&table, &exchange, whole, pen);
    }
    let grid = table.grid(beside, height);
    let lines = table::height_of_rows(&grid);
    let nodes = table::row_count(&grid);
    // The room for a wall is kept free, so that a partition does not change the spacing.
    let free = height.saturating_sub(lines.max(nodes + 2) + usize::from(table.has_strips()) * 2);
    let pitch = (1 + free / nodes.max(1)).min(COLUMN_PITCH);
    let rows: Rows = table.draw(&grid, pitch, pen);
    let left = if table.has_strips() { beside } else { grid.width() };
    fates::draw_column(model, theme, &exchange, (&rows, left + GAP), pen)
}

/// Draws the figure in its whole width, and lists the messages below it.
fn draw_with_list(
    table: &Table<'_>,
    exchange: &Exchange,
    mut grid: Grid,
    pen: &mut Pen<'_>,
) -> Vec<DrawnMessage> {
    let height = pen.height();
    if !exchange.messages.is_empty() && grid.height() + LIST > height && height >= 4 * LIST {
        grid = table.grid(pen.width(), height - LIST);
    }
    table.draw(&grid, 1, pen);
    let free = height.saturating_sub(grid.height());
    let gap = usize::from(free > LIST);
    let lines = free.saturating_sub(2 * gap).max(free.min(LIST));
    message_list::draw(
        table.model,
        table.theme,
        exchange,
        lines,
        &mut pen.below(grid.height() + gap),
    )
}
