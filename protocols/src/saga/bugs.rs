//! The planted bug.

use orrery_sim::bugs;

pub(super) use T18 as ALWAYS_COMPENSATES;

bugs! {
    T18: Easy, "a compensation is carried out although its step was not executed, or was already compensated",
        breaks ["Balances Are Steps"]
        of "Garcia-Molina & Salem 1987, §2 and §4: Ci undoes Ti, which was executed, and may be asked for again after a crash",
        found by ["commit/saga-refused", "commit/saga-chaos"];
}
