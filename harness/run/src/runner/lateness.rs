//! Explains a goal that is late: when it comes true after all, and which timer the nodes wait for.
//!
//! Let an agent double its pause after each failed report, up to 300 s. Its goal is to be connected within 60 s:
//!
//! ```text
//! it came true only 240 s after `quiet`
//! n2 waited for its timer `report` until 240 s after `quiet`
//! if the nodes may take so long, give the goal a longer limit, or make the outages shorter
//! ```
//!
//! Most nodes have some long timer, so a pending one proves nothing. Each fact rests on an experiment with a copy of the run at the
//! end of the limit:
//!
//! | fact | experiment |
//! |---|---|
//! | the time, and the advice | The copy goes on until its timers have fired, and the goal comes true. |
//! | the timer | That timer fires at once, and the goal comes true before the timer was due. |

use std::cmp::Reverse;

use orrery_sim::erased::{AnyData, AnyNode, AnyProtocol, AnyTimer};
use orrery_sim::internal::sort_by_key;
use orrery_sim::plan::{Action, Target};
use orrery_sim::{Duration, NodeId, Protocol, SimTime, Value, World};

use super::Runner;
use super::goals::GoalState;
use crate::notation::readable::readable;
use crate::spec::case::{Case, Goal, RunOptions};
use crate::spec::checks::follows_faults;
use crate::support::panics;

/// An experiment makes at most so many events of state machines, or as many others as take the same time.
const MAX_EVENTS: u64 = 200_000;
/// At most so many timers are tried.
const MAX_SUSPECTS: usize = 6;

/// A timer that was pending when the limit of a goal ended.
struct Pending {
    node: NodeId,
    timer: AnyTimer,
    due: SimTime,
}

impl Pending {
    /// Such as "its timer `report`".
    fn name(&self) -> String {
        match readable(Value::of(&self.timer)) {
            // A node whose only timer is `()` has no name for it.
            Value::Null => String::from("its timer"),
            value => format!("its timer `{}`", value.to_string().trim_matches('"')),
        }
    }
}

/// A run at the end of the limit of a goal that it has missed.
#[derive(Clone)]
struct Experiment<'a> {
    world: World<AnyNode>,
    state: GoalState,
    goal: &'a Goal,
    since: SimTime,
    max_events: u64,
}

impl Experiment<'_> {
    fn pending_timers(&self) -> Vec<Pending> {
        let of_node = |node| {
            let timers = self.world.timers(node);
            timers.filter_map(move |(timer, due)| Some(Pending { node, timer, due: due? }))
        };
        NodeId::all(self.world.node_count()).flat_map(of_node).collect()
    }

    /// When the goal comes true, if it does by `end`. `first` is an action with which the run goes on.
    fn comes_true(&self, first: Option<&Action<AnyData>>, end: SimTime) -> Option<SimTime> {
        let Self { mut world, mut state, goal, since, max_events } = self.clone();
        let last_event = world.events() + max_events;
        // The run had no failure when it ended. What a node does after that is no part of it, even a panic.
        let go_on = || {
            if let Some(action) = first {
                world.intervene(action).ok()?;
            }
            while world.events() < last_event && world.step(end).ok()?.is_some() {
                if state.matches_last_event(goal, &world, since) {
                    return Some(world.now());
                }
            }
            None
        };
        panics::catch(go_on).ok()?
    }

    /// The timer without which the goal would have come true earlier than at `came_true`.
    fn delaying_timer(&self, deadline: SimTime, came_true: SimTime) -> Option<Pending> {
        // A heartbeat that was due just after the limit explains little. So the timer must fire in the second half of the delay.
        let halfway = deadline.saturating_add(came_true.since(deadline) / 2);
        let mut suspects = self.pending_timers();
        suspects.retain(|timer| (halfway..=came_true).contains(&timer.due));
        sort_by_key(&mut suspects, |timer| Reverse(timer.due));
        suspects.truncate(MAX_SUSPECTS);
        suspects.into_iter().find(|suspect| {
            let timer = AnyProtocol::kind(&suspect.timer).name.into();
            let fire = Action::Fire { node: Target::Node(suspect.node), timer };
            self.comes_true(Some(&fire), suspect.due).is_some_and(|time| time < suspect.due)
        })
    }
}

impl Runner {
    /// The facts about the goal with this index, which was not reached within its limit after `since`. The run may have seen that
    /// it `came_true` later. Empty if nothing shows that more time would help.
    pub(super) fn facts_of_lateness(
        &self,
        index: usize,
        since: SimTime,
        came_true: Option<SimTime>,
    ) -> Vec<String> {
        let goal = &self.case.checks.goals[index];
        let Some(limit) = goal.within else { return vec![] };
        let deadline = since.saturating_add(limit);
        let experiment = self.experiment(index, since, deadline);
        let run_on = |experiment: &Experiment<'_>| {
            // After its last timer, a node gets as much time as it had at first.
            let last_due = experiment.pending_timers().iter().map(|timer| timer.due).max()?;
            experiment.comes_true(None, last_due.max(deadline).saturating_add(limit))
        };
        let Some(came_true) = came_true.or_else(|| run_on(experiment.as_ref()?)) else {
            return vec![];
        };
        // A goal of convergence counts anew from each fault, and not from the item that it names.
        let start = match &goal.after {
            Some(item) if self.case.checks.converging(&goal.name).is_none() => format!("`{item}`"),
            _ => since.to_string(),
        };
        let when = |time: SimTime| {
            let millis = time.since(since).as_nanos().div_ceil(1_000_000);
            format!("{} after {start}", Duration::from_millis(millis))
        };
        let mut facts = vec![format!("it came true only {}", when(came_true))];
        if let Some(timer) = experiment.and_then(|it| it.delaying_timer(deadline, came_true)) {
            facts.push(format!(
                "{} waited for {} until {}",
                timer.node,
                timer.name(),
                when(timer.due)
            ));
        }
        let shorter = if follows_faults(goal) { ", or make the outages shorter" } else { "" };
        facts.push(format!("if the nodes may take so long, give the goal a longer limit{shorter}"));
        facts
    }

    /// Repeats the run until `deadline`. `None` if that is not wanted, or not possible.
    fn experiment(
        &self,
        index: usize,
        since: SimTime,
        deadline: SimTime,
    ) -> Option<Experiment<'_>> {
        let kind = self.definition.node_kind();
        if !self.explains || !kind.can_be_copied() || self.case.stop_at < deadline {
            return None;
        }
        let case = Case::clone(&self.case).with_plan_only();
        let mut repeated = Self::new(&*self.definition, &case, &RunOptions::default()).ok()?;
        repeated.continue_until(deadline, case.event_budget);
        while repeated.step() {}
        let state = repeated.goals.swap_remove(index);
        if repeated.has_ended_early() || !state.counts_from(since) {
            return None;
        }
        let mut world = repeated.world;
        // The clients of a test stop at the end of its limit, so they would go on with a longer one.
        if self.definition.is_property_test() {
            world.prolong_workload().ok()?;
        }
        let goal = &self.case.checks.goals[index];
        Some(Experiment { world, state, goal, since, max_events: MAX_EVENTS / kind.event_cost() })
    }
}
