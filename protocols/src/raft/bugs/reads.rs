//! Mistakes of leaders that read.

use orrery_sim::{Bug, Difficulty};

/// A leader ignores a newer term in a response.
pub const R16: Bug = Bug {
    id: "R16",
    summary: "a leader ignores the newer term in a response, and counts the refusal as an answer to its round",
    breaks: &["linearizability"],
    source: "Raft, §5.1: a leader that sees a newer term steps down; dissertation, §6.4",
    difficulty: Difficulty::Easy,
    found_by: &["raft/refused-round", "raft/late-leader"],
};

/// A new leader answers reads before it knows what is committed.
pub const R17: Bug = Bug {
    id: "R17",
    summary: "a new leader uses its commit index as a read index before it has committed an entry of its term",
    breaks: &["linearizability"],
    source: "dissertation, §6.4, step 1; etcd #7331",
    difficulty: Difficulty::Easy,
    found_by: &["raft/early-read-index", "raft/chaos"],
};

/// A response to an earlier round confirms a read.
pub const R19: Bug = Bug {
    id: "R19",
    summary: "a leader counts a response to an earlier round towards the round that a read waits for",
    breaks: &["linearizability"],
    source: "dissertation, §6.4, step 3: a new round of heartbeats; etcd #20418",
    difficulty: Difficulty::Hard,
    found_by: &["raft/late-acks"],
};

/// A lease starts when the responses arrive.
pub const R20: Bug = Bug {
    id: "R20",
    summary: "a leader counts its lease from the arrival of the answers, not from the start of the round",
    breaks: &["linearizability"],
    source: "dissertation, §6.4.1: start + election timeout / clock drift bound",
    difficulty: Difficulty::Medium,
    found_by: &["raft/late-acks", "raft/late-leader"],
};

/// A leader keeps its lease after it has started a transfer of leadership.
pub const R21: Bug = Bug {
    id: "R21",
    summary: "a leader keeps using leases after it has told another server to stand for election",
    breaks: &["linearizability"],
    source: "dissertation, §6.4.1 with §3.10; etcd #12704",
    difficulty: Difficulty::Medium,
    found_by: &["raft/lease-transfer", "raft/late-leader"],
};

/// A lease does not account for clock drift.
pub const R22: Bug = Bug {
    id: "R22",
    summary: "a lease lasts the whole election timeout, however far clocks may drift apart",
    breaks: &["linearizability"],
    source: "dissertation, §6.4.1: the clock drift bound",
    difficulty: Difficulty::Easy,
    found_by: &["raft/lease-drift", "raft/late-leader"],
};

/// The refusal of a request of an earlier term confirms the round of that request.
pub const R42: Bug = Bug {
    id: "R42",
    summary: "a server returns the round of a request of an earlier term, and its leader treats it as a round of the current term",
    breaks: &["linearizability"],
    source: "dissertation, §6.4, step 3: a new round of heartbeats",
    difficulty: Difficulty::Hard,
    found_by: &["raft/old-round"],
};
