//! The last lines of the story view in free play: the list of what can happen next.

use crate::ui::panes::words;
use crate::ui::render::text::Line;
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::by_hand::Offer;
use crate::ui::state::model::Model;

/// The list of what can happen next, in exactly `height` lines.
pub(super) fn offers(model: &Model, theme: &Theme, height: usize) -> Vec<Line> {
    if model.is_animating() {
        return vec![Line::default(); height];
    }
    let offers = model.offers();
    let chosen = model.drawing.offer;
    let page = height.saturating_sub(1).max(1);
    let first = (chosen + 1).saturating_sub(page);
    let mut title = Line::of(Tone::Title, "What happens next?");
    if !offers.is_empty() {
        title.add(Tone::Faint, "  Press a number, or choose with Up and Down.");
    }
    if first + page <= offers.len() {
        title.add(Tone::Faint, format!(" {} more below", offers.len() + 1 - first - page));
    }
    let mut lines = vec![title];
    for number in (first..=offers.len()).take(page) {
        let (tone, text) = match number.checked_sub(1) {
            Some(place) => offer_words(model, &offers[place], theme),
            None if offers.is_empty() && model.landmark(true).is_none() => (
                Tone::Plain,
                String::from("nothing, until you make a request; h and l choose its node"),
            ),
            None => (Tone::Plain, String::from("the run goes on by itself")),
        };
        let key = if (1..=9).contains(&number) { number.to_string() } else { " ".into() };
        let (cursor, tone) =
            if number == chosen { (theme.signs.cursor, Tone::Selected) } else { (" ", tone) };
        lines.push(Line::of(Tone::Key, format!("{cursor} {key} ")).then(tone, text));
    }
    lines.resize(height, Line::default());
    lines
}

fn offer_words(model: &Model, offer: &Offer<'_>, theme: &Theme) -> (Tone, String) {
    let view = model.session().view();
    match offer {
        Offer::Message(message, payload) => {
            let way = format!("{} {} {}", message.from, theme.signs.to, message.to);
            (Tone::Message, format!("{way:<9} {payload}"))
        }
        Offer::Timer(timer) => {
            let due =
                timer.due.map(|due| format!(", due in {}", words::rounded(due.since(view.time))));
            let node = timer.node.to_string();
            (Tone::Plain, format!("{node:<9} timeout: {}{}", timer.label, due.unwrap_or_default()))
        }
    }
}
