//! Finds who waited for what in a unit, and how each wait ended.
//!
//! A *wait* begins with a step that names what its node awaits: a participant votes yes, and awaits the decision. It ends with the
//! node's next such step, with its outcome, or when the node gives up. An *undeclared* wait has no step at its beginning. It is inferred
//! from a timer that has fired.

use orrery_run::protocol::is_leading;
use orrery_run::runner::Condition;
use orrery_sim::units::{Need, Purpose};
use orrery_sim::{Duration, NodeId, SimTime};

use super::causality::Trigger;
use super::log::Mark;
use super::units::{Moment, Outcome, Unit};
use super::{END_OF_RUN, Run};

#[derive(Clone, Copy, Debug)]
pub(crate) struct Wait {
    pub node: NodeId,
    /// What the node awaits, in the protocol's words. `None` if the wait is undeclared.
    pub awaited: Option<&'static str>,
    /// The event at which the wait begins.
    pub start: u64,
    /// `None` if the wait lasts to the end of the run.
    pub end: Option<Moment>,
}

impl Wait {
    /// The wait for the timer that the event `set` has set, and whose firing has caused `mark`.
    pub(super) const fn undeclared(set: u64, mark: &Mark) -> Self {
        Self { node: mark.node, awaited: None, start: set, end: Some(Moment::of(mark)) }
    }

    pub(super) const fn is_declared(&self) -> bool {
        self.awaited.is_some()
    }
}

/// What has ended a wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WaitEnd {
    /// Nothing: the wait lasts to the end of the run.
    Open,
    Timeout,
    Crash,
    Message,
    Other,
}

impl Run<'_> {
    /// The declared waits of a unit, in order.
    pub(super) fn waits<'u>(&self, unit: &'u Unit<'_>) -> &'u [Wait] {
        unit.waits.get_or_init(|| {
            let mut waits = waits_between_steps(unit);
            // A client goes on waiting, whatever happens to the node that it has asked.
            if !unit.is_for(Purpose::Request) {
                for wait in &mut waits {
                    wait.end = earlier(wait.end, self.given_up(unit, wait));
                }
            }
            waits
        })
    }

    /// When the node of a wait gives up without a step of this unit.
    ///
    /// Any node does so by crashing. The candidate n2 of term 3 also does so by becoming a follower, or by standing for term 4. A leader
    /// that appends entry 8 goes on waiting for entry 7.
    fn given_up(&self, unit: &Unit<'_>, wait: &Wait) -> Option<Moment> {
        let crash = self.next_crash(wait);
        if !(unit.is_attempt() || unit.is_joint()) {
            return crash;
        }
        let end = earlier(crash, self.next_idle_role(unit, wait));
        if unit.is_for(Purpose::Log) {
            return end;
        }
        let limit = end.map_or(END_OF_RUN, |end| end.event);
        self.next_attempt(unit, wait, limit).or(end)
    }

    fn next_crash(&self, wait: &Wait) -> Option<Moment> {
        let mut transitions = self.lives.of(wait.node).iter();
        let crash = transitions
            .find(|change| change.event > wait.start && change.condition() == Condition::Down)?;
        Some(Moment { event: crash.event, time: crash.time })
    }

    /// When the waiting node next takes a role in which it makes no attempt, such as that of a follower.
    fn next_idle_role(&self, unit: &Unit<'_>, wait: &Wait) -> Option<Moment> {
        let changes = &self.log.new_roles[wait.node.index()];
        let later = &changes[changes.partition_point(|change| change.event <= wait.start)..];
        let idle = later.iter().find(|change| unit.kind.idle_roles.contains(&change.what.role))?;
        Some(Moment { event: idle.event, time: idle.time })
    }

    /// When the waiting node opens its next unit of this kind, if it does so before the event `limit`.
    fn next_attempt(&self, unit: &Unit<'_>, wait: &Wait, limit: u64) -> Option<Moment> {
        let marks = &self.log.marks[self.kind_index(unit)?];
        let later = &marks[marks.partition_point(|mark| mark.event <= wait.start)..];
        let mut in_time = later.iter().take_while(|mark| mark.event < limit);
        in_time.find(|mark| mark.node == wait.node && mark.taken.step.is_opening).map(Moment::of)
    }

    /// The index of a unit's kind in the log.
    pub(super) fn kind_index(&self, unit: &Unit<'_>) -> Option<usize> {
        self.log.kinds.iter().position(|kind| std::ptr::eq(kind, unit.kind))
    }

    pub(super) fn end_of(&self, wait: &Wait) -> WaitEnd {
        let Some(end) = wait.end else { return WaitEnd::Open };
        let causality = &self.log.causality;
        match causality.trigger(causality.origin(end.event)) {
            // A client that asks again has given up its last attempt.
            Trigger::Timer | Trigger::Request(_) | Trigger::Redirected => WaitEnd::Timeout,
            Trigger::Fault if self.lives.is_down(wait.node, end.event) => WaitEnd::Crash,
            Trigger::Message(_) => WaitEnd::Message,
            Trigger::Fault | Trigger::Sync | Trigger::Other => WaitEnd::Other,
        }
    }

    /// The length of the timer that has ended a wait, if a timer has.
    pub(super) fn timeout_of(&self, wait: &Wait) -> Option<Duration> {
        let causality = &self.log.causality;
        let fired = causality.origin(wait.end?.event);
        if causality.trigger(fired) != Trigger::Timer {
            return None;
        }
        let set_at = causality.time(causality.cause(fired)?)?;
        // A timer that was due while its node was paused has fired later, so its length is unknown.
        let mut transitions = self.lives.of(wait.node).iter();
        if transitions.any(|change| (wait.start..fired).contains(&change.event)) {
            return None;
        }
        Some(causality.time(fired)?.since(set_at))
    }

    /// The wait whose timeout has caused `mark`.
    ///
    /// That is a declared wait of the unit, if one ends there. Otherwise a step that begins something has an undeclared wait: n2 stands
    /// for election, because the timer that the leader's last heartbeat set has fired.
    pub(super) fn wait_before(&self, unit: &Unit<'_>, mark: &Mark) -> Option<Wait> {
        let causality = &self.log.causality;
        let fired = causality.origin(mark.event);
        if causality.trigger(fired) != Trigger::Timer {
            return None;
        }
        let ends_here = |wait: &&Wait| {
            wait.node == mark.node
                && wait.end.is_some_and(|end| causality.origin(end.event) == fired)
        };
        if let Some(declared) = self.waits(unit).iter().find(ends_here) {
            return Some(*declared);
        }
        let step = mark.taken.step;
        let opens_unit = step.is_opening && (unit.is_attempt() || mark.event == unit.first().event);
        if !(opens_unit || step.need == Need::First) {
            return None;
        }
        let set = causality.cause(fired)?;
        // An attempt that has missed no leader is a retry. The attempt that failed before it has its own line and cause.
        let is_election = unit.is_for(Purpose::Leader) || unit.is_for(Purpose::Preparation);
        if unit.is_attempt() && !(is_election && self.had_leader(set, fired)) {
            return None;
        }
        Some(Wait::undeclared(set, mark))
    }

    /// Whether a leader's message has set a timer in the event `set`, or a node leads when that timer fires.
    fn had_leader(&self, set: u64, fired: u64) -> bool {
        let prompt = self.log.causality.received(set);
        prompt.is_some_and(|message| self.leads(message.address.from, message.sent))
            || NodeId::all(self.lives.nodes()).any(|node| self.leads(node, fired))
    }

    pub(super) fn leads(&self, node: NodeId, event: u64) -> bool {
        is_leading(self.log.role(node, event))
    }

    /// The time up to which a unit has lasted.
    pub(crate) fn until(&self, unit: &Unit<'_>) -> SimTime {
        if let Some(end) = unit.end {
            let last = unit.marks.iter().rfind(|mark| is_counted_after_outcome(unit, mark));
            return last.map_or(end.time, |mark| mark.time.max(end.time));
        }
        let end_of_run = self.runner.world().now();
        // News that has not reached all nodes can still spread.
        if unit.is_for(Purpose::Update) || unit.is_for(Purpose::Crash) {
            return end_of_run;
        }
        let ends = self.waits(unit).iter().map(|wait| wait.end.map_or(end_of_run, |end| end.time));
        ends.max().unwrap_or(unit.last().time)
    }

    /// Whether the run has ended before the unit had its chance: a transaction begins at 9.98s of 10s, and still waits for votes.
    pub(crate) fn is_under_way(&self, unit: &Unit<'_>) -> bool {
        if unit.outcome != Outcome::Open || self.ending.is_long_after(unit.first().time) {
            return false;
        }
        let waits = self.waits(unit);
        waits.is_empty() || waits.iter().any(|wait| wait.end.is_none())
    }
}

/// The waits of a unit as its steps alone show them.
fn waits_between_steps(unit: &Unit<'_>) -> Vec<Wait> {
    // The waiter of a request is its client, which takes its one wait from node to node.
    let is_same_waiter = |one: NodeId, other: NodeId| one == other || unit.is_for(Purpose::Request);
    let mut waits: Vec<Wait> = vec![];
    let mut open_indices: Vec<usize> = vec![];
    let mut finished: Vec<NodeId> = vec![];
    for mark in unit.marks.iter().filter(|mark| mark.taken.step.need == Need::Each) {
        let step = mark.taken.step;
        let begins_wait = step.awaited.is_some();
        if !(begins_wait || step.outcome.is_some() || step.ends_wait) {
            continue;
        }
        let own =
            open_indices.iter().position(|index| is_same_waiter(waits[*index].node, mark.node));
        if let Some(position) = own {
            let wait = &mut waits[open_indices[position]];
            // A leader that sends an entry again goes on waiting for the same answers.
            if begins_wait && unit.is_for(Purpose::Log) {
                continue;
            }
            // Of two steps in one event, the second says what the node awaits.
            if begins_wait && wait.start == mark.event {
                wait.awaited = step.awaited;
                continue;
            }
            wait.end = Some(Moment::of(mark));
            open_indices.swap_remove(position);
        }
        let has_finished = finished.iter().any(|node| is_same_waiter(*node, mark.node));
        if begins_wait && !has_finished {
            open_indices.push(waits.len());
            waits.push(Wait {
                node: mark.node,
                awaited: step.awaited,
                start: mark.event,
                end: None,
            });
        } else if step.outcome.is_some() {
            finished.push(mark.node);
        }
    }
    waits
}

/// Whether the line of a unit counts this mark, even if it comes after the outcome. The line's time must then include the mark.
///
/// An update goes on spreading after one node has replaced it, and a participant goes on asking after the coordinator has decided.
fn is_counted_after_outcome(unit: &Unit<'_>, mark: &Mark) -> bool {
    match unit.outcome {
        Outcome::Replaced => unit.spreads(mark),
        _ => unit.is_for(Purpose::Transaction) && mark.taken.step.tally.is_some(),
    }
}

/// The earlier of two moments. `None` stands for never.
fn earlier(one: Option<Moment>, other: Option<Moment>) -> Option<Moment> {
    one.into_iter().chain(other).min()
}
