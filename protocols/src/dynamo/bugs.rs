//! Planted bugs: for each rule worth teaching, the mistake that it prevents.

use orrery_sim::{Bug, bugs};

pub(super) use Q4 as HINT_IN_STRICT_QUORUM;
pub(super) use Q5 as REPAIR_OVERWRITES;
pub(super) use Q6 as TRUNCATES_CLOCKS;
pub(super) use Q7 as NUMBERS_BY_CLIENT;
pub(super) use Q21 as DROPS_TOMBSTONES_EARLY;

bugs! {
    Q4: Easy, "a hint counts towards a strict quorum, as if the stand-in owned the key",
        breaks ["Strict Quorums Meet"] of "Dynamo, §4.5: R + W > N is about the N owners",
        found by ["dynamo/strict-quorum", "dynamo/chaos"];
    Q5: Medium, "a read repair replaces what the owner has, although that may be newer by now",
        breaks ["Replicas Forget Nothing", "Strict Quorums Meet", "Deleted Stays Deleted"]
        of "Dynamo, §5: stale versions are updated; §4.4: what nobody has seen stays",
        found by ["dynamo/chaos"];
    Q6: Medium, "a version remembers what its writer had seen of one node only: clocks are truncated",
        breaks ["Siblings Are Concurrent"]
        of "Dynamo, §4.4, last paragraph: truncation can lead to inefficiencies in reconciliation",
        found by ["dynamo/chaos"];
    Q7: Medium, "writes are numbered by their client as far as the coordinator can see, so a number is used twice",
        breaks ["Names Are Unique", "Replicas Forget Nothing", "Strict Quorums Meet", "Replicas Converge"]
        of "Dynamo, §4.4: the coordinating node increments its own counter",
        found by ["dynamo/chaos"];
    Q21: Easy, "tombstones are removed at once, although an owner may not have heard of the deletion",
        breaks ["Deleted Stays Deleted", "Strict Quorums Meet", "Replicas Forget Nothing"]
        of "tombstones outlive repair: gc_grace_seconds of Cassandra, and its zombies",
        found by ["dynamo/zombie", "dynamo/chaos"];
}

/// All of them.
pub(super) const BUGS: &[Bug] = &[Q4, Q5, Q6, Q7, Q21];
