//! The roles that make a node the leader of a replicated log.

use orrery_sim::predicate::LEADER;

/// The leader's role in Viewstamped Replication and PBFT.
pub(crate) const PRIMARY: &str = "primary";

/// Whether a node with this role leads a replicated log. Pictures also highlight other roles, such as a coordinator: see `marks::leads`.
pub fn is_leading(role: &str) -> bool {
    role == LEADER || role == PRIMARY
}
