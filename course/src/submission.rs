//! The work of a student, read from a folder or a zip file.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::assignment::{Hints, is_public};
use crate::files::{self, Files, Links, MOST_BYTES};
use crate::{Error, Language, zip};

/// The file of a student's checker.
pub(crate) const CHECKER_FILE: &str = "check.py";
/// The folder of the runs that a student submits.
pub(crate) const ANSWERS: &str = "answers/";
/// The folder of the failing runs that a test saves.
pub(crate) const FAILURES: &str = "failures/";
/// The folder for compiler output.
pub(crate) const BUILD: &str = "build/";
/// The most bytes of a zip file. It may also hold files that are not unpacked.
pub(crate) const MOST_ARCHIVE: usize = 8 * MOST_BYTES;
/// The extensions of the files that belong to a submission.
const SOURCES: [&str; 9] = ["py", "java", "go", "mod", "rs", "toml", "token", "md", "txt"];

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

    pub(crate) fn parse(text: &str) -> Result<Self, Error> {
        let mut marker: Self =
            toml::from_str(text).map_err(|error| Error::toml(Self::FILE, text, &error))?;
        for used in marker.hints.values_mut() {
            *used = Hints::LEVELS.min(*used);
        }
        Ok(marker)
    }

    pub(crate) fn text(&self) -> String {
        let keys = toml::to_string(self).expect("TOML can express a marker");
        format!("# Orrery writes this file. Hand it in with your work.\n{keys}")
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
        Ok(Self::from_files(&read(path)?))
    }

    /// Finds the submission among these files.
    pub fn from_files(files: &Files) -> Self {
        let roots = files.keys().filter_map(|path| root_of(path));
        let root = roots.min_by_key(|root| root.matches('/').count());
        Self::at(files, root.unwrap_or_default())
    }

    /// The solutions that are nearest to the top among these files, each with its place. Those that were started for
    /// the `assignment` rule out the others.
    pub(crate) fn all_in(files: &Files, assignment: &str) -> Vec<(String, Self)> {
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
            submission.marker.as_ref().map(|marker| marker.assignment == assignment)
        };
        if all.iter().any(|(_, submission)| is_for(submission) == Some(true)) {
            all.retain(|(_, submission)| is_for(submission) != Some(false));
        }
        all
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
        let marker = files::text(&files, Marker::FILE).and_then(|text| Marker::parse(&text).ok());
        let marked = marker.as_ref().and_then(|marker| marker.language);
        let language = marked
            .into_iter()
            .chain(Language::ALL)
            .find(|language| files.contains_key(language.main_file()));
        Self { marker, language, files }
    }
}

/// The source files in a folder or a zip file.
pub(crate) fn read(path: &Path) -> Result<Files, Error> {
    read_wanted(path, is_source)
}

/// The path and the source files of each zip file inside a folder or a zip file.
pub(crate) fn read_nested(path: &Path) -> Result<Vec<(String, Files)>, Error> {
    /// An archive can contain itself.
    const MOST_ARCHIVES: usize = 8;
    let is_zip =
        |path: &str| Path::new(path).extension().is_some_and(|end| end.eq_ignore_ascii_case("zip"));
    let (mut archives, mut found) = (read_wanted(path, is_zip)?, Vec::new());
    while let Some((name, archive)) = archives.pop_first() {
        if found.len() == MOST_ARCHIVES {
            return Err(unreadable(format!("it has over {MOST_ARCHIVES} zip files")));
        }
        let unpack = |is_wanted| {
            zip::unpack(&archive, is_wanted).map_err(|why| unreadable(format!("{name}: {why}")))
        };
        let (files, inner) = (unpack(is_source)?, unpack(is_zip)?);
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
        let archive = files::read_limited(path, MOST_ARCHIVE).map_err(unreadable)?;
        zip::unpack(&archive, is_wanted).map_err(unreadable)
    } else {
        Err(unreadable("it is neither a folder nor a file"))
    }
}

pub(crate) fn unreadable(why: impl Display) -> Error {
    Error::Submission(format!("the submission cannot be read: {why}"))
}

pub(crate) fn is_source(path: &str) -> bool {
    let is_given = is_public(path) || path.starts_with(BUILD) || path.starts_with(FAILURES);
    !is_given && path.rsplit_once('.').is_some_and(|(_, extension)| SOURCES.contains(&extension))
}

/// The folder of the submission, if this file has a fixed place in one.
fn root_of(path: &str) -> Option<&str> {
    let known =
        Language::ALL.map(Language::main_file).into_iter().chain([Marker::FILE, CHECKER_FILE]);
    let above_answers = path.rsplit_once(ANSWERS).map(|(root, _)| root);
    let mut roots = known.filter_map(|file| path.strip_suffix(file)).chain(above_answers);
    roots.find(|root| root.is_empty() || root.ends_with('/'))
}
