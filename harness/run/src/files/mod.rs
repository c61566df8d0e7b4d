//! Writes files that appear complete or not at all. Every output goes through [`write_atomically`], and `clippy.toml` forbids the
//! other ways.

mod interrupt;

use std::fs::{self, File, OpenOptions, Permissions, TryLockError};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

pub use interrupt::{cancel_on_interrupt, listener, set_signal_ignored};

/// The largest number of links to follow, as on Linux.
const LINKS: usize = 40;
/// So many characters of a file's name begin the name of its draft. A name has at most 255 bytes, and a character has up to four.
const DRAFT_NAME: usize = 56;

/// Writes the file at `path`. Until the file is complete, the old file remains, and the content is in a draft beside it, whose name
/// ends with the process number and `.tmp`. An error removes the draft, and so do `SIGINT` and `SIGTERM` on Unix.
///
/// A file keeps its permissions. Links are followed. Devices, pipes and other special files are written to directly.
///
/// # Errors
/// If the file cannot be written, or if `write` fails.
pub fn write_atomically<T>(
    path: &Path,
    write: impl FnOnce(&mut File) -> io::Result<T>,
) -> io::Result<T> {
    let Some(target) = target_of(path)? else {
        return write(&mut open_existing(path)?);
    };
    let mut unfinished = NewFiles::default();
    let (draft, mut file) = unfinished.create_draft(&target)?;
    let value = write(&mut file)?;
    // Some file systems report a full disk only now.
    file.sync_all()?;
    // Without the lock, a signal could remove the draft first, and its last effect would be a confusing error.
    let no_signals = listener();
    let renamed = fs::rename(&draft, &target);
    drop(no_signals);
    renamed?;
    unfinished.keep();
    Ok(value)
}

/// Writes `content` with [`write_atomically`].
///
/// # Errors
/// If the file cannot be written.
pub fn write_file(path: &Path, content: impl AsRef<[u8]>) -> io::Result<()> {
    write_atomically(path, |file| file.write_all(content.as_ref()))
}

/// Writes `content` under the first of the names `name(1)`, `name(2)`, .. that is free, and returns that name. If one of the names
/// before it has this content already, it returns that name, and writes nothing.
///
/// # Errors
/// If the file cannot be written.
pub fn write_under_free_name(
    name: impl Fn(u64) -> PathBuf,
    content: impl AsRef<[u8]>,
) -> io::Result<PathBuf> {
    let content = content.as_ref();
    let mut taken = (1..=u64::MAX).map(&name).take_while(|path| path.symlink_metadata().is_ok());
    if let Some(equal) = taken.find(|path| has_content(path, content)) {
        return Ok(equal);
    }
    let mut new = NewFiles::default();
    let path = new.reserve_free_name(name)?;
    write_file(&path, content)?;
    new.keep();
    Ok(path)
}

/// Whether `path` is a regular file with exactly this content.
pub fn has_content(path: &Path, content: &[u8]) -> bool {
    let has_size = path.metadata().is_ok_and(|it| it.is_file() && it.len() == content.len() as u64);
    has_size && fs::read(path).is_ok_and(|old| old == content)
}

/// Tries whether [`write_atomically`] could begin, and changes nothing. Returns the absolute path of the regular file that it would
/// create or replace, without links. `None` stands for a device or a pipe.
///
/// # Errors
/// If the file cannot be written.
pub fn check_writable(path: &Path) -> io::Result<Option<PathBuf>> {
    let Some(target) = target_of(path)? else { return Ok(None) };
    let mut unfinished = NewFiles::default();
    let (draft, _) = unfinished.create_draft(&target)?;
    Ok(Some(draft.canonicalize()?.with_file_name(target.file_name().unwrap_or_default())))
}

/// Locks a file until it is closed. Returns whether no other process has locked it.
pub fn lock_file(file: &File) -> bool {
    // On other systems, a locked file could not be read by other processes either. Some network file systems have no locks.
    !(cfg!(unix) && matches!(file.try_lock(), Err(TryLockError::WouldBlock)))
}

/// New files and folders that stay only together. They are removed when this is dropped, and by `SIGINT` and `SIGTERM`, unless
/// [`keep`](Self::keep) has been called. No method changes anything that exists.
#[derive(Debug, Default)]
pub struct NewFiles {
    created: Vec<PathBuf>,
}

impl NewFiles {
    /// Creates a folder, and those above it that are missing.
    ///
    /// # Errors
    /// If one cannot be created.
    pub fn create_folder(&mut self, folder: &Path) -> io::Result<()> {
        let is_missing = |path: &&Path| !path.as_os_str().is_empty() && !path.is_dir();
        let missing: Vec<&Path> = folder.ancestors().take_while(is_missing).collect();
        for path in missing.into_iter().rev() {
            // `a/..` exists as soon as `a` does.
            if !path.is_dir() {
                self.create(path, || fs::create_dir(path))?;
            }
        }
        Ok(())
    }

    /// Writes a new file, and creates its folder.
    ///
    /// # Errors
    /// If the file exists, or cannot be written.
    pub fn write(&mut self, path: &Path, content: impl AsRef<[u8]>) -> io::Result<()> {
        self.write_with(path, None, content.as_ref())
    }

    /// Writes a new file that only its owner can read, and creates its folder.
    ///
    /// # Errors
    /// If the file exists, or cannot be written.
    pub fn write_secret(&mut self, path: &Path, content: impl AsRef<[u8]>) -> io::Result<()> {
        #[cfg(unix)]
        let permissions = Some(std::os::unix::fs::PermissionsExt::from_mode(0o600));
        #[cfg(not(unix))]
        let permissions = None;
        self.write_with(path, permissions.as_ref(), content.as_ref())
    }

    /// Creates an empty file, so that no other process takes its name.
    ///
    /// # Errors
    /// If the file exists, or cannot be created.
    pub fn reserve(&mut self, path: &Path) -> io::Result<()> {
        self.create(path, || create_new(path, None)).map(drop)
    }

    /// [Reserves](Self::reserve) the first of the names `name(1)`, `name(2)`, .. that is free, and returns it.
    ///
    /// # Errors
    /// If the file cannot be created.
    pub fn reserve_free_name(&mut self, name: impl Fn(u64) -> PathBuf) -> io::Result<PathBuf> {
        self.create_first_free(name, None).map(|(path, _)| path)
    }

    /// Lets all that was created stay.
    pub fn keep(mut self) {
        forget(&mut listener().unfinished, &std::mem::take(&mut self.created));
    }

    fn write_with(
        &mut self,
        path: &Path,
        permissions: Option<&Permissions>,
        content: &[u8],
    ) -> io::Result<()> {
        self.create_folder(path.parent().unwrap_or(Path::new("")))?;
        self.create(path, || create_new(path, permissions))?;
        write_file(path, content)
    }

    /// Creates the file that will become `target`, such as `run.orrery.4711.tmp`.
    fn create_draft(&mut self, target: &Path) -> io::Result<(PathBuf, File)> {
        let permissions = match open_existing(target) {
            Ok(old) => Some(old.metadata()?.permissions()),
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            // A rename could replace a file that its owner has made read-only.
            Err(error) => return Err(error),
        };
        let own_name = target.file_name().unwrap_or_default().to_string_lossy();
        let process = std::process::id();
        // The first name is taken if another thread writes the same file, or if a killed process had the same number.
        let name = |number| match number {
            1 => target.with_file_name(format!("{own_name:.DRAFT_NAME$}.{process}.tmp")),
            _ => target.with_file_name(format!("{own_name:.DRAFT_NAME$}.{number}.{process}.tmp")),
        };
        let (draft, file) = self.create_first_free(name, permissions.as_ref())?;
        if let Some(permissions) = permissions {
            // The umask may have removed some. Not all file systems have permissions, so a failure is no error.
            let _ = file.set_permissions(permissions);
        }
        Ok((draft, file))
    }

    fn create_first_free(
        &mut self,
        name: impl Fn(u64) -> PathBuf,
        permissions: Option<&Permissions>,
    ) -> io::Result<(PathBuf, File)> {
        let mut number = 1;
        loop {
            let path = name(number);
            match self.create(&path, || create_new(&path, permissions)) {
                Err(error) if error.kind() == ErrorKind::AlreadyExists => number += 1,
                created => return created.map(|file| (path, file)),
            }
        }
    }

    /// Creates `path` and remembers it, with no signal between these steps.
    fn create<T>(&mut self, path: &Path, create: impl FnOnce() -> io::Result<T>) -> io::Result<T> {
        let mut listener = listener();
        let value = create()?;
        listener.unfinished.push(path.into());
        self.created.push(path.into());
        Ok(value)
    }
}

impl Drop for NewFiles {
    fn drop(&mut self) {
        let mut listener = listener();
        for path in self.created.iter().rev() {
            interrupt::remove(path);
        }
        forget(&mut listener.unfinished, &self.created);
    }
}

/// Takes `paths` off the list. Another thread may have listed the same name again, so each is taken off only once.
fn forget(unfinished: &mut Vec<PathBuf>, paths: &[PathBuf]) {
    for path in paths {
        if let Some(place) = unfinished.iter().position(|listed| listed == path) {
            unfinished.remove(place);
        }
    }
}

#[expect(clippy::disallowed_methods, reason = "this module writes all files")]
fn open_existing(path: &Path) -> io::Result<File> {
    OpenOptions::new().write(true).open(path)
}

/// Creates a file that nobody beyond `permissions` can ever open.
#[expect(clippy::disallowed_methods, reason = "this module writes all files")]
#[cfg_attr(not(unix), expect(unused_variables, reason = "only Unix has modes"))]
fn create_new(path: &Path, permissions: Option<&Permissions>) -> io::Result<File> {
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    if let Some(permissions) = permissions {
        use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
        options.mode(permissions.mode());
    }
    options.write(true).create_new(true).open(path)
}

/// The regular file at `path` or behind its links. It need not exist yet. `None` if there is something that can only be written to
/// directly. This opens nothing, because the reader of a pipe would take that for the whole output.
fn target_of(path: &Path) -> io::Result<Option<PathBuf>> {
    match fs::metadata(path) {
        Ok(metadata) if metadata.is_dir() => Err(io::Error::other("it is a folder")),
        // `/dev/stdout` can lead to a file that has no name any more.
        Ok(metadata) if metadata.is_file() => Ok(Some(followed(path)?).filter(|it| it.exists())),
        Ok(_) => Ok(None),
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
        Err(_) if is_name_of_folder(path) => Err(io::Error::other("it is no name of a file")),
        Err(_) => followed(path).map(Some),
    }
}

/// Whether a path such as `results/` or `results/..` can only name a folder.
fn is_name_of_folder(path: &Path) -> bool {
    let ends_with = |name: &std::ffi::OsStr| {
        path.as_os_str().as_encoded_bytes().ends_with(name.as_encoded_bytes())
    };
    !path.file_name().is_some_and(ends_with)
}

/// The target of the links at `path`.
fn followed(path: &Path) -> io::Result<PathBuf> {
    let mut path = path.to_path_buf();
    for _ in 0..LINKS {
        let Ok(target) = fs::read_link(&path) else { return Ok(path) };
        path = path.parent().unwrap_or(Path::new("")).join(target);
    }
    Err(io::Error::other("its links lead in a circle"))
}

#[cfg(all(test, unix))]
mod tests {
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    /// A new empty folder for one test.
    fn folder(test: &str) -> PathBuf {
        let folder = std::env::temp_dir().join(format!("orrery-{test}-{}", std::process::id()));
        fs::create_dir(&folder).unwrap();
        folder
    }

    #[test]
    fn links_stay_and_devices_are_written_to() {
        let folder = folder("links");
        fs::create_dir(folder.join("there")).unwrap();
        for (target, link) in [("there/old", "a"), ("../b", "there/c"), ("/dev/null", "null")] {
            symlink(target, folder.join(link)).unwrap();
        }
        write_file(&folder.join("there/old"), "old").unwrap();
        for (link, file) in [("a", "there/old"), ("there/c", "b")] {
            write_file(&folder.join(link), "new").unwrap();
            assert!(folder.join(link).is_symlink());
            assert_eq!(fs::read_to_string(folder.join(file)).unwrap(), "new");
        }
        write_file(&folder.join("null"), "new").unwrap();
        assert!(folder.join("null").is_symlink());
        // A failure leaves only the old file.
        let failed = write_atomically(&folder.join("a"), |_| Err::<(), _>(io::Error::other("no")));
        assert!(failed.is_err());
        assert_eq!(fs::read_to_string(folder.join("there/old")).unwrap(), "new");
        assert_eq!(fs::read_dir(folder.join("there")).unwrap().count(), 2);
        symlink("circle", folder.join("circle")).unwrap();
        assert!(write_file(&folder.join("circle"), "new").is_err());
        fs::remove_dir_all(folder).unwrap();
    }

    #[test]
    fn a_file_keeps_its_permissions_and_may_have_the_longest_name() {
        let folder = folder("modes");
        let path = folder.join("𝄞".repeat(63));
        write_file(&path, "old").unwrap();
        for mode in [0o600, 0o777] {
            fs::set_permissions(&path, Permissions::from_mode(mode)).unwrap();
            write_file(&path, "new").unwrap();
            assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, mode);
        }
        fs::remove_dir_all(folder).unwrap();
    }

    #[test]
    fn only_equal_content_shares_a_name() {
        let folder = folder("free");
        let name = |number: u64| folder.join(number.to_string());
        for (content, number) in [("one", 1), ("two", 2), ("one", 1), ("six", 3), ("two", 2)] {
            assert_eq!(write_under_free_name(name, content).unwrap(), name(number));
            assert_eq!(fs::read_to_string(name(number)).unwrap(), content);
        }
        assert_eq!(fs::read_dir(&folder).unwrap().count(), 3);
        fs::remove_dir_all(folder).unwrap();
    }

    #[test]
    fn new_files_that_are_not_kept_leave_only_what_was_there() {
        let folder = folder("new");
        write_file(&folder.join("own"), "own").unwrap();
        let mut new = NewFiles::default();
        new.write(&folder.join("a/b/c"), "new").unwrap();
        assert!(new.write(&folder.join("own"), "new").is_err());
        drop(new);
        assert_eq!(fs::read_to_string(folder.join("own")).unwrap(), "own");
        assert_eq!(fs::read_dir(&folder).unwrap().count(), 1);
        fs::remove_dir_all(folder).unwrap();
    }
}
