//! The paths that a process may read, if its reads are restricted.
//!
//! Landlock rules can only allow access. A folder that contains a forbidden path is therefore
//! replaced by its other entries.

use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};

use super::enclosure::Enclosure;
use super::program;
use crate::Reads;
use crate::native::environment::Environment;

/// Installed software, and facts about the hardware.
const SYSTEM: &[&str] = &[
    "/bin",
    "/lib",
    "/lib64",
    "/usr/bin",
    "/usr/include",
    "/usr/lib",
    "/usr/lib64",
    "/usr/libexec",
    "/usr/share",
    "/usr/local/lib",
    "/nix/store",
    "/home/linuxbrew/.linuxbrew/Cellar",
    "/proc/cpuinfo",
    "/proc/meminfo",
    "/sys/devices/system/cpu",
];

/// The name prefixes of readable entries in `/etc`. Other entries may hold secrets.
const SETTINGS: &[&str] =
    &["crypto-policies", "java", "ld.so", "locale", "localtime", "nsswitch", "passwd", "python"];

const TOOLS: &[&str] = &["python3", "java", "javac", "go", "rustc", "cc"];

/// The software in a prefix such as `~/.local`, or in the root of a version manager.
const PARTS: &[&str] = &[
    "bin",
    "installs",
    "lib",
    "lib64",
    "libexec",
    "plugins",
    "pyenv.d",
    "pyvenv.cfg",
    "shims",
    "version",
    "versions",
];

/// A prefix with one of these belongs to a JDK or to Go as a whole.
const MARKERS: &[&str] = &["lib/jrt-fs.jar", "pkg/tool"];

pub(super) fn of(reads: &Reads, environment: &Environment, enclosure: &Enclosure) -> Vec<PathBuf> {
    let mut never = reads.never.clone();
    // The temporary folder contains the folders of other processes. The executable may embed tests
    // and solutions.
    never.push(std::env::temp_dir());
    never.extend(std::env::current_exe());
    let never = resolved(&never);

    let mut readable = reads.only.clone();
    readable.push(enclosure.folder.files());
    for path in resolved(&software(environment)) {
        add_without(path, &never, &mut readable);
    }
    readable
}

/// The system's software, and that of the prefixes in which these `programs` are installed. Some paths may not exist.
#[doc(hidden)]
pub fn software_with(programs: &[PathBuf]) -> Vec<PathBuf> {
    let mut paths: Vec<_> = SYSTEM.iter().map(PathBuf::from).collect();
    paths.extend(entries(Path::new("/etc")).filter(|path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        SETTINGS.iter().any(|start| name.starts_with(start))
    }));
    for prefix in programs.iter().filter_map(|program| program.parent()?.parent()) {
        if MARKERS.iter().any(|marker| prefix.join(marker).exists()) {
            paths.push(prefix.to_owned());
        } else {
            paths.extend(PARTS.iter().map(|part| prefix.join(part)));
        }
    }
    paths.extend_from_slice(programs);
    paths
}

fn software(environment: &Environment) -> Vec<PathBuf> {
    let mut tools: Vec<_> =
        TOOLS.iter().filter_map(|name| program::locate(name, environment)).collect();
    tools.extend(resolved(&tools));
    let mut paths = software_with(&tools);
    let variable = |name| environment.get(OsStr::new(name)).map(PathBuf::from);
    paths.extend(variable("RUSTUP_HOME").or_else(|| Some(variable("HOME")?.join(".rustup"))));
    paths.extend(variable("HOME").map(|home| home.join(".tool-versions")));
    paths
}

/// The paths that exist, each once, without symbolic links.
fn resolved(paths: &[PathBuf]) -> Vec<PathBuf> {
    let mut paths: Vec<_> = paths.iter().filter_map(|path| path.canonicalize().ok()).collect();
    paths.sort();
    paths.dedup();
    paths
}

fn add_without(path: PathBuf, never: &[PathBuf], readable: &mut Vec<PathBuf>) {
    if !never.iter().any(|forbidden| forbidden.starts_with(&path)) {
        readable.push(path);
    } else if !never.contains(&path) {
        // A rule for a link would allow its target.
        for entry in entries(&path).filter(|entry| !entry.is_symlink()) {
            add_without(entry, never, readable);
        }
    }
}

fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path())
}
