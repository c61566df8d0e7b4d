//! Sets of semaphores (semop(2)). A call applies all its operations, or waits and applies none.
//!
//! The thread that changes a value also applies the waiting calls that can now succeed, the oldest
//! first, as Linux does. A woken thread only fetches its result. With one semaphore of value 0:
//!
//! ```text
//! thread   call   value   what happens
//! A        -2     0       A waits
//! B        -1     0       B waits
//! C        +1     0       1 is too little for A, so the call of B is applied, and B wakes
//! C        -1     0       C waits, even if B has not run yet
//! ```
//!
//! If B had to try again after it woke, C could take the unit back first.

use std::collections::BTreeMap;

use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Halt, OnSignal, Result, fail};
use crate::tracer::calls::time::Unit;
use crate::tracer::pacing::Work;
use crate::tracer::process::Id;
use crate::tracer::real::bytes_of;

/// Linux's defaults.
const LARGEST_VALUE: i32 = 32_767;
const LARGEST_SET: usize = 32_000;
const MAX_OPERATIONS: u32 = 500;
/// In all sets together.
const MAX_SEMAPHORES: usize = 1 << 18;

#[derive(Clone, Default)]
struct Semaphore {
    value: i32,
    last_user: Id,
    /// What the end of each process adds.
    undo: BTreeMap<Id, i32>,
}

/// A `sembuf`.
#[derive(Clone, Copy)]
struct Operation {
    index: usize,
    change: i32,
    flags: i32,
}

impl Operation {
    fn decode(bytes: [u8; 6]) -> Self {
        Self {
            index: u16::from_ne_bytes([bytes[0], bytes[1]]).into(),
            change: i16::from_ne_bytes([bytes[2], bytes[3]]).into(),
            flags: i16::from_ne_bytes([bytes[4], bytes[5]]).into(),
        }
    }
}

#[derive(Clone, Copy)]
enum Outcome {
    Done,
    Failed(i32),
    BlockedAt(Operation),
}

struct Request {
    thread: Id,
    process: Id,
    operations: Vec<Operation>,
    outcome: Outcome,
}

#[derive(Default)]
pub(super) struct Set {
    semaphores: Vec<Semaphore>,
    /// The calls that have not returned.
    requests: Vec<Request>,
    used_at: u64,
}

/// Applies all operations, or none.
fn apply(semaphores: &mut [Semaphore], operations: &[Operation], process: Id) -> Outcome {
    let mut values = BTreeMap::new();
    for operation in operations {
        let value = values.entry(operation.index).or_insert(semaphores[operation.index].value);
        *value += operation.change;
        if *value > LARGEST_VALUE {
            return Outcome::Failed(libc::ERANGE);
        }
        if *value < 0 || operation.change == 0 && *value > 0 {
            if operation.flags & libc::IPC_NOWAIT != 0 {
                return Outcome::Failed(libc::EAGAIN);
            }
            return Outcome::BlockedAt(*operation);
        }
    }
    for operation in operations {
        let semaphore = &mut semaphores[operation.index];
        semaphore.value += operation.change;
        semaphore.last_user = process;
        if operation.flags & libc::SEM_UNDO != 0 {
            let undo = semaphore.undo.entry(process).or_default();
            *undo = undo.saturating_sub(operation.change);
        }
    }
    Outcome::Done
}

impl Set {
    /// Completes the first request that need not wait any longer, and returns its thread.
    fn complete_next(&mut self) -> Option<Id> {
        for request in &mut self.requests {
            if matches!(request.outcome, Outcome::BlockedAt(_)) {
                request.outcome = apply(&mut self.semaphores, &request.operations, request.process);
                if !matches!(request.outcome, Outcome::BlockedAt(_)) {
                    return Some(request.thread);
                }
            }
        }
        None
    }

    fn count_waiting(&self, index: usize, is_for_zero: bool) -> u64 {
        let waits = |request: &&Request| match request.outcome {
            Outcome::BlockedAt(at) => at.index == index && (at.change == 0) == is_for_zero,
            _ => false,
        };
        self.requests.iter().filter(waits).count() as u64
    }

    fn assign(&mut self, first: usize, values: &[i32], process: Id) -> Result {
        assert!(first + values.len() <= self.semaphores.len(), "each value has a semaphore");
        if values.iter().any(|value| !(0..=LARGEST_VALUE).contains(value)) {
            return fail(libc::ERANGE);
        }
        for (semaphore, value) in self.semaphores[first..].iter_mut().zip(values) {
            *semaphore = Semaphore { value: *value, last_user: process, undo: BTreeMap::new() };
        }
        Ok(())
    }
}

impl Tracer {
    pub(crate) fn semget(&mut self, key: i32, count: i32, flags: i32) -> Answer {
        let Ok(count @ ..=LARGEST_SET) = usize::try_from(count) else { return fail(libc::EINVAL) };
        let sets = &mut self.ipc.sets;
        if let Some(id) = sets.find(key, flags)? {
            let fits = count <= sets.get(id)?.content.semaphores.len();
            return if fits { Ok(id as u64) } else { fail(libc::EINVAL) };
        }
        if count == 0 {
            return fail(libc::EINVAL);
        }
        let used: usize = sets.objects.values().map(|set| set.content.semaphores.len()).sum();
        if used + count > MAX_SEMAPHORES {
            let request = format!("`semget` beyond {MAX_SEMAPHORES} semaphores");
            return Err(self.decline(&request, libc::ENOSPC));
        }
        let set = Set { semaphores: vec![Semaphore::default(); count], ..Set::default() };
        Ok(sets.add(key, flags, self.kernel.wall.as_secs(), set))
    }

    fn complete_semops(&mut self) {
        for set in self.ipc.sets.objects.values_mut() {
            while let Some(thread) = set.content.complete_next() {
                self.scheduler.wake_thread(thread);
            }
        }
    }

    fn begin_semop(&mut self, id: i32, list: u64, count: u32) -> Result {
        if count == 0 {
            return fail(libc::EINVAL);
        }
        if count > MAX_OPERATIONS {
            return fail(libc::E2BIG);
        }
        let bytes = self.tracee.read(list, count as usize * size_of::<libc::sembuf>())?;
        let operations: Vec<_> =
            bytes.as_chunks().0.iter().copied().map(Operation::decode).collect();
        let set = &mut self.ipc.sets.get(id)?.content;
        if operations.iter().any(|operation| operation.index >= set.semaphores.len()) {
            return fail(libc::EFBIG);
        }
        let process = self.kernel.process;
        let outcome = apply(&mut set.semaphores, &operations, process);
        set.requests.push(Request { thread: self.running, process, operations, outcome });
        self.complete_semops();
        Ok(())
    }

    pub(crate) fn semop(&mut self, id: i32, list: u64, count: u32, timeout: u64) -> Result {
        self.call.work = Work::Locking;
        let mut time = None;
        if self.call.is_first_attempt() {
            time = self.timeout(timeout, Unit::Nanos)?;
            self.begin_semop(id, list, count)?;
        }
        if self.ipc.done_before_removal.remove(&self.running) {
            return Ok(());
        }
        let is_over = self.is_over(time);
        let set = &mut self.ipc.sets.get(id).or(fail(libc::EIDRM))?.content;
        let request = set.requests.iter().find(|request| request.thread == self.running);
        let result = match request.map(|request| request.outcome) {
            Some(Outcome::Done) => {
                set.used_at = self.kernel.wall.as_secs();
                Ok(())
            }
            Some(Outcome::Failed(errno)) => fail(errno),
            _ if is_over => fail(libc::EAGAIN),
            _ => return Err(Halt::Wait(vec![], OnSignal::Fails)),
        };
        self.leave_semop(self.running);
        result
    }

    pub(crate) fn leave_semop(&mut self, thread: Id) {
        for set in self.ipc.sets.objects.values_mut() {
            set.content.requests.retain(|request| request.thread != thread);
        }
    }

    /// Reverses the operations with `SEM_UNDO` of a process that has ended.
    pub(crate) fn undo_semops(&mut self, process: Id) {
        let sets = self.ipc.sets.objects.values_mut();
        for semaphore in sets.flat_map(|set| &mut set.content.semaphores) {
            if let Some(change) = semaphore.undo.remove(&process) {
                semaphore.value = semaphore.value.saturating_add(change).clamp(0, LARGEST_VALUE);
            }
        }
        self.complete_semops();
    }

    pub(crate) fn semctl(&mut self, id: i32, index: i32, command: i32, argument: u64) -> Answer {
        if matches!(command, libc::IPC_INFO | libc::SEM_STAT..=libc::SEM_STAT_ANY) {
            return Err(self.decline_harmless("`semctl` for all sets", libc::EINVAL));
        }
        self.call.work = Work::Polling;
        let index = index as usize;
        let now = self.kernel.wall.as_secs();
        let object = self.ipc.sets.get(id)?;
        let set = &mut object.content;
        let count = set.semaphores.len();
        match command {
            libc::IPC_RMID => {
                for request in &set.requests {
                    if matches!(request.outcome, Outcome::Done) {
                        self.ipc.done_before_removal.insert(request.thread);
                    }
                    self.scheduler.wake_thread(request.thread);
                }
                self.ipc.sets.objects.remove(&id);
            }
            libc::IPC_SET => object.set_permissions(self.tracee, argument, now)?,
            libc::IPC_STAT => {
                let rest = [set.used_at, 0, object.changed_at, 0, count as u64, 0, 0];
                let status = [&object.permissions()[..], &rest].concat();
                self.tracee.write(argument, &bytes_of(&status))?;
            }
            libc::GETALL => {
                let values = set.semaphores.iter().map(|semaphore| semaphore.value as u16);
                let bytes: Vec<_> = values.flat_map(u16::to_ne_bytes).collect();
                self.tracee.write(argument, &bytes)?;
            }
            libc::SETALL => {
                let bytes = self.tracee.read(argument, 2 * count)?;
                let values = bytes.as_chunks().0.iter().map(|it| u16::from_ne_bytes(*it).into());
                set.assign(0, &values.collect::<Vec<_>>(), self.kernel.process)?;
                object.changed_at = now;
            }
            _ if index >= count => return fail(libc::EINVAL),
            libc::SETVAL => {
                set.assign(index, &[argument as i32], self.kernel.process)?;
                object.changed_at = now;
            }
            libc::GETVAL => return Ok(set.semaphores[index].value as u64),
            libc::GETPID => return Ok(set.semaphores[index].last_user as u64),
            libc::GETNCNT => return Ok(set.count_waiting(index, false)),
            libc::GETZCNT => return Ok(set.count_waiting(index, true)),
            _ => return fail(libc::EINVAL),
        }
        self.complete_semops();
        Ok(0)
    }
}
