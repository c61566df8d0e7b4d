//! The rules, in the words that a student reads.

use orrery_sim::{NodeId, Violation};

use super::Part;

/// A rule for solutions of the lab.
#[derive(Debug)]
#[non_exhaustive]
pub struct Rule {
    /// Its name in a verdict.
    pub name: &'static str,
    /// Who states it.
    pub source: &'static str,
    /// What to read and what to ask oneself.
    pub hint: &'static str,
    /// What it demands beyond the lab's tests.
    pub beyond: Option<&'static str>,
}

impl Rule {
    /// The rule of a verdict.
    pub fn named(name: &str) -> Option<&'static Self> {
        ALL.iter().copied().find(|rule| rule.name == name)
    }

    /// The hint for a failure in this part of a lab.
    pub fn hint_in(&self, part: Part) -> &'static str {
        if !matches!(part, Part::Server | Part::Lock) {
            let is_panic_of_service = self.name == NO_PANIC.name && !part.is_of_raft();
            return if is_panic_of_service { SERVICE_PANIC_HINT } else { self.hint };
        }
        if part == Part::Lock && self.name == CALLS_RETURN.name {
            return STUCK_LOCK_HINT;
        }
        let own = SINGLE_SERVER_HINTS.iter().find(|(rule, _)| rule.name == self.name);
        own.map_or(self.hint, |(_, hint)| hint)
    }

    pub(super) const fn violated(&self, facts: Vec<String>, nodes: Vec<NodeId>) -> Violation {
        Violation { rule: self.name, source: self.source, facts, nodes }
    }
}

macro_rules! rules {
    ($($id:ident: $name:literal, $source:literal, $hint:literal, $beyond:expr;)*) => {
        $(pub(super) const $id: &Rule = &Rule { name: $name, source: $source, hint: $hint, beyond: $beyond };)*
        const ALL: &[&Rule] = &[$($id),*];
    };
}

const EARLY: Option<&str> =
    Some("The lab's tests notice this only if further faults turn it into harm.");

rules! {
    NO_PANIC: "No Panic", "the lab's tests",
        "A request or response can be late. Term, role and log can change whenever you do not hold the lock. \
         What does this line assume about them?", None;
    NO_DEADLOCK: "No Deadlock", "the lab's advice on locking",
        "Which goroutine holds the lock, and what does it wait for? A send on a channel and a Call can both block. \
         The service may call into Raft before it reads applyCh again.", None;
    ELECTION_SAFETY: "Election Safety", "Raft, figure 3",
        "Section 5.2: a candidate needs the votes of a majority for the same term, and a leader that sees a higher term steps down. \
         In which term was each counted vote requested, and was the server still a candidate?", None;
    TERMS_GROW: "Terms Grow", "Raft, figure 2",
        "Figure 2: currentTerm increases monotonically. A late message can have a term that is higher than its request's, \
         but lower than the server's.", EARLY;
    ONE_VOTE: "One Vote", "Raft, section 5.2",
        "Section 5.2: a server votes for at most one candidate in a term. When may it forget its vote?", EARLY;
    DURABLE_VOTE: "Durable Vote", "Raft, figure 2",
        "Figure 2: currentTerm and votedFor are on stable storage before a server responds, and a restart reads them back.", EARLY;
    APPLY_IN_ORDER: "Apply In Order", "Raft, section 5.3",
        "Section 5.3: entries are applied in log order, from index 1 or from the snapshot. \
         What can happen between choosing a message for applyCh and the service receiving it?",
        Some("The lab's tests read applyCh promptly, and those without snapshots tolerate a repeated index.");
    SNAPSHOTS_ADVANCE: "Snapshots Advance", "the lab's text on snapshots",
        "Section 7: a snapshot can arrive late, and describe only a prefix of what the service has. \
         Commands can also overtake it on the way to applyCh.",
        Some("The lab's text demands this, but its tests do not check it.");
    SNAPSHOT_MATCHES: "Snapshot Matches", "Raft, figure 13",
        "Section 7: a snapshot belongs to its last included index. Are the two always changed, saved and sent together?", None;
    STATE_MACHINE_SAFETY: "State Machine Safety", "Raft, figure 3",
        "Sections 5.3 and 5.4.1: a follower commits only entries that it knows to match the leader's, \
         and a server votes only for a log that is at least as up-to-date as its own.", None;
    START_INDEX: "Start Returns The Index", "the lab's interface",
        "Start returns the index at which the command appears if it is ever committed. The first index is 1, \
         and an entry never moves (section 5.3).", None;
    MAJORITY: "Stored By A Majority", "Raft, section 5.3",
        "Figure 2: an entry is committed once a majority stores it. Success means that the follower has the entries of that request, \
         and only a conflict removes any. A follower commits no further than the last entry of the request.", EARLY;
    DURABLE_ENTRIES: "Saved By A Majority", "Raft, figure 2",
        "Figure 2: the log is on stable storage before a server responds, and before a leader counts its own copy.", EARLY;
    COMMIT_IS_FINAL: "Commit Is Final", "Raft, section 5.4.2",
        "Section 5.4.2 and figure 8: a leader counts replicas only for entries of its own term.", EARLY;
    LEADER_ELECTED: "A Leader Is Elected", "Raft, section 5.2",
        "Section 5.2: election timeouts are random, and much longer than the time between heartbeats. \
         A Call to a server that is down can take seconds. Which events reset the timer in figure 2?", None;
    CATCH_UP: "Everybody Catches Up", "the lab's tests",
        "Sections 5.3 and 7: a leader retries with earlier entries, or its snapshot, until the logs match. \
         Do the last messages repeat without progress? Does each committed entry reach applyCh?", None;
    LOG_TRIMMED: "The Log Is Trimmed", "Raft, section 7",
        "Section 7: a server saves the service's snapshot, and discards the entries that it covers. Each later save keeps the snapshot.", None;
    NO_STORM: "No Storm", "the lab's limits on RPCs",
        "Does each response cause a new request, although nothing has changed? Does each heartbeat start another loop of retries?", None;
    LINEARIZABLE: "Linearizable", "the lab's text",
        "A handler answers only when its own command is applied, also for a Get. Another command can appear at the index that Start returned. \
         A snapshot or a moved shard replaces state: is it complete, and never older than that state?", None;
    AT_MOST_ONCE: "At Most Once", "the lab's text",
        "A clerk resends a request whose response is lost, so a server can get it twice, and the log can have it twice. \
         Does the retry have the same arguments? Is the copy recognized when it is applied, also after a snapshot?", None;
    DEFINITE_REJECTION: "ErrVersion Is Definite", "the lab's text on ErrMaybe",
        "ErrVersion tells the application that its Put had no effect, so it may write again. An earlier attempt can take effect \
         although its Call returned false, or a deposed leader answered ErrWrongLeader. What must the clerk return after such an attempt?", None;
    CLERKS_RETRY: "Clerks Retry", "the lab's interface",
        "Get returns OK or ErrNoKey. Put can also return ErrVersion or ErrMaybe. After anything else, the clerk keeps trying.", None;
    CALLS_RETURN: "Every Call Returns", "the lab's tests",
        "A Call waits as long as its handler runs. What wakes a handler whose entry is overwritten, covered by a snapshot, or applied before it waits? \
         If requests repeat: does the clerk try each server, with a fresh reply? Can the answer ever change?", None;
    LOG_BOUNDED: "The Log Is Bounded", "the lab's tests",
        "Each server, leader or not, compares the size of Raft's state with maxraftstate, and takes a snapshot when it gets close.", None;
    ONE_HOLDER: "One Holder", "the lab's text on the lock",
        "After ErrMaybe, a client does not know whether its Put or another's has won. Can it tell from the value? \
         Can a repeated Release free the lock of the next holder?", None;
    CHANGES_COMPLETE: "Changes Complete", "the lab's tests",
        "ChangeConfigTo keeps trying while a group is unreachable. Its Put of a configuration can succeed and still return ErrMaybe. \
         InitController finishes the change of a failed controller.", None;
}

const SERVICE_PANIC_HINT: &str = "What does this line assume? The log also has the commands of other servers, \
    and those from before a restart. So a command may have no waiting handler, and a handler may get the result of another command.";

const STUCK_LOCK_HINT: &str = "After ErrMaybe, the Put may have taken effect or not. \
    Does Acquire notice that it already holds the lock? Does Release return only when the lock is no longer its own?";

/// Students write kvsrv before they know Raft.
const SINGLE_SERVER_HINTS: &[(&Rule, &str)] = &[
    (
        NO_PANIC,
        "A request can arrive late or twice, and handlers run concurrently. What does this line assume?",
    ),
    (
        NO_DEADLOCK,
        "Which goroutine holds the mutex, and what does it wait for? Does each return from a handler unlock it?",
    ),
    (
        LINEARIZABLE,
        "Each operation takes effect at one moment between its call and its return. \
         Does a handler hold the mutex from its check to its write? Can a late copy of a request overwrite a newer value?",
    ),
    (
        AT_MOST_ONCE,
        "A clerk resends a request whose response is lost, so the server can get it twice. \
         Does the retry have the same arguments? Does the server recognize the copy, even a late one?",
    ),
    (
        DEFINITE_REJECTION,
        "ErrVersion tells the application that its Put had no effect, so it may write again. \
         An earlier attempt can take effect although its Call returned false. What must the clerk return after such an attempt?",
    ),
    (
        CALLS_RETURN,
        "A Call waits as long as its handler runs. Does each return from a handler unlock the mutex? \
         If requests repeat: does the clerk use a fresh reply? Can the answer ever change?",
    ),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_hints_of_replicated_services_speak_of_raft() {
        let speaks_of_raft = |hint: &str| {
            ["Raft", "leader", " log ", "snapshot"].iter().any(|word| hint.contains(word))
        };
        for rule in
            [NO_PANIC, NO_DEADLOCK, LINEARIZABLE, AT_MOST_ONCE, DEFINITE_REJECTION, CALLS_RETURN]
        {
            assert!(speaks_of_raft(rule.hint_in(Part::Service)), "{}", rule.name);
            assert!(!speaks_of_raft(rule.hint_in(Part::Server)), "{}", rule.name);
            assert!(!speaks_of_raft(rule.hint_in(Part::Lock)), "{}", rule.name);
        }
        assert!(CALLS_RETURN.hint_in(Part::Lock).contains("Acquire"));
        assert_eq!(ONE_HOLDER.hint_in(Part::Lock), ONE_HOLDER.hint);
    }
}
