//! Checks the order of a plan's items. Items that can never happen are reported as errors.

use std::collections::BTreeMap;

use serde_json::Value as Json;

use orrery_sim::SimTime;
use orrery_sim::plan::{Action, Item, Target, Trigger};

use crate::document::error::{Place, Problem, Problems};
use crate::document::tree::Tree;

use super::plan::Written;

/// Reports items that wait for themselves, that come after the end of the run, or that end or use an item that begins
/// later.
pub(super) fn check(written: &Written<'_>, stop_at: Option<SimTime>, problems: &mut Problems) {
    let order = Order::of(written.iter().map(|(item, _)| item).collect());
    for (place, (item, tree)) in written.iter().enumerate() {
        if order.waits_for_itself(place) {
            let help = "let one of them happen at a time (`at`) or event (`when`) of its own";
            let message = format!("{} waits for itself and can never happen", shown(item));
            problems.push(Problem::at(&trigger_place(tree), message).help(help));
            continue;
        }
        let Some(time) = order.times[place] else { continue };
        if let Some(end) = stop_at.filter(|end| *end < time) {
            let help = "let it happen earlier, or raise `stop_at`";
            let message = format!("{} happens at {time}, but the run ends at {end}", shown(item));
            problems.push(Problem::at(&trigger_place(tree), message).help(help));
        }
        if let Action::Flap(flapping) = &item.action
            && flapping.until <= time
        {
            let message =
                format!("{} happens at {time}, but ends at {}", shown(item), flapping.until);
            let help = "let it begin earlier, or raise its `until`";
            problems.push(Problem::at(&trigger_place(tree), message).help(help));
        }
        order.check_uses(place, time, tree, problems);
    }
}

struct Order<'p> {
    items: Vec<&'p Item<Json>>,
    places: BTreeMap<&'p str, usize>,
    /// For each item, the items that must happen before it.
    awaited: Vec<Vec<usize>>,
    /// When each item happens, if this does not depend on events of the run.
    times: Vec<Option<SimTime>>,
    /// Whether each item can happen.
    is_possible: Vec<bool>,
}

impl<'p> Order<'p> {
    fn of(items: Vec<&'p Item<Json>>) -> Self {
        let named = items.iter().enumerate();
        let places: BTreeMap<&str, usize> =
            named.filter_map(|(place, item)| Some((item.name.as_deref()?, place))).collect();
        let awaited: Vec<Vec<usize>> = items
            .iter()
            .map(|item| {
                let names = used_items(&item.action).into_iter().chain(awaited_item(item));
                names.filter_map(|name| places.get(name).copied()).collect()
            })
            .collect();
        let (times, is_possible) = (vec![None; items.len()], vec![false; items.len()]);
        let mut order = Self { items, places, awaited, times, is_possible };
        order.follow();
        order
    }

    /// Visits the items that can happen, each after those for which it waits.
    fn follow(&mut self) {
        let mut waiting = vec![Vec::new(); self.items.len()];
        for (place, awaited) in self.awaited.iter().enumerate() {
            for first in awaited {
                waiting[*first].push(place);
            }
        }
        let mut missing: Vec<usize> = self.awaited.iter().map(Vec::len).collect();
        let mut ready: Vec<usize> =
            (0..missing.len()).filter(|place| missing[*place] == 0).collect();
        while let Some(place) = ready.pop() {
            self.is_possible[place] = true;
            self.times[place] = self.time(place);
            for next in &waiting[place] {
                missing[*next] -= 1;
                if missing[*next] == 0 {
                    ready.push(*next);
                }
            }
        }
    }

    /// The time of an item. For `after`, it follows from the time of the other item.
    fn time(&self, place: usize) -> Option<SimTime> {
        match &self.items[place].trigger {
            Trigger::At(time) => Some(*time),
            Trigger::When(_) | Trigger::Behind(_) => None,
            Trigger::After { item, delay } => {
                let awaited = *self.places.get(item.as_str())?;
                Some(self.times[awaited]?.saturating_add(*delay))
            }
        }
    }

    fn waits_for_itself(&self, place: usize) -> bool {
        if self.is_possible[place] {
            return false;
        }
        let mut seen = vec![false; self.items.len()];
        let mut open = self.awaited[place].clone();
        while let Some(next) = open.pop() {
            if next == place {
                return true;
            }
            if !std::mem::replace(&mut seen[next], true) {
                open.extend(&self.awaited[next]);
            }
        }
        false
    }

    /// Reports the items that an item at `time` ends or uses although they begin later.
    fn check_uses(&self, place: usize, time: SimTime, tree: &Tree, problems: &mut Problems) {
        let action = &self.items[place].action;
        let mut names = used_items(action);
        names.extend(action.ended_item());
        for name in names {
            let Some(used) = self.places.get(name) else { continue };
            let Some(begins) = self.times[*used] else { continue };
            if time < begins || (time == begins && place < *used) {
                let message = format!("this happens at {time}, but `{name}` only at {begins}");
                let help = format!("write `after = \"{name} + 1s\"` to let it follow");
                problems.push(Problem::at(&trigger_place(tree), message).help(help));
            }
        }
    }
}

fn shown(item: &Item<Json>) -> String {
    let name = item.name.as_ref().map(|name| format!("`{name}`"));
    name.unwrap_or_else(|| format!("this `{}`", item.action.word()))
}

/// The place of an item's trigger in the file.
fn trigger_place(tree: &Tree) -> Place {
    let table = tree.as_table();
    let found = crate::format::keys::TRIGGERS.iter().find_map(|key| table?.get(key));
    found.map_or_else(|| tree.place.clone(), |entry| entry.value.place.clone())
}

/// The item after which another one happens.
fn awaited_item(item: &Item<Json>) -> Option<&str> {
    match &item.trigger {
        Trigger::After { item, .. } => Some(item),
        Trigger::At(_) | Trigger::When(_) | Trigger::Behind(_) => None,
    }
}

/// The items whose nodes an action uses.
fn used_items(action: &Action<Json>) -> Vec<&str> {
    let items = action.targets().filter_map(|target| match target {
        Target::Item(name) => Some(name.as_str()),
        Target::Node(_) | Target::Role(_) => None,
    });
    items.collect()
}
