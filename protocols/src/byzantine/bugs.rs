//! The planted bugs.

use orrery_sim::bugs;

pub(super) use C12 as ONE_COMMIT_SHORT;
pub(super) use C13 as OMITS_PREPARED;
pub(super) use C14 as IGNORES_DIGEST;
pub(super) use C15 as VOTES_AGAINST_LOCK;
pub(super) use C47 as FLAT_MAJORITY;
pub(super) use C48 as UNVERIFIED_SIGNATURES;
pub(super) use C49 as TOO_FEW_SIGNATURES;
pub(super) use C50 as DECIDES_TOO_EARLY;
pub(super) use C51 as NEVER_ADOPTS;
pub(super) use C52 as UNCHECKED_NEW_VIEW;
pub(super) use C53 as CHECKPOINT_WITHOUT_QUORUM;
pub(super) use C54 as VOTES_TWICE_IN_PHASE;
pub(super) use C55 as BELIEVES_FIRST_REPLY;

bugs! {
    C12: Easy, "PBFT commits with 2f commit messages",
        breaks ["Commit Quorum", "Agreement"] of "Castro and Liskov 1999", found by ["byzantine/pbft-chaos"];
    C13: Easy, "a PBFT view change omits the prepared requests",
        breaks ["Committed Requests Survive", "Agreement"] of "Castro and Liskov 1999", found by ["byzantine/pbft-view-change", "byzantine/pbft-chaos"];
    C14: Easy, "PBFT counts votes without comparing their digests",
        breaks ["Unique Prepare", "Commit Quorum", "Agreement"] of "Castro and Liskov 1999", found by ["byzantine/pbft", "byzantine/pbft-chaos"];
    C15: Easy, "a HotStuff replica votes against its lock",
        breaks ["Agreement"] of "Yin et al. 2019", found by ["byzantine/hotstuff", "byzantine/hotstuff-chaos"];
    C47: Easy, "a lieutenant takes one majority instead of recursive majorities",
        breaks ["IC1"] of "Lamport, Shostak and Pease 1982", found by ["byzantine/generals-chaos"];
    C48: Easy, "a lieutenant does not verify signatures",
        breaks ["IC2"] of "Lamport, Shostak and Pease 1982", found by ["byzantine/signed"];
    C49: Easy, "a lieutenant accepts fewer than r signatures in round r",
        breaks ["IC1"] of "Dolev and Strong 1983", found by ["byzantine/dolev-strong"];
    C50: Easy, "a process decides a value that it should only adopt",
        breaks ["Agreement", "goal `all loyal processes decide`"] of "Ben-Or 1983", found by ["byzantine/ben-or-chaos"];
    C51: Easy, "a process flips its coin although it should adopt a value",
        breaks ["Agreement", "goal `all loyal processes decide`"] of "Ben-Or 1983", found by ["byzantine/ben-or-chaos"];
    C52: Easy, "a PBFT backup accepts a new view without checking it",
        breaks ["Committed Requests Survive"] of "Castro and Liskov 1999", found by ["byzantine/pbft-chaos"];
    C53: Easy, "one message makes a PBFT checkpoint stable",
        breaks ["Agreement"] of "Castro and Liskov 1999", found by ["byzantine/pbft-chaos"];
    C54: Easy, "a HotStuff replica votes twice in one phase",
        breaks ["Unique Prepare"] of "Yin et al. 2019", found by ["byzantine/hotstuff-chaos"];
    C55: Easy, "a client believes the first reply",
        breaks ["Correct Reply"] of "Castro and Liskov 1999", found by ["byzantine/pbft-chaos"];
}
