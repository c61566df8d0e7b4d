//! Planted bugs: for each rule worth teaching, the mistake that it prevents.

use orrery_sim::{Bug, bugs};

pub(crate) use G1 as REUSES_INCARNATIONS;
pub(crate) use G2 as ALIVE_BEATS_SUSPECT;
pub(crate) use G3 as FORGETS_FAILED_MEMBERS;
pub(crate) use G4 as NO_INDIRECT_PING;
pub(crate) use G20 as FIXED_SUSPICION_TIMEOUT;

bugs! {
    G1: Easy, "a member that restarts begins at incarnation 0 again, whatever it used before",
        breaks ["Incarnations Rise"]
        of "SWIM, §4.2: incarnations order what is said of a member; habitat issue 5581",
        found by ["swim/restart", "swim/chaos"];
    G2: Easy, "a suspicion does not override an alive message of the same incarnation",
        breaks ["Time-Bounded Completeness", "Time-Bounded Confirmation"]
        of "SWIM, §4.2: {Suspect, i} overrides {Alive, j} for i >= j",
        found by ["swim/crash", "swim/chaos"];
    G3: Medium, "a failed member is forgotten, so an old message about it brings it back",
        breaks ["Opinions Only Rise"]
        of "SWIM, §4.2: a confirmation overrides what was said of that incarnation; atomix PR 1062",
        found by ["swim/late-word", "swim/chaos"];
    G4: Easy, "a member is suspected after one unanswered ping, without asking others",
        breaks ["No Hasty Suspicion"]
        of "SWIM, §3.1: k others are asked before the period ends; DAOS PR 10435",
        found by ["swim/indirect", "swim/chaos"];
    G20: Medium, "a suspect has the same few periods to deny however large the group is",
        breaks ["No Hasty Confirmation"]
        of "SWIM, §4.2 with §4.1: news needs about log n periods to reach all",
        found by ["swim/denial", "swim/chaos"];
}

/// All of them.
pub(super) const BUGS: &[Bug] = &[G1, G2, G3, G4, G20];
