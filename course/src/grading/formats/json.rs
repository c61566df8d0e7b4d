//! The marks as JSON.

use serde_json::{Value as Json, json};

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
        let students = self.students().into_iter().map(|(student, row)| {
            let scores = row.iter().map(|cell| (&cell.unit.assignment, self.score(cell)));
            let scores = scores.filter(|(_, score)| *score != Score::Missing);
            let assignments = scores.map(|(assignment, score)| {
                json!({
                    "assignment": assignment.name, "points": number(score),
                    "possible": assignment.points(), "excused": score == Score::Excused,
                    "withheld": score == Score::Withheld,
                })
            });
            let (assignments, total) = (assignments.collect::<Json>(), number(self.total(&row)));
            json!({ "student": student, "assignments": assignments, "total": total })
        });
        students.collect()
    }
}
