//! Databases: stale reads and data loss.

use orrery_search::sweep::Summary;

use crate::known_answers::support::{agrees, measure};

fn stat(name: &str, settings: &[&str], runs: u64, statistic: &str) -> Summary {
    measure(&format!("store/{name}"), settings, None, runs).stats[statistic]
}

#[test]
fn partial_quorums_miss_as_often_as_random_sets_do() {
    let settings = ["nodes=7", "reads=2", "writes=3", "age=2", "rounds=100"];
    let missed = 4.0 / 7.0 * 3.0 / 6.0;
    assert!(agrees(&stat("quorum-age", &settings, 40, "stale"), missed * missed));
    let first_answer = measure("store/quorum-age", &settings, Some("Y47"), 40);
    assert!(!agrees(&first_answer.stats["stale"], missed * missed));
}

#[test]
#[ignore = "needs an optimised build"]
fn data_lives_as_long_as_the_chain_of_its_copies_says() {
    let (failure, repair) = (0.4, 2.0);
    let exact = (1..=3).rev().fold((0.0, 0.0), |(step, sum), left| {
        let step = (1.0 + repair * step) / (f64::from(left) * failure);
        (step, sum + step)
    });
    assert!(agrees(
        &stat("durability", &["failure=40%", "repair=500ms"], 500, "lifetime"),
        exact.1
    ));
    let parallel = ["failure=0.4", "repair=2", "parallel=true"];
    assert!(!agrees(&stat("durability", &parallel, 500, "lifetime"), exact.1));
}
