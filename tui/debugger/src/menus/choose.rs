//! The keys in an open list, and the lists that can be edited: runs, breakpoints and marked events.

use orrery_sim::text::plural;

use super::interventions;
use super::menu::{Entry, List, Menu, Then};
use crate::input::action::Action;
use crate::input::prompt::Question;
use crate::render::theme::Theme;
use crate::state::model::Model;
use crate::state::update::{Command, in_run};

/// How many entries a page key moves.
const PAGE: usize = 10;

/// Executes `action` in an open list.
pub(crate) fn in_menu(model: &mut Model, action: &Action) -> Option<Command> {
    if model.is_in_fault_menu()
        && let Action::Type(letter) = action
        && let Some(place) = model.entry_with(*letter)
    {
        model.menus.last_mut()?.chosen = place;
        return accept(model);
    }
    if model.is_in_fault_menu()
        && matches!(action, Action::NodeLeft | Action::NodeRight | Action::Type(_))
    {
        model.aim(action);
        return None;
    }
    let menu = model.menus.last_mut()?;
    let last = menu.entries.len().saturating_sub(1);
    match action {
        Action::Next => menu.chosen = (menu.chosen + 1).min(last),
        Action::Previous => menu.chosen = menu.chosen.saturating_sub(1),
        Action::PageDown => menu.chosen = (menu.chosen + PAGE).min(last),
        Action::PageUp => menu.chosen = menu.chosen.saturating_sub(PAGE),
        Action::Start => menu.chosen = 0,
        Action::End => menu.chosen = last,
        Action::Back => drop(model.menus.pop()),
        Action::Accept => return accept(model),
        Action::Type(digit) if menu.typed.is_none() => {
            let moved = menu.entries.iter().find_map(|entry| match &entry.then {
                Then::Sides(side, Some(node)) if digit.to_digit(10) == Some(node.0) => {
                    Some(side.clone())
                }
                _ => None,
            })?;
            *model.menus.last_mut()? =
                interventions::of_sides(model.session().header().nodes, &moved, None);
        }
        Action::Type(_) | Action::Erase | Action::EraseAll => {
            if let Some(mut typed) = menu.typed.take() {
                match action {
                    Action::Type(letter) if !letter.is_control() => typed.push(*letter),
                    Action::Erase => drop(typed.pop()),
                    _ => typed.clear(),
                }
                *menu = Menu::of_everything(typed);
            }
        }
        Action::Add => model.ask(Question::StopWhere, String::new()),
        Action::Remove | Action::Rename | Action::Toggle | Action::Compare => {
            if let Some(then) = menu.entry().map(|entry| entry.then.clone()) {
                model.change_entry(&then, action);
            }
        }
        _ => {}
    }
    None
}

/// Executes the selected entry.
fn accept(model: &mut Model) -> Option<Command> {
    let menu = model.menus.last()?;
    let Some(then) = menu.entry().map(|entry| entry.then.clone()) else {
        if menu.typed.is_none() {
            model.menus.clear();
        }
        return None;
    };
    if menu.list == Some(List::Branches) && then == Then::Act(Action::ShowAll) {
        model.unfold_branches(menu.chosen);
        return None;
    }
    if let Some(closer) = closer_choice(model, &then) {
        // Moving a node to the other side keeps the same list open.
        if matches!(then, Then::Sides(_, Some(_))) {
            model.menus.pop();
        }
        model.menus.push(closer);
        return None;
    }
    model.menus.clear();
    match then {
        Then::Choose(_) | Then::Sides(..) => {}
        Then::Ask(client, to) => model.ask(Question::Operation(client, to), String::new()),
        Then::Do(intervention) => model.intervene(&intervention),
        Then::Explore(faults) => model.explore(faults),
        Then::Go(event) => model.go(event),
        Then::Branch(id) => model.turn_to(id),
        Then::Stop(place) => model.go_to_stop(place),
        Then::Export(format) => model.export(format),
        Then::Act(action) => return in_run(model, action),
    }
    None
}

/// The list that `then` opens, if it opens one.
fn closer_choice(model: &Model, then: &Then) -> Option<Menu> {
    match then {
        Then::Choose(closer) => Some(closer.clone()),
        Then::Sides(side, moved) => {
            Some(interventions::of_sides(model.session().header().nodes, side, *moved))
        }
        _ => None,
    }
}

impl Model {
    /// Removes, renames or toggles the entry of `then`.
    fn change_entry(&mut self, then: &Then, action: &Action) {
        match (then, action) {
            (Then::Branch(id), Action::Compare) => return self.compare_with(*id),
            (Then::Branch(id), Action::Remove) => self.remove_branch(*id),
            (Then::Branch(id), Action::Rename) => {
                let name = self.branches.get(*id).map(|branch| branch.name.clone());
                self.ask(Question::NameOf(*id), name.unwrap_or_default());
            }
            (Then::Stop(place), Action::Remove) if *place < self.watches.stops.len() => {
                self.watches.stops.remove(*place);
            }
            (Then::Stop(place), Action::Toggle) => {
                if let Some(stop) = self.watches.stops.get_mut(*place) {
                    stop.is_on = !stop.is_on;
                }
            }
            (Then::Go(event), Action::Remove) => {
                self.branches.here_mut().marks.remove(event);
            }
            (Then::Go(event), Action::Rename) => self.ask_note(*event),
            _ => return,
        }
        self.refresh_list();
    }

    /// Asks for a note on `event`.
    pub(crate) fn ask_note(&mut self, event: u64) {
        let note = self.branches.here().marks.get(&event).cloned();
        self.ask(Question::NoteOn(event), note.unwrap_or_default());
    }

    /// Updates the open list. If it has become empty, closes it.
    pub(crate) fn refresh_list(&mut self) {
        let Some((list, chosen)) =
            self.menus.last().and_then(|menu| Some((menu.list?, menu.chosen)))
        else {
            return;
        };
        let mut menu = match list {
            List::Branches => self.branches_menu(chosen),
            List::Stops => self.stops_menu(chosen),
            List::Marks => self.bookmarks_menu(chosen),
        };
        menu.chosen = chosen.min(menu.entries.len().saturating_sub(1));
        self.menus.pop();
        if !menu.entries.is_empty() {
            self.menus.push(menu);
        }
    }

    /// Opens the list of breakpoints, or asks for the first breakpoint.
    pub(crate) fn open_stops(&mut self) {
        if self.watches.stops.is_empty() {
            return self.ask(Question::StopWhere, String::new());
        }
        self.menus = vec![self.stops_menu(0)];
    }

    fn stops_menu(&self, chosen: usize) -> Menu {
        let signs = Theme::new(self.settings.theme, self.settings.is_ascii).signs;
        let entry = |(place, stop): (usize, &crate::navigation::watches::Watch)| {
            let sign = if stop.is_on { signs.local } else { " " };
            let more = if stop.passed() < self.last() { " or more" } else { "" };
            let places = plural(stop.hits().len(), "place") + more;
            Entry { text: format!("{sign} {:<40} {places}", stop.text()), then: Then::Stop(place) }
        };
        let entries = self.watches.stops.iter().enumerate().map(entry).collect();
        Menu::of_list(List::Stops, "the run stops where", entries, chosen)
    }

    /// Goes to the next match of a breakpoint, or to its first one.
    fn go_to_stop(&mut self, place: usize) {
        let here = self.cursor();
        let Some(stop) = self.watches.stops.get(place) else { return };
        let hits = stop.hits();
        let next = hits.get(hits.partition_point(|hit| *hit <= here)).or(hits.first()).copied();
        let text = stop.text().to_owned();
        match next {
            Some(event) => {
                self.play.is_on = false;
                self.go(event);
                self.say(format!("breakpoint: {text}"));
            }
            None => self.say(format!("`{text}` has not been found so far")),
        }
    }
}
