//! Reads the resource usage of process groups from `/proc`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::fs::DirEntryExt;
use std::path::Path;
use std::time::Duration;

use rustix::param::{clock_ticks_per_second, page_size};
use rustix::process::{RawPid, getpid};

use crate::native::sampling::Activity;

#[derive(Default)]
pub(super) struct Usage {
    pub(super) threads: u64,
    /// Resident bytes.
    pub(super) memory: u64,
    /// CPU time in clock ticks, with that of reaped children.
    pub(super) ticks: u64,
}

#[derive(Default)]
pub(super) struct Census {
    /// Processes that need not be read again. The inode distinguishes a reused process ID.
    unrelated: BTreeSet<(RawPid, u64)>,
}

impl Census {
    /// The usage of each wanted group, without that of its founder.
    pub(super) fn take(&mut self, wanted: impl Fn(RawPid) -> bool) -> BTreeMap<RawPid, Usage> {
        let known = std::mem::take(&mut self.unrelated);
        let mut usages = BTreeMap::<RawPid, Usage>::new();
        let own_program = fs::read_link("/proc/self/exe").ok();
        for entry in fs::read_dir("/proc").into_iter().flatten().flatten() {
            let Ok(pid) = entry.file_name().to_string_lossy().parse() else { continue };
            let identity = (pid, entry.ino());
            if known.contains(&identity) {
                self.unrelated.insert(identity);
                continue;
            }
            // Between `fork` and `exec`, a new process is a copy of this program, with all its memory.
            if own_program.is_some() && fs::read_link(entry.path().join("exe")).ok() == own_program
            {
                continue;
            }
            let Some(Status { parent, group, usage, .. }) = Status::of(pid) else { continue };
            if pid != group && wanted(group) {
                let total = usages.entry(group).or_default();
                total.threads += usage.threads;
                total.memory += usage.memory;
                total.ticks += usage.ticks;
            } else if pid == group || parent != getpid().as_raw_pid() {
                // Any other child of this program may be about to join its group.
                self.unrelated.insert(identity);
            }
        }
        usages
    }
}

/// Whether this system reports the resource usage of a process.
pub(super) fn is_possible() -> bool {
    Status::of(getpid().as_raw_pid()).is_some_and(|status| status.usage.memory > 0)
}

/// What a process and its descendants do, if this system reports that.
pub(crate) fn activity(process: u32) -> Option<Activity> {
    let root = process.try_into().ok()?;
    let mut ticks = Status::of(root)?.usage.ticks;
    let mut is_asleep = true;
    let mut pending = vec![root];
    while let Some(pid) = pending.pop() {
        for thread in fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten() {
            is_asleep &= Status::read(&thread.path()).is_some_and(|status| status.is_asleep);
            let children = fs::read_to_string(thread.path().join("children")).unwrap_or_default();
            for child in children.split_whitespace().flat_map(str::parse) {
                ticks += Status::of(child).map_or(0, |status| status.usage.ticks);
                pending.push(child);
            }
        }
    }
    let processor_time = Duration::from_millis(ticks * 1_000 / clock_ticks_per_second());
    Some(Activity { processor_time, is_asleep })
}

struct Status {
    /// Whether it neither runs, nor waits for a processor or a disk.
    is_asleep: bool,
    parent: RawPid,
    group: RawPid,
    usage: Usage,
}

impl Status {
    fn of(pid: RawPid) -> Option<Self> {
        Self::read(Path::new(&format!("/proc/{pid}")))
    }

    /// `folder` is that of a process or of a thread.
    fn read(folder: &Path) -> Option<Self> {
        let bytes = fs::read(folder.join("stat")).ok()?;
        let text = String::from_utf8_lossy(&bytes);
        // The numbers are those of proc_pid_stat(5). Field 2 is a name, which may hold any byte.
        let fields: Vec<&str> = text.rsplit_once(')')?.1.split_whitespace().collect();
        let field = |number: usize| fields.get(number - 3)?.parse::<u64>().ok();
        Some(Self {
            is_asleep: !["R", "D"].contains(fields.first()?),
            parent: field(4)?.try_into().ok()?,
            group: field(5)?.try_into().ok()?,
            usage: Usage {
                threads: field(20)?,
                memory: field(24)? * page_size() as u64,
                ticks: (14..=17).filter_map(field).sum(),
            },
        })
    }
}
