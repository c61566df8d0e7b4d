//! The frames around panes: the title above, the position in a long text below.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::widgets::{Block, Borders, Widget as _};

use super::text::{Line, Pen};
use super::theme::{Theme, Tone};

/// What a frame says.
#[derive(Clone, Debug, Default)]
pub(crate) struct Caption {
    /// Above.
    pub title: Line,
    /// Below, to the right.
    pub position: String,
    /// Whether the pane is in use.
    pub is_focused: bool,
}

/// Draws a frame and returns the area within.
pub(crate) fn draw(caption: &Caption, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Rect {
    let (set, tone) = if caption.is_focused {
        (theme.signs.frame_focus, Tone::Focus)
    } else {
        (theme.signs.frame, Tone::Frame)
    };
    let block = Block::new().borders(Borders::ALL).border_set(set).border_style(theme.style(tone));
    let inner = block.inner(area);
    block.render(area, buffer);
    let title = Rect { x: area.x + 1, width: area.width.saturating_sub(2), height: 1, ..area };
    Pen::new(buffer, title, theme).line(0, 0, &caption.title);
    if !caption.position.is_empty() && 2 <= area.height {
        let below = Rect { y: area.bottom() - 1, ..title };
        let mut pen = Pen::new(buffer, below, theme);
        let text = format!(" {} ", caption.position);
        let x = pen.width().saturating_sub(text.chars().count() + 1);
        pen.put(x, 0, tone, &text);
    }
    inner
}

/// The width and the height within the frame of `area`.
pub(crate) fn inner_size(area: Rect) -> (usize, usize) {
    (usize::from(area.width.saturating_sub(2)), usize::from(area.height.saturating_sub(2)))
}

/// The position in a text of `total` lines of which `height` are seen from `offset` on; empty if all are.
pub(crate) fn position(offset: usize, height: usize, total: usize) -> String {
    if total <= height {
        return String::new();
    }
    format!("{}-{} of {total}: PgDn", offset + 1, (offset + height).min(total))
}
