//! What keeps traced programs from the real machine.
//!
//! The filter stops each call that could reach beyond a process's own memory. If the tracer let a wrong one through, the process
//! would still lack descriptors and privileges, and Landlock would deny writes and TCP.

use std::error::Error;
use std::io;
use std::sync::Arc;

use landlock::{ABI, Access, AccessFs, AccessNet, Ruleset, RulesetAttr, Scope};
use rustix::thread::{self, CapabilitySet, CapabilitySets};
use syscalls::Sysno;

use super::{Children, Layout, PAGE, Tracee};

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
    // Even in the native layout, Linux randomises the addresses of a program that could gain a capability, as those of root could within the bounding set.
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
         and give a container the default seccomp profile of a current Docker"
    )
}

/// Starts two processes on this thread, which is of no other use afterwards.
pub(crate) fn try_tracing(layout: Layout) -> Result<(), String> {
    confine_this_thread().map_err(|error| forbidden(&format!("dropping privileges ({error})")))?;
    let mut children = Children::new(layout, Arc::default());
    if try_process(&mut children)? != try_process(&mut children)? {
        return Err(unplaced("its addresses stay random"));
    }
    Ok(())
}

fn unplaced(reason: &str) -> String {
    format!(
        "the protocol `linux` cannot place a program's memory here: {reason}. It needs `ulimit -v unlimited`, \
         `vm.legacy_va_layout = 0`, and a kernel with `CONFIG_CHECKPOINT_RESTORE`"
    )
}

fn try_process(children: &mut Children) -> Result<[u64; 4], String> {
    let explained = |error: io::Error| match error.raw_os_error() {
        Some(_) => forbidden(&format!("a traced shell ({error})")),
        None => error.to_string(),
    };
    let tracee = children.start("", &[]).map_err(explained)?;
    let stack = tracee.registers().map_err(explained)?.rsp;
    tracee.word(stack).map_err(|_| forbidden("reading a child's memory (`process_vm_readv`)"))?;
    tracee.regions().map_err(|_| forbidden("reading /proc"))?;
    sample_addresses(children, tracee).map_err(|error| unplaced(&error.to_string()))
}

/// The addresses of the code, the stack, the heap and a new mapping.
fn sample_addresses(children: &mut Children, tracee: Tracee) -> io::Result<[u64; 4]> {
    children.place_image(tracee, |caller| {
        let flags = (libc::MAP_PRIVATE | libc::MAP_ANONYMOUS) as u64;
        let heap = caller.call(Sysno::brk, &[])?;
        let mapping = caller.call(Sysno::mmap, &[0, PAGE, 0, flags])?;
        Ok([caller.at.rip, caller.at.rsp, heap, mapping])
    })
}
