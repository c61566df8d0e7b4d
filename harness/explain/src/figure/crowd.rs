//! The crowd of a figure: one dot for each node, and the number of nodes in each state.
//!
//! ```text
//! * 2 suspecting  # 7 aware of a failure  x 1 down
//! # x # * # # * # # #
//! ```
//!
//! The dots take the first of these forms that has room: groups by tier and side of a partition, one sign for each node, eight nodes in
//! one Braille character, and a sample such as every fourth node.

use std::collections::BTreeMap;
use std::rc::Rc;

use orrery_sim::figure::{Cell, Tone};

use super::grid::{Grid, Shape, Span, clipped};
use super::{CROWDED, Figure, Layout, NodeFigure};

/// The dots of a Braille character.
const DOTS_IN_BRAILLE: usize = 8;
/// Dots add nothing to a table of this many nodes.
const MAX_NODES_WITHOUT_DOTS: usize = 8;
/// The largest number of lines for the counts.
const MAX_COUNT_LINES: usize = 2;

/// The signs of the first numbers of a series. The others are letters.
const SHAPES: [char; 6] = ['■', '▲', '▼', '□', '△', '▽'];

/// The state of a node: the one that it declares, or its role.
pub(super) fn state(node: &NodeFigure) -> &Cell {
    node.sketch.dot.as_ref().filter(|_| !node.is_down).unwrap_or(&node.status)
}

/// Each tone has a sign of its own, for outputs without colour.
fn dot(x: usize, tone: Tone, is_ascii: bool) -> Span {
    let (sign, ascii) = match tone {
        Tone::Faint => ('·', '.'),
        Tone::Plain => ('○', 'o'),
        Tone::Warning => ('◆', '*'),
        Tone::Good => ('●', '#'),
        Tone::Bad => ('×', 'x'),
        Tone::Series(number @ 0..6) if !is_ascii => [SHAPES[number as usize]; 2].into(),
        Tone::Series(number) => [char::from(b'A' + (number % 26) as u8); 2].into(),
    };
    Span { shape: Shape::Dot, ..Span::new(x, tone, if is_ascii { ascii } else { sign }) }
}

/// The lines below a table of all nodes: their dots if there are many and they have room, and the counts.
pub(super) fn summary(figure: &Figure, layout: &Layout<'_>, height: usize) -> Grid {
    let legend = counts(figure, layout, Counts::AsLegend);
    match groups(figure, layout, height.saturating_sub(legend.height() + 1)) {
        Some(dots) if figure.nodes.len() > MAX_NODES_WITHOUT_DOTS => {
            let mut grid = Grid { lines: vec![vec![]] };
            grid.put_below(0, dots);
            grid.put_below(0, legend);
            grid
        }
        _ => counts(figure, layout, Counts::Alone),
    }
}

/// Whether the counts stand beside dots.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Counts {
    /// Each count follows the sign of its state.
    AsLegend,
    /// Each count has the tone of its state.
    Alone,
}

/// The number of nodes in each state. Counts that find no room in [`MAX_COUNT_LINES`] are left out.
fn counts(figure: &Figure, layout: &Layout<'_>, style: Counts) -> Grid {
    let mut counts: BTreeMap<&Cell, usize> = BTreeMap::new();
    for node in &figure.nodes {
        *counts.entry(state(node)).or_default() += 1;
    }
    let mut grid = Grid::default();
    let mut x = 0;
    let mut y = 0;
    for (state, count) in counts {
        let name = if state.text.is_empty() { "without a role" } else { &state.text };
        let text = clipped(&format!("{count} {name}"), layout.width.saturating_sub(2));
        let words = Span { part: state.text.clone(), ..Span::new(2, Tone::Plain, text) };
        if x > 0 && x + words.end() > layout.width {
            x = 0;
            y += 1;
        }
        if y == MAX_COUNT_LINES {
            break;
        }
        let next = x + words.end() + 2;
        if style == Counts::AsLegend {
            grid.put(y, dot(x, state.tone, layout.is_ascii));
            grid.put(y, Span { x: x + 2, ..words });
        } else {
            grid.put(y, Span { x, tone: state.tone, ..words });
        }
        x = next;
    }
    grid
}

/// The counts, and below them the dots in the order of the nodes. They are as far apart as the room allows.
pub(super) fn grid(figure: &Figure, layout: &Layout<'_>) -> Grid {
    let mut grid = counts(figure, layout, Counts::AsLegend);
    if let Some(groups) = groups(figure, layout, layout.height.saturating_sub(grid.height())) {
        grid.put_below(0, groups);
        return grid;
    }
    let top = grid.height();
    let width = layout.width.max(2);
    let height = layout.height.saturating_sub(top).max(1);
    let packing = Packing::new(figure.nodes.len(), width, height, layout.is_ascii);
    let shown: Vec<&NodeFigure> =
        figure.nodes.iter().step_by(packing.sample_step).map(Rc::as_ref).collect();
    for (index, nodes) in shown.chunks(packing.nodes_per_sign).enumerate() {
        let x = index % packing.signs_per_line * packing.pitch;
        let span = match nodes {
            [node] if packing.nodes_per_sign == 1 => {
                Span { node: Some(node.id), ..dot(x, state(node).tone, layout.is_ascii) }
            }
            _ => braille(x, nodes),
        };
        let is_changed = nodes.iter().any(|node| has_changed(node, layout));
        grid.put(top + index / packing.signs_per_line, Span { is_changed, ..span });
    }
    if packing.sample_step > 1 {
        let words = clipped(&format!("1 in {} nodes is shown", packing.sample_step), width);
        grid.put(grid.height(), Span::new(0, Tone::Faint, words));
    }
    grid
}

/// How the dots of a crowd fill their room.
///
/// In 40 by 10 characters, 100 nodes have a space after each dot, 300 have none, and 3,000 are packed into Braille. Of 10,000, every
/// fourth is shown.
struct Packing {
    nodes_per_sign: usize,
    /// Only one in so many nodes is shown.
    sample_step: usize,
    /// The width of a sign with the space after it.
    pitch: usize,
    signs_per_line: usize,
}

impl Packing {
    fn new(nodes: usize, width: usize, height: usize, is_ascii: bool) -> Self {
        let nodes_per_sign = if nodes <= width * height || is_ascii { 1 } else { DOTS_IN_BRAILLE };
        // A sample gives its last line to the words that say so.
        let is_sampled = nodes > width * height * nodes_per_sign;
        let lines = if is_sampled { (height - 1).max(1) } else { height };
        let sample_step = nodes.div_ceil(width * lines * nodes_per_sign).max(1);
        let signs = nodes.div_ceil(sample_step).div_ceil(nodes_per_sign);

        let has_room_for_spaces = nodes_per_sign == 1 && signs <= width / 2 * lines;
        let pitch = if has_room_for_spaces { 2 } else { 1 };
        // The block has four times as many signs in a line as it has lines, unless it would then be too high.
        let wanted_per_line = (4 * signs).isqrt().max(signs.div_ceil(lines));
        let signs_per_line = wanted_per_line.clamp(1, width / pitch);
        Self { nodes_per_sign, sample_step, pitch, signs_per_line }
    }
}

/// Whether a node has another state in the figure that this one is compared with.
fn has_changed(node: &NodeFigure, layout: &Layout<'_>) -> bool {
    layout.other(node).is_some_and(|other| state(other) != state(node))
}

/// The dots by tier and by side of a partition. `None` if there is only one large group, or if they need more than `height` lines.
fn groups(figure: &Figure, layout: &Layout<'_>, height: usize) -> Option<Grid> {
    let mut groups: BTreeMap<_, Vec<&NodeFigure>> = BTreeMap::new();
    for node in &figure.nodes {
        groups.entry((&node.sketch.tier, node.sketch.side)).or_default().push(node);
    }
    let has_names = figure.nodes.len() <= CROWDED;
    if groups.len() > height || (groups.len() < 2 && !has_names) {
        return None;
    }
    let heading =
        |group: &[&NodeFigure]| Span::heading(0, clipped(&group_name(group[0]), layout.width / 3));
    let widest = groups.values().map(|group| heading(group).end()).max()?;
    let left = if widest == 0 { 0 } else { widest + 2 };
    let pitch = if has_names { "o n10 ".len() } else { 1 };
    let nodes_per_line = layout.width.saturating_sub(left) / pitch;
    if nodes_per_line == 0 {
        return None;
    }
    let mut grid = Grid::default();
    for group in groups.values() {
        let top = grid.height();
        grid.put(top, heading(group));
        for (index, node) in group.iter().enumerate() {
            let x = left + index % nodes_per_line * pitch;
            let y = top + index / nodes_per_line;
            let tone = state(node).tone;
            let is_changed = has_changed(node, layout);
            grid.put(y, Span { node: Some(node.id), is_changed, ..dot(x, tone, layout.is_ascii) });
            if has_names {
                grid.put(
                    y,
                    Span { node: Some(node.id), ..Span::new(x + 2, tone, node.id.to_string()) },
                );
            }
        }
    }
    (grid.height() <= height).then_some(grid)
}

/// The tier and the side of a node, such as `europe, side A`.
fn group_name(node: &NodeFigure) -> String {
    let tier = node.sketch.tier.iter().map(|(_, name)| name.clone());
    let side = node.side().map(|side| format!("side {}", side.text));
    tier.chain(side).collect::<Vec<_>>().join(", ")
}

/// Eight nodes in one character, which has only one colour: the commonest. Faint nodes have no dot.
fn braille(x: usize, group: &[&NodeFigure]) -> Span {
    let tones = || group.iter().map(|node| state(node).tone);
    let lit = || tones().zip(0..).filter(|(tone, _)| *tone != Tone::Faint);
    let commonest = lit().max_by_key(|(tone, _)| tones().filter(|other| other == tone).count());
    let sign = char::from_u32(0x2800 + lit().map(|(_, bit)| 1 << bit).sum::<u32>());
    match commonest.zip(sign) {
        Some(((tone, _), sign)) => Span::new(x, tone, sign),
        None => dot(x, Tone::Faint, false),
    }
}
