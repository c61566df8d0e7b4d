//! The files that grading writes. Each format escapes the text that comes from submissions.

mod classroom;
mod feedback;
mod gradebooks;
mod gradescope;
mod json;
mod junit;
mod notes;
mod page;
mod reproduction;
mod table;

use std::path::{Path, PathBuf};

use super::Marks;
use super::student::file_name;
use crate::Error;
use crate::files::{self, Files};
use crate::generated::GeneratedFolder;

pub(super) use notes::brief;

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
        "classroom",
    ];
    GeneratedFolder { root, outputs }
}

impl Marks<'_> {
    /// Writes all formats into `out`, replacing those of the last grading. A file that somebody has edited since is moved into
    /// `.replaced/` there. Returns the new places of such files.
    ///
    /// # Errors
    /// Returns an error if a file cannot be written.
    pub fn write(&self, out: &Path) -> Result<Vec<PathBuf>, Error> {
        self.save_for_comparison(out)?;
        let mut files = self.files();
        for graded in self.graded {
            if graded.entry.is_stray || graded.entry.is_withheld() {
                continue;
            }
            let Some(mark) = self.mark(graded) else { continue };
            let student = file_name(&graded.entry.student);
            let assignment = &mark.unit.assignment.name;
            for (path, content) in reproduction::files(graded, &mark) {
                files.insert(format!("students/{student}/{assignment}/{path}"), content);
            }
        }
        folder_of_marks(out).replace(&files)
    }

    fn files(&self) -> Files {
        let mut notes = self.alarms();
        notes.push(self.notes(true));
        let mut files = files::of_texts(&[
            ("marks.csv", &table::csv(&self.rows())),
            ("canvas.csv", &gradebooks::canvas(self)),
            ("copies.txt", &self.copies()),
            ("requirements.csv", &table::requirements_csv(self)),
            ("junit.xml", &junit::report(self)),
            ("notes.txt", &notes.join("\n")),
        ]);
        files.insert("marks.xlsx".into(), gradebooks::workbook(self));
        files.extend(gradebooks::moodle(self).map(|text| ("moodle.csv".into(), text.into())));
        for (student, row) in self.students() {
            let stem = file_name(student);
            files.insert(
                format!("students/{stem}/marks.md"),
                page::page(self, student, &row).into(),
            );
            let submissions =
                || row.iter().filter_map(|cell| cell.graded).filter(|it| !it.entry.is_withheld());
            for graded in submissions().filter(|graded| graded.error().is_some()) {
                let path =
                    format!("gradescope/{}/{stem}/results.json", graded.entry.unit.assignment.name);
                files.insert(path, gradescope::without_mark(graded).into());
            }
            for mark in submissions().filter_map(|graded| self.mark(graded)) {
                let name = &mark.unit.assignment.name;
                let results =
                    gradescope::results(&mark, self.course.has_hidden_test(&mark.unit.assignment));
                files.insert(format!("gradescope/{name}/{stem}/results.json"), results.into());
                files.insert(
                    format!("classroom/{name}/{stem}.txt"),
                    classroom::outputs(&mark).into(),
                );
            }
        }
        files
    }
}
