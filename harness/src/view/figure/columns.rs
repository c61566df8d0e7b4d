//! The columns of a table, with one short cell for each node. If not all fit, this file decides which stay.

use orrery_sim::figure::{Cell, Tone};

use super::NodeFigure;
use super::grid::{Grid, Span, clipped};
use super::table::{GAP, NARROW, Table, distinct};

/// The widest cell of a column.
const MAX_CELL_WIDTH: usize = 40;

/// The heading and the cells of one column.
struct Column<'a> {
    heading: &'a str,
    grid: Grid,
}

/// The columns of a table in a given width.
pub(super) struct Fitted<'a> {
    /// The names of the nodes, and the columns that fit.
    pub band: Grid,
    /// The headings of the other columns.
    pub left_out: Vec<&'a str>,
}

impl Table<'_> {
    /// Fits the names and the columns into `width`. The emphasized columns get their room first, and then the others from the left.
    pub(super) fn fit_columns(&self, width: usize) -> Fitted<'_> {
        let mut band = self.names();
        let mut columns = self.columns();
        // `None` sorts first, so the other columns stay before the last ones.
        let last_columns = self.emphasis.last_columns;
        columns.sort_by_key(|column| last_columns.iter().position(|last| *last == column.heading));

        let needed: usize = columns.iter().map(|column| GAP + column.grid.width()).sum();
        // On a narrow screen, the columns move together to make room for sides, clocks and timers.
        let is_tight =
            self.has_side_column() || (self.emphasis.has_captions && band.width() + needed > width);
        let gap = if is_tight && self.layout.width < NARROW { 1 } else { GAP };

        let mut ranked: Vec<&Column<'_>> = columns.iter().collect();
        ranked.sort_by_key(|column| self.rank(column.heading));
        let mut used = band.width();
        let mut left_out = vec![];
        for column in ranked {
            if used + gap + column.grid.width() <= width {
                used += gap + column.grid.width();
            } else {
                left_out.push(column.heading);
            }
        }
        for column in columns {
            if !left_out.contains(&column.heading) {
                band.put_beside(gap, column.grid);
            }
        }
        Fitted { band, left_out }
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
        let width = MAX_CELL_WIDTH.min(self.layout.width / 2);
        let text_of = |node: &NodeFigure| cell_of(node).map(|cell| cell.text);
        let mut grid = Grid::default();
        grid.put(0, Span::heading(0, clipped(heading, width)));
        for (node, y) in self.rows.iter().zip(1..) {
            if let Some(cell) = cell_of(node) {
                grid.put(y, self.placed(Span::of(0, &cell, width), node, heading, text_of));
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
