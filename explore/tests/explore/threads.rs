//! A search on several threads gives exactly the report of a search on one.

use std::cell::Cell;
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use crate::models::TwoPhase;
use orrery_explore::{
    Bound, Demand, Explorer, Model, Order, Progress, Property, Refusal, Replicas, Verdict,
};
use proptest::prelude::*;

use crate::support::{Machine, machine};

const DEMANDS: &[Demand] = &[Demand::Always, Demand::Sometimes, Demand::Eventually];

/// A graph with pseudo-random edges, whose levels soon get wide. Neither it nor its states can cross threads.
#[derive(Clone, Debug)]
struct Tangle {
    size: u64,
    salt: u64,
    /// The number of actions at each depth. The last one repeats.
    branching: &'static [u64],
    demand: Demand,
    steps: Cell<u64>,
}

/// Equal places can have different depths and parents. So a path shows which of them a search has kept.
#[derive(Clone, Debug)]
struct Place {
    number: Rc<u64>,
    depth: usize,
    parent: u64,
}

impl PartialEq for Place {
    fn eq(&self, other: &Self) -> bool {
        self.number == other.number
    }
}

impl Eq for Place {}

impl std::hash::Hash for Place {
    fn hash<H: std::hash::Hasher>(&self, hasher: &mut H) {
        self.number.hash(hasher);
    }
}

const fn tangle(salt: u64, demand: Demand) -> Tangle {
    Tangle { size: 5_003, salt, branching: &[4], demand, steps: Cell::new(0) }
}

impl Model for Tangle {
    type State = Place;
    type Action = u64;

    fn initial(&self) -> Vec<Place> {
        [1, 2, 1].map(|number| Place { number: Rc::new(number), depth: 0, parent: 0 }).into()
    }

    fn actions(&self, place: &Place, actions: &mut Vec<u64>) {
        if !place.number.is_multiple_of(31) {
            actions.extend(0..self.branching[place.depth.min(self.branching.len() - 1)]);
        }
    }

    fn step(&self, place: &mut Place, action: &u64) {
        self.steps.update(|steps| steps + 1);
        let number = (*place.number * 73 + place.parent + action * 607 + self.salt) % self.size;
        *place = Place { number: Rc::new(number), depth: place.depth + 1, parent: *place.number };
    }

    fn boundary(&self, place: &Place) -> bool {
        *place.number != 77
    }

    fn properties(&self) -> Vec<Property<Self>> {
        let is_far = |place: &Place| place.depth > 6 && place.number.is_multiple_of(97);
        vec![match self.demand {
            Demand::Always => Property::always("near", move |_, place| !is_far(place)),
            Demand::Sometimes => Property::sometimes("far", move |_, place| is_far(place)),
            Demand::Eventually => Property::eventually("far", move |_, place| is_far(place)),
        }]
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    #[test]
    fn small_machines_get_the_same_report_under_all_bounds(
        machine in machine(DEMANDS),
        (crowd, depth, states, transitions) in (0..4_usize, 0..9_u32, 0..60_u32, 0..200_u64),
        is_thorough: bool,
    ) {
        let machine = Machine { crowd, ..machine };
        let explorer = Explorer::new(&machine).thorough(is_thorough).threads(3);
        let explorer = explorer.max_depth(depth).max_states(states).max_transitions(transitions);
        prop_assert_eq!(explorer.run_parallel(), explorer.run());
    }
}

#[test]
fn threads_that_share_a_model_get_the_same_report() {
    let explorer = Explorer::new(&TwoPhase(5)).threads(3);
    let depth_first = explorer.order(Order::Depth).max_states(100);
    for explorer in [explorer, explorer.symmetry(true), depth_first] {
        assert_eq!(explorer.run_parallel(), explorer.run());
    }
}

#[test]
fn threads_with_models_of_their_own_get_the_same_report() {
    for (salt, demand) in (0..).zip(DEMANDS) {
        let model = tangle(salt, *demand);
        let all = Explorer::new(&model);
        for (explorer, threads) in [
            (all, 2),
            (all.thorough(true), 7),
            (all.max_states(4_000), 3),
            (all.max_transitions(9_000), 2),
            (all.max_depth(6), 4),
        ] {
            let report = explorer.threads(threads).run_parallel_with(|| tangle(salt, *demand));
            assert_eq!(report, explorer.run(), "{demand}, {threads} threads");
        }
    }
}

#[test]
fn a_sudden_growth_of_the_actions_changes_no_report() {
    let make = || Tangle { size: 701, branching: &[300, 60, 1], ..tangle(0, Demand::Always) };
    let late = || Tangle { branching: &[300, 1, 200], ..make() };
    for make in [&make as &(dyn Fn() -> Tangle + Sync), &late] {
        let model = make();
        let explorer = Explorer::new(&model).max_states(1_000).threads(2);
        assert_eq!(explorer.run_parallel_with(make), explorer.run());
    }
}

/// Counts the steps of the further threads.
struct Counted(AtomicU64);

impl Replicas<Tangle> for Counted {
    type Summary = u64;

    fn with_model(&self, search: &mut dyn FnMut(&Tangle)) {
        let model = tangle(0, Demand::Always);
        search(&model);
        self.0.fetch_add(model.steps.get(), Ordering::Relaxed);
    }

    fn summarize(&self, _: &Tangle, place: &Place) -> Option<u64> {
        Some(*place.number)
    }
}

/// Whether `attempt` ever succeeds. On a busy machine, the calling thread may do all the work of a search.
fn sometimes(attempt: impl Fn() -> bool) -> bool {
    (0..200).any(|_| attempt())
}

#[test]
fn further_threads_take_steps_and_select_the_same_paths() {
    let model = tangle(0, Demand::Always);
    let explorer = Explorer::new(&model).thorough(true).threads(3);
    assert!(sometimes(|| {
        let counted = Counted(AtomicU64::new(0));
        let (_, paths) = explorer.run_with_replicas(&counted, &mut |number| number < 50).unwrap();
        let (_, expected) = explorer.run_with_paths(&mut |place| *place.number < 50).unwrap();
        assert!(paths.eq(expected));
        counted.0.into_inner() > 0
    }));
}

#[test]
fn a_thread_with_another_model_is_refused_and_its_panic_is_passed_on() {
    let model = tangle(0, Demand::Always);
    let explorer = Explorer::new(&model).thorough(true).threads(3);
    let other = || tangle(1, Demand::Always);
    assert!(sometimes(|| explorer.run_parallel_with(other) == Err(Refusal::Impure)));
    let dividing_by_zero = || explorer.run_parallel_with(|| Tangle { size: 0, ..other() });
    assert!(sometimes(
        || std::panic::catch_unwind(std::panic::AssertUnwindSafe(dividing_by_zero)).is_err()
    ));
}

#[test]
fn an_interrupted_search_is_unknown() {
    for run in
        [|it: Explorer<'_, TwoPhase>| it.run(), |it: Explorer<'_, TwoPhase>| it.run_parallel()]
    {
        let flag = AtomicBool::new(false);
        let listener = |progress: Progress| flag.store(progress.states > 1, Ordering::Relaxed);
        let report = run(Explorer::new(&TwoPhase(5)).interrupt(&flag).progress(&listener)).unwrap();
        assert_eq!(
            (report.verdict(), report.bound),
            (Verdict::Unknown, Some(Bound::States(4_096)))
        );
    }
}
