//! Lists what was handed in: files and folders with students' names, and the downloads of Canvas, Moodle and Gradescope.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::gradescope::read_metadata;
use super::mentions;
use super::roster::Roster;
use super::student::{Student, printable};
use crate::files::{self, Files, MAX_BYTES, Scratch};
use crate::submission::{MAX_ARCHIVE, is_source};
use crate::zip::{self, EntryKind};
use crate::{Assignment, Error};

/// The file that Gradescope adds to an export.
const METADATA: &str = "submission_metadata.yml";
/// The page that Brightspace adds to a download.
const INDEX: &str = "index.html";
/// How the name of an anonymous sender of Canvas begins.
pub(super) const ANONYMOUS: &str = "anon_";
/// The most bytes of a download, packed or unpacked.
const MAX_DOWNLOAD: usize = 2 << 30;
/// From so many students or solutions on, an upload is taken for that of a class. Two may be partners, or a copy.
pub(super) const CLASS: usize = 3;
/// The endings that are no part of a student's name.
const ENDINGS: [&str; 9] =
    [".zip", ".tar.gz", ".tgz", ".tar", ".7z", ".rar", ".pdf", ".py", ".java"];

/// Who has named an upload.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Platform {
    Canvas,
    Moodle,
    Gradescope,
    /// The lecturer, or a platform whose pattern is not known.
    #[default]
    Other,
}

/// One file or folder that was handed in.
#[derive(Clone, Debug, Default)]
pub(super) struct Upload {
    pub path: PathBuf,
    /// The name that the student gave to a file.
    pub file_name: String,
    /// Several, if a group handed it in.
    pub senders: Vec<Student>,
    /// The name of that group.
    pub group: Option<String>,
    pub platform: Platform,
    /// Whether its name mentions several `senders`, of whom only one has handed it in.
    pub is_ambiguous: bool,
    /// The time as the platform writes it.
    pub time: Option<String>,
    /// Whether Canvas marks it as late.
    pub is_late: bool,
    /// The unpacked download that contains `path`.
    pub _download: Option<Arc<Scratch>>,
}

/// The content of an assignment's folder.
#[derive(Default)]
pub(super) struct Listing {
    pub uploads: Vec<Upload>,
    /// The CSV files beside the uploads, each with whether it is inside an unpacked download.
    pub sheets: Vec<(PathBuf, bool)>,
    /// Whether the assignment uses all files of a submission.
    has_projects: bool,
}

impl Listing {
    /// Lists a folder or a zip file. A student of the `roster` cannot pass a submission off as a download.
    pub(super) fn of(path: &Path, roster: &Roster, assignment: &Assignment) -> Result<Self, Error> {
        let mut listing = Self { has_projects: assignment.takes_projects(), ..Self::default() };
        listing.add(path, roster, false)?;
        Ok(listing)
    }

    /// Adds the uploads in `path`. Unless it `is_inner`, it also adds those of the downloads in it.
    fn add(&mut self, path: &Path, roster: &Roster, is_inner: bool) -> Result<(), Error> {
        let download =
            path.is_file().then(|| unpack(path, self.has_projects).map(Arc::new)).transpose()?;
        let folder = download.as_ref().map_or(path, |unpacked| unpacked.path());
        let mut paths = self.without_sheets(folder, is_inner, download.as_ref().map(|_| path))?;
        if let [wrapper] = &paths[..]
            && (is_inner || download.is_some())
            && wrapper.is_dir()
            && !is_of_platform(&name_of(wrapper))
            && mentions::students_in(&name_of(wrapper), roster).is_empty()
        {
            paths = self.without_sheets(wrapper, is_inner, download.as_ref().map(|_| path))?;
        }
        let metadata = paths.iter().find(|path| path.ends_with(METADATA));
        let described = metadata.map(|path| read_metadata(path)).transpose()?;
        for path in paths.iter().filter(|path| !path.ends_with(METADATA) && !path.ends_with(INDEX))
        {
            let name = name_of(path);
            let known = described.iter().flatten().find(|upload| upload.file_name == name);
            let known =
                known.map(|upload| Upload { platform: Platform::Gradescope, ..upload.clone() });
            let upload = if let Some(upload) = known.or_else(|| of_platform(&name, roster)) {
                upload
            } else {
                let ending =
                    ENDINGS.into_iter().find(|ending| path.is_file() && ends_with(&name, ending));
                let sender = Student::named(&name[..name.len() - ending.map_or(0, str::len)]);
                let is_unknown = !is_inner && roster.candidates(&sender).is_empty();
                if is_unknown && download.is_none() && is_download(path, roster) {
                    self.add(path, roster, true)?;
                    continue;
                }
                Upload { senders: vec![sender], file_name: name, ..Upload::default() }
            };
            self.uploads.push(Upload { path: path.clone(), _download: download.clone(), ..upload });
        }
        Ok(())
    }

    /// Adds the tables in a folder, which may be unpacked from an `archive`, and returns its other entries.
    fn without_sheets(
        &mut self,
        folder: &Path,
        is_inner: bool,
        archive: Option<&Path>,
    ) -> Result<Vec<PathBuf>, Error> {
        let (sheets, others): (Vec<_>, _) = children(folder)?
            .into_iter()
            .partition(|path| path.is_file() && is_sheet(&name_of(path)));
        let mut names = sheets.iter().map(|path| name_of(path));
        match (archive, names.find(|name| is_for_grading(name))) {
            (Some(archive), Some(name)) => {
                return Err(Error::Other(format!(
                    "{} contains {name}: move it beside the download",
                    archive.display()
                )));
            }
            (Some(_), None) => {}
            (None, _) => self.sheets.extend(
                sheets
                    .into_iter()
                    .filter(|path| !is_inner || !path.is_symlink())
                    .map(|path| (path, is_inner)),
            ),
        }
        Ok(others)
    }
}

fn is_for_grading(name: &str) -> bool {
    ["times.", "groups.", "grades-"].iter().any(|start| name.to_lowercase().starts_with(start))
}

/// Whether this is a table of the lecturer. Reading a workbook gives the advice to save it as CSV.
fn is_sheet(name: &str) -> bool {
    let is_workbook = [".xlsx", ".xls", ".ods"].iter().any(|ending| ends_with(name, ending));
    (ends_with(name, ".csv") || (is_workbook && is_for_grading(name))) && !is_of_platform(name)
}

fn is_too_large(path: &Path) -> bool {
    (MAX_DOWNLOAD as u64) < path.metadata().map_or(0, |metadata| metadata.len())
}

/// Whether a known platform has named all that is in this folder or zip file, or in its only folder, or whether most of these
/// names mention a student. Documents that the lecturer may have added do not count.
fn is_download(path: &Path, roster: &Roster) -> bool {
    let is_added = |path: &str| {
        let is_document = [".csv", ".xlsx", ".txt", ".md", ".pdf", ".html"]
            .iter()
            .any(|end| ends_with(path, end));
        is_document && !path.split('/').any(is_of_platform)
    };
    let names = |folder: &Path| {
        let mut paths = children(folder).unwrap_or_default();
        paths.retain(|path| !is_sheet(&name_of(path)));
        paths
    };
    let mut paths: Vec<String> = if path.is_symlink() {
        Vec::new()
    } else if is_archive(path) {
        // No submission is so large.
        if is_too_large(path) {
            return true;
        }
        let archive = files::read_limited(path, MAX_DOWNLOAD).unwrap_or_default();
        zip::entries(&archive).unwrap_or_default().into_iter().map(|entry| entry.path).collect()
    } else {
        let top = names(path);
        let inner = if let [wrapper] = &top[..] { names(wrapper) } else { Vec::new() };
        let below = inner.iter().map(|child| format!("{}/{}", name_of(&top[0]), name_of(child)));
        if inner.is_empty() {
            top.iter().map(|child| name_of(child)).collect()
        } else {
            below.collect()
        }
    };
    paths.retain(|path| !is_added(path));
    let mentions_student = |name: &&&str| !mentions::students_in(name, roster).is_empty();
    let is_of_one_student = mentions::students_in(&name_of(path), roster).len() == 1;
    (0..2).any(|depth| {
        let names: BTreeSet<&str> =
            paths.iter().map(|path| path.split('/').nth(depth).unwrap_or_default()).collect();
        let mentioning = names.iter().filter(mentions_student).count();
        // The name of a download can have a number of the course that is also a student's.
        let is_class = names.len() < 2 * mentioning && (!is_of_one_student || CLASS <= mentioning);
        names.contains(METADATA)
            || (!names.is_empty() && names.iter().all(|name| is_of_platform(name)))
            || is_class
    })
}

/// Unpacks a download. A file that no test reads is left empty, and one that is too large is cut off after its limit.
fn unpack(path: &Path, has_projects: bool) -> Result<Scratch, Error> {
    let invalid = |why: String| Error::Other(format!("cannot read {}: {why}", path.display()));
    let too_large = || invalid(format!("it has over {} GiB: unpack it", MAX_DOWNLOAD >> 30));
    if is_too_large(path) {
        return Err(too_large());
    }
    let archive = fs::read(path).map_err(|error| invalid(error.to_string()))?;
    let (scratch, mut room) = (Scratch::with(&Files::new())?, MAX_DOWNLOAD);
    let entries = if has_projects { zip::all_entries(&archive) } else { zip::entries(&archive) };
    for entry in entries.map_err(invalid)? {
        if entry.kind != EntryKind::File {
            continue;
        }
        let is_large =
            has_projects || ends_with(&entry.path, ".zip") || entry.path.ends_with(METADATA);
        let most = if is_large { MAX_ARCHIVE } else { MAX_BYTES };
        let content = match (is_large || is_source(&entry.path), most < entry.size) {
            (false, _) => Vec::new(),
            (true, true) => vec![0; most + 1],
            (true, false) => entry.content().map_err(invalid)?,
        };
        room = room.checked_sub(content.len().max(1 << 12)).ok_or_else(too_large)?;
        scratch.add(&[(entry.path, content)].into())?;
    }
    Ok(scratch)
}

fn is_of_platform(name: &str) -> bool {
    of_platform(name, &Roster::default()).is_some()
}

fn of_platform(name: &str, roster: &Roster) -> Option<Upload> {
    of_moodle(name).or_else(|| of_canvas(name, roster))
}

/// `Ada Lovelace_4711_assignsubmission_file`, as a folder or followed by `_` and the name of a file. The default group
/// has no number.
fn of_moodle(name: &str) -> Option<Upload> {
    let (prefix, rest) = name.split_once("_assignsubmission_")?;
    let (name, participant) =
        prefix.rsplit_once('_').filter(|(_, id)| is_id(id)).unwrap_or((prefix, ""));
    let sender = Student { participant: participant.into(), ..Student::named(name) };
    let file_name = rest.split_once('_').unwrap_or_default().1.into();
    Some(Upload {
        senders: vec![sender],
        file_name,
        platform: Platform::Moodle,
        ..Upload::default()
    })
}

/// `lovelaceada_LATE_4711_900001_echo.zip`, with the IDs of the user and of the file. `LATE` may be absent. In anonymous
/// grading, it is `LATE_anon_x7Kq2_900001_echo.zip`.
fn of_canvas(name: &str, roster: &Roster) -> Option<Upload> {
    let words: Vec<&str> = name.split('_').collect();
    let readings = (1..words.len()).filter_map(|user| {
        let file_name = match &words[user + 1..] {
            [file, rest @ ..] if is_id(file) && !rest.is_empty() => {
                without_suffixes(&rest.join("_"))
            }
            [page @ ("text.html" | "link.html")] => String::from(*page),
            _ => return None,
        };
        let sender = match &words[..user] {
            ["anon"] | ["LATE", "anon"] => Student::named(&format!("{ANONYMOUS}{}", words[user])),
            [name @ .., "LATE"] | name if is_id(words[user]) => {
                Student { canvas_id: words[user].into(), ..Student::named(&name.join("_")) }
            }
            _ => return None,
        };
        let is_late = words[..user].contains(&"LATE");
        Some(Upload {
            senders: vec![sender],
            file_name,
            is_late,
            platform: Platform::Canvas,
            ..Upload::default()
        })
    });
    // The name of a group can end with a number. Later readings would take the ID from what the student has typed.
    let mut readings = readings.take(2);
    let first = readings.next()?;
    let is_known = |upload: &Upload| roster.of_canvas(&upload.senders[0]).is_some();
    let sender = &first.senders[0];
    let is_own = is_known(&first) && !roster.has_other_name(sender);
    let group = format!("{}_{}", sender.name, sender.canvas_id);
    let second = readings.find(|next| !is_own && is_known(next) && next.senders[0].name == group);
    second.or(Some(first))
}

/// Canvas adds a number or a UUID to the name of a file that the student has used before: `node-1.py`.
fn without_suffixes(name: &str) -> String {
    let Some((stem, ending)) = name.rsplit_once('.') else { return name.into() };
    let is_uuid = |parts: &[&str]| {
        parts.iter().map(|part| part.len()).eq([8, 4, 4, 4, 12])
            && parts.concat().bytes().all(|byte| byte.is_ascii_hexdigit())
    };
    let mut parts: Vec<&str> = stem.split('-').collect();
    loop {
        match parts.len() {
            count @ 6.. if is_uuid(&parts[count - 5..]) => parts.truncate(count - 5),
            count @ 2.. if is_id(parts[count - 1]) => parts.truncate(count - 1),
            _ => return format!("{}.{ending}", parts.join("-")),
        }
    }
}

fn is_id(word: &str) -> bool {
    word.starts_with(|first| first != '0') && word.bytes().all(|byte| byte.is_ascii_digit())
}

/// The entries of a folder in order, without those that operating systems leave.
pub(super) fn children(folder: &Path) -> Result<Vec<PathBuf>, Error> {
    let paths = fs::read_dir(folder).and_then(|all| all.map(|entry| Ok(entry?.path())).collect());
    let mut paths: Vec<_> = paths.map_err(|error| Error::io("read", folder, &error))?;
    paths.retain(|path| !files::is_of_system(&name_of(path)));
    paths.sort();
    Ok(paths)
}

pub(super) fn is_archive(path: &Path) -> bool {
    path.is_file() && !path.is_symlink() && ends_with(&name_of(path), ".zip")
}

fn ends_with(name: &str, ending: &str) -> bool {
    name.to_ascii_lowercase().ends_with(ending)
}

/// The last part of a path. It is escaped if it is not printable.
pub(super) fn name_of(path: &Path) -> String {
    printable(path.file_name().unwrap_or_default().as_encoded_bytes())
}
