//! The same interface for systems other than Unix, where no process starts.

use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::time::Instant;

use crate::{Launch, Silence};

/// Removes a folder when it is dropped.
#[derive(Debug)]
pub struct Cleanup(PathBuf);

impl Cleanup {
    /// Takes responsibility for removing `folder`.
    ///
    /// # Errors
    ///
    /// Never returns an error on this system.
    pub fn of(folder: &Path) -> std::io::Result<Self> {
        Ok(Self(folder.into()))
    }
}

impl Drop for Cleanup {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

/// An isolated process. None exists on this system.
#[derive(Debug)]
pub struct Process(Infallible);

impl Process {
    /// Refuses to start a process.
    ///
    /// # Errors
    ///
    /// Always returns an error, which recommends WSL.
    pub fn start(_launch: &Launch) -> Result<Self, String> {
        Err("processes run only on Linux and macOS; on Windows, run Orrery in WSL".to_owned())
    }

    /// Sends a line.
    pub fn send(&mut self, _line: &str) {
        match self.0 {}
    }

    /// Returns the next line.
    ///
    /// # Errors
    ///
    /// Returns the reason why there is no line.
    pub fn receive(&mut self, _deadline: Instant) -> Result<String, Silence> {
        match self.0 {}
    }

    /// Whether standard output is buffered.
    pub fn has_output(&self) -> bool {
        match self.0 {}
    }

    /// Returns the new text on standard error.
    pub fn take_stderr(&mut self) -> String {
        match self.0 {}
    }

    /// Whether the process has exited with code 0.
    pub fn has_succeeded(&mut self) -> bool {
        match self.0 {}
    }

    /// Whether it was killed for its use of memory, CPU time or processes.
    pub fn has_exceeded_limit(&self) -> bool {
        match self.0 {}
    }

    /// The folder that the process may write in.
    pub fn folder(&self) -> PathBuf {
        match self.0 {}
    }

    /// Prepares the process for another run.
    pub fn reset(&mut self) {
        match self.0 {}
    }
}

/// Sleeps until the deadline.
#[expect(clippy::disallowed_methods, reason = "the deadline is in real time")]
pub fn wait_for_any(_processes: &mut [&mut Process], deadline: Instant) -> Vec<usize> {
    std::thread::sleep(deadline.saturating_duration_since(Instant::now()));
    Vec::new()
}

/// Whether this system enforces [`Launch::reads`].
pub fn restricts_reads() -> bool {
    false
}

/// Returns the isolation gaps of this system.
pub fn gaps() -> Vec<String> {
    vec!["everything (processes run only on Linux and macOS)".to_owned()]
}

/// Does nothing, because no process starts.
pub fn share(_folder: &Path) {}
