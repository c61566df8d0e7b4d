//! The forms with one row per node: columns, strips and the matrix.

use std::collections::BTreeMap;
use std::rc::Rc;

use unicode_width::UnicodeWidthStr;

use orrery_sim::NodeId;
use orrery_sim::figure::{Cell, Slot, Stage, Tone};

use super::folded::Logs;
use super::grid::{Grid, Span, clipped};
use super::strips::{border, boxed};
use super::{Emphasis, Figure, Layout, NodeFigure};

/// The fewest lines that are worth a table.
pub(super) const LOWEST: usize = 5;
/// The columns between two parts.
const GAP: usize = 2;
/// The widest cell of a column.
const CELL: usize = 40;
/// The widest content of a box, and the widest cell of the matrix.
pub(super) const BOX: usize = 10;
/// The columns that the first strip or the matrix keeps, however many other columns there are.
const RESERVED: usize = 36;
/// The same for a strip with details, which fill any room.
const RESERVED_WITH_DETAILS: usize = 24;
/// A table with fewer columns than this is narrow.
pub(super) const NARROW: usize = 90;

/// The visible rows.
pub(super) struct Table<'a> {
    pub(super) rows: &'a [Rc<NodeFigure>],
    /// The nodes of the whole figure.
    all: &'a [Rc<NodeFigure>],
    /// The fewest columns of a name, so that the tables of all groups begin alike.
    name_width: usize,
    pub(super) layout: &'a Layout<'a>,
    pub(super) emphasis: &'a Emphasis,
    /// Whether the rows are sorted by their sides of a partition, with walls between them.
    has_walls: bool,
}

/// A part that shows as much as its width allows.
#[derive(Clone, Copy)]
enum Wide<'a> {
    Strip(&'a str),
    Matrix(&'a str),
}

pub(super) fn grid(figure: &Figure, layout: &Layout<'_>, emphasis: &Emphasis) -> Grid {
    // Each group has other fields, and so a table of its own.
    let groups = figure.nodes.chunk_by(|one, other| one.sketch.group == other.sketch.group);
    let name_width =
        figure.nodes.iter().filter_map(|node| node.sketch.name.as_ref()).map(String::len).max();
    let mut grid = Grid::default();
    for nodes in groups {
        let mut rows = visible(nodes, layout, &emphasis.nodes);
        let sides = distinct(rows.iter().map(|node| node.sketch.side)).len();
        let has_walls = emphasis.has_captions
            && name_width.is_none()
            && sides > 1
            && rows.len() + sides <= layout.height;
        if has_walls {
            rows.sort_by_key(|node| node.sketch.side);
        }
        let table = Table {
            rows: &rows,
            emphasis,
            has_walls,
            all: &figure.nodes,
            name_width: name_width.unwrap_or(0),
            layout,
        };
        let mut part = laid_out(&table, nodes.len());
        // Nodes without state need no row of headings.
        if name_width.is_some() && part.lines.first().is_some_and(Vec::is_empty) {
            part.lines.remove(0);
            for y in 0..table.rows.len() {
                part.put(y, Span::new(table.name_width + GAP, Tone::Faint, "(no state)"));
            }
        }
        grid.put_below(0, part);
    }
    grid
}

/// The grid of a table that stands for so many nodes.
fn laid_out(table: &Table<'_>, nodes: usize) -> Grid {
    let layout = table.layout;
    let wides = table.wides();
    let is_short = table.box_legend().is_some() || table.emphasis.has_captions && table.has_logs();
    let most = if is_short { RESERVED_WITH_DETAILS } else { RESERVED };
    let reserved =
        wides.first().map_or(0, |wide| GAP + table.wide(*wide, most.min(layout.width / 2)).width());
    let (mut band, left_out) = table.fitting_columns(layout.width.saturating_sub(reserved));
    let mut grid = Grid::default();
    for (place, wide) in wides.iter().enumerate() {
        let spare = |band: &Grid| layout.width.saturating_sub(band.width() + GAP);
        if 0 < place && spare(&band) < table.wide(*wide, RESERVED).width() {
            grid.put_below(1, table.with_walls(std::mem::replace(&mut band, table.names())));
        }
        let share = (spare(&band) / (wides.len() - place)).max(RESERVED).min(spare(&band));
        band.put_beside(GAP, table.wide(*wide, share));
    }
    grid.put_below(1, table.with_walls(band));
    grid.put_below(0, table.legend(nodes, &left_out));
    grid
}

/// The nodes that have a row, in order. If not all fit, these come first: the focus, the wanted ones, one node of each
/// status, and those with a rare status.
fn visible(
    nodes: &[Rc<NodeFigure>],
    layout: &Layout<'_>,
    wanted: &[NodeId],
) -> Vec<Rc<NodeFigure>> {
    let (page, mut rows) = (layout.height.saturating_sub(2).max(1), nodes.to_vec());
    if nodes.len() <= page + 1 {
        return rows;
    }
    let mut alike: BTreeMap<&Cell, (NodeId, usize)> = BTreeMap::new();
    for node in nodes {
        alike.entry(&node.status).or_insert((node.id, 0)).1 += 1;
    }
    rows.sort_by_cached_key(|node| {
        let (first, count) = alike[&node.status];
        let is_calm = node.sketch.columns.iter().all(|(_, cell)| cell.tone != Tone::Bad);
        (
            layout.focus != Some(node.id),
            !wanted.contains(&node.id),
            first != node.id,
            count,
            is_calm,
        )
    });
    rows.truncate(page);
    rows.sort_by_key(|node| node.id);
    rows
}

/// Each item once, in the order of first appearance.
fn distinct<T: PartialEq>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut seen = vec![];
    for item in items {
        if !seen.contains(&item) {
            seen.push(item);
        }
    }
    seen
}

impl Table<'_> {
    fn name_of(&self, id: NodeId) -> String {
        self.all
            .get(id.index())
            .and_then(|node| node.sketch.name.clone())
            .unwrap_or_else(|| id.to_string())
    }

    fn names(&self) -> Grid {
        let mut grid = Grid::default();
        for (node, y) in self.rows.iter().zip(1..) {
            let name = format!("{:width$}", node.name(), width = self.name_width);
            grid.put(y, Span { node: Some(node.id), ..Span::heading(0, name) });
        }
        grid
    }

    /// The names with the columns that fit into `width`, and the headings of the others.
    fn fitting_columns(&self, width: usize) -> (Grid, Vec<&str>) {
        let mut band = self.names();
        let mut columns = self.columns();
        columns.sort_by_key(|(heading, _)| {
            self.emphasis.last_columns.iter().position(|it| it == heading)
        });
        let needed: usize = columns.iter().map(|(_, column)| GAP + column.width()).sum();
        // On a narrow screen, the columns move together to make room for sides, clocks and timers.
        let is_tight =
            self.has_sides() || self.emphasis.has_captions && band.width() + needed > width;
        let gap = if is_tight && self.layout.width < NARROW { 1 } else { GAP };

        let wanted = &self.emphasis.columns;
        let mut ranked: Vec<_> = columns.iter().collect();
        ranked.sort_by_key(|(heading, _)| {
            wanted.iter().position(|it| it == heading).unwrap_or(wanted.len())
        });
        let mut used = band.width();
        let mut left_out = vec![];
        for (heading, column) in ranked {
            if used + gap + column.width() <= width {
                used += gap + column.width();
            } else {
                left_out.push(*heading);
            }
        }
        for (heading, column) in columns {
            if !left_out.contains(&heading) {
                band.put_beside(gap, column);
            }
        }
        (band, left_out)
    }

    fn with_walls(&self, mut band: Grid) -> Grid {
        if !self.has_walls {
            return band;
        }
        let brick = if self.layout.is_ascii { "X" } else { "╳" };
        let wall = Span::new(0, Tone::Warning, brick.repeat(band.width()));
        let wall = Span { part: Emphasis::WALL.into(), ..wall };
        for place in (1..self.rows.len()).rev() {
            if self.rows[place].sketch.side != self.rows[place - 1].sketch.side {
                band.lines.insert(place + 1, vec![wall.clone()]);
            }
        }
        band
    }

    fn has_logs(&self) -> bool {
        matches!(self.wides().first(), Some(Wide::Strip(name)) if Logs::of(self, name).is_some())
    }

    /// The side, the role, the declared columns, and one column for each label of edges.
    fn columns(&self) -> Vec<(&str, Grid)> {
        let mut columns = vec![];
        if self.has_sides() {
            columns.push(self.column("side", NodeFigure::side));
        }
        if self.rows.iter().any(|node| !node.status.text.is_empty()) {
            columns.push(self.column("role", |node| Some(node.status.clone())));
        }
        let cells = self.rows.iter().flat_map(|node| &node.sketch.columns);
        for heading in distinct(cells.map(|(heading, _)| heading)) {
            columns.push(self.column(heading, |node| {
                let (_, cell) = node.sketch.columns.iter().find(|(title, _)| title == heading)?;
                Some(if node.is_down { Tone::Faint.on(&cell.text) } else { cell.clone() })
            }));
        }
        let edges = self.rows.iter().flat_map(|node| &node.sketch.edges);
        for label in distinct(edges.map(|(_, label)| label)) {
            columns.push(self.column(&label.text, |node| {
                let ends = node.sketch.edges.iter().filter(|(_, edge_label)| edge_label == label);
                Some(label.tone.on(Cell::list(ends.map(|(to, _)| self.name_of(*to))).text))
            }));
        }
        columns
    }

    fn column<'h>(
        &self,
        heading: &'h str,
        cell: impl Fn(&NodeFigure) -> Option<Cell>,
    ) -> (&'h str, Grid) {
        let width = CELL.min(self.layout.width / 2);
        let mut grid = Grid::default();
        grid.put(0, Span::heading(0, clipped(heading, width)));
        for (node, y) in self.rows.iter().zip(1..) {
            let Some(content) = cell(node) else { continue };
            let text = |node: &NodeFigure| cell(node).map(|cell| cell.text);
            grid.put(y, self.placed(Span::of(0, &content, width), node, heading, text));
        }
        (heading, grid)
    }

    /// Assigns a span to its node and part. It is marked if its `content` differs in the other figure.
    pub(super) fn placed<T: PartialEq>(
        &self,
        span: Span,
        node: &NodeFigure,
        part: &str,
        content: impl Fn(&NodeFigure) -> T,
    ) -> Span {
        let differs =
            |other: &NodeFigure| !std::ptr::eq(other, node) && content(other) != content(node);
        let is_changed = self.layout.other(node).is_some_and(differs);
        Span { is_changed, node: Some(node.id), part: part.to_string(), ..span }
    }

    fn wides(&self) -> Vec<Wide<'_>> {
        let strips = self.rows.iter().flat_map(|node| &node.sketch.strips);
        let strips = distinct(strips.map(|strip| strip.name.as_str())).into_iter().map(Wide::Strip);
        let matrix = self.rows.iter().find_map(|node| node.sketch.beliefs.as_ref());
        strips.chain(matrix.map(|(heading, _)| Wide::Matrix(heading))).collect()
    }

    fn wide(&self, wide: Wide<'_>, width: usize) -> Grid {
        match wide {
            Wide::Strip(name) => self.strips(name, width),
            Wide::Matrix(heading) => self.matrix(heading, width),
        }
    }

    fn has_sides(&self) -> bool {
        !self.has_walls && self.rows.iter().any(|node| node.sketch.side.is_some())
    }

    fn box_legend(&self) -> Option<&'static str> {
        self.rows.iter().find_map(|node| node.sketch.box_legend)
    }

    /// What each node believes about the others. If not all fit, columns with warnings come first.
    fn matrix(&self, heading: &str, width: usize) -> Grid {
        let mut about =
            distinct(self.rows.iter().flat_map(|node| beliefs(node)).map(|(id, _)| *id));
        let cells = |id| self.rows.iter().filter_map(move |node| belief(node, id));
        let is_calm = |id| cells(id).all(|cell| !matches!(cell.tone, Tone::Warning | Tone::Bad));
        about.sort_by_cached_key(|id| (is_calm(*id), *id));
        let title = Span::heading(0, clipped(heading, width / 2));
        let mut x = title.end() + 1;
        let mut left = (width + 1).saturating_sub(x);
        let sized = |id: NodeId| {
            let widest = cells(id).map(|cell| cell.text.width()).max().unwrap_or(0);
            let inner = widest.min(BOX).max(self.name_of(id).len());
            left = left.checked_sub(inner + 1)?;
            Some((id, inner))
        };
        let mut shown: Vec<(NodeId, usize)> = about.iter().copied().map_while(sized).collect();
        shown.sort_unstable();
        let mut grid = Grid::default();
        grid.put(0, title);
        if shown.len() < about.len() {
            let more = format!("+{} more", about.len() - shown.len());
            grid.put(1, Span::new(0, Tone::Faint, clipped(&more, x - 1)));
        }
        for (id, inner) in shown {
            grid.put(0, Span::new(x, Tone::Faint, self.name_of(id)));
            for (node, y) in self.rows.iter().zip(1..) {
                let Some(cell) = belief(node, id) else { continue };
                let tone = if node.is_down { Tone::Faint } else { cell.tone };
                let span = Span { tone, ..Span::of(x, cell, inner) };
                grid.put(y, self.placed(span, node, heading, |node| belief(node, id).cloned()));
            }
            x += inner + 1;
        }
        grid
    }

    /// The words that the nodes have for their stages, or else those of a log for the stages in use.
    fn stages(&self) -> Vec<(Stage, &'static str)> {
        let declared = distinct(self.rows.iter().flat_map(|node| &node.sketch.legend).copied());
        let strips = self.rows.iter().flat_map(|node| &node.sketch.strips);
        let stages = strips.flat_map(|strip| strip.slots.iter().flatten()).map(|slot| slot.stage);
        let mut stages = distinct([Stage::Accepted].into_iter().chain(stages));
        if !declared.is_empty() || stages.len() == 1 {
            return declared;
        }
        stages.sort_unstable();
        stages.into_iter().map(|stage| (stage, border(stage).2)).collect()
    }

    /// Says how many nodes and which columns have no room, and explains the borders of boxes.
    fn legend(&self, nodes: usize, left_out: &[&str]) -> Grid {
        let mut grid = Grid::default();
        if self.rows.len() < nodes {
            grid.put(0, Span::new(0, Tone::Faint, format!("{} of {nodes} nodes", self.rows.len())));
        }
        if !left_out.is_empty() {
            let (x, text) =
                (grid.width() + 2 * GAP, format!("no room for {}", left_out.join(", ")));
            if x < self.layout.width {
                grid.put(0, Span::new(x, Tone::Faint, clipped(&text, self.layout.width - x)));
            }
        }
        for (stage, words) in &self.stages() {
            let x = grid.width() + 2 * GAP;
            let words = Span::new(x + 4, Tone::Faint, clipped(words, CELL));
            if words.end() <= self.layout.width {
                grid.put(0, boxed(x, &Slot::new(' ', Tone::Faint, *stage), 1));
                grid.put(0, words);
            }
        }
        if let Some(words) = self.box_legend() {
            let words = Span::new(grid.width() + 2 * GAP, Tone::Faint, clipped(words, CELL));
            if words.end() <= self.layout.width {
                grid.put(0, words);
            }
        }
        grid
    }
}

fn beliefs(node: &NodeFigure) -> &[(NodeId, Cell)] {
    node.sketch.beliefs.as_ref().map_or(&[], |(_, about)| about)
}

fn belief(node: &NodeFigure, about: NodeId) -> Option<&Cell> {
    beliefs(node).iter().find(|(id, _)| *id == about).map(|(_, cell)| cell)
}
