//! Writes files that appear complete or not at all.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// The largest number of links to follow, as on Linux.
const LINKS: usize = 40;

/// Writes the file at `path`. Until the file is complete, its content is in a file beside it, whose name ends with the
/// process number and `.tmp`, and the old file remains. Links are followed. Devices, pipes and other special files are
/// written to directly.
///
/// # Errors
/// If the file cannot be written, or if `write` fails.
pub fn write_atomically<T>(
    path: &Path,
    write: impl FnOnce(&mut File) -> io::Result<T>,
) -> io::Result<T> {
    match OpenOptions::new().write(true).open(path) {
        Ok(mut file) if !file.metadata()?.is_file() => return write(&mut file),
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
        Ok(_) | Err(_) => {}
    }
    let path = followed(path)?;
    let mut part = path.as_os_str().to_owned();
    part.push(format!(".{}.tmp", std::process::id()));
    let part = PathBuf::from(part);
    let written = File::create(&part).and_then(|mut file| {
        let value = write(&mut file)?;
        file.sync_all()?;
        fs::rename(&part, &path).map(|()| value)
    });
    written.inspect_err(|_| {
        // The incomplete file is useless. If it cannot be removed, nothing else changes.
        let _ = fs::remove_file(&part);
    })
}

/// The target of the links at `path`. It need not exist yet.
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
    use super::*;
    use std::io::Write as _;
    use std::os::unix::fs::symlink;

    fn text(file: &mut File) -> io::Result<()> {
        file.write_all(b"new")
    }

    #[test]
    fn links_stay_and_devices_are_written_to() {
        let folder = std::env::temp_dir().join(format!("orrery-whole-{}", std::process::id()));
        fs::create_dir_all(folder.join("there")).unwrap();
        for (target, link) in [("there/old", "a"), ("../b", "there/c"), ("/dev/null", "null")] {
            symlink(target, folder.join(link)).unwrap();
        }
        fs::write(folder.join("there/old"), "old").unwrap();
        for (link, file) in [("a", "there/old"), ("there/c", "b")] {
            write_atomically(&folder.join(link), text).unwrap();
            assert!(folder.join(link).is_symlink());
            assert_eq!(fs::read_to_string(folder.join(file)).unwrap(), "new");
        }
        write_atomically(&folder.join("null"), text).unwrap();
        assert!(folder.join("null").is_symlink());
        // A failure leaves only the old file.
        let failed = write_atomically(&folder.join("a"), |_| Err::<(), _>(io::Error::other("no")));
        assert!(failed.is_err());
        assert_eq!(fs::read_to_string(folder.join("there/old")).unwrap(), "new");
        assert_eq!(fs::read_dir(folder.join("there")).unwrap().count(), 2);
        symlink("circle", folder.join("circle")).unwrap();
        assert!(write_atomically(&folder.join("circle"), text).is_err());
        fs::remove_dir_all(folder).unwrap();
    }
}
