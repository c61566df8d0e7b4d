//! A ring as one line of nodes, for a screen on which a circle is illegible. Each hop of the path is an arrow below it.

use orrery_sim::NodeId;
use orrery_sim::figure::{Cell, Tone};

use super::grid::{Grid, Span, clipped};
use super::{Emphasis, Figure, Layout, NodeFigure, crowd, table};

/// The columns for the headings of the lines.
const LEFT: usize = 6;
/// The widest cell that gets a line above the names.
const CELL: usize = 3;
/// The lines that are kept for hops, so that the table below them seldom moves.
const HOPS: usize = 3;

/// The nodes in the order of the ring, each with its first column.
type Places<'a> = Vec<(usize, &'a NodeFigure)>;

/// The line with the path, and below it as much of the table as fits. `None` if the line has no room, or if a node on the ring
/// lacks a badge or has several positions.
pub(super) fn grid(figure: &Figure, layout: &Layout<'_>, wanted: &[NodeId]) -> Option<Grid> {
    let (mut grid, places) = line(figure)?;
    if grid.width() >= layout.width || grid.height() > layout.height {
        return None;
    }
    put_cells(&mut grid, &places, layout);
    // The arrows must point at the names.
    grid.lines.rotate_left(2);
    let top = grid.height();
    let mut wanted = wanted.to_vec();
    if let Some((mut from, path)) = figure.path() {
        let column = |id| places.iter().find(|(_, node)| node.id == id).map(|(x, _)| *x);
        wanted.push(from);
        for (to, label) in &path.hops {
            if let Some(ends) = column(from).zip(column(*to))
                && grid.height() + 1 < layout.height
            {
                grid.lines.push(hop(ends, label, layout.is_ascii));
            }
            from = *to;
            wanted.push(from);
        }
        grid.put(grid.height(), Span::new(0, Tone::Plain, clipped(&path.caption, layout.width)));
    }
    let used = grid.height().max(top + HOPS + 1) + 1;
    let height = layout.height.saturating_sub(used);
    if height >= table::MIN_HEIGHT {
        let wanted = Emphasis { nodes: wanted, ..Emphasis::default() };
        let rows = table::grid(figure, &Layout { height, ..*layout }, &wanted);
        grid.put_below(used - grid.height(), rows);
    }
    Some(grid)
}

/// The badges with the path's target among them, and the names.
fn line(figure: &Figure) -> Option<(Grid, Places<'_>)> {
    let mut nodes = vec![];
    for node in &figure.nodes {
        match node.sketch.positions[..] {
            [] => {}
            [position] => nodes.push((position, node.sketch.badge?, &**node)),
            _ => return None,
        }
    }
    nodes.sort_by_key(|(position, badge, _)| (*position, *badge));
    let (_, (heading, _), _) = nodes.first()?;
    let mut grid = Grid::default();
    grid.put(0, Span::heading(0, clipped(heading, LEFT - 1)));
    grid.put(1, Span::heading(0, "node"));
    let mut target = figure.path().and_then(|(_, path)| path.target.as_ref());
    let mut places = vec![];
    let mut x = LEFT;
    for (position, (_, badge), node) in nodes {
        if let Some((_, label)) = target.take_if(|(at, _)| *at <= position) {
            grid.put(0, Span::of(x, label, 2 * LEFT));
            x = grid.width() + 1;
        }
        let tone = crowd::state(node).tone;
        grid.put(0, Span::new(x, tone, badge.to_string()));
        grid.put(1, Span { node: Some(node.id), tone, ..Span::heading(x, node.id.to_string()) });
        places.push((x, node));
        x = grid.width().max(x + CELL) + 1;
    }
    if let Some((_, label)) = target {
        grid.put(0, Span::of(x, label, 2 * LEFT));
    }
    Some((grid, places))
}

/// Adds a line for each column of the table that is narrow enough, and one for the number of keys.
fn put_cells(grid: &mut Grid, places: &Places<'_>, layout: &Layout<'_>) {
    let mut put = |heading: &str, cell: &dyn Fn(&NodeFigure) -> Option<Cell>| {
        let cells: Vec<_> = places.iter().filter_map(|(_, node)| cell(node)).collect();
        if heading.len() >= LEFT || cells.is_empty() || cells.iter().any(|it| it.text.len() > CELL)
        {
            return;
        }
        let mut spans = vec![Span::heading(0, clipped(heading, LEFT - 1))];
        for (x, node) in places {
            let is_changed = layout.other(node).is_some_and(|other| cell(other) != cell(node));
            let shown = if node.is_down { Tone::Bad.on('x') } else { Cell::or_dash(cell(node)) };
            let span = Span::of(*x, &shown, CELL);
            spans.push(Span { is_changed, node: Some(node.id), part: heading.into(), ..span });
        }
        grid.lines.push(spans);
    };
    let Some((_, first)) = places.first() else { return };
    for (heading, _) in &first.sketch.columns {
        if first.sketch.badge.is_none_or(|(badge, _)| badge != heading) {
            put(heading, &|node| {
                let column = node.sketch.columns.iter().find(|(title, _)| title == heading);
                column.map(|(_, cell)| cell.clone())
            });
        }
    }
    put("keys", &|node| Some(node.sketch.marks.len()).filter(|keys| *keys > 0).map(Cell::from));
}

/// An arrow between two columns. The hop without a label leads to the owner of the target.
fn hop((from, to): (usize, usize), label: &Cell, is_ascii: bool) -> Vec<Span> {
    let [start_right, start_left, wire, right, left] =
        if is_ascii { ["+", "+", "-", ">", "<"] } else { ["└", "┘", "─", "▶", "◀"] };
    let wire = wire.repeat(from.abs_diff(to).saturating_sub(1));
    let arrow = match from.cmp(&to) {
        std::cmp::Ordering::Less => [start_right, &wire, right].concat(),
        std::cmp::Ordering::Equal => String::from("*"),
        std::cmp::Ordering::Greater => [left, &wire, start_left].concat(),
    };
    let heading = if label.text.is_empty() { "owner" } else { &label.text };
    vec![Span::heading(0, clipped(heading, LEFT - 1)), Span::new(from.min(to), label.tone, arrow)]
}
