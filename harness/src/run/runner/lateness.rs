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

use crate::run::notation::readable::readable;
use crate::run::spec::case::Goal;
use crate::run::spec::checks::follows_faults;

/// A timer that was pending when the limit of a goal ended.
#[derive(Clone)]
struct Pending {
    node: NodeId,
    /// Such as "its timer `report`".
    name: String,
    /// The number of the event that has set it.
    set_by: u64,
    due: SimTime,
}

impl Pending {
    fn new(node: NodeId, timer: &AnyTimer, set_by: u64, due: SimTime) -> Self {
        let name = match readable(Value::of(timer)) {
            // A node whose only timer is `()` has no name for it.
            Value::Null => String::from("its timer"),
            value => format!("its timer `{}`", value.to_string().trim_matches('"')),
        };
        Self { node, name, set_by, due }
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
            && let Some(set_by) = step.cause.filter(|set_by| *set_by <= self.last_event_in_time)
        {
            self.last_timer = Some(Pending::new(*node, timer, set_by, step.time));
        }
        if is_true {
            self.came_true = Some(step.time);
        }
    }

    /// The facts about a `goal` that counts from `start`. They give that start as a time, which the report replaces by its name. `culprits` are the nodes that keep it false,
    /// if they are known. Empty if nothing suggests that more time would help.
    pub(super) fn facts(
        &self,
        goal: &Goal,
        start: (u64, SimTime),
        culprits: &[NodeId],
        world: &World<AnyNode>,
    ) -> Vec<String> {
        let Some(limit) = goal.within else { return vec![] };
        let (start_event, start_time) = start;
        let when = |time: SimTime| {
            let millis = time.since(start_time).as_nanos().div_ceil(1_000_000);
            format!("{} after {}", Duration::from_millis(millis), start_time)
        };
        let waited = |Pending { node, name, due, .. }: &Pending| {
            format!("{node} waited for {name} until {}", when(*due))
        };
        // A long timer has outlasted the whole limit, or is due long after it: with a limit of 60 s, only after 75 s. A heartbeat that is
        // due at 60.1 s is not long.
        let long_after = start_time.saturating_add(limit.checked_mul_ratio(5, 4).unwrap_or(limit));
        let is_long = |timer: &Pending| {
            let is_of_culprit = culprits.is_empty() || culprits.contains(&timer.node);
            let was_pending = timer.set_by <= self.last_event_in_time;
            is_of_culprit
                && (timer.set_by <= start_event || (was_pending && timer.due > long_after))
        };

        let mut facts = vec![];
        if let Some(time) = self.came_true {
            facts.push(format!("it came true only {}", when(time)));
            // A heartbeat that was due just after the limit explains nothing. So the timer must fire in the second half of the delay.
            let has_taken_long = |timer: &&Pending| {
                let late = time.since(start_time).saturating_sub(limit);
                time.since(timer.due).as_nanos() <= late.as_nanos() / 2
            };
            facts.extend(self.last_timer.as_ref().filter(has_taken_long).map(waited));
        } else if let Some(Pending { node, name, due, .. }) =
            pending_timers(world).filter(is_long).min_by_key(|timer| timer.due)
        {
            facts.push(format!("{node} still waits for {name}, which is due only {}", when(due)));
        } else if let Some(timer) = self.last_timer.as_ref().filter(|timer| is_long(timer)) {
            // The run has ended before that timer could have an effect.
            facts.push(waited(timer));
        } else {
            return facts;
        }
        let shorter = if follows_faults(goal) { ", or make the outages shorter" } else { "" };
        facts.push(format!("if the nodes may take so long, give the goal a longer limit{shorter}"));
        facts
    }
}

fn pending_timers(world: &World<AnyNode>) -> impl Iterator<Item = Pending> {
    NodeId::all(world.node_count()).flat_map(move |node| {
        let timers = world.timers(node).zip(world.timer_causes(node));
        timers.filter_map(move |((timer, due), set_by)| {
            Some(Pending::new(node, &timer, set_by, due?))
        })
    })
}
