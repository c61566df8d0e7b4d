//! The debugger on a live run.

use orrery_debugger::action::Action;
use orrery_debugger::model::{Model, Settings};
use orrery_debugger::update::update;
use orrery_harness::Session;
use orrery_scenarios::{Catalogue, registry};

use super::screens::keys;

/// A run before its first event.
pub(crate) fn session(scenario: &str, seed: u64, bugs: &[&str]) -> Box<dyn Session> {
    let registry = registry();
    let bugs: Vec<String> = bugs.iter().map(ToString::to_string).collect();
    let scenario = Catalogue::builtin().load(scenario).unwrap();
    let case = scenario.case(&registry, Some(seed), &[], &bugs).unwrap();
    registry.get(&case.protocol).unwrap().begin(&case).unwrap()
}

/// A run in which a leader crashes and restarts, before its first event.
pub(crate) fn begun() -> Model {
    Model::new(session("raft/leader-crash", 7, &[]), Settings::default())
}

/// The same run, made to its end.
pub(crate) fn made() -> Model {
    let mut model = begun();
    make_all(&mut model);
    model
}

/// Lets time pass until all work is done.
pub(crate) fn make_all(model: &mut Model) {
    while model.is_busy() {
        update(model, Action::Tick);
    }
}

/// The text of the status line.
pub(crate) fn status(model: &Model) -> &str {
    model.status.as_ref().map_or("", |status| &status.text)
}

/// Selects the first entry of the open list that begins with `text`.
pub(crate) fn choose(model: &mut Model, text: &str) {
    let menu = model.menus.last().expect("a list is open");
    let place = menu.entries.iter().position(|entry| entry.text.starts_with(text));
    let place = place.unwrap_or_else(|| panic!("no entry `{text}` in {menu:?}"));
    keys(model, "g");
    (0..place).for_each(|_| drop(keys(model, "j")));
    keys(model, "<Enter>");
}

/// A scenario as the program opens it, with these overrides and bugs.
pub(crate) fn opened(name: &str, set: &[&str], bugs: &[&str]) -> Model {
    let (registry, scenario) = (registry(), Catalogue::builtin().load(name).unwrap());
    let set: Vec<_> = set.iter().map(|change| change.parse().unwrap()).collect();
    let bugs: Vec<String> = bugs.iter().map(ToString::to_string).collect();
    let case = scenario.case(&registry, None, &set, &bugs).unwrap();
    let session = registry.get(&case.protocol).unwrap().begin(&case).unwrap();
    let mut model = Model::new(session, Settings::default());
    model.set_scenario(scenario, set, bugs, registry);
    model.go_to_started();
    model
}
