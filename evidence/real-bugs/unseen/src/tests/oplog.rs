use super::schedule::{Schedule, all, on_link, requests_to, sent_by};

/// Lets only this member stand for election, for two timeouts: it may have to learn the term first.
fn elect(plan: &mut Schedule, candidate: u32) -> &mut Schedule {
    for other in (1..=3).filter(|other| *other != candidate) {
        plan.lose(sent_by(other, "DryRun"));
    }
    plan.wait(620)
}

#[test]
fn longest_log_wins() {
    let mut plan = Schedule::default();
    // The log of n1 grows by three reads, whose clients give up.
    elect(&mut plan, 1).isolate(1).get(1).get(1).get(1).wait(2_000);
    elect(plan.heal().isolate(1), 2).put(2);
    elect(plan.heal().isolate(2), 1).get(1);
    plan.proves("oplog/longest-log-wins");
}

#[test]
fn forgotten_vote() {
    let mut plan = Schedule::default();
    plan.cut(1, 3).lose(sent_by(2, "DryRun")).hold("dry runs", all("WouldVote")).wait(310);
    // n1 and n3 are candidates in the same term, and n2 votes for both.
    plan.hold("heartbeats", on_link(1, 2, "Heartbeat"));
    plan.hold("request", on_link(3, 2, "RequestVote")).release("dry runs");
    plan.crash(2).restart(2).release("request");
    // n1 takes the write in the log of n2 for its read, which has the same term and index.
    plan.put(3).get(1).release("heartbeats");
    plan.proves("oplog/forgotten-vote");
}

#[test]
fn earlier_term_commit() {
    let mut plan = Schedule::default();
    // Only n1 has the write of term 1, and only n3 has an entry of term 2.
    plan.hold("retries", requests_to(3, "Put"));
    elect(plan.lose(all("Entries")), 1).put(1);
    elect(plan.heal().isolate(1).lose(all("Entries")), 3);
    // In term 3, n2 gets a batch that ends with the write, and n1 responds to the client's retry.
    plan.heal().isolate(3).hold("first batch", on_link(1, 2, "Entries"));
    elect(&mut plan, 1).wait(600).lose(all("Entries")).release("first batch");
    elect(plan.heal().isolate(1), 3).get(3);
    plan.proves("oplog/earlier-term-commit");
}

#[test]
fn rollback_in_memory() {
    let mut plan = Schedule::default();
    // n1 appends a read, whose client gives up, and rolls it back in term 2.
    elect(&mut plan, 1).isolate(1).get(1).wait(2_000);
    elect(plan.heal().isolate(1), 2).heal().wait(100);
    // The restored entry makes the log of n1 as long as those with the write.
    plan.crash(1).put(2).isolate(2).restart(1);
    elect(&mut plan, 1).get(1);
    plan.proves("oplog/rollback-in-memory");
}
