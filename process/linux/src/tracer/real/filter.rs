//! The seccomp filters, which stop a thread at each call that the tracer must answer.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::LazyLock;

use seccompiler::SeccompCmpOp::{self, Ge, Le, MaskedEq};
use seccompiler::{
    BackendError, BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCondition, SeccompFilter,
    SeccompRule, TargetArch,
};
use syscalls::Sysno;

use super::Layout;
use super::reserve::RESERVE;

type Result<T> = std::result::Result<T, BackendError>;

/// The older calls that a container's profile may deny.
#[rustfmt::skip]
const DENIABLE: &[Sysno] = {
    use Sysno as S;
    &[
        S::_sysctl, S::acct, S::add_key, S::bpf, S::chroot, S::clock_adjtime, S::clock_settime,
        S::delete_module, S::fanotify_init, S::finit_module, S::get_mempolicy, S::init_module,
        S::io_pgetevents, S::ioperm, S::iopl, S::kcmp, S::kexec_file_load, S::kexec_load, S::keyctl,
        S::lookup_dcookie, S::mbind, S::migrate_pages, S::mount, S::move_pages, S::name_to_handle_at,
        S::open_by_handle_at, S::perf_event_open, S::personality, S::pivot_root, S::pkey_alloc,
        S::pkey_free, S::pkey_mprotect, S::process_vm_readv, S::process_vm_writev,
        S::quotactl, S::reboot, S::request_key, S::set_mempolicy,
        S::setdomainname, S::sethostname, S::setns, S::settimeofday, S::swapoff, S::swapon, S::sysfs,
        S::syslog, S::umount2, S::unshare, S::uselib, S::userfaultfd, S::ustat, S::vhangup, S::vmsplice,
    ]
};
/// A profile also denies the calls that are newer than itself, and some others since Linux 5.1, such as `clone3`.
const NEWER: Range<i64> = libc::SYS_pidfd_send_signal..512;
const NAMESPACES: [i32; 7] = [
    libc::CLONE_NEWCGROUP,
    libc::CLONE_NEWIPC,
    libc::CLONE_NEWNET,
    libc::CLONE_NEWNS,
    libc::CLONE_NEWPID,
    libc::CLONE_NEWUSER,
    libc::CLONE_NEWUTS,
];

/// The filters of a process, in the order of their installation.
pub(super) fn filters(layout: Layout) -> &'static [BpfProgram] {
    const VALID: &str = "the rules are constant and valid";
    static PLACED: LazyLock<[BpfProgram; 2]> =
        LazyLock::new(|| [trapping().expect(VALID), tracing(Layout::Placed).expect(VALID)]);
    static NATIVE: LazyLock<[BpfProgram; 1]> =
        LazyLock::new(|| [tracing(Layout::Native).expect(VALID)]);
    match layout {
        Layout::Placed => &*PLACED,
        Layout::Native => &*NATIVE,
    }
}

fn condition(argument: u8, comparison: SeccompCmpOp, value: i32) -> Result<SeccompCondition> {
    SeccompCondition::new(argument, SeccompCmpArgLen::Dword, comparison, value as u64)
}

fn rule(argument: u8, comparison: SeccompCmpOp, value: i32) -> Result<SeccompRule> {
    SeccompRule::new(vec![condition(argument, comparison, value)?])
}

/// Stops each call that could reach beyond a process's own memory, or make an address random.
fn tracing(layout: Layout) -> Result<BpfProgram> {
    let is_placed = layout == Layout::Placed;
    let highest = if is_placed { RESERVE.start - 1 } else { u64::MAX };
    let below_reserve = |mut conditions: Vec<_>| {
        conditions.push(SeccompCondition::new(0, SeccompCmpArgLen::Qword, Le, highest)?);
        SeccompRule::new(conditions).map(|rule| vec![rule])
    };
    let mut kind = libc::MAP_ANONYMOUS | libc::MAP_TYPE | libc::MAP_HUGETLB;
    if is_placed {
        kind |= libc::MAP_32BIT;
    }
    let private = condition(3, MaskedEq(kind as u64), libc::MAP_ANONYMOUS | libc::MAP_PRIVATE)?;
    let unwritable = condition(2, MaskedEq(libc::PROT_WRITE as u64), 0)?;
    let untraced = [
        (libc::SYS_brk, vec![]),
        (libc::SYS_madvise, below_reserve(vec![condition(2, Le, libc::MADV_DONTNEED)?])?),
        (libc::SYS_mmap, below_reserve(vec![private])?),
        (libc::SYS_mprotect, below_reserve(vec![unwritable])?),
        (libc::SYS_mremap, below_reserve(vec![])?),
        (libc::SYS_munmap, below_reserve(vec![])?),
        (libc::SYS_sigaltstack, vec![]),
    ];
    SeccompFilter::new(
        untraced.into(),
        SeccompAction::Trace(0),
        SeccompAction::Allow,
        TargetArch::x86_64,
    )?
    .try_into()
}

/// The error of a container's filter takes precedence over tracing, so a program would get other answers there (seccomp(2)).
/// A trap takes precedence over both, and the tracer takes its `SIGSYS` for the call. A trapped call is never made for real.
fn trapping() -> Result<BpfProgram> {
    let numbers = DENIABLE.iter().map(|call| i64::from(call.id())).chain(NEWER);
    let mut trapped: BTreeMap<_, _> = numbers.map(|number| (number, vec![])).collect();
    let namespaces = NAMESPACES.iter().map(|&flag| rule(0, MaskedEq(flag as u64), flag));
    trapped.insert(libc::SYS_clone, namespaces.collect::<Result<_>>()?);
    trapped.insert(libc::SYS_socket, vec![rule(0, Ge, libc::AF_ALG)?]);
    // Orrery itself needs `close_range`, and a profile that knows it also knows the older `faccessat2`.
    trapped.remove(&libc::SYS_close_range);
    trapped.remove(&libc::SYS_faccessat2);
    SeccompFilter::new(trapped, SeccompAction::Allow, SeccompAction::Trap, TargetArch::x86_64)?
        .try_into()
}
