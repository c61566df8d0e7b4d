//! Rare behaviour that the protocol always allows, for swarms with `buggify = true`.

use orrery_sim::buggify::Site;

/// A participant may abort for any reason until it has voted yes (Gray & Lamport 2006, §2).
pub(crate) const CHANGE_OF_MIND: Site =
    Site { name: "change-of-mind", about: "a participant votes no although it could commit" };

/// All of them.
pub(crate) const SITES: &[Site] = &[CHANGE_OF_MIND];
