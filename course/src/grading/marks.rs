//! Turns results into marks: hidden seeds, deductions and weights.

use std::collections::{BTreeMap, BTreeSet};

use orrery_harness::sim::Millionths;

use super::grader::Record;
use super::lateness::Lateness;
use super::roster::{Roster, Student};
use super::{Course, Graded, Unit};
use crate::Outcome;

/// The marks of a class.
pub struct Marks<'a> {
    pub(super) course: &'a Course,
    pub(super) graded: &'a [Graded<'a>],
}

/// The mark of one submission.
pub(super) struct Mark<'a> {
    pub unit: &'a Unit,
    pub record: &'a Record,
    pub items: Vec<Item<'a>>,
    /// Sentences about the whole submission. They reveal nothing about hidden seeds.
    pub remarks: Vec<String>,
    /// The points after deductions.
    pub points: Millionths,
}

/// The outcomes of one requirement.
pub(super) struct Item<'a> {
    pub public: &'a Outcome,
    pub hidden: Option<&'a Outcome>,
}

impl<'a> Item<'a> {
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
    /// Creates the marks for these results.
    pub const fn new(course: &'a Course, graded: &'a [Graded<'a>]) -> Self {
        Self { course, graded }
    }

    /// Whether every submission has a mark, and every run a verdict.
    pub fn are_certain(&self) -> bool {
        let is_certain = |mark: Mark<'_>| {
            mark.items.iter().flat_map(Item::outcomes).all(|outcome| outcome.counts.unknown == 0)
        };
        self.graded.iter().all(|graded| self.mark(graded).is_some_and(is_certain))
    }

    /// The assignments that have submissions. Only they count in the total.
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

    /// For each student, the submission to each of the [`units`](Self::units).
    pub(super) fn students(&self) -> BTreeMap<&'a str, Vec<Option<&'a Graded<'a>>>> {
        let units = self.units();
        let empty = |student: &'a Student| (&*student.name, vec![None; units.len()]);
        let mut students: BTreeMap<_, _> = self.class().into_iter().map(empty).collect();
        for graded in self.graded.iter().filter(|graded| !graded.entry.is_stray) {
            let column = units.iter().position(|unit| std::ptr::eq(graded.entry.unit, *unit));
            if let Some((row, column)) = students.get_mut(&*graded.entry.student).zip(column) {
                row[column] = Some(graded);
            }
        }
        students
    }

    /// The weighted mean in percent, unless a submission has no mark.
    pub(super) fn total(&self, row: &[Option<&'a Graded<'a>>]) -> Option<Millionths> {
        let mut sum = 0;
        for graded in row.iter().flatten() {
            let Mark { unit, points, .. } = self.mark(graded)?;
            let percent = points.0 * 100 / u64::from(unit.assignment.points().max(1));
            sum += u128::from(percent) * u128::from(unit.weight);
        }
        let weights = self.units().iter().map(|unit| u128::from(unit.weight)).sum();
        Some(rounded(sum.checked_div(weights)? as u64))
    }

    pub(super) fn mark(&self, graded: &'a Graded<'a>) -> Option<Mark<'a>> {
        let (unit, record) = (graded.entry.unit, graded.record.as_ref().ok()?);
        let (mut items, mut remarks, mut hundredths) = (Vec::new(), remarks(graded, record), 0);
        for public in &record.public.requirements {
            let item = Item {
                public,
                hidden: record.hidden.iter().find(|outcome| outcome.name == public.name),
            };
            let used = graded.marker.as_ref().and_then(|marker| marker.hints.get(&public.name));
            let costs = self.course.hint_costs.iter().take(used.map_or(0, |used| *used as usize));
            let cost = costs.sum::<u64>().min(100);
            if 0 < cost {
                remarks
                    .push(format!("hints cost {cost} % of the points earned in `{}`", public.name));
            }
            hundredths += u64::from(item.counted().points) * (100 - cost);
            items.push(item);
        }
        let Lateness { has_time, days, free, left } = graded.entry.lateness;
        let cost = ((days - free) * self.course.late_cost).min(100);
        if 0 < days {
            let least = if has_time { "" } else { " or later" };
            remarks.push(format!("the submission arrived on day {days}{least} after the due date, which costs {cost} % of its points"));
        }
        if 0 < free {
            remarks.push(format!("late days: {free} used here, {left} left"));
        }
        Some(Mark {
            unit,
            record,
            items,
            remarks,
            points: rounded(hundredths * (100 - cost) * 100),
        })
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

/// Rounds millionths to two decimals.
const fn rounded(millionths: u64) -> Millionths {
    Millionths((millionths + 5_000) / 10_000 * 10_000)
}
