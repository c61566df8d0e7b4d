//! Snapshots in place of entries.

use orrery_sim::{Bug, Difficulty};

/// A repeated snapshot deletes the entries after it (figure 13, rule 6).
pub const R28: Bug = Bug {
    id: "R28",
    summary: "a duplicated snapshot deletes the entries after it",
    breaks: &["State Machine Safety", "Leader Completeness", "State Equals Replay"],
    source: "Raft, figure 13, rule 6 (seen in camunda)",
    difficulty: Difficulty::Medium,
    found_by: &["raft/chaos"],
};

/// Entries after a conflicting snapshot are kept (figure 13, rule 7).
pub const R29: Bug = Bug {
    id: "R29",
    summary: "a follower keeps the entries after a snapshot that conflicts with its log",
    breaks: &["Log Matching", "State Machine Safety", "Leader Completeness"],
    source: "Raft, figure 13, rule 7 (seen in hashicorp/raft and scylla)",
    difficulty: Difficulty::Medium,
    found_by: &["raft/snapshot-conflict", "raft/snapshot-chaos"],
};

/// A snapshot rewrites the journal without the vote (figure 2, persistent state).
pub const R41: Bug = Bug {
    id: "R41",
    summary: "a server that rewrites its journal for a snapshot keeps its term and leaves out its vote",
    breaks: &["One Vote per Term", "Election Safety"],
    source: "Raft, figure 2: votedFor is persistent state",
    difficulty: Difficulty::Medium,
    found_by: &["raft/election-chaos"],
};
