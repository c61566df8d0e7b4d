//! Draws the grid of a protocol's figure, and says what only an observer of all nodes knows.

use ratatui::style::Modifier;

use orrery_explain::figure::{Grid, Span};
use orrery_sim::NodeId;

use crate::render::text::{Line, Pen};
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;

use super::words;

/// Why the run makes no progress at the cursor.
pub(super) fn stall(model: &Model) -> Option<Line> {
    // A run without goals can end blocked, and still pass.
    let event = model.index().violation().unwrap_or(model.last());
    let is_here = model.is_free_play() || event == model.cursor();
    is_here.then(|| words::stall(model))?
}

/// The nodes that a lesson points at, and that of the last sentence.
pub(super) fn wanted_nodes(model: &Model) -> Vec<NodeId> {
    let narrated =
        model.index().narrated_by(model.cursor()).and_then(|event| model.mark(event)?.node);
    let pointed =
        model.drawing.pointed.iter().filter_map(|part| part.split(' ').next()?.parse().ok());
    pointed.chain(narrated).collect()
}

/// Draws a grid, with arrows at the `pointed` parts.
pub(super) fn draw_grid(grid: &Grid, pointed: &[String], theme: &Theme, pen: &mut Pen<'_>) {
    let is_pointed = |span: &Span| pointed.iter().any(|part| is_meant(span, part));
    for (y, spans) in grid.lines.iter().enumerate() {
        let signs = arrows(spans, is_pointed, pen.width(), theme);
        for (x, sign) in &signs {
            pen.put(*x, y, Tone::Key, sign);
        }
        let emphasis = if signs.is_empty() { Modifier::UNDERLINED } else { Modifier::BOLD };
        for span in spans {
            if let Some(node) = span.node {
                pen.mark_node(node, span.x, y, span.text.chars().count());
            }
            let mut style = theme.figure_style(span);
            if is_pointed(span) {
                style = style.add_modifier(emphasis);
            }
            if span.is_changed {
                style = style.add_modifier(theme.style(Tone::Changed).add_modifier);
            }
            pen.put_styled(span.x, y, style, &span.text);
        }
    }
}

/// The arrows beside the parts of a line that are pointed at, with their columns, where these are free. Reverse video would make
/// an accepted entry look committed.
fn arrows(
    spans: &[Span],
    is_pointed: impl Fn(&Span) -> bool,
    width: usize,
    theme: &Theme,
) -> Vec<(usize, &'static str)> {
    let mut arrows = vec![];
    for part in spans.chunk_by(|one, next| is_pointed(one) && is_pointed(next)) {
        if is_pointed(&part[0]) {
            let left = part.iter().map(|span| span.x).min().and_then(|x| x.checked_sub(1));
            arrows.extend(left.map(|x| (x, theme.signs.head_right)));
            arrows.extend(part.iter().map(Span::end).max().map(|x| (x, theme.signs.head_left)));
        }
    }
    arrows.retain(|(x, _)| *x < width && spans.iter().all(|it| !(it.x..it.end()).contains(x)));
    arrows
}

fn is_meant(span: &Span, part: &str) -> bool {
    let (first, rest) = part.split_once(' ').unwrap_or((part, ""));
    match first.parse() {
        Ok(node) => span.node == Some(node) && (rest.is_empty() || span.part == rest),
        Err(_) => span.part == part,
    }
}

/// What only an observer of all nodes knows.
pub(super) fn remarks(model: &Model) -> Vec<Line> {
    let theme = &model.theme();
    model.session().remarks().iter().map(|remark| theme.line(Tone::Good, remark)).collect()
}
