//! Isolation and convergence.

use std::collections::BTreeMap;

use orrery_maelstrom::{Json, Outcome, Workload};
use serde_json::json;

use crate::script::{Script, random};

impl Script {
    /// Adds a transaction, given by the steps of its reply.
    fn txn(self, client: u32, mut steps: Json) -> Self {
        let reply = json!({"txn": steps});
        for step in steps.as_array_mut().unwrap().iter_mut().filter(|step| step[0] == "r") {
            step.as_array_mut().unwrap().pop();
        }
        self.ok(client, json!({"type": "txn", "txn": steps}), reply)
    }
}

fn registers() -> Script {
    Script::new(Workload::TxnRwRegister).model("read-uncommitted")
}

#[test]
fn a_stale_list_is_serializable_until_it_is_final() {
    let appended = || Script::new(Workload::TxnListAppend).txn(1, json!([["append", 0, 1]]));
    let stale = |script: Script| script.txn(2, json!([["r", 0, null]]));
    assert_eq!(appended().txn(2, json!([["r", 0, [1]]])).whole(), ["holds"; 2]);
    assert_eq!(stale(appended()).whole(), ["strict-serializable"; 2]);
    let why = &stale(appended()).explanation()[0];
    assert!(why.contains("o0") && !why.contains('#'), "{why}");
    assert_eq!(stale(appended()).model("serializable").whole(), ["unknown", "holds"]);
    assert_eq!(
        stale(appended().wait(10)).model("serializable").whole(),
        ["no lost writes", "holds"]
    );
}

#[test]
fn only_read_uncommitted_sees_aborted_writes() {
    let dirty = |seconds| {
        let aborted =
            registers().push(1, json!({"type": "txn", "txn": [["w", 0, 1]]}), Outcome::Fail);
        aborted.wait(seconds).txn(2, json!([["r", 0, 1]]))
    };
    assert_eq!(dirty(0).prefix(), ["holds"; 2]);
    assert_eq!(dirty(0).model("read-committed").prefix(), ["read-committed"; 2]);
    assert_eq!(dirty(10).whole(), ["failed writes stay invisible", "unknown"]);
}

#[test]
fn read_committed_may_see_half_of_a_transaction() {
    let half = registers()
        .txn(1, json!([["w", 0, 1], ["w", 1, 1]]))
        .txn(2, json!([["r", 0, 1], ["r", 1, null]]));
    assert_eq!(half.clone().model("read-committed").prefix(), ["holds"; 2]);
    assert_eq!(half.model("monotonic-atomic-view").prefix(), ["monotonic-atomic-view", "holds"]);
}

#[test]
fn final_reads_show_one_order_of_writes() {
    let writes = |value| json!([["w", 0, value], ["w", 1, value]]);
    let reads = |[x, y]: [i64; 2]| json!([["r", 0, x], ["r", 1, y]]);
    let ends = |first, second| {
        let script = registers().txn(1, writes(1)).txn(2, writes(2));
        let script = script.push(1, json!({"type": "txn", "txn": writes(3)}), Outcome::Unknown);
        script.wait(10).txn(1, reads(first)).txn(2, reads(second)).whole()
    };
    assert_eq!(ends([1, 1], [1, 1]), ["holds"; 2]);
    assert_eq!(ends([2, 2], [3, 3]), ["holds"; 2]);
    assert_eq!(ends([1, 1], [2, 2]), ["replicas converge", "holds"]);
    assert_eq!(ends([1, 2], [1, 2]), ["no write cycles (G0)", "holds"]);
}

#[test]
fn overwritten_reads_show_a_write_cycle() {
    let run = |seen: Option<i64>| {
        let first = registers().txn(1, json!([["w", 0, 1], ["r", 1, seen], ["w", 1, 1]]));
        first.txn(2, json!([["w", 1, 2], ["r", 0, 1], ["w", 0, 2]])).overlap().prefix()
    };
    assert_eq!(run(None), ["holds"; 2]);
    assert_eq!(run(Some(2)), ["no write cycles (G0)", "read-uncommitted"]);
}

#[test]
fn a_value_that_is_written_twice_blames_no_node() {
    let twice = registers().txn(1, json!([["w", 0, 1]])).txn(2, json!([["w", 0, 1]]));
    assert_eq!(twice.prefix(), ["unknown"; 2]);
}

/// Runs two replicas that exchange their registers now and then. The higher timestamp wins.
fn gossip(transactions: u64, timestamp: fn(u64) -> u64) -> Script {
    let (mut script, mut below) = (registers().model("read-committed"), random(1));
    let mut replicas: [BTreeMap<u64, (u64, Json)>; 2] = Default::default();
    let mut in_flight = Vec::new();
    for number in 1..=transactions {
        let node = below(2) as usize;
        let request = script.test.generate("txn", node as u32 + 1, number, &mut below);
        let mut steps = script.test.on_the_wire(&request).unwrap()["txn"].take();
        for step in steps.as_array_mut().unwrap() {
            let key = step[1].as_u64().unwrap();
            let register = replicas[node].entry(key).or_default();
            if step[0] == "r" {
                step[2] = register.1.clone();
            } else {
                *register = (timestamp(number), step[2].clone());
                in_flight.push((1 - node, key, register.clone()));
            }
        }
        script = script.txn(node as u32 + 1, steps);
        if below(10) == 0 || number == transactions {
            for (node, key, write) in in_flight.drain(..) {
                let register = replicas[node].entry(key).or_default();
                if write.0 >= register.0 {
                    *register = write;
                }
            }
        }
    }
    let [first, second] = replicas
        .map(|replica| replica.iter().map(|(key, (_, value))| json!(["r", key, value])).collect());
    script.wait(10).txn(1, first).txn(2, second)
}

#[test]
fn lagging_replicas_need_timestamps() {
    assert_eq!(gossip(300, |number| number).whole(), ["holds"; 2]);
    assert_eq!(gossip(300, |_| 0).whole(), ["replicas converge", "holds"]);
}

#[test]
fn final_reads_of_several_generations_take_part_in_the_order() {
    let verdict = |second: u32| {
        let all = json!([["r", 0, 1], ["r", 1, second], ["r", 100, 1]]);
        let script = registers()
            .model("serializable")
            .txn(1, json!([["w", 0, 2], ["w", 1, 2]]))
            .txn(2, json!([["w", 0, 1], ["w", 1, 1]]))
            .txn(1, json!([["w", 100, 1]]));
        script.wait(10).txn(1, all.clone()).txn(2, all).whole()
    };
    assert_eq!([verdict(1), verdict(2)], [["holds"; 2], ["serializable", "holds"]]);
}

#[test]
fn each_anomaly_of_registers_has_the_weakest_model_that_elle_gives_it() {
    let models = [
        "read-uncommitted",
        "read-committed",
        "read-atomic",
        "parallel-snapshot-isolation",
        "snapshot-isolation",
        "serializable",
        "strong-session-serializable",
        "strict-serializable",
    ];
    // The index of that model, the second client, and the two transactions.
    for (weakest, client, pair) in [
        (0, 2, r#"[[["r",0,1],["w",0,1]], []]"#),
        (1, 2, r#"[[["w",0,1],["w",0,2]], [["r",0,1]]]"#),
        (1, 2, r#"[[["w",0,1],["r",1,2]], [["w",1,2],["r",0,1]]]"#),
        (2, 2, r#"[[["w",0,1],["r",0,null]], []]"#),
        (3, 2, r#"[[["r",0,null],["w",0,1]], [["r",0,null],["w",0,2]]]"#),
        (4, 2, r#"[[["w",0,1],["w",1,1]], [["r",0,1],["r",1,null]]]"#),
        (5, 2, r#"[[["r",0,null],["w",1,1]], [["r",1,null],["w",0,1]]]"#),
        (6, 1, r#"[[["w",0,1]], [["r",0,null]]]"#),
        (7, 2, r#"[[["w",0,1]], [["r",0,null]]]"#),
        (8, 2, r#"[[["r",0,0],["w",0,1]], [["r",0,1],["r",1,"none"]]]"#),
    ] {
        let [first, second]: [Json; 2] = serde_json::from_str(pair).unwrap();
        let script = registers().txn(1, first).txn(client, second);
        for (index, model) in models.into_iter().enumerate() {
            let expected = if index < weakest { "holds" } else { model };
            assert_eq!(script.clone().model(model).prefix()[1], expected, "{pair} under {model}");
        }
    }
}
