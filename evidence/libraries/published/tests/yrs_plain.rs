//! The bug lost-inserts of `yrs` 0.28.2, without Orrery. The test asserts what the library does, and says what would be right.

use yrs::updates::decoder::Decode;
use yrs::{Doc, GetString, ReadTxn, Text, Transact, Update};

/// Inserts a letter at the start of the text, and returns that update.
fn insert(document: &Doc, letter: &str) -> Vec<u8> {
    let text = document.get_or_insert_text("text");
    let mut transaction = document.transact_mut();
    text.insert(&mut transaction, 0, letter);
    transaction.encode_update_v1()
}

fn apply(document: &Doc, update: &[u8]) {
    document.transact_mut().apply_update(Update::decode_v1(update).unwrap()).unwrap();
}

fn text(document: &Doc) -> String {
    document.get_or_insert_text("text").get_string(&document.transact())
}

/// The author's document and its four updates in causal order. Another editor makes the third one.
fn edits() -> (Doc, [Vec<u8>; 4]) {
    let author = Doc::with_client_id(1);
    let other = Doc::with_client_id(2);
    let first = insert(&author, "a");
    let second = insert(&author, "b");
    apply(&other, &first);
    apply(&other, &second);
    let third = insert(&other, "c");
    apply(&author, &third);
    let fourth = insert(&author, "d");
    (author, [first, second, third, fourth])
}

#[test]
fn updates_in_causal_order_give_the_same_text() {
    let (author, updates) = edits();
    let replica = Doc::with_client_id(3);
    for update in &updates {
        apply(&replica, update);
    }
    assert_eq!(text(&replica), text(&author));
}

/// The replica should show "dcba" as soon as it has all four updates.
#[test]
fn inserts_that_arrive_early_stay_hidden_until_a_synchronisation() {
    let (author, [first, second, third, fourth]) = edits();
    let replica = Doc::with_client_id(3);
    for update in [&third, &fourth, &first, &second] {
        apply(&replica, update);
    }
    assert_eq!(text(&author), "dcba");
    assert_eq!(text(&replica), "ba");

    let missing = author.transact().encode_diff_v1(&replica.transact().state_vector());
    apply(&replica, &missing);
    assert_eq!(text(&replica), "dcba");
}
