//! Planted bugs: for each rule worth teaching, the mistake that it prevents.

use orrery_sim::{Bug, bugs};

pub(super) use Q8 as HEAD_ANSWERS;
pub(super) use Q9 as EARLY_NEW_TAIL;
pub(super) use Q10 as NO_RESEND_TO_SUCCESSOR;

bugs! {
    Q8: Easy, "the head answers a client as soon as it has processed the update itself",
        breaks ["Replied Updates Are on Every Server", "Queries at the Tail", "linearizability"]
        of "van Renesse & Schneider 2004, §2: the reply for every request is generated and sent by the tail",
        found by ["replication/chain-tail-crash", "replication/chain-chaos"];
    Q9: Medium, "a new tail answers queries before it has the old tail's pending updates",
        breaks ["Queries at the Tail", "Replied Updates Are on Every Server", "Inprocess Requests", "linearizability"]
        of "van Renesse & Schneider 2004, §3, extending a chain: the requests in Sent of the old tail are sent to the new one",
        found by ["replication/chain-extension", "replication/chain-chaos"];
    Q10: Medium, "when a middle server fails, its predecessor does not send its successor the missing updates",
        breaks ["Inprocess Requests", "State Machine Safety", "Update Propagation"]
        of "van Renesse & Schneider 2004, §3, figure 3: Sent of the predecessor is forwarded to the new successor",
        found by ["replication/chain-middle-crash", "replication/chain-chaos"];
}

/// All of them.
pub(super) const BUGS: &[Bug] = &[Q8, Q9, Q10];
