//! The planted bugs.

use orrery_sim::{Bug, bugs};

pub(super) use G10 as ADDS_COUNTS;
pub(super) use G11 as REUSES_REPLICA_ID;
pub(super) use G12 as REMOVES_UNSEEN;
pub(super) use G13 as APPLIES_DUPLICATE;
pub(super) use G14 as IGNORES_DEPENDENCIES;
pub(super) use G15 as OWN_WRITE_WINS_TIE;
pub(super) use G16 as SENT_IS_ACKNOWLEDGED;

bugs! {
    G10: Easy, "counters are merged by adding the counts of each replica instead of taking the larger one",
        breaks ["Meaning"] of "Shapiro et al. 2011, specification 6",
        found by ["crdt/counter-chaos"];
    G11: Medium, "a replica that lost its state in a crash continues under its old name",
        breaks ["States Only Grow", "Unique Updates"]
        of "Shapiro et al. 2011, section 2.1: a crashed process recovers with its memory intact; names are unique otherwise",
        found by ["crdt/chaos"];
    G12: Easy, "a removal also removes additions that its replica had not seen",
        breaks ["Meaning"]
        of "Shapiro et al. 2011, specification 15: an addition wins over a concurrent removal",
        found by ["crdt/add-wins", "crdt/chaos"];
    G13: Easy, "a duplicated operation takes effect twice",
        breaks ["Meaning"] of "Shapiro et al. 2011, section 2.3: operations are delivered exactly once",
        found by ["crdt/ops-chaos"];
    G14: Easy, "an operation is delivered after those of its own replica, and before others that it depends on",
        breaks ["Meaning"] of "Shapiro et al. 2011, section 2.3: operations are delivered in causal order",
        found by ["crdt/ops-chaos"];
    G15: Easy, "when two writes have the same timestamp, each replica keeps the one that it has",
        breaks ["Meaning"] of "Shapiro et al. 2011, specification 8: timestamps are unique",
        found by ["crdt/register-chaos"];
    G16: Medium, "deltas that were sent count as acknowledged",
        breaks ["Meaning"] of "Almeida, Shoker and Baquero 2018, algorithm 2",
        found by ["crdt/delta-chaos"];
}

/// All of them, in order.
pub(super) const BUGS: &[Bug] = &[G10, G11, G12, G13, G14, G15, G16];
