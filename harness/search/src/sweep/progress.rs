//! The progress file of a sweep: a header, and one line for each finished run, in the order of the seeds. Lines are
//! only appended, and each has its own checksum, so that no crash of the process loses a run that is in the file.

use std::fs::{File, OpenOptions, TryLockError};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::Path;

use orrery_run::files::lock_file;
use orrery_run::text::shell_path;
use orrery_run::verdict::PropertyResult;
use orrery_sim::Digest;
use serde::{Deserialize, Serialize};

use super::SweepHeader;
use super::outcome::FORMAT;
use super::program::ProgramFiles;
use super::properties::Run;

/// The first bytes of a progress file.
const MAGIC: &[u8] = b"{\"orrery_sweep\":";
/// The last key of a line: the checksum of everything before it.
const SUM: &str = ",\"sum\":\"";
/// The number of hexadecimal digits of a checksum.
const SUM_DIGITS: usize = 8;

/// Why a progress file cannot be used, and what to do about it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ProgressError(pub String);

impl ProgressError {
    pub(super) fn file(path: &Path, error: &io::Error) -> Self {
        Self(format!("cannot use {}: {error}", path.display()))
    }

    /// The error for a file that another process has locked.
    pub fn in_use(path: &Path) -> Self {
        Self(format!(
            "another process is writing to {}: wait for it to finish, or name another file",
            path.display()
        ))
    }
}

/// Whether a file begins like the progress file of a sweep.
pub fn is_progress(path: &Path) -> bool {
    // Opening a pipe would block.
    if !path.is_file() {
        return false;
    }
    let mut start = Vec::new();
    let file = File::open(path).map(|file| file.take(MAGIC.len() as u64));
    file.and_then(|mut file| file.read_to_end(&mut start)).is_ok() && start == MAGIC
}

/// A value as one line with its checksum.
pub(super) fn line<T: Serialize>(value: &T) -> io::Result<String> {
    let mut line = serde_json::to_string(value)?;
    line.truncate(line.len() - 1);
    let sum = checksum(&line);
    line.extend([SUM, &sum, "\"}\n"]);
    Ok(line)
}

/// The first line of a file: the header, and the files of the code under test if it has any.
pub(super) fn first_line(header: &SweepHeader, program: &ProgramFiles) -> io::Result<String> {
    #[derive(Serialize)]
    struct First<'a> {
        #[serde(flatten)]
        header: &'a SweepHeader,
        #[serde(skip_serializing_if = "ProgramFiles::is_empty")]
        program: &'a ProgramFiles,
    }
    line(&First { header, program })
}

/// The content of a line, if its checksum is right.
fn checked(line: &[u8]) -> Option<String> {
    let line = std::str::from_utf8(line).ok()?.strip_suffix("\"}\n")?;
    let (head, sum) = line.split_at_checked(line.len().checked_sub(SUM_DIGITS)?)?;
    let head = head.strip_suffix(SUM)?;
    (checksum(head) == sum).then(|| format!("{head}}}"))
}

fn checksum(text: &str) -> String {
    let digest = Digest::of(text).unwrap_or_default();
    format!("{:08x}", digest.bits() as u32)
}

/// Reads a progress file from its start. The file may still be growing.
pub(super) struct Reader {
    path: String,
    file: BufReader<File>,
    pub header: SweepHeader,
    /// The files of the code under test.
    pub program: ProgramFiles,
    /// The current line. Its end may not have been written yet.
    line: Vec<u8>,
    /// The properties of the last run read.
    properties: Vec<PropertyResult>,
    /// The number of runs read.
    pub runs: u64,
    /// The size of the complete lines read, in bytes.
    pub bytes: u64,
}

impl Reader {
    /// Opens a progress file. `None` if it is empty, or was cut off in its first line.
    pub(super) fn open(path: &Path) -> Result<Option<Self>, ProgressError> {
        let failed = |error: io::Error| ProgressError::file(path, &error);
        let mut file = BufReader::new(File::open(path).map_err(failed)?);
        let mut line = Vec::new();
        // A longer first line belongs to some other kind of file.
        let most = 1 << 24;
        file.by_ref().take(most).read_until(b'\n', &mut line).map_err(failed)?;
        let is_ours = line.iter().zip(MAGIC).all(|(byte, known)| byte == known);
        let Some(text) = checked(&line) else {
            let is_torn = is_ours && line.last() != Some(&b'\n');
            return if is_torn { Ok(None) } else { Err(no_progress(path)) };
        };
        let (header, program) = header(path, &text)?;
        let (path, bytes) = (path.display().to_string(), line.len() as u64);
        line.clear();
        Ok(Some(Self { path, file, header, program, line, properties: vec![], runs: 0, bytes }))
    }

    /// The next run; `None` if there are no more complete lines yet.
    pub(super) fn next(&mut self) -> Result<Option<Run>, ProgressError> {
        let failed =
            |error: io::Error| ProgressError(format!("cannot read {}: {error}", self.path));
        self.file.read_until(b'\n', &mut self.line).map_err(failed)?;
        if self.line.last() != Some(&b'\n') {
            return Ok(None);
        }
        let place = self.runs + 2;
        let Some(text) = checked(&self.line) else {
            // After a power failure, the last line may have the right length but the wrong content.
            let is_last = self.file.fill_buf().map_err(failed)?.is_empty();
            return if is_last { Ok(None) } else { Err(self.damaged(place)) };
        };
        let mut run: Run = serde_json::from_str(&text).map_err(|_| self.damaged(place))?;
        super::migrate::run(&mut run);
        let seed = self.header.shard.seed(&self.header.range(), self.runs);
        if run.outcome.seed != seed || !run.outcome.fits(&self.header) {
            return Err(self.damaged(place));
        }
        self.runs += 1;
        self.bytes += self.line.len() as u64;
        self.line.clear();
        run.update(&mut self.properties);
        Ok(Some(Run { properties: Some(self.properties.clone()), repeated: None, ..run }))
    }

    fn damaged(&self, line: u64) -> ProgressError {
        let path = &self.path;
        ProgressError(format!(
            "line {line} of {path} is damaged. The lines before it are intact: `head -n {} {path}` prints them, and a sweep \
             can continue from there",
            line - 1
        ))
    }
}

fn no_progress(path: &Path) -> ProgressError {
    ProgressError(format!(
        "{} is not a progress file of a sweep. `orrery sweep SCENARIO --seeds A..B --progress FILE` writes one if FILE does not \
         exist",
        path.display()
    ))
}

fn header(path: &Path, text: &str) -> Result<(SweepHeader, ProgramFiles), ProgressError> {
    #[derive(Deserialize)]
    struct Version {
        orrery_sweep: u32,
        engine: String,
        #[serde(default)]
        program: ProgramFiles,
    }
    let version: Version = serde_json::from_str(text).map_err(|_| no_progress(path))?;
    if version.orrery_sweep != FORMAT {
        return Err(ProgressError(format!(
            "{} has format {}, and this release reads format {FORMAT}: use the release {} that wrote it, or start over with \
             another file",
            path.display(),
            version.orrery_sweep,
            version.engine
        )));
    }
    let header = serde_json::from_str(text).and_then(|mut keys: serde_json::Map<_, _>| {
        keys.remove("program");
        serde_json::from_value(keys.into())
    });
    Ok((header.map_err(|_| no_progress(path))?, version.program))
}

/// Appends runs to a progress file. While it exists, no other process can do so.
pub(super) struct Writer {
    path: String,
    file: File,
}

impl Writer {
    /// Opens the progress file of `header`, or creates it. Passes the runs that it contains to `add`. The first run that
    /// `is_outdated` and all later ones are removed, so that the sweep repeats them.
    pub(super) fn open(
        path: &Path,
        header: &SweepHeader,
        program: &ProgramFiles,
        is_outdated: &dyn Fn(&Run) -> bool,
        add: &mut dyn FnMut(Run),
    ) -> Result<Self, ProgressError> {
        let failed = |error: io::Error| ProgressError::file(path, &error);
        #[expect(
            clippy::disallowed_methods,
            reason = "lines are appended, and each has a checksum"
        )]
        let mut options = OpenOptions::new();
        let mut file = options.read(true).append(true).create(true).open(path).map_err(failed)?;
        let begin = |file: &mut File| {
            first_line(header, program)
                .and_then(|line| file.write_all(line.as_bytes()))
                .map_err(failed)
        };
        // A device or a pipe contains no runs from which to continue.
        if !file.metadata().map_err(failed)?.is_file() {
            begin(&mut file)?;
            return Ok(Self { path: path.display().to_string(), file });
        }
        if !lock_file(&file) {
            return Err(ProgressError::in_use(path));
        }
        match Reader::open(path)? {
            None => {
                file.set_len(0).map_err(failed)?;
                begin(&mut file)?;
            }
            Some(mut reader) => {
                if reader.header.what == header.what
                    && let Some(name) = program.changed_since(&reader.program)
                {
                    return Err(ProgressError(format!(
                        "{} has runs of another version of the program: {name} has changed. Name another file, or remove it to start over",
                        path.display()
                    )));
                }
                if let Some(problem) = other_sweep(path, &reader.header, header) {
                    return Err(problem);
                }
                let mut kept = reader.bytes;
                while let Some(run) = reader.next()?
                    && !is_outdated(&run)
                {
                    add(run);
                    kept = reader.bytes;
                }
                // This also removes an incomplete last line, which the process was writing when it ended.
                file.set_len(kept).map_err(failed)?;
            }
        }
        Ok(Self { path: path.display().to_string(), file })
    }

    /// Appends complete lines.
    pub(super) fn append(&mut self, lines: &str) -> Result<(), ProgressError> {
        let written = self.file.write_all(lines.as_bytes());
        written.map_err(|error| {
            ProgressError(format!(
                "cannot write {}: {error}. The runs in it are kept: the same command continues after them",
                self.path
            ))
        })
    }
}

/// Why a sweep cannot continue with the file of another sweep.
fn other_sweep(path: &Path, there: &SweepHeader, wanted: &SweepHeader) -> Option<ProgressError> {
    let file = path.display();
    let go_on = format!("`{} --progress {}`", there.command("orrery"), shell_path(path));
    let [from, to] = there.seeds;
    let reason = there.differs_from(wanted);
    Some(ProgressError(if let Some(reason) = reason {
        let way = if there.engine == wanted.engine && there.what != wanted.what {
            format!("or continue it with {go_on}")
        } else {
            String::from("or remove it to start over")
        };
        format!("{file} {reason}. Name another file, {way}")
    } else if there.seeds != wanted.seeds {
        format!(
            "{file} covers the seeds {from}..{to}. Continue it with {go_on}; sweep others into a file of their own, and \
             `orrery merge` both"
        )
    } else if there.shard != wanted.shard {
        format!(
            "{file} holds shard {}, not {}: each shard needs its own file",
            there.shard, wanted.shard
        )
    } else {
        return None;
    }))
}

/// Whether a process currently appends to the file.
pub(super) fn is_written(path: &Path) -> bool {
    let file = File::open(path);
    cfg!(unix)
        && file.is_ok_and(|file| matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)))
}
