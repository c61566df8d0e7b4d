//! The calls that describe a file or its file system.

use orrery_kernel::mounts::{self, Mount};
use orrery_kernel::real::{Lower, Target};
use orrery_kernel::{Domain, Fd, Status};

use super::paths::Place;
use super::time::Unit;
use crate::tracer::Tracer;
use crate::tracer::call::Result;
use crate::tracer::process::USER;
use crate::tracer::real::{PAGE, bytes_of, pair};

/// The unit of `st_blocks`.
const BLOCK: u64 = 512;
const LONGEST_NAME: u64 = 255;
/// The flag of `statfs` which says that its other flags are set.
const ST_VALID: u64 = 0x20;
/// Bits in the mask of statx(2), which the crate `libc` lacks for musl.
const STATX_BASIC_STATS: u32 = 0x7ff;
const STATX_BTIME: u32 = 0x800;
const STATX_MNT_ID: u32 = 0x1000;

impl Tracer {
    pub(super) fn status_of_fd(&mut self, fd: Fd) -> Result<Status> {
        let (mount, mode) = match self.kernel.domain(fd) {
            Some(Domain::Pipe) => (&mounts::PIPES, libc::S_IFIFO | 0o600),
            Some(_) => (&mounts::SOCKETS, libc::S_IFSOCK | 0o777),
            None if self.devices.contains_key(&fd) => (&mounts::DEVICES, libc::S_IFCHR | 0o666),
            None if self.kernel.is_removed_folder(fd) => {
                let path = self.kernel.opened(fd)?.path;
                (Mount::of_path(&path), libc::S_IFDIR | 0o755)
            }
            None if self.kernel.pollables.has(fd) => (&mounts::ANONYMOUS, 0o600),
            None => {
                let located = self.kernel.locate_open(fd)?;
                return Ok(self.kernel.status_of(&located)?);
            }
        };
        Ok(Status { device: mount.device(), mode, inode: fd as u64, names: 1, ..Status::default() })
    }

    fn status_of_number(&mut self, number: i32) -> Result<Status> {
        let fd = self.fd(number)?;
        self.status_of_fd(fd)
    }

    fn status_at(&mut self, place @ (number, path): Place, flags: i32) -> Result<Status> {
        if flags & libc::AT_EMPTY_PATH != 0
            && number != libc::AT_FDCWD
            && self.tracee.array(path)? == [0]
        {
            return self.status_of_number(number);
        }
        let located = self.existing(place, flags)?;
        match located.existing()? {
            Target::Lower(Lower::Descriptor(fd)) => self.status_of_fd(*fd),
            _ => Ok(self.kernel.status_of(&located)?),
        }
    }

    pub(super) fn fstat(&mut self, number: i32, result: u64) -> Result {
        let status = self.status_of_number(number)?;
        self.put_status(result, status)
    }

    pub(super) fn fstatat(&mut self, place: Place, result: u64, flags: i32) -> Result {
        let status = self.status_at(place, flags)?;
        self.put_status(result, status)
    }

    /// Writes a `stat`.
    fn put_status(&self, address: u64, status: Status) -> Result {
        let identity = [
            status.device,
            status.inode,
            status.names.into(),
            pair(status.mode, USER),
            USER.into(),
            0,
        ];
        let size = [status.length, PAGE, status.space / BLOCK];
        let times = Unit::Nanos.encode(status.modified).repeat(3);
        let words = [&identity[..], &size, &times, &[0; 3]].concat();
        Ok(self.tracee.write(address, &bytes_of(&words))?)
    }

    pub(super) fn statx(&mut self, place: Place, flags: i32, result: u64) -> Result {
        let status = self.status_at(place, flags)?;
        let mount = Mount::of_device(status.device);
        let mut mask = STATX_BASIC_STATS | STATX_MNT_ID;
        if !status.created.is_zero() {
            mask |= STATX_BTIME;
        }
        let head = [pair(mask, PAGE as u32), 0, pair(status.names, USER), pair(USER, status.mode)];
        let size = [status.inode, status.length, status.space / BLOCK, 0];
        let modified = Unit::Nanos.encode(status.modified);
        let times = [modified, Unit::Nanos.encode(status.created), modified, modified];
        let device = [0, pair(mount.major.into(), mount.minor.into()), mount.device()];
        let words = [&head[..], &size, times.as_flattened(), &device, &[0; 13]].concat();
        Ok(self.tracee.write(result, &bytes_of(&words))?)
    }

    pub(super) fn statfs(&mut self, path: u64, result: u64) -> Result {
        let device = self.status_at((libc::AT_FDCWD, path), 0)?.device;
        self.put_file_system(result, Mount::of_device(device))
    }

    pub(super) fn fstatfs(&mut self, number: i32, result: u64) -> Result {
        let device = self.status_of_number(number)?.device;
        self.put_file_system(result, Mount::of_device(device))
    }

    /// Writes a `statfs`. A file system has one inode for each block.
    fn put_file_system(&self, address: u64, mount: &Mount) -> Result {
        let all = mount.capacity / PAGE;
        let (files, space) = self.kernel.usage_of(mount);
        let free = all.saturating_sub(space / PAGE);
        let inodes = all.saturating_sub(files);
        let id = mount.device();
        let flags = ST_VALID | libc::ST_NOATIME;
        let words =
            [mount.magic, PAGE, all, free, free, all, inodes, id, LONGEST_NAME, PAGE, flags];
        Ok(self.tracee.put(address, &words)?)
    }
}
