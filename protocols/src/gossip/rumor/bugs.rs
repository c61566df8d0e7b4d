//! The planted bugs.

use orrery_sim::{Bug, bugs};

pub(crate) use G5 as PARTNERS_IN_TURN;
pub(crate) use G6 as COUNTER_NOT_RESET;

bugs! {
    G5: Easy, "a site takes its partners in turn, the next one in the ring first, instead of at random",
        breaks ["Everybody Learns"] of "Demers, section 1.3: the partner is chosen at random, uniformly",
        found by ["gossip/simple"];
    G6: Easy, "a needed update does not reset the counter of consecutive unnecessary ones",
        breaks ["Loss of Interest"] of "Demers, section 1.4: k unnecessary contacts in a row",
        found by ["gossip/rumor", "gossip/rumor-chaos"];
}

/// All of them, in order.
pub(super) const BUGS: &[Bug] = &[G5, G6];
