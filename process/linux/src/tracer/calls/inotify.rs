//! The calls of inotify(7).

use orrery_kernel::Fd;
use orrery_kernel::inotify::{CLOSE_NOWRITE, CLOSE_WRITE, OPEN, Watcher};
use orrery_kernel::polling::Kind;

use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Result, fail};

impl Tracer {
    pub(super) fn inotify_init(&mut self, flags: i32) -> Answer {
        if flags & !(libc::IN_CLOEXEC | libc::IN_NONBLOCK) != 0 {
            return fail(libc::EINVAL);
        }
        self.add_pollable(Kind::Watcher(Watcher::default()), flags)
    }

    pub(super) fn inotify_add_watch(&mut self, number: i32, path: u64, mask: u32) -> Answer {
        let fd = self.fd(number)?;
        self.kernel.watcher(fd)?;
        let flags = if mask & libc::IN_DONT_FOLLOW == 0 { 0 } else { libc::AT_SYMLINK_NOFOLLOW };
        let located = self.existing((libc::AT_FDCWD, path), flags)?;
        if mask & libc::IN_ONLYDIR != 0 && !located.existing()?.is_folder() {
            return fail(libc::ENOTDIR);
        }
        Ok(self.kernel.add_watch(fd, &located, mask)? as u64)
    }

    pub(super) fn inotify_rm_watch(&mut self, number: i32, watch: i32) -> Result {
        let fd = self.fd(number)?;
        Ok(self.kernel.remove_watch(fd, watch)?)
    }

    /// A program has opened a file. The tracer opens some for its own purposes, which nobody must see.
    pub(super) fn report_open(&mut self, fd: Fd) {
        let is_written = self.kernel.files.get(fd).is_ok_and(|file| file.flags.write);
        self.about(fd).event_at_close = Some(if is_written { CLOSE_WRITE } else { CLOSE_NOWRITE });
        self.kernel.report_use(fd, OPEN);
    }
}
