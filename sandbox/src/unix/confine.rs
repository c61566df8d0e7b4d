//! Restricts the calling thread permanently. The processes that it starts inherit the restrictions.
//!
//! Linux keeps credentials, Landlock domains and seccomp filters per thread. A short-lived thread
//! can therefore do what otherwise needs `unsafe` code between `fork` and `exec`.

#[cfg(any(target_arch = "x86_64", target_arch = "aarch64"))]
mod seccomp;

use std::error::Error;
use std::path::{Path, PathBuf};

use landlock::{
    ABI, AccessFs, PathBeneath, PathFd, Ruleset, RulesetAttr, RulesetCreatedAttr, Scope,
    path_beneath_rules,
};
use rustix::process::{Pid, Uid, getuid};
use rustix::thread::{self, CapabilitiesSecureBits, CapabilitySet, CapabilitySets};

use super::enclosure::random;

const DEVICES: [&str; 5] = ["/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom"];

/// Applies what the system offers. A missing feature is not an error, because `gaps` reports it.
pub(super) fn this_thread(
    folder: &Path,
    readable: Option<&[PathBuf]>,
    group: Pid,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    thread::set_no_new_privs(true)?;
    restrict_files_and_signals(folder, readable)?;
    if getuid().is_root() {
        // A container may forbid this.
        let _ = leave_root();
    }
    drop_capabilities()?;
    #[cfg(any(target_arch = "x86_64", target_arch = "aarch64"))]
    seccomp::apply(group)?;
    Ok(())
}

fn restrict_files_and_signals(
    folder: &Path,
    readable: Option<&[PathBuf]>,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let write = AccessFs::from_write(ABI::V5);
    let read = AccessFs::from_read(ABI::V5);
    let handled = if readable.is_some() { read | write } else { write };
    Ruleset::default()
        .handle_access(handled)?
        .scope(Scope::Signal)?
        .create()?
        .add_rule(PathBeneath::new(PathFd::new(folder)?, handled))?
        .add_rules(path_beneath_rules(DEVICES, handled))?
        .add_rules(path_beneath_rules(readable.unwrap_or_default(), read))?
        .restrict_self()?;
    Ok(())
}

/// Changes to an unused user ID, because the kernel does not limit the processes of root.
/// The thread keeps root's access to files, since interpreters and nodes are often in `/root`.
fn leave_root() -> rustix::io::Result<()> {
    const FIRST_ID: u32 = 1 << 30;
    let mut sets = thread::capabilities(None)?;
    // Root needs this capability to end the processes of another user.
    if !sets.effective.contains(CapabilitySet::KILL) {
        return Err(rustix::io::Errno::PERM);
    }
    sets.inheritable = CapabilitySet::DAC_OVERRIDE;
    thread::set_capabilities(None, sets)?;
    thread::configure_capability_in_ambient_set(CapabilitySet::DAC_OVERRIDE, true)?;
    thread::set_capabilities_secure_bits(CapabilitiesSecureBits::NO_SETUID_FIXUP)?;
    let user = Uid::from_raw(FIRST_ID + random() as u32 % FIRST_ID);
    thread::set_thread_res_uid(user, user, user)
}

/// Drops all capabilities but the access to files, which Landlock narrows to reading.
fn drop_capabilities() -> rustix::io::Result<()> {
    let kept = thread::capabilities(None)?.permitted & CapabilitySet::DAC_OVERRIDE;
    let sets = CapabilitySets { effective: kept, permitted: kept, inheritable: kept };
    thread::set_capabilities(None, sets)
}
