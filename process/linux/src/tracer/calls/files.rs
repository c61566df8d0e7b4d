//! The calls on an open file or folder.

use std::io::{self, ErrorKind};

use orrery_kernel::mounts::{Mount, PROC};
use orrery_kernel::{Cause as Wakeup, Entry, Fd, Lock, mix, posix};

use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Halt, OnSignal, Result, fail};
use crate::tracer::pacing::Work;
use crate::tracer::real::bytes_of;

impl Tracer {
    /// Begins a call on the contents of a file on the disk.
    pub(super) fn use_file(&mut self, fd: Fd) -> Result {
        self.call.work = Work::File;
        match self.kernel.files.get(fd)?.entry {
            Entry::File(file) => self.write_back(file),
            _ => Ok(()),
        }
    }

    /// The descriptor of a file or folder, which is copied to the disk if necessary.
    fn own_file(&mut self, number: i32) -> Result<Fd> {
        let fd = self.fd(number)?;
        if self.kernel.lower_files.contains_key(&fd) {
            let located = self.kernel.locate_open(fd)?;
            self.kernel.copy_up(&located)?;
        }
        if !self.kernel.files.has(fd) {
            return fail(libc::EINVAL);
        }
        self.use_file(fd)?;
        Ok(fd)
    }

    pub(super) fn read_file(
        &mut self,
        fd: Fd,
        most: usize,
        offset: Option<u64>,
    ) -> Result<Vec<u8>> {
        let Some(file) = self.kernel.lower_files.get_mut(&fd) else {
            self.use_file(fd)?;
            return Ok(self.kernel.read(fd, most, offset)?);
        };
        let bytes = file.lower.read(offset.unwrap_or(file.position), most)?;
        if offset.is_none() {
            file.position += bytes.len() as u64;
        }
        Ok(bytes)
    }

    pub(super) fn lseek(&mut self, number: i32, by: i64, from: i32) -> Answer {
        let fd = self.fd(number)?;
        if self.kernel.files.has(fd) {
            if matches!(from, libc::SEEK_DATA | libc::SEEK_HOLE) {
                // A mapping may have filled a hole.
                self.use_file(fd)?;
            }
            return Ok(posix::seek(&mut self.kernel, fd, by, from)?);
        }
        if self.devices.get(&fd).is_some_and(|device| !device.is_terminal()) {
            return Ok(0);
        }
        let Some(file) = self.kernel.lower_files.get_mut(&fd) else { return fail(libc::ESPIPE) };
        let length = file.lower.status(&file.path).length as i64;
        let position = match from {
            libc::SEEK_DATA | libc::SEEK_HOLE if !(0..length).contains(&by) => {
                return fail(libc::ENXIO);
            }
            libc::SEEK_SET | libc::SEEK_DATA => Some(by),
            libc::SEEK_CUR => by.checked_add(file.position as i64),
            libc::SEEK_END => by.checked_add(length),
            libc::SEEK_HOLE => Some(length),
            _ => None,
        };
        let Some(position @ 0..) = position else { return fail(libc::EINVAL) };
        file.position = position as u64;
        Ok(file.position)
    }

    /// The position of a folder counts its entries.
    pub(super) fn getdents(&mut self, number: i32, result: u64, room: u32) -> Answer {
        let fd = self.fd(number)?;
        let folder = self.opened(number)?;
        let mut position = self.lseek(number, 0, libc::SEEK_CUR)?;
        if position == 0 {
            self.prepare_proc(folder.path.clone());
            let parent = self.kernel.locate(&format!("{}/..", folder.path), true)?;
            let children = self.kernel.children(&folder)?;
            let is_shuffled = *Mount::of_path(&folder.path) != PROC;
            let mut entries = vec![];
            for (name, located) in
                [(".".into(), folder), ("..".into(), parent)].into_iter().chain(children)
            {
                entries.push((name, self.kernel.listed_status_of(&located)?));
            }
            if is_shuffled {
                // As with the hashes of ext4, two listings of a folder have the same order.
                entries[2..].sort_by_key(|(_, status)| mix(status.inode ^ self.folder_seed));
            }
            self.about(fd).entries = entries;
        }
        let mut bytes = vec![];
        for (name, status) in self.about(fd).entries.iter().skip(position as usize) {
            let size =
                (std::mem::offset_of!(libc::dirent64, d_name) + name.len() + 1).next_multiple_of(8);
            let end = bytes.len() + size;
            if end > room as usize {
                if bytes.is_empty() {
                    return fail(libc::EINVAL);
                }
                break;
            }
            position += 1;
            bytes.extend(bytes_of(&[status.inode, position]));
            bytes.extend((size as u16).to_ne_bytes());
            bytes.push((status.mode >> 12) as u8);
            bytes.extend_from_slice(name.as_bytes());
            bytes.resize(end, 0);
        }
        self.tracee.write(result, &bytes)?;
        self.lseek(number, position as i64, libc::SEEK_SET)?;
        Ok(bytes.len() as u64)
    }

    pub(super) fn resize(&mut self, fd: Fd, length: i64) -> Result {
        if length < 0 || !self.kernel.files.has(fd) {
            return fail(libc::EINVAL);
        }
        self.use_file(fd)?;
        Ok(self.kernel.resize(fd, length as u64)?)
    }

    pub(super) fn fallocate(&mut self, number: i32, mode: i32, offset: i64, length: i64) -> Result {
        let fd = self.fd(number)?;
        if offset < 0 || length <= 0 {
            return fail(libc::EINVAL);
        }
        self.use_file(fd)?;
        if !self.kernel.files.get(fd)?.flags.write {
            return fail(libc::EBADF);
        }
        let start = offset as u64;
        Ok(posix::allocate(&mut self.kernel, fd, mode, start..start + length as u64)?)
    }

    pub(super) fn fsync(&mut self, number: i32) -> Result {
        let fd = self.own_file(number)?;
        if self.kernel.is_removed_folder(fd) {
            return Ok(());
        }
        Ok(self.kernel.sync(fd)?)
    }

    pub(super) fn sync(&mut self) -> Result {
        self.call.work = Work::File;
        self.write_back_named()?;
        Ok(self.kernel.sync_all()?)
    }

    pub(super) fn syncfs(&mut self, number: i32) -> Result {
        let fd = self.fd(number)?;
        if !Mount::of_device(self.status_of_fd(fd)?.device).is_durable() {
            return Ok(());
        }
        self.sync()
    }

    fn or_wait_for_lock<T>(
        &mut self,
        result: io::Result<T>,
        number: i32,
        waits: bool,
    ) -> Result<T> {
        if waits && result.as_ref().is_err_and(|error| error.kind() == ErrorKind::WouldBlock) {
            self.hold(number)?;
            return Err(Halt::Wait(vec![Wakeup::FileLock], OnSignal::Restarts));
        }
        Ok(result?)
    }

    pub(super) fn flock(&mut self, number: i32, how: i32) -> Result {
        let lock = match how & !libc::LOCK_NB {
            libc::LOCK_SH => Some(Lock::Shared),
            libc::LOCK_EX => Some(Lock::Exclusive),
            libc::LOCK_UN => None,
            _ => return fail(libc::EINVAL),
        };
        if self.opened(number).is_err() {
            self.fd(number)?;
            return Err(self.decline("`flock` on a device, a pipe or a socket", libc::ENOLCK));
        }
        let fd = self.own_file(number)?;
        let attempt = self.kernel.lock(fd, lock);
        self.or_wait_for_lock(attempt, number, how & libc::LOCK_NB == 0)
    }

    pub(super) fn lock_range(&mut self, number: i32, command: i32, flock: u64) -> Result {
        let fd = self.own_file(number)?;
        let [head, start, length] = self.tracee.words(flock)?;
        let kind = i32::from(head as i16);
        let from = i32::from((head >> 16) as i16);
        let flags = self.kernel.files.get(fd)?.flags;
        let lacks_access =
            kind == libc::F_RDLCK && !flags.read || kind == libc::F_WRLCK && !flags.write;
        if lacks_access && !matches!(command, libc::F_GETLK | libc::F_OFD_GETLK) {
            return fail(libc::EBADF);
        }
        let lock = (kind, start as i64, length as i64);
        let attempt = posix::lock_range(&mut self.kernel, fd, command, from, lock);
        match self.or_wait_for_lock(
            attempt,
            number,
            matches!(command, libc::F_SETLKW | libc::F_OFD_SETLKW),
        )? {
            Some((libc::F_UNLCK, ..)) => {
                self.tracee.write(flock, &(libc::F_UNLCK as i16).to_ne_bytes())?;
            }
            Some((kind, start, length)) => {
                let wanted = posix::wanted_lock(&mut self.kernel, fd, command, from, lock)?;
                let holder = self.kernel.conflicting_process(&wanted).unwrap_or(-1);
                self.tracee
                    .put(flock, &[kind as u64, start as u64, length as u64, holder as u64])?;
            }
            None => {}
        }
        Ok(())
    }
}
