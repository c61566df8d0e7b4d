//! Nodes on a circle: at their positions on a ring, or evenly spaced with the edges of a graph.

use std::collections::BTreeMap;

use orrery_sim::NodeId;
use orrery_sim::figure::{Cell, TURN, Tone};

use super::grid::{Grid, Span, clipped};
use super::{Figure, Layout, crowd};

/// The radius in which [`point`] measures.
pub const RADIUS: i64 = 1_000;
/// The most nodes that a circle shows.
const NODES: usize = 128;
/// The most edges that characters can show. The table lists all.
const EDGES: usize = 24;
/// The fewest and the most lines of a circle made of characters.
const LINES: (usize, usize) = (7, 21);
/// The distances from the centre at which a mark looks for room, in percent of the radius.
const DEPTHS: [i64; 4] = [80, 62, 44, 30];
/// The most columns by which a name moves aside.
const SHIFT: usize = 4;

/// The largest radius in columns to which a low circle is stretched.
const FLATTEST: i64 = 15;
/// The spread at which all nodes are evenly spaced.
const EVEN: i64 = 8;

/// A ring or a graph.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Circle<'a> {
    /// Whether the protocol gave the positions.
    pub is_ring: bool,
    /// Each position with its node and the tone of that node.
    pub places: Vec<(u32, NodeId, Tone)>,
    /// The edges of nodes that are up: the positions of their start and their end, and their label.
    pub edges: Vec<(u32, u32, &'a Cell)>,
}

/// The point at a position, relative to the centre. `y` grows downwards.
pub fn point(position: u32) -> (i64, i64) {
    // Bhaskara's approximation of the sine is exact to 0.2 %, and needs only integers.
    let sine = |position: u32| {
        let half = i64::from(TURN / 2);
        let angle = i64::from(position % TURN);
        let product = angle % half * (half - angle % half);
        let sine = RADIUS * 16 * product / (5 * half * half - 4 * product);
        if angle < half { sine } else { -sine }
    };
    (sine(position), -sine(position % TURN + TURN / 4))
}

impl<'a> Circle<'a> {
    /// `None` if the figure has neither positions nor edges, or too many nodes.
    pub fn of(figure: &'a Figure) -> Option<Self> {
        let nodes = Some(&figure.nodes).filter(|nodes| nodes.len() <= NODES)?;
        let is_ring = nodes.iter().any(|node| !node.sketch.positions.is_empty())
            || figure.marks().next().is_some();
        let mut places = vec![];
        for (node, index) in nodes.iter().zip(0..) {
            let even = [index * TURN / nodes.len() as u32];
            let positions: &[u32] = if is_ring { &node.sketch.positions } else { &even };
            places.extend(positions.iter().map(|at| (*at, node.id, crowd::state(node).tone)));
        }
        let place = |id| places.iter().find(|(_, placed, _)| *placed == id).map(|(at, ..)| *at);
        let mut edges = vec![];
        for node in nodes.iter().filter(|node| !node.is_down) {
            let outgoing = node.sketch.edges.iter().filter(|(to, _)| *to != node.id);
            edges.extend(
                outgoing.filter_map(|(to, label)| Some((place(node.id)?, place(*to)?, label))),
            );
        }
        if let Some((mut from, path)) = figure.path() {
            for (to, label) in &path.hops {
                let ends = place(from).zip(place(*to)).filter(|_| from != *to);
                edges.extend(ends.map(|(start, end)| (start, end, label)));
                from = *to;
            }
        }
        places
            .retain(|(at, ..)| is_ring || edges.iter().any(|(from, to, _)| at == from || at == to));
        (is_ring || !edges.is_empty()).then_some(Self { is_ring, places, edges })
    }

    /// The circle in characters; `None` if it would not be legible in this room.
    pub(super) fn grid(&self, figure: &Figure, layout: &Layout<'_>) -> Option<Grid> {
        let path = figure.path().map(|(_, path)| path);
        let wanted = (self.places.len() + figure.marks().count() + 2).clamp(LINES.0, LINES.1);
        let height = layout.height.saturating_sub(path.iter().len());
        let lines = wanted.min(height).min(layout.width.saturating_sub(2) / 3);
        let has_edges = self.edges.len() <= EDGES;
        if lines < LINES.0 || !self.is_ring && (!has_edges || 2 * lines < self.places.len()) {
            return None;
        }
        let radius = (lines as u64 - 1).cast_signed() / 2;
        let frame = self.frame(radius, layout.width)?;
        let (frame, mut spans) =
            self.with_badges(figure, &frame, layout.width).unwrap_or_else(|| {
                let names = self.names(figure, &frame);
                (frame, names)
            });
        frame.put_marks(&mut spans, figure);
        let cell = |point| frame.cell(point);
        let dot = if layout.is_ascii { '.' } else { '·' };
        let mut signs: BTreeMap<(usize, usize), (Tone, char)> = BTreeMap::new();
        for position in (0..TURN).step_by(100).filter(|_| self.is_ring) {
            signs.insert(cell(point(position)), (Tone::Faint, dot));
        }
        let (mut heads, dot) = (vec![], if path.is_some() { '*' } else { dot });
        for (from, to, label) in self.edges.iter().filter(|_| has_edges) {
            let ((x, y), (to_x, to_y)) = (frame.point(*from), frame.point(*to));
            let along = |step: i64| cell((x + (to_x - x) * step / 24, y + (to_y - y) * step / 24));
            signs.extend((0..24).map(|step| (along(step), (label.tone, dot))));
            heads.push((along(15), (label.tone, arrow(to_x - x, to_y - y, layout.is_ascii))));
        }
        signs.extend(heads);
        for ((y, x), (tone, sign)) in signs {
            put(&mut spans, y, Span::new(x, tone, sign), 0);
        }
        let mut grid = Grid::default();
        for ((y, _), span) in spans {
            grid.put(y, span);
        }
        if let Some(path) = path {
            let caption = clipped(&path.caption, layout.width);
            grid.put(grid.height(), Span::new(0, Tone::Plain, caption));
        }
        Some(grid)
    }

    /// The truest frame in which all names have room; `None` if there is one only in more columns. If there is none at all,
    /// the positions are exact and some names are left out.
    fn frame(&self, radius: i64, width: usize) -> Option<Frame> {
        let mut places: Vec<i64> = self.places.iter().map(|(at, ..)| (at % TURN).into()).collect();
        places.sort_unstable();
        let frame = |across, spread| Frame { radius, across, spread, places: places.clone() };
        let has_all = |frame: &Frame| {
            let mut spans = Spans::new();
            self.places.iter().all(|place| frame.put_name(&mut spans, *place))
        };
        let shapes = (3 * radius..=(3 * radius).max(FLATTEST))
            .flat_map(|across| (0..=EVEN).map(move |spread| (across, spread)));
        let found = shapes.map(|(across, spread)| frame(across, spread)).find(has_all);
        let found = found.unwrap_or_else(|| frame(3 * radius, 0));
        (2 * found.across.unsigned_abs() as usize + 4 <= width).then_some(found)
    }

    /// A frame like `narrow` that fills the width, and all names with their badges: `n3:139`. `None` if not all have room.
    fn with_badges(&self, figure: &Figure, narrow: &Frame, width: usize) -> Option<(Frame, Spans)> {
        let mut labels = vec![];
        for &(position, id, tone) in &self.places {
            let (_, badge) = figure.nodes[id.index()].sketch.badge?;
            let label = Span { node: Some(id), tone, ..Span::heading(0, format!("{id}:{badge}")) };
            labels.push((position, label));
        }
        let longest = labels.iter().map(|(_, label)| label.end()).max()?;
        let across = i64::try_from(width.checked_sub(longest)? / 2).ok()?.min(narrow.across + 6);
        (0..=EVEN).find_map(|spread| {
            let frame = Frame { across, spread, places: narrow.places.clone(), ..*narrow };
            let mut cells: Vec<_> =
                labels.iter().map(|(at, label)| (frame.cell(frame.point(*at)), label)).collect();
            cells.sort_by_key(|(cell, _)| *cell);
            let mut spans = Spans::new();
            // From left to right, a name may make way for the one before it.
            let has_all = cells.into_iter().all(|((y, x), label)| {
                let last = (x + SHIFT).min(width - label.end());
                (x..=last).any(|x| put(&mut spans, y, Span { x, ..label.clone() }, 1))
            });
            has_all.then_some((frame, spans))
        })
    }

    /// The names that have room. The nodes on the path come first.
    fn names(&self, figure: &Figure, frame: &Frame) -> Spans {
        let (mut spans, mut places, path) = (Spans::new(), self.places.clone(), figure.path());
        places.sort_by_key(|(_, id, _)| {
            path.is_some_and(|(from, path)| from == *id || path.hops.iter().any(|hop| hop.0 == *id))
        });
        for place in places.into_iter().rev() {
            frame.put_name(&mut spans, place);
        }
        spans
    }
}

/// Maps positions to characters. It can move nodes apart, and keeps the order of all positions.
struct Frame {
    /// The radius in lines.
    radius: i64,
    /// The radius in columns.
    across: i64,
    /// How far the nodes move towards even spacing, from 0 to [`EVEN`].
    spread: i64,
    /// The positions of the nodes, in order.
    places: Vec<i64>,
}

impl Frame {
    fn point(&self, position: u32) -> (i64, i64) {
        let Some(first) = self.places.first().copied() else { return point(position) };
        let turn = i64::from(TURN);
        let at = first + (i64::from(position) - first).rem_euclid(turn);
        let rank = self.places.partition_point(|place| *place <= at) - 1;
        let (from, to) =
            (self.places[rank], self.places.get(rank + 1).map_or(first + turn, |to| *to));
        let [rank, count] = [rank, self.places.len()].map(|number| (number as u64).cast_signed());
        let even = (rank * turn + (at - from) * turn / (to - from)) / count;
        point((at + (even - at) * self.spread / EVEN).unsigned_abs() as u32)
    }

    /// The line and the column of a point.
    fn cell(&self, (x, y): (i64, i64)) -> (usize, usize) {
        let scaled = |at: i64, radius: i64| ((at + RADIUS) * radius + RADIUS / 2) / RADIUS;
        let [y, x] = [scaled(y, self.radius), scaled(x, self.across)].map(i64::unsigned_abs);
        (y as usize, x as usize)
    }

    fn put_marks(&self, spans: &mut Spans, figure: &Figure) {
        for (position, mark) in figure.marks() {
            let (x, y) = self.point(*position);
            let mut cells =
                DEPTHS.iter().map(|depth| self.cell((x * depth / 100, y * depth / 100)));
            cells.any(|(y, x)| put(spans, y, Span::of(x.saturating_sub(1), mark, 5), 1));
        }
    }

    fn put_name(&self, spans: &mut Spans, (position, id, tone): (u32, NodeId, Tone)) -> bool {
        let (y, x) = self.cell(self.point(position));
        put(spans, y, Span { node: Some(id), tone, ..Span::heading(x, id.to_string()) }, 1)
    }
}

/// Spans by line and column.
type Spans = BTreeMap<(usize, usize), Span>;

/// Adds `span` to line `y`, if that leaves `gap` columns to all others.
fn put(spans: &mut Spans, y: usize, span: Span, gap: usize) -> bool {
    let mut line = spans.range((y, 0)..(y + 1, 0)).map(|(_, other)| other);
    line.all(|other| other.end() + gap <= span.x || span.end() + gap <= other.x)
        && spans.insert((y, span.x), span).is_none()
}

fn arrow(right: i64, down: i64, is_ascii: bool) -> char {
    let signs = if is_ascii { ['<', '>', '^', 'v'] } else { ['←', '→', '↑', '↓'] };
    if down.abs() <= right.abs() {
        signs[usize::from(0 < right)]
    } else {
        signs[2 + usize::from(0 < down)]
    }
}
