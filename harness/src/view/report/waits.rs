//! Finds who waited for what in a unit, and how each wait ended.

use orrery_sim::units::{Need, Purpose};
use orrery_sim::{Duration, NodeId, SimTime};

use super::Run;
use super::causality::Trigger;
use super::log::Mark;
use super::units::{Outcome, Unit};
use crate::run::protocol::roles::is_leading;
use crate::run::runner::lives::Condition;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Wait {
    pub node: NodeId,
    /// `None` if the node has only set a timer, and declares no wait.
    pub awaited: Option<&'static str>,
    pub start: u64,
    pub end: Option<(u64, SimTime)>,
}

/// What has ended a wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WaitEnd {
    /// Nothing: it lasts to the end of the run.
    Open,
    Timeout,
    Crash,
    Message,
    Other,
}

impl Run<'_> {
    /// The waits of a unit, in order.
    pub(super) fn waits<'u>(&self, unit: &'u Unit<'_>) -> &'u [Wait] {
        unit.waits.get_or_init(|| self.find_waits(unit))
    }

    fn find_waits(&self, unit: &Unit<'_>) -> Vec<Wait> {
        let mut waits: Vec<Wait> = vec![];
        // For each node, its last wait while that is open.
        let mut open: Vec<usize> = vec![];
        let mut done: Vec<NodeId> = vec![];
        // A client takes its wait from node to node.
        let is_request = unit.is_for(Purpose::Request);
        for mark in unit.marks.iter().filter(|mark| mark.taken.step.need == Need::Each) {
            let step = mark.taken.step;
            if step.awaited.is_none() && step.outcome.is_none() && !step.ends_wait {
                continue;
            }
            if let Some(place) =
                open.iter().position(|it| is_request || waits[*it].node == mark.node)
            {
                // A leader that sends an entry again goes on waiting for the same answers.
                if unit.is_for(Purpose::Log) && step.awaited.is_some() {
                    continue;
                }
                let wait = &mut waits[open[place]];
                if wait.start == mark.event && step.awaited.is_some() {
                    wait.awaited = step.awaited;
                    continue;
                }
                wait.end = Some((mark.event, mark.time));
                open.swap_remove(place);
            }
            let is_done = done.contains(&mark.node) || (is_request && !done.is_empty());
            if step.awaited.is_some() && !is_done {
                open.push(waits.len());
                waits.push(Wait {
                    node: mark.node,
                    awaited: step.awaited,
                    start: mark.event,
                    end: None,
                });
            } else if step.outcome.is_some() {
                done.push(mark.node);
            }
        }
        if !is_request {
            for wait in &mut waits {
                wait.end = wait.end.into_iter().chain(self.given_up(unit, wait)).min();
            }
        }
        waits
    }

    /// The first event after the start of a wait at which its node crashes, takes an idle role, or begins its next attempt.
    fn given_up(&self, unit: &Unit<'_>, wait: &Wait) -> Option<(u64, SimTime)> {
        let mut transitions = self.lives.of(wait.node).iter().filter(|it| it.event > wait.start);
        let crash = transitions.find(|it| it.condition() == Condition::Down);
        let crash = crash.map(|it| (it.event, it.time));
        if !(unit.is_attempt() || unit.is_joint()) {
            return crash;
        }
        let roles = &self.log.new_roles[wait.node.index()];
        let mut later = roles[roles.partition_point(|it| it.event <= wait.start)..].iter();
        let idle = later.find(|it| unit.kind.idle_roles.contains(&it.what.role));
        let end = crash.into_iter().chain(idle.map(|it| (it.event, it.time))).min();
        if unit.is_for(Purpose::Log) {
            return end;
        }
        let marks = self.marks_of(unit);
        let later = marks[marks.partition_point(|it| it.event <= wait.start)..].iter();
        let mut earlier = later.take_while(|it| end.is_none_or(|(event, _)| it.event < event));
        let next = earlier.find(|it| it.node == wait.node && it.taken.step.is_opening);
        next.map(|it| (it.event, it.time)).or(end)
    }

    /// All marks of the kind of `unit`.
    fn marks_of(&self, unit: &Unit<'_>) -> &[Mark] {
        let place = self.log.kinds.iter().position(|kind| std::ptr::eq(kind, unit.kind));
        place.map_or(&[], |place| &self.log.marks[place])
    }

    pub(super) fn end_of(&self, wait: &Wait) -> WaitEnd {
        let Some((event, _)) = wait.end else { return WaitEnd::Open };
        let causality = &self.log.causality;
        match causality.trigger(causality.origin(event)) {
            Trigger::Timer | Trigger::Request(_) | Trigger::Redirected => WaitEnd::Timeout,
            Trigger::Fault if self.lives.is_down(wait.node, event) => WaitEnd::Crash,
            Trigger::Message(_) => WaitEnd::Message,
            Trigger::Fault | Trigger::Sync | Trigger::Other => WaitEnd::Other,
        }
    }

    /// How long a wait has lasted, if a timer has ended it.
    pub(super) fn timeout_of(&self, wait: &Wait) -> Option<Duration> {
        let causality = &self.log.causality;
        let fired = causality.origin(wait.end?.0);
        if causality.trigger(fired) != Trigger::Timer {
            return None;
        }
        let set = causality.time(causality.cause(fired)?)?;
        // A timer that was due while its node was paused has fired later.
        let was_paused =
            self.lives.of(wait.node).iter().any(|it| (wait.start..fired).contains(&it.event));
        if was_paused { None } else { Some(causality.time(fired)?.since(set)) }
    }

    /// The wait whose timeout has caused `mark`.
    pub(super) fn wait_before(&self, unit: &Unit<'_>, mark: &Mark) -> Option<Wait> {
        let causality = &self.log.causality;
        let fired = causality.origin(mark.event);
        if causality.trigger(fired) != Trigger::Timer {
            return None;
        }
        let ends_here = |wait: &&Wait| {
            wait.node == mark.node
                && wait.end.is_some_and(|(event, _)| causality.origin(event) == fired)
        };
        if let Some(own) = self.waits(unit).iter().find(ends_here) {
            return Some(*own);
        }
        let step = mark.taken.step;
        let opens = step.is_opening && (unit.is_attempt() || mark.event == unit.first().event);
        if !(opens || step.need == Need::First) {
            return None;
        }
        let set = causality.cause(fired)?;
        if unit.is_attempt() {
            let is_election = unit.is_for(Purpose::Leader) || unit.is_for(Purpose::Preparation);
            // Without a leader to wait for, it is a retry. The unit that has failed has its own line.
            let has_leader =
                causality.received(set).is_some_and(|it| self.leads(it.address.from, it.sent))
                    || NodeId::all(self.lives.nodes()).any(|node| self.leads(node, fired));
            if !(is_election && has_leader) {
                return None;
            }
        }
        Some(Wait {
            node: mark.node,
            awaited: None,
            start: set,
            end: Some((mark.event, mark.time)),
        })
    }

    pub(super) fn leads(&self, node: NodeId, event: u64) -> bool {
        is_leading(self.log.role(node, event))
    }

    /// The time up to which a unit has lasted.
    pub(crate) fn until(&self, unit: &Unit<'_>) -> SimTime {
        let last_event = self.runner.world().now();
        if let Some(end) = unit.end {
            // Its line also counts these steps, which can come after its outcome.
            let is_counted = |mark: &&&Mark| match unit.outcome {
                Outcome::Replaced => unit.spreads(mark),
                _ => unit.is_for(Purpose::Transaction) && mark.taken.step.tally.is_some(),
            };
            let last = unit.marks.iter().rfind(is_counted);
            return last.map_or(end.time, |mark| mark.time.max(end.time));
        }
        if unit.is_for(Purpose::Update) || unit.is_for(Purpose::Crash) {
            return last_event;
        }
        let ends =
            self.waits(unit).iter().map(|wait| wait.end.map_or(last_event, |(_, time)| time));
        ends.max().unwrap_or_else(|| unit.marks.last().map_or(last_event, |mark| mark.time))
    }

    /// Whether the run has ended before the unit had its chance.
    pub(crate) fn is_under_way(&self, unit: &Unit<'_>) -> bool {
        if unit.outcome != Outcome::Open || self.ending.is_long_after(unit.first().time) {
            return false;
        }
        let waits = self.waits(unit);
        waits.is_empty() || waits.iter().any(|wait| wait.end.is_none())
    }
}
