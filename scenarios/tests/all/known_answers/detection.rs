//! How soon failure detectors find a crash, and how often they are wrong. Each test also rejects a nearby number.

use crate::known_answers::support::{measure, measure_table};

#[test]
#[ignore = "needs an optimised build"]
fn swim_detects_a_crash_in_constant_time_and_sooner_with_round_robin() {
    for periods in measure_table("swim", "first_detection", 100).concat() {
        assert!(!periods.agrees(periods.mean - 1.0, 0.0), "the first period counts: {periods:?}");
    }
    // For larger groups, the two values are close together.
    let settings = ["members=4", "targets=round-robin", "stop_at=10s"];
    let periods = measure("swim/detection", &settings, None, 1_500).stats["first_detection"];
    assert!(periods.agrees(4.0 / 3.0, 0.0) && !periods.agrees(27.0 / 19.0, 0.0), "{periods:?}");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_probe_of_a_live_member_fails_as_often_as_all_its_paths_do() {
    let rates = measure_table("swim", "false_positive", 30).concat();
    for (rate, arrival) in rates.iter().zip([0.9_f64, 0.8, 0.6]) {
        let with_another_helper = rate.mean * (1.0 - arrival.powi(4));
        assert!(!rate.agrees(with_another_helper, 0.0), "{rate:?}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn heartbeat_detectors_make_as_many_mistakes_as_their_settings_predict() {
    for (settings, expected) in [
        // A mistake needs three lost heartbeats in a row, and the next one ends it: p³ (1 - p).
        (&["kind=heartbeat", "loss=30%", "jitter=0s"][..], 0.3_f64.powi(3) * 0.7),
        // With normally distributed delays, one heartbeat in 10^Φ is too late.
        (&["threshold=1"], 0.1),
        (&["threshold=2"], 0.01),
    ] {
        let rate = measure("detector/mistakes", settings, None, 25).stats["mistake_rate"];
        let agreement = [0.5, 1.0, 2.0].map(|factor| rate.agrees(factor * expected, 0.0));
        assert_eq!(agreement, [false, true, false], "{settings:?}: {rate:?}");
    }
}
