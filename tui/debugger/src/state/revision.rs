//! Changes that a page makes to earlier interventions. They repeat the run from its start.

use orrery_explain::events::describe;
use orrery_explain::session::Session;
use orrery_sim::plan::{Action as Intervention, Item, Trigger};
use serde_json::Value as Json;

use super::model::Model;

impl Model {
    /// The interventions of the current run.
    pub fn interventions(&self) -> &[Item<Json>] {
        self.session().case().map_or(&[], |case| &case.interventions)
    }

    /// Heals only the cut with this place among the interventions. It gets a name for that.
    ///
    /// # Errors
    /// If there is no such intervention, or if the run cannot be changed.
    pub fn heal_one(&mut self, place: usize) -> Result<(), String> {
        let (mut items, here) = (self.interventions().to_vec(), self.cursor());
        let cut = items.get_mut(place).ok_or("this partition is gone")?;
        let name = cut.name.get_or_insert_with(|| format!("cut_{}", place + 1)).clone();
        items.retain(|item| item.behind() < Some(here));
        let action = Intervention::Heal(Some(name.clone()));
        items.push(Item { name: None, trigger: Trigger::Behind(here), within: None, action });
        let session = self.repeated(items, here + 1)?;
        self.open_fork(format!("heal {name}"), self.with_time_for_consequences(session));
        Ok(())
    }

    /// Takes back the last intervention, also one with which the run was opened.
    ///
    /// # Errors
    /// If the run cannot be reproduced.
    pub fn take_back(&mut self) -> Result<(), String> {
        let is_opened = self.branches.here().origin.is_none();
        let Some((last, rest)) = self.interventions().split_last().filter(|_| is_opened) else {
            self.undo();
            return Ok(());
        };
        let session = self.repeated(rest.to_vec(), last.behind().unwrap_or(self.cursor()))?;
        self.open_fork(String::from("undo"), session);
        // The next undo must go further back, and not return here.
        self.branches.here_mut().origin = None;
        Ok(())
    }

    /// Makes these interventions one after the other, so that each can be undone.
    pub(crate) fn repeat_interventions(&mut self, items: &[Item<Json>]) -> Result<(), String> {
        for (place, item) in items.iter().enumerate() {
            let before = item.behind().unwrap_or(self.cursor());
            self.make(before.saturating_sub(self.last()));
            self.go(before);
            let session = self.repeated(items[..=place].to_vec(), self.cursor() + 1)?;
            self.open_fork(describe::action(&item.action), session);
        }
        Ok(())
    }

    /// The run with other interventions, with its cursor at `event`.
    fn repeated(&self, items: Vec<Item<Json>>, event: u64) -> Result<Box<dyn Session>, String> {
        let mut case = self.session().case().ok_or("this run cannot be reproduced")?.clone();
        case.interventions = items;
        let session = self.session().reopen(&case).map_err(|error| error.to_string())?;
        let play = self.session().free_play().cloned();
        let mut session = play.and_then(|play| session.begin_free_play(play)).unwrap_or(session);
        session.advance(event);
        session.seek(event).map_err(|error| error.to_string())?;
        Ok(session)
    }
}
