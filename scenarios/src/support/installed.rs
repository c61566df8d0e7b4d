//! The files that a package installs beside the program: the site and the solutions.
//!
//! The site is not part of the program, so `cargo build` needs neither Node.js nor a WebAssembly target. Nor are the solutions, so the
//! package for students has the same program, and only lacks that file.

use std::path::{Path, PathBuf};
use std::{env, fs};

/// Where `packaging/build` puts these files, below an archive's folder or the prefix of an installed wheel.
const FOLDER: &str = "share/orrery";

/// The folder with these files.
///
/// # Errors
/// If the program is not in its package. The message says what to do.
pub fn installed_folder() -> Result<PathBuf, String> {
    let program = env::current_exe().and_then(fs::canonicalize).unwrap_or_default();
    folder_of(&program).ok_or_else(|| {
        format!(
            "there is no folder {FOLDER} beside the program.\n\
             If uv or pipx installed it, type `orrery-lab` in place of `orrery`.\n\
             If it is from an archive, keep the folder `share` beside it."
        )
    })
}

fn folder_of(program: &Path) -> Option<PathBuf> {
    // On Windows, `pip install --user` puts programs one folder deeper.
    let prefixes = program.ancestors().skip(1).take(if cfg!(windows) { 3 } else { 2 });
    // uv can link to an unpacked wheel in its cache. There, `data` is beside the program's folder.
    let mut folders =
        prefixes.flat_map(|prefix| [prefix.join(FOLDER), prefix.join("data").join(FOLDER)]);
    // Every package has the site. An uninstalled one can leave empty folders behind.
    folders.find(|folder| folder.join("site/index.html").is_file())
}
