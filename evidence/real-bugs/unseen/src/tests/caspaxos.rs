use super::schedule::{Schedule, on_link, sent_by};

#[test]
fn unsynced_promise() {
    let mut plan = Schedule::default();
    plan.cut(1, 3).hold("write", sent_by(1, "Accept")).put(1);
    plan.hold("read", sent_by(3, "Accept")).get(3);
    // n2 forgets its promise to n3. It accepts the write, and then the empty state that n3 has read.
    plan.crash(2).restart(2).release("write").release("read").get(3);
    plan.proves("caspaxos/unsynced-promise");
}

#[test]
fn accept_without_promise() {
    let mut plan = Schedule::default();
    plan.hold("read", sent_by(1, "Accept")).get(1);
    plan.lose(on_link(3, 2, "Prepare")).lose(on_link(3, 1, "Accept")).put(3);
    // The lower ballot of the read replaces the write at n2.
    plan.release("read").isolate(3).get(2).wait(200);
    plan.proves("caspaxos/accept-without-promise");
}

#[test]
fn early_retry_response() {
    let mut plan = Schedule::default();
    // Only n1 accepts the write, and its second attempt finds it there.
    plan.cut(1, 3).lose(on_link(1, 2, "Accept")).put(1).wait(200);
    plan.isolate(1).get(2);
    plan.proves("caspaxos/early-retry-response");
}

#[test]
fn stale_promise() {
    let mut plan = Schedule::default();
    plan.cut(1, 3).hold("promises", on_link(2, 1, "Promise")).get(1).put(3);
    // The second attempt of n1 gets the promise from before the write, and proposes the empty state.
    plan.wait(180).release("promises").get(1);
    plan.proves("caspaxos/stale-promise");
}
