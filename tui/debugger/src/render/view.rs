//! Draws the whole screen into a buffer, as a pure function of the model.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::frame;
use super::layout::{Arrangement, SMALLEST};
use super::text::{Line, Pen, draw_lines};
use super::theme::{Theme, Tone};
use crate::panes::{about, difference, explanation, header, help, menu, story};
use crate::state::model::{Model, Sheet};

/// The lines that the list of faults leaves free at the top, if it can spare them: the headline and the table of nodes.
const ABOVE_FAULTS: u16 = 10;
/// The fewest lines of that list.
const MIN_FAULTS_HEIGHT: u16 = 9;

impl Model {
    /// The appearance that the settings choose, with the names of this run's nodes.
    pub(crate) fn theme(&self) -> Theme {
        let mut theme = Theme::new(self.settings.theme, self.settings.is_ascii);
        theme.groups = self.session().groups();
        theme
    }
}

/// Draws the debugger.
pub(crate) fn draw(model: &Model, area: Rect, buffer: &mut Buffer) {
    let theme = model.theme();
    let Some(places) = Arrangement::of(area, model.is_free_play()) else {
        return too_small(&theme, area, buffer);
    };
    header::draw(model, &theme, places.header, buffer);
    story::draw(model, &theme, places.body, buffer);
    if model.is_free_play() && model.menus.is_empty() {
        header::draw_shortcuts(model, &theme, places.shortcuts, buffer);
    }
    header::draw_foot(model, &theme, places.footer, buffer);
    if let Some(menu) = model.menus.last() {
        let aimed = model.is_in_fault_menu().then(|| model.with_nodes(menu));
        menu::draw(aimed.as_ref().unwrap_or(menu), &theme, menu_area(model, places), buffer);
    }
    let covered = places.covered();
    if let Some(prompt) = &model.prompt {
        menu::draw_offers(prompt, &theme, covered, buffer);
    }
    if let Some(difference) = &model.difference {
        difference::draw(model, difference, &theme, covered, buffer);
    }
    if let Some(offset) = model.help {
        let (title, lines) = sheet(model, &theme, frame::inner_size(covered).0);
        help::draw(title, &lines, offset, &theme, covered, buffer);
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

/// The area for the open list. That of faults leaves the table visible, because it shows the nodes that the faults hit.
pub(crate) fn menu_area(model: &Model, places: Arrangement) -> Rect {
    let covered = places.covered();
    if !model.has_fault_menu {
        return covered;
    }
    let height = covered.height.saturating_sub(ABOVE_FAULTS).max(MIN_FAULTS_HEIGHT);
    let height = height.min(covered.height);
    Rect { y: covered.bottom() - height, height, ..covered }
}

/// The current positions of everything on the screen.
pub(crate) fn arrangement_now(model: &Model) -> Option<Arrangement> {
    let (width, height) = model.size;
    Arrangement::of(Rect::new(0, 0, width, height), model.is_free_play())
}

/// The page that covers the screen.
fn sheet(model: &Model, theme: &Theme, width: usize) -> (&'static str, Vec<Line>) {
    match model.sheet {
        _ if model.has_about => ("About", about::lines(model, theme, width)),
        Sheet::Help => ("Help", help::lines(theme, width)),
        Sheet::Explanation if model.is_free_play() => {
            ("Safety and progress", explanation::lines(model, theme, width))
        }
        Sheet::Explanation => {
            ("Why the run ends as it does", explanation::lines(model, theme, width))
        }
    }
}

/// How many lines of that page are seen at once, and how many it has.
pub(crate) fn sheet_extent(model: &Model) -> (usize, usize) {
    let Some(places) = arrangement_now(model) else { return (0, 0) };
    let (width, height) = frame::inner_size(places.covered());
    (height, sheet(model, &model.theme(), width).1.len())
}
