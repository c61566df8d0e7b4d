//! Shares the room of the picture between the table of nodes and their messages.
//!
//! The table takes its width first, so that a larger terminal never shows less of it. The messages take the best form for which the
//! rest is enough:
//!
//! 1. *Wires* are slanted lines between the rows of the nodes. They need a wide terminal, and two lines for each node.
//! 2. A *column* beside the table says in words what became of each node's messages.
//! 3. A *list* below the table says the same, and leaves the table the whole width.
//!
//! For example, the table of `paxos/play` is 66 wide. At a width of 120 the wires get the other 50, at 100 a column gets 30, and at
//! 80 the messages are listed below. The *pitch* is the number of lines that each node has.

use orrery_harness::figure::Grid;

use super::table::{self, Table};
use super::wires;
use crate::ui::navigation::exchange::Exchange;

/// The least width of a picture with wires.
const MIN_WIDTH_FOR_WIRES: usize = 110;
/// The width in which wires have room for all their labels. Logs fold to leave it to them, but no cell does.
const GOOD_WIRES_WIDTH: usize = 60;
/// The least width in which wires say more than a column does.
const MIN_WIRES_WIDTH: usize = 38;
/// The least width of a column of messages.
const COLUMN_WIDTH: usize = 28;
/// The height that a list of messages should have.
pub(super) const LIST_HEIGHT: usize = 3;
/// The least height in which a list says anything.
const MIN_LIST_HEIGHT: usize = 2;
/// The space between the table and the messages.
const GAP: usize = 2;
const MAX_WIRES_PITCH: usize = 6;
const MAX_COLUMN_PITCH: usize = 3;
/// The width of the picture in a terminal of 80 columns. Scripts are written for it, and may speak of any box that it shows.
const SCRIPT_WIDTH: usize = 78;
/// The width that the table of an experiment keeps beside wires, so that its logs show a few boxes during an election.
const EXPERIMENT_WIDTH: usize = 64;
/// Beside logs, the messages begin at a multiple of this, so that they do not move with each new entry.
const TAB_STOP: usize = 8;

/// How the picture is drawn.
pub(super) struct Arrangement {
    /// The layout of the table.
    pub grid: Grid,
    pub pitch: usize,
    pub form: Form,
}

/// The form of the messages. Beside the table, they reach from the column `left` to the right edge.
#[derive(Clone, Copy)]
pub(super) enum Form {
    Wires { left: usize },
    Column { left: usize },
    List,
}

/// Arranges a picture of this size.
pub(super) fn arrange(
    table: &Table<'_>,
    exchange: &Exchange,
    width: usize,
    height: usize,
) -> Arrangement {
    let room = Room { table, whole: table.grid(width, height), width, height };
    let has_messages = !exchange.messages.is_empty();
    if table.has_row_for_each(&room.whole) {
        if let Some(arrangement) = room.with_wires() {
            return arrangement;
        }
        // An experiment keeps the room of the column while it has no messages, so that its rows stay in their places.
        if (has_messages || table.is_brief)
            && let Some(arrangement) = room.with_column()
        {
            return arrangement;
        }
        return Arrangement { grid: room.whole, pitch: 1, form: Form::List };
    }
    // A tall figure, such as a ring, gives three lines to the list, unless that would leave it too few.
    let gives_lines =
        has_messages && room.whole.height() + LIST_HEIGHT > height && height >= 4 * LIST_HEIGHT;
    let grid = if gives_lines { table.grid(width, height - LIST_HEIGHT) } else { room.whole };
    Arrangement { grid, pitch: 1, form: Form::List }
}

struct Room<'a> {
    table: &'a Table<'a>,
    /// The layout of the table in the whole room.
    whole: Grid,
    width: usize,
    height: usize,
}

impl Room<'_> {
    fn with_wires(&self) -> Option<Arrangement> {
        if self.width < MIN_WIDTH_FOR_WIRES {
            return None;
        }
        let kept = if self.can_fold_logs() { EXPERIMENT_WIDTH } else { SCRIPT_WIDTH };
        let least = (self.width - GOOD_WIRES_WIDTH - GAP).max(kept.min(self.whole.width()));
        let widths: Vec<usize> = (least..=self.width - MIN_WIRES_WIDTH - GAP).collect();
        let is_too_narrow = |width: &usize| !self.loses_nothing(&self.grid(*width));
        let table_width = *widths.get(widths.partition_point(is_too_narrow))?;

        let grid = self.grid(table_width);
        let free = self.height.saturating_sub(table::height_of_rows(&grid) + wires::BELOW);
        let spaces_between_rows = table::row_count(&grid).saturating_sub(1).max(1);
        let pitch = (1 + free / spaces_between_rows).min(MAX_WIRES_PITCH);
        if pitch == 1 {
            return None;
        }
        let left = self.left_of_messages(&grid, table_width);
        Some(Arrangement { grid, pitch, form: Form::Wires { left } })
    }

    fn with_column(&self) -> Option<Arrangement> {
        if self.width < 2 * COLUMN_WIDTH {
            return None;
        }
        let table_width = self.width - COLUMN_WIDTH - GAP;
        let grid = self.grid(table_width);
        let keeps_boxes =
            self.can_fold_logs() || table_width >= SCRIPT_WIDTH.min(self.whole.width());
        // A table gives up cells only if the messages have no other place. A lesson may ask about any cell, so its table never does.
        let has_room_for_list = self.whole.height() + MIN_LIST_HEIGHT <= self.height;
        let is_list_better = has_room_for_list || self.table.model.drawing.is_lesson;
        if is_list_better && !(keeps_boxes && self.loses_nothing(&grid)) {
            return None;
        }
        // The headings and a wall always count, so that a partition does not change the pitch. Logs have two more lines below them.
        let rows = table::row_count(&grid);
        let below = if self.table.has_strips() { 2 } else { 0 };
        let free = self.height.saturating_sub(table::height_of_rows(&grid).max(rows + 2) + below);
        let pitch = (1 + free / rows.max(1)).min(MAX_COLUMN_PITCH);
        let left = self.left_of_messages(&grid, table_width);
        Some(Arrangement { grid, pitch, form: Form::Column { left } })
    }

    fn grid(&self, width: usize) -> Grid {
        self.table.grid(width, self.height)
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

    /// The first column of the messages, beside a grid that was laid out for `table_width`.
    fn left_of_messages(&self, grid: &Grid, table_width: usize) -> usize {
        if self.table.has_strips() {
            grid.width().next_multiple_of(TAB_STOP).min(table_width) + GAP
        } else {
            grid.width() + GAP
        }
    }
}
