//! Draws a scene as a list below the figure, where there is no room beside the rows of the nodes.
//!
//! A *broadcast* is the messages of one kind that one event has sent. Each has a line, with its receivers grouped by
//! what has become of their messages: `0.502s  Prepare 1.n2: n2 → n1 ✓  n3 ✗ lost`.

use std::collections::BTreeMap;

use orrery_harness::internal::Fate;
use orrery_harness::words::listed;
use orrery_sim::NodeId;

use super::drawn::{self, DrawnMessage};
use super::labels;
use super::scene::{Arrow, Scene};
use crate::ui::navigation::exchange::Exchange;
use crate::ui::render::text::{Line, Pen};
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

/// The columns for the time at the start of a line.
const TIME: usize = 8;

/// Draws at most `height` lines from the top of the pen. Returns the messages that they show.
pub(super) fn draw(
    model: &Model,
    theme: &Theme,
    exchange: &Exchange,
    height: usize,
    pen: &mut Pen<'_>,
) -> Vec<DrawnMessage> {
    let scene = Scene::of(model, exchange);
    let height = height.min(pen.height());
    let broadcasts = most_important(scene.broadcasts(), height);
    let share = labels::share_drawn(&scene, broadcasts.iter().map(Vec::len).sum());
    // The count of messages has a line of its own if one is free, and otherwise the end of the last line.
    let mut last_line_width = pen.width();
    if let Some(share) = share {
        if broadcasts.len() < pen.height() {
            pen.put(TIME, broadcasts.len(), Tone::Faint, &share);
        } else if let Some(last_line) = broadcasts.len().checked_sub(1) {
            last_line_width = pen.width().saturating_sub(share.len() + 1);
            pen.put(last_line_width + 1, last_line, Tone::Faint, &share);
        }
    }
    let mut messages = vec![];
    for (y, broadcast) in broadcasts.iter().enumerate() {
        let room = if y + 1 == broadcasts.len() { last_line_width } else { pen.width() };
        let line = fitting_line(broadcast, theme, room).clipped(room, theme.signs.ellipsis);
        let width = pen.line(0, y, &line);
        messages
            .extend(broadcast.iter().map(|arrow| DrawnMessage::in_row(arrow, pen, 0, y, width)));
    }
    drawn::in_order(messages)
}

/// At most `lines` broadcasts. The newest one stays, and then those with a loss, a refusal or a deciding message.
fn most_important(mut broadcasts: Vec<Vec<&Arrow>>, lines: usize) -> Vec<Vec<&Arrow>> {
    let is_routine = |broadcast: &Vec<&Arrow>| {
        !broadcast.iter().any(|arrow| arrow.fate.is_loss() || arrow.matters())
    };
    while broadcasts.len() > lines {
        let older = &broadcasts[..broadcasts.len() - 1];
        broadcasts.remove(older.iter().position(is_routine).unwrap_or(0));
    }
    broadcasts
}

/// The line of a broadcast in the longest form that fits into `width`.
fn fitting_line(broadcast: &[&Arrow], theme: &Theme, width: usize) -> Line {
    let kind = broadcast[0].logged.kind;
    let label = common_label(broadcast).unwrap_or(kind);
    let forms = [
        line(broadcast, label, labels::fate_with_reason, theme),
        line(broadcast, label, labels::fate_name, theme),
    ];
    let fitting = forms.into_iter().find(|form| form.width() <= width);
    fitting.unwrap_or_else(|| line(broadcast, kind, labels::fate_name, theme))
}

/// The label of the messages that have arrived, if they agree. A traitor may send `attack` to n2 and `retreat` to n3.
fn common_label<'a>(broadcast: &[&'a Arrow]) -> Option<&'a str> {
    let mut known = broadcast.iter().filter(|arrow| arrow.label != arrow.logged.kind);
    let label = known.next()?.label.as_str();
    if known.all(|arrow| arrow.label == label) { Some(label) } else { None }
}

/// The receivers of one line that share a sign. A yes and a no have one fate, but not one sign.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Group {
    fate: Fate,
    has_refused: bool,
}

fn line(
    broadcast: &[&Arrow],
    label: &str,
    describe: fn(Fate) -> &'static str,
    theme: &Theme,
) -> Line {
    let mut groups: BTreeMap<Group, Vec<&Arrow>> = BTreeMap::new();
    for &arrow in broadcast {
        groups
            .entry(Group { fate: arrow.fate, has_refused: arrow.has_refused() })
            .or_default()
            .push(arrow);
    }
    let first = broadcast[0];
    let mut line = theme.line(Tone::Faint, labels::time(first.logged.sent_at)).pad_to(TIME);
    line.add(Tone::Plain, format!("{label}: {} {} ", first.sender(), theme.signs.to));
    for (index, (group, arrows)) in groups.iter().enumerate() {
        let gap = if index == 0 { "" } else { "  " };
        let receivers: Vec<NodeId> = arrows.iter().map(|arrow| arrow.receiver()).collect();
        let sign = labels::arrow_sign(arrows[0], theme);
        let words = if group.has_refused { "no" } else { describe(group.fate) };
        line.add(
            sign.tone,
            format!("{gap}{} {} {words}", listed(&receivers), sign.text).trim_end(),
        );
    }
    line
}
