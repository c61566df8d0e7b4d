//! Planted bugs: for each rule worth teaching, the mistake that it prevents.

use orrery_sim::{Bug, bugs};

pub(crate) use P11 as TRUSTS_OWN_SLOTS;
pub(crate) use P12 as SKIPS_GAPS;
pub(crate) use P13 as ONE_PROMISE_SHORT;
pub(crate) use P14 as RECONFIGURES_AT_ONCE;
pub(crate) use P18 as LEASE_BY_WALL_CLOCK;
pub(crate) use P20 as ACCEPTED_AS_DECIDED;
pub(crate) use P21 as PROPOSES_WITHOUT_PROMISES;

bugs! {
    P11: Easy, "a new leader that has accepted something in a later slot fills the slots before it from its own memory alone, with no-ops where it has nothing",
        breaks ["Agreement", "P2c", "Integrity", "State Machine Safety"]
        of "Paxos Made Simple, §3: a new leader executes phase 1 for the slots that it does not know",
        found by ["paxos/chosen-behind-a-gap", "paxos/chaos"];
    P12: Easy, "a replica performs the next decision that it knows, even if earlier ones are missing",
        breaks ["State Machine Safety"]
        of "Paxos Made Simple, §3: command 140 cannot be executed before 138 and 139 are chosen",
        found by ["paxos/hole", "paxos/chaos"];
    P13: Easy, "a scout accepts one promise fewer than a phase 1 quorum",
        breaks ["Agreement", "P2c", "Integrity", "State Machine Safety"]
        of "Flexible Paxos, §3: each quorum of phase 1 meets each quorum of phase 2",
        found by ["paxos/disjoint-quorums", "paxos/flexible-chaos"];
    P14: Hard, "a configuration takes effect in the slot after the one that it was chosen in, not α slots later",
        breaks ["Agreement", "P2c", "Integrity", "State Machine Safety"]
        of "Reconfiguring a State Machine, §3: a configuration chosen in slot s governs from slot s + α",
        found by ["paxos/alpha-window"];
    P18: Medium, "a leader measures its lease by the wall clock, which may be set back",
        breaks ["linearizability"] of "Paxos Made Live, §5.2: leases rest on the rates of clocks",
        found by ["paxos/lease-step", "paxos/lease-chaos"];
    P20: Easy, "a replica that is asked for decisions also reports commands that it has only accepted",
        breaks ["Integrity", "State Machine Safety"]
        of "Paxos Made Simple, §2.3: a learner must find out that a majority has accepted",
        found by ["paxos/merely-accepted", "paxos/chaos"];
    P21: Medium, "a leader proposes in the slots of a new configuration although its acceptors have promised and reported nothing",
        breaks ["Agreement", "P2c", "Integrity", "State Machine Safety"]
        of "Paxos Made Simple, §2.2: P2c needs the answers of a majority of the acceptors that decide the slot",
        found by ["paxos/reconfiguration-chaos"];
}

/// All of them.
pub(super) const BUGS: &[Bug] = &[P11, P12, P13, P14, P18, P20, P21];
