//! What a search needs to steer a run from event to event. It keeps no plan, so it is cheaper than
//! [`Runner::intervene`]. The same actions as items behind the same events give the same run.

use orrery_sim::SimTime;
use orrery_sim::erased::AnyData;
use orrery_sim::plan::Action;

use super::Runner;
use crate::histories::history::Judgement;
use crate::support::panics;

impl Runner {
    /// Carries out an action as the next event, and checks that event.
    #[expect(clippy::needless_pass_by_value, reason = "each caller makes the action for this call")]
    pub fn act(&mut self, action: Action<AnyData>) {
        if self.has_ended {
            return;
        }
        // No plan has this action, so an explanation could not repeat the run.
        self.explains = false;
        self.stop_deferring();
        self.observe_programs();
        match panics::catch_payload(|| self.world.intervene(&action)) {
            Ok(Ok(true)) => self.observe_event(),
            Ok(Ok(false)) => {}
            Ok(Err(error)) => self.cut_short(error.to_string()),
            Err(panic) => self.record_panic(panic),
        }
    }

    /// Gives the run another end and budget. It goes on if it has only come to its former end.
    pub fn continue_until(&mut self, end: SimTime, event_budget: u64) {
        if self.has_ended_early() {
            return;
        }
        self.stop_deferring();
        self.is_driven = true;
        self.has_ended = false;
        let case = self.case_mut();
        case.stop_at = end;
        case.event_budget = event_budget;
    }

    /// Moves the time forward without an event. Nothing may be due by then.
    pub fn idle_until(&mut self, time: SimTime) {
        self.world.idle_until(time);
    }

    /// Like [`Runner::trace`], but arrivals have a copy of their message only if a check reads it.
    pub fn trace_effects(&mut self) {
        if self.hosted.is_some() {
            self.trace();
        } else {
            self.world.trace_effects();
        }
    }

    /// Crashes the node of the next handler after so many of its effects. `None` withdraws that.
    pub fn crash_inside_next(&mut self, after_effects: Option<u32>) {
        self.world.crash_inside_next(after_effects);
    }

    /// Prepares a run that is kept only for its buffers.
    pub fn drop_nodes(&mut self) {
        self.world.drop_nodes();
    }

    /// Lets the host of programs see the last event.
    fn observe_programs(&mut self) {
        if let Some(hosted) = &mut self.hosted {
            hosted.observe(&*self.definition, &self.world);
        }
    }

    /// Checks the history so far.
    pub fn check_history(&mut self) {
        if self.failure.is_none() && (self.hosted.is_some() || !self.world.history().is_empty()) {
            self.judge_history_so_far();
        }
    }

    pub(super) fn judge_history_so_far(&mut self) -> Vec<Judgement> {
        let reasons = self.incomplete.len();
        self.observe_programs();
        let judgements = self.judge_history();
        // What is undecided now can be decided later.
        self.incomplete.truncate(reasons);
        judgements
    }

    /// Makes the checks of a run that has come to its end.
    pub fn check_end(&mut self) {
        if self.has_panicked {
            return;
        }
        if self.failure.is_none() {
            self.finish_monitors();
        }
        self.check_history();
        if self.failure.is_none() {
            self.check_goals_reached();
        }
    }
}
