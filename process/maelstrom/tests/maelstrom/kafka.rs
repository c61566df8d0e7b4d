//! Logs.

use orrery_maelstrom::{Outcome, Workload};
use serde_json::json;

use crate::script::Script;

impl Script {
    fn send(self, client: u32, message: i64, offset: i64) -> Self {
        self.ok(
            client,
            json!({"type": "send", "key": "k", "msg": message}),
            json!({"offset": offset}),
        )
    }

    fn poll(self, client: u32, from: i64, log: &[[i64; 2]]) -> Self {
        self.ok(
            client,
            json!({"type": "poll", "offsets": {"k": from}}),
            json!({"msgs": {"k": log}}),
        )
    }
}

fn sent() -> Script {
    Script::new(Workload::Kafka).send(1, 7, 10).send(1, 8, 20)
}

#[test]
fn sends_get_new_offsets() {
    assert_eq!(sent().send(1, 8, 21).prefix(), ["holds"; 2]);
    assert_eq!(sent().send(2, 8, 20).prefix(), ["one message per offset"; 2]);
    assert_eq!(sent().send(1, 9, 19).prefix(), ["offsets increase"; 2]);
}

#[test]
fn polls_return_a_piece_of_the_log() {
    let refused = sent().push(1, json!({"type": "send", "key": "k", "msg": 6}), Outcome::Fail);
    let poll = |from, log: &[[i64; 2]]| refused.clone().poll(2, from, log).prefix();
    assert_eq!(poll(0, &[[10, 7]]), ["holds"; 2]);
    assert_eq!(poll(11, &[[20, 8]]), ["holds"; 2]);
    assert_eq!(poll(10, &[[20, 8]]), ["polls skip no message"; 2]);
    assert_eq!(poll(11, &[[10, 7]]), ["polls start at their offset"; 2]);
    assert_eq!(poll(0, &[[20, 8], [10, 7]]), ["offsets increase"; 2]);
    assert_eq!(poll(0, &[[10, 8]]), ["one message per offset"; 2]);
    assert_eq!(poll(21, &[[21, 8]]), ["no duplicated messages"; 2]);
    assert_eq!(poll(21, &[[21, 6]]), ["failed writes stay invisible"; 2]);
    assert_eq!(poll(21, &[[21, 9]]), ["no invented values", "holds"]);
}

#[test]
fn every_node_gets_the_last_message() {
    let ends =
        |from, log: &[[i64; 2]]| sent().wait(10).poll(1, 20, &[[20, 8]]).poll(2, from, log).whole();
    assert_eq!(ends(20, &[[20, 8]]), ["holds"; 2]);
    assert_eq!(ends(20, &[]), ["no lost messages", "holds"]);
    assert_eq!(ends(21, &[]), ["unknown", "holds"]);
    assert_eq!(ends(0, &[[10, 7]]), ["unknown", "holds"]);
}

#[test]
fn a_listed_offset_was_committed() {
    let list = |offset| {
        let script = sent().done(1, json!({"type": "commit_offsets", "offsets": {"k": 10}}));
        let request = json!({"type": "list_committed_offsets", "keys": ["k"]});
        script.ok(2, request, json!({"offsets": {"k": offset}})).prefix()
    };
    assert_eq!(list(10), ["holds"; 2]);
    assert_eq!(list(20), ["no invented commits", "holds"]);
}

#[test]
fn maelstrom_lets_a_first_poll_pass_over_what_another_returns() {
    let late = || sent().poll(2, 0, &[[20, 8]]);
    assert_eq!(late().prefix(), ["polls skip no message"; 2]);
    assert_eq!(late().poll(1, 0, &[[10, 7]]).prefix(), ["polls skip no message", "holds"]);
}
