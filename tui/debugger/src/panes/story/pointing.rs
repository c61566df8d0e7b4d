//! Connects the selection with the cells of the picture: shows what is selected, and finds what a click means.

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::diagram::DrawnRows;
use crate::render::text::NodeArea;
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;
use crate::state::selection::Selection;

/// A click may miss by so many columns, because a slanted line is thin and a row of the table has gaps.
const MAX_MISS: u16 = 3;
/// A cell is twice as high as wide.
const COLUMNS_PER_LINE: u16 = 2;

/// Where the picture has drawn what can be selected.
#[derive(Default)]
pub(crate) struct Picture {
    pub(super) rows: DrawnRows,
    /// The parts of each node. The first one is its name.
    pub(super) nodes: Vec<NodeArea>,
    /// The areas of the diagram and of the details, which are empty if these are not shown.
    pub(super) diagram: Rect,
    pub details: Rect,
}

impl Picture {
    /// Shows the selection. Without one, shows the node that `h` and `l` have chosen for the next fault or request.
    pub(super) fn highlight(&self, model: &Model, theme: &Theme, buffer: &mut Buffer) {
        let node = match model.selection() {
            Some(Selection::Message(address)) => {
                let drawn = self.rows.messages.iter().filter(|drawn| drawn.address == address);
                for cell in drawn.flat_map(|drawn| &drawn.cells) {
                    buffer[*cell].set_style(theme.style(Tone::Selected));
                }
                return;
            }
            Some(Selection::Node(node) | Selection::Timer { node, .. }) => node,
            None if model.is_pinned => model.target(),
            None => return,
        };
        let Some(name) = self.nodes.iter().find(|part| part.node == node) else { return };
        buffer.set_style(name.area, theme.style(Tone::Selected));
        // Without colours, only the pointer shows the selection.
        let before_name = Position::new(name.area.x.saturating_sub(1), name.area.y);
        if let Some(cell) = buffer.cell_mut(before_name).filter(|cell| cell.symbol() == " ") {
            cell.set_symbol(theme.signs.cursor).set_style(theme.style(Tone::Focus));
        }
    }

    /// The event of the diagram's row at a click.
    pub(crate) fn event_at(&self, click: Position) -> Option<u64> {
        let (_, event) = self.rows.events.iter().find(|(line, _)| *line == click.y)?;
        if self.diagram.contains(click) { Some(*event) } else { None }
    }

    /// The message or the node that is nearest to a click, if one is near enough.
    pub(crate) fn selection_at(&self, click: Position) -> Option<Selection> {
        // A row of the diagram is hit only on its own line.
        if self.diagram.contains(click) && click.y > self.diagram.y {
            let is_on_line = |cells: &[Position]| cells.first().is_some_and(|it| it.y == click.y);
            let message = self.rows.messages.iter().find(|drawn| is_on_line(&drawn.cells))?;
            return Some(Selection::Message(message.address));
        }
        let mut candidates = vec![];
        for message in self.rows.messages.iter().filter(|drawn| drawn.tip.is_some()) {
            for cell in &message.cells {
                let area = Rect::new(cell.x, cell.y, 1, 1);
                candidates.push((distance(click, area), Selection::Message(message.address)));
            }
        }
        for part in &self.nodes {
            candidates.push((distance(click, part.area), Selection::Node(part.node)));
        }
        let (miss, selection) = candidates.into_iter().min_by_key(|(miss, _)| *miss)?;
        if miss <= MAX_MISS { Some(selection) } else { None }
    }
}

/// The distance in columns from a click to the nearest cell of `area`.
fn distance(click: Position, area: Rect) -> u16 {
    let gap = |point: u16, start: u16, end: u16| {
        start.saturating_sub(point).max((point + 1).saturating_sub(end))
    };
    let columns = gap(click.x, area.left(), area.right());
    let lines = gap(click.y, area.top(), area.bottom());
    columns.saturating_add(lines.saturating_mul(COLUMNS_PER_LINE))
}
