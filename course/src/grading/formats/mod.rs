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

use std::fs;
use std::path::Path;

use super::Marks;
use super::student::file_name;
use crate::Error;
use crate::files::{self, Files};

pub(super) use notes::brief;

impl Marks<'_> {
    /// Writes all formats into `out`, replacing earlier files.
    ///
    /// # Errors
    /// Returns an error if a file cannot be written.
    pub fn write(&self, out: &Path) -> Result<(), Error> {
        for folder in ["students", "gradescope", "classroom"].map(|name| out.join(name)) {
            if folder.exists() {
                fs::remove_dir_all(&folder)
                    .map_err(|error| Error::io("replace", &folder, &error))?;
            }
        }
        // It is written only for some classes.
        let _ = fs::remove_file(out.join("moodle.csv"));
        self.save_for_comparison(out)?;
        files::write(out, &self.files())?;
        for graded in self.graded {
            if graded.entry.is_stray || graded.entry.is_withheld() {
                continue;
            }
            let Some(mark) = self.mark(graded) else { continue };
            let folder = out.join("students").join(file_name(&graded.entry.student));
            files::write(
                &folder.join(&mark.unit.assignment.name),
                &reproduction::files(graded, &mark),
            )?;
        }
        Ok(())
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
