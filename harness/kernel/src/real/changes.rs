//! Changes of paths that may name real files. Each first copies what it changes, so that a crash can undo it.

use std::io::{self, SeekFrom};
use std::time::Duration;

use super::{Located, Lower, Target};
use crate::wire::{Bytes, Inode, Item, Record};
use crate::{Entry, Errno, Flags, Kernel, ROOT};

/// The most bytes that one call copies.
const LARGEST_COPY: u64 = 256 << 20;

impl Kernel {
    /// Copies what is at a path to the disk, with the folders above it. A folder comes without its contents.
    pub fn copy_up(&mut self, located: &Located) -> io::Result<()> {
        let path = &located.path;
        self.isolation.check_change(path)?;
        if matches!(located.target, Some(Target::Own(_))) || self.tree.entry(path).is_some() {
            return Ok(());
        }
        if matches!(path.as_str(), "/proc" | "/sys") {
            return Errno::Denied.fail();
        }
        let folder = self.locate(path.trim_end_matches(|letter| letter != '/'), true)?;
        self.copy_up(&folder)?;
        let Some(Target::Lower(lower)) = &located.target else { return Ok(()) };
        match lower {
            Lower::Folder => {
                self.record(Record::Create { file: Item::RealFolder { path: path.clone() } });
            }
            Lower::Link(text) => {
                let file = self.inode(Entry::Link(self.tree.unused_number()), path.clone())?;
                self.record(Record::Create { file: Item::RealLink { file, target: text.clone() } });
            }
            Lower::Descriptor(_) => return Errno::Denied.fail(),
            Lower::File { .. } | Lower::Text(_) => self.copy_file(path, lower)?,
        }
        let copy = self.look_up(located.at(), false)?;
        self.real.copies.insert(copy, lower.status(path).inode);
        self.follow_copy(path, copy);
        self.reopen(path)
    }

    /// The name comes last, so that a crash leaves the whole copy or the original.
    fn copy_file(&mut self, path: &str, lower: &Lower) -> io::Result<()> {
        let status = lower.status(path);
        if status.length > LARGEST_COPY {
            return Errno::FileTooLarge.fail();
        }
        let bytes = Bytes(lower.read(0, usize::MAX)?);
        let file = Inode {
            number: Some(self.tree.unused_number()),
            path: path.into(),
            time: status.modified,
        };
        self.record(Record::Create {
            file: Item::Mode { file: file.clone(), mode: status.mode & 0o7777 },
        });
        if !bytes.0.is_empty() {
            self.record(Record::Write { file: file.clone(), offset: 0, bytes: bytes.into() });
            self.record(Record::Flush { file: file.clone() });
        }
        self.record(Record::Create { file: Item::RealFile { file } });
        Ok(())
    }

    /// Lets the descriptors of an original refer to its copy.
    fn reopen(&mut self, path: &str) -> io::Result<()> {
        let originals: Vec<_> = self
            .lower_files
            .extract_if(.., |_, open| open.path == path && !open.keeps_original)
            .collect();
        for (fd, original) in originals {
            let copy =
                self.open((ROOT, path.as_ref()), Flags { read: true, ..Flags::default() })?;
            self.seek(copy, SeekFrom::Start(original.position))?;
            self.files.duplicate(copy, fd);
            self.close(copy);
        }
        Ok(())
    }

    /// Copies a path and all below it, and hides the originals for good.
    fn take_over(&mut self, located: &Located, room: &mut u64) -> io::Result<()> {
        let Some(lower) = self.lower(&located.path) else { return self.copy_up(located) };
        *room = room.checked_sub(lower.status(&located.path).length).ok_or(Errno::DiskFull)?;
        self.copy_up(located)?;
        for (_, child) in self.children(located).unwrap_or_default() {
            self.take_over(&child, room)?;
        }
        self.record(Record::Create { file: Item::Whiteout { path: located.path.clone() } });
        Ok(())
    }

    fn has_children(&mut self, located: &Located) -> bool {
        self.children(located).is_ok_and(|children| !children.is_empty())
    }

    pub fn remove_located(&mut self, located: &Located, is_folder: bool) -> io::Result<()> {
        located.existing()?;
        self.isolation.check_removal(&located.path)?;
        if is_folder {
            crate::mounts::check_no_mount_point(&located.path)?;
        }
        if self.has_children(located) {
            return if is_folder { Errno::NotEmpty.fail() } else { Errno::IsFolder.fail() };
        }
        self.take_over(located, &mut { LARGEST_COPY })?;
        self.remove(located.at(), is_folder)?;
        self.isolation.temporary.remove(&located.path);
        Ok(())
    }

    pub fn rename_located(&mut self, from: &Located, to: &Located) -> io::Result<()> {
        let is_folder = from.existing()?.is_folder();
        self.isolation.check_removal(&from.path)?;
        self.isolation.check_removal(&to.path)?;
        crate::mounts::check_no_mount_point(&from.path)?;
        crate::mounts::check_no_mount_point(&to.path)?;
        crate::mounts::check_same_mount(&from.path, &to.path)?;
        if from.path != to.path && self.has_children(to) {
            return if is_folder { Errno::NotEmpty.fail() } else { Errno::IsFolder.fail() };
        }
        let mut room = LARGEST_COPY;
        self.take_over(from, &mut room)?;
        self.take_over(to, &mut room)?;
        self.rename(from.at(), to.at())?;
        self.isolation.temporary.remove(&from.path);
        Ok(())
    }

    /// The file or folder on the disk, which is copied there if necessary.
    pub fn own(&mut self, located: &Located) -> io::Result<Entry> {
        self.isolation.check_change(&located.path)?;
        if let Target::Own(entry) = located.existing()? {
            return Ok(*entry);
        }
        self.copy_up(located)?;
        self.look_up(located.at(), false)
    }

    pub fn set_modified(&mut self, located: &Located, time: Duration) -> io::Result<()> {
        match self.own(located)? {
            Entry::Folder(folder) => self.folder_times.set(folder, time),
            Entry::File(number) | Entry::Link(number) => {
                let file = Inode { number: Some(number), path: located.path.clone(), time };
                self.change(Record::Create { file: Item::Modified { file } });
            }
        }
        Ok(())
    }

    /// Creates the file of a Unix socket or a named pipe. Its type is in the mode.
    pub fn create_special_file(&mut self, located: &Located, mode: u32) -> io::Result<()> {
        self.copy_up(located)?;
        let file = self.inode(Entry::File(self.tree.unused_number()), located.path.clone())?;
        self.change(Record::Create { file: Item::Mode { file: file.clone(), mode } });
        self.change(Record::Create { file: Item::File(file) });
        Ok(())
    }
}
