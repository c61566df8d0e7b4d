//! The locks of `fcntl`. They belong to an open file or to the process, and conflict with those of any other owner.

use std::io;
use std::ops::Range;

use crate::{Cause, Entry, Errno, Fd, Kernel, Lock, wakeups};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Owner {
    Process(i32),
    /// An open file, by its first descriptor.
    File(Fd),
}

#[derive(Clone)]
pub struct RangeLock {
    entry: Entry,
    owner: Owner,
    pub range: Range<u64>,
    /// `None` asks to unlock.
    pub kind: Option<Lock>,
}

impl RangeLock {
    fn overlaps(&self, other: &Self) -> bool {
        self.entry == other.entry
            && self.range.start < other.range.end
            && other.range.start < self.range.end
    }
}

impl Kernel {
    #[cfg_attr(not(target_os = "linux"), expect(dead_code, reason = "only `posix` calls it"))]
    pub(crate) fn range_lock(
        &mut self,
        fd: Fd,
        is_of_process: bool,
        range: Range<u64>,
        kind: Option<Lock>,
    ) -> io::Result<RangeLock> {
        let file = self.files.get(fd)?;
        let owner = if is_of_process { Owner::Process(self.process) } else { Owner::File(file.id) };
        Ok(RangeLock { entry: file.entry, owner, range, kind })
    }

    pub(crate) fn conflicting_lock(&self, wanted: &RangeLock) -> Option<&RangeLock> {
        let is_exclusive = wanted.kind? == Lock::Exclusive;
        let mut others = self.range_locks.iter().filter(|held| held.owner != wanted.owner);
        others.find(|held| {
            held.overlaps(wanted) && (is_exclusive || held.kind == Some(Lock::Exclusive))
        })
    }

    /// The process that holds this lock, unless an open file does.
    pub fn conflicting_process(&self, wanted: &RangeLock) -> Option<i32> {
        match self.conflicting_lock(wanted)?.owner {
            Owner::Process(id) => Some(id),
            Owner::File(_) => None,
        }
    }

    /// Replaces what the owner holds in this range.
    pub fn set_range_lock(&mut self, wanted: &RangeLock) -> io::Result<()> {
        if self.conflicting_lock(wanted).is_some() {
            return Errno::WouldBlock.fail();
        }
        let is_replaced =
            |held: &mut RangeLock| held.owner == wanted.owner && held.overlaps(wanted);
        let replaced: Vec<_> = self.range_locks.extract_if(.., is_replaced).collect();
        for held in replaced {
            for range in [held.range.start..wanted.range.start, wanted.range.end..held.range.end] {
                if !range.is_empty() {
                    self.range_locks.push(RangeLock { range, ..held });
                }
            }
            wakeups::signal(Cause::FileLock);
        }
        if wanted.kind.is_some() {
            self.range_locks.push(wanted.clone());
        }
        Ok(())
    }

    pub(crate) fn release_range_locks(&mut self, entry: Entry, owner: Owner) {
        let is_released = |held: &mut RangeLock| held.entry == entry && held.owner == owner;
        if self.range_locks.extract_if(.., is_released).count() > 0 {
            wakeups::signal(Cause::FileLock);
        }
    }
}
