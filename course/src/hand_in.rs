//! Writes the zip file that a student uploads. It keeps its name, so that nobody uploads an older one by mistake.

use std::fs;
use std::path::{Path, PathBuf};

use crate::files::{self, Files};
use crate::submission::MAX_ARCHIVE;
use crate::{Error, HandIn, Marker, zip};

impl HandIn {
    /// Writes the zip file. If the file at `path` is not a hand-in as Orrery packs it, such as one to which the student has added a
    /// report, that file is moved into `.replaced/` beside it. Returns its new place.
    ///
    /// # Errors
    /// Returns an error if the file cannot be written. The earlier file then stays.
    pub fn write(&self, path: &Path) -> Result<Option<PathBuf>, Error> {
        let archive = zip::pack(&self.files);
        let has_content = path.metadata().is_ok_and(|file| file.is_file() && file.len() > 0);
        if !has_content || is_unedited(path) {
            return files::write_file(path, &archive).map(|()| None);
        }
        // A link stays, and the file behind it is moved.
        let target = if path.is_symlink() { fs::canonicalize(path) } else { Ok(path.into()) };
        let target = target.map_err(|error| Error::io("write", path, &error))?;
        let folder = target.parent().unwrap_or(Path::new(""));
        let name = target.file_name().unwrap_or_default().to_string_lossy();
        files::write_after_setting_aside(folder, &name, &archive).map(Some)
    }

    /// Whether the file at `path` is a hand-in, edited or not.
    pub fn is_at(path: &Path) -> bool {
        let archive = files::read_limited(path, MAX_ARCHIVE).unwrap_or_default();
        zip::entries(&archive).is_ok_and(|all| all.iter().any(|entry| entry.path == Marker::FILE))
    }
}

/// Whether packing the content of this hand-in gives the same bytes again. Other programs pack differently.
fn is_unedited(path: &Path) -> bool {
    let archive = files::read_limited(path, MAX_ARCHIVE).unwrap_or_default();
    let entries = zip::all_entries(&archive).unwrap_or_default();
    // We do not compress, so an archive with more content than bytes is not ours, and need not be unpacked.
    let size = entries.iter().map(|entry| entry.size).fold(0, usize::saturating_add);
    if archive.len() < size {
        return false;
    }
    let files: Result<Files, String> =
        entries.iter().map(|entry| Ok((entry.path.clone(), entry.content()?))).collect();
    files.is_ok_and(|files| files.contains_key(Marker::FILE) && zip::pack(&files) == archive)
}
