//! Lists what was handed in: files and folders with students' names, and the downloads of Canvas, Moodle and Gradescope.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use orrery_scenarios::read_text;

use super::roster::{Roster, Student, printable};
use crate::files::{self, Files, MOST_BYTES, Scratch};
use crate::submission::{MOST_ARCHIVE, is_source};
use crate::{Error, zip};

/// The file that Gradescope adds to an export.
const METADATA: &str = "submission_metadata.yml";
/// The most bytes of a download, packed or unpacked.
const MOST_DOWNLOAD: usize = 2 << 30;
/// The endings that are no part of a student's name.
const ENDINGS: [&str; 9] =
    [".zip", ".tar.gz", ".tgz", ".tar", ".7z", ".rar", ".pdf", ".py", ".java"];

/// One file or folder that was handed in.
#[derive(Clone, Debug, Default)]
pub(super) struct Upload {
    pub path: PathBuf,
    /// The name that the student gave to a file.
    pub file_name: String,
    /// Several, if a group handed it in.
    pub senders: Vec<Student>,
    /// The time as the platform writes it.
    pub time: Option<String>,
    /// Whether Canvas marks it as late.
    pub is_late: bool,
    /// The unpacked download that contains `path`.
    _download: Option<Arc<Scratch>>,
}

/// The content of an assignment's folder.
#[derive(Default)]
pub(super) struct Listing {
    pub uploads: Vec<Upload>,
    /// The CSV files beside the uploads.
    pub sheets: Vec<PathBuf>,
}

impl Listing {
    /// Lists a folder or a zip file. A student of the `roster` cannot pass a submission off as a download.
    pub(super) fn of(path: &Path, roster: &Roster) -> Result<Self, Error> {
        let mut listing = Self::default();
        listing.add(path, Some(roster))?;
        Ok(listing)
    }

    /// Adds the uploads in `path`. With a `roster`, it also adds those of the downloads in it.
    fn add(&mut self, path: &Path, roster: Option<&Roster>) -> Result<(), Error> {
        let download = path.is_file().then(|| unpack(path).map(Arc::new)).transpose()?;
        let folder = download.as_ref().map_or(path, |unpacked| unpacked.path());
        let mut paths = children(folder)?;
        if let [wrapper] = &paths[..]
            && (roster.is_none() || download.is_some())
            && wrapper.is_dir()
            && of_platform(&name_of(wrapper)).is_none()
        {
            paths = children(wrapper)?;
        }
        let metadata = paths.iter().find(|path| path.ends_with(METADATA));
        let read =
            |path: &PathBuf| read_text(path).map_err(|error| Error::io("read", path, &error));
        let described = metadata.map(read).transpose()?.map(|text| of_gradescope(&text));
        for path in paths.iter().filter(|path| !path.ends_with(METADATA)) {
            let name = name_of(path);
            let known = described.iter().flatten().find(|upload| upload.file_name == name).cloned();
            let upload = if let Some(upload) = known.or_else(|| of_platform(&name)) {
                upload
            } else if path.is_file() && ends_with(&name, ".csv") {
                self.sheets.extend(download.is_none().then(|| path.clone()));
                continue;
            } else {
                let ending =
                    ENDINGS.into_iter().find(|ending| path.is_file() && ends_with(&name, ending));
                let sender = Student::named(&name[..name.len() - ending.map_or(0, str::len)]);
                let is_unknown = roster.is_some_and(|roster| roster.candidates(&sender).is_empty());
                if is_unknown && download.is_none() && is_download(path) {
                    self.add(path, None)?;
                    continue;
                }
                Upload { senders: vec![sender], file_name: name, ..Upload::default() }
            };
            self.uploads.push(Upload { path: path.clone(), _download: download.clone(), ..upload });
        }
        Ok(())
    }
}

/// Whether a platform has named all that is in this folder or zip file, or in its only folder.
fn is_download(path: &Path) -> bool {
    let names = |folder: &Path| children(folder).unwrap_or_default();
    let paths: Vec<String> = if path.is_symlink() {
        Vec::new()
    } else if is_archive(path) {
        let archive = files::read_limited(path, MOST_DOWNLOAD).unwrap_or_default();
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
    (0..2).any(|depth| {
        let names = || paths.iter().map(|path| path.split('/').nth(depth).unwrap_or_default());
        names().any(|name| name == METADATA)
            || (!paths.is_empty() && names().all(|name| of_platform(name).is_some()))
    })
}

/// Unpacks a download. A file that no test reads is left empty, and one that is too large is cut off after its limit.
fn unpack(path: &Path) -> Result<Scratch, Error> {
    let invalid = |why: String| Error::Other(format!("cannot read {}: {why}", path.display()));
    let too_large = || invalid(format!("it has over {} GiB: unpack it", MOST_DOWNLOAD >> 30));
    if (MOST_DOWNLOAD as u64) < path.metadata().map_or(0, |metadata| metadata.len()) {
        return Err(too_large());
    }
    let archive = fs::read(path).map_err(|error| invalid(error.to_string()))?;
    let (scratch, mut room) = (Scratch::with(&Files::new())?, MOST_DOWNLOAD);
    for entry in zip::entries(&archive).map_err(invalid)? {
        let is_large = ends_with(&entry.path, ".zip") || entry.path.ends_with(METADATA);
        let most = if is_large { MOST_ARCHIVE } else { MOST_BYTES };
        let content = match (is_large || is_source(&entry.path), most < entry.size) {
            (false, _) => Vec::new(),
            (true, true) => vec![0; most + 1],
            (true, false) => entry.content().map_err(invalid)?,
        };
        room = room.checked_sub(content.len().max(1 << 12)).ok_or_else(too_large)?;
        files::write(scratch.path(), &[(entry.path, content)].into())?;
    }
    Ok(scratch)
}

fn of_platform(name: &str) -> Option<Upload> {
    of_moodle(name).or_else(|| of_canvas(name))
}

/// `Ada Lovelace_4711_assignsubmission_file`, as a folder or followed by `_` and the name of a file.
fn of_moodle(name: &str) -> Option<Upload> {
    let (prefix, rest) = name.split_once("_assignsubmission_")?;
    let (name, participant) = prefix.rsplit_once('_').filter(|(_, id)| is_id(id))?;
    let sender = Student { participant: participant.into(), ..Student::named(name) };
    let file_name = rest.split_once('_').unwrap_or_default().1.into();
    Some(Upload { senders: vec![sender], file_name, ..Upload::default() })
}

/// `lovelaceada_LATE_4711_900001_echo.zip`, with the IDs of the user and of the file. `LATE` may be absent.
fn of_canvas(name: &str) -> Option<Upload> {
    let words: Vec<&str> = name.split('_').collect();
    let user = (1..words.len()).find(|at| is_id(words[*at]))?;
    let file_name = match &words[user + 1..] {
        [file, rest @ ..] if is_id(file) && !rest.is_empty() => rest.join("_"),
        [page @ ("text.html" | "link.html")] => String::from(*page),
        _ => return None,
    };
    // Canvas numbers a file whose name the student has used before: `node-1.py`.
    let plain = file_name.rsplit_once('.').and_then(|(stem, ending)| {
        let (stem, _) = stem.rsplit_once('-').filter(|(_, number)| is_id(number))?;
        Some(format!("{stem}.{ending}"))
    });
    let is_late = words[user - 1] == "LATE";
    let name = words[..user - usize::from(is_late)].join("_");
    let senders = vec![Student { canvas_id: words[user].into(), ..Student::named(&name) }];
    Some(Upload { senders, file_name: plain.unwrap_or(file_name), is_late, ..Upload::default() })
}

/// Reads the senders and the time of each folder from the YAML that Ruby writes. Results and earlier attempts are
/// indented further, or are below other keys.
fn of_gradescope(metadata: &str) -> Vec<Upload> {
    let (mut uploads, mut section) = (Vec::<Upload>::new(), "");
    for line in metadata.trim_start_matches('\u{feff}').lines() {
        let content = line.trim_start_matches([' ', '-']);
        let Some((key, value)) = content.trim_start_matches(':').split_once(':') else { continue };
        let (depth, value) = (line.len() - content.len(), scalar(value.trim()));
        if depth == 0 {
            uploads.push(Upload { file_name: scalar(key), ..Upload::default() });
        } else if depth == 2 {
            section = key;
        }
        let Some(upload) = uploads.last_mut() else { continue };
        if (section, depth) == ("submitters", 4) && line.starts_with("  -") {
            upload.senders.push(Student::default());
        }
        match (section, depth, key, upload.senders.last_mut()) {
            ("created_at", 2, ..) | ("created_at", 4, "utc", _) => upload.time = Some(value),
            ("submitters", 4, "name", Some(sender)) => sender.name = value,
            ("submitters", 4, "sid", Some(sender)) => sender.number = value,
            ("submitters", 4, "email", Some(sender)) => sender.email = value,
            _ => {}
        }
    }
    for sender in uploads.iter_mut().flat_map(|upload| &mut upload.senders) {
        if sender.name.is_empty() {
            sender.name = sender.id().into();
        }
    }
    uploads.retain(|upload| !upload.senders.is_empty());
    uploads
}

/// A YAML value without its anchor and its quotes.
fn scalar(text: &str) -> String {
    let text =
        if text.starts_with('&') { text.split_once(' ').unwrap_or_default().1 } else { text };
    let single = text.strip_prefix('\'').and_then(|rest| rest.strip_suffix('\''));
    let double = || serde_json::from_str(&text.replace("\\x", "\\u00")).ok();
    let value = single.map(|inner| inner.replace("''", "'")).or_else(double);
    printable(value.as_deref().unwrap_or(text).as_bytes())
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
