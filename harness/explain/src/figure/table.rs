//! The table of a figure, with one row for each node.
//!
//! A row has the node's name, its [columns](super::columns), and its *wide parts*, which show as much as their width allows: rows of
//! boxes ([strips](super::strips)) and the [matrix](super::matrix) of beliefs. A [legend](super::legend) follows the rows.
//!
//! ```text
//!     role      term  log  1  2
//! n1  leader    2         [1](2)
//! n2  follower  2         [1]
//!     ( ) accepted    [ ] committed and applied
//! ```
//!
//! The first wide part reserves some room, the columns take what they need of the rest, and the wide parts share what is left. A wide
//! part that finds no room begins a new *band*, which repeats the names below the first one.

use std::collections::BTreeMap;
use std::rc::Rc;

use orrery_sim::NodeId;
use orrery_sim::figure::{Cell, Tone};

use super::columns::Room;
use super::folded::Logs;
use super::grid::{Grid, Span};
use super::{Emphasis, Figure, Layout, NodeFigure};

/// The fewest lines that are worth a table.
pub(super) const MIN_HEIGHT: usize = 5;
/// The space between two parts of a row.
pub(super) const GAP: usize = 2;
/// The widest content of a box, and the widest cell of the matrix.
pub(super) const MAX_BOX_WIDTH: usize = 10;
/// The width that the first wide part keeps, however many columns there are.
const RESERVED: usize = 36;
/// The same for a strip that can do with less: its details give way, or its logs fold.
const RESERVED_IF_FLEXIBLE: usize = 24;
/// The width that folded logs keep against emphasized columns. It has room for `log [..19](2)`.
const RESERVED_IF_FOLDED: usize = 13;
/// A table of less than this width is narrow.
pub(super) const NARROW: usize = 90;

/// The rows of one group of nodes.
pub(super) struct Table<'a> {
    /// The nodes that have a row.
    pub(super) rows: &'a [Rc<NodeFigure>],
    /// The nodes of the whole figure.
    all_nodes: &'a [Rc<NodeFigure>],
    /// The least width of a name, so that the tables of all groups begin alike.
    name_width: usize,
    pub(super) layout: &'a Layout<'a>,
    pub(super) emphasis: &'a Emphasis,
    /// Whether the rows are sorted by their sides of a partition, with a line of bricks between the sides.
    pub(super) has_walls: bool,
}

/// A part that shows as much as its width allows, with its heading.
#[derive(Clone, Copy)]
enum WidePart<'a> {
    Strip(&'a str),
    Matrix(&'a str),
}

/// The tables of all groups, one below the other. Each group has other fields, and so a table of its own.
pub(super) fn grid(figure: &Figure, layout: &Layout<'_>, emphasis: &Emphasis) -> Grid {
    let names = figure.nodes.iter().filter_map(|node| node.sketch.name.as_ref());
    let name_width = names.map(String::len).max();
    let has_groups = name_width.is_some();
    let mut grid = Grid::default();
    for group in figure.nodes.chunk_by(|one, next| one.sketch.group == next.sketch.group) {
        let mut rows = visible_nodes(group, layout, &emphasis.nodes);
        let sides = distinct(rows.iter().map(|node| node.sketch.side)).len();
        // The headings take one line, and the walls one less than there are sides.
        let have_walls_room = rows.len() + sides <= layout.height;
        let has_walls = emphasis.has_captions && !has_groups && sides > 1 && have_walls_room;
        if has_walls {
            rows.sort_by_key(|node| node.sketch.side);
        }
        let table = Table {
            rows: &rows,
            all_nodes: &figure.nodes,
            name_width: name_width.unwrap_or(0),
            layout,
            emphasis,
            has_walls,
        };
        let mut part = table.grid(group.len());
        let has_no_headings = part.lines.first().is_some_and(Vec::is_empty);
        if has_groups && has_no_headings {
            part.lines.remove(0);
            for y in 0..rows.len() {
                part.put(y, Span::new(table.name_width + GAP, Tone::Faint, "(no state)"));
            }
        }
        grid.put_below(0, part);
    }
    grid
}

/// The claim of a node to a row. The fields count in their order, and a lower value wins.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Claim {
    /// Whether the text on the screen is about this node.
    interest: Interest,
    /// Whether an earlier node has the same status. Each status gets one row before any gets two.
    repeats_status: bool,
    nodes_with_status: usize,
    /// Whether none of its cells shows trouble.
    is_calm: bool,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Interest {
    Focused,
    Wanted,
    None,
}

/// The nodes that get a row, in order. Of 30 servers in ten lines, these are the leader, the two that are down, and five followers.
fn visible_nodes(
    nodes: &[Rc<NodeFigure>],
    layout: &Layout<'_>,
    wanted: &[NodeId],
) -> Vec<Rc<NodeFigure>> {
    // The headings take one line, and the legend another. A single further node gets the line of the legend.
    let max_rows = layout.height.saturating_sub(2).max(1);
    let mut rows = nodes.to_vec();
    if nodes.len() <= max_rows + 1 {
        return rows;
    }
    let mut by_status: BTreeMap<&Cell, Vec<NodeId>> = BTreeMap::new();
    for node in nodes {
        by_status.entry(&node.status).or_default().push(node.id);
    }
    rows.sort_by_cached_key(|node| {
        let alike = &by_status[&node.status];
        let interest = if layout.focus == Some(node.id) {
            Interest::Focused
        } else if wanted.contains(&node.id) {
            Interest::Wanted
        } else {
            Interest::None
        };
        Claim {
            interest,
            repeats_status: alike[0] != node.id,
            nodes_with_status: alike.len(),
            is_calm: node.sketch.columns.iter().all(|(_, cell)| cell.tone != Tone::Bad),
        }
    });
    rows.truncate(max_rows);
    rows.sort_by_key(|node| node.id);
    rows
}

/// Each item once, in the order of first appearance.
pub(super) fn distinct<T: PartialEq>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut seen = vec![];
    for item in items {
        if !seen.contains(&item) {
            seen.push(item);
        }
    }
    seen
}

impl Table<'_> {
    /// The bands and the legend, for a group of `group_size` nodes.
    fn grid(&self, group_size: usize) -> Grid {
        let width = self.layout.width;
        let wide_parts = self.wide_parts();
        let fitted = self.fit_columns(self.room_for_columns());
        let spare = |band: &Grid| width.saturating_sub(band.width() + GAP);

        let mut band = fitted.band;
        let mut grid = Grid::default();
        for (index, part) in wide_parts.iter().enumerate() {
            if index > 0 && spare(&band) < self.draw(*part, RESERVED).width() {
                let full_band = std::mem::replace(&mut band, self.names());
                grid.put_below(1, self.with_walls(full_band));
            }
            let even_share = spare(&band) / (wide_parts.len() - index);
            let share = even_share.max(RESERVED).min(spare(&band));
            band.put_beside(GAP, self.draw(*part, share));
        }
        grid.put_below(1, self.with_walls(band));
        grid.put_below(0, self.legend(group_size, &fitted.left_out));
        grid
    }

    /// The width that the first wide part leaves to the columns. A short log reserves only what it needs.
    fn room_for_columns(&self) -> Room {
        let width = self.layout.width;
        let Some(first) = self.wide_parts().first().copied() else {
            return Room { for_any: width, for_emphasized: width };
        };
        let can_fold = self.emphasis.has_captions
            && matches!(first, WidePart::Strip(name) if Logs::of(self, name).is_some());
        let is_flexible = can_fold || self.box_legend().is_some();
        let limit = if is_flexible { RESERVED_IF_FLEXIBLE } else { RESERVED };
        let reserved = self.draw(first, limit.min(width / 2)).width();
        let least_reserved = if can_fold { reserved.min(RESERVED_IF_FOLDED) } else { reserved };
        Room {
            for_any: width.saturating_sub(GAP + reserved),
            for_emphasized: width.saturating_sub(GAP + least_reserved),
        }
    }

    /// The strips in the order of their first appearance, and then the matrix.
    fn wide_parts(&self) -> Vec<WidePart<'_>> {
        let strips = self.rows.iter().flat_map(|node| &node.sketch.strips);
        let names = distinct(strips.map(|strip| strip.name.as_str()));
        let mut parts: Vec<_> = names.into_iter().map(WidePart::Strip).collect();
        if let Some((heading, _)) = self.rows.iter().find_map(|node| node.sketch.beliefs.as_ref()) {
            parts.push(WidePart::Matrix(heading));
        }
        parts
    }

    fn draw(&self, part: WidePart<'_>, width: usize) -> Grid {
        match part {
            WidePart::Strip(name) => self.strips(name, width),
            WidePart::Matrix(heading) => self.matrix(heading, width),
        }
    }

    /// The name of any node of the figure, also of one in another group.
    pub(super) fn name_of(&self, id: NodeId) -> String {
        let name = self.all_nodes.get(id.index()).and_then(|node| node.sketch.name.clone());
        name.unwrap_or_else(|| id.to_string())
    }

    /// The beginning of a band: the name of each row, below the empty line for the headings.
    pub(super) fn names(&self) -> Grid {
        let mut grid = Grid::default();
        for (node, y) in self.rows.iter().zip(1..) {
            let name = format!("{:width$}", node.name(), width = self.name_width);
            grid.put(y, Span { node: Some(node.id), ..Span::heading(0, name) });
        }
        grid
    }

    /// Inserts a wall between the rows of different sides, if the table has walls.
    fn with_walls(&self, mut band: Grid) -> Grid {
        if !self.has_walls {
            return band;
        }
        let brick = if self.layout.is_ascii { "X" } else { "╳" };
        let wall = Span::new(0, Tone::Warning, brick.repeat(band.width()));
        let wall = Span { part: Emphasis::WALL.into(), ..wall };
        for index in (1..self.rows.len()).rev() {
            if self.rows[index].sketch.side != self.rows[index - 1].sketch.side {
                // The headings are line 0, so the row with this index is one line lower.
                band.lines.insert(index + 1, vec![wall.clone()]);
            }
        }
        band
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
}
