//! The marks as JSON.

use orrery_harness::sim::Millionths;
use serde_json::{Value as Json, json};

use crate::grading::{Graded, Marks};

impl Marks<'_> {
    /// An array with an object for each student: `student`, `total` in percent, and `assignments`. Each submission has
    /// `assignment`, `points` and `possible` there. `points` and `total` are null if a submission is not graded.
    pub fn json(&self) -> Json {
        let number = |number: Millionths| number.to_string().parse::<Json>().ok();
        let submission = |graded: &Graded<'_>, points: Option<Millionths>| {
            let assignment = &graded.entry.unit.assignment;
            let (name, points) = (&assignment.name, points.and_then(number));
            json!({ "assignment": name, "points": points, "possible": assignment.points() })
        };
        let students = self.students().into_iter().map(|(student, row)| {
            let graded = row.iter().flatten();
            let submissions =
                graded.map(|graded| submission(graded, self.mark(graded).map(|mark| mark.points)));
            let (submissions, total) =
                (submissions.collect::<Vec<_>>(), self.total(&row).and_then(number));
            json!({ "student": student, "assignments": submissions, "total": total })
        });
        students.collect()
    }
}
