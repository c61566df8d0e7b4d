//! The file from which an interrupted hunt continues.

use std::fs;
use std::io::{self, ErrorKind, Write as _};
use std::path::Path;
use std::time::Duration;

use orrery_run::files::{NewFiles, lock_file, write_atomically};
use orrery_scenarios::Token;
use orrery_search::hunt::Coverage;
use orrery_search::sweep::ProgramFiles;
use orrery_search::sweep::{ProgressError, Shard};
use same_file::Handle;
use serde::{Deserialize, Serialize};

use super::{SearchSpace, report};
use crate::args::Hunt;
use crate::fingerprint::{self, Fingerprint};
use crate::output::Output;
use crate::output_files::cannot_write;
use crate::{Cli, CliError};

const FORMAT: u32 = 1;
/// The number of worlds whose programs the file knows.
const WORLDS: u64 = 64;
/// The time between two writes.
const INTERVAL: Duration = Duration::from_secs(2);

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    orrery_hunt: u32,
    /// Everything that decides the campaigns, except for the limits.
    hunt: Vec<String>,
    /// The files of the user's code, if the hunt runs any.
    #[serde(default, skip_serializing_if = "ProgramFiles::is_empty")]
    program: ProgramFiles,
    coverage: Coverage,
}

/// The progress of a hunt, and its file if it has one.
pub(super) struct Progress<'a> {
    path: Option<&'a Path>,
    file: File,
    /// The open file at `path`. Its lock keeps other hunts away.
    locked: Option<fs::File>,
    saved_at: Duration,
}

impl<'a> Progress<'a> {
    pub(super) fn open(
        cli: &Cli,
        space: &SearchSpace,
        arguments: &'a Hunt,
        shard: Shard,
    ) -> Result<Self, CliError> {
        let which = &arguments.which;
        let set = which.shorthands.and(&which.set);
        let tokens = space
            .worlds
            .scenarios()
            .map(|scenario| Token::of(scenario, space.seed, &set, &which.bugs));
        let mut hunt: Vec<String> = tokens.map(|token| token.to_string()).collect();
        hunt.extend(arguments.vary.iter().map(ToString::to_string));
        hunt.extend(arguments.method.iter().map(|method| format!("method {}", method.word())));
        hunt.extend(arguments.find.iter().map(|text| format!("find {text}")));
        hunt.push(format!("shard {}/{}", shard.number(), shard.count()));
        let path = arguments.progress.as_deref();
        // `--vary` can give the worlds different programs.
        let worlds = (0..WORLDS).filter_map(|seed| space.worlds.draw(seed).ok());
        let Fingerprint { files: program, may_have_changed } = match path {
            Some(path) => fingerprint::of(cli, &space.subject, worlds, path)?,
            None => Fingerprint::default(),
        };
        let mut file = File { orrery_hunt: FORMAT, hunt, program, coverage: Coverage::default() };
        let mut reserved = NewFiles::default();
        let locked = path.map(|path| lock(path, &mut reserved)).transpose()?.flatten();
        if let Some(path) =
            path.filter(|path| path.metadata().is_ok_and(|metadata| 0 < metadata.len()))
        {
            let refuse =
                |why: &str| CliError::Input(format!("{} {why}. Name another file", path.display()));
            let text =
                fs::read(path).map_err(|error| refuse(&format!("cannot be read: {error}")))?;
            let saved = serde_json::from_slice::<File>(&text)
                .ok()
                .filter(|file| file.orrery_hunt == FORMAT);
            let saved = saved.ok_or_else(|| refuse("is not the progress file of a hunt"))?;
            if !is_same_hunt(cli, &saved.hunt, &file.hunt) {
                return Err(refuse(
                    "belongs to a hunt with other scenarios, settings, seed or shard",
                ));
            }
            if let Some(name) = file.program.changed_since(&saved.program) {
                return Err(refuse(&format!(
                    "belongs to a hunt in another version of the program: {name} has changed"
                )));
            }
            if may_have_changed {
                fingerprint::explain_repetition(path);
            } else {
                if !arguments.json && !arguments.quiet {
                    let extent = report::extent(&saved.coverage);
                    Output::aside(&format!("{} has {extent}", path.display()));
                }
                file.coverage = saved.coverage;
            }
            // The outputs of the hunt's first part must not count as new files in its third.
            file.program = saved.program;
        }
        let mut progress = Self { path, file, locked, saved_at: Duration::ZERO };
        // A file that cannot be written is reported before the search.
        progress.write()?;
        reserved.keep();
        Ok(progress)
    }

    pub(super) fn coverage(&self) -> Coverage {
        self.file.coverage.clone()
    }

    pub(super) fn save_now_and_then(
        &mut self,
        coverage: &Coverage,
        now: Duration,
    ) -> Result<(), CliError> {
        if self.path.is_none() || now < self.saved_at + INTERVAL {
            return Ok(());
        }
        self.saved_at = now;
        self.save(coverage)
    }

    pub(super) fn save(&mut self, coverage: &Coverage) -> Result<(), CliError> {
        self.file.coverage.clone_from(coverage);
        self.write()
    }

    fn write(&mut self) -> Result<(), CliError> {
        let Some(path) = self.path else { return Ok(()) };
        let written = write_atomically(path, |file| {
            file.write_all(&serde_json::to_vec(&self.file)?)?;
            // The new file is locked before it gets the name of the old one, whose lock is still held.
            let is_locked = self.locked.is_some() && lock_file(file);
            is_locked.then(|| file.try_clone()).transpose()
        });
        self.locked = written.map_err(|error| cannot_write(path, error))?;
        Ok(())
    }
}

/// Whether two descriptions mean the same hunt. The tokens in the `saved` one may be of an earlier release.
fn is_same_hunt(cli: &Cli, saved: &[String], today: &[String]) -> bool {
    let is_same = |(saved, today): (&String, &String)| match (saved.parse::<Token>(), today.parse())
    {
        (Ok(saved), Ok(today)) => saved.names_run_of(&today, &cli.catalogue),
        _ => saved == today,
    };
    saved.len() == today.len() && saved.iter().zip(today).all(is_same)
}

/// Opens and locks the file, which is `reserved` if it is new. A device or a pipe needs no lock.
fn lock(path: &Path, reserved: &mut NewFiles) -> Result<Option<fs::File>, CliError> {
    let failed = |error: io::Error| cannot_write(path, error);
    let Some(target) = orrery_run::files::check_writable(path).map_err(failed)? else {
        return Ok(None);
    };
    match reserved.reserve(&target) {
        Err(error) if error.kind() != ErrorKind::AlreadyExists => return Err(failed(error)),
        Ok(()) | Err(_) => {}
    }
    let file = fs::File::open(&target).map_err(failed)?;
    // Another hunt may have replaced the file since it was opened, and then holds the lock of the new one.
    let is_current = || Ok(Handle::from_file(file.try_clone()?)? == Handle::from_path(&target)?);
    if lock_file(&file) && is_current().map_err(failed)? {
        return Ok(Some(file));
    }
    // Even if we have created the file, it is now that of the other hunt.
    std::mem::take(reserved).keep();
    Err(ProgressError::in_use(path).into())
}
