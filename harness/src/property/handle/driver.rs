//! Steers a runner, and keeps its actions as a plan. So an ordinary run can repeat it, for a story, the debugger or a search.

use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_sim::erased::{AnyData, AnyNode};
use orrery_sim::plan::{Action, Item, Trigger};
use orrery_sim::{Duration, SimTime, World};

use crate::property::build::event_budget;

pub(super) struct Driver {
    pub runner: Runner,
    /// The run without the actions.
    start: Case,
    actions: Vec<Item<AnyData>>,
    /// The time of the test. That of the world is the time of its last event, which can be earlier.
    now: SimTime,
}

impl Driver {
    /// Starts the nodes. `start` has no swarm.
    pub(super) fn new(definition: &dyn Definition, start: Case) -> Result<Self, CaseError> {
        let runner = Runner::new(definition, &start, &RunOptions::default())?;
        let mut driver = Self { runner, start, actions: vec![], now: SimTime::ZERO };
        driver.advance(Duration::ZERO);
        Ok(driver)
    }

    /// Starts the nodes anew, with clients that wait this long. Returns false, and does nothing, if the test has acted already.
    pub(super) fn restart_with_patience(&mut self, patience: Duration) -> Result<bool, CaseError> {
        if !self.actions.is_empty() || self.now > SimTime::ZERO {
            return Ok(false);
        }
        let mut start = self.start.clone();
        start.clients.patience = patience;
        start.clients.timeout = patience;
        *self = Self::new(self.runner.definition(), start)?;
        Ok(true)
    }

    pub(super) const fn now(&self) -> SimTime {
        self.now
    }

    pub(super) const fn world(&self) -> &World<AnyNode> {
        self.runner.world()
    }

    pub(super) fn advance(&mut self, time: Duration) {
        self.advance_until(time, |_| false);
    }

    /// Makes events for at most this long. Returns whether `is_done` has accepted the world after one of them.
    pub(super) fn advance_until(
        &mut self,
        limit: Duration,
        mut is_done: impl FnMut(&World<AnyNode>) -> bool,
    ) -> bool {
        let end = self.now.saturating_add(limit);
        self.runner.continue_until(end, self.world().events().saturating_add(event_budget(limit)));
        while self.runner.step() && !self.runner.has_ended() {
            if is_done(self.runner.world()) {
                self.now = self.world().now();
                return true;
            }
        }
        self.now = if self.runner.has_ended_early() { self.world().now() } else { end };
        false
    }

    /// Carries out an action, with its immediate consequences. Returns false if it finds no node to act on.
    pub(super) fn act(&mut self, action: Action<AnyData>) -> bool {
        self.synchronize();
        if self.runner.has_ended_early() {
            return true;
        }
        let events = self.world().events();
        self.runner.continue_until(self.now, events + event_budget(Duration::ZERO));
        self.runner.act(action.clone());
        if self.world().events() == events {
            return false;
        }
        self.actions.push(Item::new(Trigger::Behind(events), action));
        while self.world().is_interrupted() && self.runner.step() {}
        true
    }

    /// Brings the world to the time of the test, with an event that changes nothing.
    pub(super) fn synchronize(&mut self) {
        if self.world().last().time == self.now || self.runner.has_ended_early() {
            return;
        }
        self.actions.push(Item::new(Trigger::At(self.now), Action::Moment));
        self.runner.continue_until(self.now, self.runner.case().event_budget);
        self.runner.idle_until(self.now);
        self.runner.act(Action::Moment);
    }

    /// The run so far, as a plan.
    pub(super) fn case(&self) -> Result<Case, CaseError> {
        let event_budget = self.runner.case().event_budget;
        let mut case = Case { stop_at: self.now, event_budget, ..self.start.clone() };
        for action in &self.actions {
            let written = action.clone().try_map(|operation| serde_json::to_value(&operation));
            let unwritten = |error| CaseError(format!("an operation has no JSON: {error}"));
            case.plan.items.push(written.map_err(unwritten)?);
        }
        Ok(case)
    }

    /// The run of `case` after as many events as this one has. `None` unless these events are the same.
    pub(super) fn repeated(&self, case: &Case) -> Result<Option<Runner>, CaseError> {
        let mut runner = Runner::new(self.runner.definition(), case, &RunOptions::default())?;
        let events = self.world().events();
        runner.run_while(&|world| world.events() < events);
        Ok((runner.world().digest() == self.world().digest()).then_some(runner))
    }

    /// Replaces the run by the whole run of `case`, which begins with it.
    pub(super) fn finish_as(&mut self, case: Case) -> Result<(), CaseError> {
        self.runner = self.repeated(&case)?.ok_or_else(not_deterministic)?;
        self.runner.run_to_end();
        self.now = case.stop_at;
        self.start = case;
        self.actions.clear();
        Ok(())
    }
}

fn not_deterministic() -> CaseError {
    CaseError(String::from(
        "the run differs when it is repeated. Check that the nodes are deterministic, and that their operations read back as \
        they were written",
    ))
}
