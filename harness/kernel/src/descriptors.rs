//! The numbers by which a program refers to its sockets and files.

use std::collections::BTreeMap;
use std::io;

use crate::range_locks::Owner;
use crate::{Cause, Errno, Kernel, wakeups};

pub type Fd = i32;

/// Open sockets or files. Several descriptors can refer to one of them.
pub struct Table<T> {
    /// For each descriptor, the one with which its item was opened.
    first: BTreeMap<Fd, Fd>,
    /// Each with the number of its descriptors.
    items: BTreeMap<Fd, (T, usize)>,
}

impl<T> Table<T> {
    pub(crate) const fn new() -> Self {
        Self { first: BTreeMap::new(), items: BTreeMap::new() }
    }

    pub(crate) fn insert(&mut self, fd: Fd, item: T) {
        self.first.insert(fd, fd);
        self.items.insert(fd, (item, 1));
    }

    pub fn get(&mut self, fd: Fd) -> io::Result<&mut T> {
        let item = self.first.get(&fd).and_then(|first| self.items.get_mut(first));
        Ok(&mut item.ok_or(Errno::BadDescriptor)?.0)
    }

    pub fn has(&self, fd: Fd) -> bool {
        self.first.contains_key(&fd)
    }

    pub(crate) fn are_same(&self, one: Fd, other: Fd) -> bool {
        self.first.get(&one) == self.first.get(&other)
    }

    /// The first descriptor of an item.
    pub(crate) fn find(&self, is_meant: impl Fn(&T) -> bool) -> Option<Fd> {
        self.items.iter().find(|(_, (item, _))| is_meant(item)).map(|(fd, _)| *fd)
    }

    pub fn all(&mut self) -> impl Iterator<Item = &mut T> {
        self.items.values_mut().map(|(item, _)| item)
    }

    pub(crate) fn duplicate(&mut self, fd: Fd, copy: Fd) -> Option<Fd> {
        let first = *self.first.get(&fd)?;
        self.items.get_mut(&first)?.1 += 1;
        self.first.insert(copy, first);
        Some(copy)
    }

    /// Returns the item if this was its last descriptor.
    fn remove(&mut self, fd: Fd) -> Option<T> {
        let first = self.first.remove(&fd)?;
        let (_, count) = self.items.get_mut(&first)?;
        *count -= 1;
        if *count == 0 { Some(self.items.remove(&first)?.0) } else { None }
    }
}

impl Kernel {
    pub(crate) const fn new_descriptor(&mut self) -> Fd {
        self.last_descriptor += 1;
        self.last_descriptor
    }

    pub fn duplicate(&mut self, fd: Fd) -> io::Result<Fd> {
        let copy = self.new_descriptor();
        let copy = self
            .sockets
            .duplicate(fd, copy)
            .or_else(|| self.files.duplicate(fd, copy))
            .or_else(|| self.pollables.duplicate(fd, copy));
        Ok(copy.ok_or(Errno::BadDescriptor)?)
    }

    /// A process loses its locks with any descriptor of the file.
    pub fn release_locks_of_process(&mut self, fd: Fd) {
        if let Ok(entry) = self.files.get(fd).map(|file| file.entry) {
            self.release_range_locks(entry, Owner::Process(self.process));
        }
    }

    pub fn close(&mut self, fd: Fd) {
        self.release_locks_of_process(fd);
        self.close_keeping_locks(fd);
    }

    /// Closes a descriptor that belongs to no process.
    pub fn close_keeping_locks(&mut self, fd: Fd) {
        self.lower_files.remove(&fd);
        if let Some(file) = self.files.remove(fd) {
            self.release_range_locks(file.entry, Owner::File(file.id));
            wakeups::signal(Cause::FileLock);
            self.write_back_if_rewritten(&file);
            self.report_if_gone(file.entry);
        }
        self.pollables.remove(fd);
        self.remove_from_epolls(fd);
        if let Some(socket) = self.sockets.remove(fd) {
            self.close_socket(socket);
        }
    }
}
