//! The debugger's screen as text, as a page or a mail shows it.

use std::ops::RangeInclusive;

use ratatui::buffer::{Buffer, Cell, CellWidth as _};
use ratatui::layout::Rect;

use crate::input::action::Action;
use crate::state::model::Model;
use crate::terminal::app::App;

/// The size of the screen.
pub(super) const SIZE: (u16, u16) = (120, 36);

/// The screen as it is if the cursor is on the last event of the range already, else as it is there.
pub(super) fn export(model: &mut Model, range: RangeInclusive<u64>) -> String {
    let size = model.size;
    if model.cursor() != *range.end() {
        model.go(*range.end());
    }
    let text = text(model, SIZE);
    model.act(Action::Resize(size.0, size.1));
    text
}

/// What `app` shows on a screen of that width and height, without blanks at the ends of lines.
pub fn text(app: &mut dyn App, (width, height): (u16, u16)) -> String {
    let buffer = painted(app, (width, height));
    let mut text = String::new();
    for y in 0..height {
        let line: String = written(&buffer, y).map(|(_, cell)| cell.symbol()).collect();
        text.push_str(line.trim_end());
        text.push('\n');
    }
    text
}

pub(super) fn painted(app: &mut dyn App, (width, height): (u16, u16)) -> Buffer {
    app.act(Action::Resize(width, height));
    let area = Rect::new(0, 0, width, height);
    let mut buffer = Buffer::empty(area);
    app.paint(area, &mut buffer);
    buffer
}

/// The written cells of a line, each with its column. Cells that a wide character covers are skipped.
pub(super) fn written(buffer: &Buffer, y: u16) -> impl Iterator<Item = (u16, &Cell)> {
    let mut next = buffer.area.left();
    (buffer.area.left()..buffer.area.right()).filter_map(move |x| {
        let cell = &buffer[(x, y)];
        (x == next).then(|| {
            next += cell.cell_width().max(1);
            (x, cell)
        })
    })
}
