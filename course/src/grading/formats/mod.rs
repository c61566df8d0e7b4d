//! The files that grading writes. Each format escapes the text that comes from submissions.

mod feedback;
mod feedback_archive;
mod gradebooks;
mod gradescope;
mod json;
mod junit;
mod notes;
mod overview;
mod page;
mod questions;
mod reproduction;
mod summary;
mod table;

use std::path::{Path, PathBuf};

use super::student::file_name;
use super::{Marks, Unit};
use crate::files::{self, Files};
use crate::generated::GeneratedFolder;
use crate::{Assignment, Error, zip};

pub(super) use notes::brief;
use overview::Overview;
pub use summary::Kept;

/// The folder of the marks.
pub(super) fn folder_of_marks(root: &Path) -> GeneratedFolder<'_> {
    let outputs = &[
        "marks.csv",
        "marks.xlsx",
        "canvas.csv",
        "moodle.csv",
        "requirements.csv",
        "copies.txt",
        "notes.txt",
        "junit.xml",
        "students",
        "gradescope",
        "feedback",
    ];
    GeneratedFolder { root, outputs }
}

impl Marks<'_> {
    /// Writes all formats into `out`, replacing those of the last grading except the [`Kept`] ones. A file that somebody has edited since is moved into
    /// `.replaced/` there. Returns the new places of such files.
    ///
    /// # Errors
    /// Returns an error if a file cannot be written.
    pub fn write(&self, out: &Path) -> Result<Vec<PathBuf>, Error> {
        self.save_for_comparison(out)?;
        let overview = Overview::of(self);
        for (unit, summary) in &overview.columns {
            summary.save(unit, out)?;
        }
        let mut files = self.files_of_course(&overview);
        for (unit, marks) in self.by_unit() {
            files.extend(marks.files_of_assignment(&unit.assignment));
        }
        folder_of_marks(out).replace(&files, |path| self.kept.owns(path))
    }

    /// For each zip file of feedback: its path in the folder of the marks, and the number of its entries.
    pub fn feedback_archives(&self) -> Vec<(String, usize)> {
        let count = |(unit, marks): (&Unit, Self)| {
            (feedback_path(&unit.assignment), feedback_archive::entries(&marks).len())
        };
        self.by_unit().map(count).filter(|(_, entries)| *entries > 0).collect()
    }

    fn files_of_course(&self, overview: &Overview<'_>) -> Files {
        let mut notes = self.alarms();
        notes.push(self.course_notes() + &overview.joined(|summary| &summary.notes));
        let mut files = files::of_texts(&[
            ("marks.csv", &table::csv(&overview.table())),
            ("canvas.csv", &gradebooks::canvas(overview)),
            ("copies.txt", &overview.joined(|summary| &summary.copies)),
            ("requirements.csv", &table::requirements_csv(overview)),
            ("junit.xml", &junit::report(&overview.joined(|summary| &summary.suites))),
            ("notes.txt", &notes.join("\n")),
        ]);
        files.insert("marks.xlsx".into(), gradebooks::workbook(overview));
        files.extend(gradebooks::moodle(overview).map(|text| ("moodle.csv".into(), text.into())));
        for row in &overview.rows {
            let path = format!("students/{}/marks.md", file_name(&row.student.name));
            files.insert(path, page::page(overview, row).into());
        }
        files
    }

    /// These marks must be those of `assignment` alone.
    fn files_of_assignment(&self, assignment: &Assignment) -> Files {
        let (mut files, name) = (Files::new(), &assignment.name);
        for graded in self.graded {
            if graded.entry.is_stray || graded.entry.is_withheld() {
                continue;
            }
            let student = file_name(&graded.entry.student);
            let results = match self.mark(graded) {
                None => gradescope::without_mark(graded),
                Some(mark) => {
                    for (path, content) in reproduction::files(graded, &mark) {
                        files.insert(format!("students/{student}/{name}/{path}"), content);
                    }
                    gradescope::results(&mark, self.course.has_hidden_test(assignment))
                }
            };
            files.insert(format!("gradescope/{name}/{student}/results.json"), results.into());
        }
        let feedback = feedback_archive::entries(self);
        if !feedback.is_empty() {
            files.insert(feedback_path(assignment), zip::pack(&feedback));
        }
        files
    }
}

fn feedback_path(assignment: &Assignment) -> String {
    format!("feedback/{}.zip", assignment.name)
}
