//! Folders in memory, and temporary folders on disk.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind, Read, Write as _};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use orrery_harness::check::encoding::decoded;
use orrery_run::files::{self, NewFiles, write_atomically};
use orrery_sandbox::Cleanup;

use crate::Error;
use crate::environments::is_installed;
use crate::submission::REPLACED;

/// The largest number of bytes in the files of an assignment or a submission.
pub(crate) const MAX_BYTES: usize = 16 << 20;
/// The largest number of such files.
pub(crate) const MAX_FILES: usize = 2_000;

/// The contents of files by their relative paths, which are written with `/`.
pub type Files = BTreeMap<String, Vec<u8>>;

pub(crate) fn of_texts(texts: &[(&str, &str)]) -> Files {
    texts.iter().map(|(path, text)| ((*path).into(), (*text).into())).collect()
}

/// The text of a file, with line feeds only. A student's program may have a comment in any encoding, so nothing is refused.
pub(crate) fn text(files: &Files, path: &str) -> Option<String> {
    let content = without_mark(files.get(path)?);
    Some(String::from_utf8_lossy(&content).replace("\r\n", "\n"))
}

/// The content of a text file, decoded as its byte-order mark says.
pub(crate) fn without_mark(content: &[u8]) -> Vec<u8> {
    let mut bare = Vec::new();
    decoded(content).read_to_end(&mut bare).expect("memory can be read");
    bare
}

/// The content without the line ends of Windows, if it is text. Git and editors change these.
pub(crate) fn with_line_feeds(content: &[u8]) -> Vec<u8> {
    str::from_utf8(content)
        .map_or_else(|_| content.into(), |text| text.replace("\r\n", "\n").into())
}

/// The files whose paths begin with `prefix`, with the prefix removed.
pub(crate) fn below(files: &Files, prefix: &str) -> Files {
    let files = files.iter();
    files
        .filter_map(|(path, content)| Some((path.strip_prefix(prefix)?.into(), content.clone())))
        .collect()
}

/// Whether a file or folder with this name is hidden, or was left by a tool.
pub(crate) fn is_litter(name: &str) -> bool {
    is_of_system(name) || ["__pycache__", "target", "venv"].contains(&name)
}

/// Whether a file or folder with this name is hidden, or was left by an operating system or an office program.
pub(crate) fn is_of_system(name: &str) -> bool {
    const NAMES: [&str; 5] =
        ["__MACOSX", "Thumbs.db", "ehthumbs.db", "desktop.ini", "$RECYCLE.BIN"];
    name.starts_with('.')
        || name.starts_with("~$")
        || name.ends_with("Zone.Identifier")
        || NAMES.iter().any(|known| known.eq_ignore_ascii_case(name))
}

pub(crate) fn too_large() -> String {
    format!("it is too large: the limits are {MAX_FILES} files and {} MiB", MAX_BYTES >> 20)
}

/// Reads a file of at most `most` bytes.
pub(crate) fn read_limited(path: &Path, most: usize) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(most as u64 + 1).read_to_end(&mut bytes)?;
    if most < bytes.len() { Err(io::Error::other(too_large())) } else { Ok(bytes) }
}

/// How symbolic links are handled. A link in a submission could point to any file of the lecturer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Links {
    Follow,
    Ignore,
}

/// Reads the regular files below `root` whose paths are wanted, without virtual environments.
pub(crate) fn read(
    root: &Path,
    links: Links,
    is_wanted: impl Fn(&str) -> bool,
) -> io::Result<Files> {
    let (mut files, mut room, mut folders) = (Files::new(), MAX_BYTES, vec![String::new()]);
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(root.join(&folder))? {
            let entry = entry?;
            let name = entry.file_name().into_string().ok();
            let Some(name) = name.filter(|name| !is_litter(name)) else { continue };
            if is_installed(&folder, &name, &|path| root.join(path).symlink_metadata().is_ok()) {
                continue;
            }
            let (path, mut kind) = (format!("{folder}{name}"), entry.file_type()?);
            if kind.is_symlink()
                && links == Links::Follow
                && (is_wanted(&path) || is_wanted(&format!("{path}/")))
            {
                let broken = |error| io::Error::other(format!("the link {path}: {error}"));
                kind = entry.path().metadata().map_err(broken)?.file_type();
            }
            if kind.is_dir() {
                folders.push(path + "/");
            } else if kind.is_file() && is_wanted(&path) {
                let bytes = read_limited(&entry.path(), room)?;
                room -= bytes.len();
                files.insert(path, bytes);
            }
            if MAX_FILES < files.len() {
                return Err(io::Error::other(too_large()));
            }
        }
    }
    Ok(files)
}

/// The paths below `root`, except those that an operating system, an editor or Python has left. A folder that [`read`] skips is
/// one path.
pub(crate) fn paths(root: &Path) -> Vec<String> {
    let mut paths = Vec::new();
    let mut folders = vec![String::new()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(root.join(&folder)).into_iter().flatten().flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            let is_inner_dot_file =
                !folder.is_empty() && name.starts_with('.') && name != ".DS_Store";
            if name == "__pycache__"
                || (is_of_system(&name) && !is_inner_dot_file)
                || is_installed(&folder, &name, &|path| root.join(path).symlink_metadata().is_ok())
            {
                continue;
            }
            if entry.file_type().is_ok_and(|kind| kind.is_dir()) && !is_litter(&name) {
                folders.push(format!("{folder}{name}/"));
            } else {
                paths.push(format!("{folder}{name}"));
            }
        }
    }
    paths.sort();
    paths
}

/// Whether a file can be written at `path` beside these files. No file can also be a folder.
pub(crate) fn has_room(files: &Files, path: &str) -> bool {
    let path = Path::new(path);
    !files.keys().any(|other| path.starts_with(other) || Path::new(other).starts_with(path))
}

pub(crate) fn has_extension(path: &str, extensions: &[&str]) -> bool {
    path.rsplit_once('.').is_some_and(|(_, end)| extensions.contains(&&*end.to_lowercase()))
}

/// Writes the files below `root`, and creates their folders. A file that begins with `#!` is executable.
///
/// # Errors
/// Returns an error if a file cannot be written.
pub fn write(root: &Path, files: &Files) -> Result<(), Error> {
    files.iter().try_for_each(|(path, bytes)| write_file(&root.join(path), bytes))
}

pub(crate) fn write_file(path: &Path, bytes: &[u8]) -> Result<(), Error> {
    put(path, bytes, || files::write_file(path, bytes))
}

/// Like [`write`], for files that do not exist yet. If one cannot be written, none remains, and neither does a new folder.
///
/// # Errors
/// Returns an error if a file exists or cannot be written.
pub fn write_new(root: &Path, files: &Files) -> Result<(), Error> {
    let mut new = NewFiles::default();
    for (path, bytes) in files {
        let path = root.join(path);
        new.write(&path, bytes).map_err(|error| Error::io("write", &path, &error))?;
        if is_script(bytes) {
            make_executable(&path);
        }
    }
    new.keep();
    Ok(())
}

/// Writes a file, and [sets aside](set_aside) the one that has its `path`. That one stays if the write fails. Returns its new place.
pub(crate) fn write_after_setting_aside(
    root: &Path,
    path: &str,
    bytes: &[u8],
) -> Result<PathBuf, Error> {
    let place = root.join(path);
    // A link is set aside itself, and the file behind it stays as it is.
    if place.is_symlink() {
        let moved = set_aside(root, path)?;
        return write_file(&place, bytes).map(|()| moved);
    }
    let write = |file: &mut File| {
        file.write_all(bytes)?;
        file.sync_all()?;
        set_aside(root, path).map_err(io::Error::other)
    };
    put(&place, bytes, || write_atomically(&place, write))
}

/// Moves a file into `.replaced/`, and returns its new place. Later copies of `handout.md` are `handout.md.2`, `handout.md.3` and so on.
pub(crate) fn set_aside(root: &Path, path: &str) -> Result<PathBuf, Error> {
    let from = root.join(path);
    let mut to = root.join(REPLACED).join(path);
    let mut number = 1;
    while to.symlink_metadata().is_ok() {
        number += 1;
        to = root.join(REPLACED).join(format!("{path}.{number}"));
    }
    fs::create_dir_all(to.parent().unwrap_or(root))
        .and_then(|()| fs::rename(&from, &to))
        .map_err(|error| Error::io("move", &from, &error))?;
    Ok(to)
}

/// Creates the folder of a file, lets `write` put its `bytes` there, and makes a script executable.
fn put<T>(path: &Path, bytes: &[u8], write: impl FnOnce() -> io::Result<T>) -> Result<T, Error> {
    let written = fs::create_dir_all(path.parent().unwrap_or(path)).and_then(|()| write());
    let value = written.map_err(|error| Error::io("write", path, &error))?;
    if is_script(bytes) {
        make_executable(path);
    }
    Ok(value)
}

pub(crate) fn is_script(content: &[u8]) -> bool {
    content.starts_with(b"#!")
}

/// Lets those execute a file who can read it. Some file systems have no modes, so a failure is no error.
#[cfg_attr(not(unix), expect(unused_variables, reason = "only Unix has modes"))]
pub(crate) fn make_executable(path: &Path) {
    #[cfg(unix)]
    if let Ok(metadata) = path.metadata() {
        use std::os::unix::fs::PermissionsExt;
        let mode = metadata.permissions().mode();
        let _ = fs::set_permissions(path, fs::Permissions::from_mode(mode | ((mode & 0o444) >> 2)));
    }
}

/// Takes all rights to a file or a folder from other users. Some file systems have no modes, so a failure is no error.
#[cfg_attr(not(unix), expect(unused_variables, reason = "only Unix has modes"))]
pub(crate) fn make_private(path: &Path) {
    #[cfg(unix)]
    if let Ok(metadata) = path.metadata() {
        use std::os::unix::fs::PermissionsExt;
        let mode = metadata.permissions().mode();
        let _ = fs::set_permissions(path, fs::Permissions::from_mode(mode & !0o077));
    }
}

/// A private temporary folder. It is removed when this is dropped, and also after Ctrl-C or a crash.
#[derive(Debug)]
pub struct Scratch {
    path: PathBuf,
    _cleanup: Cleanup,
}

impl Scratch {
    /// Creates a folder with these files.
    ///
    /// # Errors
    /// Returns an error if the folder cannot be written.
    pub fn with(files: &Files) -> Result<Self, Error> {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        #[cfg(target_family = "wasm")]
        if let Some(path) = orrery_sandbox::page::write(files) {
            return Ok(Self { path, _cleanup: Cleanup });
        }
        let parent = std::env::temp_dir();
        let parent =
            dunce::canonicalize(&parent).map_err(|error| Error::io("use", &parent, &error))?;
        let builder = &mut DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(builder, 0o700);
        let path = loop {
            // All names have the same length, so that output which contains one is always truncated at
            // the same place.
            let number = NEXT.fetch_add(1, Ordering::Relaxed);
            let path = parent.join(format!("orrery-work-{:08x}-{number:06x}", std::process::id()));
            match builder.create(&path) {
                Ok(()) => break path,
                Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
                Err(error) => return Err(Error::io("create", &path, &error)),
            }
        };
        let cleanup = Cleanup::of(&path).map_err(|error| Error::io("use", &path, &error))?;
        let scratch = Self { path, _cleanup: cleanup };
        scratch.add(files)?;
        Ok(scratch)
    }

    /// Writes further files into the folder.
    #[expect(
        clippy::disallowed_methods,
        reason = "these files are no output, and need not wait for the disk"
    )]
    pub(crate) fn add(&self, files: &Files) -> Result<(), Error> {
        for (path, bytes) in files {
            let path = self.path.join(path);
            put(&path, bytes, || fs::write(&path, bytes))?;
        }
        Ok(())
    }

    /// Creates a folder that isolated processes can read.
    pub(crate) fn for_processes(files: &Files) -> Result<Self, Error> {
        Self::with(files).inspect(|scratch| orrery_sandbox::share(scratch.path()))
    }

    /// The absolute path of the folder.
    pub fn path(&self) -> &Path {
        &self.path
    }
}
