//! Planted bugs: for each rule worth teaching, the mistake that it prevents. Each is a `bug!`
//! statement at its rule. The code is correct without these statements.

pub(crate) use R1 as COMMITS_OLD_TERM;
pub(crate) use R2 as VOTE_NOT_DURABLE;
pub(crate) use R3 as TERM_NOT_DURABLE;
pub(crate) use R4 as VOTE_BEFORE_SYNC;
pub(crate) use R5 as ACK_BEFORE_SYNC;
pub(crate) use R6 as COUNTS_UNSYNCED_COPY;
pub(crate) use R7 as LONGER_LOG_WINS;
pub(crate) use R8 as IGNORES_LOG_LENGTH;
pub(crate) use R9 as IGNORES_PREV_TERM;
pub(crate) use R10 as ALWAYS_TRUNCATES;
pub(crate) use R11 as COMMITS_UNVERIFIED;
pub(crate) use R12 as HALF_IS_QUORUM;
pub(crate) use R13 as COUNTS_STALE_VOTE;
pub(crate) use R14 as SENT_IS_MATCHED;
pub(crate) use R15 as COUNTS_DUPLICATE_VOTE;
pub(crate) use R16 as IGNORES_RESPONSE_TERM;
pub(crate) use R17 as EARLY_READ_INDEX;
pub(crate) use R18 as UNCONFIRMED_READ;
pub(crate) use R19 as COUNTS_OLD_ROUND;
pub(crate) use R20 as LEASE_FROM_RESPONSE;
pub(crate) use R21 as LEASE_AFTER_TRANSFER;
pub(crate) use R22 as IGNORES_DRIFT;
pub(crate) use R23 as EARLY_CHANGE;
pub(crate) use R24 as SKIPS_JOINT;
pub(crate) use R25 as IGNORES_OLD_VOTERS;
pub(crate) use R26 as USES_APPLIED_CONFIGURATION;
pub(crate) use R27 as IGNORES_INHERITED_CONFIGURATION;
pub(crate) use R28 as REINSTALLS_SNAPSHOT;
pub(crate) use R29 as KEEPS_CONFLICTING_LOG;
pub(crate) use R30 as SNAPSHOT_DROPS_SESSIONS;
pub(crate) use R31 as IGNORES_SNAPSHOT_CONFIGURATION;
pub(crate) use R32 as EXECUTES_RETRY;
pub(crate) use R33 as EXPIRES_BY_OWN_CLOCK;
pub(crate) use R34 as REPLY_BEFORE_COMMIT;
pub(crate) use R35 as DROPS_STALE_PRE_VOTE;
pub(crate) use R36 as NO_CHECK_QUORUM;
pub(crate) use R37 as EQUAL_TIMEOUTS;
pub(crate) use R38 as REFUSAL_RESETS_TIMER;
pub(crate) use R39 as RETRIES_SAME_INDEX;
pub(crate) use R40 as COUNTS_LEARNERS;
pub(crate) use R41 as SNAPSHOT_DROPS_VOTE;
pub(crate) use R42 as CONFIRMS_STALE_ROUND;
pub(crate) use V1 as VOTES_TWICE;

use orrery_sim::{Bug, bugs};

bugs! {
    R1: Hard, "a leader commits an entry of an older term by counting its replicas",
        breaks ["Leader Completeness", "State Machine Safety"] of "Raft, §5.4.2 and figure 8",
        found by ["raft/figure-8"];
    R2: Medium, "a server votes without writing the vote to disk",
        breaks ["One Vote per Term", "Election Safety"] of "Raft, figure 2: votedFor is persistent state",
        found by ["raft/forgetful-voter", "raft/chaos"];
    R3: Easy, "a server begins in term 0 again after a crash",
        breaks ["Terms Increase", "One Vote per Term", "Leader Completeness", "Election Safety", "State Machine Safety", "Log Matching", "Leader Append-Only"]
        of "Raft, figure 2: currentTerm is persistent state (seen in PySyncObj)",
        found by ["raft/chaos"];
    R4: Medium, "a voter answers when its new term is on disk but its vote is not",
        breaks ["One Vote per Term", "Election Safety", "Leader Completeness", "State Machine Safety", "Log Matching", "Leader Append-Only"]
        of "Raft, figure 2: updated on stable storage before responding to RPCs",
        found by ["raft/half-a-vote", "raft/swing-voter"];
    R5: Medium, "a follower acknowledges entries that are not on its disk yet",
        breaks ["Leader Completeness", "State Machine Safety", "Log Matching"]
        of "Raft, figure 2: updated on stable storage before responding to RPCs",
        found by ["raft/chaos"];
    R6: Medium, "a leader counts its own copy of an entry before that is on its disk",
        breaks ["Leader Completeness", "State Machine Safety"]
        of "dissertation, §10.2.1: the leader's own write counts once it is durable",
        found by ["raft/unsynced-leader", "raft/slow-disks"];
    R7: Medium, "a voter compares the lengths of the logs and forgets to compare their last terms",
        breaks ["Leader Completeness", "State Machine Safety"] of "Raft, §5.4.1",
        found by ["raft/chaos"];
    R8: Easy, "a voter compares the last terms of the logs and forgets to compare their lengths",
        breaks ["Leader Completeness", "State Machine Safety"] of "Raft, §5.4.1",
        found by ["raft/chaos"];
    R9: Medium, "a follower accepts entries wherever its log is long enough, without checking the term",
        breaks ["Log Matching", "State Machine Safety", "Leader Completeness"]
        of "Raft, figure 2, AppendEntries, receiver's rule 2",
        found by ["raft/chaos"];
    R10: Medium, "a follower truncates its log after the entries of every AppendEntries, even without a conflict",
        breaks ["State Machine Safety", "Leader Completeness"]
        of "Raft, figure 2: delete only where an existing entry conflicts",
        found by ["raft/chaos"];
    R11: Medium, "a follower commits its log up to leaderCommit, including entries that this request did not verify",
        breaks ["State Machine Safety", "Leader Completeness"]
        of "Raft, figure 2, AppendEntries, receiver's rule 5",
        found by ["raft/chaos"];
    R12: Easy, "half of the servers count as a quorum: with an even number, two quorums need not meet",
        breaks ["Election Safety", "Leader Completeness"]
        of "Raft, §5.2: votes from a majority of the servers",
        found by ["raft/split-brain", "raft/chaos"];
    R13: Medium, "a candidate counts votes that it was given in an earlier term",
        breaks ["Election Safety", "Leader Completeness", "State Machine Safety", "Leader Append-Only", "Log Matching"]
        of "raft.tla, DropStaleResponse",
        found by ["raft/chaos"];
    R14: Medium, "a leader treats any success as an acknowledgement of everything that it has sent",
        breaks ["Leader Completeness", "State Machine Safety"]
        of "Raft, figure 2: matchIndex is known, nextIndex is a guess",
        found by ["raft/chaos"];
    R15: Easy, "a candidate counts a duplicated vote twice",
        breaks ["Election Safety", "Leader Completeness"] of "raft.tla, votesGranted is a set",
        found by ["raft/chaos"];
    R16: Easy, "a leader ignores the newer term in a response, and counts the refusal as an answer to its round",
        breaks ["linearizability"]
        of "Raft, §5.1: a leader that sees a newer term steps down; dissertation, §6.4",
        found by ["raft/refused-round", "raft/late-leader"];
    R17: Easy, "a new leader uses its commit index as a read index before it has committed an entry of its term",
        breaks ["linearizability"] of "dissertation, §6.4, step 1; etcd #7331",
        found by ["raft/early-read-index", "raft/chaos"];
    R18: Easy, "a leader answers a read without asking a majority whether it still leads",
        breaks ["linearizability"] of "dissertation, §6.4; Raft, §8",
        found by ["raft/stale-read", "raft/chaos"];
    R19: Hard, "a leader counts a response to an earlier round towards the round that a read waits for",
        breaks ["linearizability"] of "dissertation, §6.4, step 3: a new round of heartbeats; etcd #20418",
        found by ["raft/late-acks"];
    R20: Medium, "a leader counts its lease from the arrival of the answers, not from the start of the round",
        breaks ["linearizability"] of "dissertation, §6.4.1: start + election timeout / clock drift bound",
        found by ["raft/late-acks", "raft/late-leader"];
    R21: Medium, "a leader keeps using leases after it has told another server to stand for election",
        breaks ["linearizability"] of "dissertation, §6.4.1 with §3.10; etcd #12704",
        found by ["raft/lease-transfer", "raft/late-leader"];
    R22: Easy, "a lease lasts the whole election timeout, however far clocks may drift apart",
        breaks ["linearizability"] of "dissertation, §6.4.1: the clock drift bound",
        found by ["raft/lease-drift", "raft/late-leader"];
    // A leader changes the configuration before it has committed an entry of its term. The rule against this was added in
    // 2015.
    R23: Hard, "a leader changes the configuration before an entry of its term is committed",
        breaks ["Configuration Safety", "Leader Completeness", "Election Safety", "State Machine Safety"]
        of "Ongaro, bug in single-server membership changes, raft-dev, 2015",
        found by ["raft/membership-race"];
    R24: Medium, "a configuration that differs by more than one server takes over without a joint one",
        breaks ["Configuration Safety", "Election Safety", "Leader Completeness", "State Machine Safety"]
        of "Raft, §6: no overlap of the majorities of C_old and C_new",
        found by ["raft/joint-change", "raft/membership-chaos"];
    R25: Hard, "while a configuration is joint, a majority of the new voters alone commits",
        breaks ["Configuration Safety", "Leader Completeness", "Election Safety", "State Machine Safety"]
        of "Raft, §6: agreement requires separate majorities from both (seen in camunda)",
        found by ["raft/joint-change"];
    R26: Hard, "a server uses the latest configuration that it has applied, instead of the latest in its log",
        breaks ["Election Safety", "Configuration Safety", "Leader Completeness", "State Machine Safety"]
        of "Raft, §6: a server always uses the latest configuration in its log (seen in etcd)",
        found by ["raft/late-configuration"];
    R27: Medium, "a new leader uses the last committed configuration and ignores its predecessor's in its log",
        breaks ["Configuration Safety", "Leader Completeness", "Election Safety", "State Machine Safety"]
        of "Raft, §6: regardless of whether the entry is committed (seen in NuRaft)",
        found by ["raft/inherited-configuration", "raft/membership-chaos"];
    R28: Medium, "a duplicated snapshot deletes the entries after it",
        breaks ["State Machine Safety", "Leader Completeness", "State Equals Replay"]
        of "Raft, figure 13, rule 6 (seen in camunda)",
        found by ["raft/chaos"];
    R29: Medium, "a follower keeps the entries after a snapshot that conflicts with its log",
        breaks ["Log Matching", "State Machine Safety", "Leader Completeness"]
        of "Raft, figure 13, rule 7 (seen in hashicorp/raft and scylla)",
        found by ["raft/snapshot-conflict", "raft/snapshot-chaos"];
    R30: Medium, "a snapshot leaves out the client sessions, so a later retry can take effect again",
        breaks ["State Equals Replay", "Exactly Once", "State Machine Safety"]
        of "dissertation, §6.3: sessions are part of the state",
        found by ["raft/compaction", "raft/chaos"];
    R31: Hard, "a server that resumes from a snapshot ignores the configuration in it",
        breaks ["Configuration Safety", "Leader Completeness", "Election Safety", "State Machine Safety"]
        of "Raft, §7: the snapshot includes the latest configuration (seen in openraft and c-raft)",
        found by ["raft/snapshot-configuration"];
    R32: Easy, "the state machine executes an operation as often as the log has it",
        breaks ["Exactly Once", "State Equals Replay", "linearizability"]
        of "Raft, §8: the state machine tracks the latest serial number of each client",
        found by ["raft/chaos"];
    R33: Medium, "each server ends client sessions by its own clock",
        breaks ["State Equals Replay", "Exactly Once"]
        of "dissertation, §6.3: servers must agree on when to expire a session",
        found by ["raft/sessions"];
    R34: Easy, "a leader answers a write as soon as the entry is in its own log",
        breaks ["linearizability"] of "Raft, §5.3: apply, then return the result, once safely replicated",
        found by ["raft/chaos"];
    R35: Medium, "a server does not answer a pre-vote of an old term, so the sender never learns of the newer one",
        breaks ["liveness"] of "dissertation, §9.6; etcd #8243",
        found by ["raft/pre-vote-deadlock"];
    R36: Medium, "leaders never check their quorum, and voters do not stick to a live leader",
        breaks ["liveness", "linearizability"] of "dissertation, §6.2 and §4.2.3",
        found by ["raft/partial-partition", "raft/lease-rival", "raft/harsh-chaos"];
    R37: Easy, "all election timeouts are equal, so candidates that collide once always collide",
        breaks ["liveness"] of "Raft, §5.2 and §9.3: randomized election timeouts",
        found by ["raft/equal-timeouts"];
    R38: Medium, "messages from deposed leaders and refused candidates reset a server's election timer",
        breaks ["liveness"]
        of "Raft, figure 2, rules for followers: AppendEntries from the current leader, or a granted vote",
        found by ["raft/deaf-leader", "raft/chaos"];
    R39: Easy, "a leader retries the same index after a refusal",
        breaks ["liveness"] of "Raft, §5.3: decrement nextIndex and retry",
        found by ["raft/log-repair", "raft/chaos"];
    R40: Easy, "learners count towards commitment",
        breaks ["Leader Completeness", "State Machine Safety"]
        of "dissertation, §4.2.1: non-voting members are not yet counted toward majorities",
        found by ["raft/learner", "raft/membership-chaos"];
    R41: Medium, "a server that rewrites its journal for a snapshot keeps its term and leaves out its vote",
        breaks ["One Vote per Term", "Election Safety"] of "Raft, figure 2: votedFor is persistent state",
        found by ["raft/election-chaos"];
    R42: Hard, "a server returns the round of a request of an earlier term, and its leader treats it as a round of the current term",
        breaks ["linearizability"] of "dissertation, §6.4, step 3: a new round of heartbeats",
        found by ["raft/old-round"];
    V1: Easy, "a server votes again in a term in which it has voted, even for itself",
        breaks ["One Vote per Term", "Election Safety"]
        of "Raft, §5.2: at most one candidate in a given term, first come first served",
        found by ["raft/split-vote"];
}

/// All of them.
pub(super) const BUGS: &[Bug] = &[
    R1, R2, R3, R4, R5, R6, R7, R8, R9, R10, R11, R12, R13, R14, R15, R16, R17, R18, R19, R20, R21,
    R22, R23, R24, R25, R26, R27, R28, R29, R30, R31, R32, R33, R34, R35, R36, R37, R38, R39, R40,
    R41, R42, V1,
];
