//! The calls for files. Each changes the tree at once, and appends its record to the disk.

use std::io::{self, SeekFrom};
use std::path::Path;

use super::tree::{Entry, Found};
use super::{Errno, Fd, Kernel};
use crate::wire::{Bytes, Inode, Record};

/// The length of the longest file. Files are kept in memory, holes included.
const LONGEST: u64 = 1 << 30;

/// A path, and the folder in which it begins.
pub(crate) type At<'a> = (usize, &'a Path);

#[derive(Clone, Copy, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are the flags of `open`")]
pub(crate) struct Flags {
    pub(crate) read: bool,
    pub(crate) write: bool,
    pub(crate) append: bool,
    pub(crate) truncate: bool,
    pub(crate) create: bool,
    pub(crate) create_new: bool,
    /// Whether each write is followed by a sync.
    pub(crate) sync: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lock {
    Shared,
    Exclusive,
}

pub(crate) struct OpenFile {
    pub(crate) entry: Entry,
    /// The path by which it was opened.
    pub(crate) path: String,
    pub(crate) flags: Flags,
    position: u64,
    lock: Option<Lock>,
}

impl OpenFile {
    /// The file, if it is open for writing.
    fn writable(&self) -> Option<Inode> {
        let Entry::File(number) = self.entry else { return None };
        self.flags.write.then(|| Inode { number: Some(number), path: self.path.clone() })
    }
}

impl Kernel {
    fn change(&mut self, record: Record) {
        self.tree.apply(&record);
        self.disk.append(record, &mut self.outbox);
    }

    pub(crate) fn find(&self, (folder, path): At<'_>) -> io::Result<Found> {
        self.tree.find(folder, path)
    }

    /// The whole path of a name that must not exist yet.
    fn vacant(&self, at: At<'_>) -> io::Result<String> {
        let Found { path, entry: None } = self.find(at)? else { return Errno::Exists.fail() };
        Ok(path)
    }

    pub(crate) fn open(&mut self, at: At<'_>, flags: Flags) -> io::Result<Fd> {
        let creates = flags.create || flags.create_new;
        if creates && at.1.to_string_lossy().ends_with('/') {
            return Errno::IsFolder.fail();
        }
        let Found { path, entry } = self.find(at)?;
        let inode = |number| Inode { number: Some(number), path: path.clone() };
        let entry = match entry {
            Some(_) if flags.create_new => return Errno::Exists.fail(),
            Some(Entry::Folder(_)) if flags.write || flags.create => return Errno::IsFolder.fail(),
            Some(Entry::File(number)) if flags.truncate => {
                self.change(Record::Resize { file: inode(number), length: 0 });
                Entry::File(number)
            }
            Some(entry) => entry,
            None if !creates => return Errno::NotFound.fail(),
            None => {
                let number = self.tree.unused_number();
                self.change(Record::Create { file: inode(number) });
                Entry::File(number)
            }
        };
        let fd = self.new_descriptor();
        self.files.insert(fd, OpenFile { entry, path, flags, position: 0, lock: None });
        Ok(fd)
    }

    /// Reads at an offset, or else at the file's position.
    pub(crate) fn read(&mut self, fd: Fd, most: usize, at: Option<u64>) -> io::Result<Vec<u8>> {
        let file = self.files.get(fd)?;
        let content = match file.entry {
            _ if !file.flags.read => return Errno::BadDescriptor.fail(),
            Entry::Folder(_) => return Errno::IsFolder.fail(),
            Entry::File(_) => self.tree.content(file.entry),
        };
        let rest = content.get(at.unwrap_or(file.position) as usize..).unwrap_or_default();
        let bytes = rest[..rest.len().min(most)].to_vec();
        file.position += if at.is_none() { bytes.len() as u64 } else { 0 };
        Ok(bytes)
    }

    pub(crate) fn write(&mut self, fd: Fd, bytes: &[u8], at: Option<u64>) -> io::Result<usize> {
        let open = self.files.get(fd)?;
        let file = open.writable().ok_or(Errno::BadDescriptor)?;
        let length = self.tree.content(open.entry).len() as u64;
        let offset = if open.flags.append { length } else { at.unwrap_or(open.position) };
        let end = offset.saturating_add(bytes.len() as u64);
        if LONGEST < end {
            return Errno::FileTooLarge.fail();
        }
        if !bytes.is_empty() {
            open.position = if at.is_none() { end } else { open.position };
            self.change(Record::Write { file, offset, bytes: Bytes(bytes.to_vec()) });
        }
        Ok(bytes.len())
    }

    pub(crate) fn seek(&mut self, fd: Fd, to: SeekFrom) -> io::Result<u64> {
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

    pub(crate) fn resize(&mut self, fd: Fd, length: u64) -> io::Result<()> {
        let file = self.files.get(fd)?.writable().ok_or(Errno::Invalid)?;
        if LONGEST < length {
            return Errno::FileTooLarge.fail();
        }
        self.change(Record::Resize { file, length });
        Ok(())
    }

    /// Lets the disk's next sync cover this file or folder.
    pub(crate) fn flush(&mut self, fd: Fd) -> io::Result<()> {
        let open = self.files.get(fd)?;
        let file = match open.entry {
            Entry::File(number) => Inode { number: Some(number), path: open.path.clone() },
            Entry::Folder(folder) => Inode { number: None, path: self.tree.path_of(folder)? },
        };
        self.change(Record::Flush { file });
        Ok(())
    }

    pub(crate) fn lock(&mut self, fd: Fd, lock: Option<Lock>) -> io::Result<()> {
        let file = self.files.get(fd)?;
        let entry = file.entry;
        file.lock = None;
        let held = self.files.all().filter(|it| it.entry == entry).find_map(|it| it.lock);
        if held.zip(lock).is_some_and(|both| both != (Lock::Shared, Lock::Shared)) {
            return Errno::WouldBlock.fail();
        }
        self.files.get(fd)?.lock = lock;
        Ok(())
    }

    /// What is in a folder. The order is random, because real file systems promise none.
    pub(crate) fn list(&self, folder: Entry) -> io::Result<Vec<(String, Entry)>> {
        let Entry::Folder(folder) = folder else { return Errno::NotFolder.fail() };
        let mut all: Vec<_> =
            self.tree.inside(folder).map(|(name, it)| (name.clone(), it)).collect();
        all.sort_by_cached_key(|_| orrery_seal::random());
        Ok(all)
    }

    pub(crate) fn create_folder(&mut self, at: At<'_>) -> io::Result<()> {
        self.change(Record::CreateDir { path: self.vacant(at)? });
        Ok(())
    }

    pub(crate) fn link(&mut self, from: At<'_>, to: At<'_>) -> io::Result<()> {
        let Entry::File(number) = self.find(from)?.existing()? else {
            return Errno::NotPermitted.fail();
        };
        self.change(Record::Create {
            file: Inode { number: Some(number), path: self.vacant(to)? },
        });
        Ok(())
    }

    /// Checks that `entry` is an empty folder, or else that it is a file.
    fn expect_removable(&self, entry: Entry, is_folder: bool) -> io::Result<()> {
        match entry {
            Entry::File(_) if is_folder => Errno::NotFolder.fail(),
            Entry::Folder(_) if !is_folder => Errno::IsFolder.fail(),
            Entry::Folder(it) if self.tree.inside(it).next().is_some() => Errno::NotEmpty.fail(),
            _ => Ok(()),
        }
    }

    pub(crate) fn remove(&mut self, at: At<'_>, is_folder: bool) -> io::Result<()> {
        let found = self.find(at)?;
        self.expect_removable(found.existing()?, is_folder)?;
        self.change(Record::Remove { path: found.path });
        Ok(())
    }

    pub(crate) fn rename(&mut self, from: At<'_>, to: At<'_>) -> io::Result<()> {
        let (from, to) = (self.find(from)?, self.find(to)?);
        let entry = from.existing()?;
        match to.entry {
            Some(other) if other == entry => return Ok(()),
            _ if Path::new(&to.path).starts_with(&from.path) => return Errno::Invalid.fail(),
            Some(other) => self.expect_removable(other, matches!(entry, Entry::Folder(_)))?,
            None => {}
        }
        self.change(Record::Rename { from: from.path, to: to.path });
        Ok(())
    }
}
