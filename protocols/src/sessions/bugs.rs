//! Planted bugs: for each rule worth teaching, the mistake that it prevents.

use orrery_sim::{Bug, bugs};

pub(super) use Q18 as HYBRID_IGNORES_STAMP;
pub(super) use Q19 as LAMPORT_IGNORES_STAMP;
pub(super) use Q23 as IGNORES_SESSION_TOKEN;
pub(super) use X2 as HYBRID_IGNORES_PHYSICAL_TIME;

bugs! {
    Q18: Easy, "a hybrid clock uses only its own physical time when a message arrives, and ignores the message's stamp",
        breaks ["Clock Condition", "Hybrid Time"]
        of "HLC, figure 5: l'.j := l.j; l.j := max(l'.j, l.m, pt.j)",
        found by ["clocks/skew", "clocks/chaos"];
    Q19: Easy, "Lamport's clock is not advanced beyond the stamp of a received message",
        breaks ["Clock Condition"] of "Lamport 1978, IR2 (b)",
        found by ["clocks/skew", "clocks/chaos"];
    X2: Easy, "a hybrid clock ignores its own physical time when a message arrives, so it falls behind that time",
        breaks ["Hybrid Time"] of "HLC, figure 5 and theorem 2: pt.e <= l.e",
        found by ["clocks/skew", "clocks/chaos"];
    Q23: Easy, "a follower answers a read at once, although it has not reached the reader's token",
        breaks ["Read Your Writes", "Monotonic Reads"]
        of "Terry et al. 1994, §3: Read Your Writes, Monotonic Reads",
        found by ["clocks/session", "clocks/chaos"];
}

/// All of them.
pub(super) const BUGS: &[Bug] = &[Q18, Q19, X2, Q23];
