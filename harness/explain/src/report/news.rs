//! The rules for *news*: a unit that must reach every running node. That is an update, or the fact that a member has crashed.
//!
//! A node that has the news is a *holder*. An update is on disk, so a holder loses it only with its disk. The news of a crash is in
//! memory, so a holder loses it in its own crash, and also when it takes the member back.

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::runner::{Condition, Lives};
use orrery_sim::NodeId;
use orrery_sim::plan::ActionKind;
use orrery_sim::units::{Key, Need, Purpose};

use super::END_OF_RUN;
use super::log::Mark;
use super::units::{End, Moment, Outcome, Unit, nodes_of};

/// Gives an outcome to the updates that have not reached all nodes. `latest` has the index of the unit of each key.
///
/// n1 writes x=1, and n2 writes x=2 with a higher timestamp. The first update is replaced as soon as one of its holders takes the second.
/// An update that has no holder left is lost.
pub(super) fn conclude_unfinished_updates(
    units: &mut [Unit<'_>],
    latest: &BTreeMap<Key, usize>,
    lives: &Lives,
) {
    for index in 0..units.len() {
        if units[index].outcome != Outcome::Open {
            continue;
        }
        let key = units[index].key();
        let holders = units[index].holders(END_OF_RUN, lives);
        let newer = latest.range(key..).skip(1).take_while(|(other, _)| other.group == key.group);
        let marks = newer.flat_map(|(_, other)| &units[*other].marks).copied();
        let at_holders = marks.filter(|mark| holders.contains(&mark.node));
        if let Some(replacement) = at_holders.min_by_key(|mark| mark.event) {
            units[index].outcome = Outcome::Replaced;
            units[index].end = Some(End::at(replacement));
        } else if holders.is_empty() {
            units[index].outcome = Outcome::Lost;
        }
    }
}

impl<'a> Unit<'a> {
    /// Adds the nodes that had declared the member failed before it crashed, because they will not declare it again.
    ///
    /// n1 wrongly declares n5 failed at 1s, and n5 crashes at 2s. n1 is a holder from the start.
    pub(super) fn add_earlier_verdicts(&mut self, marks: &'a [Mark], lives: &Lives) {
        let crash = self.first().event;
        let mut verdicts: BTreeMap<NodeId, &Mark> = BTreeMap::new();
        let earlier = marks.iter().take_while(|mark| mark.event < crash);
        for mark in earlier.filter(|mark| mark.taken.key == self.key()) {
            if self.spreads(mark) {
                verdicts.insert(mark.node, mark);
            } else if self.retracts(mark) {
                verdicts.remove(&mark.node);
            }
        }
        verdicts.retain(|_, mark| !self.is_forgotten(mark, crash, lives));
        self.marks.splice(1..1, verdicts.into_values());
    }

    /// The first event after which all running nodes hold the news. That can be the crash of the last node that lacked it.
    ///
    /// This replays the unit's marks and the nodes' crashes and restarts in the order of their events.
    pub(super) fn reaches_all(&self, lives: &Lives) -> Option<End<'a>> {
        let opened = Moment::of(self.first());
        let mut running: BTreeSet<NodeId> = lives.running(opened.event).collect();
        let mut lacking = running.clone();
        let mut holders = BTreeSet::new();
        let changes_holders = |mark: &&Mark| self.spreads(mark) || self.retracts(mark);
        let mut marks = self.marks.iter().copied().filter(changes_holders).peekable();
        let mut transitions =
            lives.all().iter().filter(|change| change.event > opened.event).peekable();
        let mut last_mark = None;
        loop {
            let next_transition = transitions.peek().map_or(END_OF_RUN, |change| change.event);
            let now = if let Some(mark) = marks.next_if(|mark| mark.event < next_transition) {
                if self.retracts(mark) {
                    holders.remove(&mark.node);
                    lacking.insert(mark.node);
                    continue;
                }
                holders.insert(mark.node);
                lacking.remove(&mark.node);
                last_mark = Some(mark);
                Moment::of(mark).max(opened)
            } else {
                let transition = transitions.next()?;
                let node = transition.node;
                let is_crash_over = self.is_for(Purpose::Crash)
                    && node == self.key().node
                    && transition.kind == ActionKind::Restart;
                if is_crash_over {
                    return None;
                }
                if self.is_erased_by(transition.kind) {
                    holders.remove(&node);
                }
                if transition.condition() == Condition::Down {
                    running.remove(&node);
                    lacking.remove(&node);
                } else if running.insert(node) && !holders.contains(&node) {
                    lacking.insert(node);
                }
                Moment { event: transition.event, time: transition.time }
            };
            if lacking.is_empty()
                && !running.is_empty()
                && let Some(mark) = last_mark
            {
                return Some(End { event: now.event, time: now.time, mark });
            }
        }
    }

    /// Whether `mark` makes its node a holder.
    pub(crate) fn spreads(&self, mark: &Mark) -> bool {
        let step = mark.taken.step;
        step.need == Need::All || (step.is_opening && self.is_for(Purpose::Update))
    }

    /// Whether the node of `mark` considers the crashed member alive again.
    fn retracts(&self, mark: &Mark) -> bool {
        self.is_for(Purpose::Crash) && mark.taken.step.ends_wait
    }

    /// Whether the node of `mark` has lost the news again by `event`.
    fn is_forgotten(&self, mark: &Mark, event: u64, lives: &Lives) -> bool {
        let since_mark = mark.event..=event;
        let mut transitions = lives.of(mark.node).iter();
        transitions
            .any(|change| since_mark.contains(&change.event) && self.is_erased_by(change.kind))
    }

    /// Whether a holder that suffers this fault loses the news.
    fn is_erased_by(&self, fault: ActionKind) -> bool {
        fault == ActionKind::Wipe || (fault == ActionKind::Crash && self.is_for(Purpose::Crash))
    }

    /// The holders after `event`, including those that are down.
    pub(super) fn holders(&self, event: u64, lives: &Lives) -> BTreeSet<NodeId> {
        let mut holders = BTreeSet::new();
        for mark in self.marks.iter().filter(|mark| mark.event <= event) {
            if self.retracts(mark) {
                holders.remove(&mark.node);
            } else if self.spreads(mark) && !self.is_forgotten(mark, event, lives) {
                holders.insert(mark.node);
            }
        }
        holders
    }

    /// All nodes that have ever been holders.
    pub(super) fn reached(&self) -> Vec<NodeId> {
        nodes_of(self.marks.iter().copied().filter(|mark| self.spreads(mark)))
    }
}
