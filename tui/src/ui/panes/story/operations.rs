//! The last operations of clients, as bars on one axis of time.

use orrery_harness::session::OperationView;

use super::{labels, safety};
use crate::ui::panes::history;
use crate::ui::render::text::{Line, Pen};
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

pub(super) fn draw(model: &Model, theme: &Theme, pen: &mut Pen<'_>) {
    let facts = safety::facts(model);
    let letter = |operation: &OperationView| {
        let own = [Some(operation.invoked_at), operation.ended_at];
        facts.iter().find(|it| it.event.is_some() && own.contains(&it.event)).map(|it| it.letter)
    };
    let mut shown: Vec<_> = model.session().view().operations.iter().rev().collect();
    shown.sort_by_key(|operation| (letter(operation).is_none(), operation.ended.is_some()));
    shown.truncate(pen.height().saturating_sub(1));
    shown.sort_by_key(|operation| operation.invoked_at);
    let Some(first) = shown.first() else { return };

    let times = first.invoked..model.shown_time();
    let left = pen.width() * 2 / 3;
    let width = pen.width() - left;
    let now = labels::time(times.end);
    pen.put(2, 0, Tone::Title, "clients");
    pen.put(left, 0, Tone::Faint, &labels::time(times.start));
    pen.put(pen.width().saturating_sub(now.len()), 0, Tone::Faint, &now);
    for (operation, y) in shown.into_iter().zip(1..) {
        let tone = if letter(operation).is_some() { Tone::Violation } else { Tone::Client };
        let ending = match &operation.ending {
            Some(ending) => Line::of(Tone::Plain, format!(" {} {ending}", theme.signs.to)),
            None => Line::of(Tone::Faint, " waits"),
        };
        let asked = Line::of(tone, format!("{} {}", operation.client, operation.asked));
        let room = left.saturating_sub(asked.width() + 3).max(left / 2);
        let ending = ending.clipped(room, theme.signs.ellipsis);
        let asked = asked.clipped(left.saturating_sub(ending.width() + 3), theme.signs.ellipsis);
        pen.put(0, y, tone, letter(operation).unwrap_or_default());
        pen.line(2, y, &asked.and(ending));
        let bar = history::span(operation, times.clone(), theme, width);
        let drawn = bar.trim_start();
        pen.put(left + bar.len() - drawn.len(), y, tone, drawn);
    }
}
