//! Planted bugs: for each rule worth teaching, the mistake that it prevents. Each is one more condition at its rule.

use orrery_sim::{Bug, bugs};

pub(super) use Q13 as ANSWERS_BEFORE_BACKUPS;
pub(super) use Q14 as ACCEPTS_OLD_EPOCH;
pub(super) use Q15 as TRUNCATES_AT_RESTART;

bugs! {
    Q13: Easy, "a primary answers an update when it is on its own disk, and does not wait for its backups",
        breaks ["Acknowledged by All", "Committed Entries Stay", "State Machine Safety", "linearizability"]
        of "BMST, section 8.3: the primary waits for the backups' acknowledgements before it responds",
        found by ["replication/primary-crash", "replication/primary-backup-chaos"];
    Q14: Easy, "a server accepts updates from an old epoch",
        breaks ["Committed Entries Stay", "State Machine Safety", "Acknowledged by All", "linearizability"]
        of "KIP-101; Burrows, Chubby, OSDI 2006, section 2.4: a sequencer is checked by who receives it",
        found by ["replication/fencing", "replication/primary-backup-chaos"];
    Q15: Medium, "a server that restarts deletes what it does not know to be committed, although it has acknowledged it",
        breaks ["Committed Entries Stay", "State Machine Safety", "Acknowledged by All", "linearizability"]
        of "KIP-101, scenario 1: high watermark truncation followed by immediate leader election",
        found by ["replication/high-watermark", "replication/primary-backup-chaos"];
}

/// All of them.
pub(super) const BUGS: &[Bug] = &[Q13, Q14, Q15];
