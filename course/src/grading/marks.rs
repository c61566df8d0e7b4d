//! Turns results into marks: hidden seeds, deductions and weights.

use std::collections::{BTreeMap, BTreeSet};

use orrery_harness::sim::Millionths;
use orrery_harness::sim::text::and_more;
use serde::{Deserialize, Serialize};

use super::by_hand::Amount;
use super::decisions::Decision;
use super::lateness::{Lateness, Unknown};
use super::record::Record;
use super::roster::Roster;
use super::scale::Scale;
use super::standings::{Doubt, Standing, Standings};
use super::student::Student;
use super::{Course, Graded, Kept, Unit};
use crate::Outcome;
use crate::assignment::ManualRequirement;
use crate::main_file::MainFile;

/// What tables show in place of a verdict.
pub(super) const BY_HAND: &str = "by hand";

/// The marks of a class.
pub struct Marks<'a> {
    pub(super) course: &'a Course,
    pub(super) graded: &'a [Graded<'a>],
    pub(super) kept: &'a Kept,
}

/// One student in one assignment.
#[derive(Clone, Copy)]
pub(super) struct Cell<'a> {
    pub unit: &'a Unit,
    pub graded: Option<&'a Graded<'a>>,
    standing: Option<&'a Standing>,
}

impl<'a> Cell<'a> {
    pub(super) fn decision(&self) -> Option<&'a Decision> {
        self.standing?.decision.as_ref()
    }

    /// Whether the lecturer has entered an adjustment or a requirement's mark that has no effect.
    pub(super) fn has_unused_marks(&self) -> bool {
        let is_entered = self.standing.is_some_and(|standing| !standing.by_hand.is_empty());
        is_entered && (self.graded.is_none() || self.decision().is_some())
    }
}

/// What counts in a cell or in a total.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Score {
    Points(Millionths),
    /// Nothing was handed in, which counts as 0.
    Missing,
    Excused,
    /// The lecturer keeps the mark back, as during an inquiry.
    Withheld,
    NotGraded,
}

/// The mark of one submission.
pub(super) struct Mark<'a> {
    pub unit: &'a Unit,
    pub record: &'a Record,
    pub items: Vec<Item<'a>>,
    /// The requirements without a test, each with its points if the lecturer has entered them.
    pub manual: Vec<(&'a ManualRequirement, Option<Millionths>)>,
    /// Sentences about the whole submission. They reveal nothing about hidden seeds.
    pub remarks: Vec<String>,
    /// The points after deductions and the adjustment.
    pub points: Millionths,
    /// What is not known about its lateness, and could change these points.
    pub waits_for: Option<Unknown>,
}

impl Mark<'_> {
    /// The requirements that wait for the lecturer.
    pub(super) fn unmarked(&self) -> impl Iterator<Item = &str> {
        let open = self.manual.iter().filter(|(_, points)| points.is_none());
        open.map(|(requirement, _)| requirement.name.as_str())
    }

    /// Whether it has points to show. Work that nothing calls late shows those of punctual work, although they are not final.
    fn is_complete(&self) -> bool {
        self.unmarked().next().is_none() && matches!(self.waits_for, None | Some(Unknown::Time))
    }

    /// What the hidden test consists of, in words.
    pub(super) fn hidden_tests(&self) -> &'static str {
        if self.unit.assignment.has_hidden_scenarios() { "hidden tests" } else { "hidden seeds" }
    }
}

/// The outcomes of one requirement.
pub(super) struct Item<'a> {
    pub public: &'a Outcome,
    pub hidden: Option<&'a Outcome>,
    pub by_hand: Option<Amount>,
}

impl<'a> Item<'a> {
    /// The points before deductions.
    pub(super) fn points(&self) -> Millionths {
        let tested = whole(self.counted().points);
        self.by_hand.map_or(tested, |amount| amount.apply(tested).min(whole(self.public.possible)))
    }

    /// The verdict of the tests, unless the lecturer has decided.
    pub(super) fn verdict(&self) -> String {
        if self.by_hand.is_some() { BY_HAND.into() } else { self.counted().verdict.to_string() }
    }

    /// The hidden outcome, if it costs points.
    pub(super) fn hidden_loss(&self) -> Option<&'a Outcome> {
        self.hidden.filter(|hidden| hidden.points < self.public.points)
    }

    /// The outcome with fewer points.
    pub(super) fn counted(&self) -> &'a Outcome {
        self.hidden_loss().unwrap_or(self.public)
    }

    pub(super) fn outcomes(&self) -> impl Iterator<Item = &'a Outcome> + use<'a> {
        [self.public].into_iter().chain(self.hidden)
    }
}

impl<'a> Marks<'a> {
    /// Creates the marks for these results, beside those that are `kept` from an earlier grading.
    pub const fn new(course: &'a Course, graded: &'a [Graded<'a>], kept: &'a Kept) -> Self {
        Self { course, graded, kept }
    }

    /// The marks of each graded assignment by itself.
    pub(super) fn by_unit(&self) -> impl Iterator<Item = (&'a Unit, Self)> {
        let parts = self.graded.chunk_by(|one, next| std::ptr::eq(one.entry.unit, next.entry.unit));
        parts.map(|graded| (graded[0].entry.unit, Self { graded, ..*self }))
    }

    /// Whether every submission has a mark, and every run a verdict.
    pub fn are_certain(&self) -> bool {
        let is_certain = |mark: Mark<'_>| {
            let tested = mark.items.iter().filter(|item| item.by_hand.is_none());
            mark.is_complete()
                && mark.waits_for.is_none()
                && tested.flat_map(Item::outcomes).all(|outcome| outcome.counts.unknown == 0)
        };
        self.graded.iter().all(|graded| {
            !graded.entry.standings.is_in_doubt
                && self.dispute(graded).is_none()
                && (graded.entry.decision().is_some() || self.mark(graded).is_some_and(is_certain))
        })
    }

    /// The doubt about a mark in a platform's file, if the tests contradict that mark.
    pub(super) fn dispute(&self, graded: &'a Graded<'a>) -> Option<Doubt> {
        let entered = graded.entry.decision()?.points;
        let is_contradicted = self.mark(graded).map(|mark| mark.points) != entered;
        graded.entry.standing()?.doubt.filter(|_| is_contradicted)
    }

    pub(super) fn standings(&self, unit: &Unit) -> Option<&'a Standings> {
        let graded = self.graded.iter().find(|graded| std::ptr::eq(graded.entry.unit, unit))?;
        Some(&graded.entry.standings)
    }

    pub(super) fn scale(&self, unit: &Unit) -> Scale {
        self.standings(unit).map_or(Scale::of(unit), |standings| standings.scale(unit))
    }

    /// The assignments that have submissions.
    pub(super) fn units(&self) -> Vec<&'a Unit> {
        let has_submissions =
            |unit: &&Unit| self.graded.iter().any(|graded| std::ptr::eq(graded.entry.unit, *unit));
        self.course.units.iter().filter(has_submissions).collect()
    }

    pub(super) fn roster(&self) -> Option<&'a Roster> {
        self.graded.first().map(|graded| &*graded.entry.roster)
    }

    /// The students in the order of the roster.
    pub(super) fn class(&self) -> Vec<&'a Student> {
        let Some(roster) = self.roster() else { return Vec::new() };
        let senders: BTreeSet<_> = self.graded.iter().map(|graded| &graded.entry.student).collect();
        let is_listed =
            |student: &&Student| roster.sheet.is_some() || senders.contains(&student.name);
        roster.students.iter().filter(is_listed).collect()
    }

    /// For each student, a cell for each of the [`units`](Self::units).
    pub(super) fn students(&self) -> BTreeMap<&'a str, Vec<Cell<'a>>> {
        let units = self.units();
        let standings: Vec<_> = units.iter().map(|unit| (*unit, self.standings(unit))).collect();
        let empty = |student: &'a Student| {
            let cells = standings.iter().map(|&(unit, all)| Cell {
                unit,
                graded: None,
                standing: all.and_then(|all| all.students.get(&student.name)),
            });
            (&*student.name, cells.collect::<Vec<_>>())
        };
        let mut students: BTreeMap<_, _> = self.class().into_iter().map(empty).collect();
        for graded in self.graded.iter().filter(|graded| !graded.entry.is_stray) {
            let column = units.iter().position(|unit| std::ptr::eq(graded.entry.unit, *unit));
            if let Some((row, column)) = students.get_mut(&*graded.entry.student).zip(column) {
                row[column].graded = Some(graded);
            }
        }
        students
    }

    /// Whether the cell is kept from the gradebook and from the feedback until the lecturer says how late the work was.
    pub(super) fn waits_for_lateness(&self, cell: &Cell<'a>) -> bool {
        let mark = cell.graded.and_then(|graded| self.mark(graded));
        cell.decision().is_none() && mark.is_some_and(|mark| mark.waits_for.is_some())
    }

    pub(super) fn score(&self, cell: &Cell<'a>) -> Score {
        match (cell.decision(), cell.graded) {
            (Some(decision), _) if decision.is_withheld => Score::Withheld,
            (Some(decision), _) => decision.points.map_or(Score::Excused, Score::Points),
            (None, Some(graded)) => self
                .mark(graded)
                .filter(Mark::is_complete)
                .map_or(Score::NotGraded, |mark| Score::Points(mark.points)),
            _ if cell.standing.is_some_and(|standing| standing.pending.is_some()) => {
                Score::NotGraded
            }
            _ => Score::Missing,
        }
    }

    pub(super) fn mark(&self, graded: &'a Graded<'a>) -> Option<Mark<'a>> {
        let (unit, record) = (graded.entry.unit, graded.record.as_ref().ok()?);
        let by_hand = graded.entry.standing().map(|standing| &standing.by_hand);
        let entered = |name: &str| by_hand?.requirements.get(name).copied();
        let mut remarks = remarks(graded, record);
        let mut items = Vec::new();
        let mut millionths = 0;
        for public in &record.public.requirements {
            let item = Item {
                public,
                hidden: record.hidden.iter().find(|outcome| outcome.name == public.name),
                by_hand: entered(&public.name),
            };
            if item.by_hand.is_some() {
                remarks.push(format!(
                    "`{}` is marked by hand with {} points; its tests give {}",
                    public.name,
                    item.points(),
                    item.counted().points
                ));
            }
            let used = graded.marker.as_ref().and_then(|marker| marker.hints.get(&public.name));
            let costs = self.course.hint_costs.iter().take(used.map_or(0, |used| *used as usize));
            let cost = costs.sum::<u64>().min(100);
            if 0 < cost {
                remarks
                    .push(format!("hints cost {cost} % of the points earned in `{}`", public.name));
            }
            millionths += item.points().0 * (100 - cost) / 100;
            items.push(item);
        }
        let mut manual = Vec::new();
        for requirement in &unit.assignment.manual_requirements {
            let points = entered(&requirement.name).map(|amount| amount.apply(whole(0)));
            millionths += points.map_or(0, |points| points.0);
            manual.push((requirement, points));
        }
        let mut points = rounded(millionths * (100 - self.late_cost(graded, &mut remarks)) / 100);
        if let Some(adjustment) = by_hand.and_then(|by_hand| by_hand.adjustment)
            && graded.entry.decision().is_none()
        {
            remarks.push(format!("the lecturer has adjusted {points} points by {adjustment}"));
            points = adjustment.apply(points);
        }
        // Work without points loses none, but it can still spend late days.
        let can_matter = 0 < millionths || 0 < self.course.late_days;
        let waits_for = graded.entry.lateness.unknown.filter(|_| can_matter);
        Some(Mark { unit, record, items, manual, remarks, points, waits_for })
    }

    /// The deduction for lateness in percent. Its reasons join the `remarks`.
    fn late_cost(&self, graded: &Graded<'_>, remarks: &mut Vec<String>) -> u64 {
        let Lateness { days, free, left, .. } = graded.entry.lateness;
        let cost = ((days - free) * self.course.late_cost).min(100);
        if graded.entry.standing().is_some_and(|standing| standing.extension.is_some()) {
            remarks.push("the due date is that of an extension".into());
        }
        if 0 < days {
            remarks.push(format!("the submission arrived on day {days} after the due date, which costs {cost} % of its points"));
        }
        if 0 < free {
            remarks.push(format!("late days: {free} used here, {left} left"));
        }
        cost
    }
}

fn remarks(graded: &Graded<'_>, record: &Record) -> Vec<String> {
    /// How the languages report `EACCES` and `EPERM`.
    const DENIED: [&str; 3] =
        ["permission denied", "operation not permitted", "accessdeniedexception"];
    let mut remarks = Vec::from_iter(record.refusal.clone());
    if graded.is_skeleton {
        remarks.push("the submission is the unchanged skeleton".into());
    }
    if graded.marker.as_ref().is_some_and(|marker| marker.assignment != record.public.assignment) {
        remarks.push("the submission was started for another assignment".into());
    } else if let Some(version) = &graded.other_tests {
        remarks.push(format!("the working folder had other tests (version {version}), so `orrery test` may have shown other points"));
    }
    if let Some(MainFile { uploaded, tested }) = &graded.main_file {
        remarks.push(format!("{uploaded} was tested as {tested}"));
    }
    if !graded.ignored_files.is_empty() {
        let ignored = and_more(graded.ignored_files.iter(), 8);
        remarks.push(format!("only source files are tested, and not {ignored}"));
    }
    let failures = record.public.requirements.iter().filter_map(|outcome| outcome.failure.as_ref());
    let lines = failures
        .flat_map(|failure| failure.facts.iter().chain(&failure.story).chain([&failure.sentence]));
    let mut lines = lines.chain(&record.refusal).map(|line| line.to_lowercase());
    if lines.any(|line| DENIED.iter().any(|words| line.contains(words))) {
        remarks.push("the program was denied access: in grading it has no network, and reads only its own files".into());
    }
    remarks
}

pub(super) fn whole(points: u32) -> Millionths {
    Millionths(u64::from(points) * Millionths::ONE.0)
}

/// Rounds millionths to two decimals.
pub(super) const fn rounded(millionths: u64) -> Millionths {
    Millionths((millionths + 5_000) / 10_000 * 10_000)
}
