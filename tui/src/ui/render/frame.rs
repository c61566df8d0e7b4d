//! The frames around panes: title or tabs above, the position in a long text below.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::widgets::{Block, Borders, Widget as _};

use super::text::{Line, Pen};
use super::theme::{Theme, Tone};
use crate::ui::input::action::Pane;
use crate::ui::input::mouse::Mouse;

/// What a frame says.
#[derive(Clone, Debug, Default)]
pub struct Caption {
    /// Above.
    pub title: Line,
    /// Below, to the right.
    pub position: String,
    /// Whether the pane is in use.
    pub is_focused: bool,
}

/// Draws a frame and returns the area within.
pub fn draw(caption: &Caption, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Rect {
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

/// The title of a pane, or the titles of all the panes that share one place, as far as they fit.
pub fn title(pane: Pane, shared: &[Pane], is_focused: bool, width: usize) -> Line {
    let title_tone = if is_focused { Tone::Focus } else { Tone::Title };
    if shared.is_empty() {
        return Line::of(title_tone, format!("{} {} ", pane.index() + 1, pane.title()));
    }
    let mut line = Line::default();
    for &other in shared {
        let text = format!("{} {}", other.index() + 1, other.title());
        if other == pane {
            line.add(title_tone, format!("[{text}] "));
        } else {
            line.add(Tone::Faint, format!("{text} "));
        }
    }
    if line.width() <= width {
        return line;
    }
    let own_name = format!("{} {} ", pane.index() + 1, pane.title());
    Line::of(title_tone, own_name).then(Tone::Faint, "(Tab: the others) ")
}

/// The pane whose tab is below the mouse, if several share `area`.
pub(crate) fn tab_at(pane: Pane, shared: &[Pane], area: Rect, mouse: Mouse) -> Option<Pane> {
    let width = usize::from(area.width.saturating_sub(2));
    let x = usize::from(mouse.x).checked_sub(usize::from(area.x) + 1)?;
    if mouse.y != area.y || title(pane, shared, false, width).width() < x {
        return None;
    }
    let mut end = 0;
    shared.iter().copied().find(|other| {
        // As `title` writes them: a number, a blank, the title and what parts it from the next.
        end += other.title().len() + if *other == pane { 5 } else { 3 };
        x < end
    })
}

/// The position in a text of `total` lines of which `height` are seen from `offset` on; empty if all are.
pub fn position(offset: usize, height: usize, total: usize) -> String {
    if total <= height {
        return String::new();
    }
    format!("{}-{} of {total}: PgDn", offset + 1, (offset + height).min(total))
}
