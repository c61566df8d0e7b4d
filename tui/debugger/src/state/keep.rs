//! Saves the session of a run: the cursor, the runs that were created from it, breakpoints, marks and notes. Opening
//! the run again restores it.

use std::collections::BTreeMap;

use orrery_explain::session::Session;
use orrery_run::spec::Case;
use orrery_sim::SimTime;
use orrery_sim::plan::Item;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::branches::Branch;
use super::model::Model;

/// The version of the format. Sessions of other versions are not restored, and stay as they are.
const FORMAT: u32 = 1;
/// The number of events to make at a time when a session is restored.
const BIT: u64 = 4_096;

/// Stores sessions by the token of their run, and converts plan files.
pub trait Keeper {
    /// The last saved session for this token.
    fn read(&self, token: &str) -> Option<String>;

    /// Saves the session for this token, or removes it.
    ///
    /// # Errors
    /// Why it cannot be saved.
    fn write(&self, token: &str, text: Option<&str>) -> Result<(), String>;

    /// Saves the session for this token, and also keeps the last one. By default it keeps only that one.
    ///
    /// # Errors
    /// Why it cannot be saved.
    fn write_beside(&self, _token: &str, _text: &str) -> Result<(), String> {
        Err(String::from("there is no room for a second session"))
    }

    /// Learns why a session, or a part of it, was not saved. The debugger is closing then, and cannot show that.
    fn note_loss(&self, _reason: &str) {}

    /// The interventions in a run as a plan file.
    ///
    /// # Errors
    /// If a file cannot express them.
    fn plan_of(&self, case: &Case) -> Result<String, String>;

    /// The interventions in a plan file for the run with this token.
    ///
    /// # Errors
    /// If the file does not fit that run.
    fn items_of(&self, token: &str, plan: &str) -> Result<Vec<Item<Json>>, String>;
}

/// A saved session.
#[derive(Debug, Deserialize, Serialize)]
struct Left {
    format: u32,
    token: String,
    /// The index of the current run.
    here: usize,
    runs: Vec<LeftRun>,
    stops: Vec<LeftStop>,
}

/// A saved run.
#[derive(Debug, Deserialize, Serialize)]
struct LeftRun {
    name: String,
    /// The index of its parent, and the event after which it differs.
    origin: Option<(usize, u64)>,
    /// Its interventions, as a plan file.
    plan: Option<String>,
    /// The later end to which it goes on, in nanoseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    runs_until: Option<u64>,
    cursor: u64,
    marks: BTreeMap<u64, String>,
    saved: Option<String>,
}

/// A breakpoint.
#[derive(Debug, Deserialize, Serialize)]
struct LeftStop {
    text: String,
    is_on: bool,
}

impl Model {
    /// Saves the session, if there is a keeper and something to save.
    pub fn keep(&self) {
        if let Some(callback) = &self.on_leaving_play
            && self.is_free_play()
        {
            callback(self);
        }
        // A prediction restores only a part of the session, and must not replace it. Free play always starts afresh.
        let Some(first) = self.branches.all().first() else { return };
        if self.prediction.is_on || first.session.free_play().is_some() {
            return;
        }
        let Some(keeper) = &self.files.keeper else { return };
        let token = first.session.header().token.clone();
        let left = self.left(&token, keeper.as_ref());
        let is_plain = left.runs.len() == 1
            && left.stops.is_empty()
            && left.runs.iter().all(|run| run.cursor <= self.drawing.start && run.marks.is_empty());
        let text = serde_json::to_string(&left).ok().filter(|_| !is_plain);
        // Only a session that this one contains may be replaced. That excludes one of a later release, one that no longer fits the
        // run, and one that another debugger has saved meanwhile.
        let saved = keeper.read(&token);
        let may_replace = saved.is_none() || saved == *self.restored_session.borrow();
        let written = match &text {
            _ if may_replace => keeper.write(&token, text.as_deref()),
            Some(text) => keeper.write_beside(&token, text),
            None => return,
        };
        match written {
            Ok(()) => _ = self.restored_session.replace(text),
            Err(reason) => keeper.note_loss(&reason),
        }
    }

    fn left(&self, token: &str, keeper: &dyn Keeper) -> Left {
        let mut ids: Vec<u32> = vec![];
        let mut runs = vec![];
        for branch in self.branches.all() {
            let origin = branch.origin.and_then(|(parent, event)| {
                Some((ids.iter().position(|id| *id == parent)?, event))
            });
            // Runs that were opened beside the first one do not belong to its session.
            if origin.is_none() && !ids.is_empty() {
                continue;
            }
            let plan = origin.and_then(|_| branch.session.case()).map(|case| keeper.plan_of(case));
            let plan = match plan.transpose() {
                Ok(plan) => plan,
                Err(reason) => {
                    keeper
                        .note_loss(&format!("the run {} has no plan file: {reason}", branch.name));
                    continue;
                }
            };
            ids.push(branch.id());
            let runs_until = origin.and_then(|_| branch.session.case()?.runs_until);
            runs.push(LeftRun {
                name: branch.name.clone(),
                origin,
                plan,
                runs_until: runs_until.map(SimTime::as_nanos),
                cursor: branch.session.cursor(),
                marks: branch.marks.clone(),
                saved: branch.saved.clone(),
            });
        }
        let here = ids.iter().position(|id| *id == self.branches.here().id()).unwrap_or(0);
        let stop = |stop: &crate::navigation::watches::Watch| LeftStop {
            text: stop.text().to_owned(),
            is_on: stop.is_on,
        };
        let stops = self.watches.stops.iter().map(stop).collect();
        Left { format: FORMAT, token: token.to_owned(), here, runs, stops }
    }

    /// Restores the saved session, if there is one.
    pub fn resume(&mut self) {
        let Some(keeper) = self.files.keeper.clone() else { return };
        let token = self.session().header().token.clone();
        let Some(text) = keeper.read(&token) else { return };
        let left = serde_json::from_str::<Left>(&text).ok();
        let is_of_run =
            |left: &Left| without_fingerprint(&left.token) == without_fingerprint(&token);
        let Some(mut left) = left.filter(|left| left.format == FORMAT && is_of_run(left)) else {
            return;
        };
        // A later release may have added keys.
        let mut is_whole = serde_json::to_value(&left).ok() == serde_json::from_str(&text).ok();
        if self.prediction.is_on {
            // The lecturer's notes and breakpoints stay. The cursor and other runs would show the future.
            left.runs.truncate(1);
            left.runs.iter_mut().for_each(|run| run.cursor = 0);
        }
        let mut ids = vec![];
        for run in &left.runs {
            let Some(id) = self.reopen(run, &ids, keeper.as_ref()) else { break };
            ids.push(id);
        }
        is_whole &= ids.len() == left.runs.len();
        let here = ids.get(left.here).or(ids.first()).copied();
        if let Some(id) = here {
            self.turn_to(id);
        }
        for stop in left.stops {
            if let Some(mut watch) = self.watch(&stop.text) {
                watch.is_on = stop.is_on;
                self.watches.stops.push(watch);
            } else {
                is_whole = false;
            }
        }
        if self.prediction.is_on {
            self.status = None;
            return;
        }
        self.restored_session.replace(is_whole.then_some(text));
        let more = if is_whole { "" } else { ", as far as it still fits" };
        self.say(format!("as you left it{more}; g g goes to the start, --fresh resets"));
    }

    /// Opens a saved run again and moves its cursor. Returns its number.
    fn reopen(&mut self, run: &LeftRun, ids: &[u32], keeper: &dyn Keeper) -> Option<u32> {
        let id = match run.origin {
            None => self.branches.here().id(),
            Some((parent, event)) => {
                let parent = self.branches.get_mut(*ids.get(parent)?)?;
                made_to(parent, event);
                let before = parent.session.cursor();
                parent.session.seek(event).ok()?;
                let token = parent.session.header().token.clone();
                let items = keeper.items_of(&token, run.plan.as_ref()?).ok()?;
                let fork =
                    fork_with(&*parent.session, &items, run.runs_until.map(SimTime::from_nanos));
                parent.session.seek(before).ok()?;
                let parent = parent.id();
                self.branches.add(run.name.clone(), Some((parent, event)), fork?)
            }
        };
        let branch = self.branches.get_mut(id)?;
        made_to(branch, run.cursor);
        branch.session.seek(run.cursor).ok()?;
        branch.marks.clone_from(&run.marks);
        branch.saved.clone_from(&run.saved);
        Some(id)
    }
}

/// The run that has the `items` from the cursor of `parent` on, and goes on until `end`. One key can make several changes in a row.
fn fork_with(
    parent: &dyn Session,
    items: &[Item<Json>],
    end: Option<SimTime>,
) -> Option<Box<dyn Session>> {
    let mut fork = end.and_then(|end| parent.continued(end));
    for item in items.iter().filter(|item| item.behind() >= Some(parent.cursor())) {
        fork = Some(fork.as_deref().unwrap_or(parent).fork(&item.action).ok()?);
    }
    fork
}

/// Makes the run up to `event`, if it is that long.
fn made_to(branch: &mut Branch, event: u64) {
    while !branch.session.is_complete() && branch.session.events() < event {
        branch.session.advance(BIT);
    }
    branch.index.extend(&*branch.session);
}

/// What a token says about its run. The keeper has compared the fingerprints, which differ between releases.
fn without_fingerprint(token: &str) -> &str {
    token.rsplit_once('~').map_or(token, |(run, _)| run)
}
