//! Restricts the calling thread permanently. The processes that it starts inherit the restrictions.
//!
//! Linux keeps credentials, Landlock domains and seccomp filters per thread. A short-lived thread
//! can therefore do what otherwise needs `unsafe` code between `fork` and `exec`.

pub(super) mod dumpable;
#[cfg(any(target_arch = "x86_64", target_arch = "aarch64"))]
mod seccomp;
pub(super) mod user;

use std::error::Error;
use std::path::{Path, PathBuf};

use landlock::{
    ABI, AccessFs, PathBeneath, PathFd, Ruleset, RulesetAttr, RulesetCreatedAttr, Scope,
    path_beneath_rules,
};
use rustix::thread::{self, CapabilitySet, CapabilitySets};

use super::enclosure::Enclosure;
use user::User;

const DEVICES: [&str; 5] = ["/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom"];

/// Applies what the system offers. A missing feature is not an error, because `gaps` reports it.
pub(super) fn this_thread(
    enclosure: &Enclosure,
    readable: Option<&[PathBuf]>,
    needs: &[PathBuf],
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let user = User::of(enclosure, needs, readable.is_some());
    thread::set_no_new_privs(true)?;
    restrict_files_and_signals(&enclosure.folder.work(), readable)?;
    user.as_ref().map(User::assume).transpose()?;
    let kept = user.map_or(CapabilitySet::empty(), |user| user.kept);
    thread::set_capabilities(
        None,
        CapabilitySets { effective: kept, permitted: kept, inheritable: kept },
    )?;
    if enclosure.folder.work().metadata().is_err() {
        return Err("other users cannot enter the temporary folder; set TMPDIR=/tmp".into());
    }
    #[cfg(any(target_arch = "x86_64", target_arch = "aarch64"))]
    seccomp::apply(enclosure.group())?;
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
