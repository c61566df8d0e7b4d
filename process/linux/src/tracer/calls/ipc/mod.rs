//! Shared memory and semaphores of System V (sysvipc(7)). They belong to one start of a machine, and Linux knows none of their keys.

mod memory;
mod semaphores;

use std::collections::{BTreeMap, BTreeSet};

use crate::tracer::call::{Result, fail};
use crate::tracer::process::{Id, USER};
use crate::tracer::real::{Tracee, pair};

/// The offset of the mode in an `ipc_perm`.
const MODE: u64 = 20;

#[derive(Default)]
pub(crate) struct Ipc {
    segments: Table<memory::Segment>,
    sets: Table<semaphores::Set>,
    /// The threads that have yet to return from a completed `semop` on a removed set.
    done_before_removal: BTreeSet<Id>,
}

impl Ipc {
    pub(crate) const fn set_isolated(&mut self, is_isolated: bool) {
        self.segments.is_caller_isolated = is_isolated;
        self.sets.is_caller_isolated = is_isolated;
    }
}

struct Object<T> {
    key: i32,
    /// Whether an isolated client has made it without a key.
    is_isolated: bool,
    mode: i32,
    /// In seconds of the wall clock, like all times here.
    changed_at: u64,
    content: T,
}

impl<T> Object<T> {
    /// An `ipc_perm`.
    fn permissions(&self) -> [u64; 6] {
        [pair(self.key as u32, USER), pair(USER, USER), pair(USER, self.mode as u32), 0, 0, 0]
    }

    fn set_permissions(&mut self, tracee: Tracee, address: u64, now: u64) -> Result {
        self.mode = self.mode & !0o777 | tracee.int(address.wrapping_add(MODE))? & 0o777;
        self.changed_at = now;
        Ok(())
    }
}

struct Table<T> {
    objects: BTreeMap<i32, Object<T>>,
    last_id: i32,
    is_caller_isolated: bool,
}

impl<T> Default for Table<T> {
    fn default() -> Self {
        Self { objects: BTreeMap::new(), last_id: 0, is_caller_isolated: false }
    }
}

impl<T> Table<T> {
    /// The id that a key has, or `None` if the flags ask for a new object.
    fn find(&self, key: i32, flags: i32) -> Result<Option<i32>> {
        if key == libc::IPC_PRIVATE {
            return Ok(None);
        }
        let creates = flags & libc::IPC_CREAT != 0;
        match self.objects.iter().find(|(_, object)| object.key == key) {
            Some(_) if creates && flags & libc::IPC_EXCL != 0 => fail(libc::EEXIST),
            Some((id, _)) => Ok(Some(*id)),
            None if creates => Ok(None),
            None => fail(libc::ENOENT),
        }
    }

    fn add(&mut self, key: i32, flags: i32, now: u64, content: T) -> u64 {
        self.last_id += 1;
        let is_isolated = self.is_caller_isolated && key == libc::IPC_PRIVATE;
        let object = Object { key, is_isolated, mode: flags & 0o777, changed_at: now, content };
        self.objects.insert(self.last_id, object);
        self.last_id as u64
    }

    fn get(&mut self, id: i32) -> Result<&mut Object<T>> {
        match self.objects.get_mut(&id) {
            Some(object) if self.is_caller_isolated || !object.is_isolated => Ok(object),
            _ => fail(libc::EINVAL),
        }
    }
}
