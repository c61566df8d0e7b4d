//! The middle of the story view: the table of nodes, and their messages in the form that `room` chooses.

use super::drawn::DrawnMessage;
use super::room::{self, Arrangement, Form, LIST_HEIGHT};
use super::table::Table;
use super::{epidemic, fates, message_list, wires};
use crate::ui::render::text::Pen;
use crate::ui::render::theme::Theme;
use crate::ui::state::model::Model;

/// Draws the picture. Returns the messages that it shows.
pub(super) fn draw(model: &Model, theme: &Theme, pen: &mut Pen<'_>) -> Vec<DrawnMessage> {
    let exchange = model.shown_exchange();
    if epidemic::draw(model, theme, &exchange, pen) {
        return vec![];
    }
    let table = Table::new(model, theme, pen.width(), pen.height());
    let Arrangement { grid, pitch, form } =
        room::arrange(&table, &exchange, pen.width(), pen.height());
    let rows = table.draw(&grid, pitch, pen);
    match form {
        Form::Wires { left } => wires::draw(model, theme, &exchange, (&rows, left), pen),
        Form::Column { left } => fates::draw_column(model, theme, &exchange, (&rows, left), pen),
        Form::List => {
            // The list has a blank line above and below it, as far as it can spare them.
            let free = pen.height().saturating_sub(grid.height());
            let margin = usize::from(free > LIST_HEIGHT);
            let height = free.saturating_sub(2 * margin).max(free.min(LIST_HEIGHT));
            message_list::draw(
                model,
                theme,
                &exchange,
                height,
                &mut pen.below(grid.height() + margin),
            )
        }
    }
}
