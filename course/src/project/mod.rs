//! A project is a submission to an assignment with its own `build` or `command`. It keeps all its files.
//!
//! Uploads lose the modes and the times of files, so this module derives both from the names and the contents.

mod read;
mod write;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use crate::assignment::{HIDDEN, MANIFEST, TESTS};
use crate::build::Stamp;
use crate::files::{self, Files};
use crate::submission::FAILURES;
use crate::{Assignment, Language, Marker, Submission};

pub(crate) use read::{Keep, read_archive, read_folder};
pub(crate) use write::{prepare, write, write_for_build};

pub(crate) const MAKEFILES: [&str; 3] = ["GNUmakefile", "makefile", "Makefile"];
/// An empty file that keeps its folder in existence.
pub(crate) const PLACEHOLDER: &str = ".orrery-keep";
/// How a program of Linux begins.
pub(crate) const ELF: &[u8] = b"\x7fELF";

impl Assignment {
    /// Whether submissions have the layout of the course, and not that of a language.
    pub(crate) const fn takes_projects(&self) -> bool {
        self.build.is_some() || self.command.is_some()
    }

    /// The files of `tests/` that are no scenarios. The commands can use them.
    pub(crate) fn test_programs(&self) -> Files {
        let scenarios = self.named_scenarios();
        let mut files = Files::new();
        for (path, content) in &self.files {
            if path.starts_with(TESTS) && !scenarios.contains(path) {
                files.insert(path.clone(), content.clone());
            }
        }
        files
    }

    /// The paths that the commands expect at the top of a project.
    fn expected_paths(&self) -> BTreeSet<String> {
        let mut paths = BTreeSet::new();
        for word in self.build.iter().chain(&self.command).flat_map(|line| self.words_of(line)) {
            let implied: &[&str] = match word.as_str() {
                "ant" => &["build.xml"],
                "cargo" => &["Cargo.toml"],
                "cmake" => &["CMakeLists.txt"],
                "go" => &["go.mod"],
                "make" => &MAKEFILES,
                "mvn" => &["pom.xml"],
                "npm" => &["package.json"],
                _ => &[],
            };
            paths.extend(implied.iter().map(ToString::to_string));
            paths.insert(word);
        }
        if self.command.is_none() {
            paths.extend(Language::ALL.map(|language| language.main_file().into()));
        }
        paths
    }
}

/// Whether Orrery reads this file of a working folder, so that a submission must not supply it.
pub(crate) fn is_of_orrery(path: &str) -> bool {
    [MANIFEST, Marker::FILE, Stamp::FILE].contains(&path)
}

/// The projects among these files, each with its folder. Such a folder has a marker, or a file that the commands expect.
pub(crate) fn all_in(files: &Files, assignment: &Assignment) -> Vec<(String, Submission)> {
    let mut roots = best_folders(files, &[Marker::FILE.into()].into());
    if roots.is_empty() {
        roots = best_folders(files, &assignment.expected_paths());
    }
    let mut all: Vec<_> =
        roots.into_iter().map(|root| (root.into(), at(files, root, assignment))).collect();
    let is_marked = |(_, found): &(String, Submission)| {
        found.marker.as_ref().is_some_and(|marker| marker.assignment == assignment.name)
    };
    if all.iter().any(is_marked) {
        all.retain(is_marked);
    }
    all
}

/// The folders that are nearest to the top among those with one of the `names`, and that have the most of them.
fn best_folders<'f>(files: &'f Files, names: &BTreeSet<String>) -> Vec<&'f str> {
    let mut counts = BTreeMap::<&str, usize>::new();
    for path in files.keys() {
        for folder in names.iter().filter_map(|name| path.strip_suffix(name)) {
            if folder.is_empty() || folder.ends_with('/') {
                *counts.entry(folder).or_default() += 1;
            }
        }
    }
    let rank = |folder: &str| (folder.matches('/').count(), Reverse(counts[folder]));
    let best = counts.keys().copied().map(rank).min();
    counts.keys().copied().filter(|folder| Some(rank(folder)) == best).collect()
}

/// The project in the innermost folder that holds all files. A folder that the commands name, such as `src`, is part of it.
pub(crate) fn unwrapped(files: &Files, assignment: &Assignment) -> Submission {
    let expected = assignment.expected_paths();
    let mut paths: Vec<&str> = files.keys().map(String::as_str).collect();
    paths.retain(|path| {
        !files::has_extension(path, &["zip", "md", "pdf"])
            && !path.split('/').any(files::is_of_system)
    });
    let mut root = String::new();
    while let Some((name, _)) = paths.first().and_then(|path| path[root.len()..].split_once('/')) {
        let inner = format!("{root}{name}/");
        let is_named = expected.iter().any(|path| path.split(['/', '.']).next() == Some(name));
        if is_named || !paths.iter().all(|path| path.starts_with(&inner)) {
            break;
        }
        root = inner;
    }
    at(files, &root, assignment)
}

/// The project in `root`, without what the assignment has given, and without earlier builds and hand-ins.
pub(crate) fn at(files: &Files, root: &str, assignment: &Assignment) -> Submission {
    let mut files = files::below(files, root);
    Stamp::remove_products(&mut files);
    if files.contains_key(Marker::FILE) {
        files.retain(|path, _| !path.starts_with(FAILURES));
    }
    let given = assignment.public_files();
    files.retain(|path, _| {
        let is_given = given.contains_key(path)
            || (path.starts_with(HIDDEN) && assignment.files.contains_key(path));
        let is_hand_in = !path.contains('/') && files::has_extension(path, &["zip"]);
        let is_own = !is_given && !is_hand_in && !is_of_orrery(path);
        path == Marker::FILE || is_own
    });
    let mut submission = Submission::of(files);
    if assignment.build.is_some() && submission.build_command(assignment).is_some() {
        remove_stale(&mut submission.files);
    }
    submission
}

fn remove_stale(files: &mut Files) {
    let stale: Vec<_> =
        files.extract_if(.., |path, content| read::is_stale(path, content)).collect();
    for (folder, _) in stale.iter().filter_map(|(path, _)| path.rsplit_once('/')) {
        keep_folder(files, folder);
    }
}

/// Gives an empty folder a placeholder, because a Makefile or a program may write there.
fn keep_folder(files: &mut Files, folder: &str) {
    let prefix = format!("{folder}/");
    let next = files.range(prefix.clone()..).next();
    if !next.is_some_and(|(path, _)| path.starts_with(&prefix)) {
        files.insert(prefix + PLACEHOLDER, Vec::new());
    }
}

fn name_of(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}
