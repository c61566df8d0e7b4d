//! The work of a student, read from a folder or a zip file.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::path::Path;

use orrery_scenarios::read_text;
use serde::{Deserialize, Serialize};

use crate::assignment::{HIDDEN, Hints, RUNNING, STARTER, is_public};
use crate::files::{self, Files, Links, MAX_BYTES};
use crate::project::{self, Keep};
use crate::{Assignment, Error, Language, zip};

/// The file of a student's checker.
pub(crate) const CHECKER_FILE: &str = "check.py";
/// The folder of the runs that a student submits.
pub(crate) const ANSWERS: &str = "answers/";
/// The folder of the failing runs that a test saves.
pub(crate) const FAILURES: &str = "failures/";
/// The folder of the files that a refresh has replaced or removed.
pub(crate) const REPLACED: &str = ".replaced/";
/// The folder for compiler output.
pub(crate) const BUILD: &str = "build/";
/// The most bytes of a zip file. It may also hold files that are not unpacked.
pub(crate) const MAX_ARCHIVE: usize = 8 * MAX_BYTES;
/// The extensions of the files that belong to a submission.
const SOURCES: [&str; 9] = ["py", "java", "go", "mod", "rs", "toml", "token", "md", "txt"];

/// The key of the marker's file with the version of the tests.
const TESTS_VERSION: &str = "tests_version";

/// The file that marks a working folder. The student can edit it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Marker {
    /// The name of the assignment.
    pub assignment: String,
    /// Whether that assignment comes with Orrery.
    #[serde(default)]
    pub builtin: bool,
    /// The language, if the answer is a program.
    pub language: Option<Language>,
    /// The number of hints used, by requirement.
    #[serde(default)]
    pub hints: BTreeMap<String, u32>,
}

impl Marker {
    /// The name of the file.
    pub const FILE: &str = "submission.toml";

    /// Reads the marker of a working folder.
    ///
    /// # Errors
    /// Returns an error if the file is missing or invalid.
    pub fn read(folder: &Path) -> Result<Self, Error> {
        let file = folder.join(Self::FILE);
        Self::parse(&read_text(&file).map_err(|error| Error::io("read", &file, &error))?)
    }

    fn parse(text: &str) -> Result<Self, Error> {
        let mut marker: Self =
            toml::from_str(text).map_err(|error| Error::toml(Self::FILE, text, &error))?;
        for used in marker.hints.values_mut() {
            *used = Hints::LEVELS.min(*used);
        }
        Ok(marker)
    }

    /// The text of the file. It also records the version of the assignment's tests.
    pub fn text(&self, assignment: &Assignment) -> String {
        let version = assignment.tests_version();
        let keys = toml::to_string(self).expect("TOML can express a marker");
        format!(
            "# Orrery writes this file. Hand it in with your work.\n{TESTS_VERSION} = \"{version}\"\n{keys}"
        )
    }
}

/// The work of a student.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Submission {
    /// The marker, if the submission has a valid one.
    pub marker: Option<Marker>,
    /// The language of the node, if the submission has a main file.
    pub language: Option<Language>,
    /// The source files. Tests and built programs are not among them.
    pub files: Files,
}

impl Submission {
    /// Reads a folder or a zip file. The work may be in a subfolder.
    ///
    /// # Errors
    /// Returns [`Error::Submission`] if the submission is unreadable, damaged or too large.
    pub fn open(path: &Path) -> Result<Self, Error> {
        Ok(Self::from_files(&read_wanted(path, is_source)?))
    }

    /// Finds the submission among these files.
    pub fn from_files(files: &Files) -> Self {
        let roots = files.keys().filter_map(|path| root_of(path));
        let root = roots.min_by_key(|root| root.matches('/').count());
        Self::at(files, root.unwrap_or_default())
    }

    /// The same in the layout of this assignment, if [`all_in`](Self::all_in) has found none.
    pub(crate) fn among(files: &Files, assignment: &Assignment) -> Self {
        if assignment.takes_projects() {
            project::unwrapped(files, assignment)
        } else {
            Self::from_files(files)
        }
    }

    /// The submission that has exactly these files at its top.
    pub(crate) fn in_folder(files: &Files, assignment: &Assignment) -> Self {
        if assignment.takes_projects() {
            project::at(files, "", assignment)
        } else {
            Self::at(files, "")
        }
    }

    /// The solutions that are nearest to the top among these files, each with its place. Those that were started for
    /// the `assignment` rule out the others.
    pub(crate) fn all_in(files: &Files, assignment: &Assignment) -> Vec<(String, Self)> {
        if assignment.takes_projects() {
            return project::all_in(files, assignment);
        }
        let roots: BTreeSet<&str> = files.keys().filter_map(|path| root_of(path)).collect();
        let depth = |root: &str| root.matches('/').count();
        let least = roots.iter().map(|root| depth(root)).min();
        let mut all = Vec::new();
        for root in roots.into_iter().filter(|root| Some(depth(root)) == least) {
            let found = Self::at(files, root);
            let is_marked =
                found.marker.as_ref().is_some_and(|marker| marker.language == found.language);
            let others = Language::ALL.into_iter().filter(|language| {
                !is_marked
                    && Some(*language) != found.language
                    && found.files.contains_key(language.main_file())
            });
            let with = |other: Language| Self { language: Some(other), ..found.clone() };
            let others: Vec<_> = others
                .map(|language| (format!("{root}{}", language.main_file()), with(language)))
                .collect();
            all.push((format!("{root}{}", found.language.map_or("", Language::main_file)), found));
            all.extend(others);
        }
        let is_for = |submission: &Self| {
            submission.marker.as_ref().map(|marker| marker.assignment == assignment.name)
        };
        if all.iter().any(|(_, submission)| is_for(submission) == Some(true)) {
            all.retain(|(_, submission)| is_for(submission) != Some(false));
        }
        all
    }

    /// The version of the tests that the student had. Hand-ins up to release 0.1.3 have none.
    pub(crate) fn tests_version(&self) -> Option<String> {
        let marker: toml::Table = files::text(&self.files, Marker::FILE)?.parse().ok()?;
        Some(marker.get(TESTS_VERSION)?.as_str()?.chars().take(8).collect())
    }

    /// The submission as grading builds it: with the library and the starter files that it lacks, and without the marker's file.
    #[must_use]
    pub fn with_given_files(mut self, assignment: &Assignment) -> Self {
        self.remove_given(assignment);
        self.files.remove(Marker::FILE);
        if self.command(assignment).is_ok() {
            let mut given = assignment.library(self.language);
            // A Makefile would also compile a starter file that the student has deleted.
            if !assignment.takes_projects() {
                given.extend(assignment.starter_files(self.language.unwrap_or(Language::Python)));
            }
            given.retain(|path, _| files::has_room(&self.files, path));
            self.files.extend(given);
        }
        self
    }

    /// Removes the copies of the assignment's `starter/` and `hidden/`, which a working folder can have.
    pub(crate) fn remove_given(&mut self, assignment: &Assignment) {
        self.files.retain(|path, _| {
            let is_copy = path.starts_with(STARTER) || path.starts_with(HIDDEN);
            !(is_copy && assignment.files.contains_key(path))
        });
    }

    /// Whether both have the same code.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        let is_code = |(path, _): &(&String, &Vec<u8>)| *path != Marker::FILE;
        self.language == other.language
            && self.files.iter().filter(is_code).eq(other.files.iter().filter(is_code))
    }

    fn at(files: &Files, root: &str) -> Self {
        let mut files = files::below(files, root);
        files.retain(|path, _| is_source(path));
        Self::of(files)
    }

    pub(crate) fn of(files: Files) -> Self {
        let marker = files::text(&files, Marker::FILE).and_then(|text| Marker::parse(&text).ok());
        let marked = marker.as_ref().and_then(|marker| marker.language);
        let language = marked
            .into_iter()
            .chain(Language::ALL)
            .find(|language| files.contains_key(language.main_file()));
        Self { marker, language, files }
    }
}

/// The files in a folder or a zip file that count for this assignment.
pub(crate) fn read(path: &Path, assignment: &Assignment) -> Result<Files, Error> {
    if path.is_file() {
        let archive = files::read_limited(path, MAX_ARCHIVE).map_err(unreadable)?;
        unpack(&archive, assignment).map_err(unreadable)
    } else if assignment.takes_projects() {
        project::read_folder(path, Keep::of(assignment)).map_err(unreadable)
    } else {
        read_wanted(path, is_source)
    }
}

fn unpack(archive: &[u8], assignment: &Assignment) -> Result<Files, String> {
    if assignment.takes_projects() {
        project::read_archive(archive, Keep::of(assignment))
    } else {
        zip::unpack(archive, is_source)
    }
}

/// The path and the source files of each zip file inside a folder or a zip file.
pub(crate) fn read_nested(
    path: &Path,
    assignment: &Assignment,
) -> Result<Vec<(String, Files)>, Error> {
    /// An archive can contain itself.
    const MAX_ARCHIVES: usize = 8;
    let is_zip =
        |path: &str| Path::new(path).extension().is_some_and(|end| end.eq_ignore_ascii_case("zip"));
    let (mut archives, mut found) = (read_wanted(path, is_zip)?, Vec::new());
    while let Some((name, archive)) = archives.pop_first() {
        if found.len() == MAX_ARCHIVES {
            return Err(unreadable(format!("it has over {MAX_ARCHIVES} zip files")));
        }
        let damaged = |why| unreadable(format!("{name}: {why}"));
        let files = unpack(&archive, assignment).map_err(damaged)?;
        let inner = zip::unpack(&archive, is_zip).map_err(damaged)?;
        archives
            .extend(inner.into_iter().map(|(path, content)| (format!("{name}/{path}"), content)));
        found.push((name, files));
    }
    Ok(found)
}

fn read_wanted(path: &Path, is_wanted: fn(&str) -> bool) -> Result<Files, Error> {
    if path.is_dir() {
        files::read(path, Links::Ignore, is_wanted).map_err(unreadable)
    } else if path.is_file() {
        let archive = files::read_limited(path, MAX_ARCHIVE).map_err(unreadable)?;
        zip::unpack(&archive, is_wanted).map_err(unreadable)
    } else {
        Err(unreadable("it is neither a folder nor a file"))
    }
}

pub(crate) fn unreadable(why: impl Display) -> Error {
    Error::Submission(format!("the submission cannot be read: {why}"))
}

pub(crate) fn is_source(path: &str) -> bool {
    let is_given =
        is_public(path) || path == RUNNING || path.starts_with(BUILD) || path.starts_with(FAILURES);
    !is_given && files::has_extension(path, &SOURCES)
}

/// Whether a tool writes this file of a working folder, so that nobody misses it in a hand-in.
pub(crate) fn is_generated(path: &str) -> bool {
    [BUILD, FAILURES, REPLACED].iter().any(|folder| path.starts_with(folder))
        || ["target", "venv", "Cargo.lock", "go.sum"].contains(&path)
        || files::has_extension(path, &["zip", "class", "pyc"])
}

/// The files of an uploaded folder or zip file that are the student's, but that no test or requirement uses.
pub(crate) fn ignored_files(upload: &Path, assignment: &Assignment) -> Vec<String> {
    if assignment.takes_projects() {
        return Vec::new();
    }
    let paths = if upload.is_dir() {
        files::paths(upload)
    } else {
        let archive = files::read_limited(upload, MAX_ARCHIVE).unwrap_or_default();
        zip::entries(&archive).into_iter().flatten().map(|entry| entry.path).collect()
    };
    let roots = paths.iter().filter_map(|path| root_of(path));
    let Some(root) = roots.min_by_key(|root| root.matches('/').count()) else { return Vec::new() };
    let starters = Language::ALL.map(|language| assignment.starter_files(language));
    let is_expected = |path: &str| {
        let mut asked_for = assignment.manual_requirements.iter().flat_map(|manual| &manual.files);
        is_public(path)
            || path == RUNNING
            || is_generated(path)
            || files::is_of_system(path)
            || assignment.files.contains_key(path)
            || starters.iter().any(|files| files.contains_key(path))
            || asked_for.any(|file| file == path)
    };
    let inside = paths.iter().filter_map(|path| path.strip_prefix(root));
    inside.filter(|path| !is_source(path) && !is_expected(path)).map(String::from).collect()
}

/// The folder of the submission, if this file has a fixed place in one.
fn root_of(path: &str) -> Option<&str> {
    let known =
        Language::ALL.map(Language::main_file).into_iter().chain([Marker::FILE, CHECKER_FILE]);
    let above_answers = path.rsplit_once(ANSWERS).map(|(root, _)| root);
    let mut roots = known.filter_map(|file| path.strip_suffix(file)).chain(above_answers);
    roots.find(|root| root.is_empty() || root.ends_with('/'))
}
