//! Goals: the liveness properties of a run.
//!
//! A plain goal must be reached once, and is missed only at the end of the run. A [lasting](Lasting) goal must stay true or
//! recur, and fails the run at the first event that shows that it has not. A goal of convergence is judged after the last fault.

use std::sync::Arc;

use orrery_sim::erased::AnyNode;
use orrery_sim::plan::ActionKind;
use orrery_sim::predicate::{EventFacts, Occurrences};
use orrery_sim::step::{ActionOutcome, Event};
use orrery_sim::world::{facts, may_match};
use orrery_sim::{Duration, EventTime, Labelled, Predicate, SimTime, World};

use super::Runner;
use super::recovery::Stopwatch;
use crate::checks::never::sightings::Sightings;
use crate::checks::state_checks::Convergence;
use crate::checks::{statistics, stuck};
use crate::notation::words::Words;
use crate::protocol::definition::{Definition, Watch};
use crate::spec::case::{Case, CaseError, Goal, Lasting};
use crate::spec::checks::follows_faults;
use crate::verdict::failure::Failure;
use crate::verdict::properties::Recovery;
use crate::verdict::report::{FailureKind, GoalReport};

/// The number and the time of an event.
type Moment = (u64, SimTime);

/// The progress of a goal.
#[derive(Clone)]
pub(super) struct GoalState {
    /// Counts the matches of the goal's predicate, which may ask for several.
    occurrences: Occurrences,
    /// The closure of a property test, in place of a predicate.
    watch: Option<Box<dyn Watch>>,
    /// When the goal started to count. `None` while it waits for an item of the plan.
    since: Option<SimTime>,
    /// Runs while the nodes have yet to reach a goal that follows the faults.
    stopwatch: Option<Box<Stopwatch>>,
    /// The longest time that it has shown.
    recovery: Duration,
    /// When it was reached. For a lasting goal: when it last recurred, or since when it has stayed true.
    reached: Option<Moment>,
    /// The event from which it counts, if its closure was true there. That decides only if the nodes are idle from then on.
    true_at_start: Option<Moment>,
    pub lasting: Option<Lasting>,
    /// Why a lasting goal was missed, if that does not fail the run.
    pub first_miss: Option<String>,
    /// Whether a goal that must recur has happened more than once.
    has_recurred: bool,
    /// The first comparison that could not be made. The goal may have been reached there, so it cannot fail.
    undecided: Option<String>,
    /// The fields of its predicate that the run has yet to show.
    fields: Sightings,
    /// The longest time between two occurrences of a goal that must recur.
    longest_gap: Duration,
    /// Whether it is a goal of convergence whose nodes have been equal since the last fault. They must stay so, or become so again.
    is_still_equal: bool,
    /// A copy of this state that goes on after the limit.
    overtime: Option<Box<Self>>,
}

impl GoalState {
    /// The initial state. A goal counts from the start of the run, unless it waits for an item of the plan.
    pub(super) fn new(
        definition: &dyn Definition,
        case: &Case,
        goal: &Goal,
    ) -> Result<Self, CaseError> {
        let mut watch: Option<Box<dyn Watch>> = None;
        if let Some(fields) = case.checks.converging(&goal.name) {
            watch = Some(Box::new(Convergence::new(fields, case)));
        } else if goal.when.is_none() {
            let Some(closure) = definition.watch(&goal.name) else {
                return Err(CaseError(format!(
                    "nothing says when the goal `{}` of `{}` is reached",
                    goal.name,
                    definition.name()
                )));
            };
            watch.insert(closure).begin(case);
        }
        Ok(Self {
            occurrences: Occurrences::default(),
            watch,
            since: goal.after.is_none().then_some(SimTime::ZERO),
            stopwatch: None,
            recovery: Duration::ZERO,
            reached: None,
            true_at_start: None,
            lasting: case.checks.lasting(&goal.name),
            first_miss: None,
            has_recurred: false,
            undecided: None,
            fields: Sightings::of(&goal.when),
            longest_gap: Duration::ZERO,
            is_still_equal: false,
            overtime: None,
        })
    }

    pub(super) fn reached_at(&self) -> Option<Moment> {
        self.reached.or(self.true_at_start)
    }

    /// Why it cannot be missed: a comparison could not be made, or a field has never appeared.
    pub(super) fn why_undecided(&self) -> Option<&str> {
        self.undecided.as_deref().or_else(|| self.fields.absence())
    }

    pub(super) fn must_yet_recur(&self) -> bool {
        self.lasting == Some(Lasting::Recurs) && !self.has_recurred
    }

    /// Whether it fails a run that has ended at `end` without another failure.
    pub(super) fn is_missed(&self, goal: &Goal, end: SimTime) -> bool {
        self.why_undecided().is_none()
            && (self.reached_at().is_none() || self.missed_deadline(goal, end).is_some())
    }

    /// The shortest limit with which it is reached in a run that ends at `end`. `None` if it is not reached.
    pub(super) fn time_taken(&self, end: SimTime) -> Option<Duration> {
        let (_, reached) = self.reached_at()?;
        if self.lasting == Some(Lasting::Recurs) {
            return Some(self.longest_gap.max(end.max(reached).since(reached)));
        }
        Some(reached.since(self.since?))
    }

    /// Whether it was reached, or has at least come true after its limit.
    fn needs_no_more_time(&self) -> bool {
        self.reached.is_some() || self.came_true_late().is_some()
    }

    fn came_true_late(&self) -> Option<SimTime> {
        self.overtime.as_ref()?.reached.map(|(_, time)| time)
    }

    pub(super) fn counts_from(&self, time: SimTime) -> bool {
        self.since == Some(time)
    }

    /// Records that the last event has reached the goal.
    fn reach(&mut self, world: &World<AnyNode>) {
        self.reached = Some((world.events(), world.now()));
        let Some(stopwatch) = &mut self.stopwatch else { return };
        self.recovery = self.recovery.max(stopwatch.read());
        match self.lasting {
            Some(Lasting::Recurs) => **stopwatch = Stopwatch::start(world),
            // It can still become false before its deadline.
            Some(Lasting::Stays) => {}
            None => self.stopwatch = None,
        }
    }

    /// Lets a goal of convergence count anew from the last event, which is a fault, a repair or the start of a node.
    fn restart_convergence(&mut self, goal: &Goal, world: &World<AnyNode>) {
        // A limit that has passed stays missed. Without `after`, it only begins with the last fault.
        if self.overtime.is_some() && goal.after.is_some() {
            return;
        }
        self.reached = None;
        self.overtime = None;
        self.start(goal, world);
        self.is_still_equal = self.true_at_start.is_some();
    }

    /// Sees an event after the limit. A copy does so, because the failure quotes what this state has seen within the limit.
    fn observe_overtime(&mut self, goal: &Goal, world: &World<AnyNode>, since: SimTime) {
        if self.overtime.is_none() {
            self.stopwatch = None;
            self.overtime = Some(Box::new(self.clone()));
        }
        if let Some(copy) = &mut self.overtime
            && copy.reached.is_none()
            && copy.matches_last_event(goal, world, since)
        {
            copy.reach(world);
        }
    }

    /// Lets the goal count from the last event on.
    fn start(&mut self, goal: &Goal, world: &World<AnyNode>) {
        self.since = Some(world.now());
        self.recovery = Duration::ZERO;
        let is_timed = follows_faults(goal) && goal.within.is_some();
        self.stopwatch = is_timed.then(|| Box::new(Stopwatch::start(world)));
        let is_true = self.lasting.is_none() && self.is_closure_true(world, world.now());
        self.true_at_start = is_true.then_some((world.events(), world.now()));
    }

    fn is_closure_true(&mut self, world: &World<AnyNode>, since: SimTime) -> bool {
        self.watch.as_mut().is_some_and(|watch| watch.sees(world.into(), since))
    }

    fn is_true(
        &mut self,
        when: &Predicate,
        fact: Option<&EventFacts<'_>>,
        world: &World<AnyNode>,
    ) -> bool {
        if self.fields.has_negated_absence() {
            return false;
        }
        when.evaluate(fact, world).unwrap_or_else(|reason| {
            self.undecided.get_or_insert_with(|| reason.to_string());
            false
        })
    }

    /// Whether the last event reaches the goal. A closure sees the responses from `since` on.
    pub(super) fn matches_last_event(
        &mut self,
        goal: &Goal,
        world: &World<AnyNode>,
        since: SimTime,
    ) -> bool {
        let Some(when) = &goal.when else { return self.is_closure_true(world, since) };
        let is_lasting = self.lasting.is_some();
        if when.event.is_none() {
            // The predicate is a condition on the state alone.
            let holds = self.is_true(when, None, world);
            return if is_lasting { holds } else { self.occurrences.after_answer(when, holds) };
        }
        // Listing the facts of an event is expensive, and most events are of another kind than the predicate.
        if !may_match(world, when) {
            return false;
        }
        let mut matches = false;
        facts(world, &mut |fact: &EventFacts<'_>| {
            if self.is_true(when, Some(fact), world) && self.occurrences.after_answer(when, true) {
                matches = true;
                if is_lasting {
                    // Each recurrence needs the predicate's whole count again.
                    self.occurrences = Occurrences::default();
                }
            }
        });
        matches
    }

    /// Updates a lasting goal after an event. Returns why it has failed, if it has.
    fn update_lasting(&mut self, goal: &Goal, world: &World<AnyNode>) -> Option<String> {
        let lasting = self.lasting?;
        let mut since = self.since?;
        let now = world.now();
        // The deadline comes first, because an event after it is too late to reach the goal.
        if let Some(reason) = self.missed_deadline(goal, now) {
            self.reached = None;
            return Some(reason);
        }
        // What has made a goal recur does not count again.
        if let (Lasting::Recurs, Some((_, last))) = (lasting, self.reached) {
            since = SimTime::from_nanos(last.as_nanos() + 1);
        }
        match (lasting, self.matches_last_event(goal, world, since)) {
            (Lasting::Recurs, true) => {
                let last = self.reached.map_or(since, |(_, last)| last);
                self.longest_gap = self.longest_gap.max(now.since(last));
                self.has_recurred = self.reached.is_some();
                self.reach(world);
            }
            (Lasting::Stays, true) if self.reached.is_none() => self.reach(world),
            (Lasting::Recurs, false) | (Lasting::Stays, true) => {}
            (Lasting::Stays, false) => {
                // Before its deadline, the goal may still come and go.
                let was_true = self.reached.take().is_some();
                if was_true && self.missed_deadline(goal, now).is_some() {
                    return Some(format!(
                        "{} stopped being true at {}",
                        quoted(goal),
                        world.last().when()
                    ));
                }
            }
        }
        None
    }

    /// Why a lasting goal has failed, if nothing happens before `now`.
    pub(super) fn missed_deadline(&self, goal: &Goal, now: SimTime) -> Option<String> {
        if self.why_undecided().is_some() {
            return None;
        }
        let since = self.since?;
        let within = goal.within?;
        let is_late = |start: SimTime| now > start.saturating_add(within);
        let what_happened = match (self.lasting?, self.reached) {
            (Lasting::Recurs, Some((_, last))) if is_late(last) => {
                format!("happened at {last}, and not again within {within}")
            }
            (Lasting::Recurs, None) if is_late(since) => {
                format!("did not happen within {within} of {since}")
            }
            (Lasting::Stays, None) if is_late(since) => {
                format!("was not true {within} after {since}")
            }
            _ => return None,
        };
        Some(format!("{} {what_happened}", quoted(goal)))
    }

    /// The sentence about a goal that was not reached in a run that ends at `stop_at`.
    pub(super) fn why_not_reached(&self, goal: &Goal, stop_at: SimTime) -> String {
        if let Some(reason) = self.why_undecided() {
            return reason.into();
        }
        let verb = if goal.when.is_some() { "happen" } else { "come true" };
        let what = format!("{} did not {verb}", quoted(goal));
        let bound = match goal.within {
            Some(within) => format!("within {within}"),
            None => format!("by {stop_at}"),
        };
        match &goal.after {
            Some(after) if self.since.is_none() => {
                format!("{what}: the plan's `{after}`, after which it counts, never came")
            }
            Some(after) if goal.within.is_none() => {
                format!("{what} between `{after}` and {stop_at}")
            }
            Some(after) => format!("{what} {bound} of `{after}`"),
            None => format!("{what} {bound}"),
        }
    }
}

impl Runner {
    /// Starts the goals that have waited for the last event, and updates those that count.
    pub(super) fn update_goals(&mut self) {
        for goal in &mut self.goals {
            if goal.reached.is_none() || goal.lasting.is_some() {
                goal.fields.observe(&self.world);
            }
            if let Some(stopwatch) = &mut goal.stopwatch {
                stopwatch.observe(&self.world, self.case.clients.count);
            }
        }
        if !self.case.checks.converging.is_empty() {
            self.restart_convergence_at_fault();
        }
        self.update_plain_goals();
        if self.goals.iter().any(|goal| goal.lasting.is_some()) {
            self.update_lasting_goals();
        }
        if self.time_after_goals.is_some() && self.goals.iter().all(GoalState::needs_no_more_time) {
            self.end_early();
        }
    }

    /// Moves the end of the case forward, so that a shrunk or saved run ends there too.
    fn end_early(&mut self) {
        let Some((time, swarm)) = self.time_after_goals.take().zip(self.case.swarm.as_ref()) else {
            return;
        };
        let end = self.world.now().max(swarm.until).saturating_add(time);
        if end < self.case.stop_at {
            let case = Arc::make_mut(&mut self.case);
            case.stop_at = end.max(case.runs_until.unwrap_or(end));
        }
    }

    /// Nodes that were equal before a fault have shown nothing about it. Nor have nodes that are equal because they have just started.
    fn restart_convergence_at_fault(&mut self) {
        let event = &self.world.last().event;
        let is_fault = matches!(event, Event::Action(outcome) if begins_or_ends_fault(outcome));
        for (state, goal) in self.goals.iter_mut().zip(&self.case.checks.goals) {
            let is_first_start = goal.after.is_none() && matches!(event, Event::Start { .. });
            let counts = state.since.is_some() && state.lasting.is_none();
            if (is_fault || is_first_start)
                && counts
                && self.case.checks.converging(&goal.name).is_some()
            {
                state.restart_convergence(goal, &self.world);
            }
        }
    }

    fn update_plain_goals(&mut self) {
        let world = &self.world;
        let item = awaited_item(world, &self.case);
        // During most of a run, each goal has either not started or is already reached.
        let is_open = |state: &GoalState| state.since.is_some() && state.reached.is_none();
        if item.is_none() && !self.goals.iter().any(is_open) {
            return;
        }
        for (state, goal) in self.goals.iter_mut().zip(&self.case.checks.goals) {
            if state.since.is_none() && item.is_some() && goal.after.as_deref() == item {
                state.start(goal, world);
                // The event that starts a goal cannot also be the one that it waits for. But a condition on the state can
                // hold already, and no event may follow.
                if !is_condition_on_state(goal) {
                    continue;
                }
            }
            let Some(since) = state.since else { continue };
            if state.reached.is_some() || state.lasting.is_some() {
                continue;
            }
            // A late goal stays open. The run goes on, because it may still violate a safety property, which says more.
            if goal.within.is_some_and(|within| world.now() > since.saturating_add(within)) {
                if state.true_at_start.is_none() {
                    state.observe_overtime(goal, world, since);
                }
                continue;
            }
            let is_true = state.matches_last_event(goal, world, since);
            state.is_still_equal &= is_true;
            if state.is_still_equal {
                continue;
            }
            state.true_at_start = None;
            if is_true {
                state.reach(world);
            }
        }
    }

    fn update_lasting_goals(&mut self) {
        // All goals are updated, so that the report is right about each. The first one that fails ends the run.
        let mut first_missed = None;
        for (state, goal) in self.goals.iter_mut().zip(&self.case.checks.goals) {
            // A goal that does not end the run must stay missed, even if it comes true again.
            if state.first_miss.is_some() {
                continue;
            }
            if let Some(reason) = state.update_lasting(goal, &self.world) {
                if !self.case.has_binding_goals() {
                    state.first_miss = Some(reason);
                    continue;
                }
                first_missed.get_or_insert((goal.name.clone(), reason));
            }
        }
        if let Some((name, reason)) = first_missed
            && !self.are_goals_excused()
        {
            self.add_failure(self.missed_goal(&name, reason));
            self.has_ended = true;
        }
    }

    /// Whether too few members are up for any progress.
    pub(super) fn are_goals_excused(&self) -> bool {
        self.has_majority() == Some(false)
    }

    /// Starts the goals that wait for the item with this name. A search calls it, because it acts without a plan.
    pub fn start_goals(&mut self, item: &str) {
        let world = &self.world;
        for (state, goal) in self.goals.iter_mut().zip(&self.case.checks.goals) {
            if goal.after.as_deref() != Some(item) {
                continue;
            }
            state.start(goal, world);
            // A condition on the state can hold already, and no event may follow.
            if state.lasting.is_none()
                && is_condition_on_state(goal)
                && state.matches_last_event(goal, world, world.now())
            {
                state.reach(world);
            }
        }
        self.update_lasting_goals();
    }

    /// Whether all goals that have started are reached.
    pub fn are_goals_reached(&self) -> bool {
        self.goals
            .iter()
            .all(|goal| goal.since.is_none() || goal.reached.is_some() || goal.undecided.is_some())
    }

    /// The names of the goals that are reached. One that must recur has done so.
    pub fn reached_goals(&self) -> impl Iterator<Item = &str> {
        let goals = self.goals.iter().zip(&self.case.checks.goals);
        let reached =
            goals.filter(|(state, _)| state.reached_at().is_some() && !state.must_yet_recur());
        reached.map(|(_, goal)| goal.name.as_str())
    }

    /// Fails the run if the deadline of a lasting goal lies between its last event and its end.
    pub(super) fn check_deadlines_at_end(&mut self) {
        if self.are_goals_excused() {
            return;
        }
        for (state, goal) in self.goals.iter_mut().zip(&self.case.checks.goals) {
            if let Some(reason) = state.missed_deadline(goal, self.case.stop_at) {
                state.reached = None;
                let missed = self.missed_goal(&goal.name, reason);
                self.failure = Some(missed);
                return;
            }
        }
    }

    /// Fails the run if it has not reached a goal.
    pub(super) fn check_goals_reached(&mut self) {
        if self.are_goals_excused() {
            return;
        }
        let mut goals = self.goals.iter().zip(&self.case.checks.goals);
        if let Some((state, goal)) =
            goals.find(|(state, _)| state.reached_at().is_none() && state.why_undecided().is_none())
        {
            let reason = state.why_not_reached(goal, self.case.stop_at);
            let missed = self.missed_goal(&goal.name, reason);
            self.failure = Some(missed);
        }
    }

    /// The failure for a missed goal. No single event is to blame, so its facts name the nodes and values that keep it false.
    /// If there are none, they describe where all nodes are stuck.
    fn missed_goal(&self, name: &str, reason: String) -> Failure {
        let mut facts = vec![reason];
        let mut culprits = vec![];
        let mut of_lateness = vec![];
        let mut has_come_true = false;
        let mut goals = self.goals.iter().zip(&self.case.checks.goals).enumerate();
        if let Some((index, (state, goal))) =
            goals.find(|(_, (state, goal))| goal.name == name && state.reached_at().is_none())
            && let Some(since) = state.since
        {
            facts.extend(state.watch.as_ref().and_then(|watch| watch.reason()).map(String::from));
            if let Some(when) = &goal.when {
                culprits = when.culprits(&self.world);
            }
            if state.lasting.is_none() {
                of_lateness = self.facts_of_lateness(index, since, state.came_true_late());
            }
            has_come_true = state.came_true_late().is_some();
            let is_true_now = |when: &Predicate| when.occurrence == 1 && when.holds(&self.world);
            if !has_come_true
                && goal.within.is_some()
                && goal.when.as_ref().is_some_and(is_true_now)
            {
                facts.push("it is true at the end of the run".into());
            }
        }
        // Once the goal has come true, the final state does not show why it was late.
        if !has_come_true {
            facts.extend(stuck::culprits(&culprits));
        }
        facts.extend(of_lateness);
        if !has_come_true && culprits.iter().all(|culprit| culprit.node().is_none()) {
            facts.push(statistics::standing(&self.world));
            facts.extend(stuck::reasons(&self.world));
            if let Some(last) = &self.last_note {
                let note = Words::new(&self.world, true).of(Labelled::Note(&last.note));
                let when = EventTime::new(last.event, last.time);
                facts.push(format!("the last milestone was {note}, on {} at {when}", last.node));
            }
        }
        let failure =
            Failure::new(FailureKind::Goal, name, "a goal of the scenario").with_facts(facts);
        failure.at(self.world.events(), self.world.now().as_nanos())
    }

    /// The longest time that the nodes have needed for a goal with a limit, after the random faults. `None` if the run has reached no such goal.
    pub fn slowest_recovery(&self) -> Option<Recovery> {
        let goals = self.goals.iter().zip(&self.case.checks.goals);
        let limited = goals.filter(|(_, goal)| follows_faults(goal) && goal.within.is_some());
        let reached = limited.filter(|(state, _)| state.reached_at().is_some());
        let times = reached.map(|(state, goal)| (state.recovery, &goal.name));
        times.max().map(|(time, goal)| Recovery { time, goal: goal.clone() })
    }

    /// What has become of each goal so far.
    pub fn goal_reports(&self) -> Vec<GoalReport> {
        let report = |(state, goal): (&GoalState, &Goal)| {
            let reached = state.reached_at();
            GoalReport {
                name: goal.name.clone(),
                reached_at_event: reached.map(|(event, _)| event),
                reached_at_ns: reached.map(|(_, time)| time.as_nanos()),
                reason: reached.is_none().then(|| state.why_not_reached(goal, self.case.stop_at)),
            }
        };
        self.goals.iter().zip(&self.case.checks.goals).map(report).collect()
    }
}

/// The name of the plan's item that the last event has completed, if a goal waits for it.
fn awaited_item<'a>(world: &World<AnyNode>, case: &'a Case) -> Option<&'a str> {
    let Event::Action(outcome) = &world.last().event else { return None };
    let index = outcome.item?;
    let name = case.plan.items[index].name.as_deref()?;
    let is_awaited = case.checks.goals.iter().any(|goal| goal.after.as_deref() == Some(name));
    (is_awaited && !world.undone_items().contains(&index)).then_some(name)
}

fn begins_or_ends_fault(outcome: &ActionOutcome) -> bool {
    use ActionKind::{Calm, Clog, Crash, Cut, Disturb, Heal, Pause, Restart, Resume, Wipe};
    outcome.changed
        && matches!(
            outcome.kind(),
            Some(Crash | Restart | Wipe | Pause | Resume | Cut | Clog | Disturb | Heal | Calm)
        )
}

fn is_condition_on_state(goal: &Goal) -> bool {
    goal.when.as_ref().is_some_and(|when| when.event.is_none())
}

/// The goal as the subject of a sentence: its predicate, or else its name.
fn quoted(goal: &Goal) -> String {
    match &goal.when {
        Some(when) => format!("`{when}`"),
        None => format!("\"{}\"", goal.name),
    }
}
