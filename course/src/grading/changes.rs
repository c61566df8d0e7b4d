//! The marks that differ from those of the last grading.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fmt, fs};

use serde::Serialize;

use super::Marks;
use super::grader::SAVED;
use super::sheet::Sheet;
use crate::{Error, files};

/// The file among the saved results with the last marks. Unlike `marks.csv`, it keeps the assignments that a grading leaves out.
const LAST_MARKS: &str = "last-marks.json";

/// The cells of `marks.csv`, by assignment and student.
type Cells = BTreeMap<String, BTreeMap<String, String>>;

/// A mark that a grading has changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct MarkChange {
    /// The name of the assignment.
    pub assignment: String,
    /// The name of the student.
    pub student: String,
    /// The earlier cell of `marks.csv`.
    pub before: String,
    /// The new cell.
    pub after: String,
}

impl fmt::Display for MarkChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [before, after] = [&self.before, &self.after]
            .map(|cell| if cell.is_empty() { "nothing handed in" } else { cell });
        write!(f, "{}/{}: {before} -> {after}", self.assignment, self.student)
    }
}

impl Marks<'_> {
    /// The marks that differ from those in `out`. Call it before [`write`](Self::write).
    pub fn changes(&self, out: &Path) -> Vec<MarkChange> {
        let mut last = last_cells(out);
        let mut changes = Vec::new();
        for (assignment, mut students) in cells(&self.rows()) {
            for (student, before) in last.remove(&assignment).unwrap_or_default() {
                let after = students.remove(&student).unwrap_or_default();
                if before != after {
                    changes.push(MarkChange {
                        assignment: assignment.clone(),
                        student,
                        before,
                        after,
                    });
                }
            }
        }
        changes
    }

    pub(super) fn save_for_comparison(&self, out: &Path) -> Result<(), Error> {
        let mut all = last_cells(out);
        all.extend(cells(&self.rows()));
        let bytes = serde_json::to_vec(&all).expect("JSON can express a table");
        let folder = out.join(SAVED);
        let path = folder.join(LAST_MARKS);
        if path.exists() && saved_cells(&path).is_none() {
            files::set_aside(&folder, LAST_MARKS)?;
        }
        files::write_file(&path, &bytes)
    }
}

/// The assignments whose marks are in `out`.
pub(super) fn graded_assignments(out: &Path) -> Vec<String> {
    last_cells(out).into_keys().collect()
}

fn saved_cells(path: &Path) -> Option<Cells> {
    serde_json::from_slice(&fs::read(path).ok()?).ok()
}

fn last_cells(out: &Path) -> Cells {
    saved_cells(&out.join(SAVED).join(LAST_MARKS)).unwrap_or_else(|| {
        // The saved results were deleted, or are those of a release up to 0.1.3.
        let sheet = Sheet::read(&out.join("marks.csv"), |key| key == "student").unwrap_or_default();
        let mut rows = vec![sheet.header];
        rows.extend(sheet.rows.into_iter().map(|row| row.cells));
        cells(&rows)
    })
}

/// Reads the rows of `marks.csv`, in which an assignment has the heading `NAME (POINTS)`.
fn cells(rows: &[Vec<String>]) -> Cells {
    let mut cells = Cells::new();
    for (column, heading) in
        rows[0].iter().enumerate().filter(|(_, heading)| !heading.ends_with("(%)"))
    {
        let Some((assignment, _)) = heading.rsplit_once(" (") else { continue };
        let students = rows[1..]
            .iter()
            .filter_map(|row| Some((row.first()?.clone(), row.get(column)?.clone())));
        cells.insert(assignment.into(), students.collect());
    }
    cells
}
