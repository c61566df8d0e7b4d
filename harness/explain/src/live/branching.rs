//! Makes a run that shares its events up to the cursor with another one, and then goes on differently.

use std::sync::Arc;

use orrery_run::spec::{Case, CaseError};
use orrery_sim::SimTime;
use orrery_sim::plan::{Action, Item, Trigger};
use serde_json::Value as Json;

use super::checkpoints::{Checkpoints, Moment};
use super::traveller::Traveller;
use super::{Kept, LiveSession};
use crate::session::{Session, SessionError};

impl LiveSession {
    /// The run in which `action` follows the event at the cursor. Its cursor is at that action.
    pub(super) fn with_action(&self, action: &Action<Json>) -> Result<Self, SessionError> {
        let event = self.cursor();
        if self.has_ended_at_cursor() {
            return Err(SessionError(format!(
                "the run ended with event {event}: go back to an earlier one to change what follows"
            )));
        }
        let trigger = Trigger::Behind(event);
        let item = Item { name: None, trigger, within: None, action: action.clone() };
        let fork = self.branch(|case| case.interventions.push(item));
        let mut fork = fork.map_err(|error| SessionError(error.to_string()))?;
        fork.advance(1);
        fork.seek(event + 1)?;
        Ok(fork)
    }

    /// The run that goes on until `end`, if this one ends earlier.
    pub(super) fn with_later_end(&self, end: SimTime) -> Option<Self> {
        // An adaptive run knows its end only from its runner.
        if self.has_ended_at_cursor() || self.current.runner.case().stop_at >= end {
            return None;
        }
        let mut longer = self.branch(|case| case.runs_until = Some(end)).ok()?;
        longer.scene = self.scene.clone();
        Some(longer)
    }

    fn has_ended_at_cursor(&self) -> bool {
        self.current.event() == self.cursor() && self.current.runner.has_ended()
    }

    /// The run up to the cursor, without its later interventions, and with the case that `change` makes.
    fn branch(&self, change: impl FnOnce(&mut Case)) -> Result<Self, CaseError> {
        let event = self.cursor();
        let mut case = self.case.clone();
        case.interventions.retain(|item| item.behind().is_none_or(|behind| behind < event));
        let kept = self.kept_up_to(event, &case)?;
        let is_current_usable =
            self.current.event() == event && self.current.knows_only(&case.interventions);
        let mut first = match kept.checkpoints.before(event) {
            Some(checkpoint) if !is_current_usable => Traveller::clone(checkpoint),
            _ => self.current.clone(),
        };
        if self.is_script {
            case.checks.has_tentative_goals = true;
        }
        first.adopt(&case)?;
        while first.event() < event && first.step().is_some() {}
        change(&mut case);
        first.adopt(&case)?;

        let mut trail = self.trail.clone();
        trail.mark_violation(&self.report, false);
        trail.truncate(event);
        let mut branch = Self::from((Arc::clone(&self.definition), case), first, trail, kept);
        branch.play.clone_from(&self.play);
        branch.is_script = self.is_script;
        branch.has_labels = self.has_labels;
        branch.sampler = self.sampler.clone();
        branch.sampler.retain(|sampled| sampled <= event);
        Ok(branch)
    }

    /// The checkpoints and rows up to `event` that a run of `case` can share. There is always a checkpoint before the first event.
    fn kept_up_to(&self, event: u64, case: &Case) -> Result<Kept, CaseError> {
        let own = self.kept.borrow();
        let mut checkpoints = own.checkpoints.up_to(event);
        checkpoints.retain(|moment| moment.knows_only(&case.interventions));
        if checkpoints.before(0).is_none() {
            let begin = if self.play.is_some() { Traveller::endless } else { Traveller::first };
            checkpoints = Checkpoints::new(begin(&*self.definition, case)?);
        }
        Ok(Kept { checkpoints, rows: own.rows.up_to(event), scout: None })
    }
}
