//! Rare behaviour that Raft always allows. A swarm with `buggify = true` makes it frequent, at some of these sites.

use orrery_sim::buggify::Site;

/// A leader may step down at any time. Another is then elected, as after a crash.
pub(crate) const RESIGNATION: Site =
    Site { name: "resignation", about: "a leader with a quorum steps down at a heartbeat" };
/// How many entries an AppendEntries has is the leader's business.
pub(crate) const SMALL_BATCH: Site =
    Site { name: "small-batch", about: "a leader sends one entry, whatever the follower lacks" };
/// When a server takes a snapshot is its own business (dissertation, §5.1).
pub(crate) const EARLY_SNAPSHOT: Site =
    Site { name: "early-snapshot", about: "a server takes a snapshot even of a very short log" };
/// The conflicting term in a refusal saves round trips and nothing else (§5.3).
pub(crate) const PLAIN_REFUSAL: Site = Site {
    name: "plain-refusal",
    about: "a follower refuses without a hint, and the leader goes back by one entry",
};
/// All timeouts in the range are allowed, and equal ones split votes (§5.2).
pub(crate) const SHORTEST_TIMEOUT: Site =
    Site { name: "shortest-timeout", about: "a server waits the shortest election timeout" };

/// All of them.
pub(crate) const SITES: &[Site] =
    &[RESIGNATION, SMALL_BATCH, EARLY_SNAPSHOT, PLAIN_REFUSAL, SHORTEST_TIMEOUT];
