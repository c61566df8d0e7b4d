//! The seccomp filter of a node's process. It admits the system calls that the seal and the C library need, and those that only
//! read. Any other call is not executed, and raises `SIGSYS`.
//!
//! It guards against mistakes. It is no sandbox for hostile code, which could still read files.
#![allow(clippy::wildcard_imports, reason = "the names are those of the C headers")]

use std::collections::BTreeMap;
use std::os::fd::RawFd;
use std::sync::OnceLock;

use libc::*;
use seccompiler::SeccompCmpOp::{self, Eq, Lt, MaskedEq};
use seccompiler::{
    BpfProgram, Result, SeccompAction, SeccompCmpArgLen, SeccompCondition, SeccompFilter,
    SeccompRule,
};

use crate::system::RUNTIME;

/// The template compiles the filter with these in place of the numbers that only a child knows.
const OWN_PROCESS: i32 = 0x7fff_ff01;
const OWN_PIPE: i32 = 0x7fff_ff02;

#[rustfmt::skip]
const ALWAYS: &[c_long] = &[
    // Memory.
    SYS_brk, SYS_munmap, SYS_mremap, SYS_mprotect, SYS_madvise, SYS_mlock, SYS_munlock, SYS_membarrier,
    // Threads and their signals. The template's own filter answers `clone3`.
    SYS_futex, SYS_set_robust_list, SYS_rseq, SYS_clone3, SYS_exit, SYS_exit_group, SYS_sched_yield, SYS_clock_nanosleep,
    SYS_nanosleep, SYS_restart_syscall, SYS_rt_sigaction, SYS_rt_sigprocmask, SYS_rt_sigreturn, SYS_sigaltstack,
    // The process and the machine.
    SYS_getpid, SYS_getppid, SYS_gettid, SYS_getuid, SYS_geteuid, SYS_getgid, SYS_getegid, SYS_umask, SYS_uname, SYS_sysinfo,
    SYS_getrusage, SYS_getpriority, SYS_sched_getaffinity, SYS_clock_gettime, SYS_clock_getres, SYS_getrandom,
    // The names of real files.
    SYS_getcwd, SYS_newfstatat, SYS_statx, SYS_readlinkat, SYS_faccessat, SYS_faccessat2,
    #[cfg(target_arch = "x86_64")] SYS_access,
    #[cfg(target_arch = "x86_64")] SYS_readlink,
    #[cfg(target_arch = "x86_64")] SYS_stat,
    #[cfg(target_arch = "x86_64")] SYS_lstat,
];

/// With a simulated descriptor, these have bypassed the seal.
#[rustfmt::skip]
const ON_REAL_FILES: &[c_long] = &[
    SYS_read, SYS_readv, SYS_pread64, SYS_preadv, SYS_lseek, SYS_fstat, SYS_getdents64, SYS_getsockopt, SYS_dup, SYS_close,
    syscalls::Sysno::fadvise64 as c_long, syscalls::Sysno::fstatfs as c_long,
];

/// A call is admitted if it has no rule, or if it meets all conditions of one.
type Rules = BTreeMap<c_long, Vec<SeccompRule>>;

fn rules() -> Result<Rules> {
    let mut rules: Rules = ALWAYS.iter().map(|call| (*call, vec![])).collect();
    let mut admit = |call, conditions: &[(u8, SeccompCmpOp, i32)]| -> Result<()> {
        let mut all = vec![];
        for (argument, comparison, value) in conditions.iter().cloned() {
            all.push(SeccompCondition::new(
                argument,
                SeccompCmpArgLen::Dword,
                comparison,
                value.cast_unsigned().into(),
            )?);
        }
        rules.entry(call).or_default().push(SeccompRule::new(all)?);
        Ok(())
    };
    let masked = |flags: i32| MaskedEq(flags.cast_unsigned().into());
    for call in ON_REAL_FILES {
        admit(*call, &[(0, Lt, RUNTIME)])?;
    }
    // Libraries in C do this after a failed `open`.
    admit(SYS_close, &[(0, Eq, -1)])?;
    for command in [F_GETFD, F_SETFD, F_GETFL, F_DUPFD_CLOEXEC] {
        admit(SYS_fcntl, &[(0, Lt, RUNTIME), (1, Eq, command)])?;
    }
    for command in [TCGETS, TCGETS2, TIOCGWINSZ, FIOCLEX] {
        #[expect(clippy::cast_possible_truncation, reason = "a command has 32 bits")]
        admit(SYS_ioctl, &[(0, Lt, RUNTIME), (1, Eq, command as i32)])?;
    }
    // `printf` writes to the standard streams inside the C library.
    for fd in [OWN_PIPE, STDOUT_FILENO, STDERR_FILENO] {
        admit(SYS_write, &[(0, Eq, fd)])?;
        admit(SYS_writev, &[(0, Eq, fd)])?;
    }
    for option in [PR_SET_NAME, PR_GET_NAME, PR_SET_VMA, PR_GET_THP_DISABLE, PR_SET_THP_DISABLE] {
        admit(SYS_prctl, &[(0, Eq, option)])?;
    }
    admit(SYS_openat, &[(2, masked(O_ACCMODE | O_CREAT | O_TRUNC), O_RDONLY)])?;
    admit(SYS_mmap, &[(3, masked(MAP_ANONYMOUS), MAP_ANONYMOUS)])?;
    admit(SYS_mmap, &[(4, Lt, RUNTIME), (3, masked(MAP_SHARED), 0)])?;
    admit(SYS_mmap, &[(4, Lt, RUNTIME), (2, masked(PROT_WRITE), 0)])?;
    admit(SYS_clone, &[(0, masked(CLONE_THREAD), CLONE_THREAD)])?;
    admit(SYS_tgkill, &[(0, Eq, OWN_PROCESS)])?;
    admit(SYS_prlimit64, &[(0, Eq, 0)])?;
    Ok(rules)
}

fn compile(rules: Rules, action: SeccompAction, otherwise: SeccompAction) -> Result<BpfProgram> {
    let processor = std::env::consts::ARCH.try_into()?;
    Ok(SeccompFilter::new(rules, otherwise, action, processor)?.try_into()?)
}

/// A filter cannot read the flags of `clone3`. After this error, the C library calls `clone`.
fn forbid_clone3() -> Result<()> {
    let missing = SeccompAction::Errno(ENOSYS.cast_unsigned());
    seccompiler::apply_filter(&compile(
        [(SYS_clone3, vec![])].into(),
        missing,
        SeccompAction::Allow,
    )?)
}

static FILTER: OnceLock<Result<BpfProgram>> = OnceLock::new();

/// Compiles the filter, once in the template.
pub(super) fn prepare() -> &'static Result<BpfProgram> {
    FILTER.get_or_init(|| {
        forbid_clone3()?;
        compile(rules()?, SeccompAction::Allow, SeccompAction::Trap)
    })
}

/// Tries a filter on a thread of its own, so that the calling thread stays as it is.
///
/// # Errors
/// If the system has no seccomp, or forbids it.
pub fn check_seccomp() -> std::result::Result<(), String> {
    let trial = std::thread::spawn(|| forbid_clone3().map_err(|error| error.to_string())).join();
    trial.unwrap_or_else(|_| Err(String::from("the trial of a filter has panicked")))
}

/// Filters the calls of this thread, and of all that it starts. `pipe` leads to the test.
///
/// # Errors
/// If the system has no seccomp, or forbids it.
pub fn install_filter(pipe: RawFd) -> std::result::Result<(), String> {
    let mut program = prepare().as_ref().map_err(ToString::to_string)?.clone();
    for instruction in &mut program {
        match instruction.k.cast_signed() {
            OWN_PROCESS => instruction.k = std::process::id(),
            OWN_PIPE => instruction.k = pipe.cast_unsigned(),
            _ => {}
        }
    }
    seccompiler::apply_filter(&program).map_err(|error| error.to_string())
}
