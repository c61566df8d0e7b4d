//! The details beside the picture: one of five panes, or the fields of the selected message or node.

use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use super::{event, history, message, network, node, pending};
use crate::input::action::Pane;
use crate::render::frame::{self, Caption};
use crate::render::text::{Line, Pen, draw_lines};
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;
use crate::state::reading::Reading;

/// Draws the details with their frame.
pub(super) fn draw(model: &Model, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let (width, height) = frame::inner_size(area);
    let lines = lines(model, theme, width);
    let offset = model.scroll.min(lines.len().saturating_sub(height));
    let position = frame::position(offset, height, lines.len());
    let caption = Caption { title: title(model, width), position, is_focused: false };
    let inner = frame::draw(&caption, theme, area, buffer);
    if model.reading.is_none() && model.pane == Pane::Network {
        network::draw(model, theme, inner, buffer);
    } else {
        draw_lines(&mut Pen::new(buffer, inner, theme), &lines, offset);
    }
}

/// How many lines of the details are seen in `area`, and how many there are.
pub(crate) fn extent(model: &Model, area: Rect) -> (usize, usize) {
    let (width, height) = frame::inner_size(area);
    (height, lines(model, &model.theme(), width).len())
}

fn lines(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    match (&model.reading, model.pane) {
        (Some(Reading::Message(details)), _) => message::lines(model, details, theme, width),
        (Some(Reading::Node(id)), _) => node::lines(model, *id, theme, width),
        (None, Pane::Node) => node::lines(model, model.target(), theme, width),
        (None, Pane::Pending) => pending::lines(model, theme, width),
        (None, Pane::Event) => event::lines(model, theme, width),
        (None, Pane::History) => history::lines(model, theme, width),
        (None, Pane::Network) => vec![],
    }
}

/// The tabs of all panes, or only that of the shown one if `width` has no room for the others.
fn title(model: &Model, width: usize) -> Line {
    let shown = match model.reading {
        Some(Reading::Message(_)) => return Line::of(Tone::Title, "Message "),
        Some(Reading::Node(_)) => return Line::of(Tone::Title, "Node "),
        None => tab(model, model.pane),
    };
    let tabs = Pane::ALL.iter().fold(Line::default(), |line, pane| line.and(tab(model, *pane)));
    if tabs.width() <= width { tabs } else { shown.then(Tone::Faint, "Tab: the others ") }
}

/// In free play the digits deliver messages, so its tabs have none.
fn tab(model: &Model, pane: Pane) -> Line {
    let digit = if model.is_free_play() { String::new() } else { format!("{} ", pane.digit()) };
    if pane == model.pane {
        Line::of(Tone::Title, format!("[{digit}{}] ", pane.title()))
    } else {
        Line::of(Tone::Faint, format!("{digit}{} ", pane.title()))
    }
}

/// The pane whose tab is at `click`, if the details in `area` show all tabs.
pub(crate) fn tab_at(model: &Model, area: Rect, click: Position) -> Option<Pane> {
    let x = usize::from(click.x.checked_sub(area.x + 1)?);
    let widths = Pane::ALL.map(|pane| tab(model, pane).width());
    let has_all_tabs =
        title(model, frame::inner_size(area).0).width() == widths.iter().sum::<usize>();
    if click.y != area.y || !has_all_tabs {
        return None;
    }
    let index = (0..widths.len()).find(|index| x < widths[..=*index].iter().sum::<usize>())?;
    Some(Pane::ALL[index])
}
