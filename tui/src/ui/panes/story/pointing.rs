//! Connects the selection with the cells of the picture: shows what is selected, and finds what a click means.

use orrery_sim::NodeId;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::drawn::DrawnMessage;
use crate::ui::render::text::NodeArea;
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;
use crate::ui::state::selection::Selection;

/// A click may miss by so many columns, because a slanted line is thin and a row of the table has gaps.
const MAX_MISS: u16 = 3;
/// A cell is twice as high as wide.
const COLUMNS_PER_LINE: u16 = 2;

/// Where the picture has drawn what can be selected.
pub(super) struct Picture {
    pub messages: Vec<DrawnMessage>,
    /// The parts of each node. The first one is its name.
    pub nodes: Vec<NodeArea>,
}

impl Picture {
    /// Shows the selection. Without one, shows the node that `h` and `l` have chosen for the next fault or request.
    pub(super) fn highlight(&self, model: &Model, theme: &Theme, buffer: &mut Buffer) {
        match model.selection() {
            Some(Selection::Message(address)) => {
                if let Some(drawn) = self.messages.iter().find(|drawn| drawn.address == address) {
                    drawn.highlight(theme, buffer);
                }
                // A small picture leaves messages out, or tells several in one row. Their nodes are always there.
                self.highlight_node(address.from, theme, buffer);
                self.highlight_node(address.to, theme, buffer);
            }
            Some(Selection::Node(node) | Selection::Timer { node, .. }) => {
                self.highlight_node(node, theme, buffer);
            }
            None if model.is_pinned => self.highlight_node(model.target(), theme, buffer),
            None => {}
        }
    }

    fn highlight_node(&self, node: NodeId, theme: &Theme, buffer: &mut Buffer) {
        if let Some(name) = self.nodes.iter().find(|part| part.node == node) {
            buffer.set_style(name.area, theme.style(Tone::Selected));
        }
    }

    /// The message or the node that is nearest to a click, if one is near enough.
    pub(super) fn selection_at(&self, click: Position) -> Option<Selection> {
        let mut candidates = vec![];
        for message in &self.messages {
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
