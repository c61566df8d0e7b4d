//! What keeps traced programs from the real machine.
//!
//! The filter stops each call that could reach beyond a process's own memory. If the tracer let a wrong one through, the process
//! would still lack descriptors and privileges, and Landlock would deny writes and TCP.

use std::error::Error;
use std::sync::{Arc, LazyLock};

use landlock::{ABI, Access, AccessFs, AccessNet, Ruleset, RulesetAttr, Scope};
use rustix::thread::{self, CapabilitySet, CapabilitySets};
use seccompiler::{
    BackendError, BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition,
    SeccompFilter, SeccompRule, TargetArch,
};

use super::Children;

pub(super) static FILTER: LazyLock<BpfProgram> =
    LazyLock::new(|| filter().expect("the rules are constant and valid"));

fn filter() -> Result<BpfProgram, BackendError> {
    let rule = |argument, comparison, value: i32| {
        SeccompRule::new(vec![SeccompCondition::new(
            argument,
            SeccompCmpArgLen::Dword,
            comparison,
            value as u64,
        )?])
    };
    let kind =
        SeccompCmpOp::MaskedEq((libc::MAP_ANONYMOUS | libc::MAP_TYPE | libc::MAP_HUGETLB) as u64);
    let untraced = [
        (libc::SYS_brk, vec![]),
        (libc::SYS_madvise, vec![rule(2, SeccompCmpOp::Le, libc::MADV_DONTNEED)?]),
        (libc::SYS_mmap, vec![rule(3, kind, libc::MAP_ANONYMOUS | libc::MAP_PRIVATE)?]),
        (libc::SYS_mprotect, vec![rule(2, SeccompCmpOp::MaskedEq(libc::PROT_WRITE as u64), 0)?]),
        (libc::SYS_mremap, vec![]),
        (libc::SYS_munmap, vec![]),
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

/// Restricts this thread for good, and the processes that it starts.
pub(crate) fn confine_this_thread() -> Result<(), Box<dyn Error + Send + Sync>> {
    thread::set_no_new_privs(true)?;
    Ruleset::default()
        .handle_access(AccessFs::from_write(ABI::V5))?
        .handle_access(AccessNet::from_all(ABI::V5))?
        .scope(Scope::Signal)?
        .create()?
        .restrict_self()?;
    let held = thread::capabilities(None)?.effective;
    // Root may test the files of another user.
    let kept = held & (CapabilitySet::DAC_READ_SEARCH | CapabilitySet::DAC_OVERRIDE);
    // Linux randomises the addresses of a program that could gain a capability, as those of root could within the bounding set.
    if held.contains(CapabilitySet::SETPCAP) {
        for capability in (0..u64::BITS).map(|bit| CapabilitySet::from_bits_retain(1 << bit)) {
            if !kept.contains(capability) {
                // Not every bit is a capability.
                let _ = thread::remove_capability_from_bounding_set(capability);
            }
        }
    } else if rustix::process::geteuid().is_root() {
        return Ok(());
    }
    let sets =
        CapabilitySets { effective: kept, permitted: kept, inheritable: CapabilitySet::empty() };
    Ok(thread::set_capabilities(None, sets)?)
}

pub(super) fn forbidden(need: &str) -> String {
    format!(
        "the protocol `linux` needs {need}, which this system forbids: run Orrery outside of debuggers, \
         and start a container with `--security-opt seccomp=unconfined`"
    )
}

/// Starts a process on this thread, which is of no other use afterwards.
pub(crate) fn try_tracing() -> Result<(), String> {
    confine_this_thread().map_err(|error| forbidden(&format!("dropping privileges ({error})")))?;
    let mut children = Children::new(Arc::default());
    let mut start = || {
        let tracee = children.start("", &[])?;
        Ok((tracee, tracee.registers()?.rsp))
    };
    let explained = |error: std::io::Error| match error.raw_os_error() {
        Some(_) => forbidden(&format!("a traced shell ({error})")),
        None => error.to_string(),
    };
    let (tracee, stack) = start().map_err(explained)?;
    if start().map_err(explained)?.1 != stack {
        return Err(forbidden("fixed addresses"));
    }
    tracee.word(stack).map_err(|_| forbidden("reading a child's memory (`process_vm_readv`)"))?;
    tracee.regions().map(drop).map_err(|_| forbidden("reading /proc"))
}
