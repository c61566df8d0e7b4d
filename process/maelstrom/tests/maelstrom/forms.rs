//! Settings, topologies, schemas and templates.

use std::sync::Arc;

use orrery_maelstrom::{Test, Workload};
use serde_json::json;

#[test]
fn wrong_settings_say_what_would_be_right() {
    assert_eq!("LIN-kv".parse(), Ok(Workload::LinKv));
    assert!("raft".parse::<Workload>().unwrap_err().contains("echo, unique-ids"));
    let mut test = Test::new(Workload::TxnListAppend, 1);
    assert_eq!(test.validate(), Ok(()));
    test.consistency_models.push("acid".to_owned());
    assert!(test.validate().unwrap_err().contains("read-committed"));
    test.key_count = Some(0);
    assert_eq!(test.validate().unwrap_err(), "`key_count` is 0: use at least 1");
}

#[test]
fn topologies_have_their_neighbors() {
    let names = ["a", "b", "c", "d", "e"].map(str::to_owned);
    for (name, expected) in [
        ("line", "b ac bd ce d"),
        ("grid", "bd ace b ae bd"),
        ("tree", "bc ade a b b"),
        ("tree3", "bcd ae a a b"),
        ("tree4", "bcde a a a a"),
        ("total", "bcde acde abde abce abcd"),
    ] {
        let test = Test { topology: name.parse().unwrap(), ..Test::new(Workload::Broadcast, 5) };
        let greeting = test.greeting(&names).unwrap();
        let letters =
            |node| greeting["topology"][node].to_string().replace(['[', '"', ',', ']'], "");
        assert_eq!(names.each_ref().map(letters).join(" "), expected);
        assert_eq!(test.check_reply(&greeting, &json!({"type": "topology_ok"})), Ok(()));
    }
}

#[test]
fn replies_have_closed_schemas() {
    let mut test = Test::new(Workload::Broadcast, 1);
    let (read, null) = (json!({"type": "read"}), json!({"type": "read_ok", "messages": null}));
    for (reply, expected) in [
        (null.clone(), "`messages` as a list, not null"),
        (json!({"type": "read_ok"}), "`messages` in `read_ok`, with a list"),
        (json!({"type": "read_ok", "messages": [], "x": 1}), "`read_ok` without the key `x`"),
        (json!({"type": "read"}), "the type `read_ok`, not \"read\""),
    ] {
        assert_eq!(test.check_reply(&read, &reply).unwrap_err(), expected);
    }
    test.as_maelstrom = true;
    assert_eq!(test.check_reply(&read, &null), Ok(()));
}

#[test]
fn a_reply_repeats_the_steps_of_its_transaction() {
    let test = Test::new(Workload::TxnListAppend, 1);
    let request = json!({"type": "txn", "txn": [["r", 1]], "fill": "current"});
    let sent = test.on_the_wire(&request).unwrap();
    assert_eq!(sent, json!({"type": "txn", "txn": [["r", 1, null]]}));
    assert_eq!(test.on_the_wire(&sent), None);
    let check = |steps| test.check_reply(&request, &json!({"type": "txn_ok", "txn": steps}));
    assert_eq!(check(json!([["r", 1, [2]]])), Ok(()));
    for steps in [json!([]), json!([["r", 1]]), json!([["r", 2, null]]), json!([["r", 1, 2]])] {
        assert!(check(steps).is_err());
    }
    assert!(test.check_request(&json!({"type": "txn", "txn": [["w", 1, 2]]})).is_err());
}

#[test]
fn a_slow_client_follows_the_keys_and_keeps_its_own_offsets() {
    let test = Test { key_count: Some(2), ..Test::new(Workload::Kafka, 2) };
    let poll = Arc::new(json!({"type": "poll", "offsets": {"6": 3, "7": 5}}));
    let reply = Arc::new(json!({"type": "poll_ok", "msgs": {"6": [[3, 0], [8, 1]]}}));
    let offsets = |operation, client| {
        let template = test.generate(operation, client, 1, &mut |limit| limit - 1);
        // The history has no end, so the search must have one.
        let mut earlier = std::iter::repeat((1, poll.clone(), Some(reply.clone())));
        test.complete(client, &template, &mut earlier).unwrap()["offsets"].take()
    };
    assert_eq!(offsets("poll", 1), json!({"6": 9, "7": 5}));
    assert_eq!(offsets("poll", 2), json!({"6": 0, "7": 0}));
    assert_eq!(offsets("commit_offsets", 1), json!({"6": 8}));
    assert_eq!(offsets("commit_offsets", 2), json!({}));
}
