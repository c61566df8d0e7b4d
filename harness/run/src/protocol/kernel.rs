//! What the harness shares with nodes that run a program on a simulated kernel, such as those of `orrery-tokio`.
//!
//! That kernel reports each change of the disk as an event, which a predicate can match. So a crash right after such a change is an
//! ordinary item of the plan.

use orrery_sim::buggify::Site;

use super::definition::Definition;
use crate::spec::case::CaseError;
use crate::spec::plan::PlanItem;
pub use crate::support::panics::NodeFailure;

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

/// The kinds of packets that carry what a program has sent.
pub(crate) const PACKETS_WITH_CONTENT: [&str; 2] = ["Data", "Datagram"];

/// It is asked once in each event.
pub const LONG_PREEMPTION: Site = Site {
    name: "long-preemption",
    about: "A thread is preempted for as long as many requests take.",
};

/// The crashes of a power failure of all machines have this name, followed by the number of their node.
pub(crate) const POWER_FAILURE: &str = "power-failure-";

/// Whether a swarm has drawn this item for a power failure of all machines.
pub fn is_power_failure(item: &PlanItem) -> bool {
    item.name.as_ref().is_some_and(|name| name.starts_with(POWER_FAILURE))
}

/// Whether the nodes are [machines](super::definition::NodeKind::machines).
pub fn is_traced(definition: &dyn Definition) -> bool {
    definition.node_kind().has_printed_state()
}

/// Refuses a search that copies its nodes again and again. `search` is its name, with an article.
///
/// # Errors
/// If the nodes cannot be copied.
pub fn refuse_traced(definition: &dyn Definition, search: &str) -> Result<(), CaseError> {
    if definition.node_kind().can_be_copied() {
        return Ok(());
    }
    Err(CaseError(format!(
        "{search} copies its nodes thousands of times, and the programs of `{}` cannot be copied: \
         give the scenario a `swarm`, and use `orrery sweep` or `orrery hunt`",
        definition.name()
    )))
}
