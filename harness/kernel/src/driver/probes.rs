//! The names by which plans aim at a kernel. `orrery-harness` has the same ones, so that neither crate waits for the other's build.

use orrery_sim::buggify::Site;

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
