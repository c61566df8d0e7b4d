//! Planted bugs: for each rule worth teaching, the mistake that it prevents.

use orrery_sim::{Bug, bugs};

pub(super) use Q16 as RECOVERS_WITHOUT_PRIMARY;

bugs! {
    Q16: Medium, "a replica recovers from any f + 1 answers, although none is from the primary of their view",
        breaks ["Recovered Replicas Forget Nothing", "One Primary per View", "State Machine Safety", "Committed Requests Survive", "State Equals Replay", "Exactly Once", "linearizability"]
        of "Liskov & Cowling 2012, §4.3, step 3: including one from the primary of the latest view",
        found by ["replication/vr-recovery", "replication/vr-chaos"];
}

/// All of them.
pub(super) const BUGS: &[Bug] = &[Q16];
