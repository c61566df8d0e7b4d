//! Lets a tracer of system calls work beside the sandbox.
//!
//! When a thread of root changes its user, Linux makes the whole program "not dumpable" (`PR_SET_DUMPABLE` in prctl(2)), so that this
//! user cannot read its memory. A traced child can then no longer open the files of its tracer. The protection is needed only while
//! that thread lives.

use std::sync::{PoisonError, RwLock, RwLockWriteGuard};

use rustix::process::{DumpableBehavior, dumpable_behavior, geteuid, set_dumpable_behavior};

/// Whether the program was dumpable before a thread changed its user. It is locked for writing while such a thread lives.
static WAS_DUMPABLE: RwLock<bool> = RwLock::new(false);

/// Keeps tracers waiting, while a thread may have another user.
pub(crate) fn exclude_tracers() -> Option<RwLockWriteGuard<'static, bool>> {
    if !geteuid().is_root() {
        return None;
    }
    let mut was_dumpable = WAS_DUMPABLE.write().unwrap_or_else(PoisonError::into_inner);
    *was_dumpable |= dumpable_behavior() == Ok(DumpableBehavior::Dumpable);
    Some(was_dumpable)
}

/// Lets children use this program's files in `/proc`, until the result is dropped. No process of the sandbox starts meanwhile.
#[doc(hidden)]
#[must_use]
pub fn allow_tracing() -> impl Sized {
    let was_dumpable = WAS_DUMPABLE.read().unwrap_or_else(PoisonError::into_inner);
    if *was_dumpable {
        // It fails only for another value.
        let _ = set_dumpable_behavior(DumpableBehavior::Dumpable);
    }
    was_dumpable
}
