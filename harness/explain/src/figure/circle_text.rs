//! Draws a ring in characters.
//!
//! Characters are coarse, and two nodes that are close on a ring would get the same cell. A *frame* therefore maps positions to cells:
//! it can stretch the circle sideways, and it can *spread* the nodes towards even spacing. It never changes their order, so a key stays
//! between the same two nodes. The names are placed first, then the marks inside the ring, and dots and arrows fill the free cells.

use std::collections::BTreeMap;

use orrery_sim::NodeId;
use orrery_sim::figure::{TURN, Tone};

use super::circle::{Circle, RADIUS, point};
use super::grid::{Grid, Span, clipped};
use super::{Figure, Layout};

/// The most edges that characters can show. The table lists all.
const MAX_EDGES: usize = 24;
const MIN_LINES: usize = 7;
const MAX_LINES: usize = 21;
/// A circle is so many columns wide for each of its lines. A character is about twice as high as wide, and names need more.
const ASPECT: i64 = 3;
/// The largest radius in columns to which a low circle is stretched.
const MAX_STRETCHED_RADIUS: i64 = 15;
/// The columns by which the radius may grow further if the names have badges.
const BADGE_STRETCH: i64 = 6;
/// The spread at which all nodes are evenly spaced. At 0 they have their true positions.
const EVEN_SPREAD: i64 = 8;
/// The width of a name such as `n128`.
const NAME_WIDTH: usize = 4;
/// The most columns by which a name with a badge moves aside.
const MAX_SHIFT: usize = 4;
/// The distances from the centre at which a mark looks for room, in percent of the radius.
const MARK_DEPTHS: [i64; 4] = [80, 62, 44, 30];
const MAX_MARK_WIDTH: usize = 5;
/// The positions between two dots of the outline of a ring.
const OUTLINE_STEP: usize = 100;
/// An edge has so many dots.
const EDGE_DOTS: i64 = 24;
/// The dot that is the head of an edge. It lies past the middle, so that two opposite edges both show theirs.
const HEAD_DOT: i64 = 15;

/// The place of a character. Places are ordered as they are read.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    line: usize,
    column: usize,
}

/// Spans that do not overlap.
#[derive(Default)]
struct Canvas {
    spans: BTreeMap<Place, Span>,
}

impl Canvas {
    /// Adds `span` to a line, if that leaves `gap` columns to all others. Returns whether it does.
    fn put(&mut self, line: usize, span: Span, gap: usize) -> bool {
        let whole_line = Place { line, column: 0 }..Place { line: line + 1, column: 0 };
        let mut others = self.spans.range(whole_line).map(|(_, other)| other);
        let is_free =
            others.all(|other| other.end() + gap <= span.x || span.end() + gap <= other.x);
        is_free && self.spans.insert(Place { line, column: span.x }, span).is_none()
    }

    /// Adds the name of a node at one of its positions. Returns whether it has room.
    fn put_name(&mut self, frame: &Frame, (position, id, tone): (u32, NodeId, Tone)) -> bool {
        let Place { line, column } = frame.place(frame.point(position));
        self.put(line, Span { node: Some(id), tone, ..Span::heading(column, id.to_string()) }, 1)
    }

    /// Adds each mark as near to the ring as it has room.
    fn put_marks(&mut self, frame: &Frame, figure: &Figure) {
        for (position, mark) in figure.marks() {
            let (x, y) = frame.point(*position);
            for depth in MARK_DEPTHS {
                let Place { line, column } = frame.place((x * depth / 100, y * depth / 100));
                if self.put(line, Span::of(column.saturating_sub(1), mark, MAX_MARK_WIDTH), 1) {
                    break;
                }
            }
        }
    }
}

impl Circle<'_> {
    /// The circle in characters; `None` if it would not be legible in this room.
    pub(super) fn grid(&self, figure: &Figure, layout: &Layout<'_>) -> Option<Grid> {
        let caption = figure.path().map(|(_, path)| &path.caption);
        let wanted = (self.places.len() + figure.marks().count() + 2).clamp(MIN_LINES, MAX_LINES);
        let height = layout.height.saturating_sub(usize::from(caption.is_some()));
        let lines =
            wanted.min(height).min(layout.width.saturating_sub(2) / ASPECT.unsigned_abs() as usize);
        if lines < MIN_LINES {
            return None;
        }
        let plain = self.truest_frame((lines as u64 - 1).cast_signed() / 2, layout.width)?;
        let (frame, mut canvas) =
            if let Some(found) = self.with_badges(figure, &plain, layout.width) {
                found
            } else {
                let names = self.names(figure, &plain);
                (plain, names)
            };
        canvas.put_marks(&frame, figure);
        for (place, sign) in self.dots_and_arrows(figure, &frame, layout) {
            canvas.put(place.line, sign, 0);
        }

        let mut grid = Grid::default();
        for (place, span) in canvas.spans {
            grid.put(place.line, span);
        }
        if let Some(caption) = caption {
            grid.put(grid.height(), Span::new(0, Tone::Plain, clipped(caption, layout.width)));
        }
        Some(grid)
    }

    /// The outline of a ring, the edges over it, and their heads over both.
    fn dots_and_arrows(
        &self,
        figure: &Figure,
        frame: &Frame,
        layout: &Layout<'_>,
    ) -> BTreeMap<Place, Span> {
        let mut signs = BTreeMap::new();
        let mut put = |place: Place, tone, sign: char| {
            signs.insert(place, Span::new(place.column, tone, sign));
        };
        let dot = if layout.is_ascii { '.' } else { '·' };
        for position in (0..TURN).step_by(OUTLINE_STEP) {
            put(frame.place(point(position)), Tone::Faint, dot);
        }
        if self.edges.len() > MAX_EDGES {
            return signs;
        }
        // A path must differ from the outline also without colours.
        let edge_dot = if figure.path().is_some() { '*' } else { dot };
        let mut heads = vec![];
        for (from, to, label) in &self.edges {
            let (x, y) = frame.point(*from);
            let (end_x, end_y) = frame.point(*to);
            let right = end_x - x;
            let down = end_y - y;
            let along = |index: i64| {
                frame.place((x + right * index / EDGE_DOTS, y + down * index / EDGE_DOTS))
            };
            for index in 0..EDGE_DOTS {
                put(along(index), label.tone, edge_dot);
            }
            heads.push((along(HEAD_DOT), label.tone, arrow(right, down, layout.is_ascii)));
        }
        for (place, tone, head) in heads {
            put(place, tone, head);
        }
        signs
    }

    /// The frame with the least stretch, and then the least spread, in which all names have room. `None` if it is wider than `width`.
    ///
    /// If no frame has room for all names, the positions are exact and some names are left out.
    fn truest_frame(&self, radius_in_lines: i64, width: usize) -> Option<Frame> {
        let mut positions: Vec<i64> =
            self.places.iter().map(|(position, ..)| (position % TURN).into()).collect();
        positions.sort_unstable();
        let round = ASPECT * radius_in_lines;
        let exact = Frame { radius_in_lines, radius_in_columns: round, spread: 0, positions };
        let has_all_names = |frame: &Frame| {
            let mut canvas = Canvas::default();
            self.places.iter().all(|place| canvas.put_name(frame, *place))
        };
        let mut radii = round..=round.max(MAX_STRETCHED_RADIUS);
        let found = radii.find_map(|radius| exact.spread_to(radius).find(has_all_names));
        let frame = found.unwrap_or(exact);
        let needed = 2 * frame.radius_in_columns.unsigned_abs() as usize + NAME_WIDTH;
        if needed <= width { Some(frame) } else { None }
    }

    /// A frame that is wider than `plain`, and all names with their badges: `n3:139`. `None` if not all have a badge and room.
    fn with_badges(&self, figure: &Figure, plain: &Frame, width: usize) -> Option<(Frame, Canvas)> {
        let mut labels = vec![];
        for &(position, id, tone) in &self.places {
            let (_, badge) = figure.nodes[id.index()].sketch.badge?;
            let label = Span { node: Some(id), tone, ..Span::heading(0, format!("{id}:{badge}")) };
            labels.push((position, label));
        }
        let longest = labels.iter().map(|(_, label)| label.end()).max()?;
        let max_radius = i64::try_from(width.checked_sub(longest)? / 2).ok()?;
        for frame in plain.spread_to(max_radius.min(plain.radius_in_columns + BADGE_STRETCH)) {
            let mut placed = vec![];
            for (position, label) in &labels {
                placed.push((frame.place(frame.point(*position)), label));
            }
            placed.sort_by_key(|(place, _)| *place);
            let mut canvas = Canvas::default();
            // From left to right, a name may make way for the one before it.
            let has_all = placed.into_iter().all(|(Place { line, column }, label)| {
                let last = (column + MAX_SHIFT).min(width - label.end());
                (column..=last).any(|x| canvas.put(line, Span { x, ..label.clone() }, 1))
            });
            if has_all {
                return Some((frame, canvas));
            }
        }
        None
    }

    /// The names that have room. The nodes on the path come first.
    fn names(&self, figure: &Figure, frame: &Frame) -> Canvas {
        let path = figure.path();
        let is_on_path = |id: NodeId| {
            path.is_some_and(|(from, path)| from == id || path.hops.iter().any(|(to, _)| *to == id))
        };
        let mut places = self.places.clone();
        places.sort_by_key(|(_, id, _)| is_on_path(*id));
        let mut canvas = Canvas::default();
        for place in places.into_iter().rev() {
            canvas.put_name(frame, place);
        }
        canvas
    }
}

/// Maps positions to characters.
struct Frame {
    radius_in_lines: i64,
    radius_in_columns: i64,
    /// How far the nodes move towards even spacing, from 0 to [`EVEN_SPREAD`].
    spread: i64,
    /// The true positions of the nodes, in order.
    positions: Vec<i64>,
}

impl Frame {
    /// This frame with another width, and with each spread from the least to the greatest.
    fn spread_to(&self, radius_in_columns: i64) -> impl Iterator<Item = Self> {
        (0..=EVEN_SPREAD).map(move |spread| Self {
            radius_in_lines: self.radius_in_lines,
            radius_in_columns,
            spread,
            positions: self.positions.clone(),
        })
    }

    /// The point of a position after spreading. A key that lies a third of the way from n2 to n3 still does so afterwards.
    fn point(&self, position: u32) -> (i64, i64) {
        let Some(first) = self.positions.first().copied() else { return point(position) };
        let turn = i64::from(TURN);
        // Positions before the first node count as a turn later, so that each lies after some node.
        let exact = first + (i64::from(position) - first).rem_euclid(turn);
        let index = self.positions.partition_point(|node| *node <= exact) - 1;
        let node_before = self.positions[index];
        let node_after = self.positions.get(index + 1).copied().unwrap_or(first + turn);

        let nodes_before = (index as u64).cast_signed();
        let nodes = (self.positions.len() as u64).cast_signed();
        let past_node = (exact - node_before) * turn / (node_after - node_before);
        let even = (nodes_before * turn + past_node) / nodes;
        point((exact + (even - exact) * self.spread / EVEN_SPREAD).unsigned_abs() as u32)
    }

    /// The character that is nearest to a point.
    fn place(&self, (x, y): (i64, i64)) -> Place {
        let scaled = |coordinate: i64, radius: i64| {
            (((coordinate + RADIUS) * radius + RADIUS / 2) / RADIUS).unsigned_abs() as usize
        };
        Place { line: scaled(y, self.radius_in_lines), column: scaled(x, self.radius_in_columns) }
    }
}

/// The head of an edge that goes so far to the right and down.
fn arrow(right: i64, down: i64, is_ascii: bool) -> char {
    let [to_left, to_right, upwards, downwards] =
        if is_ascii { ['<', '>', '^', 'v'] } else { ['←', '→', '↑', '↓'] };
    if down.abs() <= right.abs() {
        if right > 0 { to_right } else { to_left }
    } else if down > 0 {
        downwards
    } else {
        upwards
    }
}
