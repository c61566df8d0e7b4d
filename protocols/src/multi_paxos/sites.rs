//! Rare behaviour that the protocol always allows, for swarms with `buggify = true`.

use orrery_sim::buggify::Site;

/// A leader may stop at any time, as if a higher ballot had preempted it (PMMC, §3).
pub(crate) const RESIGNATION: Site =
    Site { name: "resignation", about: "a leader gives up its ballot at a heartbeat" };
/// When a replica takes a snapshot is its own business (Paxos Made Live, §5.5).
pub(crate) const EARLY_SNAPSHOT: Site = Site {
    name: "early-snapshot",
    about: "a replica takes a snapshot even after very few decisions",
};

/// All of them.
pub(crate) const SITES: &[Site] = &[RESIGNATION, EARLY_SNAPSHOT];
