//! Nodes on a circle: at their positions on a ring, or evenly spaced with the edges of a graph.

use std::collections::BTreeMap;

use orrery_sim::NodeId;
use orrery_sim::figure::{Cell, TURN, Tone};

use super::grid::{Grid, Span};
use super::{Figure, Layout, crowd};

/// The radius in which [`point`] measures.
pub const RADIUS: i64 = 1_000;
/// The most nodes that a circle shows.
const NODES: usize = 128;
/// The most edges that characters can show. The table lists all.
const EDGES: usize = 24;
/// The fewest and the most lines of a circle made of characters.
const LINES: (usize, usize) = (7, 21);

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
        let is_ring = nodes.iter().any(|node| !node.sketch.positions.is_empty());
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
        places
            .retain(|(at, ..)| is_ring || edges.iter().any(|(from, to, _)| at == from || at == to));
        (is_ring || !edges.is_empty()).then_some(Self { is_ring, places, edges })
    }

    /// The circle in characters; `None` if it would not be legible in this room.
    pub(super) fn grid(&self, width: usize, height: usize, layout: &Layout<'_>) -> Option<Grid> {
        let wanted = (self.places.len() + 2).clamp(LINES.0, LINES.1);
        let lines = wanted.min(height).min(width.saturating_sub(2) / 3);
        let has_edges = self.edges.len() <= EDGES;
        if lines < LINES.0 || !self.is_ring && (!has_edges || 2 * lines < self.places.len()) {
            return None;
        }
        let radius = (lines as u64 - 1).cast_signed() / 2;
        let cell = |(x, y): (i64, i64)| {
            let scaled = |at, radius| ((at + RADIUS) * radius + RADIUS / 2) / RADIUS;
            let [y, x] = [scaled(y, radius), scaled(x, 3 * radius)].map(i64::unsigned_abs);
            (y as usize, x as usize)
        };
        let dot = if layout.is_ascii { '.' } else { '·' };
        let mut signs: BTreeMap<(usize, usize), (Tone, char)> = BTreeMap::new();
        for position in (0..TURN).step_by(100).filter(|_| self.is_ring) {
            signs.insert(cell(point(position)), (Tone::Faint, dot));
        }
        let mut heads = vec![];
        for (from, to, label) in self.edges.iter().filter(|_| has_edges) {
            let ((x, y), (to_x, to_y)) = (point(*from), point(*to));
            let along = |step: i64| cell((x + (to_x - x) * step / 24, y + (to_y - y) * step / 24));
            signs.extend((0..24).map(|step| (along(step), (label.tone, dot))));
            heads.push((along(15), (label.tone, arrow(to_x - x, to_y - y, layout.is_ascii))));
        }
        signs.extend(heads);
        let span = |((y, x), (tone, sign))| ((y, x), Span::new(x, tone, sign));
        let mut spans: BTreeMap<(usize, usize), Span> = signs.into_iter().map(span).collect();
        for (position, id, tone) in &self.places {
            let (y, x) = cell(point(*position));
            let name = Span { node: Some(*id), tone: *tone, ..Span::heading(x, id.to_string()) };
            let is_free = |other: &Span| other.end() <= x || name.end() <= other.x;
            spans.retain(|(line, _), other| *line != y || is_free(other));
            spans.insert((y, x), name);
        }
        let mut grid = Grid::default();
        for ((y, _), span) in spans {
            grid.put(y, span);
        }
        Some(grid)
    }
}

fn arrow(right: i64, down: i64, is_ascii: bool) -> char {
    let signs = if is_ascii { ['<', '>', '^', 'v'] } else { ['←', '→', '↑', '↓'] };
    if down.abs() <= right.abs() {
        signs[usize::from(0 < right)]
    } else {
        signs[2 + usize::from(0 < down)]
    }
}
