//! Writes a project so that it builds and starts. Uploads lose modes and times, so these follow from names and contents.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use super::{ELF, MAKEFILES, name_of};
use crate::files::{self, Files};
use crate::{Assignment, Error};

/// The time of all sources in a build: the start of 2020. Jars cannot store a time before 1980.
const SOURCE_TIME: Duration = Duration::from_hours(438_288);

fn is_program(path: &str, content: &[u8]) -> bool {
    let name = name_of(path);
    // A shell also runs a script without `#!`. `Makefile` and `README` are none.
    let is_command =
        !name.contains('.') && !name.ends_with("file") && name.contains(char::is_lowercase);
    is_command
        || files::has_extension(name, &["sh"])
        || content.starts_with(b"#!")
        || content.starts_with(ELF)
}

/// Adds the lecturer's programs, and removes from scripts and Makefiles what an editor on Windows has added.
pub(crate) fn prepare(files: &mut Files, assignment: &Assignment) {
    for (given, content) in assignment.test_programs() {
        files.retain(|path, _| {
            !Path::new(path).starts_with(&given) && !Path::new(&given).starts_with(path)
        });
        files.insert(given, content);
    }
    for (path, content) in files {
        let is_binary = content.contains(&0);
        if is_binary {
            continue;
        }
        let bare = files::without_mark(content);
        if is_program(path, &bare) || MAKEFILES.contains(&name_of(path)) {
            *content = files::with_line_feeds(&bare);
        }
    }
}

/// Writes the files that differ from those in `root`, and makes the programs executable. A student's own links stay.
pub(crate) fn write(root: &Path, files: &Files) -> Result<(), Error> {
    for (name, content) in files {
        let path = root.join(name);
        if path.ancestors().take_while(|it| *it != root).any(Path::is_symlink) {
            continue;
        }
        if !fs::read(&path).is_ok_and(|old| old == *content) {
            files::write_file(&path, content)?;
        }
        if is_program(name, content) {
            files::make_executable(&path);
        }
    }
    Ok(())
}

/// Writes the files into a new folder, for the owner of its parent.
pub(crate) fn write_for_build(root: &Path, files: &Files) -> Result<(), Error> {
    let failed = |error| Error::io("write", root, &error);
    fs::create_dir(root).map_err(failed)?;
    write(root, files)?;
    set_times(root, files).map_err(failed)?;
    #[cfg(unix)]
    {
        use std::os::unix::fs::{MetadataExt, lchown};
        let owner = root.join("..").metadata().map_err(failed)?;
        let inner = files.keys().flat_map(|path| Path::new(path).ancestors());
        for path in inner.chain([Path::new("")]) {
            lchown(root.join(path), Some(owner.uid()), Some(owner.gid())).map_err(failed)?;
        }
    }
    Ok(())
}

/// What could be a product, such as a jar or the copy of a script, is older than the sources. So a tool that compares times renews it.
#[expect(clippy::disallowed_methods, reason = "it changes no content")]
fn set_times(root: &Path, files: &Files) -> io::Result<()> {
    for (path, content) in files {
        let mut time = UNIX_EPOCH + SOURCE_TIME;
        if content.contains(&0) || (is_program(path, content) && !name_of(path).contains('.')) {
            time -= Duration::from_hours(1);
        }
        File::options().write(true).open(root.join(path))?.set_modified(time)?;
    }
    Ok(())
}
