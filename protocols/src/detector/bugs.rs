//! Planted bugs: for each rule worth teaching, the mistake that it prevents.

use orrery_sim::{Bug, bugs};

pub(super) use D1 as COUNTS_OLD_HEARTBEAT;
pub(super) use D2 as LEARNS_FROM_OUTAGE;
pub(super) use D3 as IGNORES_OWN_PAUSE;
pub(super) use D4 as NO_DEVIATION_FLOOR;
pub(super) use D5 as TIMEOUT_NEVER_GROWS;

bugs! {
    D1: Easy, "an overtaken or duplicated heartbeat counts as a sign of life",
        breaks ["Heartbeats In Order", "Bounded Detection"]
        of "Chen et al. 2000, §3: only the freshest heartbeat counts",
        found by ["detector/late-heartbeat", "detector/chaos", "detector/heartbeat-chaos"];
    D2: Easy, "the silence of an outage enters the window, so no silence is suspicious for a long time",
        breaks ["Bounded Detection"]
        of "Hayashibara et al. 2004, §IV.A; Cassandra keeps intervals out that are too long",
        found by ["detector/outage", "detector/chaos"];
    D3: Easy, "an observer ignores its own pause, and learns near-zero intervals from the heartbeats that queued up",
        breaks ["Own Pause", "No Early Suspicion", "Bounded Detection"]
        of "Cassandra's failure detector ignores local pauses",
        found by ["detector/standstill", "detector/chaos", "detector/heartbeat-chaos"];
    D4: Easy, "the deviation has no floor: after a few punctual heartbeats the next one is suspicious at once",
        breaks ["No Early Suspicion"] of "Hayashibara et al. 2004, §IV.B; Akka has a least deviation",
        found by ["detector/outage", "detector/chaos"];
    D5: Easy, "the timeout does not grow after a mistake, so the mistake repeats forever",
        breaks ["No Early Suspicion"]
        of "Chandra & Toueg 1996, figure 10: eventual strong accuracy under partial synchrony",
        found by ["detector/heartbeat-chaos"];
}

/// All of them.
pub(super) const BUGS: &[Bug] = &[D1, D2, D3, D4, D5];
