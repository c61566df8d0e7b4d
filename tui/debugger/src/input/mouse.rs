//! What the mouse does: it goes to places of the run, chooses nodes, panes and entries of lists, and scrolls.

use ratatui::layout::{Position, Rect};

use super::action::Action;
use crate::menus::choose::in_menu;
use crate::panes::{details, menu, story};
use crate::render::view;
use crate::state::model::Model;
use crate::state::update::{Command, update};

/// How many lines or events one notch of the wheel moves.
const NOTCH: usize = 3;

/// What the mouse did, and in which cell.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mouse {
    /// The column, from 0.
    pub x: u16,
    /// The row, from 0.
    pub y: u16,
    /// What it did there.
    pub gesture: Gesture,
}

/// What a mouse can do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Gesture {
    /// The left button went down.
    Press,
    /// It was moved with the button down.
    Drag,
    /// The wheel was turned towards the user.
    WheelDown,
    /// The wheel was turned away.
    WheelUp,
}

impl Gesture {
    /// The action that is equivalent to a notch of the wheel.
    pub(crate) const fn as_step(self) -> Option<Action> {
        match self {
            Self::Press | Self::Drag => None,
            Self::WheelDown => Some(Action::Next),
            Self::WheelUp => Some(Action::Previous),
        }
    }
}

/// Does what the mouse asks for.
pub fn point(model: &mut Model, mouse: Mouse) -> Option<Command> {
    if model.prompt.is_some() {
        return None;
    }
    let is_covered = !model.menus.is_empty() || model.help.is_some() || model.difference.is_some();
    if let Some(step) = mouse.gesture.as_step().filter(|_| is_covered) {
        return (0..NOTCH).find_map(|_| update(model, step.clone()));
    }
    if !model.menus.is_empty() {
        return in_list(model, mouse);
    }
    if is_covered {
        return None;
    }
    let body = view::arrangement_now(model)?.body;
    let position = Position::new(mouse.x, mouse.y);
    if let Some(step) = mouse.gesture.as_step() {
        if story::picture_in(model, body).details.contains(position) {
            model.scroll_details(step == Action::Next, NOTCH);
            return None;
        }
        return update(model, step);
    }
    if let Some(time) = story::time_at(model, body, position) {
        model.status = None;
        model.jump_to(model.session().last_by(time));
    } else if mouse.gesture == Gesture::Press {
        model.status = None;
        click(model, body, position);
    }
    None
}

/// Selects a message or a node, or shows a pane. A click on any other row of the diagram, or on the selected one, goes to its
/// event. A click on nothing ends the selection.
fn click(model: &mut Model, body: Rect, position: Position) {
    let picture = story::picture_in(model, body);
    if picture.details.contains(position) {
        if let Some(pane) = details::tab_at(model, picture.details, position) {
            model.show_pane(pane);
        }
        return;
    }
    let hit = story::listed_at(model, body, position).or_else(|| picture.selection_at(position));
    let is_new = hit.is_some() && hit != model.selection() && model.is_offered(hit);
    match picture.event_at(position) {
        Some(event) if !is_new => model.step_to(event),
        _ => model.select(hit),
    }
}

/// Selects the entry below the mouse, or executes it if it was already selected. Outside of the list, closes the list.
fn in_list(model: &mut Model, mouse: Mouse) -> Option<Command> {
    if mouse.gesture != Gesture::Press {
        return None;
    }
    let area = view::menu_area(model, view::arrangement_now(model)?);
    let menu = model.menus.last_mut()?;
    match menu::entry_at(menu, area, mouse) {
        menu::Hit::Entry(place) if place == menu.chosen => return in_menu(model, &Action::Accept),
        menu::Hit::Entry(place) => menu.chosen = place,
        menu::Hit::Frame => {}
        menu::Hit::Beside => drop(model.menus.pop()),
    }
    None
}
