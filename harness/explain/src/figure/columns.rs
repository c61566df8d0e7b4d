//! The columns of a table, with one short cell for each node. If not all fit, this file decides which stay.
//!
//! A column first claims the width of its widest cell, but at most [`MAX_CLAIM`], so that one long value cannot push out all other
//! columns. The room that is then left goes to the cells that were cut.

use orrery_sim::figure::{Cell, Tone};

use super::NodeFigure;
use super::grid::{Grid, Span, clipped};
use super::table::{GAP, NARROW, Table, distinct};

/// The most width that a column gets before all others have theirs.
const MAX_CLAIM: usize = 40;

/// The heading and the cells of one column.
struct Column<'a> {
    heading: &'a str,
    /// The heading and the cells, uncut.
    grid: Grid,
}

impl Column<'_> {
    fn cut_to(mut self, width: usize) -> Grid {
        for span in self.grid.lines.iter_mut().flatten() {
            span.text = clipped(&span.text, width);
        }
        self.grid
    }
}

/// The width that the names and the columns may take. The rest belongs to the logs.
#[derive(Clone, Copy)]
pub(super) struct Room {
    /// Up to this width, any column gets room.
    pub for_any: usize,
    /// Up to this width, an emphasized column does.
    pub for_emphasized: usize,
}

/// The columns of a table in a given width.
pub(super) struct Fitted<'a> {
    /// The names of the nodes, and the columns that fit.
    pub band: Grid,
    /// The headings of the other columns.
    pub left_out: Vec<&'a str>,
}

impl Table<'_> {
    /// Fits the names and the columns into their room. The emphasized columns come first, and then the others from the left.
    pub(super) fn fit_columns(&self, room: Room) -> Fitted<'_> {
        let mut band = self.names();
        let mut columns = self.columns();
        // `None` sorts first, so the other columns stay before the last ones.
        let last_columns = self.emphasis.last_columns;
        columns.sort_by_key(|column| last_columns.iter().position(|last| *last == column.heading));

        let gap = self.gap(&columns, room.for_any.saturating_sub(band.width()));
        let mut ranked: Vec<usize> = (0..columns.len()).collect();
        ranked.sort_by_key(|index| self.rank(columns[*index].heading));

        let mut widths: Vec<Option<usize>> = vec![None; columns.len()];
        let mut used = band.width();
        let mut left_out = vec![];
        for &index in &ranked {
            let column = &columns[index];
            let is_emphasized = self.rank(column.heading) < self.emphasis.columns.len();
            let limit = if is_emphasized { room.for_emphasized } else { room.for_any };
            // In the story view, no column passes one that has no room. A narrow `commit` that passed a wide `voters` would lose its
            // place again in a wider terminal, where `voters` fits.
            let is_blocked = self.emphasis.has_captions && !left_out.is_empty();
            if !is_blocked && used + gap + self.claim(column) <= limit {
                used += gap + self.claim(column);
                widths[index] = Some(self.claim(column));
            } else {
                left_out.push(column.heading);
            }
        }
        let mut spare = room.for_any.saturating_sub(used);
        for index in ranked {
            let Some(width) = &mut widths[index] else { continue };
            let growth = (columns[index].grid.width() - *width).min(spare);
            *width += growth;
            spare -= growth;
        }
        for (column, width) in columns.into_iter().zip(widths) {
            if let Some(width) = width {
                band.put_beside(gap, column.cut_to(width));
            }
        }
        Fitted { band, left_out }
    }

    /// The width without which a column is left out.
    fn claim(&self, column: &Column<'_>) -> usize {
        column.grid.width().min(MAX_CLAIM).min(self.layout.width / 2)
    }

    /// The space between two columns. They move together in the story view if they need more than `width`, and on a narrow screen to
    /// make room for the sides of a partition.
    fn gap(&self, columns: &[Column<'_>], width: usize) -> usize {
        let needed: usize = columns.iter().map(|column| GAP + self.claim(column)).sum();
        let is_crammed = self.emphasis.has_captions && needed > width;
        let makes_room_for_sides = self.has_side_column() && self.layout.width < NARROW;
        if is_crammed || makes_room_for_sides { 1 } else { GAP }
    }

    /// A column with a lower rank gets its room first. All columns that are not emphasized have the same rank.
    fn rank(&self, heading: &str) -> usize {
        let emphasized = &self.emphasis.columns;
        emphasized.iter().position(|other| other == heading).unwrap_or(emphasized.len())
    }

    /// Whether a column has each node's side of a partition. Walls show the sides without one.
    fn has_side_column(&self) -> bool {
        !self.has_walls && self.rows.iter().any(|node| node.sketch.side.is_some())
    }

    /// The side, the role, the declared columns, and one column for each label of edges.
    fn columns(&self) -> Vec<Column<'_>> {
        let mut columns = vec![];
        if self.has_side_column() {
            columns.push(self.column("side", NodeFigure::side));
        }
        if self.rows.iter().any(|node| !node.status.text.is_empty()) {
            columns.push(self.column("role", |node| Some(node.status.clone())));
        }
        let cells = self.rows.iter().flat_map(|node| &node.sketch.columns);
        for heading in distinct(cells.map(|(heading, _)| heading)) {
            columns.push(self.column(heading, |node| declared_cell(node, heading)));
        }
        let edges = self.rows.iter().flat_map(|node| &node.sketch.edges);
        for label in distinct(edges.map(|(_, label)| label)) {
            columns.push(self.column(&label.text, |node| Some(self.edge_cell(node, label))));
        }
        columns
    }

    /// The names of the nodes to which `node` has an edge with this label.
    fn edge_cell(&self, node: &NodeFigure, label: &Cell) -> Cell {
        let edges = node.sketch.edges.iter().filter(|(_, own_label)| own_label == label);
        label.tone.on(Cell::list(edges.map(|(to, _)| self.name_of(*to))).text)
    }

    fn column<'h>(
        &self,
        heading: &'h str,
        cell_of: impl Fn(&NodeFigure) -> Option<Cell>,
    ) -> Column<'h> {
        let text_of = |node: &NodeFigure| cell_of(node).map(|cell| cell.text);
        let mut grid = Grid::default();
        grid.put(0, Span::heading(0, clipped(heading, usize::MAX)));
        for (node, y) in self.rows.iter().zip(1..) {
            if let Some(cell) = cell_of(node) {
                grid.put(y, self.placed(Span::of(0, &cell, usize::MAX), node, heading, text_of));
            }
        }
        Column { heading, grid }
    }
}

/// The cell of a node's sketch under this heading. That of a node that is down is faint, because it is from before the crash.
fn declared_cell(node: &NodeFigure, heading: &str) -> Option<Cell> {
    let (_, cell) = node.sketch.columns.iter().find(|(own_heading, _)| own_heading == heading)?;
    Some(if node.is_down { Tone::Faint.on(&cell.text) } else { cell.clone() })
}
