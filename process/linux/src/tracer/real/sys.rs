//! The calls that need `unsafe`. No other module has any.

#![expect(unsafe_code, reason = "`fork` and `ptrace` have no safe interface")]

use std::ffi::{CString, c_char, c_long};
use std::io::{Error, ErrorKind, Result};
use std::time::Duration;

use super::Layout;
use super::filter::filters;

// SAFETY: The file defines only read-only data, in a section of its own. This process never executes it.
std::arch::global_asm!(include_str!("vdso.s"), options(raw));

// SAFETY: `vdso.s` defines this symbol, and pads it to this length.
unsafe extern "C" {
    #[link_name = "ORRERY_VDSO"]
    pub(crate) safe static VDSO: [u8; 1024];
}

/// `user_regs_struct`, with the names that the tracer needs.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
#[repr(C)]
pub(crate) struct Registers {
    r15_to_rbp: [u64; 5],
    pub rbx: u64,
    pub r11: u64,
    r10: u64,
    r9: u64,
    r8: u64,
    pub rax: u64,
    pub rcx: u64,
    pub rdx: u64,
    rsi: u64,
    rdi: u64,
    /// The number of the system call.
    pub orig_rax: u64,
    pub rip: u64,
    cs: u64,
    pub flags: u64,
    pub rsp: u64,
    ss: u64,
    pub fs_base: u64,
    other_segments: [u64; 5],
}

const _: () = assert!(size_of::<Registers>() == size_of::<libc::user_regs_struct>());

impl Registers {
    pub(crate) const fn arguments(&self) -> [u64; 6] {
        [self.rdi, self.rsi, self.rdx, self.r10, self.r8, self.r9]
    }

    pub(super) const fn calling(self, number: u64, [rdi, rsi, rdx, r10, r8, r9]: [u64; 6]) -> Self {
        Self { orig_rax: number, rdi, rsi, rdx, r10, r8, r9, ..self }
    }

    /// Linux skips the call, which seems to return this.
    pub(crate) const fn returning(self, result: u64) -> Self {
        Self { orig_rax: u64::MAX, rax: result, ..self }
    }

    /// Linux skips the call, and the thread then makes the one with this number.
    pub(crate) const fn repeating(self, number: u64) -> Self {
        Self { rip: self.rip.wrapping_sub(super::SYSCALL.len() as u64), ..self.returning(number) }
    }
}

/// A `siginfo_t`.
pub(crate) type SignalInfo = [i32; 32];

/// How far a thread runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Resume {
    ToNextCall,
    ToEndOfCall,
    OneInstruction,
}

/// The real ids of a thread that this thread traces. Only [`start`] and the calls of such threads create one.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Tracee {
    pub(super) process: i32,
    pub(super) thread: i32,
}

fn checked(result: c_long) -> Result<c_long> {
    if result < 0 { Err(Error::last_os_error()) } else { Ok(result) }
}

impl Tracee {
    /// # Safety
    /// If the request takes `data` as a pointer, it must be valid for all that the request reads and writes.
    unsafe fn request(self, request: impl Into<i64>, address: u64, data: usize) -> Result<()> {
        // SAFETY: The caller vouches for `data`. No request here takes `address` as a pointer into this process.
        let result = unsafe {
            libc::syscall(libc::SYS_ptrace, request.into(), i64::from(self.thread), address, data)
        };
        checked(result).map(drop)
    }

    /// # Safety
    /// The request must write at most a `T`, and all bytes must be valid for that type.
    unsafe fn get<T: Default>(self, request: impl Into<i64>) -> Result<T> {
        let mut value = T::default();
        // SAFETY: The pointer is valid for a `T`.
        unsafe {
            self.request(request, size_of::<T>() as u64, (&raw mut value).expose_provenance())?;
        };
        Ok(value)
    }

    /// # Safety
    /// The request must read at most a `T`, and write nothing.
    unsafe fn set<T>(self, request: impl Into<i64>, value: &T) -> Result<()> {
        // SAFETY: The pointer is valid for a `T`.
        unsafe {
            self.request(
                request,
                size_of::<T>() as u64,
                std::ptr::from_ref(value).expose_provenance(),
            )
        }
    }

    pub(crate) fn registers(self) -> Result<Registers> {
        // SAFETY: It writes a `user_regs_struct`, which has the size of these integers.
        unsafe { self.get(libc::PTRACE_GETREGS) }
    }

    pub(crate) fn set_registers(self, registers: &Registers) -> Result<()> {
        // SAFETY: It reads a `user_regs_struct`.
        unsafe { self.set(libc::PTRACE_SETREGS, registers) }
    }

    pub(crate) fn float_registers(self) -> Result<[u128; 32]> {
        // SAFETY: It writes a `user_fpregs_struct`, which has 512 bytes.
        unsafe { self.get(libc::PTRACE_GETFPREGS) }
    }

    pub(crate) fn blocked_signals(self) -> Result<u64> {
        // SAFETY: It writes as many bytes as `get` tells it.
        unsafe { self.get(libc::PTRACE_GETSIGMASK) }
    }

    pub(crate) fn set_blocked_signals(self, mask: u64) -> Result<()> {
        // SAFETY: It reads as many bytes as `set` tells it.
        unsafe { self.set(libc::PTRACE_SETSIGMASK, &mask) }
    }

    pub(crate) fn signal_info(self) -> Result<SignalInfo> {
        // SAFETY: It writes a `siginfo_t`, which has 128 bytes.
        unsafe { self.get(libc::PTRACE_GETSIGINFO) }
    }

    pub(crate) fn set_signal_info(self, info: &SignalInfo) -> Result<()> {
        // SAFETY: It reads a `siginfo_t`.
        unsafe { self.set(libc::PTRACE_SETSIGINFO, info) }
    }

    pub(super) fn set_options(self, options: i32) -> Result<()> {
        // SAFETY: Its data is a number.
        unsafe { self.request(libc::PTRACE_SETOPTIONS, 0, options as usize) }
    }

    pub(super) fn resume(self, how: Resume, signal: i32) -> Result<()> {
        let request = match how {
            Resume::ToNextCall => libc::PTRACE_CONT,
            Resume::ToEndOfCall => libc::PTRACE_SYSCALL,
            Resume::OneInstruction => libc::PTRACE_SINGLESTEP,
        };
        // SAFETY: Their data is a number.
        unsafe { self.request(request, 0, signal as usize) }
    }

    /// Writes a word, also to a page of code.
    pub(crate) fn patch(self, address: u64, word: u64) -> Result<()> {
        // SAFETY: Its data is a number.
        unsafe { self.request(libc::PTRACE_POKETEXT, address, word as usize) }
    }

    pub(crate) fn send_signal(self, signal: i32) -> Result<()> {
        // SAFETY: It takes only numbers.
        checked(unsafe { libc::syscall(libc::SYS_tgkill, self.process, self.thread, signal) })
            .map(drop)
    }

    /// Returns how many bytes were read.
    pub(super) fn read_into(self, address: u64, bytes: &mut [u8]) -> Result<usize> {
        let here = libc::iovec { iov_base: bytes.as_mut_ptr().cast(), iov_len: bytes.len() };
        let there = libc::iovec { iov_base: address as _, iov_len: bytes.len() };
        // SAFETY: It writes only to `bytes`.
        let count = unsafe {
            libc::process_vm_readv(self.thread, &raw const here, 1, &raw const there, 1, 0)
        };
        checked(count as c_long).map(|count| count as usize)
    }

    /// Returns how many bytes were written.
    pub(super) fn write_from(self, address: u64, bytes: &[u8]) -> Result<usize> {
        let here = libc::iovec { iov_base: bytes.as_ptr().cast_mut().cast(), iov_len: bytes.len() };
        let there = libc::iovec { iov_base: address as _, iov_len: bytes.len() };
        // SAFETY: It reads `bytes`, and writes to a tracee, which shares no memory with this process.
        let count = unsafe {
            libc::process_vm_writev(self.thread, &raw const here, 1, &raw const there, 1, 0)
        };
        checked(count as c_long).map(|count| count as usize)
    }

    /// The processor time of its whole process.
    pub(crate) fn processor_time(self) -> Duration {
        let mut clock = 0;
        let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
        // SAFETY: Each call writes one of these two variables.
        unsafe {
            if libc::clock_getcpuclockid(self.process, &raw mut clock) == 0 {
                libc::clock_gettime(clock, &raw mut time);
            }
        }
        Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
    }
}

/// Waits until a child of this thread stops or ends. Returns its id and its status.
pub(super) fn wait() -> Result<(i32, i32)> {
    let mut status = 0;
    loop {
        // SAFETY: It writes only `status`.
        let child = unsafe { libc::waitpid(-1, &raw mut status, libc::__WALL | libc::__WNOTHREAD) };
        match checked(child.into()) {
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            result => return result.map(|_| (child, status)),
        }
    }
}

/// What a new process needs, in the order in which it asks. If one is forbidden, its index is the exit status.
pub(super) const NEEDS: [&str; 7] = [
    "closing all descriptors (`close_range` of Linux 5.9)",
    "a stack of 8 MiB (`ulimit -s`)",
    "fixed addresses (`personality`)",
    "tracing (`ptrace`)",
    "hiding the processor's clock (`PR_SET_TSC`)",
    "filtering system calls (`seccomp`)",
    "running /bin/sh",
];

/// Starts a traced process without descriptors. It stops itself, installs the filters, and executes the `words`.
pub(super) fn start(words: &[CString], variables: &[CString], layout: Layout) -> Result<Tracee> {
    let pointers = |texts: &[CString]| -> Vec<*const c_char> {
        texts.iter().map(|text| text.as_ptr()).chain([std::ptr::null()]).collect()
    };
    let words = pointers(words);
    let variables = pointers(variables);
    let filters = filters(layout);
    let parent = std::process::id() as i32;
    // SAFETY: The child makes only system calls until it ends or executes. So it needs no lock that another thread holds.
    let child = checked(unsafe { libc::syscall(libc::SYS_fork) })? as i32;
    if child > 0 {
        return Ok(Tracee { process: child, thread: child });
    }
    let limit = |bytes| libc::rlimit { rlim_cur: bytes, rlim_max: bytes };
    let default_action = [0_u64; 4];
    // SAFETY: All pointers lead to live values of the expected types, and both lists end with a null pointer. The child never
    // returns, so nothing uses the descriptors that it closes.
    unsafe {
        let mut index = 0;
        let mut need = |is_granted: bool| {
            if !is_granted {
                libc::_exit(index);
            }
            index += 1;
        };
        // This covers the time until `PTRACE_O_EXITKILL` is set.
        libc::prctl(libc::PR_SET_PDEATHSIG, c_long::from(libc::SIGKILL));
        if libc::getppid() != parent {
            libc::_exit(0);
        }
        // The signals of the terminal go only to Orrery.
        libc::setpgid(0, 0);
        for signal in 1..=64 {
            libc::syscall(
                libc::SYS_rt_sigaction,
                signal,
                &raw const default_action,
                0_usize,
                8_usize,
            );
        }
        libc::setrlimit(libc::RLIMIT_CORE, &limit(0));
        need(libc::syscall(libc::SYS_close_range, 0, u32::MAX, 0) == 0);
        need(libc::setrlimit(libc::RLIMIT_STACK, &limit(super::STACK_LIMIT)) == 0);
        need(layout == Layout::Placed || libc::personality(libc::ADDR_NO_RANDOMIZE as _) >= 0);
        need(Tracee::default().request(libc::PTRACE_TRACEME, 0, 0).is_ok());
        libc::kill(libc::syscall(libc::SYS_getpid) as i32, libc::SIGSTOP);
        need(libc::prctl(libc::PR_SET_TSC, c_long::from(libc::PR_TSC_SIGSEGV)) == 0);
        need(filters.iter().all(|filter| seccompiler::apply_filter(filter).is_ok()));
        libc::execve(words[0], words.as_ptr(), variables.as_ptr());
        libc::_exit(index)
    }
}
