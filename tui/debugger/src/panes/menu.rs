//! A list to choose from, over the panes.

use orrery_check::text::clip;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::input::completion::Offer;
use crate::input::mouse::Mouse;
use crate::input::prompt::Prompt;
use crate::menus::menu::{Menu, Then};
use crate::render::frame::{self, Caption};
use crate::render::text::{Line, Pen, draw_lines};
use crate::render::theme::{Theme, Tone};

/// The minimum width of a list, if there is room.
const USUAL: usize = 72;
/// The number of suggestions that are visible at once.
const OFFERS: u16 = 8;

/// Draws the list in the lower left corner of `area`, so that the diagram around the cursor mostly stays seen.
pub(crate) fn draw(menu: &Menu, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let width = width(menu, area);
    let lines: Vec<Line> = menu
        .entries
        .iter()
        .enumerate()
        .map(|(place, entry)| {
            let is_chosen = place == menu.chosen;
            let (sign, tone) =
                if is_chosen { (theme.signs.cursor, Tone::Selected) } else { (" ", Tone::Plain) };
            let tone = match &entry.then {
                Then::Do(_)
                | Then::Go(_)
                | Then::Branch(_)
                | Then::Stop(_)
                | Then::Sides(_, Some(_))
                | Then::Export(_)
                | Then::Explore(_)
                | Then::Act(_) => tone,
                Then::Choose(_) | Then::Sides(..) | Then::Ask(..) if is_chosen => tone,
                Then::Choose(_) | Then::Sides(..) | Then::Ask(..) => Tone::Key,
            };
            let text = clip(&entry.text, width.saturating_sub(4), theme.signs.ellipsis);
            theme.line(Tone::Focus, format!("{sign} ")).then(tone, text)
        })
        .collect();
    draw_box(&menu.title, &lines, menu.chosen, (width, area.height), theme, area, buffer);
}

/// How wide a list is.
fn width(menu: &Menu, area: Rect) -> usize {
    let widest = menu.entries.iter().map(|entry| entry.text.chars().count() + 4).max();
    widest.unwrap_or(0).max(USUAL).min(area.width.into())
}

/// What is below the mouse while a list is open.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hit {
    /// The entry of that place.
    Entry(usize),
    /// The frame of the list.
    Frame,
    /// The area outside the list.
    Beside,
}

/// What is below the mouse while `menu` is open in `area`.
pub(crate) fn entry_at(menu: &Menu, area: Rect, mouse: Mouse) -> Hit {
    let size = (width(menu, area), area.height);
    let (place, offset) = box_place(menu.entries.len(), menu.chosen, size, area);
    if !place.contains((mouse.x, mouse.y).into()) {
        return Hit::Beside;
    }
    let line = mouse.y.checked_sub(place.y + 1).map(|line| usize::from(line) + offset);
    let is_inside = mouse.y + 1 < place.bottom();
    line.filter(|line| is_inside && *line < menu.entries.len()).map_or(Hit::Frame, Hit::Entry)
}

/// The place of a list with this many lines, and its first visible line.
fn box_place(
    lines: usize,
    chosen: usize,
    (width, highest): (usize, u16),
    area: Rect,
) -> (Rect, usize) {
    let wanted = u16::try_from(lines.max(1) + 2).unwrap_or(u16::MAX);
    let height = wanted.min(highest).min(area.height);
    let place = Rect { y: area.bottom() - height, width: width as u16, height, ..area };
    let inside = usize::from(height).saturating_sub(2);
    (place, chosen.saturating_sub(inside / 2).min(lines.saturating_sub(inside)))
}

/// Draws what can be typed next, above the line in which it is typed.
pub(crate) fn draw_offers(prompt: &Prompt, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    if prompt.offers.is_empty() {
        return;
    }
    let names = prompt.offers.iter().map(|offer| offer.text.chars().count()).max().unwrap_or(0);
    let line = |(place, offer): (usize, &Offer)| {
        let is_chosen = place == prompt.chosen;
        let (sign, tone) =
            if is_chosen { (theme.signs.cursor, Tone::Selected) } else { (" ", Tone::Plain) };
        let line = theme.line(Tone::Focus, format!("{sign} ")).then(tone, offer.text.clone());
        line.pad_to(names + 4).then(Tone::Faint, offer.about)
    };
    let lines: Vec<Line> = prompt.offers.iter().enumerate().map(line).collect();
    let widest = lines.iter().map(Line::width).max().unwrap_or(0) + 3;
    let size = (widest.max(24).min(area.width.into()), OFFERS + 2);
    draw_box("Tab takes it", &lines, prompt.chosen, size, theme, area, buffer);
}

/// Draws a frame with `lines` in the lower left corner of `area`, the chosen one among those that are seen.
fn draw_box(
    title: &str,
    lines: &[Line],
    chosen: usize,
    size: (usize, u16),
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) {
    let (place, offset) = box_place(lines.len(), chosen, size, area);
    Pen::new(buffer, place, theme).clear();
    let height = usize::from(place.height).saturating_sub(2);
    let caption = Caption {
        title: theme.line(Tone::Focus, format!("{title} ")),
        position: frame::position(offset, height, lines.len()),
        is_focused: true,
    };
    let inner = frame::draw(&caption, theme, place, buffer);
    draw_lines(&mut Pen::new(buffer, inner, theme), lines, offset);
}
