//! The figure of a world: the [sketches](orrery_sim::figure) of its nodes, laid out on a grid of characters. Terminals
//! print the grid, and exports draw it as shapes.
//!
//! A figure has up to four *forms*. This file decides which of them get room:
//!
//! - the *table* has one row for each node;
//! - the *crowd* has one dot for each node, and stands in for a table that would be too long;
//! - the *circle* is a ring of positions, or a graph of edges;
//! - the *chart* is one curve over time.
//!
//! The table and the crowd come first. The circle stands beside or below them, and the chart gets the width that is left.

mod annotate;
pub(crate) mod chart;
pub(crate) mod circle;
mod circle_text;
mod columns;
mod crowd;
mod curves;
pub(super) mod derived;
mod folded;
mod grid;
mod legend;
mod matrix;
mod sampler;
mod strips;
mod table;
mod unrolled;

use std::rc::Rc;

use orrery_run::notation::Notation;
use orrery_run::support::panics;
use orrery_sim::erased::AnyNode;
use orrery_sim::figure::{Cell, Path, Sketch, Tone};
use orrery_sim::groups::Groups;
use orrery_sim::{Node, NodeId, Value, World};

use crate::events::snapshot::{NodeView, SHOWN, WorldView};

pub use chart::{Chart, columns, decimal, range, scaled, seconds};
pub use circle::{Circle, RADIUS, point};
pub use curves::{Curve, Point};
pub use grid::{Grid, Shape, Span};
pub(crate) use sampler::Sampler;

/// More nodes than this are drawn as a crowd, even if their protocol declares none.
const CROWDED: usize = 32;
/// With this many nodes, a ring says more than the last columns of the table, which make room for it.
const MIN_NODES_FOR_RING: usize = 6;
/// The most lines of a table beside or below a crowd: 16 rows, the headings and the legend.
const MAX_CROWD_TABLE_HEIGHT: usize = 18;
/// The percentage of the width that a ring takes from the table, if its nodes have only their names.
const RING_SHARE: usize = 45;
/// The same if they have badges, as in `n3:139`.
const RING_SHARE_WITH_BADGES: usize = 55;
/// The columns between two forms that stand side by side.
const GAP: usize = 3;

/// All nodes of a world at one moment. Copies share the nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Figure {
    /// The nodes, `n1` first.
    pub nodes: Vec<Rc<NodeFigure>>,
}

/// One node of a figure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeFigure {
    /// Its id.
    pub id: NodeId,
    /// Whether it crashed and has not restarted.
    pub is_down: bool,
    /// Its role, and whether it is down or paused.
    pub status: Cell,
    /// Its state. A node that is down shows its state before the crash.
    pub sketch: Sketch,
}

/// How a figure is laid out.
#[derive(Clone, Copy, Debug, Default)]
pub struct Layout<'a> {
    /// The number of columns.
    pub width: usize,
    /// The number of lines. A wide table continues below them.
    pub height: usize,
    /// Whether only ASCII may be used.
    pub is_ascii: bool,
    /// Differences from this figure are marked.
    pub against: Option<&'a Figure>,
    /// The node that stays visible if not all fit.
    pub focus: Option<NodeId>,
    /// The chart beside the figure.
    pub chart: Option<Chart<'a>>,
}

/// What a figure must show, if it has no room for everything.
#[doc(hidden)]
#[derive(Clone, Debug, Default)]
pub struct Emphasis {
    /// The nodes that keep their rows.
    pub nodes: Vec<NodeId>,
    /// The headings of the columns that get their room first.
    pub columns: Vec<String>,
    /// The headings of the columns that stand last, in this order.
    pub last_columns: &'static [&'static str],
    /// The numbers of the boxes that are not folded.
    pub boxes: Vec<u64>,
    /// Whether the figure may spend lines on the wall of a partition and on the first difference of logs.
    pub has_captions: bool,
}

impl Emphasis {
    /// The [part](Span::part) of the only span in the line of a wall.
    pub const WALL: &str = "wall";
}

impl Layout<'_> {
    /// The same node in the figure that this one is compared with.
    fn other(&self, node: &NodeFigure) -> Option<&NodeFigure> {
        self.against?.nodes.get(node.id.index()).map(Rc::as_ref)
    }
}

impl NodeFigure {
    /// Its side of a partition: `A`, `B`, and so on.
    pub fn side(&self) -> Option<Cell> {
        let number = self.sketch.side?;
        let tone = Tone::Series(number + 2);
        let letter = ('A'..='Z').zip(1..).find(|(_, rank)| *rank == number);
        Some(letter.map_or_else(|| tone.on(number), |(letter, _)| tone.on(letter)))
    }

    /// A node of a world that is tracing.
    pub(crate) fn of(world: &World<AnyNode>, id: NodeId, notation: Notation) -> Self {
        let derived = |node: &AnyNode| {
            let source = derived::Source {
                state: &Value::brief(node, SHOWN),
                whole_state: &|| Some(Value::of(node)),
                epoch: node.epoch(),
                has_kind: !node.role().is_empty() || world.groups().of(id).is_some(),
                notation,
            };
            source.sketch()
        };
        let sketch =
            world.last_state(id).map(|node| declared(node).unwrap_or_else(|| derived(node)));
        let is_down = world.node(id).is_none() && world.incarnation(id) > 0;
        let status = status(world.node(id).map_or("", Node::role), is_down, world.is_paused(id));
        let mut node = Self { id, is_down, status, sketch: sketch.unwrap_or_default() };
        node.use_names(world.groups());
        node
    }

    /// Its name in its group, or else its id.
    pub fn name(&self) -> String {
        self.sketch.name.clone().unwrap_or_else(|| self.id.to_string())
    }

    /// Calls the nodes of groups by their names, also in its cells.
    pub(crate) fn use_names(&mut self, groups: &Groups) {
        let Some(group) = groups.of(self.id) else { return };
        let sketch = &mut self.sketch;
        sketch.group = Some(group.name.clone());
        sketch.name = Some(groups.name_of(self.id));
        let slots = sketch.strips.iter_mut().flat_map(|strip| strip.slots.iter_mut().flatten());
        let columns = sketch.columns.iter_mut().map(|(_, cell)| cell);
        for cell in columns.chain(slots.map(|slot| &mut slot.cell)) {
            cell.text = groups.with_names(&cell.text).into();
        }
    }

    /// A node of a view, with the default sketch.
    fn of_view(node: &NodeView) -> Self {
        let is_down = !node.is_up && node.incarnation > 0;
        let source = derived::Source {
            state: &node.state,
            whole_state: &|| None,
            epoch: node.epoch,
            has_kind: !node.role.is_empty(),
            notation: Notation::RUST,
        };
        let sketch = source.sketch();
        Self { id: node.id, is_down, status: status(&node.role, is_down, node.is_paused), sketch }
    }
}

/// The sketch that a node declares. A mistake in it shows in the figure, and does not end the program.
pub(crate) fn declared(node: &impl Node) -> Option<Sketch> {
    let failed = |why| Some(Sketch::new().column("sketch panicked", Tone::Bad.on(why)));
    panics::catch(|| node.sketch()).unwrap_or_else(failed)
}

fn status(role: &str, is_down: bool, is_paused: bool) -> Cell {
    if is_down {
        Tone::Bad.on("down")
    } else if is_paused {
        Tone::Warning.on(format!("paused {role}").trim_end())
    } else if crate::events::marks::leads(role) {
        Tone::Good.on(role)
    } else {
        role.into()
    }
}

/// The width that is free for a further form beside `grid`.
fn spare_width(grid: &Grid, layout: &Layout<'_>) -> usize {
    layout.width.saturating_sub(grid.width() + GAP)
}

impl Figure {
    /// The figure of a world that is tracing.
    pub(crate) fn of(world: &World<AnyNode>, notation: Notation) -> Self {
        let nodes =
            NodeId::all(world.node_count()).map(|id| Rc::new(NodeFigure::of(world, id, notation)));
        Self { nodes: nodes.collect() }
    }

    /// The default figure of a view: plain fields as columns, and sequences as strips.
    pub(crate) fn of_view(view: &WorldView) -> Self {
        let nodes = view.nodes.iter().map(|node| Rc::new(NodeFigure::of_view(node)));
        Self { nodes: nodes.collect() }
    }

    pub(crate) fn with_names(mut self, groups: &Groups) -> Self {
        for node in &mut self.nodes {
            Rc::make_mut(node).use_names(groups);
        }
        self
    }

    /// Whether the nodes are drawn as dots.
    pub fn is_crowd(&self) -> bool {
        self.nodes.len() > CROWDED || self.nodes.iter().any(|node| node.sketch.dot.is_some())
    }

    /// The target of the path, and the marks that nodes which are up have on the ring.
    pub fn marks(&self) -> impl Iterator<Item = &(u32, Cell)> {
        let target = self.path().and_then(|(_, path)| path.target.as_ref());
        let up = self.nodes.iter().filter(|node| !node.is_down);
        target.into_iter().chain(up.flat_map(|node| &node.sketch.marks))
    }

    /// The path that the ring shows, and the node at which it begins.
    pub fn path(&self) -> Option<(NodeId, &Path)> {
        let up = self.nodes.iter().filter(|node| !node.is_down);
        let paths = up.filter_map(|node| Some((node.id, node.sketch.path.as_ref()?)));
        paths.max_by_key(|(_, path)| path.rank)
    }

    /// The whole figure. Its ring or graph and its chart are left out if there is no room for them.
    pub fn grid(&self, layout: &Layout<'_>) -> Grid {
        self.grid_with(layout, &[])
    }

    /// Like [`grid`](Self::grid). If not all nodes have a row, the `wanted` ones do.
    pub(crate) fn grid_with(&self, layout: &Layout<'_>, wanted: &[NodeId]) -> Grid {
        self.emphasized(layout, &Emphasis { nodes: wanted.to_vec(), ..Emphasis::default() })
    }

    /// Like [`grid`](Self::grid), with the `wanted` parts.
    #[doc(hidden)]
    pub fn emphasized(&self, layout: &Layout<'_>, wanted: &Emphasis) -> Grid {
        let mut grid = self.rows(layout, wanted);
        // A graph in characters is a cloud of dots. The table lists its edges.
        if let Some(circle) = Circle::of(self).filter(|circle| circle.is_ring) {
            if let Some(both) = self.with_circle_in_spare_room(&grid, &circle, layout) {
                grid = both;
            } else if self.nodes.len() >= MIN_NODES_FOR_RING {
                if layout.width < table::NARROW
                    && let Some(line) = unrolled::grid(self, layout, &wanted.nodes)
                {
                    return line;
                }
                grid = self.narrow_rows_with_ring(&circle, layout, wanted).unwrap_or(grid);
            }
        }
        let spare = spare_width(&grid, layout);
        if let Some(chart) = layout.chart
            && spare >= chart::NARROWEST
        {
            let width = spare.min((layout.width / 3).max(chart::NARROWEST));
            let height = grid.height().max(chart::LOWEST).min(layout.height);
            // At the right edge, the chart stays in place while the other forms grow.
            grid.put_beside(GAP + spare - width, chart.grid(width, height, layout.is_ascii));
        }
        grid
    }

    /// The `rows` with the circle beside them, or else below them. `None` if neither place has room.
    fn with_circle_in_spare_room(
        &self,
        rows: &Grid,
        circle: &Circle<'_>,
        layout: &Layout<'_>,
    ) -> Option<Grid> {
        let width = spare_width(rows, layout).saturating_sub(self.chart_width(layout));
        let mut grid = rows.clone();
        if let Some(beside) = circle.grid(self, &Layout { width, ..*layout }) {
            grid.put_beside(GAP, beside);
        } else {
            let height = layout.height.saturating_sub(rows.height() + 1);
            let below = circle.grid(self, &Layout { width: rows.width(), height, ..*layout })?;
            grid.put_below(1, below);
        }
        Some(grid)
    }

    /// The ring in its share of the width, and the rows in the rest. `None` if the ring has no room.
    fn narrow_rows_with_ring(
        &self,
        circle: &Circle<'_>,
        layout: &Layout<'_>,
        wanted: &Emphasis,
    ) -> Option<Grid> {
        let has_badges = self.nodes.iter().any(|node| node.sketch.badge.is_some());
        let share = if has_badges { RING_SHARE_WITH_BADGES } else { RING_SHARE };
        let ring_width = layout.width * share / 100;
        let ring = circle.grid(self, &Layout { width: ring_width, ..*layout })?;
        let width = layout.width.saturating_sub(ring_width + GAP);
        let mut grid = self.rows(&Layout { width, chart: None, ..*layout }, wanted);
        grid.put_beside(GAP + width.saturating_sub(grid.width()), ring);
        Some(grid)
    }

    /// The width that is kept free for the chart. Only a crowd without a whole table needs one.
    fn chart_width(&self, layout: &Layout<'_>) -> usize {
        let has_chart = layout.chart.is_some() && layout.width >= 2 * chart::NARROWEST;
        let is_needed = has_chart && !self.fits_table(layout) && self.is_crowd();
        if is_needed { GAP + (layout.width / 4).max(chart::NARROWEST) } else { 0 }
    }

    /// Whether the table has room for all nodes, below a crowd of one line.
    fn fits_table(&self, layout: &Layout<'_>) -> bool {
        self.nodes.len() + 2 <= layout.height.min(MAX_CROWD_TABLE_HEIGHT)
    }

    /// The crowd and the table, without ring and chart.
    pub fn nodes_grid(&self, layout: &Layout<'_>) -> Grid {
        self.rows(layout, &Emphasis::default())
    }

    /// A table alone, a table above the counts of its crowd, or a crowd above the table of a few of its nodes.
    fn rows(&self, layout: &Layout<'_>, wanted: &Emphasis) -> Grid {
        if !self.is_crowd() {
            return table::grid(self, layout, wanted);
        }
        if self.fits_table(layout) {
            let mut grid = table::grid(self, layout, wanted);
            // The walls already show the sides, so dots would add nothing.
            let free =
                if wanted.has_captions { 0 } else { layout.height.saturating_sub(grid.height()) };
            grid.put_below(0, crowd::summary(self, layout, free));
            return grid;
        }
        let width = layout.width - self.chart_width(layout);
        let mut grid = crowd::grid(self, &Layout { width, ..*layout });
        let height = layout.height.saturating_sub(grid.height() + 1).min(MAX_CROWD_TABLE_HEIGHT);
        // A few rows say nothing about a large crowd, and a class cannot read them.
        let is_wanted = !wanted.has_captions || self.nodes.len() <= CROWDED;
        if height >= table::MIN_HEIGHT && is_wanted {
            grid.put_below(1, table::grid(self, &Layout { width, height, ..*layout }, wanted));
        }
        grid
    }

    /// The figure as plain text, for stories. A crowd has the first of the `curves` beside it.
    pub fn text(&self, curves: &[Curve]) -> Vec<String> {
        self.text_within(curves, usize::MAX)
    }

    /// The [text](Self::text) in at most `width` columns.
    pub(crate) fn text_within(&self, curves: &[Curve], width: usize) -> Vec<String> {
        let chart = curves.first().filter(|_| self.is_crowd()).map(Chart::whole);
        // A thousand dots fit.
        let height = (self.nodes.len() / 60 + 1).clamp(10, 17);
        let layout =
            Layout { width: width.min(96), height, is_ascii: true, chart, ..Layout::default() };
        if self.nodes.iter().all(|node| node.sketch == Sketch::new()) {
            return vec![];
        }
        self.grid(&layout).text()
    }
}
