//! Where the picture has drawn each message, so that keys and the mouse can select one.

use orrery_sim::plan::MessageAddress;
use ratatui::buffer::Buffer;
use ratatui::layout::Position;

use crate::render::view::arrangement_now;
use crate::state::model::Model;

/// A message on the screen.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DrawnMessage {
    /// Its sender, its receiver and its number, as a fault names it.
    pub address: MessageAddress,
    /// The cells of the screen that show it: its wire with its label, or its row. The messages of a broadcast can share a row.
    pub cells: Vec<Position>,
    /// The cell with the sign of its fate, if it is a wire.
    pub tip: Option<Position>,
}

impl DrawnMessage {
    pub(super) const fn in_row(address: MessageAddress, cells: Vec<Position>) -> Self {
        Self { address, cells, tip: None }
    }
}

/// The messages that the screen shows.
pub fn drawn_messages(model: &Model) -> Vec<DrawnMessage> {
    let Some(places) = arrangement_now(model) else { return vec![] };
    let buffer = &mut Buffer::empty(places.body);
    super::draw(model, &model.theme(), places.body, buffer).rows.messages
}
