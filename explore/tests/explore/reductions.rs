//! The depth-first search and symmetry find what the full search finds.

use std::collections::BTreeSet;

use crate::support::{Machine, Query, Rule, graph, machine, run, symmetric, words};
use orrery_explore::{Demand, Explorer, Model, Order, Refusal};
use proptest::prelude::*;

const SAFETY: &[Demand] = &[Demand::Always, Demand::Sometimes];

proptest! {
    #[test]
    fn either_order_finds_all_states(machine in machine(SAFETY)) {
        let full = run(Explorer::new(&machine));
        prop_assert_eq!(full.states as usize, graph(&machine, usize::MAX - 1).len());
        let deep = run(Explorer::new(&machine).order(Order::Depth));
        prop_assert_eq!(deep.states, full.states);
        prop_assert_eq!(deep.terminal, full.terminal);
        prop_assert_eq!(words::<Machine>(&deep), words::<Machine>(&full));
    }

    #[test]
    fn a_depth_bound_cuts_the_same_in_either_order(
        machine in machine(SAFETY),
        depth in 0..6_u32,
    ) {
        let within = graph(&machine, depth as usize).len() as u64;
        let full = run(Explorer::new(&machine).max_depth(depth));
        prop_assert_eq!(full.states, within);
        let deep = run(Explorer::new(&machine).max_depth(depth).order(Order::Depth));
        prop_assert_eq!(deep.states, within);
        prop_assert_eq!(deep.bound, full.bound);
        prop_assert_eq!(words::<Machine>(&deep), words::<Machine>(&full));
    }

    #[test]
    fn symmetry_leaves_one_state_of_each_kind_and_every_verdict(machine in symmetric(SAFETY)) {
        let full = run(Explorer::new(&machine).symmetry(false));
        let kinds: BTreeSet<_> = graph(&machine, usize::MAX - 1).into_keys().map(|mut state| {
            machine.canonicalize(&mut state);
            state
        }).collect();
        for order in [Order::Breadth, Order::Depth] {
            let reduced = run(Explorer::new(&machine).order(order).symmetry(true));
            prop_assert_eq!(reduced.states as usize, kinds.len());
            prop_assert_eq!(words::<Machine>(&reduced), words::<Machine>(&full));
        }
    }

    #[test]
    fn a_path_shows_what_it_is_said_to(machine in symmetric(SAFETY), is_symmetric: bool) {
        let report = run(Explorer::new(&machine).order(Order::Depth).symmetry(is_symmetric));
        for (query, judged) in machine.queries.iter().zip(&report.judged) {
            let Some(path) = judged.finding.path() else { continue };
            prop_assert_eq!(query.is_true(path.last()), query.demand == Demand::Sometimes);
            let mut state = path.initial.clone();
            for (action, next) in &path.steps {
                let mut actions = Vec::new();
                machine.actions(&state, &mut actions);
                prop_assert!(actions.contains(action));
                machine.step(&mut state, action);
                prop_assert_eq!(&state, next);
            }
        }
    }
}

/// Process 1 goes nowhere unless process 0 has gone first, and that is where the crowd gathers.
fn crowded() -> Machine {
    let step = |from, to| Rule { from, to, shared: None };
    Machine {
        rules: vec![vec![step(0, 1)], vec![step(0, 3)]],
        queries: vec![Query { demand: Demand::Always, place: 2, count: 0, shared: None }],
        is_symmetric: false,
        crowd: 0,
    }
}

#[test]
fn what_does_not_go_together_is_refused() {
    let machine = crowded();
    let depth = Explorer::new(&machine).order(Order::Depth).max_depth(3).symmetry(true).run();
    assert_eq!(depth.unwrap_err(), Refusal::SymmetryDepthFirst);
}
