//! Draws the whole screen into a buffer, as a pure function of the model.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::frame::{self, Caption};
use super::layout::{self, Arrangement, SMALLEST, Wishes};
use super::text::{Line, Pen, draw_lines};
use super::theme::{Theme, Tone};
use crate::ui::input::action::Pane;
use crate::ui::input::mouse::Mouse;
use crate::ui::panes::{
    about, cluster, difference, event, explanation, figure, header, help, history, menu, network,
    nodes, pending, reading, scrubber, space_time, story,
};
use crate::ui::state::model::{Model, Sheet};

impl Model {
    /// The appearance that the settings choose, with the names of this run's nodes.
    pub(in crate::ui) fn theme(&self) -> Theme {
        let mut theme = Theme::new(self.settings.theme, self.settings.is_ascii);
        theme.groups = self.session().groups();
        theme
    }
}

/// Draws the debugger.
pub fn draw(model: &Model, area: Rect, buffer: &mut Buffer) {
    let theme = model.theme();
    let Some(places) = arrangement(model, area) else {
        return too_small(&theme, area, buffer);
    };
    header::draw(model, &theme, places.header, buffer);
    for &(pane, place) in &places.panes {
        draw_pane(model, &theme, &places, (pane, place), buffer);
    }
    scrubber::draw(model, &theme, places.scrubber, buffer);
    if model.is_free_play() && model.menus.is_empty() {
        let line = Rect { y: places.scrubber.bottom(), ..places.hints };
        header::draw_shortcuts(model, &theme, line, buffer);
    }
    header::draw_foot(model, &theme, places.status, places.hints, buffer);
    if let Some(menu) = model.menus.last() {
        let aimed = model.is_in_fault_menu().then(|| model.with_nodes(menu));
        menu::draw(aimed.as_ref().unwrap_or(menu), &theme, menu_area(model, &places), buffer);
    }
    if let Some(prompt) = &model.prompt {
        // The line in which the user types remains visible, wherever it is.
        let body = body(&places);
        let bottom = places.status.map_or(body.bottom(), |status| status.y);
        let above = Rect { height: bottom.saturating_sub(body.y), ..body };
        menu::draw_offers(prompt, &theme, above, buffer);
    }
    if let Some(difference) = &model.difference {
        difference::draw(model, difference, &theme, body(&places), buffer);
    }
    if let Some(offset) = model.help {
        let area = body(&places);
        let (title, lines) = sheet(model, &theme, inner_size(area).0);
        help::draw(title, &lines, offset, &theme, area, buffer);
    }
    if let Some(editor) = &model.editor {
        editor.draw(&theme, area, buffer);
    }
}

/// Says which size is needed.
pub(crate) fn too_small(theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let (width, height) = SMALLEST;
    let sign = if theme.is_ascii() { "x" } else { "×" };
    let text = format!(
        "{width}{sign}{height} needed, this is {}{sign}{}. Enlarge the window, or press q to quit.",
        area.width, area.height
    );
    let lines = Line::of(Tone::Plain, text).wrap(area.width.into(), 0);
    draw_lines(&mut Pen::new(buffer, area, theme), &lines, 0);
}

fn arrangement(model: &Model, area: Rect) -> Option<Arrangement> {
    let Model { focus, lower, is_zoomed, .. } = *model;
    let is_opening = about::is_opening(model);
    let focus = if is_opening && !is_zoomed { Pane::Event } else { focus };
    let lower = if is_opening { Pane::Event } else { lower };
    let wishes = Wishes { focus, lower, is_zoomed, scrubber: scrubber::height(model, area.height) };
    let mut places = layout::arrange(area, wishes)?;
    if !model.drawing.is_hidden {
        places = places.with_figure(wishes, |most| {
            let (width, height) = inner_size(most);
            figure::height(model, width, height).min(height) as u16 + 2
        });
        if model.session().header().nodes as usize <= cluster::MAX_NODES {
            // The description and a pane in use need their room.
            if matches!(focus, Pane::SpaceTime | Pane::Figure) {
                places.stack_network();
            }
            if model.is_free_play() {
                places.enlarge_network(focus);
            }
        }
    }
    if model.is_free_play() {
        places.free_line();
    }
    Some(places)
}

/// The area for the open list. Those of faults leave the figure visible, because it shows the nodes that they act on.
pub(in crate::ui) fn menu_area(model: &Model, places: &Arrangement) -> Rect {
    const LEAST_HEIGHT: u16 = 9;
    let body = body(places);
    match places.place(Pane::Figure) {
        Some(figure) if model.has_fault_menu => {
            let height = (body.bottom() - figure.bottom()).max(LEAST_HEIGHT).min(body.height);
            Rect { y: body.bottom() - height, height, ..body }
        }
        _ => body,
    }
}

/// The current positions of everything on the screen.
pub fn arrangement_now(model: &Model) -> Option<Arrangement> {
    let (width, height) = model.size;
    arrangement(model, Rect::new(0, 0, width, height))
}

/// The panes that share the place of `pane`, which its frame names; none where it has its own.
pub fn tabs(places: &Arrangement, pane: Pane) -> &'static [Pane] {
    let is_apart = |other| other != pane && places.place(other).is_some();
    if !places.has_tabs || places.panes.last().is_none_or(|(last, _)| *last != pane) {
        return &[];
    }
    let end = if places.panes.len() == 1 { Pane::ALL.len() } else { Pane::Figure.index() };
    &Pane::ALL[usize::from(is_apart(Pane::SpaceTime))..end]
}

fn draw_pane(
    model: &Model,
    theme: &Theme,
    places: &Arrangement,
    (pane, place): (Pane, Rect),
    buffer: &mut Buffer,
) {
    let is_focused = pane == model.focus;
    let shared = tabs(places, pane);
    let (width, height) = inner_size(place);
    let is_about = about::is_opening(model) && pane == Pane::Event;
    let title = if is_about {
        theme.line(Tone::Title, "About (a shows all) ")
    } else {
        // A pane may add words about nodes to its title.
        theme.empty_line().and(frame::title(pane, shared, is_focused, width))
    };
    match pane {
        Pane::SpaceTime => return space_time::draw(model, theme, title, place, buffer),
        Pane::Figure if model.is_projecting() => {
            story::draw(model, theme, place, buffer);
            return;
        }
        Pane::Figure => return figure::draw(model, theme, title, place, buffer),
        Pane::Network => {
            let caption = Caption { title, is_focused, ..Caption::default() };
            let inner = frame::draw(&caption, theme, place, buffer);
            return network::draw(model, theme, inner, buffer);
        }
        Pane::Nodes | Pane::Pending | Pane::Event | Pane::History => {}
    }
    let lines = lines_of(model, theme, pane, width);
    let (fixed, lines) = lines.split_at(fixed(pane).min(lines.len()));
    let height = height.saturating_sub(fixed.len());
    let offset = offset(model, pane, height, lines.len());
    let position =
        if is_about { String::new() } else { frame::position(offset, height, lines.len()) };
    let inner = frame::draw(&Caption { title, position, is_focused }, theme, place, buffer);
    draw_lines(&mut Pen::new(buffer, inner, theme), fixed, 0);
    let below = inner.height.saturating_sub(fixed.len() as u16);
    let inner = Rect { y: inner.bottom() - below, height: below, ..inner };
    draw_lines(&mut Pen::new(buffer, inner, theme), lines, offset);
}

/// How many lines of a pane do not scroll: the heading of the table of nodes.
const fn fixed(pane: Pane) -> usize {
    if matches!(pane, Pane::Nodes) { 1 } else { 0 }
}

/// The first visible line of a pane with `total` lines, of which `height` fit.
fn offset(model: &Model, pane: Pane, height: usize, total: usize) -> usize {
    let scrolled = model.scroll[pane.index()];
    let wanted = if scrolled == 0 { anchor(model, pane, height) } else { scrolled };
    wanted.min(total.saturating_sub(height))
}

/// The line of the text of a pane that the mouse is at.
pub(crate) fn line_at(model: &Model, pane: Pane, area: Rect, mouse: Mouse) -> Option<usize> {
    let (_, height) = inner_size(area);
    let y = usize::from(mouse.y).checked_sub(usize::from(area.y) + 1).filter(|y| *y < height)?;
    let fixed = fixed(pane);
    let total = text_height(model, pane);
    let offset = offset(model, pane, height.saturating_sub(fixed), total);
    Some(if y < fixed { y } else { y + offset })
}

/// The initial scroll position of a pane. The table of nodes shows the selected one.
fn anchor(model: &Model, pane: Pane, height: usize) -> usize {
    if pane == Pane::Nodes { (model.selected.index() + 1).saturating_sub(height) } else { 0 }
}

/// The text of a pane other than the diagram.
pub fn lines_of(model: &Model, theme: &Theme, pane: Pane, width: usize) -> Vec<Line> {
    match pane {
        Pane::SpaceTime | Pane::Network | Pane::Figure => Vec::new(),
        Pane::Nodes => nodes::lines(model, theme, width),
        Pane::Pending => pending::lines(model, theme, width),
        Pane::Event => event::lines(model, theme, width),
        Pane::History => history::lines(model, theme, width),
    }
}

fn inner_size(place: Rect) -> (usize, usize) {
    (usize::from(place.width.saturating_sub(2)), usize::from(place.height.saturating_sub(2)))
}

fn place_now(model: &Model, pane: Pane) -> Option<Rect> {
    arrangement_now(model)?.place(pane)
}

/// How many lines of `pane` are seen at once.
pub fn page(model: &Model, pane: Pane) -> usize {
    let heading = if pane == Pane::SpaceTime { 1 } else { fixed(pane) };
    place_now(model, pane).map_or(LEAP, |place| inner_size(place).1.saturating_sub(heading))
}

/// The size of a page if nothing is visible.
const LEAP: usize = 10;

/// How many lines `pane` has that scroll.
pub(crate) fn text_height(model: &Model, pane: Pane) -> usize {
    let theme = model.theme();
    let place = place_now(model, pane);
    let lines = place.map_or(0, |place| match (pane, inner_size(place)) {
        (Pane::Figure, (width, height)) => figure::height(model, width, height),
        (_, (width, _)) => lines_of(model, &theme, pane, width).len(),
    });
    lines.saturating_sub(fixed(pane))
}

/// The area between the header and the keys, where the help is shown.
fn body(places: &Arrangement) -> Rect {
    let top = places.header.bottom();
    Rect { y: top, height: places.hints.y.saturating_sub(top), ..places.header }
}

/// The current area for lists and texts over the panes.
pub(crate) fn body_now(model: &Model) -> Option<Rect> {
    arrangement_now(model).map(|places| body(&places))
}

/// The text over the panes.
fn sheet(model: &Model, theme: &Theme, width: usize) -> (&'static str, Vec<Line>) {
    match model.sheet {
        _ if let Some(page) = &model.reading => {
            (reading::title(page), reading::lines(model, page, theme, width))
        }
        _ if model.has_about => ("About", about::lines(model, theme, width)),
        Sheet::Help if model.is_projecting() => ("Help", help::story_lines(width)),
        Sheet::Help => ("Help", help::lines(theme, width)),
        Sheet::Explanation if model.is_free_play() => {
            ("Safety and progress", explanation::lines(model, theme, width))
        }
        Sheet::Explanation => {
            ("Why the run ends as it does", explanation::lines(model, theme, width))
        }
    }
}

/// How many lines of the text over the panes are seen at once.
pub(crate) fn help_page(model: &Model) -> usize {
    body_now(model).map_or(LEAP, |place| inner_size(place).1)
}

/// How many lines the text over the panes has.
pub(crate) fn help_height(model: &Model) -> usize {
    let theme = model.theme();
    body_now(model).map_or(0, |place| sheet(model, &theme, inner_size(place).0).1.len())
}
