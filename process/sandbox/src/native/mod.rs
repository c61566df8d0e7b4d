//! What processes have in common on Unix and on Windows.

pub(crate) mod environment;
pub(crate) mod folder;
mod lines;
mod process;
pub(crate) mod sampling;

use std::hash::{BuildHasher, RandomState};

pub use process::{Process, wait_for_any};

#[cfg(unix)]
use crate::unix as system;
#[cfg(windows)]
use crate::windows as system;

/// A size in the largest unit that divides it.
pub(crate) fn size(bytes: u64) -> String {
    let (factor, unit) = [(1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB")]
        .into_iter()
        .find(|&(factor, _)| bytes.is_multiple_of(factor))
        .unwrap_or((1, "bytes"));
    format!("{} {unit}", bytes / factor)
}

/// A number that differs from call to call, and between programs.
pub(crate) fn random() -> u64 {
    RandomState::new().hash_one(())
}
