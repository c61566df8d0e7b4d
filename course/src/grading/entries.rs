//! Gives each upload to its student, with its time. Names are untrusted, like contents.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::decisions::Decision;
use super::lateness::{self, Lateness};
use super::roster::Roster;
use super::senders::{self, GROUPS};
use super::standings::{self, Standing, Standings};
use super::student::Student;
use super::uploads::{ANONYMOUS, CLASS, Listing, Upload, children, is_archive, name_of};
use super::{Course, Unit};
use crate::files::{self, Files, MAX_BYTES};
use crate::submission::{self, is_source};
use crate::{Assignment, Error, Language, Marker, Submission};

/// The submission of one student for one assignment.
#[derive(Clone, Debug)]
pub struct Entry<'c> {
    /// The name, without control characters. It is that of the upload if the entry `is_stray`.
    pub(super) student: String,
    pub(super) unit: &'c Unit,
    pub(super) lateness: Lateness,
    /// Whether the upload matches nobody.
    pub(super) is_stray: bool,
    /// Why it is not known whose work this is.
    pub(super) doubt: Option<String>,
    pub(super) roster: Arc<Roster>,
    pub(super) standings: Arc<Standings>,
    pub(super) uploads: Vec<Upload>,
}

impl Entry<'_> {
    /// The different solutions among the uploads, each with its place. There is at least one.
    pub(super) fn solutions(&self) -> Vec<(String, Result<Submission, Error>)> {
        let assignment = &self.unit.assignment;
        let is_wanted = |name: &str| {
            is_source(name) || (assignment.takes_projects() && !name.trim_matches('.').is_empty())
        };
        let (mut sources, mut loose) = (Vec::new(), vec![Loose::new()]);
        for Upload { path, file_name, .. } in &self.uploads {
            if path.is_symlink() {
                let why = "the submission is a symbolic link: hand in the files themselves";
                sources.push((name_of(path), Err(Error::Submission(why.into()))));
            } else if path.is_dir() || is_archive(path) || !is_wanted(file_name) {
                sources.extend(read(path, assignment));
            } else {
                match files::read_limited(path, MAX_BYTES) {
                    Ok(content) => add_loose(&mut loose, file_name, path, content),
                    Err(error) => sources.push((name_of(path), Err(submission::unreadable(error)))),
                }
            }
        }
        let named = |group: Loose| {
            let uploads: Vec<_> = group.values().map(|(upload, _)| upload.as_str()).collect();
            (
                uploads.join(" + "),
                Ok(group.into_iter().map(|(name, (_, content))| (name, content)).collect()),
            )
        };
        sources.extend(loose.into_iter().filter(|group| !group.is_empty()).map(named));
        if sources.is_empty() {
            // This reads a zip file with another ending, or says that the file is none.
            sources.push((String::new(), submission::read(&self.uploads[0].path, assignment)));
        }
        let mut solutions = self.solutions_in(&sources);
        if solutions.is_empty() {
            let paths = self.uploads.iter().map(|upload| &upload.path);
            let packed = paths.filter(|path| path.is_dir() || is_archive(path));
            sources.extend(packed.flat_map(|path| read_nested(path, assignment)));
            solutions = self.solutions_in(&sources);
        }
        if solutions.is_empty() && !assignment.takes_projects() {
            solutions = code_without_main_file(&sources);
        }
        if solutions.is_empty() {
            let all: Files = sources.into_iter().flat_map(|(_, files)| files).flatten().collect();
            solutions.push((String::new(), Ok(Submission::among(&all, assignment))));
        }
        solutions
    }

    fn solutions_in(
        &self,
        sources: &[(String, Result<Files, Error>)],
    ) -> Vec<(String, Result<Submission, Error>)> {
        let mut solutions: Vec<(String, Result<Submission, Error>)> = Vec::new();
        for (name, files) in sources {
            let files = match files {
                Ok(files) => files,
                Err(error) => {
                    solutions.push((name.clone(), Err(error.clone())));
                    continue;
                }
            };
            let all = Submission::all_in(files, &self.unit.assignment);
            // In the download of a class, equal solutions are still those of different students.
            let may_be_class = CLASS <= all.len();
            for (place, found) in all {
                if may_be_class
                    || !solutions.iter().any(|(_, solution)| {
                        solution.as_ref().is_ok_and(|submission| submission.is_like(&found))
                    })
                {
                    let is_loose = files.len() == 1 && is_source(name);
                    solutions.push((
                        if is_loose { name.clone() } else { format!("{name}/{place}") },
                        Ok(found),
                    ));
                }
            }
        }
        solutions
    }

    /// Whether both are the work of one group.
    pub(super) fn shares_upload(&self, other: &Self) -> bool {
        self.uploads.iter().any(|upload| other.uploads.iter().any(|its| its.path == upload.path))
            || (self.group().is_some() && self.group() == other.group())
    }

    pub(super) fn group(&self) -> Option<&str> {
        self.uploads.iter().find_map(|upload| upload.group.as_deref())
    }

    pub(super) fn senders(&self) -> impl Iterator<Item = &Student> {
        self.uploads.iter().flat_map(|upload| &upload.senders)
    }

    /// Whether a row of Moodle's worksheet can be about this entry, and is not about a namesake.
    pub(super) fn fits(&self, row: &Student) -> bool {
        self.senders()
            .any(|sender| sender.participant.is_empty() || sender.participant == row.participant)
    }

    pub(super) fn standing(&self) -> Option<&Standing> {
        self.standings.students.get(&self.student).filter(|_| !self.is_stray)
    }

    pub(super) fn is_withheld(&self) -> bool {
        self.decision().is_some_and(|decision| decision.is_withheld)
    }

    pub(super) fn decision(&self) -> Option<&Decision> {
        self.standing()?.decision.as_ref()
    }
}

/// The different sources that have code under other names than that of a main file.
fn code_without_main_file(
    sources: &[(String, Result<Files, Error>)],
) -> Vec<(String, Result<Submission, Error>)> {
    let mut found: Vec<(&String, Submission)> = Vec::new();
    for (name, files) in sources {
        let Ok(files) = files else { continue };
        let submission = Submission::from_files(files);
        let has_code = submission.files.keys().any(|path| Language::of_file(path).is_some());
        if has_code && !found.iter().any(|(_, other)| other.is_like(&submission)) {
            found.push((name, submission));
        }
    }
    found.into_iter().map(|(name, submission)| (name.clone(), Ok(submission))).collect()
}

/// The sources of a zip file, or of a folder and the zip files in it. Other files have none.
fn read(path: &Path, assignment: &Assignment) -> Vec<(String, Result<Files, Error>)> {
    if !path.is_dir() {
        return Vec::from_iter(
            is_archive(path).then(|| (name_of(path), submission::read(path, assignment))),
        );
    }
    let mut sources = vec![(name_of(path), submission::read(path, assignment))];
    // A working folder or a project holds the zip file of an earlier hand-in.
    if !path.join(Marker::FILE).exists() && !assignment.takes_projects() {
        let archives =
            children(path).unwrap_or_default().into_iter().filter(|child| is_archive(child));
        let name = |archive: &PathBuf| format!("{}/{}", name_of(path), name_of(archive));
        sources.extend(
            archives.map(|archive| (name(&archive), submission::read(&archive, assignment))),
        );
    }
    sources
}

fn read_nested(path: &Path, assignment: &Assignment) -> Vec<(String, Result<Files, Error>)> {
    let named = |(name, files)| (format!("{}/{name}", name_of(path)), Ok(files));
    match submission::read_nested(path, assignment) {
        Ok(archives) => archives.into_iter().map(named).collect(),
        Err(error) => vec![(name_of(path), Err(error))],
    }
}

/// Files that were uploaded by themselves, each with the name of its upload.
type Loose = BTreeMap<String, (String, Vec<u8>)>;

/// Adds a file that was uploaded by itself. Another version of it starts another solution.
fn add_loose(solutions: &mut Vec<Loose>, name: &str, path: &Path, content: Vec<u8>) {
    if solutions[0].get(name).is_some_and(|(_, earlier)| *earlier != content) {
        solutions.push(solutions[0].clone());
    }
    solutions[0].insert(name.into(), (name_of(path), content));
}

/// Lists `folder/ASSIGNMENT/UPLOAD`. If an assignment is named, `folder` may also hold its uploads, or be a download.
///
/// # Errors
/// Returns an error if there are no submissions, if the folder has another layout, or if the roster or a time is invalid.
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
    let mut roster = course.roster.as_deref().map(Roster::read).transpose()?.unwrap_or_default();
    let chosen = assignment.map(|name| course.unit(name)).transpose()?;
    let mut listings = Vec::new();
    for (unit, path) in places(course, folder, chosen, &advice)? {
        let listing = Listing::of(&path, &roster, &unit.assignment)?;
        let sheets = standings::sheets(course, &listing)?;
        listings.push((unit, listing.uploads, sheets));
    }
    listings.retain(|(_, uploads, _)| !uploads.is_empty());
    let is_only = course.units.len() == 1 || (chosen.is_none() && listings.len() == 1);
    for (_, uploads, sheets) in &mut listings {
        senders::identify(uploads, sheets, &roster, is_only)?;
    }
    if roster.sheet.is_none() {
        let senders = listings
            .iter()
            .map(|(_, uploads, _)| uploads.iter().flat_map(|upload| &upload.senders).collect());
        roster = Roster::of_senders(&senders.collect::<Vec<_>>())?;
    }
    let (roster, mut entries) = (Arc::new(roster), Vec::new());
    for (unit, uploads, sheets) in listings {
        let mut unit_entries = of_unit(unit, uploads, &roster);
        let standings = Arc::new(Standings::read(course, &unit_entries, &sheets)?);
        for entry in &mut unit_entries {
            entry.standings = Arc::clone(&standings);
            entry.lateness = lateness::measure(entry, course)?;
        }
        entries.extend(unit_entries);
    }
    lateness::spend_late_days(&mut entries, course.late_days);
    entries.retain(|entry| chosen.is_none_or(|unit| std::ptr::eq(unit, entry.unit)));
    if entries.is_empty() {
        let advice = if folder.is_dir() { format!(". {advice}") } else { String::new() };
        return Err(Error::Other(format!("{shown} has no submissions{advice}")));
    }
    Ok(entries)
}

/// The folder or download of each assignment that matters for the `chosen` one.
fn places<'c>(
    course: &'c Course,
    folder: &Path,
    chosen: Option<&'c Unit>,
    advice: &str,
) -> Result<Vec<(&'c Unit, PathBuf)>, Error> {
    let place = |path: PathBuf| match course.unit(&name_of(&path)) {
        Ok(unit) if !path.join(Marker::FILE).exists() => Ok((unit, path)),
        Ok(_) => Err(Error::Other(format!("{} is one submission. {advice}", path.display()))),
        Err(error) => Err(Error::Other(format!("{error}. {advice}"))),
    };
    let all = if folder.is_file() {
        Err(Error::Other(format!("{} is a download: add `--assignment NAME`", folder.display())))
    } else {
        children(folder)?.into_iter().filter(|path| !course.is_roster(path)).map(place).collect()
    };
    let Some(chosen) = chosen else { return all };
    // Late days are spent on earlier assignments first.
    let is_earlier = |unit: &Unit| {
        0 < course.late_days
            && unit.due.is_some()
            && unit.due <= chosen.due
            && !std::ptr::eq(unit, chosen)
    };
    match all {
        Ok(mut all) if !all.is_empty() => {
            all.retain(|(unit, _)| std::ptr::eq(*unit, chosen) || is_earlier(unit));
            Ok(all)
        }
        _ if course.units.iter().any(is_earlier) => Err(Error::Other(String::from(
            "late days depend on the earlier assignments: put each download into submissions/ASSIGNMENT, and grade `submissions`",
        ))),
        _ => Ok(vec![(chosen, folder.into())]),
    }
}

fn of_unit<'c>(unit: &'c Unit, uploads: Vec<Upload>, roster: &Arc<Roster>) -> Vec<Entry<'c>> {
    let mut entries = BTreeMap::new();
    for upload in uploads {
        let file = name_of(&upload.path);
        for sender in &upload.senders {
            let mut names: Vec<&str> =
                roster.candidates(sender).iter().map(|student| &*student.name).collect();
            let is_stray = names.is_empty();
            let doubt = match &names[..] {
                _ if upload.is_ambiguous => {
                    let all: Vec<&str> = upload.senders.iter().map(|it| &*it.name).collect();
                    Some(format!("{file} fits several students: {}", all.join("; ")))
                }
                [_] => None,
                [] if sender.name.starts_with(ANONYMOUS) => Some(String::from(
                    "the download is anonymous, so it matches nobody in the roster: switch off anonymous grading in Canvas, and download again",
                )),
                [] => Some(format!(
                    "`{}` matches nobody in the roster: add a row, or write this name into a column `alias`. If it is a group, add Moodle's worksheet or {GROUPS}",
                    sender.name
                )),
                _ => Some(format!("{file} fits several students: {}", names.join("; "))),
            };
            names.extend(is_stray.then_some(&*file));
            for name in names {
                let entry = entries.entry((is_stray, name.to_owned())).or_insert_with(|| Entry {
                    student: name.into(),
                    unit,
                    lateness: Lateness::default(),
                    is_stray,
                    doubt: None,
                    roster: Arc::clone(roster),
                    standings: Arc::default(),
                    uploads: Vec::new(),
                });
                entry.doubt = entry.doubt.take().or_else(|| doubt.clone());
                // Two lists can name the same member.
                if entry.uploads.last().is_none_or(|last| last.path != upload.path) {
                    entry.uploads.push(upload.clone());
                }
            }
        }
    }
    entries.into_values().collect()
}
