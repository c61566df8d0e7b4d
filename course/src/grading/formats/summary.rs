//! All that the files of the whole course show of one assignment.
//!
//! It is saved beside the results, so that a grading of other assignments keeps it, even if the submissions are gone.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use orrery_harness::sim::Millionths;
use serde::{Deserialize, Serialize};

use super::{junit, page, table};
use crate::grading::changes::graded_assignments;
use crate::grading::grader::SAVED;
use crate::grading::marks::{Cell, Score};
use crate::grading::student::Student;
use crate::grading::{Course, Entry, Marks, Unit};
use crate::{Error, files};

const VERSION: u32 = 1;

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Summary {
    version: u32,
    /// The points of the assignment.
    pub possible: u32,
    /// What they are worth in the platform's gradebook.
    pub maximum: Millionths,
    /// The heading of its column there. With that, Canvas fills the column without asking.
    pub heading: String,
    pub students: Vec<StudentSummary>,
    /// Its part of `notes.txt`.
    pub notes: String,
    /// Its part of `copies.txt`.
    pub copies: String,
    /// Its rows of `requirements.csv`.
    pub requirements: Vec<Vec<String>>,
    /// Its suites in `junit.xml`.
    pub suites: String,
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct StudentSummary {
    pub student: Student,
    pub score: Score,
    /// The cell of the gradebook.
    pub cell: String,
    /// The section of the student's page.
    pub section: String,
}

impl StudentSummary {
    pub(super) fn without_submission(student: &Student, unit: &Unit) -> Self {
        Self {
            student: student.clone(),
            score: Score::Missing,
            cell: String::from("0"),
            section: page::heading(unit, Score::Missing),
        }
    }
}

impl Summary {
    /// `marks` are those of `unit` alone.
    pub(super) fn of(unit: &Unit, marks: &Marks<'_>) -> Self {
        let rows = marks.students();
        let of_student = |student: &Student| {
            let cell = &rows[&*student.name][0];
            StudentSummary {
                student: student.clone(),
                score: marks.score(cell),
                cell: gradebook_cell(marks, cell),
                section: page::section(marks, cell),
            }
        };
        let heading = marks.standings(unit).and_then(|standings| standings.heading.as_ref());
        Self {
            version: VERSION,
            possible: unit.assignment.points(),
            maximum: marks.scale(unit).maximum,
            heading: heading.unwrap_or(&unit.assignment.name).clone(),
            students: marks.class().into_iter().map(of_student).collect(),
            notes: marks.assignment_notes(true),
            copies: marks.copies(),
            requirements: table::requirement_rows(marks),
            suites: junit::suites(marks),
        }
    }

    /// Writes it into the folder of the marks. A file that is damaged, or from a later release, is set aside.
    pub(super) fn save(&self, unit: &Unit, out: &Path) -> Result<(), Error> {
        let path = path(unit, out);
        if path.exists() && Self::load(&path).is_none() {
            files::set_aside(&out.join(SAVED), &file_name(unit))?;
        }
        files::write_file(&path, &serde_json::to_vec(self).expect("JSON can express a summary"))
    }

    fn load(path: &Path) -> Option<Self> {
        let summary: Self = serde_json::from_slice(&fs::read(path).ok()?).ok()?;
        (summary.version == VERSION).then_some(summary)
    }
}

fn file_name(unit: &Unit) -> String {
    format!("marks-of-{}.json", unit.assignment.name)
}

fn path(unit: &Unit, out: &Path) -> PathBuf {
    out.join(SAVED).join(file_name(unit))
}

/// Nothing handed in is 0, and no mark is an empty cell. What the gradebook has from the lecturer stays as it is.
fn gradebook_cell<'a>(marks: &Marks<'a>, cell: &Cell<'a>) -> String {
    if let Some(kept) = cell.decision().and_then(|decision| decision.kept_cell.clone()) {
        return kept;
    }
    if marks.waits_for_lateness(cell) {
        return String::new();
    }
    match marks.score(cell) {
        Score::Points(points) => marks.scale(cell.unit).number_for(points).to_string(),
        Score::Missing => String::from("0"),
        Score::Excused | Score::Withheld | Score::NotGraded => String::new(),
    }
}

/// The marks of the assignments that a grading leaves out.
#[derive(Default)]
pub struct Kept(pub(super) BTreeMap<String, Summary>);

impl Kept {
    /// Reads what `out` has about each assignment that is not among the `entries`.
    ///
    /// # Errors
    /// Returns an error if the grading would lose such marks.
    pub fn read(course: &Course, entries: &[Entry<'_>], out: &Path) -> Result<Self, Error> {
        let mut kept = Self::default();
        let graded_earlier = graded_assignments(out);
        for unit in &course.units {
            let name = &unit.assignment.name;
            if entries.iter().any(|entry| std::ptr::eq(entry.unit, unit)) {
                continue;
            }
            if let Some(summary) = Summary::load(&path(unit, out)) {
                kept.0.insert(name.clone(), summary);
            } else if graded_earlier.contains(name) {
                return Err(Error::Other(format!(
                    "{} has marks of `{name}` that this release cannot keep: grade all assignments at once, or choose another `--out`",
                    out.display()
                )));
            }
        }
        Ok(kept)
    }

    /// Whether this file of the marks belongs to one of these assignments alone.
    pub(super) fn owns(&self, path: &str) -> bool {
        let assignment = match path.split('/').collect::<Vec<_>>()[..] {
            ["students", _, name, _, ..] | ["gradescope", name, _, ..] => name,
            ["feedback", file] => file.trim_end_matches(".zip"),
            _ => return false,
        };
        self.0.contains_key(assignment)
    }
}
