//! The calls for files. Each changes the tree at once, and appends its record to the disk.

use std::io::{self, SeekFrom};
use std::ops::Range;
use std::path::Path;

use crate::mounts::Mount;
use crate::sectors::SECTOR;
use crate::tree::{Entry, FILE_MODE, Found, ROOT};
use crate::wire::{Bytes, Inode, Item, Record};
use crate::{Cause, Effect, Errno, Fd, Kernel, wakeups};

/// The permissions that the usual umask leaves to a new file or folder.
const PERMITTED: u32 = 0o7755;

/// A path, and the folder in which it begins.
pub type At<'a> = (usize, &'a Path);

#[derive(Clone, Copy, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are the flags of `open`")]
pub struct Flags {
    pub read: bool,
    pub write: bool,
    pub append: bool,
    pub truncate: bool,
    pub create: bool,
    pub create_new: bool,
    /// Whether each write is followed by a sync.
    pub sync: bool,
    pub direct_io: bool,
    pub no_follow: bool,
    /// Whether it must be a folder.
    pub folder: bool,
    /// The permissions of a new file.
    pub mode: Option<u32>,
}

impl Flags {
    /// Adds the flags of `open`, apart from the access mode.
    #[cfg(unix)]
    pub fn add(&mut self, bits: i32) {
        let has = |flag| bits & flag == flag;
        self.append |= has(libc::O_APPEND);
        self.truncate |= has(libc::O_TRUNC);
        self.create |= has(libc::O_CREAT);
        self.create_new |= self.create && has(libc::O_EXCL);
        self.sync |= has(libc::O_DSYNC) || has(libc::O_SYNC);
        self.no_follow |= has(libc::O_NOFOLLOW);
        self.folder |= has(libc::O_DIRECTORY);
        #[cfg(target_os = "linux")]
        {
            self.direct_io |= has(libc::O_DIRECT);
        }
    }

    fn check_alignment(self, offset: u64, length: usize) -> io::Result<()> {
        let is_aligned = (offset | length as u64).is_multiple_of(SECTOR);
        if self.direct_io && !is_aligned { Errno::Invalid.fail() } else { Ok(()) }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Lock {
    Shared,
    Exclusive,
}

pub struct OpenFile {
    pub entry: Entry,
    /// The path by which it was opened.
    pub path: String,
    pub flags: Flags,
    /// Its first descriptor.
    pub(crate) id: Fd,
    /// How many failed syncs of the file it knows of.
    pub(crate) errors_seen: u64,
    position: u64,
    lock: Option<Lock>,
}

impl Kernel {
    pub(crate) fn change(&mut self, record: Record) {
        if self.options.has_threads
            && Mount::of_record(&record).is_durable()
            && self.rarity.count(&record, &self.tree)
        {
            self.outbox.push(Effect::RareChange);
        }
        if !record.is_sync() && Mount::of_record(&record).is_durable() {
            self.writeback.note_change(self.now);
        }
        if !self.watching.hears_changes() {
            return self.record(record);
        }
        let displaced = self.displaced_by(&record);
        self.record(record.clone());
        self.report_change(&record, displaced);
    }

    /// Makes a change that the program has not asked for, so that no crash is aimed at it.
    pub(crate) fn record(&mut self, record: Record) {
        if let Some(change) = self.tree.apply(&record) {
            for folder in change.folders() {
                self.folder_times.touch(folder, self.wall);
            }
        }
        self.disk.append(record, &mut self.outbox);
    }

    /// The mode of a new file or folder. A traced process has applied its own umask.
    pub(crate) fn permitted(&self, mode: u32) -> u32 {
        mode & if self.options.is_traced { 0o7777 } else { PERMITTED }
    }

    /// How a record refers to `entry`, which was found at `path`.
    pub(crate) fn inode(&self, entry: Entry, path: String) -> io::Result<Inode> {
        let (number, path) = match entry {
            Entry::File(number) | Entry::Link(number) => (Some(number), path),
            Entry::Folder(folder) => (None, self.tree.path_of(folder)?),
        };
        Ok(Inode { number, path, time: self.wall })
    }

    pub fn opened(&mut self, fd: Fd) -> io::Result<Found> {
        self.files.get(fd).map(|file| Found { path: file.path.clone(), entry: Some(file.entry) })
    }

    /// The file, if it is open for writing.
    fn writable(&mut self, fd: Fd, otherwise: Errno) -> io::Result<Inode> {
        let file = self.files.get(fd)?;
        let (entry, path) = (file.entry, file.path.clone());
        if file.flags.write { self.inode(entry, path) } else { otherwise.fail() }
    }

    pub fn open(&mut self, at: At<'_>, flags: Flags) -> io::Result<Fd> {
        let creates = flags.create || flags.create_new;
        if creates && at.1.to_string_lossy().ends_with('/') {
            return Errno::IsFolder.fail();
        }
        let Found { path, entry } =
            self.tree.find(at.0, at.1, !flags.no_follow && !flags.create_new)?;
        let entry = match entry {
            Some(_) if flags.create_new => return Errno::Exists.fail(),
            Some(Entry::Folder(_)) if flags.write || flags.create => return Errno::IsFolder.fail(),
            Some(Entry::File(_) | Entry::Link(_)) if flags.folder => {
                return Errno::NotFolder.fail();
            }
            Some(Entry::Link(_)) => return Errno::Loop.fail(),
            Some(entry @ Entry::File(_)) if flags.truncate => {
                self.change(Record::Resize { file: self.inode(entry, path.clone())?, length: 0 });
                self.note_emptied(entry);
                entry
            }
            Some(entry) => entry,
            None if !creates => return Errno::NotFound.fail(),
            None => {
                let entry = Entry::File(self.tree.unused_number());
                // The permissions come first, so that no crash leaves the name without them.
                let mode = self.permitted(flags.mode.unwrap_or(FILE_MODE));
                self.set_mode(Found { path: path.clone(), entry: Some(entry) }, mode)?;
                self.change(Record::Create { file: Item::File(self.inode(entry, path.clone())?) });
                entry
            }
        };
        Ok(self.open_entry(entry, path, flags))
    }

    pub fn open_entry(&mut self, entry: Entry, path: String, flags: Flags) -> Fd {
        let fd = self.new_descriptor();
        let errors_seen = self.disk_errors.count(entry);
        self.files.insert(
            fd,
            OpenFile { entry, path, flags, id: fd, errors_seen, position: 0, lock: None },
        );
        fd
    }

    pub fn set_mode(&mut self, found: Found, mode: u32) -> io::Result<()> {
        let entry = found.existing()?;
        // A socket or a named pipe keeps its type.
        let kind = self.tree.mode(entry) & !0o7777;
        let mode = kind | mode & 0o7777;
        if mode != self.tree.mode(entry) {
            let file = self.inode(entry, found.path)?;
            self.change(Record::Create { file: Item::Mode { file, mode } });
        }
        Ok(())
    }

    /// Reads at an offset, or else at the file's position.
    pub fn read(&mut self, fd: Fd, most: usize, at: Option<u64>) -> io::Result<Vec<u8>> {
        let file = self.files.get(fd)?;
        let content = match file.entry {
            _ if !file.flags.read => return Errno::BadDescriptor.fail(),
            Entry::Folder(_) => return Errno::IsFolder.fail(),
            entry => self.tree.content(entry),
        };
        file.flags.check_alignment(at.unwrap_or(file.position), most)?;
        let bytes = content.read(at.unwrap_or(file.position) as usize, most);
        file.position += if at.is_none() { bytes.len() as u64 } else { 0 };
        Ok(bytes)
    }

    pub fn write(&mut self, fd: Fd, bytes: &[u8], at: Option<u64>) -> io::Result<usize> {
        let (file, open) = (self.writable(fd, Errno::BadDescriptor)?, self.files.get(fd)?);
        let entry = open.entry;
        let length = self.tree.content(entry).len() as u64;
        let offset = if open.flags.append { length } else { at.unwrap_or(open.position) };
        open.flags.check_alignment(offset, bytes.len())?;
        let bytes = &bytes[..self.room(length, offset, bytes.len())?];
        let end = offset.saturating_add(bytes.len() as u64);
        self.check_size(entry, end, bytes.len() as u64)?;
        if !bytes.is_empty() {
            if at.is_none() {
                self.files.get(fd)?.position = end;
            }
            self.change(Record::Write { file, offset, bytes: Bytes(bytes.to_vec()).into() });
        }
        if self.files.get(fd)?.flags.sync {
            self.sync_range(fd, offset..end)?;
        }
        Ok(bytes.len())
    }

    pub fn seek(&mut self, fd: Fd, to: SeekFrom) -> io::Result<u64> {
        let file = self.files.get(fd)?;
        let position = match to {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::End(by) => {
                (self.tree.content(file.entry).len() as u64).checked_add_signed(by)
            }
            SeekFrom::Current(by) => file.position.checked_add_signed(by),
        };
        file.position = position.filter(|it| 0 <= it.cast_signed()).ok_or(Errno::Invalid)?;
        Ok(file.position)
    }

    pub fn resize(&mut self, fd: Fd, length: u64) -> io::Result<()> {
        let file = self.writable(fd, Errno::Invalid)?;
        let entry = self.files.get(fd)?.entry;
        self.check_size(entry, length, 0)?;
        self.change(Record::Resize { file, length });
        if length == 0 {
            self.note_emptied(entry);
        }
        Ok(())
    }

    pub fn length(&mut self, fd: Fd) -> io::Result<u64> {
        Ok(self.tree.content(self.files.get(fd)?.entry).len() as u64)
    }

    /// Like [`write`](Self::write), but a full disk gives its error and not a short count.
    pub fn write_all(&mut self, fd: Fd, bytes: &[u8], at: Option<u64>) -> io::Result<usize> {
        if self.write(fd, bytes, at)? < bytes.len() {
            Errno::DiskFull.fail()
        } else {
            Ok(bytes.len())
        }
    }

    /// Makes a file at least so long, with blocks for its data.
    pub fn allocate(&mut self, fd: Fd, end: u64) -> io::Result<()> {
        let length = self.length(fd)?;
        if end > length {
            self.room(length, end - 1, 1)?;
            self.resize(fd, end)?;
        }
        let allocated = self.allocated.entry(self.files.get(fd)?.entry).or_default();
        *allocated = end.max(*allocated);
        Ok(())
    }

    /// Overwrites the part of a range that the file has with zeros.
    pub fn zero(&mut self, fd: Fd, range: Range<u64>) -> io::Result<()> {
        let file = self.writable(fd, Errno::BadDescriptor)?;
        let end = range.end.min(self.length(fd)?) as usize;
        let start = range.start as usize;
        let stored = self.tree.content(self.files.get(fd)?.entry).parts(start, end);
        let parts: Vec<_> = stored.map(|(offset, part)| (offset, part.len())).collect();
        for (offset, count) in parts {
            let bytes = Bytes(vec![0; count]).into();
            self.change(Record::Write { file: file.clone(), offset: offset as u64, bytes });
        }
        Ok(())
    }

    /// Lets the disk's next sync cover this file or folder.
    pub fn flush(&mut self, fd: Fd) -> io::Result<()> {
        let found = self.opened(fd)?;
        let entry = found.existing()?;
        self.change(Record::Flush { file: self.inode(entry, found.path)? });
        self.disk_errors.open_syncs.push_back((self.disk.written, entry));
        Ok(())
    }

    /// Whether it is a folder that has lost its name.
    pub fn is_removed_folder(&mut self, fd: Fd) -> bool {
        matches!(self.files.get(fd), Ok(OpenFile { entry: Entry::Folder(folder), .. }) if self.tree.path_of(*folder).is_err())
    }

    /// A sync that blocks the calling thread. Without threads, that is the whole node.
    pub fn sync(&mut self, fd: Fd) -> io::Result<()> {
        if !self.is_on_disk(fd)? {
            return Ok(());
        }
        self.flush(fd)?;
        self.wait_for_disk();
        Ok(())
    }

    fn wait_for_disk(&mut self) {
        if self.options.has_threads {
            self.begin_sync();
        } else {
            self.outbox.push(Effect::BlockingSync(self.disk.written));
            self.is_blocked = true;
        }
    }

    /// The same for the pages with these bytes. The [simpler disk](crate::recovery) syncs the whole file.
    pub fn sync_range(&mut self, fd: Fd, range: Range<u64>) -> io::Result<()> {
        if !self.is_like_linux {
            return self.sync(fd);
        }
        if range.is_empty() || !self.is_on_disk(fd)? {
            return Ok(());
        }
        let found = self.opened(fd)?;
        let entry = found.existing()?;
        let file = self.inode(entry, found.path)?;
        self.change(Record::FlushRange {
            file,
            offset: range.start,
            length: range.end - range.start,
        });
        self.disk_errors.open_syncs.push_back((self.disk.written, entry));
        self.wait_for_disk();
        Ok(())
    }

    fn is_on_disk(&mut self, fd: Fd) -> io::Result<bool> {
        Ok(Mount::of_path(&self.files.get(fd)?.path).is_durable())
    }

    /// Begins a sync of each file and folder that has a name.
    pub fn sync_all(&mut self) -> io::Result<()> {
        let mut all = vec![(Entry::Folder(ROOT), String::from("/"))];
        for ((folder, name), entry) in &self.tree.names {
            all.push((*entry, self.tree.path_in(*folder, name)?));
        }
        for (entry, path) in all {
            self.record(Record::Flush { file: self.inode(entry, path)? });
            self.disk_errors.open_syncs.push_back((self.disk.written, entry));
        }
        self.begin_sync();
        Ok(())
    }

    pub fn lock(&mut self, fd: Fd, lock: Option<Lock>) -> io::Result<()> {
        let file = self.files.get(fd)?;
        let entry = file.entry;
        if file.lock.take().is_some() {
            wakeups::signal(Cause::FileLock);
        }
        let held = self.files.all().filter(|it| it.entry == entry).find_map(|it| it.lock);
        if held.zip(lock).is_some_and(|both| both != (Lock::Shared, Lock::Shared)) {
            return Errno::WouldBlock.fail();
        }
        self.files.get(fd)?.lock = lock;
        Ok(())
    }
}
