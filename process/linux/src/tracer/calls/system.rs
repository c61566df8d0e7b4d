//! What a process can ask about its machine and itself.

use syscalls::Sysno;

use super::optional::PRCTL;
use super::time::Unit;
use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Result, fail};
use crate::tracer::process::{Id, Process, USER};
use crate::tracer::real::STACK_LIMIT;
use crate::tracer::system_files::MEMORY;
use crate::tracer::terminal::Device;

/// What `getpriority` returns for a niceness of zero.
pub(super) const USUAL_PRIORITY: u64 = 20;

const RESOURCES: u32 = 16;
const STACK: u32 = 3;
const CORE: u32 = 4;
const DESCRIPTORS: u32 = 7;

/// The bytes of a thread's name.
const NAME: usize = 15;
/// The requests of `arch_prctl` for the registers fs and gs.
const SEGMENT_REQUESTS: std::ops::RangeInclusive<u64> = 0x1001..=0x1004;

/// The one user can give nothing away, and become nobody else.
pub(super) fn keep_user(ids: &[u64]) -> Result {
    if ids.iter().all(|id| matches!(*id as u32, USER | u32::MAX)) {
        Ok(())
    } else {
        fail(libc::EPERM)
    }
}

/// The soft and the hard limit. Only that of descriptors has an effect.
fn limit(process: &Process, resource: u32) -> [u64; 2] {
    process.limits.get(&resource).copied().unwrap_or(match resource {
        STACK => [STACK_LIMIT; 2],
        CORE => [0, u64::MAX],
        DESCRIPTORS => [16_384; 2],
        _ => [u64::MAX; 2],
    })
}

impl Tracer {
    pub(super) fn most_descriptors(&mut self) -> i32 {
        limit(self.process(), DESCRIPTORS)[0] as i32
    }

    pub(super) fn prlimit(&mut self, id: Id, resource: u32, new: u64, old: u64) -> Result {
        if resource >= RESOURCES {
            return fail(libc::EINVAL);
        }
        let before = limit(self.find_process(id)?, resource);
        if new != 0 {
            let [soft, hard] = self.tracee.words(new)?;
            if soft > hard {
                return fail(libc::EINVAL);
            }
            if hard > before[1] {
                return fail(libc::EPERM);
            }
            self.find_process(id)?.limits.insert(resource, [soft, hard]);
        }
        Ok(self.tracee.put(old, &before)?)
    }

    pub(super) fn uname(&self, result: u64) -> Result {
        let fields = ["Linux", &self.host_name(), "5.4.0", "#1", "x86_64", "(none)"];
        let mut bytes = [[0; 65]; 6];
        for (field, text) in bytes.iter_mut().zip(fields) {
            let length = text.len().min(field.len() - 1);
            field[..length].copy_from_slice(&text.as_bytes()[..length]);
        }
        Ok(self.tracee.write(result, bytes.as_flattened())?)
    }

    pub(super) fn sysinfo(&self, result: u64) -> Result {
        let uptime = self.clock.monotonic().as_secs();
        let threads = self.threads.len() as u64;
        Ok(self
            .tracee
            .put(result, &[uptime, 0, 0, 0, MEMORY, MEMORY, 0, 0, 0, 0, threads, 0, 0, 1])?)
    }

    /// Writes an `rusage`.
    pub(super) fn put_usage(&self, result: u64) -> Result {
        let mut usage = [0; size_of::<libc::rusage>() / 8];
        usage[..2].copy_from_slice(&Unit::Micros.encode(self.clock.since_start()));
        Ok(self.tracee.put(result, &usage)?)
    }

    pub(super) fn put_each(&self, results: &[u64], value: u32) -> Result {
        Ok(results.iter().try_for_each(|result| self.tracee.put_int(*result, value as i32))?)
    }

    pub(super) fn sched_getaffinity(&self, room: u32, result: u64) -> Answer {
        if room < 8 {
            return fail(libc::EINVAL);
        }
        self.tracee.put(result, &[1])?;
        Ok(8)
    }

    pub(super) fn getrandom(&self, result: u64, count: usize) -> Answer {
        let bytes = Device::Random.read(count)?;
        self.tracee.write(result, &bytes)?;
        Ok(bytes.len() as u64)
    }

    pub(super) fn prctl(&mut self, option: i32, argument: u64) -> Answer {
        match option {
            libc::PR_SET_NAME => {
                let mut name = self.tracee.text(argument)?;
                name.truncate(NAME);
                self.thread().name = String::from_utf8_lossy(&name).into();
            }
            libc::PR_GET_NAME => {
                let mut name = self.thread().name.clone().into_bytes();
                name.resize(NAME, 0);
                name.push(0);
                self.tracee.write(argument, &name)?;
            }
            libc::PR_SET_PDEATHSIG if argument > 64 => return fail(libc::EINVAL),
            libc::PR_SET_PDEATHSIG => self.process().death_signal = argument as i32,
            libc::PR_GET_PDEATHSIG => {
                let signal = self.process().death_signal;
                self.tracee.put_int(argument, signal)?;
            }
            libc::PR_SET_CHILD_SUBREAPER => self.process().is_subreaper = argument != 0,
            libc::PR_GET_CHILD_SUBREAPER => {
                let is_subreaper = self.process().is_subreaper;
                self.tracee.put_int(argument, is_subreaper.into())?;
            }
            // No process gains privileges or dumps its core anyway, and the others concern only speed.
            libc::PR_GET_NO_NEW_PRIVS => return Ok(1),
            libc::PR_SET_NO_NEW_PRIVS
            | libc::PR_GET_SECUREBITS
            | libc::PR_SET_DUMPABLE
            | libc::PR_GET_DUMPABLE
            | libc::PR_SET_THP_DISABLE
            | libc::PR_SET_TIMERSLACK => {}
            libc::PR_CAPBSET_READ if argument <= 37 => {}
            // A kernel may lack these.
            libc::PR_CAPBSET_READ | libc::PR_GET_THP_DISABLE.. => return fail(libc::EINVAL),
            _ => return Err(self.decline_among(&PRCTL, option)),
        }
        Ok(0)
    }

    pub(super) fn arch_prctl(&mut self, request: u64) -> Answer {
        if !SEGMENT_REQUESTS.contains(&request) {
            return fail(libc::EINVAL);
        }
        let result = self.real_call(Sysno::arch_prctl, &self.call.at.arguments());
        // The call changes registers, and the thread returns with those.
        self.call.at = self.tracee.registers()?;
        result
    }
}
