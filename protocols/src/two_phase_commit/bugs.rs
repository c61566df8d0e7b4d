//! Planted bugs: one in the decision, one in a timeout action, and one in recovery.

use orrery_sim::bugs;

pub(crate) use T20 as MAJORITY_COMMITS;
pub(crate) use T21 as ABORTS_ON_TIMEOUT;
pub(crate) use T22 as ABORTS_AFTER_RESTART;

bugs! {
    T20: Easy, "the coordinator commits if a majority votes Yes",
        breaks ["AC1 Agreement", "AC3 Unanimity"] of "BHG, §7.4: a single No aborts the transaction",
        found by ["two-phase-commit/no-vote"];
    T21: Easy, "an uncertain participant aborts when its wait for the decision times out",
        breaks ["AC1 Agreement"]
        of "BHG, §7.4, timeout actions: an uncertain participant must ask other sites",
        found by ["two-phase-commit/blocking", "two-phase-commit/chaos"];
    T22: Easy, "a participant that restarts with a yes record and no decision aborts",
        breaks ["AC1 Agreement"]
        of "BHG, §7.4, recovery: a participant that crashed while uncertain is still uncertain",
        found by ["two-phase-commit/recovery", "two-phase-commit/chaos"];
}
