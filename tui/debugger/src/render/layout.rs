//! Divides the screen into its first line, its body and its last lines.

use ratatui::layout::Rect;

/// The smallest screen that shows anything.
pub(crate) const SMALLEST: (u16, u16) = (40, 12);

/// The place of each part of the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Arrangement {
    /// The command of the run, and the verdict.
    pub header: Rect,
    /// The headline, the nodes, their messages and the timeline.
    pub body: Rect,
    /// The keys of free play. Other runs have no such line.
    pub shortcuts: Rect,
    /// The keys, or in their place a message or a prompt.
    pub footer: Rect,
}

impl Arrangement {
    /// Arranges `area`; `None` if it is too small for anything.
    pub(super) fn of(mut area: Rect, is_free_play: bool) -> Option<Self> {
        if area.width < SMALLEST.0 || area.height < SMALLEST.1 {
            return None;
        }
        let header = take_top(&mut area, 1);
        let footer = take_bottom(&mut area, 1);
        let shortcuts = take_bottom(&mut area, usize::from(is_free_play));
        Some(Self { header, body: area, shortcuts, footer })
    }

    /// The area between the first line and the last, which a page or a list may cover.
    pub(crate) const fn covered(self) -> Rect {
        Rect { height: self.body.height + self.shortcuts.height, ..self.body }
    }
}

/// Cuts at most `lines` off the top of `area`, and returns them.
pub(crate) fn take_top(area: &mut Rect, lines: usize) -> Rect {
    let taken = Rect { height: usize::from(area.height).min(lines) as u16, ..*area };
    area.y += taken.height;
    area.height -= taken.height;
    taken
}

/// Cuts at most `lines` off the bottom of `area`, and returns them.
pub(crate) fn take_bottom(area: &mut Rect, lines: usize) -> Rect {
    let height = usize::from(area.height).min(lines) as u16;
    area.height -= height;
    Rect { y: area.bottom(), height, ..*area }
}

/// Cuts at most `columns` off the right of `area`, and returns them.
pub(crate) fn take_right(area: &mut Rect, columns: usize) -> Rect {
    let width = usize::from(area.width).min(columns) as u16;
    area.width -= width;
    Rect { x: area.right(), width, ..*area }
}
