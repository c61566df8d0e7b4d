//! The planted bugs.

use orrery_sim::{Bug, bugs};

pub(crate) use G19 as ANSWERS_WHILE_BUSY;

bugs! {
    G19: Medium, "a site answers while it waits for a reply, and that reply then overwrites its new value",
        breaks ["Mass Conservation"]
        of "Jelasity, Montresor and Babaoglu 2005, section 4: exchanges are atomic",
        found by ["gossip/average-chaos"];
}

/// All of them.
pub(super) const BUGS: &[Bug] = &[G19];
