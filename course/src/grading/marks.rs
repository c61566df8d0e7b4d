//! Turns results into marks: hidden seeds, deductions and weights.

use std::collections::{BTreeMap, BTreeSet};

use orrery_harness::sim::Millionths;

use super::decisions::Decision;
use super::grader::Record;
use super::lateness::Lateness;
use super::roster::Roster;
use super::standings::{Standing, Standings};
use super::student::Student;
use super::{Course, Graded, Unit};
use crate::Outcome;

/// The marks of a class.
pub struct Marks<'a> {
    pub(super) course: &'a Course,
    pub(super) graded: &'a [Graded<'a>],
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
}

/// What counts in a cell or in a total.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Score {
    Points(Millionths),
    /// Nothing was handed in, which counts as 0.
    Missing,
    Excused,
    NotGraded,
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
        self.graded.iter().all(|graded| {
            !graded.entry.standings.is_in_doubt
                && (graded.entry.decision().is_some() || self.mark(graded).is_some_and(is_certain))
        })
    }

    pub(super) fn standings(&self, unit: &Unit) -> Option<&'a Standings> {
        let graded = self.graded.iter().find(|graded| std::ptr::eq(graded.entry.unit, unit))?;
        Some(&graded.entry.standings)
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

    pub(super) fn score(&self, cell: &Cell<'a>) -> Score {
        match (cell.decision(), cell.graded) {
            (Some(decision), _) => decision.points.map_or(Score::Excused, Score::Points),
            (None, Some(graded)) => {
                self.mark(graded).map_or(Score::NotGraded, |mark| Score::Points(mark.points))
            }
            _ if cell.standing.is_some_and(|standing| standing.pending.is_some()) => {
                Score::NotGraded
            }
            _ => Score::Missing,
        }
    }

    /// The weighted mean in percent, of the assignments from which the student is not excused.
    pub(super) fn total(&self, row: &[Cell<'a>]) -> Score {
        let (mut sum, mut weights, mut without_weights) = (0, 0, Score::NotGraded);
        for cell in row {
            let points = match self.score(cell) {
                Score::Points(points) => u128::from(points.0),
                Score::Missing => 0,
                Score::Excused => {
                    without_weights = Score::Excused;
                    continue;
                }
                Score::NotGraded => return Score::NotGraded,
            };
            let weight = u128::from(cell.unit.weight);
            sum += points * 100 / u128::from(cell.unit.assignment.points().max(1)) * weight;
            weights += weight;
        }
        u128::checked_div(sum, weights)
            .map_or(without_weights, |mean| Score::Points(rounded(mean as u64)))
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
        if graded.entry.standing().is_some_and(|standing| standing.extension.is_some()) {
            remarks.push("the due date is that of an extension".into());
        }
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
pub(super) const fn rounded(millionths: u64) -> Millionths {
    Millionths((millionths + 5_000) / 10_000 * 10_000)
}
