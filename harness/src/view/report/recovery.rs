//! The lines about nodes that recover: they catch up on updates, or are taken back as members.
//!
//! `period` numbers the times between faults. Each of them has at most one line.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::NodeId;
use orrery_sim::units::Purpose;

use super::Run;
use super::lines::{Line, Rank};
use super::log::Mark;
use super::units::{Unit, distinct, nodes_of};
use crate::view::events::words::{counted, grouped, inflected, listed};

/// The nodes that get an update after all that ran had it, or that get it again.
pub(super) fn catch_up_lines(units: &[&Unit<'_>], period: impl Fn(u64) -> usize) -> Vec<Line> {
    let mut late: BTreeMap<usize, Vec<_>> = BTreeMap::new();
    for unit in units.iter().filter(|unit| unit.is_for(Purpose::Update)) {
        let end = unit.end.filter(|_| unit.is_success()).map_or(u64::MAX, |end| end.event);
        let mut reached = BTreeSet::new();
        for mark in unit.marks.iter().filter(|mark| unit.spreads(mark)) {
            let is_first = reached.insert(mark.node);
            if mark.event > end || !is_first {
                late.entry(period(mark.event)).or_default().push((*mark, unit.number));
            }
        }
    }
    let mut lines = vec![];
    for marks in late.into_values() {
        let updates = distinct(marks.iter().map(|(_, number)| *number)).len();
        let marks: Vec<&Mark> = marks.into_iter().map(|(mark, _)| mark).collect();
        let nodes = nodes_of(marks.iter().copied());
        let verb = inflected("[catches|catch]", nodes.len());
        let text = format!("{} {verb} up on {}", listed(&nodes), counted(updates as u64, "update"));
        lines.extend(line_of(&marks, &text));
    }
    lines
}

impl Run<'_> {
    /// The members that are taken back, apart from those in the steps of the `told` units.
    pub(super) fn readmission_lines(
        &self,
        told: &[&Unit<'_>],
        period: impl Fn(u64) -> usize,
    ) -> Vec<Line> {
        let is_told = |mark: &Mark| {
            told.iter().any(|unit| {
                unit.marks.iter().any(|it| std::ptr::eq(*it, mark))
                    && self.waits(unit).iter().any(|wait| wait.node == mark.node)
            })
        };
        let mut periods: BTreeMap<usize, Vec<&Mark>> = BTreeMap::new();
        for mark in self.readmissions().into_iter().filter(|mark| !is_told(mark)) {
            periods.entry(period(mark.event)).or_default().push(mark);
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

    /// The steps by which a node takes back a member that it has declared failed since its own last crash.
    fn readmissions(&self) -> Vec<&Mark> {
        let kinds = self.log.kinds.iter().zip(&self.log.marks);
        let suspicions = kinds.filter(|(kind, _)| kind.purpose == Purpose::Suspicion);
        let mut declared: BTreeMap<(NodeId, NodeId), u64> = BTreeMap::new();
        let mut marks = vec![];
        for mark in suspicions.flat_map(|(_, marks)| marks) {
            let pair = (mark.node, mark.taken.key.node);
            if mark.taken.step.awaited.is_some() {
                declared.insert(pair, mark.event);
            } else if mark.taken.step.ends_wait
                && let Some(since) = declared.remove(&pair)
            {
                let mut own = self.lives.of(mark.node).iter().map(|it| it.event);
                let has_crashed = own.any(|event| {
                    (since..mark.event).contains(&event) && self.lives.is_down(mark.node, event)
                });
                if !has_crashed {
                    marks.push(mark);
                }
            }
        }
        marks
    }
}

/// A line that lasts from the first of these marks to the last.
fn line_of(marks: &[&Mark], text: &str) -> Option<Line> {
    let first = marks.iter().min_by_key(|mark| mark.event)?;
    let last = marks.iter().max_by_key(|mark| mark.event)?;
    let line = Line::new(first.event, Rank::Step, [first.time, last.time], text);
    Some(Line { shown_at: last.event, ..line })
}
