//! A segment of shared memory is a real file in memory, without a name. Processes map it like any other file.

use std::fs::File;
use std::io;
use std::os::unix::fs::MetadataExt;

use rustix::fs::{MemfdFlags, memfd_create};
use syscalls::Sysno;

use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Halt, Result, fail};
use crate::tracer::process::Id;
use crate::tracer::real::{PAGE, Region, bytes_of, pair};
use crate::{Cause, End};

/// Each takes one of Orrery's own descriptors.
const MAX_SEGMENTS: usize = 128;
/// In the mode of a segment that ends with its last attachment.
const SHM_DEST: i32 = 0o1000;

pub(super) struct Segment {
    memory: File,
    inode: u64,
    size: u64,
    creator: Id,
    last_user: Id,
    attached_at: u64,
    detached_at: u64,
}

impl Segment {
    fn is_in(&self, region: &Region) -> bool {
        region.inode == self.inode && region.name.starts_with("/memfd:segment")
    }
}

impl Tracer {
    /// Linux's own list is right after each `fork`, `execve` and `munmap`.
    fn attachments(&self, segment: &Segment) -> Result<u64> {
        let mut count = 0;
        for process in self.processes.keys() {
            if let Some(thread) = self.threads.values().find(|thread| thread.process == *process) {
                let regions = thread.tracee.regions()?;
                count += regions.iter().filter(|region| segment.is_in(region)).count() as u64;
            }
        }
        Ok(count)
    }

    fn drop_removed_segments(&mut self) -> Result {
        let mut unused = vec![];
        for (id, object) in &self.ipc.segments.objects {
            if object.mode & SHM_DEST != 0 && self.attachments(&object.content)? == 0 {
                unused.push(*id);
            }
        }
        self.ipc.segments.objects.retain(|id, _| !unused.contains(id));
        Ok(())
    }

    /// A segment without an attachment is in no process's memory, so segments are counted by their sizes.
    fn check_room_for_segment(&self, size: u64) -> Result {
        let segments = &self.ipc.segments.objects;
        let used: u64 = segments.values().map(|object| object.content.size).sum();
        let limit = self.spec.limits.memory;
        let amount = if used.saturating_add(size) > limit {
            format!("{} MiB of shared memory (`memory_limit`)", limit >> 20)
        } else if segments.len() == MAX_SEGMENTS {
            format!("{MAX_SEGMENTS} segments of shared memory, which is the most that it has")
        } else {
            return Ok(());
        };
        Err(End::new(Cause::Limit, format!("its programs asked for more than {amount}")).into())
    }

    pub(crate) fn shmget(&mut self, key: i32, size: u64, flags: i32) -> Answer {
        self.drop_removed_segments()?;
        if let Some(id) = self.ipc.segments.find(key, flags)? {
            let fits = size <= self.ipc.segments.get(id)?.content.size;
            return if fits { Ok(id as u64) } else { fail(libc::EINVAL) };
        }
        if size == 0 {
            return fail(libc::EINVAL);
        }
        if flags & libc::SHM_HUGETLB != 0 {
            return fail(libc::ENOMEM);
        }
        self.check_room_for_segment(size)?;
        let memory =
            File::from(memfd_create("segment", MemfdFlags::CLOEXEC).map_err(io::Error::other)?);
        memory.set_len(size.next_multiple_of(PAGE)).map_err(io::Error::other)?;
        let segment = Segment {
            inode: memory.metadata()?.ino(),
            memory,
            size,
            creator: self.kernel.process,
            last_user: 0,
            attached_at: 0,
            detached_at: 0,
        };
        Ok(self.ipc.segments.add(key, flags, self.kernel.wall.as_secs(), segment))
    }

    pub(crate) fn shmat(&mut self, id: i32, mut address: u64, flags: i32) -> Answer {
        self.drop_removed_segments()?;
        let has = |flag| flags & flag != 0;
        let segment = &self.ipc.segments.get(id)?.content;
        let size = segment.size;
        let file = segment.memory.try_clone().map_err(io::Error::other)?;
        if has(libc::SHM_RND) {
            address -= address % PAGE;
        }
        let placement = match (address, has(libc::SHM_REMAP)) {
            (0, true) => return fail(libc::EINVAL),
            (0, false) => 0,
            (_, true) => libc::MAP_FIXED,
            (_, false) => libc::MAP_FIXED_NOREPLACE,
        };
        let mut access = libc::PROT_READ;
        let mut mode = libc::O_RDONLY;
        if !has(libc::SHM_RDONLY) {
            access |= libc::PROT_WRITE;
            mode = libc::O_RDWR;
        }
        if has(libc::SHM_EXEC) {
            access |= libc::PROT_EXEC;
        }
        let kind = (libc::MAP_SHARED | placement) as u64;
        let (lent, _) = self.lend(&file, mode)?;
        let mapped = self.real_call(Sysno::mmap, &[address, size, access as u64, kind, lent, 0]);
        self.real_call(Sysno::close, &[lent])?;
        let start = match mapped {
            Err(Halt::Error(libc::EEXIST)) => return fail(libc::EINVAL),
            mapped => mapped?,
        };
        self.mappings.is_any_shared = true;
        let segment = &mut self.ipc.segments.get(id)?.content;
        segment.last_user = self.kernel.process;
        segment.attached_at = self.kernel.wall.as_secs();
        Ok(start)
    }

    pub(crate) fn shmdt(&mut self, address: u64) -> Result {
        // `mprotect` may have split the attachment.
        let mut parts = self.tracee.regions()?;
        parts.retain(|part| part.addresses.start.checked_sub(part.offset) == Some(address));
        let mut segments = self.ipc.segments.objects.values_mut().map(|object| &mut object.content);
        let Some(segment) = segments.find(|segment| parts.iter().any(|part| segment.is_in(part)))
        else {
            return fail(libc::EINVAL);
        };
        segment.last_user = self.kernel.process;
        segment.detached_at = self.kernel.wall.as_secs();
        parts.retain(|part| segment.is_in(part));
        for Region { addresses, .. } in parts {
            self.real_call(Sysno::munmap, &[addresses.start, addresses.end - addresses.start])?;
        }
        self.drop_removed_segments()
    }

    pub(crate) fn shmctl(&mut self, id: i32, command: i32, address: u64) -> Result {
        self.drop_removed_segments()?;
        let object = self.ipc.segments.get(id);
        match command {
            libc::IPC_RMID => {
                let object = object?;
                object.key = libc::IPC_PRIVATE;
                object.mode |= SHM_DEST;
                self.drop_removed_segments()
            }
            libc::IPC_SET => {
                object?.set_permissions(self.tracee, address, self.kernel.wall.as_secs())
            }
            libc::IPC_STAT => {
                let mut status = object?.permissions().to_vec();
                let object = &self.ipc.segments.objects[&id];
                let segment = &object.content;
                let users = pair(segment.creator as u32, segment.last_user as u32);
                status.extend([segment.size, segment.attached_at, segment.detached_at]);
                status.extend([object.changed_at, users, self.attachments(segment)?, 0, 0]);
                Ok(self.tracee.write(address, &bytes_of(&status))?)
            }
            libc::SHM_LOCK | libc::SHM_UNLOCK => object.map(drop),
            _ => Err(self.decline_harmless("`shmctl` for all segments", libc::EINVAL)),
        }
    }
}
