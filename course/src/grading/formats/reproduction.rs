//! The working folder that comes with a student's page. Each command of the page works in it.

use super::page;
use crate::Marker;
use crate::files::{self, Files};
use crate::grading::Graded;
use crate::grading::marks::Mark;

/// The tests and the code that were graded, and the failing runs. There are no files if no test has failed.
pub(super) fn files(graded: &Graded<'_>, mark: &Mark<'_>) -> Files {
    if mark.items.iter().all(|item| item.counted().failure.is_none()) {
        return Files::new();
    }
    let assignment = &mark.unit.assignment;
    let mut files = assignment.public_files();
    if mark.unit.is_revealed {
        files.extend(assignment.hidden_files());
    }
    for run in mark.items.iter().filter_map(|item| page::saved_run(mark, item)) {
        files.insert(run.path.clone(), run.text.clone().into());
    }
    let marker = Marker {
        assignment: assignment.name.clone(),
        builtin: assignment.is_builtin,
        language: graded.language,
        hints: graded.marker.as_ref().map(|marker| marker.hints.clone()).unwrap_or_default(),
    };
    files.insert(Marker::FILE.into(), marker.text(assignment).into());
    let mut sources = graded.sources.clone();
    sources.retain(|path, _| files::has_room(&files, path));
    files.extend(sources);
    files
}
