//! Quorums whose messages are consistent with the known crashes.
//!
//! **Source:** E. Michael, D. Ports, N. Sharma and A. Szekeres, *Recovering Shared Objects Without Stable Storage*,
//! DISC 2017. They show that the recovery in the paper forgets too much. A replica may ask for a new view, crash, and
//! recover in an earlier view. It then continues there as if it had never asked, while its old message is still in
//! transit and counts. Their solution is that the messages of a quorum contain the known number of crashes of each
//! replica. A message that a replica sent before a crash does not count if another replica of the quorum knows of that
//! crash.

use std::collections::BTreeMap;

use orrery_sim::NodeId;

use super::message::CrashVector;
use super::registration::Parameters;

/// Adds what `other` knows of crashes.
pub(super) fn merge(known: &mut CrashVector, other: &CrashVector) {
    for (id, crashes) in other {
        let latest = known.entry(*id).or_default();
        *latest = (*latest).max(*crashes);
    }
}

/// Those whose message was sent after all crashes of the sender that any of the messages knows of.
pub(super) fn consistent<T>(
    messages: &BTreeMap<NodeId, T>,
    vector: impl Fn(&T) -> &CrashVector,
    settings: &Parameters,
) -> Vec<NodeId> {
    let mut all = CrashVector::new();
    for message in messages.values().filter(|_| settings.crash_vectors) {
        merge(&mut all, vector(message));
    }
    let crashes = |vector: &CrashVector, id: NodeId| vector.get(&id).copied().unwrap_or(0);
    let is_consistent =
        |(id, message): &(&NodeId, &T)| crashes(&all, **id) <= crashes(vector(message), **id);
    messages.iter().filter(is_consistent).map(|(id, _)| *id).collect()
}
