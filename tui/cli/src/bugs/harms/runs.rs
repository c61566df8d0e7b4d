//! The runs that show the harm of planted bugs.
//!
//! To add one, run a scenario with the bug, and add each rule that stops it to `check.ignore` until it fails by a promise to the clients.
//! Prefer a script or a protocol's base to a seed of random faults: its report is short.

/// A run in which users notice a bug.
pub(super) struct Run {
    pub bug: &'static str,
    pub harm: Harm,
    /// The arguments of `orrery run`, as shell words, without the bug and the ignored rules.
    pub arguments: &'static str,
    /// The rules that would stop the run before the harm.
    pub ignored: &'static [&'static str],
}

/// What users notice.
pub(super) struct Harm {
    pub words: &'static str,
    /// The rule or the goal by which the run fails.
    pub violates: &'static str,
}

const fn run(
    bug: &'static str,
    harm: Harm,
    arguments: &'static str,
    ignored: &'static [&'static str],
) -> Run {
    Run { bug, harm, arguments, ignored }
}

const fn harm(words: &'static str, violates: &'static str) -> Harm {
    Harm { words, violates }
}

const TWO_VALUES: Harm = harm("two different values are chosen", "Agreement");
const TWO_ANSWERS: Harm = harm("two nodes learn different values", "Agreement");
const REPLACED_ENTRY: Harm =
    harm("servers apply different entries at one index", "State Machine Safety");
const LOST_ENTRY: Harm = harm(
    "a committed write is lost, and another entry is applied in its place",
    "State Machine Safety",
);
const LOST_CHANGE: Harm = harm("a committed change of the voters is lost", "State Machine Safety");
const DELETED_ENTRIES: Harm = harm("a server deletes committed entries", "State Machine Safety");
const TWO_COMMANDS: Harm =
    harm("replicas execute different commands in one slot", "State Machine Safety");
const SKIPPED_COMMAND: Harm =
    harm("a replica skips a command that is chosen", "State Machine Safety");
const STALE_READ: Harm = harm("a client reads a stale value", "linearizability");
const LOST_WRITE: Harm = harm("a confirmed write is missing from a later read", "linearizability");
const REPEATED_WRITE: Harm = harm("one write of a client takes effect twice", "Exactly Once");
const SKIPPED_WRITE: Harm = harm("a server skips a write that is committed", "Exactly Once");
const SPLIT_OUTCOME: Harm =
    harm("one node commits a transaction that another aborts", "AC1 Agreement");
const COMMIT_WITHOUT_VOTE: Harm =
    harm("a transaction commits although a bank has not voted yes", "AC3 Unanimity");
const HALF_TRANSFER: Harm = harm("only one half of a transfer takes effect", "Money Conserved");
const WRONG_AUDIT: Harm = harm("an audit sees a wrong total", "Isolation");
const ENDLESS_DOUBT: Harm =
    harm("a bank stays in doubt, although all faults are repaired", "Decided after Repair");
const WRONG_BALANCE: Harm =
    harm("an account loses money that no transfer has taken", "Balances Are Steps");
const RESURRECTION: Harm = harm("a deleted value comes back", "No Resurrection");
const MISSED_UPDATE: Harm =
    harm("some sites lack the update long after it is due", "Everybody Learns");
const WRONG_AVERAGE: Harm = harm(
    "the sum of all values changes, so the sites agree on a wrong average",
    "Mass Conservation",
);

#[rustfmt::skip]
pub(super) const RUNS: &[Run] = &[
    // Raft
    run("R1", LOST_ENTRY, "raft/figure-8", &["Leader Completeness"]),
    run("R2", LOST_ENTRY, "raft/second-vote", &["One Vote per Term", "Election Safety", "Log Matching"]),
    run("R3", DELETED_ENTRIES, "raft --nodes 3 --seed 4 --crash leader@1s..1200ms --crash n3@2s..3s --crash n1,n2@2s..2100ms --crash n1@3s", &["Terms Increase", "Election Safety", "Leader Completeness"]),
    run("R4", LOST_ENTRY, "raft/second-vote", &["Election Safety", "Log Matching"]),
    run("R5", LOST_ENTRY, "raft --nodes 3 --clients 4 --seed 4 --crash all@2s..2100ms --set disk.sync=30ms", &["Leader Completeness"]),
    run("R6", LOST_ENTRY, "raft/unsynced-leader", &["Leader Completeness"]),
    run("R7", REPLACED_ENTRY, "raft/chaos --seed 539", &["Leader Completeness"]),
    run("R8", DELETED_ENTRIES, "raft --nodes 3 --partition follower@1s..2s --crash leader@2s", &["Leader Completeness"]),
    run("R9", REPLACED_ENTRY, "raft/figure-8", &["Log Matching"]),
    run("R10", LOST_ENTRY, "raft/chaos --seed 0", &["Leader Completeness"]),
    run("R11", REPLACED_ENTRY, "raft/chaos --seed 42", &[]),
    run("R12", REPLACED_ENTRY, "raft --nodes 4 --seed 2 --partition n1,n2@0s", &["Leader Completeness"]),
    run("R13", LOST_ENTRY, "raft/stale-vote", &["Election Safety", "Log Matching"]),
    run("R14", LOST_ENTRY, "raft/chaos --seed 0", &["Leader Completeness"]),
    run("R15", DELETED_ENTRIES, "raft/chaos --seed 202", &["Leader Completeness"]),
    run("R16", STALE_READ, "raft/refused-round", &[]),
    run("R17", STALE_READ, "raft/early-read-index", &[]),
    run("R18", STALE_READ, "raft/stale-read", &[]),
    run("R19", STALE_READ, "raft/late-acks", &[]),
    run("R20", STALE_READ, "raft/late-acks", &[]),
    run("R21", STALE_READ, "raft/lease-transfer", &[]),
    run("R22", STALE_READ, "raft/lease-drift", &[]),
    run("R23", REPLACED_ENTRY, "raft/membership-race", &["Leader Completeness", "Configuration Safety"]),
    run("R24", LOST_CHANGE, "raft/joint-change", &["Leader Completeness", "Configuration Safety"]),
    run("R25", LOST_CHANGE, "raft/joint-change", &["Leader Completeness", "Configuration Safety"]),
    run("R26", LOST_WRITE, "raft/outgrown-majority", &["Leader Completeness", "State Machine Safety", "State Equals Replay"]),
    run("R27", LOST_WRITE, "raft/outgrown-majority", &["Leader Completeness", "State Machine Safety", "State Equals Replay"]),
    run("R28", DELETED_ENTRIES, "raft/chaos --seed 28", &[]),
    run("R30", REPEATED_WRITE, "raft/election-chaos --seed 7", &["State Equals Replay"]),
    run("R31", LOST_ENTRY, "raft/snapshot-majority", &["Leader Completeness"]),
    run("R32", REPEATED_WRITE, "raft/chaos --seed 0", &[]),
    run("R33", SKIPPED_WRITE, "raft/sessions --seed 2 --pause n1@3s..4s --duration 6s", &[]),
    run("R34", LOST_WRITE, "raft/chaos --seed 0", &[]),
    run("R35", harm("no leader is ever elected", "n1 leads"), "raft/pre-vote-deadlock", &[]),
    run("R36", STALE_READ, "raft/lease-rival", &[]),
    run("R37", harm("no leader is ever elected", "a leader"), "raft/equal-timeouts", &[]),
    run("R38", harm("a majority that can communicate elects no leader", "a third leader"), "raft/deaf-leader", &[]),
    // The scenario's own goals have time limits. The search for the time at which they come true is long, because the retries multiply.
    run("R39", harm("a new leader commits nothing", "a commit"), r#"raft/log-repair --set stop_at=200ms --set 'check.goals=[{name="a commit",when="note Committed"}]'"#, &[]),
    run("R40", LOST_ENTRY, "raft/learner --crash n1@500ms --restart n3@1s --set election_timeout=150ms..300ms", &["Leader Completeness"]),
    run("R41", LOST_ENTRY, "raft/second-vote", &["One Vote per Term", "Election Safety", "Log Matching"]),
    run("R42", STALE_READ, "raft/old-round", &[]),
    run("V1", LOST_ENTRY, "raft/second-vote", &["One Vote per Term", "Election Safety", "Log Matching"]),
    // Paxos
    run("P1", TWO_VALUES, "paxos/forgotten-promise", &["Promises Kept", "P2b"]),
    run("P2", TWO_VALUES, "paxos/chosen-but-unknown", &["P2c", "P2b"]),
    run("P3", TWO_VALUES, "paxos/chosen-but-unknown", &["P2c", "P2b"]),
    run("P4", TWO_VALUES, "paxos/two-reports", &["P2c", "P2b"]),
    run("P5", TWO_VALUES, "paxos", &["Unique Ballots"]),
    run("P6", TWO_VALUES, "paxos/late-accept", &["Promises Kept", "P2c", "P2b"]),
    run("P7", TWO_VALUES, "paxos/late-accept", &["Promises Kept", "P2c", "P2b"]),
    run("P8", TWO_ANSWERS, "paxos/scattered-majority", &["Integrity"]),
    run("P9", TWO_ANSWERS, "paxos --nodes 5 --clients 4 --partition n1,n2@0s --set link.duplicate=100%", &["Integrity"]),
    run("P10", TWO_ANSWERS, "paxos --nodes 5 --clients 4 --seed 12 --partition n1,n2@promised", &["Integrity"]),
    run("P17", TWO_VALUES, "paxos/lost-disk", &["P2c", "P2b"]),
    run("P19", harm("no value is ever chosen", "a value is chosen"), "paxos/duelling-proposers", &[]),
    // Multi-Paxos
    run("P11", TWO_COMMANDS, "paxos/chosen-behind-a-gap", &["P2c"]),
    run("P12", SKIPPED_COMMAND, "paxos/hole", &[]),
    run("P13", TWO_COMMANDS, "paxos/disjoint-quorums", &["P2c"]),
    run("P14", TWO_COMMANDS, "paxos/alpha-window", &["P2c"]),
    run("P18", STALE_READ, "paxos/lease-step", &[]),
    run("P20", TWO_COMMANDS, "paxos/merely-accepted", &["Integrity"]),
    run("P21", TWO_COMMANDS, "paxos/unasked-acceptors", &["P2c"]),
    // Fast Paxos
    run("P15", TWO_ANSWERS, "paxos/fast-quorum --partition n4,n5@50ms..200ms", &["Integrity"]),
    run("P16", TWO_VALUES, "paxos/fast-recovery", &["Choosable"]),
    // Atomic commit
    run("T1", HALF_TRANSFER, "2pc --crash n3@voted..+1s", &["Log before Send", "Prepared Is Remembered"]),
    run("T2", SPLIT_OUTCOME, "commit/amnesia --crash n1@committed..+100ms", &["Log before Send"]),
    run("T3", SPLIT_OUTCOME, "2pc --partition n3@committed", &[]),
    run("T4", SPLIT_OUTCOME, "2pc --vote-no n3 --crash coordinator@voted", &[]),
    run("T5", SPLIT_OUTCOME, "2pc --vote-no n3 --partition n3@voted", &[]),
    run("T6", SPLIT_OUTCOME, "commit/amnesia", &[]),
    run("T7", SPLIT_OUTCOME, "2pc --vote-no n3 --crash coordinator@prepare..+1s --set variant=presumed-commit", &[]),
    run("T8", SPLIT_OUTCOME, "2pc --vote-no n3 --crash coordinator@voted..+1s", &[]),
    run("T9", SPLIT_OUTCOME, "commit/cooperative", &[]),
    run("T10", WRONG_AUDIT, "commit/chaos --seed 0", &[]),
    run("T11", WRONG_AUDIT, "commit/chaos --seed 0", &[]),
    run("T12", SPLIT_OUTCOME, "commit/chaos --seed 214", &[]),
    run("T13", SPLIT_OUTCOME, "commit/three-phase-chaos --seed 3", &[]),
    run("T14", SPLIT_OUTCOME, "commit/cascade", &[]),
    run("T15", COMMIT_WITHOUT_VOTE, "paxos-commit --vote-no n4 --partition n4@prepare", &[]),
    run("T16", HALF_TRANSFER, "paxos-commit --crash n4@voted..+1s", &["Prepared Is Remembered"]),
    run("T17", HALF_TRANSFER, "commit/chaos --seed 24", &[]),
    run("T18", WRONG_BALANCE, "commit/saga-refused", &[]),
    run("T19", ENDLESS_DOUBT, "2pc --crash n3@voted..+1s --crash coordinator@voted..+1s", &[]),
    run("T20", SPLIT_OUTCOME, "two-phase-commit/no-vote", &[]),
    run("T21", SPLIT_OUTCOME, "two-phase-commit/blocking", &[]),
    run("T22", SPLIT_OUTCOME, "two-phase-commit/recovery", &[]),
    // Gossip
    run("G5", MISSED_UPDATE, "gossip/simple --seed 0", &[]),
    run("G7", RESURRECTION, "gossip/deletion", &[]),
    run("G8", RESURRECTION, "gossip/database-chaos --seed 61", &[]),
    run("G9", RESURRECTION, "gossip/zombie", &[]),
    run("G19", WRONG_AVERAGE, "gossip/average-chaos --seed 0", &[]),
];

/// The bugs that break no promise to users unless another rule is broken too, each with the reason.
pub(super) const HARMLESS: &[(&str, &str)] = &[
    (
        "R29",
        "the entries that it keeps are older than a committed one, so they win no election, and the leader's next entries replace them",
    ),
    (
        "G6",
        "sites lose interest sooner, so a rumor misses more of them, but a rumor is never promised to reach all",
    ),
];
