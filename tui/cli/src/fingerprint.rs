//! Identifies the user's code and data, so that a progress file never mixes runs of two versions of them.
//!
//! Every file in a program's folder counts, so no language and no way to name a file needs a rule of its own. Whether the
//! program also reads other files is found out by a run in which it cannot.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use orrery_harness::Subject;
use orrery_run::protocol::host::Sources;
use orrery_run::spec::{Case, RunOptions};
use orrery_run::support::digest_of_bytes;
use orrery_scenarios::{Scenario, read_text};
use orrery_search::sweep::ProgramFiles;
use same_file::Handle;

use super::file_kind::FileKind;
use super::output::Output;
use super::{Cli, CliError};

/// A folder with more files or bytes is not that of one program, but one such as `/tmp` or `target/debug`. It is left out.
const MAX_FILES: usize = 2_000;
const MAX_BYTES: u64 = 256 << 20;
/// These folders only repeat what other files have.
const SKIPPED: [&str; 2] = [".git", "__pycache__"];
/// How the progress files of sweeps and of hunts begin.
const PROGRESS: &[u8] = b"{\"orrery_";

/// What is known about the code that a search runs.
#[derive(Default)]
pub(super) struct Fingerprint {
    pub files: ProgramFiles,
    /// Whether the code depends on other files too, so that the runs in the progress file may be outdated.
    pub may_have_changed: bool,
}

/// The fingerprint of the code that `cases` run, for the file `progress`. A protocol that comes with Orrery has no files:
/// its revision identifies it on every platform.
pub(super) fn of(
    cli: &Cli,
    subject: &Subject,
    cases: impl IntoIterator<Item = Case>,
    progress: &Path,
) -> Result<Fingerprint, CliError> {
    let mut files = Files::new(progress);
    let mut may_have_changed = false;
    if cli.added.contains(&subject.name()) {
        let own = std::env::current_exe().and_then(File::open).and_then(digest_of_bytes);
        let own = own.map_err(|error| {
            CliError::Input(format!("`--progress` must read this program's own file: {error}"))
        })?;
        files.add_digest("the program".into(), own);
    }
    if subject.runs_programs() {
        let is_resumed = progress.metadata().is_ok_and(|metadata| metadata.len() > 0);
        let mut seen = BTreeSet::new();
        let versions = cases.into_iter().flat_map(|case| case.upgraded().into_iter().chain([case]));
        for case in versions.filter(|case| seen.insert(case.parameters.to_string())) {
            let definition =
                subject.definition().with(&case.parameters).map_err(CliError::Input)?;
            let Some(host) = definition.host() else { continue };
            let sources = host.sources(&case).map_err(CliError::Input)?;
            let known = files.add_sources(&sources);
            if !is_resumed || may_have_changed {
                continue;
            }
            let mut confined = case.clone();
            may_have_changed = if host.confine(&mut confined, &known) {
                !have_same_run(subject, &case, &confined)
            } else {
                sources.folders.iter().any(|folder| !known.contains(folder))
            };
        }
    }
    Ok(Fingerprint { files: files.finish(), may_have_changed })
}

/// Says why the runs in a progress file are made again.
pub(super) fn explain_repetition(progress: &Path) {
    Output::aside(&format!(
        "the runs in {} are made again, because the program needs files that may have changed. To resume it, keep it in \
         a small folder with all that it reads, or list the other files in the parameter `readable`",
        progress.display()
    ));
}

fn have_same_run(subject: &Subject, one: &Case, other: &Case) -> bool {
    let run = |case| subject.run(case, &RunOptions::default());
    match (run(one), run(other)) {
        (Ok(one), Ok(other)) => one.digest == other.digest && one.verdict == other.verdict,
        _ => false,
    }
}

/// Collects the digests of files. Their names do not depend on the place of the program, so that copies on several
/// machines agree.
struct Files {
    /// The contents under each name. Two folders can have files of the same name. An output has none.
    digests: BTreeMap<String, BTreeSet<u128>>,
    /// The files that this command writes to.
    outputs: Vec<Handle>,
    /// The folder with the logs and the report of a job of Slurm, whose progress files have names such as `3.sweep`.
    job_folder: Option<Handle>,
}

impl Files {
    fn new(progress: &Path) -> Self {
        let mut outputs = vec![Handle::stdout(), Handle::stderr()];
        // Opening a pipe would block.
        if progress.is_file() {
            outputs.push(Handle::from_path(progress));
        }
        let stem = progress.file_stem().unwrap_or_default().to_string_lossy();
        let job_folder = match progress.parent() {
            Some(folder) if stem.parse::<u64>().is_ok() => Handle::from_path(folder).ok(),
            _ => None,
        };
        let outputs = outputs.into_iter().flatten().collect();
        Self { digests: BTreeMap::new(), outputs, job_folder }
    }

    /// Adds the files of some programs. Returns the files and folders that are now known.
    fn add_sources(&mut self, sources: &Sources) -> Vec<PathBuf> {
        let mut known = Vec::new();
        for digest in &sources.modules {
            self.add_digest("the module".into(), *digest);
        }
        for folder in &sources.folders {
            let Some(paths) = files_below(folder, self.job_folder.as_ref()) else { continue };
            for path in paths.iter().filter(|path| !is_of_orrery(path)) {
                self.add_file(path, path.strip_prefix(folder).unwrap_or(path));
            }
            known.push(folder.clone());
        }
        for path in &sources.files {
            self.add_file(path, Path::new(path.file_name().unwrap_or_default()));
            known.push(path.clone());
        }
        known
    }

    fn add_file(&mut self, path: &Path, name: &Path) {
        let name = name.to_string_lossy().replace(std::path::MAIN_SEPARATOR, "/");
        if self.is_output(path) {
            self.digests.entry(name).or_default();
        } else if let Ok(digest) = File::open(path).and_then(digest_of_bytes) {
            self.add_digest(name, digest);
        }
    }

    fn add_digest(&mut self, name: String, digest: u128) {
        self.digests.entry(name).or_default().insert(digest);
    }

    /// Whether a file takes what this search writes. In `orrery sweep .. | tee sweep.log`, only its name shows that, and
    /// that it is still empty.
    fn is_output(&self, path: &Path) -> bool {
        let is_empty_log =
            has_ending(path, &["log", "out"]) && path.metadata().is_ok_and(|it| it.len() == 0);
        is_empty_log || Handle::from_path(path).is_ok_and(|file| self.outputs.contains(&file))
    }

    fn finish(self) -> ProgramFiles {
        let mut files = ProgramFiles::default();
        for (name, digests) in self.digests {
            let sum = digests.into_iter().reduce(u128::wrapping_add);
            files.0.insert(name, sum.map(|sum| format!("{sum:032x}")));
        }
        files
    }
}

/// All files in a folder and below it, unless they are too many or too large.
fn files_below(folder: &Path, job_folder: Option<&Handle>) -> Option<Vec<PathBuf>> {
    let is_skipped = |path: &Path| {
        let is_of_job = Handle::from_path(path).is_ok_and(|it| Some(&it) == job_folder);
        is_of_job || SKIPPED.iter().any(|name| path.ends_with(name))
    };
    let mut files = Vec::new();
    let mut bytes = 0;
    let mut entries = 0;
    let mut folders = vec![folder.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            let path = entry.path();
            let Ok(metadata) = path.metadata() else { continue };
            if metadata.is_file() {
                bytes += metadata.len();
                files.push(path);
            } else if metadata.is_dir() && !is_skipped(&path) {
                folders.push(path);
            }
            entries += 1;
            if entries > MAX_FILES || bytes > MAX_BYTES {
                return None;
            }
        }
    }
    Some(files)
}

/// Whether a file is Orrery's and not the program's. Users write such files between two parts of a search, for example by
/// shrinking its first failure. The scenario of the search has a fingerprint of its own.
fn is_of_orrery(path: &Path) -> bool {
    if has_ending(path, &["toml"]) {
        let name = path.to_string_lossy();
        let is_scenario =
            read_text(path).is_ok_and(|text| Scenario::from_text(&name, &text).is_ok());
        return is_scenario || FileKind::Plan.is_at(path);
    }
    if has_ending(path, &["svg", "html"]) {
        return FileKind::Export.is_at(path);
    }
    is_progress(path).unwrap_or(false)
        || FileKind::History.is_at(path)
        || FileKind::Recording.is_at(path)
}

fn is_progress(path: &Path) -> io::Result<bool> {
    let mut start = [0; PROGRESS.len()];
    File::open(path)?.read_exact(&mut start)?;
    Ok(start == PROGRESS)
}

fn has_ending(path: &Path, endings: &[&str]) -> bool {
    path.extension().is_some_and(|ending| endings.iter().any(|known| ending == *known))
}

#[cfg(all(test, feature = "builtin"))]
mod tests {
    use super::{Cli, File, Path, digest_of_bytes, of};

    #[test]
    fn an_added_protocol_is_known_by_the_executable() {
        let cli = Cli::builtin();
        let raft = cli.registry.get("raft").unwrap().clone();
        let progress = Path::new("none.sweep");
        assert!(of(&cli, &raft, [], progress).unwrap().files.is_empty());
        let own = std::env::current_exe().and_then(File::open).and_then(digest_of_bytes).unwrap();
        let files = of(&cli.with(raft.clone()), &raft, [], progress).unwrap().files;
        assert_eq!(files.0["the program"], Some(format!("{own:032x}")));
    }
}
