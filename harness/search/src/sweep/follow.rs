//! Follows a sweep in another process by its progress file.

use std::path::{Path, PathBuf};

use super::SweepHeader;
use super::progress::{self, ProgressError, Reader};
use super::report::{SweepReport, Totals};

/// Reads the progress file of a sweep that may still be running, and adds up its runs.
pub struct Follower {
    path: PathBuf,
    reader: Reader,
    totals: Totals,
}

impl Follower {
    /// Opens a progress file. At most `shown` failures are described.
    ///
    /// # Errors
    /// If the file is not a progress file.
    pub fn open(path: &Path, shown: usize) -> Result<Self, ProgressError> {
        let reader = Reader::open(path)?.ok_or_else(|| {
            ProgressError(format!("{} is empty: its sweep has not begun yet", path.display()))
        })?;
        let totals = Totals::new(&reader.header, shown);
        Ok(Self { path: path.into(), reader, totals })
    }

    /// Reads up to `most` more runs. Returns how many were new.
    ///
    /// # Errors
    /// If the file is damaged.
    pub fn read(&mut self, most: u64) -> Result<u64, ProgressError> {
        let mut new = 0;
        while new < most
            && let Some(outcome) = self.reader.next()?
        {
            self.totals.add(&self.reader.header, outcome);
            new += 1;
        }
        Ok(new)
    }

    /// The header of the sweep.
    pub const fn header(&self) -> &SweepHeader {
        &self.reader.header
    }

    /// The report on the runs so far, without statistics and without problems of the sweep as a whole.
    pub const fn report(&self) -> &SweepReport {
        self.totals.so_far()
    }

    /// The number of runs read so far.
    pub const fn runs(&self) -> u64 {
        self.totals.runs()
    }

    /// Whether a process is currently adding runs, as far as the system can tell.
    pub fn is_running(&self) -> bool {
        progress::is_written(&self.path)
    }
}
