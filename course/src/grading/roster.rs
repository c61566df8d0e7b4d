//! Finds the submissions in a folder. Their names are untrusted, like their contents.

use std::fs;
use std::path::{Path, PathBuf};

use orrery_harness::text::is_hidden;
use orrery_scenarios::read_text;

use super::time::Moment;
use super::{Course, Unit, secret};
use crate::{Error, Marker, Submission};

/// The file with the submission times, beside the submissions to an assignment.
pub(super) const TIMES: &str = "times.csv";
/// The file that Gradescope adds to an export.
const METADATA: &str = "submission_metadata.yml";

/// The submission of one student for one assignment.
#[derive(Clone, Debug)]
pub struct Entry<'c> {
    /// The name, without control characters.
    pub(super) student: String,
    pub(super) unit: &'c Unit,
    pub(super) handed_in: Option<Moment>,
    path: PathBuf,
}

impl Entry<'_> {
    pub(super) fn open(&self) -> Result<Submission, Error> {
        if self.path.is_symlink() {
            return Err(Error::Submission(
                "the submission is a symbolic link: hand in the files themselves".into(),
            ));
        }
        let submission = Submission::open(&self.path)?;
        if self.path.is_file() || submission.marker.is_some() || submission.language.is_some() {
            return Ok(submission);
        }
        // Learning platforms put each upload into a folder with the student's name.
        let mut archives = children(&self.path)?;
        archives.retain(|path| is_archive(path));
        if let [archive] = &archives[..] { Submission::open(archive) } else { Ok(submission) }
    }
}

/// Lists `folder/ASSIGNMENT/STUDENT`, or `folder/STUDENT` if an assignment is named.
///
/// # Errors
/// Returns an error if there are no submissions, or if the folder has another layout.
pub fn find<'c>(
    course: &'c Course,
    folder: &Path,
    assignment: Option<&str>,
) -> Result<Vec<Entry<'c>>, Error> {
    let shown = folder.components().as_path().display();
    let advice = format!(
        "Submissions belong in {shown}/ASSIGNMENT/STUDENT, or with `--assignment NAME` in {shown}/STUDENT"
    );
    if folder.join(Marker::FILE).is_file() {
        return Err(Error::Other(format!("{shown} is one submission: name the folder above it")));
    }
    let mut entries = Vec::new();
    if let Some(name) = assignment {
        let own = Some(folder.join(name)).filter(|_| has_only_assignments(course, folder));
        entries = of_unit(course.unit(name)?, own.as_deref().unwrap_or(folder))?;
    } else {
        for path in children(folder)? {
            let unit = course
                .unit(&name_of(&path))
                .map_err(|error| Error::Other(format!("{error}. {advice}")))?;
            entries.extend(of_unit(unit, &path)?);
        }
    }
    if entries.is_empty() {
        return Err(Error::Other(format!("{shown} has no submissions. {advice}")));
    }
    Ok(entries)
}

fn has_only_assignments(course: &Course, folder: &Path) -> bool {
    let is_assignment =
        |path: &PathBuf| course.unit(&name_of(path)).is_ok() && !path.join(Marker::FILE).exists();
    children(folder).is_ok_and(|paths| !paths.is_empty() && paths.iter().all(is_assignment))
}

fn of_unit<'c>(unit: &'c Unit, folder: &Path) -> Result<Vec<Entry<'c>>, Error> {
    let mut entries: Vec<Entry<'_>> = Vec::new();
    for path in children(folder)? {
        if path.ends_with(TIMES) || path.ends_with(METADATA) {
            continue;
        }
        let student =
            if is_archive(&path) { name_of(&path.with_extension("")) } else { name_of(&path) };
        if let Some(other) = entries.iter().find(|other| other.student == student) {
            let (first, second) = (other.path.display(), path.display());
            return Err(Error::Other(format!(
                "{first} and {second} are from one student: remove one"
            )));
        }
        entries.push(Entry { student, unit, handed_in: None, path });
    }
    if folder.join(TIMES).exists() {
        read_times(&folder.join(TIMES), &mut entries)?;
    }
    Ok(entries)
}

fn read_times(path: &Path, entries: &mut [Entry<'_>]) -> Result<(), Error> {
    let text = read_text(path).map_err(|error| Error::io("read", path, &error))?;
    for (index, line) in text.trim_start_matches('\u{feff}').lines().enumerate() {
        let invalid = |why: &str| Error::Other(format!("{}:{}: {why}", path.display(), index + 1));
        if ["", "student,time"].contains(&line.trim()) {
            continue;
        }
        let cells =
            line.rsplit_once(',').ok_or_else(|| invalid("write a student, a comma and a time"))?;
        let [student, time] = [cells.0, cells.1].map(|cell| cell.trim().trim_matches('"'));
        let entry = entries.iter_mut().find(|entry| entry.student == student);
        let entry = entry.ok_or_else(|| {
            invalid(&format!("`{student}` has no submission: correct or remove the line"))
        })?;
        if entry.handed_in.replace(Moment::parse(time).map_err(invalid)?).is_some() {
            return Err(invalid(&format!("`{student}` has two times: remove one")));
        }
    }
    Ok(())
}

/// The entries of a folder in order, without hidden ones.
fn children(folder: &Path) -> Result<Vec<PathBuf>, Error> {
    let paths = fs::read_dir(folder).and_then(|all| all.map(|entry| Ok(entry?.path())).collect());
    let mut paths: Vec<_> = paths.map_err(|error| Error::io("read", folder, &error))?;
    paths.retain(|path| !name_of(path).starts_with('.') && !path.ends_with("__MACOSX"));
    paths.sort();
    Ok(paths)
}

fn is_archive(path: &Path) -> bool {
    path.is_file()
        && !path.is_symlink()
        && path.extension().is_some_and(|own| own.eq_ignore_ascii_case("zip"))
}

/// The last part of a path. It is escaped if it is not printable.
fn name_of(path: &Path) -> String {
    let name = path.file_name().unwrap_or_default();
    match name.to_str() {
        Some(text) if !text.contains(|own: char| own.is_control() || is_hidden(own)) => text.into(),
        _ => name.as_encoded_bytes().escape_ascii().to_string(),
    }
}

/// A file name that is unique to the student, even on a file system that ignores case.
pub(super) fn file_name(student: &str) -> String {
    let is_plain = |own: char| own.is_ascii_alphanumeric() || "-_.@".contains(own);
    let plain =
        student.chars().map(|own| if is_plain(own) { own.to_ascii_lowercase() } else { '_' });
    let plain: String = plain.skip_while(|own| "-.".contains(*own)).take(64).collect();
    if plain == student {
        return plain;
    }
    format!("{plain}+{}", &secret::fingerprint(&[student.as_bytes()])[..12])
}
