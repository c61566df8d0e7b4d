//! Named pipes (fifo(7)), and files in memory without a name (`memfd_create(2)`).

use orrery_kernel::real::{Located, Target};
use orrery_kernel::{Cause as Wakeup, Entry, Fd};

use super::paths::Place;
use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Halt, OnSignal, Result, fail};
use crate::tracer::pacing::Work;

impl Tracer {
    pub(super) fn mknodat(&mut self, place: Place, mode: u32) -> Result {
        let kind = match mode & libc::S_IFMT {
            0 | libc::S_IFREG => 0,
            kind @ (libc::S_IFIFO | libc::S_IFSOCK) => kind,
            libc::S_IFCHR | libc::S_IFBLK | libc::S_IFDIR => return fail(libc::EPERM),
            _ => return fail(libc::EINVAL),
        };
        let located = self.vacant(place)?;
        let permissions = mode & 0o7777 & !self.process().umask;
        Ok(self.kernel.create_special_file(&located, kind | permissions)?)
    }

    /// The file number of a named pipe, if `open` with these flags would join it.
    pub(super) fn fifo_at(&self, located: &Located, flags: i32) -> Option<u64> {
        let Some(Target::Own(entry @ Entry::File(file))) = located.target else { return None };
        let is_fifo = self.kernel.tree.mode(entry) & libc::S_IFMT == libc::S_IFIFO;
        let is_exclusive = flags & libc::O_CREAT != 0 && flags & libc::O_EXCL != 0;
        let joins = !is_exclusive && flags & (libc::O_PATH | libc::O_DIRECTORY) == 0;
        if is_fifo && joins { Some(file) } else { None }
    }

    pub(super) fn open_fifo(&mut self, file: u64, flags: i32) -> Answer {
        let access = flags & libc::O_ACCMODE;
        let fd = self.kernel.open_fifo(file, access != libc::O_WRONLY, access != libc::O_RDONLY);
        self.about(fd).access = Some(access);
        // It is open while the call waits, but has no number yet.
        self.retain(fd);
        self.call.held = Some((-1, fd));
        self.call.past_partners = self.kernel.past_partners(fd)?;
        self.await_partner(fd, flags)
    }

    /// Ends the `open` of a named pipe once the other side was opened, even if that is closed again.
    pub(super) fn await_partner(&mut self, fd: Fd, flags: i32) -> Answer {
        self.call.work = Work::Transfer;
        let past = self.kernel.past_partners(fd)?;
        if past.is_some() && past == self.call.past_partners {
            if flags & libc::O_NONBLOCK == 0 {
                self.kernel.poll(fd)?;
                return Err(Halt::Wait(vec![Wakeup::Descriptor(fd)], OnSignal::Restarts));
            }
            if flags & libc::O_ACCMODE == libc::O_WRONLY {
                return fail(libc::ENXIO);
            }
        }
        self.add_waitable(fd, flags)
    }

    /// It is a file of `/dev/shm` that has lost its name.
    pub(super) fn memfd_create(&mut self, name: u64, flags: u32) -> Answer {
        if flags & !(libc::MFD_CLOEXEC | libc::MFD_ALLOW_SEALING) != 0 {
            return fail(libc::EINVAL);
        }
        self.tracee.text(name)?;
        let path = format!("/dev/shm/memfd:{}", self.running);
        let vacant = self.kernel.locate(&path, false)?;
        let fd = self.open_located(&vacant, libc::O_RDWR | libc::O_CREAT | libc::O_EXCL, 0o777)?;
        let created = self.kernel.locate(&path, false)?;
        self.kernel.remove_located(&created, false)?;
        self.add_number(fd, if flags & libc::MFD_CLOEXEC == 0 { 0 } else { libc::O_CLOEXEC })
    }
}
