//! Explains a goal that is late: when it came true after all, and which timer the nodes have waited for.
//!
//! Let an agent double its pause after each failed report, up to 300 s. Its goal is to be connected within 60 s:
//!
//! ```text
//! it came true only 240 s after `quiet`
//! n2 waited for its timer `report` until 240 s after `quiet`
//! if the nodes may take so long, give the goal a longer limit, or make the outages shorter
//! ```

use orrery_sim::erased::{AnyNode, AnyTimer};
use orrery_sim::step::Event;
use orrery_sim::{Duration, NodeId, SimTime, Value, World};

use crate::run::case::Goal;
use crate::run::readable::readable;
use crate::run::spec::follows_faults;

/// A timer that was pending when the limit of a goal ended.
#[derive(Clone)]
struct Pending {
    node: NodeId,
    /// Such as "its timer `report`".
    name: String,
    due: SimTime,
}

impl Pending {
    fn new(node: NodeId, timer: &AnyTimer, due: SimTime) -> Self {
        let name = match readable(Value::of(timer)) {
            // A node whose only timer is `()` has no name for it.
            Value::Null => String::from("its timer"),
            value => format!("its timer `{}`", value.to_string().trim_matches('"')),
        };
        Self { node, name, due }
    }
}

/// What a run shows about a goal after its limit has ended.
#[derive(Clone)]
pub(super) struct Lateness {
    /// The number of the last event within the limit.
    last_event_in_time: u64,
    /// Of the timers that were pending then, the one that has fired last.
    last_timer: Option<Pending>,
    came_true: Option<SimTime>,
}

impl Lateness {
    pub(super) const fn after_event(last_event_in_time: u64) -> Self {
        Self { last_event_in_time, last_timer: None, came_true: None }
    }

    pub(super) const fn has_come_true(&self) -> bool {
        self.came_true.is_some()
    }

    /// Sees an event after the limit, and whether it makes the goal true.
    pub(super) fn observe(&mut self, world: &World<AnyNode>, is_true: bool) {
        let step = world.last();
        if let Event::Timer { node, timer, .. } = &step.event
            && step.cause.is_some_and(|set_by| set_by <= self.last_event_in_time)
        {
            self.last_timer = Some(Pending::new(*node, timer, step.time));
        }
        if is_true {
            self.came_true = Some(step.time);
        }
    }

    /// The facts about a `goal` that counts from the event and the time `start`. `culprits` are the nodes that keep it false,
    /// if they are known. Empty if nothing suggests that more time would help.
    pub(super) fn facts(
        &self,
        goal: &Goal,
        start: (u64, SimTime),
        culprits: &[NodeId],
        world: &World<AnyNode>,
    ) -> Vec<String> {
        let Some(limit) = goal.within else { return vec![] };
        let when = |time: SimTime| {
            let millis = time.since(start.1).as_nanos().div_ceil(1_000_000);
            format!("{} after {}", Duration::from_millis(millis), start.1)
        };
        let mut facts = vec![];
        if let Some(time) = self.came_true {
            facts.push(format!("it came true only {}", when(time)));
            // A heartbeat that was due just after the limit explains nothing.
            let has_taken_long = |timer: &&Pending| {
                let late = time.since(start.1).saturating_sub(limit);
                time.since(timer.due).as_nanos() <= late.as_nanos() / 2
            };
            if let Some(Pending { node, name, due }) =
                self.last_timer.as_ref().filter(has_taken_long)
            {
                facts.push(format!("{node} waited for {name} until {}", when(*due)));
            }
        } else if let Some(Pending { node, name, due }) =
            self.long_timer(start, limit, culprits, world)
        {
            facts.push(format!("{node} still waits for {name}, which is due only {}", when(due)));
        } else {
            return facts;
        }
        let shorter = if follows_faults(goal) { ", or make the outages shorter" } else { "" };
        facts.push(format!("if the nodes may take so long, give the goal a longer limit{shorter}"));
        facts
    }

    /// The next of the pending timers that have outlasted the whole limit, or that are due long after it.
    fn long_timer(
        &self,
        (first_event, since): (u64, SimTime),
        limit: Duration,
        culprits: &[NodeId],
        world: &World<AnyNode>,
    ) -> Option<Pending> {
        let long_after = since.saturating_add(limit.checked_mul_ratio(5, 4)?);
        let mut next: Option<Pending> = None;
        for node in NodeId::all(world.node_count()) {
            if !culprits.is_empty() && !culprits.contains(&node) {
                continue;
            }
            for ((timer, due), set_by) in world.timers(node).zip(world.timer_causes(node)) {
                let Some(due) = due else { continue };
                let is_long = set_by <= first_event
                    || (set_by <= self.last_event_in_time && due > long_after);
                if is_long && next.as_ref().is_none_or(|earlier| due < earlier.due) {
                    next = Some(Pending::new(node, &timer, due));
                }
            }
        }
        next
    }
}
