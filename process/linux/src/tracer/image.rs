//! Takes from a new program what would differ between runs: its addresses, its random bytes, its clocks, and some instructions.

use std::fs::File;
use std::time::Duration;

use orrery_kernel::random;
use syscalls::Sysno;

use super::Tracer;
use super::call::Result;
use super::pacing::Work;
use super::process::USER;
use super::real::{self, PAGE, VDSO};

/// The tracer's pages in each process. Linux puts nothing here, and sanitizers take it for the program's memory.
const VDSO_PAGE: u64 = 0x7ef0_0000_0000;
pub(super) const CLOCK_PAGE: u64 = VDSO_PAGE + PAGE;
/// The path by which the program was started.
const NAME_PAGE: u64 = CLOCK_PAGE + PAGE;
/// The path or other argument of a real call.
const PATH_PAGE: u64 = NAME_PAGE + PAGE;
/// The arguments for the interpreter of a script.
pub(super) const ARGUMENT_PAGES: std::ops::Range<u64> = PATH_PAGE + PAGE..PATH_PAGE + 64 * PAGE;

const ARCH_SET_CPUID: u64 = 0x1012;

impl Tracer {
    /// Prepares the running thread, which stands before the first instruction of the `program` that it was started as `path`.
    pub(super) fn prepare_image(&mut self, path: &str, program: String) -> Result {
        let tracee = self.tracee;
        let stack = self.children.place_image(tracee, |caller| {
            let access = libc::PROT_READ | libc::PROT_WRITE | libc::PROT_EXEC;
            let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_FIXED;
            let length = ARGUMENT_PAGES.end - VDSO_PAGE;
            caller.call(Sysno::mmap, &[VDSO_PAGE, length, access as u64, flags as u64])?;
            // Not every processor can trap `cpuid`. A program that then uses `rdrand` fails the repetition of its run.
            let _ = caller.call(Sysno::arch_prctl, &[ARCH_SET_CPUID, 0]);
            Ok(caller.at.rsp)
        })?;
        tracee.write(VDSO_PAGE, &VDSO)?;
        tracee.write(NAME_PAGE, path.as_bytes())?;
        self.rewrite_auxiliary_vector(stack)?;

        let name = path.rsplit('/').next().unwrap_or(path);
        self.thread().name = name.into();
        self.process().name = name.into();
        self.process().program = program;
        Ok(())
    }

    /// The vector follows the arguments and the variables on the stack (System V ABI for AMD64, section 3.4.1).
    fn rewrite_auxiliary_vector(&self, stack: u64) -> Result {
        let tracee = self.tracee;
        let mut address = stack + 8 * (tracee.word(stack)? + 2);
        while tracee.word(address)? != 0 {
            address += 8;
        }
        address += 8;
        loop {
            let [key, value] = tracee.words(address)?;
            match key {
                libc::AT_NULL => return Ok(()),
                libc::AT_RANDOM => tracee.put(value, &[random(), random()])?,
                libc::AT_SYSINFO_EHDR => tracee.put(address, &[key, VDSO_PAGE])?,
                libc::AT_EXECFN => tracee.put(address, &[key, NAME_PAGE])?,
                libc::AT_UID | libc::AT_EUID | libc::AT_GID | libc::AT_EGID => {
                    tracee.put(address, &[key, USER.into()])?;
                }
                _ => {}
            }
            address += 16;
        }
    }

    /// Lends the running thread a real descriptor, to map or execute a file. The caller closes it before the program goes on.
    /// Returns it with the address of an empty path.
    pub(super) fn lend(&mut self, file: &File, access: i32) -> Result<(u64, u64)> {
        let path = real::path_of_descriptor(file) + "\0";
        self.tracee.write(PATH_PAGE, path.as_bytes())?;
        let opened = self.real_call(Sysno::open, &[PATH_PAGE, (access | libc::O_CLOEXEC) as u64]);
        self.tracee.write(PATH_PAGE, &vec![0; path.len()])?;
        Ok((opened?, PATH_PAGE))
    }

    /// To raise `SIGSYS` for a trapped call, Linux resets its action if the program blocks or ignores it.
    pub(super) fn restore_action_after_trap(&mut self) -> Result {
        if let Some(action) = self.process().actions.get(&libc::SIGSYS).copied() {
            self.tracee.put(PATH_PAGE, &action.words)?;
            let arguments = [libc::SIGSYS as u64, PATH_PAGE, 0, size_of::<u64>() as u64];
            self.real_call(Sysno::rt_sigaction, &arguments)?;
        }
        Ok(())
    }

    /// Executes the instruction at which the thread has faulted, if it is `rdtsc`, `rdtscp` or `cpuid`.
    pub(super) fn emulate_instruction(&mut self) -> Result<bool> {
        let mut at = self.tracee.registers()?;
        let work = match self.tracee.array(at.rip) {
            Ok(code @ ([0x0f, 0x31, _] | [0x0f, 0x01, 0xf9])) => {
                let ticks = self.clock.read(libc::CLOCK_MONOTONIC)?.as_nanos() as u64;
                at.rax = ticks & 0xffff_ffff;
                at.rdx = ticks >> 32;
                if code[1] == 0x01 {
                    at.rcx = 0;
                    at.rip += 1;
                }
                Work::Polling
            }
            Ok([0x0f, 0xa2, _]) => {
                let result = real::cpuid(at.rax as u32, at.rcx as u32);
                [at.rax, at.rbx, at.rcx, at.rdx] =
                    [result.eax, result.ebx, result.ecx, result.edx].map(u64::from);
                Work::Loading
            }
            _ => return Ok(false),
        };
        at.rip += 2;
        self.tracee.set_registers(&at)?;
        // How often the C library asks depends on the processor.
        if work == Work::Polling {
            self.pace(work, Duration::ZERO);
        }
        Ok(true)
    }
}
