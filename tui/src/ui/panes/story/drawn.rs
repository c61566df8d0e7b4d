//! Where the picture has drawn each message, so that keys and the mouse can select one.

use orrery_harness::internal::Fate;
use orrery_sim::plan::MessageAddress;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::scene::Arrow;
use crate::ui::render::text::Pen;
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

/// A message on the screen.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DrawnMessage {
    /// Its sender, its receiver and its number, as a fault names it.
    pub address: MessageAddress,
    /// The event in which it was sent.
    pub sent: u64,
    /// The event that has decided its fate. While it is in flight, this is `sent`.
    pub ended: u64,
    /// Its fate at the cursor.
    pub fate: Fate,
    /// The cells of the screen that show it: its line with its label, or its row. Several messages can share a row.
    pub cells: Vec<Position>,
    /// The cell with the sign of its fate, if it is a slanted line.
    pub tip: Option<Position>,
}

impl DrawnMessage {
    pub(super) fn new(arrow: &Arrow, cells: Vec<Position>) -> Self {
        let logged = &arrow.logged;
        let ended = if arrow.fate == Fate::InFlight { logged.sent } else { logged.ended };
        Self {
            address: logged.address,
            sent: logged.sent,
            ended,
            fate: arrow.fate,
            cells,
            tip: None,
        }
    }

    /// A message that is told by `width` cells of the line `y`, from the column `left` on.
    pub(super) fn in_row(
        arrow: &Arrow,
        pen: &Pen<'_>,
        left: usize,
        y: usize,
        width: usize,
    ) -> Self {
        Self::new(arrow, (left..left + width).filter_map(|x| pen.position(x, y)).collect())
    }

    /// Shows it as selected, in a buffer into which the story view has been drawn.
    pub fn highlight(&self, theme: &Theme, buffer: &mut Buffer) {
        for position in &self.cells {
            if let Some(cell) = buffer.cell_mut(*position) {
                cell.set_style(theme.style(Tone::Selected));
            }
        }
    }
}

/// The messages that the story view draws in `area`, in the order in which they were sent.
pub fn drawn_messages(model: &Model, area: Rect) -> Vec<DrawnMessage> {
    let theme = model.theme();
    super::draw(model, &theme, area, &mut Buffer::empty(area))
}

/// Puts messages into the order in which they were sent. Those of one broadcast are ordered by their receivers.
pub(super) fn in_order(mut messages: Vec<DrawnMessage>) -> Vec<DrawnMessage> {
    messages.retain(|message| !message.cells.is_empty());
    messages.sort_by_key(|message| (message.sent, message.address));
    messages.dedup_by_key(|message| message.address);
    messages
}
