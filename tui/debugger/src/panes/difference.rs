//! Two runs beside each other, over the panes: what happened in each from the first difference on, and which nodes
//! differ.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use orrery_explain::figure::Layout;

use crate::analysis::difference::Difference;
use crate::render::frame::{self, Caption};
use crate::render::text::{Line, Pen};
use crate::render::theme::{Theme, Tone};
use crate::state::branches::Branch;
use crate::state::model::Model;

use super::{figure, tree, words};

/// Draws both runs.
pub(crate) fn draw(
    model: &Model,
    difference: &Difference,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    Pen::new(buffer, area, theme).clear();
    let here = model.branches.here();
    let Some(there) = model.branches.get(difference.other) else { return };
    let title = format!("{} {} {} ", here.name, theme.signs.bar, there.name);
    let caption =
        Caption { title: theme.line(Tone::Focus, title), is_focused: true, ..Caption::default() };
    let inner = frame::draw(&caption, theme, area, buffer);
    let has_figures = !model.drawing.is_hidden && !difference.lines.is_empty();
    let inner = if has_figures { draw_figures([here, there], theme, inner, buffer) } else { inner };
    let mut pen = Pen::new(buffer, inner, theme);
    let same = difference.same;
    if !difference.is_found {
        let text = format!("the first {same} events are the same; searching; Esc stops");
        pen.line(0, 0, &theme.line(Tone::Plain, text));
        return;
    }
    if difference.lines.is_empty() {
        let text = format!("both runs are the same: {same} events, one by one");
        pen.line(0, 0, &theme.line(Tone::Good, text));
        return;
    }
    let text = format!("the first {same} events are the same; from then on:");
    pen.line(0, 0, &theme.line(Tone::Plain, text));
    let below = (pen.height() / 3).clamp(2, 14);
    let height = pen.height().saturating_sub(below + 1);
    let top = difference.chosen.saturating_sub(height / 2);
    let top = top.min(difference.lines.len().saturating_sub(height));
    let half = pen.width().saturating_sub(3) / 2;
    for (y, (place, pair)) in difference.lines.iter().enumerate().skip(top).take(height).enumerate()
    {
        let (sign, tone) = if pair.is_same {
            (theme.signs.bar, Tone::Frame)
        } else {
            (theme.signs.cut, Tone::Fault)
        };
        let left = side(here, pair.here, pair.is_same, theme);
        let left = left.clipped(half, theme.signs.ellipsis).pad_to(half);
        let line = left.then(tone, format!(" {sign} "));
        let right = side(there, pair.there, pair.is_same, theme);
        pen.line(0, y + 1, &line.and(right));
        if place == difference.chosen {
            pen.wash(y + 1, Tone::Cursor);
            pen.put(0, y + 1, Tone::Focus, theme.signs.cursor);
        }
    }
    let mut y = height + 1;
    let heading = if difference.nodes.is_empty() {
        "after this line all nodes are the same in both runs"
    } else {
        "after this line the nodes differ: this run, then the other"
    };
    pen.line(0, y, &theme.line(Tone::Title, heading));
    for unlike in &difference.nodes {
        for change in &unlike.changes {
            y += 1;
            let line = theme.line(Tone::Title, format!("{:<4}", unlike.node.to_string()));
            let change = tree::change_line(change, pen.width().saturating_sub(4), theme);
            pen.line(0, y, &line.and(change));
        }
    }
}

/// Draws the figures of both runs side by side, with their differences marked. Returns the area below them.
fn draw_figures(branches: [&Branch; 2], theme: &Theme, area: Rect, buffer: &mut Buffer) -> Rect {
    let (width, height) = (area.width.saturating_sub(3) / 2, area.height / 3 + 1);
    let [left, right] = branches.map(|branch| branch.session.figure());
    let mut used = 0;
    for (x, side, other) in [(area.x, &left, &right), (area.x + width + 3, &right, &left)] {
        let grid = side.grid(&Layout {
            width: width.into(),
            height: height.into(),
            is_ascii: theme.is_ascii(),
            against: Some(other),
            ..Layout::default()
        });
        let mut pen = Pen::new(buffer, Rect { x, width, height, ..area }, theme);
        figure::draw_grid(&grid, &[], theme, &mut pen);
        used = used.max(grid.height().min(height.into()) as u16);
    }
    Rect { y: area.y + used, height: area.height.saturating_sub(used), ..area }
}

/// What happened in one run.
fn side(branch: &Branch, event: Option<u64>, is_same: bool, theme: &Theme) -> Line {
    let Some(row) = event.and_then(|event| branch.session.row(event)) else {
        return Line::default();
    };
    let nodes = branch.session.header().nodes;
    let node = row.node.map(|node| node.to_string()).unwrap_or_default();
    let start = theme
        .line(Tone::Faint, format!("  {} ", words::seconds(row.time)))
        .then(Tone::Title, format!("{node:<4}"));
    let text = words::row_line(&row, nodes, theme, true);
    text.pieces().iter().fold(start, |line, (tone, text)| {
        line.then(if is_same { Tone::Faint } else { *tone }, text.clone())
    })
}
