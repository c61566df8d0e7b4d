//! Planted bugs: for each rule worth teaching, the mistake that it prevents.

use orrery_sim::{Bug, bugs};

pub(crate) use P1 as PROMISE_NOT_DURABLE;
pub(crate) use P2 as ACCEPTANCE_NOT_DURABLE;
pub(crate) use P3 as OWN_VALUE_WINS;
pub(crate) use P4 as FIRST_REPORT_WINS;
pub(crate) use P5 as BALLOTS_NOT_UNIQUE;
pub(crate) use P6 as IGNORES_PROMISE;
pub(crate) use P7 as ACCEPTS_WITHOUT_PROMISING;
pub(crate) use P8 as COUNTS_ACROSS_BALLOTS;
pub(crate) use P9 as COUNTS_DUPLICATES;
pub(crate) use P10 as MAJORITY_OF_PROMISES;
pub(crate) use P17 as VOTES_WITHOUT_DISK;
pub(crate) use P19 as FIXED_BACKOFF;

bugs! {
    P1: Medium, "an acceptor promises without writing the promise to disk",
        breaks ["Promises Kept", "P2c", "P2b", "Agreement"]
        of "Paxos Made Simple, §2.5: stable storage maintains the information that the acceptor must remember",
        found by ["paxos/forgotten-promise", "paxos/synod-chaos"];
    P2: Easy, "an acceptor accepts a proposal without writing it to disk",
        breaks ["P2c", "P2b", "Agreement"]
        of "Paxos Made Simple, §2.5: it records its response before it sends it",
        found by ["paxos/chosen-but-unknown", "paxos/synod-chaos"];
    P3: Easy, "a proposer proposes its own value although acceptors reported one that they had accepted",
        breaks ["P2c", "P2b", "Agreement"] of "Paxos Made Simple, §2.2, P2c and phase 2 (a)",
        found by ["paxos/chosen-but-unknown", "paxos/synod-chaos"];
    P4: Medium, "a proposer takes the value that was reported first, not that of the highest-numbered proposal",
        breaks ["P2c", "P2b", "Agreement"]
        of "Paxos Made Simple, §2.2, phase 2 (a): the highest-numbered proposal among the responses",
        found by ["paxos/two-reports", "paxos/synod-chaos"];
    P5: Easy, "proposers number their proposals by the round alone, so two of them may use the same number",
        breaks ["Unique Ballots", "P2c", "Agreement"]
        of "Paxos Made Simple, §2.2: different proposals have different numbers",
        found by ["paxos/synod-chaos", "paxos/duelling-proposers"];
    P6: Easy, "an acceptor accepts a proposal although it has promised a higher number",
        breaks ["Promises Kept", "P2c", "P2b", "Agreement"] of "Paxos Made Simple, §2.2, P1a",
        found by ["paxos/late-accept", "paxos/synod-chaos"];
    P7: Medium, "an acceptor accepts a number without promising it, so that it may still accept a lower one",
        breaks ["Promises Kept", "P2c", "P2b", "Agreement"]
        of "Lamport's TLA+ specification Paxos, Phase2b: maxBal' = m.bal",
        found by ["paxos/late-accept", "paxos/synod-chaos"];
    P8: Medium, "a learner counts the acceptors of a value across different proposal numbers",
        breaks ["Integrity", "Agreement"]
        of "Paxos Made Simple, §2.2: chosen when a single proposal has been accepted by a majority",
        found by ["paxos/synod-chaos"];
    P9: Easy, "a duplicated promise or acceptance counts twice",
        breaks ["P2c", "P2b", "Integrity", "Agreement"]
        of "Paxos Made Simple, §2.2: a majority of the acceptors",
        found by ["paxos/synod-chaos"];
    P10: Easy, "a majority of those who answered phase 1 is enough for phase 2",
        breaks ["Integrity", "P2b", "Agreement"]
        of "Paxos Made Simple, §2.2: any two majorities have an acceptor in common",
        found by ["paxos/synod-chaos"];
    P17: Medium, "an acceptor whose disk was lost takes part again as if it had never promised anything",
        breaks ["Promises Kept", "P2c", "P2b", "Agreement"]
        of "Chandra, Griesemer and Redstone, Paxos Made Live, 2007, §5.1: disk corruption",
        found by ["paxos/lost-disk", "paxos/lost-disks"];
    P19: Easy, "a proposer always backs off for the shortest time, so two proposers may duel forever",
        breaks ["liveness"] of "Paxos Made Simple, §2.4: randomness or real time must be used",
        found by ["paxos/duelling-proposers", "paxos/synod-chaos"];
}

/// All of them.
pub(super) const BUGS: &[Bug] = &[P1, P2, P3, P4, P5, P6, P7, P8, P9, P10, P17, P19];
