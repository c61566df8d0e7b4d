//! One message with all its fields, and what became of it.

use super::story::labels;
use super::{event, tree};
use crate::render::text::Line;
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;
use crate::state::reading::MessageDetails;

/// The text of the pane.
pub(super) fn lines(
    model: &Model,
    message: &MessageDetails,
    theme: &Theme,
    width: usize,
) -> Vec<Line> {
    let address = message.address;
    let heading = format!("{} {} {}  {}", address.from, theme.signs.to, address.to, message.label);
    let mut lines = theme.line(Tone::Title, heading).wrap(width, 0);
    if let Some(fields) = &message.fields {
        let notation = model.session().notation();
        let format = tree::Format { notation, numbers: &tree::Numbers::default(), width, theme };
        lines.extend(tree::lines_in(format, fields, None));
    }
    let mut add = |label: &str, text: &str| {
        lines.extend(event::labelled(theme, label, text).wrap(width, event::LABEL_WIDTH));
    };
    if let Some(time) = message.sent_at {
        add("sent", &time.to_string());
    }
    let Some(row) = &message.handling else {
        add("it is", labels::fate_with_reason(message.fate));
        return lines;
    };
    add("handled", &format!("{}, in event {}", row.time, row.number));
    if let Some(role) = &row.new_role {
        add("role", &format!("{} becomes {role}", address.to));
    }
    for (index, effect) in row.effect_lines().iter().enumerate() {
        add(if index == 0 { "did" } else { "" }, effect);
    }
    lines
}
