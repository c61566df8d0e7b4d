//! What a search needs to steer a run from event to event. It keeps no plan, so it is cheaper than
//! [`Runner::intervene`]. The same actions as items behind the same events give the same run.

use orrery_sim::erased::AnyData;
use orrery_sim::plan::Action;

use super::Runner;
use crate::run::panics;
use crate::run::report::Failure;

impl Runner {
    /// Carries out an action as the next event, and checks that event.
    pub(crate) fn act(&mut self, action: &Action<AnyData>) {
        if self.has_ended {
            return;
        }
        self.observe_programs();
        match panics::catch_payload(|| self.world.intervene(action)) {
            Ok(Ok(true)) => self.judge(),
            Ok(Ok(false)) => {}
            Ok(Err(error)) => {
                self.doubts.push(error.to_string());
                self.has_ended = true;
            }
            Err(panic) => self.panicked(panic),
        }
    }

    /// Like [`Runner::trace`], but arrivals have a copy of their message only if a check reads it.
    pub(crate) fn trace_effects(&mut self) {
        if self.hosted.is_some() {
            self.trace();
        } else {
            self.world.trace_effects();
        }
    }

    /// Crashes the node of the next handler after so many of its effects. `None` withdraws that.
    pub(crate) fn crash_inside_next(&mut self, after_effects: Option<u32>) {
        self.world.crash_inside_next(after_effects);
    }

    /// Ends the run with this failure, unless it has one.
    pub(crate) fn fail(&mut self, failure: Failure) {
        self.failure.get_or_insert(failure);
        self.has_ended = true;
    }

    /// Starts the goals that wait for the item with this name.
    pub(crate) fn start_goals(&mut self, item: &str) {
        for (state, goal) in self.goals.iter_mut().zip(&self.case.checks.goals) {
            if goal.after.as_deref() == Some(item) {
                state.start(&self.world);
                let of_state = goal.when.as_ref().filter(|when| when.event.is_none());
                let once = of_state.filter(|_| state.lasting.is_none());
                if once.is_some_and(|when| state.occurrences.after_event(when, &self.world)) {
                    state.reached = Some((self.world.events(), self.world.now()));
                }
            }
        }
        // A goal that must stay true can hold already, and no event may follow.
        self.follow_lasting_goals();
    }

    pub(crate) fn are_goals_reached(&self) -> bool {
        self.goals.iter().all(|goal| goal.reached.is_some())
    }

    /// Whether the run ended without a verdict, so that nothing is known about its rest.
    pub(crate) const fn is_cut_short(&self) -> bool {
        !self.doubts.is_empty()
    }

    /// Lets the host of programs see the last event.
    fn observe_programs(&mut self) {
        if let Some(hosted) = &mut self.hosted {
            hosted.observe(&*self.definition, &self.world);
        }
    }

    /// Checks the history so far. What is undecided now can be decided later.
    pub(crate) fn check_history(&mut self) {
        if self.failure.is_none() && (self.hosted.is_some() || !self.world.history().is_empty()) {
            let doubts = self.doubts.len();
            self.observe_programs();
            self.judge_history();
            self.doubts.truncate(doubts);
        }
    }

    /// Makes the checks of a run that has come to its end.
    pub(crate) fn check_end(&mut self) {
        if self.failure.is_none() {
            self.finish_monitors();
        }
        self.check_history();
        if self.failure.is_none() {
            self.judge_goals(&self.goal_reports());
        }
    }
}
