//! What the harness shares with nodes that run a program on a simulated kernel, such as those of `orrery-tokio`.

use orrery_sim::buggify::Site;
use serde_json::Value as Json;

use super::case::Case;
pub use super::panics::NodeFailure;

/// The revision of the kernel's rules. A saved failure is replayed by the rules under which it was found.
pub const REVISION: u32 = 1;
/// The parameter of a case that names an earlier revision.
pub(crate) const REVISION_PARAMETER: &str = "kernel_revision";

/// The probe of an event in which the program has changed its disk.
pub const DISK_CHANGE: &str = "disk-change";
/// The same, for a kind of call that the program has seldom made.
pub const RARE_DISK_CHANGE: &str = "rare-disk-change";

/// The probe of a crash that finds nothing written since the last sync.
pub const SYNCED_CRASH: &str = "crash-after-sync";
/// The probe of any other crash that ends only the process.
pub const UNSYNCED_KILL: &str = "kill-before-sync";
/// The probe of any other crash that loses the page cache.
pub const UNSYNCED_POWER_FAILURE: &str = "power-failure-before-sync";

/// It is asked once in each event.
pub const LONG_PREEMPTION: Site = Site {
    name: "long-preemption",
    about: "A thread is preempted for as long as many requests take.",
};

pub(crate) fn revision_of(case: &Case) -> Option<u32> {
    case.parameters.get(REVISION_PARAMETER).and_then(Json::as_u64)?.try_into().ok()
}
