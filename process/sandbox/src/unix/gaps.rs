//! Detects isolation gaps by trying forbidden operations under the restrictions of a process.

#![expect(clippy::disallowed_methods, reason = "it tries whether a temporary file can be written")]

use std::os::unix::net::UnixDatagram;
use std::sync::LazyLock;
use std::{fs, io};

use rustix::fs::{Mode, OFlags, open};
use rustix::io::Errno;
use rustix::process::{getuid, setpgid, test_kill_process};

use super::enclosure::Enclosure;
use super::{census, spawn};

/// Returns the isolation gaps of this system, such as "the network (needs Linux with seccomp)".
///
/// The list is empty if everything is isolated. Only the first call measures.
pub fn gaps() -> Vec<String> {
    static GAPS: LazyLock<Vec<String>> = LazyLock::new(|| {
        measure().unwrap_or_else(|error| vec![format!("everything (the setup failed: {error})")])
    });
    GAPS.clone()
}

/// Whether this system enforces [`Launch::reads`](crate::Launch::reads). It needs Linux 5.13 with Landlock.
pub fn restricts_reads() -> bool {
    Enclosure::new(&[("probe", "text")]).is_ok_and(|enclosure| {
        let is_refused = || fs::read(enclosure.folder.files().join("probe")).is_err();
        spawn::confined(&enclosure, Some(&[]), &[], is_refused).unwrap_or(false)
    })
}

fn measure() -> io::Result<Vec<String>> {
    let enclosure = Enclosure::new(&[("probe", "text")])?;
    let file = enclosure.folder.files().join("probe");
    let outsider = enclosure.watchdog();
    let trials = spawn::confined(&enclosure, None, &[], || {
        let writes = fs::write(&file, "text").is_ok();
        let truncates = open(&file, OFlags::TRUNC | OFlags::CLOEXEC, Mode::empty()).is_ok();
        // Without the filter this fails with EACCES, because the child runs its program already.
        let leaves = setpgid(Some(outsider), None) != Err(Errno::PERM);
        let signals = test_kill_process(outsider).is_ok();
        [
            (UnixDatagram::unbound().is_ok(), "the network (needs Linux with seccomp)"),
            (writes, "writes outside the node's folder (needs Linux 5.13 with Landlock)"),
            (truncates && !writes, "truncation of other files (needs Linux 6.2 with Landlock)"),
            (signals, "signals to other processes (needs Linux 6.12 with Landlock)"),
            (leaves, "daemons that a node starts (needs Linux with seccomp)"),
            (!census::is_possible(), "memory, CPU time and processes (needs Linux with /proc)"),
            (getuid().is_root(), "bursts of new processes (needs a user other than root)"),
        ]
    })?;
    Ok(trials.into_iter().filter(|(open, _)| *open).map(|(_, gap)| gap.to_owned()).collect())
}
