//! The planted bugs.

use orrery_sim::{Bug, bugs};

pub(crate) use G7 as NO_DORMANT_CERTIFICATES;
pub(crate) use G8 as COUNT_AS_CHECKSUM;
pub(crate) use G9 as TREE_OMITS_DELETIONS;

bugs! {
    G7: Medium, "retention sites drop death certificates like everybody else, and keep no dormant copy",
        breaks ["No Resurrection"] of "Demers, section 2.1: dormant death certificates",
        found by ["gossip/deletion", "gossip/database-chaos"];
    G8: Easy, "databases with the same number of entries count as equal",
        breaks ["Convergence", "No Resurrection"]
        of "Demers, section 1.3: checksums of the contents are compared",
        found by ["gossip/database-chaos"];
    G9: Medium, "the leaves of the hash tree leave death certificates out",
        breaks ["Convergence", "No Resurrection"]
        of "DeCandia et al. 2007, section 4.7, over Demers, section 2: a deletion is an update like any other",
        found by ["gossip/zombie", "gossip/merkle-chaos"];
}

/// All of them, in order.
pub(super) const BUGS: &[Bug] = &[G7, G8, G9];
