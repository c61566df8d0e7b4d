//! Planted bugs: for each rule worth teaching, the mistake that it prevents.

use orrery_sim::{Bug, bugs};

pub(super) use G17 as NO_GRAFT_TIMER;
pub(super) use G18 as KEEPS_ONE_SIDED_LINK;

bugs! {
    G17: Easy, "links are pruned, but no timer asks for an announced broadcast that does not come",
        breaks ["liveness", "Peers Deliver", "Broadcasts Reach All"]
        of "Plumtree, §3.4: the reception of an IHAVE starts a timer",
        found by ["swim/link-cut", "swim/tree-repair", "swim/overlay-chaos"];
    G18: Medium, "a node sends keep-alives to a node that is not in its active view",
        breaks ["Active Links Are Mutual"]
        of "HyParView, §4.1: if a node is in the active view of another, the reverse holds too",
        found by ["swim/forgotten-peer", "swim/overlay-chaos"];
}

/// All of them.
pub(super) const BUGS: &[Bug] = &[G17, G18];
