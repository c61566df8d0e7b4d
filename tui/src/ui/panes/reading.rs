//! The page that shows a selected message or node in full.

use orrery_harness::internal::Fate;

use super::event;
use super::help::entry;
use super::story::labels;

use crate::ui::render::text::Line;
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;
use crate::ui::state::reading::{MessageDetails, Reading};

pub(in crate::ui) const fn title(reading: &Reading) -> &'static str {
    match reading {
        Reading::Message(_) => "Message",
        Reading::Node(_) => "Node",
    }
}

pub(in crate::ui) fn lines(
    model: &Model,
    reading: &Reading,
    theme: &Theme,
    width: usize,
) -> Vec<Line> {
    match reading {
        Reading::Message(message) => message_lines(message, theme, width),
        Reading::Node(node) => event::state(model, *node, theme, width),
    }
}

fn message_lines(message: &MessageDetails, theme: &Theme, width: usize) -> Vec<Line> {
    let address = message.address;
    let heading = format!("{} {} {}  {}", address.from, theme.signs.to, address.to, message.label);
    let mut lines = theme.line(Tone::Title, heading).wrap(width, 0);
    lines.push(Line::default());
    let mut add = |name: &str, text: &str| lines.extend(entry(Tone::Faint, name, text, width));
    if let Some(value) = &message.value {
        add("content", value);
    }
    if let Some(time) = message.sent_at {
        add("sent", &time.to_string());
    }
    let Some(row) = &message.handling else {
        add("it is", fate_words(message.fate));
        return lines;
    };
    add("handled", &format!("{}, in event {}", row.time, row.number));
    if let Some(role) = &row.new_role {
        add("new role", role);
    }
    for (index, effect) in row.effect_lines().iter().enumerate() {
        add(if index == 0 { "effects" } else { "" }, effect);
    }
    lines
}

/// What has become of a message, as the list and the page say it.
pub(super) const fn fate_words(fate: Fate) -> &'static str {
    match fate {
        Fate::Handled => "arrived",
        _ => labels::fate_with_reason(fate),
    }
}
