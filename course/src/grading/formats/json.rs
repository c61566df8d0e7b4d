//! The marks as JSON.

use serde_json::{Value as Json, json};

use super::overview::Overview;
use crate::grading::Marks;
use crate::grading::marks::Score;

impl Marks<'_> {
    /// An array with an object for each student: `student`, `total` in percent, and `assignments`. Each has `assignment`,
    /// `points`, `possible`, `excused` and `withheld`, and a missing submission that counts as 0 is left out. `points` and `total`
    /// are null if there is no mark.
    pub fn json(&self) -> Json {
        let number = |score| match score {
            Score::Points(points) => points.to_string().parse::<Json>().ok(),
            _ => None,
        };
        let overview = Overview::of(self);
        let students = overview.rows_by_name().into_iter().map(|row| {
            let cells = row.cells.iter().zip(&overview.columns);
            let cells = cells.filter(|(cell, _)| cell.score != Score::Missing);
            let assignments = cells.map(|(cell, (unit, summary))| {
                json!({
                    "assignment": unit.assignment.name, "points": number(cell.score),
                    "possible": summary.possible, "excused": cell.score == Score::Excused,
                    "withheld": cell.score == Score::Withheld,
                })
            });
            let (assignments, total) = (assignments.collect::<Json>(), number(overview.total(row)));
            json!({ "student": row.student.name, "assignments": assignments, "total": total })
        });
        students.collect()
    }
}
