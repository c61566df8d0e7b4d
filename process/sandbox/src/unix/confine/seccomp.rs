//! The system calls that a process may not make.

use std::collections::BTreeMap;

use rustix::process::Pid;
use seccompiler::SeccompCmpOp::{self, Eq, MaskedEq, Ne};
use seccompiler::{
    BpfProgram, Error, SeccompAction, SeccompCmpArgLen, SeccompCondition, SeccompFilter,
    SeccompRule,
};

/// These fail with `EPERM`.
const REFUSED: &[i64] = &[
    // The network. An io_uring can open sockets without a system call.
    libc::SYS_socket,
    libc::SYS_bind,
    libc::SYS_connect,
    libc::SYS_io_uring_setup,
    // A new session would leave the process group.
    libc::SYS_setsid,
    // Kernel objects that would outlive the process.
    libc::SYS_shmget,
    libc::SYS_semget,
    libc::SYS_msgget,
    libc::SYS_mq_open,
    libc::SYS_add_key,
    libc::SYS_keyctl,
];

/// These change a file's metadata, which Landlock does not protect. A filter cannot see the path.
/// They succeed without effect, because copying a file within the folder must not fail.
const IGNORED: &[i64] = &[
    libc::SYS_fchmod,
    libc::SYS_fchmodat,
    libc::SYS_fchown,
    libc::SYS_fchownat,
    libc::SYS_utimensat,
    libc::SYS_setxattr,
    libc::SYS_lsetxattr,
    libc::SYS_fsetxattr,
    libc::SYS_removexattr,
    libc::SYS_lremovexattr,
    libc::SYS_fremovexattr,
    // `libc` does not name these for every architecture.
    452, // fchmodat2
    463, // setxattrat
    466, // removexattrat
    469, // file_setattr
];

/// Older forms of the same calls.
#[cfg(target_arch = "x86_64")]
const IGNORED_LEGACY: &[i64] = &[
    libc::SYS_chmod,
    libc::SYS_chown,
    libc::SYS_lchown,
    libc::SYS_utime,
    libc::SYS_utimes,
    libc::SYS_futimesat,
];
#[cfg(not(target_arch = "x86_64"))]
const IGNORED_LEGACY: &[i64] = &[];

/// The bits of a socket's type that are not flags.
const SOCKET_TYPE: u64 = 0xf;
/// Marks the x32 number of a system call on x86-64.
const X32: i64 = 0x4000_0000;

/// A call matches if any of its rules does, or if it has none.
type Rules = BTreeMap<i64, Vec<SeccompRule>>;

/// Filters the calling thread. Its children can join `group` and no other.
pub(super) fn apply(group: Pid) -> Result<(), Error> {
    let mut refused = always(REFUSED);
    refused.insert(libc::SYS_setpgid, vec![argument(1, Ne, group.as_raw_pid())?]);
    // Lowering the limit of another process can kill it.
    refused.insert(libc::SYS_prlimit64, vec![argument(0, Ne, 0)?]);
    // One end of a datagram pair can still send to a named socket.
    let pairs = vec![
        argument(0, Ne, libc::AF_UNIX)?,
        argument(1, MaskedEq(SOCKET_TYPE), libc::SOCK_DGRAM)?,
        argument(1, MaskedEq(SOCKET_TYPE), libc::SOCK_RAW)?,
    ];
    refused.insert(libc::SYS_socketpair, pairs);
    // These inject input into the user's terminal, or take control of it.
    let terminal =
        vec![argument(1, Eq, libc::TIOCSTI as i32)?, argument(1, Eq, libc::TIOCSPGRP as i32)?];
    refused.insert(libc::SYS_ioctl, terminal);
    install(refused, libc::EPERM)?;
    install(always(&[IGNORED, IGNORED_LEGACY].concat()), 0)
}

fn always(calls: &[i64]) -> Rules {
    calls.iter().map(|&call| (call, Vec::new())).collect()
}

fn argument(index: u8, comparison: SeccompCmpOp, value: i32) -> Result<SeccompRule, Error> {
    let value = value.cast_unsigned().into();
    let condition = SeccompCondition::new(index, SeccompCmpArgLen::Dword, comparison, value)?;
    Ok(SeccompRule::new(vec![condition])?)
}

fn install(mut rules: Rules, errno: i32) -> Result<(), Error> {
    if cfg!(target_arch = "x86_64") {
        rules.extend(rules.clone().into_iter().map(|(call, rules)| (call | X32, rules)));
    }
    let action = SeccompAction::Errno(errno.cast_unsigned());
    let architecture = std::env::consts::ARCH.try_into()?;
    let filter = SeccompFilter::new(rules, SeccompAction::Allow, action, architecture)?;
    match seccompiler::apply_filter(&BpfProgram::try_from(filter)?) {
        Err(Error::Seccomp(error)) if is_unavailable(&error) => Ok(()),
        result => result,
    }
}

fn is_unavailable(error: &std::io::Error) -> bool {
    matches!(error.raw_os_error(), Some(libc::ENOSYS | libc::EINVAL | libc::EPERM))
}
