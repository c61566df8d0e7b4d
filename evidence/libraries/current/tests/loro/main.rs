//! Tests `loro`, a library of replicated documents. It accepts updates in any order and any number of times.

mod document;
mod editing;
mod edits;
mod plain;
#[path = "../replicas/mod.rs"]
mod replicas;

use orrery_harness::property::prelude::*;

use document::{Document, EDITS, History, LOADS, MERGES, NONE_PENDING, SAVES, UPDATES, Undo, Use};
use edits::{Edit, Parent, of_list, of_map, of_text, of_tree, parents};
use replicas::{Order, Sends, Setup, Test, convergence, must_find};

const EVENTS: u64 = 15_000;
const FULL: Use = Use { history: History::Full, undo: Undo::Never };
const SHALLOW: Use = Use { history: History::SinceStable, undo: Undo::Never };

#[track_caller]
fn documents(
    usage: Use,
    edits: impl Strategy<Value = Edit> + Send + Sync + 'static,
) -> Test<Document> {
    let setup = Setup { library: usage, sends: Sends::Both, order: Order::Any };
    let errors = [EDITS, UPDATES, MERGES, SAVES, LOADS, NONE_PENDING];
    let test = convergence::<Document>(setup, edits, &errors);
    if usage.history == History::Full {
        return test;
    }
    test.sometimes("a shallow document has a pending update", |w| {
        w.up().any(|n| n.library.is_shallow() && !n.updates.is_complete())
    })
    .sometimes("a node restarts from a shallow snapshot", |w| {
        w.up().any(|n| n.library.is_shallow() && n.reached.has_restarted_from_checkpoint)
    })
}

fn everything() -> impl Strategy<Value = Edit> {
    prop_oneof![of_text(parents()), of_list(parents()), of_map(parents()), of_tree(parents())]
}

fn lists() -> impl Strategy<Value = Edit> {
    let elements = of_map((0..4_usize).prop_map(Parent::Element));
    prop_oneof![4 => of_list(Just(Parent::Root)), 1 => elements]
}

fn trees() -> impl Strategy<Value = Edit> {
    let data = of_map((0..4_usize).prop_map(Parent::Node));
    prop_oneof![4 => of_tree(Just(Parent::Root)), 1 => data]
}

fn with_undo(edits: impl Strategy<Value = Edit>) -> impl Strategy<Value = Edit> {
    prop_oneof![6 => edits, 2 => Just(Edit::Undo), 1 => Just(Edit::Redo)]
}

#[test]
fn full_history() {
    documents(FULL, everything()).hunt(EVENTS);
}

#[test]
fn shallow_everything() {
    documents(SHALLOW, everything()).hunt(EVENTS);
}

#[test]
fn shallow_text() {
    documents(SHALLOW, of_text(Just(Parent::Root))).hunt(EVENTS);
}

#[test]
fn shallow_list() {
    documents(SHALLOW, lists()).hunt(EVENTS);
}

#[test]
fn shallow_tree() {
    documents(SHALLOW, trees()).hunt(EVENTS);
}

#[test]
fn shallow_with_undo() {
    documents(Use { undo: Undo::AfterLoading, ..SHALLOW }, with_undo(everything())).hunt(EVENTS);
}

#[test]
fn tree_with_undo() {
    documents(Use { undo: Undo::AfterLoading, ..SHALLOW }, with_undo(trees())).hunt(EVENTS);
}

#[test]
fn list_with_undo() {
    documents(Use { undo: Undo::AfterLoading, ..SHALLOW }, with_undo(lists())).hunt(EVENTS);
}

#[test]
fn text_with_undo() {
    documents(Use { undo: Undo::AfterLoading, ..SHALLOW }, with_undo(of_text(Just(Parent::Root))))
        .hunt(EVENTS);
}

#[test]
fn finds_that_undo_panics_after_loading() {
    let test = documents(Use { undo: Undo::BeforeLoading, ..SHALLOW }, with_undo(everything()));
    must_find(test, "a node never panics", EVENTS);
}

#[test]
fn finds_a_shallow_snapshot_that_is_taken_too_early() {
    let library = Use { history: History::SinceLatest, undo: Undo::Never };
    let setup = Setup { library, sends: Sends::Updates, order: Order::Any };
    let test = convergence::<Document>(setup, of_map(Just(Parent::Root)), &[UPDATES]);
    must_find(test, UPDATES, EVENTS);
}
