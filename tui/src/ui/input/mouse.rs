//! What the mouse does: it goes to places of the run, chooses nodes, panes and entries of lists, and scrolls.

use ratatui::layout::Rect;

use super::action::{Action, Pane};
use crate::ui::menus::choose::in_menu;
use crate::ui::panes::{menu, scrubber, space_time, story};
use crate::ui::render::frame;
use crate::ui::render::view;
use crate::ui::state::model::Model;
use crate::ui::state::update::{self, Command, update};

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
    let places = view::arrangement_now(model)?;
    let at = (mouse.x, mouse.y).into();
    if places.scrubber.contains(at) && mouse.gesture != Gesture::WheelDown {
        if mouse.gesture != Gesture::WheelUp {
            model.play.is_on = false;
            model.stay();
            model.go(scrubber::event_at(model, places.scrubber, mouse.x));
        }
        return None;
    }
    let (pane, area) = *places.panes.iter().find(|(_, area)| area.contains(at))?;
    if model.is_projecting() {
        if let Some(step) = mouse.gesture.as_step() {
            return update(model, step);
        }
        in_story(model, area, mouse);
        return None;
    }
    match (mouse.gesture, mouse.gesture.as_step()) {
        (Gesture::Press, _) => {
            let tabs = view::tabs(&places, pane);
            let tab = frame::tab_at(pane, tabs, area, mouse).unwrap_or(pane);
            update::focus(model, tab);
            press(model, pane, area, mouse);
        }
        (_, Some(step)) if pane == Pane::SpaceTime => {
            (0..NOTCH).for_each(|_| drop(update(model, step.clone())));
        }
        (_, Some(step)) => update::scroll(model, pane, step == Action::Next, NOTCH),
        (_, None) => {}
    }
    None
}

/// Goes to a time on the timeline, or selects a message or a node. A click on nothing ends the selection.
fn in_story(model: &mut Model, area: Rect, mouse: Mouse) {
    if let Some(time) = story::time_at(model, area, mouse) {
        model.status = None;
        model.jump_to(model.session().last_by(time));
    } else if mouse.gesture == Gesture::Press {
        model.status = None;
        model.select(story::selection_at(model, area, mouse));
    }
}

/// Selects the entry below the mouse, or executes it if it was already selected. Outside of the list, closes the list.
fn in_list(model: &mut Model, mouse: Mouse) -> Option<Command> {
    if mouse.gesture != Gesture::Press {
        return None;
    }
    let area = view::menu_area(model, &view::arrangement_now(model)?);
    let menu = model.menus.last_mut()?;
    match menu::entry_at(menu, area, mouse) {
        menu::Hit::Entry(place) if place == menu.chosen => return in_menu(model, &Action::Accept),
        menu::Hit::Entry(place) => menu.chosen = place,
        menu::Hit::Frame => {}
        menu::Hit::Beside => drop(model.menus.pop()),
    }
    None
}

fn press(model: &mut Model, pane: Pane, area: Rect, mouse: Mouse) {
    match pane {
        Pane::SpaceTime => match space_time::spot(model, area, mouse) {
            Some(space_time::Spot::Node(node)) => update::choose(model, node),
            Some(space_time::Spot::Event(event)) => {
                model.play.is_on = false;
                model.stay();
                model.go(event);
            }
            None => {}
        },
        Pane::Nodes => {
            let line = view::line_at(model, pane, area, mouse);
            // The first line is the heading, then comes one for each node.
            let place = line.and_then(|line| line.checked_sub(1));
            let nodes = &model.session().view().nodes;
            if let Some(node) = place.and_then(|place| nodes.get(place)).map(|node| node.id) {
                update::choose(model, node);
            }
        }
        Pane::Figure | Pane::Network | Pane::Pending | Pane::Event | Pane::History => {}
    }
}
