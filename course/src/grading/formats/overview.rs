//! The marks of the whole course: a row for each student, and a column for each assignment that was graded now or earlier.

use std::collections::BTreeMap;

use super::summary::{StudentSummary, Summary};
use crate::grading::marks::{Score, rounded};
use crate::grading::roster::Roster;
use crate::grading::student::Student;
use crate::grading::{Marks, Unit};

pub(super) struct Overview<'a> {
    /// In the order of the course file. Only these assignments count in the total.
    pub columns: Vec<(&'a Unit, Summary)>,
    /// In the order of the roster, or else by name.
    pub rows: Vec<Row>,
    /// Whether a file lists the class.
    pub has_roster: bool,
}

pub(super) struct Row {
    pub student: Student,
    /// One for each column.
    pub cells: Vec<StudentSummary>,
}

impl<'a> Overview<'a> {
    pub(super) fn of(marks: &Marks<'a>) -> Self {
        let mut summaries = marks.kept.0.clone();
        for (unit, own) in marks.by_unit() {
            summaries.insert(unit.assignment.name.clone(), Summary::of(unit, &own));
        }
        let with_summary = |unit: &'a Unit| Some((unit, summaries.remove(&unit.assignment.name)?));
        let columns: Vec<_> = marks.course.units.iter().filter_map(with_summary).collect();

        let nobody = Roster::default();
        let roster = marks.roster().unwrap_or(&nobody);
        let has_roster = roster.sheet.is_some();
        let mut class: Vec<Student> = marks.class().into_iter().cloned().collect();
        let mut cells = BTreeMap::new();
        for (column, (_, summary)) in columns.iter().enumerate() {
            for cell in &summary.students {
                let student = present_form(&cell.student, roster);
                // Without a roster, the class is whoever has handed in any assignment.
                if !has_roster && class.iter().all(|known| known.name != student.name) {
                    class.push(student.clone());
                }
                cells.insert((column, student.name.clone()), cell);
            }
        }
        if !has_roster {
            class.sort_by(|one, other| one.name.cmp(&other.name));
        }
        let row = |student: Student| {
            let cell = |(column, (unit, _)): (usize, &(&Unit, Summary))| match cells
                .get(&(column, student.name.clone()))
            {
                Some(&cell) => cell.clone(),
                None => StudentSummary::without_submission(&student, unit),
            };
            Row { cells: columns.iter().enumerate().map(cell).collect(), student }
        };
        let rows = class.into_iter().map(row).collect();
        Self { columns, rows, has_roster }
    }

    pub(super) fn rows_by_name(&self) -> Vec<&Row> {
        let mut rows: Vec<&Row> = self.rows.iter().collect();
        rows.sort_by_key(|row| &row.student.name);
        rows
    }

    /// The weighted mean in percent, of the assignments from which the student is not excused.
    pub(super) fn total(&self, row: &Row) -> Score {
        let (mut sum, mut weights, mut without_weights) = (0, 0, Score::NotGraded);
        for (cell, (unit, summary)) in row.cells.iter().zip(&self.columns) {
            let points = match cell.score {
                Score::Points(points) => u128::from(points.0),
                Score::Missing => 0,
                Score::Excused => {
                    without_weights = Score::Excused;
                    continue;
                }
                open @ (Score::Withheld | Score::NotGraded) => return open,
            };
            let weight = u128::from(unit.weight);
            sum += points * 100 / u128::from(summary.possible.max(1)) * weight;
            weights += weight;
        }
        u128::checked_div(sum, weights)
            .map_or(without_weights, |mean| Score::Points(rounded(mean as u64)))
    }

    /// The same part of each assignment's summary, one after the other.
    pub(super) fn joined(&self, part: fn(&Summary) -> &str) -> String {
        self.columns.iter().map(|(_, summary)| part(summary)).collect()
    }
}

/// The student as today's roster has them. An earlier grading may have known only a login.
fn present_form<'s>(student: &'s Student, roster: &'s Roster) -> &'s Student {
    if roster.students.contains(student) {
        return student;
    }
    match roster.candidates(student)[..] {
        [only] => only,
        _ => student,
    }
}
