//! The services keep their guarantees, and no stronger ones.

use std::collections::BTreeSet;

use orrery_maelstrom::Services;
use serde_json::json;

use crate::script::random;

#[test]
fn services_give_known_replies() {
    let mut services = Services::default();
    let mut ask = |service, request| services.handle(service, 1, &request, &mut |_| 0);
    let cas = |from, creates| json!({"type": "cas", "key": 1, "from": from, "to": 0.5, "create_if_not_exists": creates});
    for store in ["lin-kv", "seq-kv"] {
        assert_eq!(ask(store, cas(0.25, false))["code"], 20);
        assert_eq!(ask(store, cas(0.25, true))["type"], "cas_ok");
        assert_eq!(ask(store, cas(0.25, true))["code"], 22);
        assert_eq!(ask(store, cas(0.5, false))["type"], "cas_ok");
        assert_eq!(ask(store, json!({"type": "read", "key": "1"}))["code"], 20);
        assert_eq!(ask(store, json!({"type": "read"}))["code"], 12);
        assert_eq!(ask(store, json!(3))["code"], 10);
    }
    assert_eq!(ask("lww-kv", cas(0.25, true))["code"], 20);
    for expected in 0..3 {
        assert_eq!(ask("lin-tso", json!({"type": "ts"}))["ts"], expected);
    }
    assert_eq!(json!(services)["lin_kv"], json!({"1": "0.5"}));
}

#[test]
fn seq_kv_is_stale_until_the_node_writes() {
    let mut services = Services::default();
    let mut oldest =
        |node, request| services.handle("seq-kv", node, &request, &mut |limit| limit - 1);
    for value in 1..=100 {
        oldest(1, json!({"type": "write", "key": 0, "value": value}));
    }
    assert_eq!(oldest(1, json!({"type": "read", "key": 0}))["value"], 100);
    assert_eq!(oldest(2, json!({"type": "read", "key": 0}))["value"], 69);
    assert_eq!(oldest(3, json!({"type": "cas", "key": 0, "from": 69, "to": 70}))["code"], 22);
    oldest(2, json!({"type": "write", "key": 1, "value": 0}));
    assert_eq!(oldest(2, json!({"type": "read", "key": 0}))["value"], 100);
}

#[test]
fn both_weak_stores_converge_and_only_lww_kv_goes_back() {
    for (store, may_go_back) in [("seq-kv", false), ("lww-kv", true)] {
        let (mut services, mut below) = (Services::default(), random(1));
        let mut values = Vec::new();
        for round in 0..200 {
            if round < 100 {
                services.handle(
                    store,
                    1,
                    &json!({"type": "write", "key": 0, "value": round}),
                    &mut below,
                );
            }
            let reply = services.handle(store, 2, &json!({"type": "read", "key": 0}), &mut below);
            values.push(reply["value"].as_i64());
        }
        assert_eq!(!values.is_sorted(), may_go_back);
        assert_eq!(BTreeSet::from_iter(&values[150..]).len(), 1);
    }
}
