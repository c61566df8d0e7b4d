//! The numbers by which a program refers to its sockets and files.

use std::collections::BTreeMap;
use std::io;

use super::{Cause, Errno, Kernel, wakeups};

pub(crate) type Fd = i32;

/// Open sockets or files. Several descriptors can refer to one of them.
pub(crate) struct Table<T> {
    /// For each descriptor, the one with which its item was opened.
    first: BTreeMap<Fd, Fd>,
    /// Each with the number of its descriptors.
    items: BTreeMap<Fd, (T, usize)>,
}

impl<T> Table<T> {
    pub(super) const fn new() -> Self {
        Self { first: BTreeMap::new(), items: BTreeMap::new() }
    }

    pub(super) fn insert(&mut self, fd: Fd, item: T) {
        self.first.insert(fd, fd);
        self.items.insert(fd, (item, 1));
    }

    pub(crate) fn get(&mut self, fd: Fd) -> io::Result<&mut T> {
        let item = self.first.get(&fd).and_then(|first| self.items.get_mut(first));
        Ok(&mut item.ok_or(Errno::BadDescriptor)?.0)
    }

    pub(crate) fn has(&self, fd: Fd) -> bool {
        self.first.contains_key(&fd)
    }

    pub(crate) fn all(&mut self) -> impl Iterator<Item = &mut T> {
        self.items.values_mut().map(|(item, _)| item)
    }

    fn duplicate(&mut self, fd: Fd, copy: Fd) -> Option<Fd> {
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
    pub(super) const fn new_descriptor(&mut self) -> Fd {
        self.last_descriptor += 1;
        self.last_descriptor
    }

    pub(crate) fn duplicate(&mut self, fd: Fd) -> io::Result<Fd> {
        let copy = self.new_descriptor();
        let copy = self
            .sockets
            .duplicate(fd, copy)
            .or_else(|| self.files.duplicate(fd, copy))
            .or_else(|| self.pollables.duplicate(fd, copy));
        Ok(copy.ok_or(Errno::BadDescriptor)?)
    }

    pub(crate) fn close(&mut self, fd: Fd) {
        // The process loses its locks with any descriptor of the file.
        if let Ok(entry) = self.files.get(fd).map(|file| file.entry) {
            self.release_range_locks(entry, None);
        }
        if let Some(file) = self.files.remove(fd) {
            self.release_range_locks(file.entry, Some(file.id));
            wakeups::signal(Cause::FileLock);
        }
        self.pollables.remove(fd);
        if let Some(socket) = self.sockets.remove(fd) {
            self.close_socket(socket);
        }
    }
}

/// A descriptor that is closed when it is dropped.
#[derive(Debug)]
pub(crate) struct Owned(pub(crate) Fd);

impl Owned {
    pub(crate) fn call<T>(&self, call: impl FnOnce(&mut Kernel, Fd) -> T) -> T {
        super::with(|kernel| call(kernel, self.0))
    }
}

impl Drop for Owned {
    fn drop(&mut self) {
        super::try_with(|kernel| kernel.close(self.0));
    }
}
