//! A ring as one line of nodes, for a screen on which a circle is illegible. Each hop of the path is an arrow below it.
//!
//! A node's *badge* is its number on the ring, and the *path* is the way of a request to the owner of its *target*:
//!
//! ```text
//! keys  2   -   1        3
//! id    12  90  139 222? 246
//! node  n4  n1  n3       n2
//! 1     +------->
//! owner         +-------->
//! ```

use orrery_sim::NodeId;
use orrery_sim::figure::{Cell, Tone};

use super::grid::{Grid, Span, clipped};
use super::{Emphasis, Figure, Layout, NodeFigure, crowd, table};

/// The columns for the headings of the lines.
const HEADING_WIDTH: usize = 6;
/// The widest cell that gets a line above the names.
const MAX_CELL_WIDTH: usize = 3;
/// The lines that are kept for hops, so that the table below them seldom moves.
const RESERVED_HOPS: usize = 3;

/// A node on the line.
struct Placed<'a> {
    /// The first column of its name.
    x: usize,
    node: &'a NodeFigure,
}

/// A node with its only position on the ring, and its badge.
struct OnRing<'a> {
    position: u32,
    badge_name: &'static str,
    badge: u64,
    node: &'a NodeFigure,
}

/// The line with the path, and below it as much of the table as fits. `None` if the line has no room, or if a node on the ring
/// lacks a badge or has several positions.
pub(super) fn grid(figure: &Figure, layout: &Layout<'_>, wanted: &[NodeId]) -> Option<Grid> {
    let (mut grid, placed) = line(figure)?;
    if grid.width() >= layout.width || grid.height() > layout.height {
        return None;
    }
    put_cells(&mut grid, &placed, layout);
    // The two lines of badges and names move below the cells, because the arrows must point at the names.
    grid.lines.rotate_left(2);
    let top = grid.height();
    let mut wanted = wanted.to_vec();
    if let Some((mut from, path)) = figure.path() {
        let column = |id| Some(placed.iter().find(|placed| placed.node.id == id)?.x);
        wanted.push(from);
        for (to, label) in &path.hops {
            if let Some(start) = column(from)
                && let Some(end) = column(*to)
                && grid.height() + 1 < layout.height
            {
                grid.lines.push(hop(start, end, label, layout.is_ascii));
            }
            from = *to;
            wanted.push(from);
        }
        grid.put(grid.height(), Span::new(0, Tone::Plain, clipped(&path.caption, layout.width)));
    }
    let used = grid.height().max(top + RESERVED_HOPS + 1) + 1;
    let height = layout.height.saturating_sub(used);
    if height >= table::MIN_HEIGHT {
        let wanted = Emphasis { nodes: wanted, ..Emphasis::default() };
        let rows = table::grid(figure, &Layout { height, ..*layout }, &wanted);
        grid.put_below(used - grid.height(), rows);
    }
    Some(grid)
}

/// The badges with the path's target among them, and the names.
fn line(figure: &Figure) -> Option<(Grid, Vec<Placed<'_>>)> {
    let mut nodes = vec![];
    for node in &figure.nodes {
        match node.sketch.positions[..] {
            [] => {}
            [position] => {
                let (badge_name, badge) = node.sketch.badge?;
                nodes.push(OnRing { position, badge_name, badge, node });
            }
            _ => return None,
        }
    }
    nodes.sort_by_key(|node| (node.position, node.badge_name, node.badge));
    let heading = nodes.first()?.badge_name;
    let mut grid = Grid::default();
    grid.put(0, Span::heading(0, clipped(heading, HEADING_WIDTH - 1)));
    grid.put(1, Span::heading(0, "node"));
    let mut target = figure.path().and_then(|(_, path)| path.target.as_ref());
    let mut placed = vec![];
    let mut x = HEADING_WIDTH;
    for OnRing { position, badge, node, .. } in nodes {
        if let Some((_, label)) = target.take_if(|(at, _)| *at <= position) {
            grid.put(0, Span::of(x, label, 2 * HEADING_WIDTH));
            x = grid.width() + 1;
        }
        let tone = crowd::state(node).tone;
        grid.put(0, Span::new(x, tone, badge.to_string()));
        grid.put(1, Span { node: Some(node.id), tone, ..Span::heading(x, node.id.to_string()) });
        placed.push(Placed { x, node });
        x = grid.width().max(x + MAX_CELL_WIDTH) + 1;
    }
    if let Some((_, label)) = target {
        grid.put(0, Span::of(x, label, 2 * HEADING_WIDTH));
    }
    Some((grid, placed))
}

/// Adds a line for each column of the table that is narrow enough, and one for the number of keys.
fn put_cells(grid: &mut Grid, placed: &[Placed<'_>], layout: &Layout<'_>) {
    let Some(first) = placed.first() else { return };
    let sketch = &first.node.sketch;
    for (heading, _) in &sketch.columns {
        let repeats_badge = sketch.badge.is_some_and(|(badge_name, _)| badge_name == heading);
        if !repeats_badge {
            grid.lines.extend(line_of_cells(heading, placed, layout, |node| {
                let column = node.sketch.columns.iter().find(|(own, _)| own == heading);
                column.map(|(_, cell)| cell.clone())
            }));
        }
    }
    grid.lines.extend(line_of_cells("keys", placed, layout, |node| {
        match node.sketch.marks.len() {
            0 => None,
            keys => Some(Cell::from(keys)),
        }
    }));
}

/// A heading, and one cell above each node. `None` if no node has a cell, or if a cell or the heading is too wide.
fn line_of_cells(
    heading: &str,
    placed: &[Placed<'_>],
    layout: &Layout<'_>,
    cell_of: impl Fn(&NodeFigure) -> Option<Cell>,
) -> Option<Vec<Span>> {
    let cells = placed.iter().filter_map(|placed| cell_of(placed.node));
    let widest = cells.map(|cell| cell.text.len()).max()?;
    if heading.len() >= HEADING_WIDTH || widest > MAX_CELL_WIDTH {
        return None;
    }
    let mut spans = vec![Span::heading(0, clipped(heading, HEADING_WIDTH - 1))];
    for &Placed { x, node } in placed {
        let is_changed = layout.other(node).is_some_and(|other| cell_of(other) != cell_of(node));
        let shown = if node.is_down { Tone::Bad.on('x') } else { Cell::or_dash(cell_of(node)) };
        let span = Span::of(x, &shown, MAX_CELL_WIDTH);
        spans.push(Span { is_changed, node: Some(node.id), part: heading.into(), ..span });
    }
    Some(spans)
}

/// An arrow between two columns. The hop without a label leads to the owner of the target.
fn hop(from: usize, to: usize, label: &Cell, is_ascii: bool) -> Vec<Span> {
    let [start_right, start_left, wire, right, left] =
        if is_ascii { ["+", "+", "-", ">", "<"] } else { ["└", "┘", "─", "▶", "◀"] };
    let wire = wire.repeat(from.abs_diff(to).saturating_sub(1));
    let arrow = match from.cmp(&to) {
        std::cmp::Ordering::Less => [start_right, &wire, right].concat(),
        std::cmp::Ordering::Equal => String::from("*"),
        std::cmp::Ordering::Greater => [left, &wire, start_left].concat(),
    };
    let heading = if label.text.is_empty() { "owner" } else { &label.text };
    vec![
        Span::heading(0, clipped(heading, HEADING_WIDTH - 1)),
        Span::new(from.min(to), label.tone, arrow),
    ]
}
