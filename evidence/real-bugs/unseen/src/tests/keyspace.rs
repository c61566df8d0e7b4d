use super::schedule::{Schedule, all, on_link, requests_to, sent_by};

/// Lets no rival ask for the lease, until the remaining node has it.
fn elect_without<'a>(plan: &'a mut Schedule, rivals: &[u32]) -> &'a mut Schedule {
    for rival in rivals {
        plan.lose(sent_by(*rival, "AskLease"));
    }
    plan.wait(600)
}

#[test]
fn grant_after_restart() {
    let mut plan = Schedule::default();
    elect_without(plan.cut(1, 3), &[2, 3]);
    plan.heal().cut(1, 3).hold("request", on_link(3, 2, "AskLease")).wait(350);
    // n2 grants a lease to n3 while that of n1 still lasts.
    plan.isolate(1).crash(2).restart(2).release("request").put(3).get(1);
    plan.proves("keyspace/grant-after-restart");
}

#[test]
fn early_read() {
    let mut plan = Schedule::default();
    elect_without(&mut plan, &[2, 3]).lose(all("Learn")).put(1);
    // n2 recovers the write, but cannot decide it yet.
    elect_without(plan.heal().isolate(1).lose(all("Accepted")), &[3]).get(2);
    plan.proves("keyspace/early-read");
}

#[test]
fn snapshot_without_sessions() {
    let mut plan = Schedule::default();
    elect_without(plan.isolate(3), &[2]);
    // The first attempt of a write is late. Its retry succeeds at n1, and another write follows.
    plan.hold("first attempt", requests_to(3, "Put")).put(3).wait(350).put(1);
    // n3 copies the database of n2, and applies the first write again.
    elect_without(plan.heal().isolate(1), &[2]).release("first attempt").get(3);
    plan.proves("keyspace/snapshot-without-sessions");
}

#[test]
fn acceptor_counted_twice() {
    let mut plan = Schedule::default();
    elect_without(&mut plan, &[2, 3, 4, 5]);
    // n1 repeats its request, and n2 responds twice.
    plan.cut(1, 3).cut(1, 4).cut(1, 5).put(1).wait(60);
    elect_without(plan.heal().isolate(1).isolate(2), &[4, 5]).get(3);
    plan.proves("keyspace-5/acceptor-counted-twice");
}
