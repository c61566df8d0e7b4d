//! The bug of okaywal 0.3.1, without Orrery. The test asserts what the library does, and says what would be right.
#![cfg(target_os = "linux")]

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use okaywal::{Configuration, LogVoid};

fn open_and_close(folder: &Path) -> io::Result<()> {
    Configuration::default_for(folder).open(LogVoid)?.shutdown()
}

/// A new log with one committed entry.
fn log_with_an_entry(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    if folder.exists() {
        fs::remove_dir_all(&folder).unwrap();
    }
    let log = Configuration::default_for(&folder).open(LogVoid).unwrap();
    let mut entry = log.begin_entry().unwrap();
    entry.write_chunk(b"committed").unwrap();
    entry.commit().unwrap();
    log.shutdown().unwrap();
    folder
}

#[test]
fn a_log_opens_again() {
    open_and_close(&log_with_an_entry("whole")).unwrap();
}

/// The library creates a segment, fills it with zeroes, and only then writes its header. A crash in between leaves an empty file, or
/// one of zeroes. The log should ignore such a segment, because it has no entry.
#[test]
fn a_segment_without_its_header_hides_committed_entries() {
    for (length, message) in [(0, "failed to fill"), (1 << 20, "magic code")] {
        let folder = log_with_an_entry("interrupted");
        fs::write(folder.join("wal-2"), vec![0; length]).unwrap();
        let error = open_and_close(&folder).unwrap_err();
        assert!(error.to_string().contains(message), "{error}");
    }
}
