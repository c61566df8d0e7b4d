//! Planted bugs in the rules in which Fast Paxos differs from Paxos.

use orrery_sim::{Bug, bugs};

pub(super) use P15 as MAJORITY_IS_FAST_QUORUM;
pub(super) use P16 as PICKS_FIRST_VALUE;

bugs! {
    P15: Medium, "a majority is enough in a fast round, as it is in a classic one",
        breaks ["Integrity", "Agreement", "Choosable"]
        of "Fast Paxos, §2.2: any two fast quorums and any quorum have an acceptor in common",
        found by ["paxos/fast-quorum", "paxos/fast-chaos"];
    P16: Medium, "of several values that were voted for in a fast round, a coordinator picks the first that was reported",
        breaks ["Choosable", "Agreement"] of "Fast Paxos, §2.2, O4 and figure 1",
        found by ["paxos/fast-recovery", "paxos/fast-chaos"];
}

/// All of them.
pub(super) const BUGS: &[Bug] = &[P15, P16];
