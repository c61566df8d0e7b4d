//! Tests `crdts`, a library of replicated sets, registers and maps. It requires the operations of each author in their order.

mod model;
mod nested;
mod plain;
mod replica;
#[path = "../replicas/mod.rs"]
mod replicas;

use orrery_harness::property::prelude::*;

use model::{Edit, NOTHING_LOST, NOTHING_RETURNS};
use replica::{Crdt, Shape, VALID_OPERATIONS, VALID_STATES};
use replicas::{Order, SAME_VALUE, Sends, Setup, Test, convergence, must_find};

const EVENTS: u64 = 30_000;

/// What clients may remove.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Removes {
    Members,
    KeysAndMembers,
}

/// Two keys in each map and three members in each set, so that edits conflict.
fn edits(shape: Shape, removes: Removes) -> impl Strategy<Value = Edit> {
    let last = if shape.has_registers() { 0..100_u8 } else { 0..3 };
    let shortest = if removes == Removes::Members { shape.maps() + 1 } else { 1 };
    let longest = shape.maps() + usize::from(!shape.has_registers());
    ([0..2_u8, 0..2_u8], last, 0..6_usize).prop_map(move |(keys, last, length)| {
        let path = [&keys[..shape.maps()], &[last]].concat();
        if (shortest..=longest).contains(&length) {
            Edit::Remove(path[..length].to_vec())
        } else {
            Edit::Write(path)
        }
    })
}

#[track_caller]
fn converges(shape: Shape, removes: Removes, sends: Sends, order: Order) -> Test<Crdt> {
    convergence(Setup { library: shape, sends, order }, edits(shape, removes), &[])
}

/// Also compares the values with the model, and lets the library validate states.
#[track_caller]
fn is_right(shape: Shape, removes: Removes, sends: Sends, order: Order) -> Test<Crdt> {
    let errors = [NOTHING_LOST, NOTHING_RETURNS, VALID_STATES];
    convergence(Setup { library: shape, sends, order }, edits(shape, removes), &errors)
}

#[test]
fn set() {
    let setup = Setup { library: Shape::Set, sends: Sends::Both, order: Order::Source };
    let errors = [NOTHING_LOST, NOTHING_RETURNS, VALID_STATES, VALID_OPERATIONS];
    let test = convergence::<Crdt>(setup, edits(setup.library, Removes::Members), &errors);
    test.converges(["value"], secs(5)).hunt(EVENTS);
}

#[test]
fn register() {
    is_right(Shape::Register, Removes::Members, Sends::Both, Order::Source).hunt(EVENTS);
}

#[test]
fn maps_of_sets_whose_keys_stay() {
    is_right(Shape::MapOfMapsOfSets, Removes::Members, Sends::Both, Order::Source).hunt(EVENTS);
}

#[test]
fn maps_of_registers_whose_keys_stay_by_operations_in_causal_order() {
    is_right(Shape::MapOfMapsOfRegisters, Removes::Members, Sends::Updates, Order::Causal)
        .hunt(EVENTS);
}

#[test]
fn maps_of_sets_by_operations_in_causal_order() {
    is_right(Shape::MapOfMapsOfSets, Removes::KeysAndMembers, Sends::Updates, Order::Causal)
        .hunt(EVENTS);
}

#[test]
fn finds_operations_that_are_applied_out_of_order() {
    let test = converges(Shape::Set, Removes::Members, Sends::Updates, Order::Any);
    must_find(test, SAME_VALUE, EVENTS);
}

#[test]
fn finds_that_maps_of_registers_diverge() {
    let test =
        converges(Shape::MapOfRegisters, Removes::KeysAndMembers, Sends::Updates, Order::Causal);
    must_find(test, SAME_VALUE, 10 * EVENTS);
}

#[test]
fn finds_that_a_merge_restores_an_overwritten_value() {
    let test = converges(Shape::MapOfRegisters, Removes::Members, Sends::States, Order::Source);
    must_find(test, SAME_VALUE, 10 * EVENTS);
}

#[test]
fn finds_that_a_merge_undoes_the_removal_of_a_key() {
    let test = is_right(Shape::MapOfSets, Removes::KeysAndMembers, Sends::States, Order::Source);
    must_find(test, NOTHING_RETURNS, EVENTS);
}

#[test]
fn finds_that_an_early_removal_is_forgotten() {
    let test = is_right(Shape::MapOfSets, Removes::KeysAndMembers, Sends::Updates, Order::Source);
    must_find(test, NOTHING_RETURNS, 30 * EVENTS);
}

#[test]
fn finds_that_a_map_refuses_valid_operations() {
    let setup =
        Setup { library: Shape::MapOfRegisters, sends: Sends::Updates, order: Order::Causal };
    let edits = edits(setup.library, Removes::Members);
    must_find(convergence::<Crdt>(setup, edits, &[VALID_OPERATIONS]), VALID_OPERATIONS, EVENTS);
}
