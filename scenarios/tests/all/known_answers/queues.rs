//! Waiting times in queues: the formulas of Erlang and Whitt, and Little's law.

use orrery_harness::sweep::SweepReport;

use crate::known_answers::support::{agrees, measure, measure_words};

/// Runs per point, and jobs per run. The first tenth of the jobs only fills the queue. Runs are independent, so the
/// standard error between them needs no correction for the dependence between jobs.
const RUNS: u64 = 100;
const JOBS: u64 = 6_000;

/// Erlang C with a mean service time of one: servers, utilisation, probability of waiting, mean waiting time.
const ERLANG: [(u32, &str, f64, f64); 4] = [
    (1, "0.5", 0.500_000, 1.000_000),
    (4, "0.7", 0.428_654, 0.357_212),
    (8, "0.9", 0.701_533, 0.876_916),
    (16, "0.95", 0.780_192, 0.975_241),
];

/// A sweep of the queue.
fn queue(servers: u32, utilisation: &str) -> SweepReport {
    let settings = format!("servers={servers} utilisation={utilisation} jobs={JOBS}");
    measure_words("engine/queue", &settings, None, RUNS)
}

#[test]
#[ignore = "needs an optimised build"]
fn waits_before_several_servers_are_erlangs() {
    // `orrery answers` measures more rows.
    for (servers, utilisation, late, wait) in ERLANG {
        let stats = queue(servers, utilisation).stats;
        // By Little's law, as many jobs are in the system as arrive during a sojourn.
        let arrivals = f64::from(servers) * utilisation.parse::<f64>().unwrap();
        for (name, expected) in [
            ("wait", wait),
            ("late", late),
            ("sojourn", wait + 1.0),
            ("in_system", arrivals * (wait + 1.0)),
        ] {
            let (measured, point) = (&stats[name], format!("{servers} servers at {utilisation}"));
            assert_eq!(measured.n, RUNS);
            assert!(agrees(measured, expected), "{point}: {name} {measured:?}, not {expected}");
            // With a large standard error, any value would agree.
            assert!(measured.se < 0.06 * expected, "{point}: {name} {measured:?}");
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn waits_scatter_as_much_as_they_are_known_to() {
    // The waiting times of successive jobs are correlated, which increases the variance of their mean. Whitt, Planning
    // queueing simulations, 1989, gives the variance of the mean wait in M/M/1, times the number of jobs, in the limit.
    for (utilisation, rho) in [("0.5", 0.5_f64), ("0.8", 0.8)] {
        let wait = queue(1, utilisation).stats["wait"];
        let idle = 1.0 - rho;
        let limit = rho * (2.0 + 5.0 * rho - 4.0 * rho * rho + rho * rho * rho)
            / (idle * idle * idle * idle);
        let ratio = wait.sd * wait.sd * (JOBS * 9 / 10) as f64 / limit;
        // With this many runs, the variance is known to 14 %. For independent jobs, the ratio would be at most a tenth.
        assert!(0.5 < ratio && ratio < 1.8, "{utilisation}: {ratio}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn littles_law_holds_to_the_nanosecond() {
    // All runs start and end empty, so the values are integers and equal on both sides.
    for settings in [&[][..], &["service=uniform"], &["servers=16", "utilisation=95%"]] {
        let stats = measure("engine/queue", settings, None, 20).stats;
        let (area, sojourns) = (stats["area"], stats["sojourn_sum"]);
        assert!(0.0 < area.min && area.min < area.max);
        assert_eq!(area, sojourns, "{settings:?}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn littles_law_notices_a_wait_that_is_not_measured() {
    let stats = measure("engine/queue", &[], Some("J1"), 20).stats;
    assert!(stats["sojourn_sum"].max < stats["area"].min, "{stats:?}");
    assert!(stats["wait"].max == 0.0, "{:?}", stats["wait"]);
}
