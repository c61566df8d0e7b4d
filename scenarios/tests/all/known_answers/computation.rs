//! Computation, learning and ledgers: theory at settings off the tables, and wrong models.

use crate::known_answers::support::{agrees, exp, measure};

/// The statistic must agree with `right`, and must not agree with `wrong`.
#[track_caller]
fn check(name: &str, settings: &[&str], runs: u64, statistic: &str, [right, wrong]: [f64; 2]) {
    let measured = measure(name, settings, None, runs).stats[statistic];
    let fits =
        |expected: f64| agrees(&measured, expected) || (measured.mean - expected).abs() < 1e-9;
    assert!(fits(right) && !fits(wrong), "{name}: {right}, not {wrong}: {measured:?}");
}

#[test]
#[ignore = "needs an optimised build"]
fn computation_agrees_with_theory() {
    let deliveries = |attempts| (1.0 - 0.6_f64.powi(attempts)) / 0.4;
    check(
        "compute/queue",
        &["failure=0.6", "attempts=4"],
        30,
        "deliveries",
        [4, 3].map(deliveries),
    );
    // Two equal results take two copies, or three if the first two differ.
    let (f, vote) = (0.25, ["wrong=25%", "quorum=2"]);
    check("compute/vote", &vote, 20, "accepted_wrong", [f * f * (3.0 - 2.0 * f), f * f]);
    check("compute/vote", &vote, 20, "copies", [2.0 + 2.0 * f * (1.0 - f), 3.0]);
    let any = |chance: f64, tasks| 1.0 - (1.0 - chance).powi(tasks);
    let phase =
        |copies, tasks| 1.0 + 1.5 * any(0.3, tasks) + 7.5 * any(0.3_f64.powi(copies), tasks);
    let makespan = [2, 3].map(|copies| phase(copies, 6) + phase(copies, 3));
    check("compute/mapreduce", &["stragglers=0.3", "backups=true"], 300, "makespan", makespan);
}

#[test]
#[ignore = "needs an optimised build"]
fn learning_agrees_with_theory() {
    let [a, b, c] = [0.5_f64, 1.0, 1.5].map(|curvature| 1.0 - (1.0 - 0.8 * curvature).powi(3));
    let fixed_point = [(b + 4.0 * c) / (a + b + c), 7.0 / 3.0];
    check("learning/average", &["steps=3", "rate=0.8"], 2, "fixed_point", fixed_point);
    check("learning/average", &["steps=1", "rate=1.2"], 2, "fixed_point", [7.0 / 3.0, 5.0 / 3.0]);
    check("learning/average", &["federated=false"], 2, "fixed_point", [7.0 / 3.0, 2.21]);
    check("learning/phones", &["dropout=0.5"], 100, "reports", [32.0 / 15.0, 2.0]);
    // The model is the optimum of one random client.
    let one = ["features=0", "sample=1", "steps=500", "rounds=1"];
    check("learning/average", &one, 200, "loss", [28.0 / 9.0, 13.0 / 9.0]);
    let exact = measure("learning/phones", &["steps=1", "partial_rounds=0"], None, 1).stats;
    assert!((exact["loss"].mean - exact["central_loss"].mean).abs() < 2e-6);
    check("learning/all-reduce", &["nodes=7"], 2, "traffic", [12.0 / 7.0, 6.0]);
}

#[test]
#[ignore = "needs an optimised build"]
fn ledgers_agree_with_theory() {
    // The wrong race has one confirmation, the wrong revenue is that of honest mining, and the wrong forks are stale blocks.
    let q = 0.2;
    let overtaken = [2.0 * q * q * (3.0 - 2.0 * q), 2.0 * q];
    check("ledger/race", &["share=0.2", "confirmations=2"], 1000, "overtaken", overtaken);
    let (a, reach) = (0.3, 0.7);
    let gain = a * (1.0 - a) * (1.0 - a) * (4.0 * a + reach * (1.0 - 2.0 * a)) - a * a * a;
    let revenue = [gain / (1.0 - a * (1.0 + (2.0 - a) * a)), a];
    check("ledger/selfish", &["share=30%", "reach=0.7"], 40, "revenue", revenue);
    check("ledger/forks", &["delay=3", "interval=4s"], 40, "forked", [1.0 - exp(-0.75), 3.0 / 7.0]);
}
