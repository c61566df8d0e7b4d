//! The table of nodes, with as many lines for each node as its messages need.
//!
//! The table is the protocol's *figure*, with the columns that `columns` chooses. A *grid* is its layout in a given room, with one line
//! for each node. Drawing spreads these lines by a *pitch*: with a pitch of 3, two blank lines follow each node, and its messages go
//! there. A *wall* is the line between two sides of a partition.

use std::collections::BTreeMap;
use std::rc::Rc;

use orrery_explain::figure::{Circle, Emphasis, Figure, Grid, Layout, Shape, Span};
use orrery_sim::NodeId;
use orrery_sim::figure::Cell;

use super::columns::{self, Style};
use super::headline::is_opening;
use super::safety::{self, Fact};
use crate::panes::{cluster, figure};
use crate::render::text::Pen;
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;

/// The word on a wall.
const WALL: &str = "partition";
/// From this width on, a clock has both its offset and its rate.
const ROOMY: usize = 100;
/// The width of the margin. At a violation, it has the letter of each fact beside the node that the fact is about.
const MARGIN: usize = 2;
/// From this pitch on, a wall has a blank line below it, so that it stands midway between two nodes.
const SPACED_WALL_PITCH: usize = 4;

/// The nodes at the cursor.
#[derive(Clone)]
pub(super) struct Table<'a> {
    pub model: &'a Model,
    pub theme: &'a Theme,
    /// Whether the table has only the main columns of its protocol, as in an experiment without the details.
    pub is_brief: bool,
    figure: Figure,
    /// The figure at the last headline. Cells that differ from it are underlined.
    before: Option<Figure>,
    /// The facts of the violation at the cursor.
    facts: Rc<[Fact]>,
    emphasis: Emphasis,
}

/// Where a table has drawn its nodes.
#[derive(Default)]
pub(super) struct Rows {
    /// The line of each node.
    pub nodes: BTreeMap<NodeId, usize>,
    /// The lines of the walls between the sides of a partition.
    pub walls: Vec<usize>,
}

/// The node whose row a line is. A row begins with the name of its node.
fn node_of(line: &[Span]) -> Option<NodeId> {
    line.first().filter(|span| span.shape == Shape::Heading)?.node
}

fn is_wall(line: &[Span]) -> bool {
    matches!(line, [span] if span.part == Emphasis::WALL)
}

/// The texts of the names and cells of all rows, without the boxes of strips.
pub(super) fn cells(grid: &Grid) -> impl Iterator<Item = &str> {
    let is_cell = |span: &&Span| span.node.is_some() && !matches!(span.shape, Shape::Slot(_));
    grid.lines.iter().flatten().filter(is_cell).map(|span| span.text.as_str())
}

/// The number of lines of a grid that are rows of nodes.
pub(super) fn row_count(grid: &Grid) -> usize {
    grid.lines.iter().filter(|line| node_of(line).is_some()).count()
}

/// The number of lines of a grid down to the row of its last node. Only the legend follows.
pub(super) fn height_of_rows(grid: &Grid) -> usize {
    let last_row = grid.lines.iter().rposition(|line| node_of(line).is_some());
    last_row.map_or(0, |index| index + 1)
}

impl<'a> Table<'a> {
    /// The table for a picture of this size.
    pub(super) fn new(model: &'a Model, theme: &'a Theme, width: usize, height: usize) -> Self {
        let view = model.session().view();
        let facts = safety::facts(model);
        let is_brief =
            model.follows_report() && model.drawing.pointed.is_empty() && !model.has_details;
        let mut figure = model.session().figure().annotated(view);
        let before = if is_opening(model) { None } else { model.drawing.before.clone() };
        let mut before = before.map(|before| before.annotated(view));

        let emphasis = columns::emphasis(model, &figure, &facts, is_brief);
        if !is_large(&figure) {
            let style = Style::new(model, theme, &figure, &facts, is_brief);
            for figure in before.iter_mut().chain([&mut figure]) {
                style.apply(figure);
            }
        }
        let table = Self { model, theme, is_brief, figure, before, facts: facts.into(), emphasis };
        if is_large(&table.figure) {
            return table;
        }
        let timers = columns::timers(model, &table.figure);
        let table = table.with_column(columns::VERSION, &columns::versions(model));
        table.with_column(columns::TIMER, &timers).with_clocks(width, height)
    }

    /// Adds the clocks. One that drifts also gets its offset, if the picture is roomy and no other column has to go for it.
    fn with_clocks(self, width: usize, height: usize) -> Self {
        let short_cells = columns::clocks(self.model, false);
        let long_cells = columns::clocks(self.model, true);
        if width < ROOMY || long_cells == short_cells {
            return self.with_column(columns::CLOCK, &short_cells);
        }
        let short = self.clone().with_column(columns::CLOCK, &short_cells);
        let long = self.with_column(columns::CLOCK, &long_cells);
        let cell_count = |table: &Self| cells(&table.grid(width, height)).count();
        if cell_count(&long) >= cell_count(&short) { long } else { short }
    }

    /// Adds a column that depends on the time. Both figures get the same cells, because the passing of time is no change to mark.
    fn with_column(mut self, heading: &str, cells: &[Option<Cell>]) -> Self {
        for figure in self.before.iter_mut().chain([&mut self.figure]) {
            columns::add_column(figure, heading, cells);
        }
        self
    }

    /// Whether a node has a row of boxes, such as a log.
    pub(super) fn has_strips(&self) -> bool {
        columns::has_strips(&self.figure)
    }

    /// Whether each node has exactly one row, and no other form stands beside the rows.
    pub(super) fn has_row_for_each(&self, grid: &Grid) -> bool {
        let has_ring = Circle::of(&self.figure).is_some_and(|circle| circle.is_ring);
        row_count(grid) == self.figure.nodes.len() && !self.has_chart() && !has_ring
    }

    /// A crowd has its curve beside it. So has free play if the user chooses one, because it has no timeline.
    fn has_chart(&self) -> bool {
        let is_chosen_in_play = self.model.drawing.curve.is_some() && self.model.is_free_play();
        is_chosen_in_play || (is_large(&self.figure) && self.figure.is_crowd())
    }

    fn margin(&self) -> usize {
        if self.facts.is_empty() { 0 } else { MARGIN }
    }

    /// The layout of the table in this room, with its margin.
    pub(super) fn grid(&self, width: usize, height: usize) -> Grid {
        let model = self.model;
        let figure = &self.figure;
        let layout = Layout {
            width: width.saturating_sub(self.margin()),
            height,
            is_ascii: self.theme.is_ascii(),
            against: self.before.as_ref(),
            focus: Some(model.selected),
            chart: if self.has_chart() { model.chart(figure) } else { None },
        };
        let mut grid = figure.emphasized(&layout, &self.emphasis);
        grid.lines.truncate(height);
        for span in grid.lines.iter_mut().flatten() {
            span.x += self.margin();
        }
        grid
    }

    /// A wall parts nodes that cannot talk to each other both ways. If messages pass it in one direction, its name says so.
    fn wall_name(&self) -> &'static str {
        let cut_links = &self.model.session().view().closed;
        if *cut_links == cut_links.reversed() { WALL } else { "one-way cut" }
    }

    /// Draws a grid with `pitch` lines for each node, and its walls across the whole width.
    pub(super) fn draw(&self, grid: &Grid, pitch: usize, pen: &mut Pen<'_>) -> Rows {
        let (spaced, rows) = spread(grid, pitch);
        figure::draw_grid(&spaced, &self.model.drawing.pointed, self.theme, pen);
        for y in &rows.walls {
            pen.put(0, *y, Tone::Lost, &self.theme.signs.cut.repeat(pen.width()));
            pen.put(
                pen.width().min(grid.width()) / 3,
                *y,
                Tone::Fault,
                &format!(" {} ", self.wall_name()),
            );
        }
        for (node, y) in &rows.nodes {
            let own_facts = self.facts.iter().filter(|fact| fact.node == Some(*node));
            if let Some(letter) = own_facts.map(|fact| fact.letter).min() {
                pen.put(0, *y, Tone::Violation, letter);
            }
        }
        rows
    }
}

/// Whether a figure has more nodes than a class can follow one by one. It is then drawn as its protocol sketches it.
fn is_large(figure: &Figure) -> bool {
    figure.nodes.len() > cluster::MAX_NODES
}

/// The grid with `pitch` lines for each node but the last, and with blank lines for its walls. Also says where the rows have come to lie.
fn spread(grid: &Grid, pitch: usize) -> (Grid, Rows) {
    let add_blank_lines = |spaced: &mut Grid, count: usize| {
        spaced.lines.resize_with(spaced.height() + count, Vec::new);
    };
    let has_spaced_walls = pitch >= SPACED_WALL_PITCH;
    let end_of_rows = height_of_rows(grid);
    let mut rows = Rows::default();
    let mut spaced = Grid::default();
    for (index, line) in grid.lines.iter().enumerate() {
        let y = spaced.height();
        if is_wall(line) {
            rows.walls.push(y);
            add_blank_lines(&mut spaced, if has_spaced_walls { 2 } else { 1 });
            continue;
        }
        spaced.lines.push(line.clone());
        let Some(node) = node_of(line) else { continue };
        rows.nodes.insert(node, y);
        if index + 1 < end_of_rows {
            // The blank line below a wall is taken from the node above it.
            let lends_line = has_spaced_walls && is_wall(&grid.lines[index + 1]);
            add_blank_lines(&mut spaced, pitch - 1 - usize::from(lends_line));
        }
    }
    (spaced, rows)
}
