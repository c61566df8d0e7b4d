//! The lines about nodes that recover: they catch up on updates, or are taken back as members.
//!
//! The caller's function `period` maps each event to a part of the run, such as the time between two faults. Each part gets at most one
//! line of each kind.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::NodeId;
use orrery_sim::units::Purpose;

use super::lines::{Line, Rank};
use super::log::Mark;
use super::units::{Unit, distinct, nodes_of};
use super::{END_OF_RUN, Run};
use crate::events::words::{counted, grouped, inflected, listed};

/// The late arrivals of updates in one period.
#[derive(Default)]
struct CatchUp<'a> {
    marks: Vec<&'a Mark>,
    /// The numbers of the updates.
    updates: BTreeSet<usize>,
}

/// The lines "n3 catches up on 4 updates".
///
/// n3 is down while an update reaches all running nodes, which ends that unit, and gets the update after its restart. Or n3 had the
/// update, loses its disk, and gets it a second time.
pub(super) fn catch_up_lines(units: &[&Unit<'_>], period: impl Fn(u64) -> usize) -> Vec<Line> {
    let mut periods: BTreeMap<usize, CatchUp<'_>> = BTreeMap::new();
    for unit in units.iter().filter(|unit| unit.is_for(Purpose::Update)) {
        let reached_all = match unit.end {
            Some(end) if unit.is_success() => end.event,
            _ => END_OF_RUN,
        };
        let mut reached = BTreeSet::new();
        for mark in unit.marks.iter().filter(|mark| unit.spreads(mark)) {
            let had_it_before = !reached.insert(mark.node);
            if mark.event > reached_all || had_it_before {
                let catch_up = periods.entry(period(mark.event)).or_default();
                catch_up.marks.push(mark);
                catch_up.updates.insert(unit.number);
            }
        }
    }
    let mut lines = vec![];
    for CatchUp { marks, updates } in periods.into_values() {
        let nodes = nodes_of(marks.iter().copied());
        let verb = inflected("[catches|catch]", nodes.len());
        let updates = counted(updates.len() as u64, "update");
        lines.extend(line_of(&marks, &format!("{} {verb} up on {updates}", listed(&nodes))));
    }
    lines
}

impl Run<'_> {
    /// The lines "n5 is taken back by n1..n4". They leave out what the steps of the `focused` units say.
    pub(super) fn readmission_lines(
        &self,
        focused: &[&Unit<'_>],
        period: impl Fn(u64) -> usize,
    ) -> Vec<Line> {
        let is_step_of = |unit: &Unit<'_>, mark: &Mark| {
            unit.marks.iter().any(|own| std::ptr::eq(*own, mark))
                && self.waits(unit).iter().any(|wait| wait.node == mark.node)
        };
        let mut periods: BTreeMap<usize, Vec<&Mark>> = BTreeMap::new();
        for mark in self.readmissions() {
            if !focused.iter().any(|unit| is_step_of(unit, mark)) {
                periods.entry(period(mark.event)).or_default().push(mark);
            }
        }
        let mut lines = vec![];
        for marks in periods.into_values() {
            let members = distinct(marks.iter().map(|mark| mark.taken.key.node));
            let text = if let [member] = members[..] {
                format!("{member} is taken back by {}", listed(&nodes_of(marks.iter().copied())))
            } else {
                let times = grouped(marks.len() as u64);
                format!("{} are taken back ({times} times in all)", listed(&members))
            };
            lines.extend(line_of(&marks, &text));
        }
        lines
    }

    /// The steps by which a node takes back a member that it has declared failed.
    ///
    /// n1 declares n5 failed at 2s, and hears from it at 4s. If n1 has crashed in between, it has forgotten its verdict, and takes nobody
    /// back.
    fn readmissions(&self) -> Vec<&Mark> {
        let kinds = self.log.kinds.iter().zip(&self.log.marks);
        let suspicions = kinds.filter(|(kind, _)| kind.purpose == Purpose::Suspicion);
        // For a node and a member, the event of the node's verdict on that member.
        let mut verdicts: BTreeMap<(NodeId, NodeId), u64> = BTreeMap::new();
        let mut readmissions = vec![];
        for mark in suspicions.flat_map(|(_, marks)| marks) {
            let node_and_member = (mark.node, mark.taken.key.node);
            if mark.taken.step.awaited.is_some() {
                verdicts.insert(node_and_member, mark.event);
            } else if mark.taken.step.ends_wait
                && let Some(verdict) = verdicts.remove(&node_and_member)
            {
                let has_crashed = self.lives.of(mark.node).iter().any(|change| {
                    (verdict..mark.event).contains(&change.event)
                        && self.lives.is_down(mark.node, change.event)
                });
                if !has_crashed {
                    readmissions.push(mark);
                }
            }
        }
        readmissions
    }
}

/// A line that lasts from the first of these marks to the last.
fn line_of(marks: &[&Mark], text: &str) -> Option<Line> {
    let first = marks.iter().min_by_key(|mark| mark.event)?;
    let last = marks.iter().max_by_key(|mark| mark.event)?;
    let line = Line::new(first.event, Rank::Step, [first.time, last.time], text);
    Some(Line { shown_at: last.event, ..line })
}
