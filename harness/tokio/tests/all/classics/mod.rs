//! `.check()` finds six classic mistakes in services with production timeouts, and passes their correct twins.
//!
//! With `ORRERY_ALL`, a test tries three seeds and the whole search for its twin, or it requires a rate if only some seeds find its
//! mistake. That takes minutes. Otherwise each twin gets a short search, and the two mistakes that are found soonest get one seed.

mod ack_before_sync;
mod disk;
mod dual_write;
mod lease_from_reply;
mod lock;
mod lock_without_fencing;
mod read_at_deposed_leader;
mod retry_without_key;
mod rpc;

use std::ops::ControlFlow;

use orrery_harness::{Case, Testable};
use orrery_search::hunt::{Search, Survey};
use orrery_tokio::prelude::*;
use serde::{Deserialize, Serialize};

/// The budget of `.check()` for services.
const EVENTS: u64 = 200_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Config {
    is_wrong: bool,
}

/// The search of `.check()`, which would then shrink a failure for minutes. Returns the violated rule.
fn search<N: Testable>(test: PropertyTest<N>, seed: u64, events: u64) -> Option<String> {
    let (subject, case) = test.built();
    let definition = subject.definition();
    let worlds = |_| Ok(case.clone());
    let mut survey = Survey::default();
    survey.sweep("", case.clone());
    survey.visit("", &Case { seed: Survey::candidates(seed).next().unwrap(), ..case.clone() });
    let search = Search::new(definition, &worlds).survey(survey);
    let (coverage, found) =
        search.seed(seed).events(events).run(&mut |_| ControlFlow::Continue(())).unwrap();
    let rule = found.map(|found| found.failure().unwrap().rule.clone());
    println!("seed {seed}: {rule:?} after {} events", coverage.events());
    rule
}

/// The search finds the mistake with each of its first `seeds` seeds, or with each of three.
fn check_row<N: Testable>(test: fn(bool) -> PropertyTest<N>, rule: &str, seeds: u64) {
    let seeds = if tests_all() { 3 } else { seeds };
    for seed in 1..=seeds {
        assert_eq!(search(test(true), seed, EVENTS).as_deref(), Some(rule), "seed {seed}");
    }
    check_twin(test);
}

/// The search finds the mistake with `at_least` of six seeds. `docs/test/tokio.md` states these rates.
fn check_rate<N: Testable>(test: fn(bool) -> PropertyTest<N>, rule: &str, at_least: usize) {
    if tests_all() {
        let found: Vec<_> = (1..=6).filter_map(|seed| search(test(true), seed, EVENTS)).collect();
        println!("{} of 6 seeds find the mistake", found.len());
        assert!(found.iter().all(|violated| violated == rule), "{found:?}");
        assert!(found.len() >= at_least, "only {} of six seeds find it", found.len());
    }
    check_twin(test);
}

fn check_twin<N: Testable>(test: fn(bool) -> PropertyTest<N>) {
    assert_eq!(search(test(false), 1, if tests_all() { EVENTS } else { 3_000 }), None);
}

#[allow(clippy::disallowed_methods, reason = "a switch of the test, no input of a run")]
fn tests_all() -> bool {
    std::env::var_os("ORRERY_ALL").is_some()
}

#[test]
fn retry_without_key() {
    check_row(retry_without_key::test, retry_without_key::RULE, 1);
}

#[test]
fn lock_without_fencing() {
    check_rate(lock_without_fencing::test, lock_without_fencing::RULE, 2);
}

#[test]
fn lease_from_reply() {
    check_row(lease_from_reply::test, lease_from_reply::RULE, 0);
}

#[test]
fn read_at_deposed_leader() {
    check_rate(read_at_deposed_leader::test, read_at_deposed_leader::RULE, 4);
}

#[test]
fn ack_before_sync() {
    check_row(ack_before_sync::test, ack_before_sync::RULE, 1);
}

#[test]
fn dual_write() {
    check_row(dual_write::test, dual_write::RULE, 0);
}
