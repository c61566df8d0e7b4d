//! Planted bugs: for each rule worth teaching, the mistake that it prevents.

use orrery_sim::{Bug, bugs};

pub(crate) use T1 as UNFORCED_YES;
pub(crate) use T2 as UNFORCED_COMMIT;
pub(crate) use T3 as ABORTS_WHILE_UNCERTAIN;
pub(crate) use T4 as COMMITS_WHILE_UNCERTAIN;
pub(crate) use T5 as MISSING_VOTE_IS_YES;
pub(crate) use T6 as FORGETS_BEFORE_ACKS;
pub(crate) use T7 as UNFORCED_COLLECTING;
pub(crate) use T8 as WRONG_PRESUMPTION;
pub(crate) use T9 as UNCERTAIN_PEER_MEANS_ABORT;
pub(crate) use T10 as UNLOCKS_AT_VOTE;
pub(crate) use T11 as READER_UNLOCKS_EARLY;
pub(crate) use T12 as REUSES_TRANSACTION_IDS;
pub(crate) use T13 as ABORTS_WHILE_COMMITTABLE;
pub(crate) use T14 as SKIPS_PRE_COMMIT;
pub(crate) use T15 as PROPOSES_UNHEARD_YES;
pub(crate) use T16 as UNFORCED_PHASE_2A;
pub(crate) use T17 as CHECKPOINT_OMITS_IN_DOUBT;
pub(crate) use T19 as NO_INQUIRY_AFTER_RESTART;

const CHAOS: &str = "commit/chaos";

bugs! {
    T1: Easy, "a participant votes yes before its prepare record is forced",
        breaks ["Prepared Is Remembered", "Log before Send", "Money Conserved"]
        of "R*, §2: a subordinate force-writes a prepare record before it votes yes",
        found by [CHAOS];
    T2: Easy, "the coordinator sends its commit before the commit record is forced",
        breaks ["AC1 Agreement", "AC2 Irrevocable", "Log before Send", "Money Conserved"]
        of "R*, §2: the coordinator force-writes a commit record before it sends commit messages",
        found by [CHAOS];
    T3: Easy, "an uncertain participant aborts when the coordinator is silent for too long",
        breaks ["AC1 Agreement", "Money Conserved", "AC4 Non-Triviality"]
        of "BHG, §7.4: a participant that has voted yes may not decide by itself",
        found by [CHAOS];
    T4: Easy, "an uncertain participant commits when the coordinator is silent for too long",
        breaks ["AC1 Agreement", "AC3 Unanimity", "Log before Send", "Money Conserved"]
        of "BHG, §7.4: a participant that has voted yes may not decide by itself",
        found by ["commit/blocking", CHAOS];
    T5: Easy, "the coordinator counts a missing vote as a yes",
        breaks ["AC1 Agreement", "AC3 Unanimity", "Log before Send", "Money Conserved"]
        of "BHG, §7.4: on a timeout while it waits for votes, the coordinator decides abort",
        found by [CHAOS];
    T6: Medium, "the coordinator forgets a committed transaction before all have acknowledged it, and presumes that it was aborted",
        breaks ["AC1 Agreement", "Money Conserved"]
        of "R*, §3: the coordinator forgets a committed transaction when it has all acknowledgements",
        found by ["commit/amnesia", CHAOS];
    T7: Medium, "presumed commit: the collecting record is not forced before votes are asked for",
        breaks ["AC1 Agreement", "AC3 Unanimity", "Log before Send", "Money Conserved"]
        of "R*, §4: a collecting record is force-written before any prepare message",
        found by ["commit/presumed-commit-chaos"];
    T8: Medium, "the coordinator answers commit when it is asked about a transaction that it does not know",
        breaks ["AC1 Agreement", "AC3 Unanimity", "Log before Send", "Money Conserved"]
        of "R*, §2: no information, so the transaction was aborted",
        found by [CHAOS];
    T9: Medium, "cooperative termination: an uncertain participant aborts because another one is uncertain too",
        breaks ["AC1 Agreement", "Money Conserved"] of "BHG, §7.4: if all are uncertain, they stay blocked",
        found by ["commit/cooperative", CHAOS];
    T10: Easy, "a participant releases its locks when it votes yes",
        breaks ["Isolation"] of "BHG, §3: strict two-phase locking holds locks until the outcome is known",
        found by [CHAOS];
    T11: Medium, "a reader releases its locks before it votes, and continues to read",
        breaks ["Isolation"]
        of "R*, §3: a reader releases its locks when it votes, and takes no further part",
        found by [CHAOS];
    T12: Medium, "after a crash the coordinator reuses transaction names, so a late outcome is applied to another transaction",
        breaks ["AC1 Agreement", "AC3 Unanimity", "Prepared Is Remembered", "Log before Send", "Money Conserved"]
        of "R*, §2: a transaction's name is unique for ever",
        found by [CHAOS];
    T13: Medium, "three-phase commit: a participant that knows that all voted yes aborts when the coordinator is silent",
        breaks ["AC1 Agreement", "Money Conserved"]
        of "BHG, §7.5, TR4; Skeen 1981: from the committable state the way is to commit",
        found by ["commit/three-phase-chaos"];
    T14: Hard, "three-phase commit: a new coordinator commits without first telling uncertain participants that all voted yes",
        breaks ["AC1 Agreement", "Money Conserved"]
        of "BHG, §7.5, TR4: pre-commit is sent to the uncertain before anybody commits",
        found by ["commit/cascade"];
    T15: Medium, "Paxos Commit: a leader proposes prepared for a resource manager that it has not heard from",
        breaks ["AC1 Agreement", "AC3 Unanimity", "Money Conserved"]
        of "Gray & Lamport 2006, §4: where phase 1 reports no value the leader proposes aborted",
        found by ["commit/paxos-chaos"];
    T16: Medium, "Paxos Commit: a resource manager says prepared before that is on its disk",
        breaks ["Prepared Is Remembered", "AC1 Agreement", "Money Conserved"]
        of "Gray & Lamport 2006, §4: a resource manager enters its prepared state before it sends phase 2a",
        found by ["commit/paxos-chaos"];
    T17: Medium, "a participant's checkpoint leaves out the transactions that are in doubt",
        breaks ["Prepared Is Remembered", "Money Conserved", "Log before Send"]
        of "Gray 1978: a checkpoint keeps what is in doubt",
        found by [CHAOS];
    T19: Medium, "a participant that restarts in doubt waits until it is told, and does not ask",
        breaks ["Decided after Repair", "Non-Blocking"]
        of "R*, §2: a subordinate that recovers in the prepared state asks the coordinator until it knows the outcome",
        found by [CHAOS];
}

/// All of them.
pub(super) const BUGS: &[Bug] =
    &[T1, T2, T3, T4, T5, T6, T7, T8, T9, T10, T11, T12, T13, T14, T15, T16, T17, T19];
