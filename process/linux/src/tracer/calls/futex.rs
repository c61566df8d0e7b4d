//! Futexes, from which programs build their locks (futex(2)). As on Linux, threads are woken in the order in which they came.

use std::io;

use super::time::Unit;
use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Halt, OnSignal, Result, fail};
use crate::tracer::pacing::Work;
use crate::tracer::process::{Id, Thread};
use crate::tracer::real::Tracee;

const ANY: u32 = u32::MAX;
/// Linux follows a list of robust locks so far.
const MAX_ROBUST_LOCKS: usize = 2048;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Key {
    Private { process: Id, address: u64 },
    Shared { inode: u64, offset: u64 },
}

pub(crate) struct FutexWait {
    key: Key,
    thread: Id,
    bits: u32,
}

impl Tracer {
    fn key(&self, tracee: Tracee, address: u64, operation: i32) -> Key {
        if operation & libc::FUTEX_PRIVATE_FLAG == 0
            && self.mappings.is_any_shared
            && let Some(region) = tracee.region_at(address)
            && region.is_shared()
        {
            return Key::Shared { inode: region.inode, offset: region.offset_of(address) };
        }
        Key::Private { process: self.kernel.process, address }
    }

    pub(super) fn futex(
        &mut self,
        [address, operation, value, timeout, other, third]: [u64; 6],
    ) -> Answer {
        let operation = operation as i32;
        let value = value as i32;
        let key = self.key(self.tracee, address, operation);
        let command = operation & libc::FUTEX_CMD_MASK;
        let has_bits = matches!(command, libc::FUTEX_WAIT_BITSET | libc::FUTEX_WAKE_BITSET);
        let bits = if has_bits { third as u32 } else { ANY };
        self.call.work = Work::Locking;
        match command {
            _ if !address.is_multiple_of(4) || bits == 0 => fail(libc::EINVAL),
            libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET => {
                let mut time = None;
                if self.call.is_first_attempt() {
                    time = self.timeout(timeout, Unit::Nanos)?;
                    if has_bits && let Some(due) = time {
                        let is_wall = operation & libc::FUTEX_CLOCK_REALTIME != 0;
                        self.call.is_on_wall_clock = is_wall;
                        time = Some(self.clock.until(
                            if is_wall { libc::CLOCK_REALTIME } else { libc::CLOCK_MONOTONIC },
                            due,
                        )?);
                    }
                    if self.tracee.int(address)? != value {
                        return fail(libc::EAGAIN);
                    }
                    self.futexes.push(FutexWait { key, thread: self.running, bits });
                } else if !self.futexes.iter().any(|wait| wait.thread == self.running) {
                    return Ok(0);
                }
                if self.is_over(time) {
                    self.leave_futex(self.running);
                    return fail(libc::ETIMEDOUT);
                }
                Err(Halt::Wait(
                    vec![],
                    if timeout == 0 { OnSignal::Restarts } else { OnSignal::Fails },
                ))
            }
            libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET => {
                let count = self.wake_futex(key, bits, value.max(1));
                if count > 0 {
                    self.call.work = Work::Unlocking;
                }
                Ok(count)
            }
            libc::FUTEX_CMP_REQUEUE if self.tracee.int(address)? != third as i32 => {
                fail(libc::EAGAIN)
            }
            libc::FUTEX_REQUEUE | libc::FUTEX_CMP_REQUEUE => {
                let mut count = self.wake_futex(key, ANY, value);
                let other = self.key(self.tracee, other, operation);
                // These calls have a second count in place of the timeout.
                for wait in self
                    .futexes
                    .iter_mut()
                    .filter(|wait| wait.key == key)
                    .take(timeout as u32 as usize)
                {
                    wait.key = other;
                    count += 1;
                }
                Ok(count)
            }
            _ => Err(self.decline_among(&super::optional::FUTEX, command)),
        }
    }

    fn wake_futex(&mut self, key: Key, bits: u32, most: i32) -> u64 {
        let mut count = 0;
        for wait in self
            .futexes
            .extract_if(.., |wait| wait.key == key && wait.bits & bits != 0)
            .take(most as usize)
        {
            self.scheduler.wake_thread(wait.thread);
            count += 1;
        }
        count
    }

    pub(super) fn leave_futex(&mut self, thread: Id) {
        self.futexes.retain(|wait| wait.thread != thread);
    }

    pub(super) fn set_tid_address(&mut self, address: u64) -> u64 {
        self.thread().cleared_at_exit = address;
        self.running as u64
    }

    pub(super) fn set_robust_list(&mut self, head: u64, size: u64) -> Result {
        if size != 24 {
            return fail(libc::EINVAL);
        }
        self.thread().robust_list = head;
        Ok(())
    }

    /// Wakes those who wait for the end of a thread, or for its locks. Linux ignores bad addresses here.
    pub(crate) fn release_futexes(&mut self, id: Id, thread: &Thread) {
        self.leave_futex(id);
        let _ = self.release_robust_locks(id, thread);
        if thread.cleared_at_exit != 0 {
            let _ = self.set_and_wake(thread.tracee, thread.cleared_at_exit, 0);
        }
    }

    fn set_and_wake(&mut self, tracee: Tracee, address: u64, value: u32) -> io::Result<()> {
        tracee.put_int(address, value as i32)?;
        self.wake_futex(self.key(tracee, address, 0), ANY, 1);
        Ok(())
    }

    /// See `Documentation/locking/robust-futex-ABI.rst` of Linux.
    fn release_robust_locks(
        &mut self,
        id: Id,
        &Thread { tracee, robust_list, .. }: &Thread,
    ) -> io::Result<()> {
        let [mut entry, offset] = tracee.words(robust_list)?;
        for _ in 0..MAX_ROBUST_LOCKS {
            if entry == robust_list {
                break;
            }
            let lock = entry.wrapping_add(offset);
            let value = tracee.int(lock)? as u32;
            if value & libc::FUTEX_TID_MASK == id as u32 {
                self.set_and_wake(
                    tracee,
                    lock,
                    value & libc::FUTEX_WAITERS | libc::FUTEX_OWNER_DIED,
                )?;
            }
            entry = tracee.word(entry)?;
        }
        Ok(())
    }
}
