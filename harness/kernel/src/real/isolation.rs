//! Keeps the files that a client depends on out of the reach of the node's processes, which it judges.
//!
//! Both sides use one disk. Where the other side may write, a side sees only the real files below that disk, and changes nothing.

use std::collections::BTreeSet;
use std::io;
use std::iter::successors;

use crate::Errno;

/// By default, it restricts nothing. Each path also stands for all that is below it.
#[derive(Default)]
pub struct Isolation {
    /// Whether a process of the client makes the present call.
    pub is_client: bool,
    /// What the client sees without the node's changes.
    pub system: BTreeSet<String>,
    /// What the node sees without the client's changes.
    pub of_client: BTreeSet<String>,
    /// The client's temporary files in shared folders, which the node can only read.
    pub temporary: BTreeSet<String>,
}

fn covers(paths: &BTreeSet<String>, path: &str) -> bool {
    let mut upwards = successors(Some(path), |path| Some(path.rsplit_once('/')?.0));
    !paths.is_empty() && upwards.any(|above| paths.contains(above))
}

impl Isolation {
    /// Whether the caller sees only the real file at this path.
    pub(super) fn hides_changes(&self, path: &str) -> bool {
        covers(if self.is_client { &self.system } else { &self.of_client }, path)
    }

    fn belongs_to_client(&self, path: &str) -> bool {
        covers(&self.of_client, path) || covers(&self.temporary, path)
    }

    pub fn check_change(&self, path: &str) -> io::Result<()> {
        let is_denied =
            if self.is_client { covers(&self.system, path) } else { self.belongs_to_client(path) };
        if is_denied { Errno::Denied.fail() } else { Ok(()) }
    }

    /// A folder above a protected path keeps its name, or else the node could put another in its place.
    pub(super) fn check_removal(&self, path: &str) -> io::Result<()> {
        let start = format!("{path}/");
        let mut protected = self.system.iter().chain(&self.temporary);
        if !self.is_client && protected.any(|below| below.starts_with(&start)) {
            return Errno::Denied.fail();
        }
        self.check_change(path)
    }

    /// Whether the client is looking at something that the node may have put there.
    pub(super) fn distrusts(&self, path: &str) -> bool {
        self.is_client && !covers(&self.system, path) && !self.belongs_to_client(path)
    }

    /// A symbolic link of the node must not make the client write to its own files or descriptors.
    pub(super) fn check_link_target(&self, path: &str) -> io::Result<()> {
        if path == "/proc" || self.belongs_to_client(path) { Errno::Denied.fail() } else { Ok(()) }
    }
}
