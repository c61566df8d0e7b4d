//! The number of nodes that have an update, by round.

use orrery_explain::story_view::Spread;
use orrery_sim::internal::grouped;

use crate::panes::words;
use crate::render::text::Pen;
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;

/// The fewest rounds on the axis, if the true number is hidden.
const HIDDEN_ROUNDS: u64 = 11;
/// The most columns for a round.
const WIDEST: usize = 3;

/// Draws the curve from the column `left` on. Its bars and their numbers take `height` lines, and its title one more.
pub(super) fn draw(
    model: &Model,
    theme: &Theme,
    spread: &Spread,
    (left, height): (usize, usize),
    pen: &mut Pen<'_>,
) {
    let nodes = model.session().header().nodes as usize;
    let top = grouped(nodes as u64);
    let start = left + top.len() + 1;
    let lines = height - 1;
    pen.put(left, 0, Tone::Faint, &top);
    pen.put(start - 2, lines - 1, Tone::Faint, "0");
    for y in 0..lines {
        pen.put(start - 1, y, Tone::Faint, theme.signs.bar);
    }
    pen.put(start, height, Tone::Faint, &format!("by rounds of {}", words::rounded(spread.round)));
    if model.shown_time() < spread.start {
        return;
    }

    let now = spread.round_at(model.shown_time());
    let last = if model.hides_future() {
        HIDDEN_ROUNDS
    } else {
        spread.receptions.last().map_or(0, |it| it.round)
    };
    let rounds = last.max(now) + 1;
    let columns = pen.width().saturating_sub(start).max(1);
    let pitch = (columns / rounds as usize).clamp(1, WIDEST);
    let step = rounds.div_ceil((columns / pitch) as u64);
    let mut free_from = start;
    for (place, first) in (0..rounds).step_by(step as usize).enumerate() {
        let x = start + place * pitch;
        if x >= free_from {
            free_from = pen.put(x, lines, Tone::Faint, &first.to_string()) + 1;
        }
        let is_present = (first..first + step).contains(&now);
        let event = if is_present {
            model.cursor()
        } else if first > now && model.hides_future() {
            continue;
        } else {
            model.session().last_by(spread.end_of(first + step - 1))
        };
        let count = spread.holders(event).len();
        let eighths = (count * lines * 8).div_ceil(nodes);
        let bar = (pitch - 1).max(1);
        // The shade of a later round has no parts of a line.
        let cells = if first > now { (eighths + 4) / 8 } else { eighths.div_ceil(8) };
        for line in 0..cells {
            let level = theme.signs.levels[(eighths - line * 8).min(8) - 1];
            let (tone, sign) = match first {
                _ if is_present => (Tone::Title, level),
                _ if first < now => (Tone::Good, level),
                _ => (Tone::Faint, if theme.is_ascii() { "." } else { "░" }),
            };
            pen.put(x, lines - 1 - line, tone, &sign.repeat(bar));
        }
        if is_present && let Some(y) = lines.checked_sub(eighths.div_ceil(8) + 1) {
            let number = grouped(count as u64);
            pen.put((x + bar).saturating_sub(number.len()).max(start), y, Tone::Title, &number);
        }
    }
}
