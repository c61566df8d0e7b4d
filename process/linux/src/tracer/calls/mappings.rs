//! Files in memory.
//!
//! A mapped file of the disk has a copy in real shared memory. Each write reaches that copy at once. What programs store there becomes
//! a write before each call on the file, and at the end of each event. So a killed process loses none of it.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};

use orrery_kernel::real::{Lower, Target};
use orrery_kernel::wire::Record;
use orrery_kernel::{Effect, Entry, Fd, Flags};
use rustix::fs::{MemfdFlags, SeekFrom, memfd_create, seek};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use syscalls::Sysno;

use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Result, fail};
use crate::tracer::real::PAGE;
use crate::tracer::terminal::Device;
use crate::{Cause, End};

/// From so many copies on, those that are not mapped any more are dropped.
const MANY_FILES: usize = 128;
/// Each copy takes one of Orrery's own descriptors, which all machines share. One machine gets this part of them.
const PART_OF_DESCRIPTORS: u64 = 4;

#[derive(Default)]
pub(crate) struct Mappings {
    /// By the numbers of the files.
    copies: BTreeMap<u64, FileCopy>,
    /// Whether processes may share any memory.
    pub(crate) is_any_shared: bool,
}

struct FileCopy {
    memory: File,
    inode: u64,
    /// A descriptor for writing, once a mapping is allowed to change the file.
    writer: Option<Fd>,
    /// Whether such a mapping has been writable. Only then must the copy be compared with the file.
    may_differ: bool,
    /// Whether the file had a name when it was first mapped.
    had_name: bool,
}

/// Raises Orrery's limit of open files as far as it may, and returns the number of copies that a machine can then have.
fn most_files() -> usize {
    let limit = getrlimit(Resource::Nofile);
    let is_raised = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit }).is_ok();
    let descriptors = if is_raised { limit.maximum } else { limit.current };
    MANY_FILES.max((descriptors.unwrap_or(u64::MAX) / PART_OF_DESCRIPTORS) as usize)
}

impl Tracer {
    /// A real file with the same contents, which is not on the real disk unless it is unchanged.
    pub(super) fn real_file(&mut self, target: &Target) -> Result<File> {
        let number = match target {
            Target::Lower(Lower::File { real, .. }) => return Ok(File::open(real)?),
            Target::Own(Entry::File(number)) => *number,
            _ => return fail(libc::ENODEV),
        };
        if !self.mappings.copies.contains_key(&number) {
            self.make_room_for_copy()?;
            let memory =
                File::from(memfd_create("file", MemfdFlags::CLOEXEC).map_err(io::Error::other)?);
            let content = self.kernel.tree.content(Entry::File(number));
            memory.set_len(content.len() as u64)?;
            for (offset, part) in content.parts(0, content.len()) {
                memory.write_all_at(part, offset as u64)?;
            }
            self.mappings.copies.insert(
                number,
                FileCopy {
                    inode: memory.metadata()?.ino(),
                    memory,
                    writer: None,
                    may_differ: false,
                    had_name: self.kernel.tree.status(Entry::File(number)).names > 0,
                },
            );
        }
        Ok(self.mappings.copies[&number].memory.try_clone()?)
    }

    /// Drops the copies that are not mapped any more, if there are many.
    fn make_room_for_copy(&mut self) -> Result {
        if self.mappings.copies.len() < MANY_FILES {
            return Ok(());
        }
        self.write_back_all()?;
        let mut mapped = vec![];
        for thread in self.threads.values() {
            mapped.extend(thread.tracee.regions()?.iter().map(|region| region.inode));
        }
        for (_, copy) in
            self.mappings.copies.extract_if(.., |_, copy| !mapped.contains(&copy.inode))
        {
            if let Some(writer) = copy.writer {
                self.kernel.close_keeping_locks(writer);
            }
        }
        let most = most_files();
        if self.mappings.copies.len() < most {
            return Ok(());
        }
        Err(End::new(
            Cause::Limit,
            format!("its programs mapped more than {most} files of its disk into memory, which grows with `ulimit -Hn`"),
        )
        .into())
    }

    pub(super) fn mmap(
        &mut self,
        [address, length, access, flags, number, offset]: [u64; 6],
    ) -> Answer {
        let has = |flag: i32| flags as i32 & flag != 0;
        // Whether there are huge pages depends on the machine.
        if has(libc::MAP_HUGETLB) {
            return fail(libc::ENOMEM);
        }
        let is_shared = has(libc::MAP_SHARED);
        let fd = self.fd(number as i32);
        if has(libc::MAP_ANONYMOUS)
            || fd.as_ref().is_ok_and(|fd| matches!(self.devices.get(fd), Some(Device::Zero)))
        {
            self.mappings.is_any_shared |= is_shared;
            return self.real_call(
                Sysno::mmap,
                &[address, length, access, flags | libc::MAP_ANONYMOUS as u64],
            );
        }
        let fd = fd?;
        let mut located = self.kernel.locate_open(fd).or(fail(libc::ENODEV))?;
        // A shared mapping must show later changes, and programs do not change installed software.
        if is_shared && located.path.starts_with(crate::HOME) {
            located.target = Some(Target::Own(self.kernel.own(&located)?));
        }
        let file = self.real_file(located.existing()?)?;
        let mut mode = libc::O_RDONLY;
        if let Target::Own(Entry::File(number)) = located.existing()? {
            self.mappings.is_any_shared |= is_shared;
            let opened = self.kernel.files.get(fd)?.flags;
            if !opened.read {
                return fail(libc::EACCES);
            }
            if is_shared
                && opened.write
                && let Some(copy) = self.mappings.copies.get_mut(number)
            {
                mode = libc::O_RDWR;
                copy.may_differ |= access as i32 & libc::PROT_WRITE != 0;
                copy.writer.get_or_insert_with(|| {
                    let flags = Flags { write: true, ..Flags::default() };
                    self.kernel.open_entry(Entry::File(*number), located.path.clone(), flags)
                });
            }
        }
        let (lent, _) = self.lend(&file, mode)?;
        let mapped = self.real_call(Sysno::mmap, &[address, length, access, flags, lent, offset]);
        self.real_call(Sysno::close, &[lent])?;
        mapped
    }

    /// The filter stops all calls that allow writing.
    pub(super) fn mprotect(&mut self, address: u64, length: u64, access: u64) -> Result {
        self.real_call(Sysno::mprotect, &[address, length, access])?;
        if self.mappings.copies.values().all(|copy| copy.may_differ || copy.writer.is_none()) {
            return Ok(());
        }
        let mut regions = self.tracee.regions()?;
        regions.retain(|region| region.is_shared() && region.permissions.contains('w'));
        for copy in self.mappings.copies.values_mut() {
            copy.may_differ |= regions.iter().any(|region| region.inode == copy.inode);
        }
        Ok(())
    }

    /// Applies the records from this place in the outbox on to the copies.
    pub(crate) fn update_mappings(&self, from: usize) -> Result {
        let copy = |number: Option<u64>| self.mappings.copies.get(&number?);
        for effect in self.kernel.outbox.iter().skip(from) {
            if let Effect::Append(Record::Write { file, offset, bytes }) = effect
                && let Some(copy) = copy(file.number)
            {
                copy.memory.write_all_at(&bytes.0, *offset)?;
            } else if let Effect::Append(Record::Resize { file, length }) = effect
                && let Some(copy) = copy(file.number)
            {
                copy.memory.set_len(*length)?;
            }
        }
        Ok(())
    }

    /// Writes the pages of a file that were changed through a mapping.
    pub(super) fn write_back(&mut self, number: u64) -> Result {
        let Some(FileCopy { memory, writer: Some(writer), may_differ: true, .. }) =
            self.mappings.copies.get(&number)
        else {
            return Ok(());
        };
        let mut end = 0;
        while let Ok(start) = seek(memory, SeekFrom::Data(end)) {
            end = seek(memory, SeekFrom::Hole(start)).map_err(io::Error::other)?;
            let mut new = vec![0; (end - start) as usize];
            memory.read_exact_at(&mut new, start)?;
            let old = self.kernel.tree.content(Entry::File(number)).read(start as usize, new.len());
            let pages = old.chunks(PAGE as usize).zip(new.chunks(PAGE as usize));
            for (offset, (old, new)) in (start..).step_by(PAGE as usize).zip(pages) {
                if old != new {
                    self.kernel.watching.is_muted = true;
                    let written = self.kernel.write(*writer, new, Some(offset));
                    self.kernel.watching.is_muted = false;
                    written?;
                }
            }
        }
        Ok(())
    }

    /// Leaves out the files without a name, which end with their processes. Compilers keep megabytes of code in such files.
    pub(crate) fn write_back_named(&mut self) -> Result {
        let named = self.mappings.copies.iter().filter(|(_, copy)| copy.had_name);
        let numbers: Vec<_> = named.map(|(number, _)| *number).collect();
        numbers.into_iter().try_for_each(|number| self.write_back(number))
    }

    fn write_back_all(&mut self) -> Result {
        let numbers: Vec<_> = self.mappings.copies.keys().copied().collect();
        numbers.into_iter().try_for_each(|number| self.write_back(number))
    }

    /// Fails like Linux unless these pages are mapped. The real call does nothing else.
    fn check_mapped(&mut self, address: u64, length: u64) -> Result {
        self.real_call(Sysno::msync, &[address, length, libc::MS_ASYNC as u64]).map(drop)
    }

    pub(super) fn msync(&mut self, address: u64, length: u64, flags: i32) -> Result {
        self.check_mapped(address, length)?;
        if flags & libc::MS_SYNC == 0 {
            return Ok(());
        }
        for region in self.tracee.regions()? {
            let start = region.addresses.start.max(address);
            let end = region.addresses.end.min(address.saturating_add(length));
            if start < end
                && region.is_shared()
                && let Some(copy) =
                    self.mappings.copies.values().find(|copy| copy.inode == region.inode)
                && let Some(writer) = copy.writer
            {
                self.use_file(writer)?;
                self.kernel.sync_range(writer, region.offset_of(start)..region.offset_of(end))?;
            }
        }
        Ok(())
    }

    pub(super) fn madvise(&mut self, address: u64, length: u64, advice: i32) -> Result {
        match advice {
            libc::MADV_NORMAL..=libc::MADV_DONTNEED
            | libc::MADV_DONTFORK
            | libc::MADV_DOFORK
            | libc::MADV_WIPEONFORK
            | libc::MADV_KEEPONFORK => {
                self.real_call(Sysno::madvise, &[address, length, advice as u64]).map(drop)
            }
            // Linux would free the pages at an unknown time.
            libc::MADV_FREE => self
                .real_call(Sysno::madvise, &[address, length, libc::MADV_DONTNEED as u64])
                .map(drop),
            libc::MADV_HUGEPAGE
            | libc::MADV_NOHUGEPAGE
            | libc::MADV_DONTDUMP
            | libc::MADV_DODUMP => Ok(()),
            _ => fail(libc::EINVAL),
        }
    }

    /// All pages seem to be resident.
    pub(super) fn mincore(&mut self, address: u64, length: u64, result: u64) -> Result {
        self.check_mapped(address, length)?;
        let pages = length.div_ceil(PAGE);
        for done in (0..pages).step_by(PAGE as usize) {
            self.tracee.write(result + done, &vec![1; PAGE.min(pages - done) as usize])?;
        }
        Ok(())
    }
}
