//! Mistakes by which no leader is elected, or none stays.

use orrery_sim::{Bug, Difficulty};

/// Pre-votes of an old term get no response.
pub const R35: Bug = Bug {
    id: "R35",
    summary: "a server does not answer a pre-vote of an old term, so the sender never learns of the newer one",
    breaks: &["liveness"],
    source: "dissertation, §9.6; etcd #8243",
    difficulty: Difficulty::Medium,
    found_by: &["raft/pre-vote-deadlock"],
};

/// No leader checks that it is still heard, and voters do not stick to a live one.
pub const R36: Bug = Bug {
    id: "R36",
    summary: "leaders never check their quorum, and voters do not stick to a live leader",
    breaks: &["liveness", "linearizability"],
    source: "dissertation, §6.2 and §4.2.3",
    difficulty: Difficulty::Medium,
    found_by: &["raft/partial-partition", "raft/lease-rival", "raft/harsh-chaos"],
};

/// Election timeouts are not random.
pub const R37: Bug = Bug {
    id: "R37",
    summary: "all election timeouts are equal, so candidates that collide once always collide",
    breaks: &["liveness"],
    source: "Raft, §5.2 and §9.3: randomized election timeouts",
    difficulty: Difficulty::Easy,
    found_by: &["raft/equal-timeouts"],
};
